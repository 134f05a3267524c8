# Sourced by the stand-ins' programs, which set $stand_ins to this folder.

# usage: start MODULE ARGUMENT...
# Uses the Node in NODE_BINARY, or else the one that `npm ci` installs, or else the one in PATH. The runner filters the
# environment, so both variables may be missing, and the system's Node may be too old.
start() {
  packages="$stand_ins/../../node_modules"
  for folder in "$packages"/node-*/bin; do
    PATH="$folder:$PATH"
  done
  # `scripts/test` makes the bundle, which starts sooner than the sources.
  entry="$packages/.cache/stand-in/$1.mjs"
  if [ ! -f "$entry" ] || ! edited=$(find "$stand_ins" "$packages/../package-lock.json" -newer "$entry" 2>&1) || [ -n "$edited" ]; then
    entry="$stand_ins/$1.ts"
  fi
  shift
  export NODE_COMPILE_CACHE="$packages/.cache/compile"
  # Without the bundle, no answer is kept. A preloaded library must really be loaded.
  if [ "${entry##*/.cache/stand-in/}" = main.mjs ] && [ -z "${LD_PRELOAD:-}" ]; then
    case "$*" in
      --version) answer_once "" "$@" ;;
      "user.yaml --deployment deployment.yaml --check-config")
        keystore=
        [ ! -f keystore.yaml ] || keystore=keystore.yaml
        answer_once "user.yaml deployment.yaml $keystore" "$@"
        ;;
    esac
  fi
  exec "${NODE_BINARY:-node}" --disable-warning=ExperimentalWarning "$entry" "$@"
}

# usage: answer_once FILES ARGUMENT...
# Prints the answer and exits. Every run asks the same few questions, and an answer depends only on these files, the
# arguments and the environment. So it is kept beside the bundle, and goes with it. Returns if it can't be kept.
answer_once() {
  answers="${entry%/*}/answers"
  [ -d "$answers" ] || mkdir -p "$answers" 2>/dev/null || return 0
  sums=$([ -z "$1" ] || sha256sum $1 2>/dev/null) || return 0
  shift
  key=$({ echo "$sums $*"; unset PWD OLDPWD; export -p; } | sha256sum 2>/dev/null) || return 0
  kept="$answers/${key%% *}"
  if [ -f "$kept.0" ]; then cat "$kept.0"; exit 0; fi
  if [ -f "$kept.1" ]; then cat "$kept.1" >&2; exit 1; fi
  code=0
  said=$("${NODE_BINARY:-node}" --disable-warning=ExperimentalWarning "$entry" "$@" 2>&1) || code=$?
  # A crash of Node is no answer. The rename keeps others from reading half a file.
  case "$code $said" in
    "0 "* | "1 Error: "*) { printf '%s\n' "$said" >"$kept.$$.new" && mv "$kept.$$.new" "$kept.$code"; } 2>/dev/null ;;
  esac
  if [ "$code" = 0 ]; then printf '%s\n' "$said"; else printf '%s\n' "$said" >&2; fi
  exit "$code"
}

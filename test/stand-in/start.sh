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
  exec "${NODE_BINARY:-node}" --disable-warning=ExperimentalWarning "$entry" "$@"
}

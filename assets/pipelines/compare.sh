set -o pipefail
change=$(git rev-parse HEAD)
tool=logos-blockchain-tools-genesis
# A build may clean the work tree while tee creates this file, so it lies in git's own folder.
output=$(git rev-parse --git-path nomos-build-output)
fail() {
  echo "$1" >&2
  exit 1
}
switch_to() {
  [ ! -f .gitmodules ] || git submodule --quiet deinit --all --force 2>/dev/null || return
  git checkout --quiet --force "$1" || return
  [ -f .gitmodules ] || return 0
  git submodule --quiet update --init --recursive --force 2>/dev/null && return
  # A submodule may have a new address, which git takes over only once that submodule is in place.
  git submodule --quiet sync --recursive && git submodule --quiet update --init --recursive --force
}
# Both commits are built in this folder, so that they share the compiled dependencies.
build() {
  rm -rf ".nomos/${1:?}" ".nomos/bin/$1"
  # A program from the cache or the other commit must not pass for that of this build. Cargo restores a current one.
  find . -path ./.nomos -prune -o -name "$tool" ! -type d -exec rm -f {} +
  rm -f "${CARGO_TARGET_DIR:-target}"/{*,*/*}/{"$tool",logos-blockchain-node}
  switch_to "$2" || fail "git couldn't check out the commit $2 with its submodules"
  bash -eo pipefail -c "${NOMOS_NODE_BUILD//$'\r'/}" | tee "$output" >&2 ||
    fail "NOMOS_NODE_BUILD couldn't build $1 from the commit $2"
  [ -f .nomos/began ] || fail "NOMOS_NODE_BUILD must not delete .nomos; give git clean the option -e .nomos"
  node=$(tail -n 1 "$output")
  cp "$node" ".nomos/bin/$1" ||
    fail "NOMOS_NODE_BUILD made no $1. Its last line must be the path of the node, from the repository's root"
  # A node elsewhere, such as in Nix's store, may be old, and isn't ours to delete.
  if [[ $(realpath "$node") == "$(pwd -P)"/* ]]; then
    [ -z "$(find .nomos/began -newermc "$node")" ] || fail "NOMOS_NODE_BUILD made no $1: $node is older than this job"
    [ "$1" = node-new ] || rm -f "$node"
  fi
  # A commit may change the form of the node's files, so each build keeps its own genesis tool and template.
  if [ -f "$(dirname "$node")/$tool" ] && [ -d @INPUTS@ ]; then
    mkdir -p ".nomos/$1/target/release"
    git ls-files -z --recurse-submodules |
      while IFS= read -rd '' file; do [ ! -e "$file" ] || printf '%s\0' "$file"; done |
      tar -cf - --null -T - | tar -xf - -C ".nomos/$1" || fail "The sources of $1 couldn't be copied"
    ln ".nomos/bin/$1" ".nomos/$1/target/release/logos-blockchain-node"
    cp "$(dirname "$node")/$tool" ".nomos/$1/target/release"
  fi
}
git --no-pager diff --name-only --exit-code HEAD >&2 ||
  echo "Warning: the job drops the edits of these files. To keep them, make them in NOMOS_NODE_BUILD" >&2
mkdir -p .nomos/bin
touch .nomos/began
# Cargo goes by the files' times, so it could take the cached build of another commit for current.
git ls-files -z --recurse-submodules | xargs -0 touch -c --
build node-old "$base"
build node-new "$change"
if [ -d .nomos/node-old ] && [ -d .nomos/node-new ]; then
  builds=(--node-source .nomos/node-new --against .nomos/node-old)
else
  echo "A build lacks $tool or its template, so both get the files of a known release" >&2
  builds=(--node-bin .nomos/bin/node-new --against .nomos/bin/node-old)
fi
compare() { nomos-run explore "${builds[@]}" --budget "${NOMOS_COMPARE_BUDGET:-20m}" --out nomos-results@CONFIG@; }
if [ "$visibility" = public ]; then
  # The whole output names every bug, also those that a stranger could exploit. A refused command has found none.
  compare >.nomos/comparison.log 2>&1 && code=0 || code=$?
  if [ "$code" = 64 ]; then cat .nomos/comparison.log; fi
  cat nomos-results/comparison.md 2>/dev/null || echo "The comparison ended with code $code. Repeat it in private for the details."
  exit "$code"
fi
compare

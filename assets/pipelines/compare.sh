set -o pipefail
change=$(git rev-parse HEAD)
tool=logos-blockchain-tools-genesis
# Both commits are built in this folder, so that they share the compiled dependencies.
build() {
  rm -rf ".nomos/${1:?}" ".nomos/bin/$1"
  # A tool from the cache or the other commit must not pass for that of this build. Cargo restores a current one.
  find . -path ./.nomos -prune -o -name "$tool" ! -type d -exec rm -f {} +
  rm -f "${CARGO_TARGET_DIR:-target}"/{*,*/*}/"$tool"
  git checkout --quiet --force "$2"
  git submodule --quiet update --init --recursive --force
  if ! bash -eo pipefail -c "$NOMOS_NODE_BUILD" | tee .nomos/built >&2; then
    echo "NOMOS_NODE_BUILD couldn't build $1 from the commit $2" >&2
    exit 1
  fi
  node=$(tail -n 1 .nomos/built)
  if ! cp "$node" ".nomos/bin/$1"; then
    echo "The last line that NOMOS_NODE_BUILD prints must be the path of the node" >&2
    exit 1
  fi
  # A commit may change the form of the node's files, so each build keeps its own genesis tool and template.
  if [ -f "$(dirname "$node")/$tool" ] && [ -d @INPUTS@ ]; then
    mkdir -p ".nomos/$1/target/release"
    git ls-files -z --recurse-submodules | tar -cf - --null -T - | tar -xf - -C ".nomos/$1"
    ln ".nomos/bin/$1" ".nomos/$1/target/release/logos-blockchain-node"
    cp "$(dirname "$node")/$tool" ".nomos/$1/target/release"
  fi
}
mkdir -p .nomos/bin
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
nomos-run explore "${builds[@]}" --budget "${NOMOS_COMPARE_BUDGET:-20m}" --out nomos-results@CONFIG@

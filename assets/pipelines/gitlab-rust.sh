# The node's build downloads its circuits to this folder, and GitLab caches only what lies in the project.
[ -n "${XDG_CACHE_HOME:-}" ] || NOMOS_NODE_BUILD="export XDG_CACHE_HOME=\"\$PWD/.nomos/cache\"; $NOMOS_NODE_BUILD"
# The image has neither Rust nor Clang, which RocksDB needs.
if [ -f Cargo.toml ] && ! command -v cargo; then
  apt-get update -qq
  apt-get install -qq -y clang libclang-dev rustup
  export CARGO_HOME="$PWD/.nomos/cargo"
  cargo --version || rustup default stable
fi

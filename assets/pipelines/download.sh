# A download runs only if it has the SHA-256 after "#sha256=" in its address, or else the one in ADDRESS.sha256.
download() {
  get() { curl --fail --silent --show-error --location "$@"; }
  mkdir -p .nomos/bin
  get --output .nomos/download "${1%%#*}"
  case $1 in
    *#sha256=*) expected=${1##*#sha256=} ;;
    *) expected=$(get "$1.sha256" | cut -c 1-64) || expected= ;;
  esac
  if ! echo "$expected  .nomos/download" | sha256sum --check --status; then
    echo "$2 doesn't have the expected checksum: end its address with #sha256= and the file's SHA-256" >&2
    exit 1
  fi
  mv .nomos/download ".nomos/bin/$2"
}

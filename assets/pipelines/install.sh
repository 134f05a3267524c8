#include download.sh
if [ -n "${NOMOS_RUN_URL:-}" ]; then
  download "$NOMOS_RUN_URL" nomos-run
  chmod +x .nomos/bin/nomos-run
elif [ -f package-lock.json ]; then
  npm ci # never by name alone, because anyone could publish a package of that name
fi
export PATH="$PWD/.nomos/bin:$PWD/node_modules/.bin:$PATH"
if ! command -v nomos-run; then
  echo "nomos-run is missing: add it to package.json and its lock file at the root, or set NOMOS_RUN_URL to the address of its executable" >&2
  exit 1
fi

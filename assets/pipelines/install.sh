if [ -n "${NOMOS_RUN_URL:-}" ]; then
  mkdir -p .nomos/bin
  curl --fail --silent --show-error --location --output .nomos/bin/nomos-run "$NOMOS_RUN_URL"
  chmod +x .nomos/bin/nomos-run
elif [ -f package-lock.json ]; then
  npm ci # never by name alone, because anyone could publish a package of that name
fi
export PATH="$PWD/.nomos/bin:$PWD/node_modules/.bin:$PATH"
if ! command -v nomos-run; then
  echo "nomos-run is missing: add it to package.json and its lock file at the root, or set NOMOS_RUN_URL to the address of its executable" >&2
  exit 1
fi

# The build comes first, because the address names a release, and not the change under test.
if [ -n "${NOMOS_NODE_BUILD:-}" ]; then
  built=$(bash -eo pipefail -c "${NOMOS_NODE_BUILD//$'\r'/}")
  LOGOS_BLOCKCHAIN_NODE_BIN=$(realpath -e "${built##*$'\n'}")
  export LOGOS_BLOCKCHAIN_NODE_BIN
elif [ -n "${NOMOS_NODE_URL:-}" ]; then
  #include fetch-node.sh
  export LOGOS_BLOCKCHAIN_NODE_BIN="$PWD/.nomos/bin/node-under-test"
else
  echo "${GITHUB_ACTIONS:+::warning::}Neither NOMOS_NODE_URL nor NOMOS_NODE_BUILD is set, so the scenarios test only the embedded node, unless your files name another"
fi

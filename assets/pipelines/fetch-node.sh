#include download.sh
download "$NOMOS_NODE_URL" node-under-test
# Only the content shows an archive, because an address can end with a token.
if gzip --test <.nomos/bin/node-under-test 2>/dev/null; then
  mv .nomos/bin/node-under-test .nomos/node.tar.gz
  nomos-run task setup-node --archive=.nomos/node.tar.gz --dir=.nomos/node
  cp .nomos/node/logos-blockchain-node .nomos/bin/node-under-test
fi
chmod +x .nomos/bin/node-under-test

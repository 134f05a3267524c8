#include fetch-node.sh
nomos-run explore --node-bin .nomos/bin/node-under-test --tolerate-bug all --budget "$budget" --out nomos-results@CONFIG@

import { NO_GENESIS } from "../../lib/model/chain/genesis.ts";
import { embeddedPeer } from "../../lib/nodes/embedded/peer/rules.ts";
import { PLAN } from "../../lib/nodes/logos/assumptions/bench.ts";
import { logosPeer } from "../../lib/nodes/logos/peer/rules.ts";
import { CASE_KINDS } from "../../lib/workloads/peer/cases.ts";
import { pageWithTables, table } from "./marked-tables.ts";

/** Returns the page of the test peer with its table of cases. */
export function testPeerPage() {
  const kinds = [embeddedPeer(PLAN, NO_GENESIS), logosPeer];
  return pageWithTables("docs/test-peer.md", {
    cases: () =>
      table(
        ["Case", "Rule that the case tests", "Embedded nodes", "`logos` nodes"],
        Object.entries(CASE_KINDS).map(([name, kind]) => [
          `\`${name}\``,
          kind.rule,
          ...kinds.map((rules) => kind.ways(rules).join(", ")),
        ]),
      ),
  });
}

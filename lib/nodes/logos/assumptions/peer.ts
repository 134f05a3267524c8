/** What the test peer assumes about a node's protocols. */

import { randomStream } from "../../../core/random.ts";
import type { HeaderId } from "../../../model/chain/types.ts";
import { PEER_ASSUMPTION, type PeerLink } from "../../../model/peer.ts";
import { isAbleTo } from "../dialect.ts";
import { logosPeer } from "../peer/rules.ts";
import { type Assumption, assume, type Bench, differs, until } from "./bench.ts";
import { genesis } from "./chain.ts";

/**
 * Checks that the test peer and the node understand each other. The peer downloads a block, and then gossips a block
 * with an unknown parent. If the node can read that block, it asks the peer for the missing chain.
 */
async function exchange(bench: Bench, link: PeerLink): Promise<void> {
  const { client } = bench.leader;
  const random = randomStream("doctor", "peer");
  const announced: HeaderId[] = [];
  await until(bench, "the node to ask the test peer for a block that it has announced", async () => {
    for (const id of announced) if ((await link.fateOf(id)) !== "unasked") return true;
    // Start each attempt from the newest block, because a node drops a block whose slot is at or before that of its
    // last final block.
    const tip = await client.outline((await client.info()).tip);
    const bytes = tip && (await link.download(tip.id, [tip.parent]))?.at(-1);
    if (!tip || !bytes) return false;
    const block = { ...tip, bytes };
    if (!logosPeer.canRead(block)) throw differs("its blocks have a format that the test peer doesn't know");
    const { id, gossip } = logosPeer.pointer(block, random);
    await link.prepare({ want: id, blocks: [], ending: "refusal" });
    await link.publish("blocks", gossip);
    await link.flush();
    announced.push(id);
    return false;
  });
}

export const testPeer: Assumption = {
  // Connect the test peer to the leader. Another check lists the follower's peers, and an extra peer would disturb it.
  ...assume(PEER_ASSUMPTION, "testPeerWith, invalid-blocks", [genesis], async (bench) => {
    const link = await bench.joinPeer(bench.leader);
    try {
      await exchange(bench, link);
    } finally {
      await link.close();
    }
  }),
  // The test peer can't read the blocks of 0.2 releases, which have no uncles.
  appliesTo: (site) => isAbleTo(site.program.dialect, "uncles") && logosPeer.lacks() === null,
};

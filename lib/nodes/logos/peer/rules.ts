import * as v from "valibot";
import { bytesToHex } from "../../../core/bytes.ts";
import { must } from "../../../core/errors.ts";
import { Writer } from "../../../model/chain/encoding.ts";
import type { PeerRules } from "../../../model/peer.ts";
import type { NodeDialect } from "../dialect.ts";
import { boundSchema } from "../transactions/acts.ts";
import { whyNoAddon } from "./addon.ts";
import { encoded, partsOf, readBlock } from "./blocks.ts";
import { DAMAGES, FORGES, randomId, resigned } from "./forges.ts";

/** How the test peer deals with `logos-blockchain-node`. */
export const logosPeer: PeerRules = {
  lacks: whyNoAddon,
  contactOf: ({ host, peerPort, relay }) => ({ protocol: "libp2p", host: relay?.from ?? host, port: peerPort }),
  limits: ["message-length", "known-blocks"],
  forges: FORGES,
  damages: DAMAGES,
  canRead: (block) => readBlock(block) !== null,
  offerOf: (block) => encoded(partsOf(block)),
  pointer(block, random) {
    // Gossip a block with an unknown parent. A node can't check the proof of such a block, so it asks its peers for the
    // missing chain.
    const orphan = encoded(resigned({ block, random }, { parent: randomId(random) }));
    return { ...orphan, gossip: must(orphan.gossip, "the proposal of an empty block") };
  },
  transaction({ body, binary }) {
    const bytes = binary?.();
    // Since transactions name their fork, gossip carries them without a length.
    return bytes
      ? bytesToHex(v.is(boundSchema, body) ? bytes : new Writer().u64(bytes.length).bytes(bytes).finish())
      : null;
  },
  proofReason: /Ledger\(InvalidProof\)|InvalidLeaderProof|Invalid proof of leadership|reason: InvalidProof/,
  provoked:
    /^(?:Failed to process block|Error processing (?:(?:reconstructed|orphan downloader) block|block from proposal)|Proposal header failed the checks|invalid proposal signature|Failed to reconstruct block from proposal: NoMatching|LeaderProof verification failed|Error while (?:fetching blocks|starting download|processing incoming request)|Failed to enqueue block for orphan processing)/,
};

/** Returns the rules for one build. */
export function peerFor({ downloads, forgeWays = {} }: NodeDialect): PeerRules {
  const forges = Object.entries(FORGES).flatMap(([name, forge]) => {
    const only = forgeWays[name as keyof typeof FORGES];
    return only === null ? [] : [[name, only ? { ...forge, only } : forge]];
  });
  return {
    ...logosPeer,
    contactOf: (node) => ({ ...logosPeer.contactOf(node), protocol: "libp2p", encoding: downloads }),
    forges: Object.fromEntries(forges),
  };
}

/** The theme that runs nodes as operators do. Its trials last for hours, so only the fast clock can afford them. */
import { epochSlots } from "../../../model/node/chain-definition.ts";
import { PUBLIC_CONSENSUS, withPublicValues } from "../../../plan/public-network.ts";
import { FaultSequence, possible } from "./fault-sequence.ts";
import { lacksFeature, SHORTEST_EPOCH, withChain, without } from "./settings.ts";
import { type Theme, withDrive } from "./theme.ts";

const MINUTE_MS = 60_000;
/** Outage lengths below and above both the 20-minute grace period and the hour that a block needs to become final. */
const ABSENCES_MS = [5, 25, 70, 130].map((minutes) => minutes * MINUTE_MS);
/** With the public network's settings, the chain has its first final block after this time. */
const FINAL_MS = 80 * MINUTE_MS;

export const publicNetwork: Theme = {
  name: "public-network",
  about:
    "the nodes have the settings of the public testnet 0.2; one node stays away for up to two hours, and epochs change",
  lacks: (subject) => lacksFeature(subject, "publicNetwork", "public network"),
  needsFastClock: true,
  // Other faults and settings are sized for a block every few seconds.
  onlyWith: ["transfers", "messages", "payments", "channels", "node-wallets"],
  share: 0.25,
  add(document, draw) {
    const { random, resolved } = draw;
    // With the shortest phases, an epoch lasts three hours instead of ten.
    const epoch = random.pick([null, SHORTEST_EPOCH]);
    const chain = { publicNetwork: true, ...(epoch && { epoch }) } as const;
    const consensus = { ...resolved.plan.consensus, ...PUBLIC_CONSENSUS };
    const theirs = withPublicValues(withChain({ ...document, consensus }, chain));
    const plan = { ...resolved.plan, consensus, chain: theirs.chain };
    const awayMs = random.pick(ABSENCES_MS);
    const changeMs = epoch ? epochSlots(plan) * consensus.slotMs : 0;
    return new FaultSequence(withDrive(theirs, changeMs), { ...draw, resolved: { ...resolved, plan } }, { spare: 1 })
      .wait(epoch ? changeMs - random.float() * awayMs : random.pick([10 * MINUTE_MS, FINAL_MS]))
      .hit(random.pick(possible(draw, ["stop", "kill"])), awayMs)
      .end();
  },
  cut: (document) => without(document, "publicNetwork"),
};

import { CodedError } from "../../core/errors.ts";
import type { Binding } from "../../model/backend/binding.ts";
import { counted, seconds } from "../../model/evidence/text.ts";
import { epochSlots } from "../../model/node/chain-definition.ts";
import type { NodeKind } from "../../model/node/node-kind.ts";
import type { PreparedNodes } from "../../model/node/node-program.ts";
import type { Plan } from "../../model/plan.ts";
import type { Manifest } from "../../model/snapshot.ts";

type Start = Pick<Binding, "chainStartMs" | "firstStartMs"> & { readonly warning?: string };

interface Circumstances extends Pick<PreparedNodes, "keepsChainStart"> {
  readonly nowMs: number;
  readonly isSimulated: boolean;
}

/**
 * Chooses the time of slot 0 for a run that starts from a snapshot. Keeps the saved time if possible.
 * @throws CodedError NR-SNAPSHOT-FIT if a node without a state would get another genesis
 */
export function startAfter(
  { chain: { startMs, firstStartMs, slot }, states }: Manifest,
  plan: Plan,
  { chain, program }: NodeKind,
  { nowMs, isSimulated, keepsChainStart }: Circumstances,
): Start {
  const { slotMs } = plan.consensus;
  const stepMs = chain?.slotStepMs ?? 1;
  // Choose slot 0 so that the slot after the snapshot has already begun. A real node rejects its own stored blocks if
  // they are in the future.
  const withoutGap = Math.floor(nowMs / stepMs) * stepMs - (slot + 1) * slotMs;
  // Slot 0 can be moved freely in a simulation, which has no time of day, and if the genesis contains no time.
  if (isSimulated || startMs === null) return { chainStartMs: withoutGap };

  const stateless = plan.topology.nodes.find(({ name }) => !states.some(({ node }) => node === name));
  if (stateless && firstStartMs !== undefined) {
    const message = `the snapshot has no state of ${stateless.name}, which can't join a chain whose slot 0 was moved`;
    throw new CodedError("NR-SNAPSHOT-FIT", message, { hint: "Save all nodes." });
  }
  const saved = { chainStartMs: startMs, ...(firstStartMs !== undefined && { firstStartMs }) };
  // A snapshot may be up to two slots in the future, because the nodes take that long to start anyway.
  const aheadMs = startMs + slot * slotMs - nowMs;
  if (aheadMs > 2 * slotMs) {
    const ahead = `the snapshot's last slot lies ${seconds(aheadMs)} in the future, as after a run on the fast clock`;
    if (stateless || keepsChainStart || !plan.snapshot?.skipsGap)
      throw new CodedError("NR-SNAPSHOT-FIT", ahead, { hint: "Use --clock fast, or wait that long." });
    const warning = `${ahead}, so slot 0 was moved; a wiped node can't join the chain`;
    return { chainStartMs: withoutGap, firstStartMs: firstStartMs ?? startMs, warning };
  }
  const epochs = Math.floor((withoutGap - startMs) / slotMs / epochSlots(plan));
  if (epochs < 1 || !program.snapshots?.infersStake || plan.chain?.settings?.learningRate === 0) return saved;
  const gap = `the snapshot's chain has had no block for ${counted(epochs, "epoch")}`;
  if (keepsChainStart) {
    const advice = "save it with chainWith({ settings: { learningRate: 0 } })";
    return {
      ...saved,
      warning: `${gap}, and these nodes can't skip that, so they may finalise different chains; ${advice}`,
    };
  }
  if (stateless || !plan.snapshot?.skipsGap) {
    return { ...saved, warning: `${gap}, so the nodes may win far more slots and finalise different chains` };
  }
  const warning = `${gap}, so slot 0 was moved and the chain goes on with slot ${slot + 1}; a wiped node can't join it`;
  return { chainStartMs: withoutGap, firstStartMs: firstStartMs ?? startMs, warning };
}

/** Records the transfers of blocks as events, and replays those events with the model. */

import { getOrMake } from "../../core/get-or-make.ts";
import type { HeaderId } from "../../model/chain/types.ts";
import type { EventData, EventOf, RunEvent } from "../../model/events/events.ts";
import { branchOf, type SeenEvent } from "../../model/evidence/folds/chain.ts";
import type { DecodedBlock, NewNote, Operation } from "../../model/node/chain-ledger.ts";
import { genesisState, replayBlock } from "./rules.ts";
import { balanceOf, type ModelState } from "./state.ts";

type Transfers = EventData<"block.transfers">;
type RecordedNote = Transfers["transfers"][number]["outputs"][number];

const recordedNote = ({ id, owner, value }: NewNote): RecordedNote => ({ note: id, pk: owner, value: String(value) });
const newNote = ({ note, pk, value }: RecordedNote): NewNote => ({ id: note, owner: pk, value: BigInt(value) });

/** Returns the notes that a block moves; null if it moves none. */
export function transfersOf({ id, effects, txs }: DecodedBlock): Transfers | null {
  const all = [...effects, ...txs.flatMap(({ operations }) => operations)];
  const rewards = all.flatMap((one) => (one.type === "mint" ? one.outputs.map(recordedNote) : []));
  const [unknown] = all.flatMap((one) => {
    // A withdrawal from a channel can't be replayed, because the events don't record the notes inside channels.
    if (one.type === "release") return ["a withdrawal from a channel"];
    return one.type === "unknown" && one.touches.includes("notes") ? [one.name] : [];
  });
  if (txs.length === 0 && rewards.length === 0 && unknown === undefined) return null;
  const transfers = txs.map(({ id: tx, operations, fee }) => {
    const moves = operations.filter((one) => one.type === "transfer");
    const inputs = moves.flatMap((move) => move.inputs);
    const outputs = moves.flatMap((move) => move.outputs);
    const deposits = operations.flatMap((one) => (one.type === "deposit" ? one.inputs : []));
    // Leave out notes that one transfer of a transaction creates and another one spends.
    const passing = new Set(moves.length > 1 ? outputs.map((note) => note.id).filter((id) => inputs.includes(id)) : []);
    return {
      tx,
      inputs: inputs.filter((input) => !passing.has(input)),
      outputs: outputs.filter((note) => !passing.has(note.id)).map(recordedNote),
      ...((fee.least > 0n || !fee.isExact) && { fee: { least: String(fee.least), isExact: fee.isExact } }),
      ...(deposits.length > 0 && { deposits }),
    };
  });
  return { block: id, transfers, ...(rewards.length > 0 && { rewards }), ...(unknown !== undefined && { unknown }) };
}

function decoded({ block: id, parent }: SeenEvent, recorded: Transfers | undefined): DecodedBlock {
  const { transfers = [], rewards = [] } = recorded ?? {};
  const txs = transfers.map(({ tx, inputs, outputs, fee, deposits = [] }) => {
    const operations: Operation[] = [
      { type: "transfer", inputs, outputs: outputs.map(newNote) },
      { type: "deposit", inputs: deposits },
    ];
    return { id: tx, operations, fee: { least: BigInt(fee?.least ?? 0), isExact: fee?.isExact ?? true } };
  });
  return { id, parent, effects: [{ type: "mint", outputs: rewards.map(newNote) }], txs };
}

/** The wallets' ledger at a block. */
export interface RecordedLedger {
  balanceOf(key: string): bigint;
  /** The value of all notes. */
  total(): bigint;
  readonly totals: ModelState["totals"];
  /** Describes each transfer that breaks a rule. */
  readonly violations: readonly string[];
}

/** Returns a function that gives the ledger at a block, or the reason why it can't be rebuilt from the events. */
export function recordedLedgers(
  events: readonly RunEvent[],
  funded: EventOf<"wallets.funded">["wallets"],
): (tip: HeaderId) => RecordedLedger | { readonly missing: string } {
  const blocks = new Map<HeaderId, SeenEvent>();
  const transfers = new Map<HeaderId, Transfers>();
  for (const event of events) {
    if (event.type === "block.seen") blocks.set(event.block, event);
    if (event.type === "block.transfers") transfers.set(event.block, event);
  }
  type Step = { readonly state: ModelState; readonly violations: readonly string[] };
  const start: Step = { state: genesisState("", [{ type: "mint", outputs: funded.map(newNote) }]), violations: [] };
  const tips = new Map<HeaderId, Step>();

  const replay = (tip: HeaderId) => {
    const branch = branchOf(blocks, tip);
    if (branch[0]?.height !== 1) return { missing: "were not recorded" };
    const known = branch.findLastIndex(({ block }) => tips.has(block));
    let { state, violations } = tips.get(branch[known]?.block ?? "") ?? start;
    for (const seen of branch.slice(known + 1)) {
      const recorded = transfers.get(seen.block);
      if (!recorded && seen.txs.length > 0) return { missing: "were not recorded" };
      if (recorded?.unknown) return { missing: `can't be replayed: the model doesn't know ${recorded.unknown}` };
      const result = replayBlock(state, decoded(seen, recorded));
      const where = `in block ${seen.block} at height ${seen.height}, first seen on ${seen.node},`;
      const found = result.breaches.map(({ tx, does }) => `${tx ? `transaction ${tx}` : "a reward"} ${where} ${does}`);
      if (found.length > 0) violations = [...violations, ...found];
      ({ state } = result);
    }
    tips.set(tip, { state, violations });
    const total = () => state.notes.reduce((sum, { value }) => sum + value, 0n);
    return { balanceOf: (key: string) => balanceOf(state, key), total, totals: state.totals, violations };
  };
  const results = new Map<HeaderId, ReturnType<typeof replay>>();
  return (tip) => getOrMake(results, tip, replay);
}

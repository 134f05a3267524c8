import type { Plan } from "../../model/plan.ts";
import type { Objection } from "../../model/workload.ts";
import {
  BLEND_FROM,
  consensusObjections,
  expectationObjections,
  MAX_NOTES,
  unsupported,
} from "../real/restrictions.ts";

/** Each node has one genesis note for its stake, and one for each of the two services. */
export const NOTES_PER_NODE = 3;

/** Finds the parts of a plan that `nomos-node` and `nomos-executor` don't support. */
export function nomosObjections(plan: Plan): readonly Objection[] {
  return [
    ...sizeObjections(plan),
    ...consensusObjections(plan, "nomos", 0.9),
    ...walletObjections(plan),
    ...expectationObjections(plan, "nomos", "they only report the balances of their own keys"),
  ];
}

/** Finds the parts of a plan that are known to be flaky with these nodes. */
export function nomosWarnings({ workloads, expectations }: Plan): readonly Objection[] {
  const chaos = workloads.find(({ kind }) => kind === "chaos");
  if (!chaos || !expectations.some(({ kind }) => kind === "data-availability")) return [];
  const message =
    "nomos nodes can lose blobs during faults: if a dispersal fails while a node is down, the blob never reaches a block";
  return [unsupported(`workloads.${chaos.name}`, message, "Test blobs and faults in separate scenarios.")];
}

function sizeObjections({ topology: { nodes } }: Plan): Objection[] {
  if (nodes.length < BLEND_FROM) return [];
  const message = `a network of ${nodes.length} nomos nodes needs Blend proofs to exchange blocks, and nomos-run can't provide them`;
  return [unsupported("topology", message, `Use at most ${BLEND_FROM - 1} nodes.`)];
}

function walletObjections({ topology: { nodes }, wallets }: Plan): Objection[] {
  const max = MAX_NOTES - NOTES_PER_NODE * nodes.length;
  // A negative maximum means too many nodes, which is reported separately.
  if (wallets.count <= max || max < 0) return [];
  const message = `${wallets.count} wallets don't fit into the genesis of nomos nodes: it holds at most ${MAX_NOTES} notes, and needs ${NOTES_PER_NODE} per node and one per wallet`;
  return [unsupported("wallets.count", message, `Use wallets(${max}) or fewer.`)];
}

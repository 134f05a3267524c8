/** Finds when the provers of real nodes were busy. A node makes wallet proofs and checks its lottery in one loop. */

import { getOrMake } from "../../../core/get-or-make.ts";
import { sumBy } from "../../../core/statistics/sum.ts";
import type { RunEvent } from "../../events/events.ts";
import type { Span } from "../span.ts";
import { counted, duration } from "../text.ts";

/** A proof that is quicker than this, in ms, delays nothing. */
export const COSTLY_PROOF_MS = 100;
/** The largest acceptable share of a node's time, and of the machine's cores, that goes to making proofs. */
export const MOST_PROVING = 0.5;
/**
 * The load is lowered so that proofs take {@link MOST_PROVING} on average, so only a clear excess counts as overload.
 */
const TOO_BUSY = 0.6;

/**
 * A proof for a block or for Blend takes this many times as long as a wallet's proof, because its circuit is larger.
 */
export const BLOCK_PROOFS = 2.5;

/**
 * Returns the shortest slot in which a leader finishes its proof while one other prover runs. In ms, rounded up to
 * seconds.
 */
export function slotForProofs(proofMs: number): number {
  return 1_000 * Math.ceil((BLOCK_PROOFS * proofMs) / MOST_PROVING / 1_000);
}

export const costlyProof = (events: readonly RunEvent[]) =>
  events.filter((event) => event.type === "proof.timed").find(({ ms }) => ms >= COSTLY_PROOF_MS);

/**
 * Returns the periods in which each node made proofs for transactions. They are computed from the requests and the time
 * of one proof. Response times aren't used, because a wallet that hangs would then count as a busy prover.
 */
export function foldProving(events: readonly RunEvent[]): ReadonlyMap<string, readonly Span[]> {
  const spans = new Map<string, { from: number; to: number }[]>();
  const proofMs = costlyProof(events)?.ms;
  if (proofMs === undefined) return spans;
  const refusedAt = new Map(events.filter((event) => event.type === "tx.refused").map(({ tx, t }) => [tx, t]));
  const asked = events.flatMap((event) => {
    if (event.type === "operation.proved")
      return { node: event.node, t: event.t - event.proofs * proofMs, ms: event.proofs * proofMs };
    if (event.type !== "tx.submitted") return [];
    // If the node refused the transaction in less than half the time of a proof, it can't have made a proof for it.
    const isRefused = (refusedAt.get(event.tx) ?? Number.POSITIVE_INFINITY) - event.t < proofMs / 2;
    return isRefused ? [] : { node: event.node, t: event.t, ms: proofMs };
  });
  for (const { node, t, ms } of asked.sort((a, b) => a.t - b.t)) {
    const own = getOrMake(spans, node, () => []);
    const last = own.at(-1);
    if (last && last.to >= t) last.to += ms;
    else own.push({ from: t, to: t + ms });
  }
  return spans;
}

export interface ProverTrouble {
  readonly text: string;
  /** The times in which some node made a proof. */
  readonly spans: readonly Span[];
}

/** Describes how slow proofs have held up the network; null if the nodes had enough time for their proofs. */
export function foldProverTrouble(events: readonly RunEvent[]): ProverTrouble | null {
  const timed = costlyProof(events);
  const chain = events.find((event) => event.type === "chain.scheduled");
  if (!timed || !chain) return null;
  const { ms, cores } = timed;
  const byNode = foldProving(events);
  const ofTransactions = [...byNode.values()].flat();
  const slots = new Map(
    events.filter((event) => event.type === "block.seen").map(({ block, slot }) => [block, slot] as const),
  );
  const ofBlocks = [...slots.values()]
    .map((slot) => chain.chainStart + slot * chain.slotMs)
    .map((from) => ({ from, to: from + ms }));
  const spans = [...ofTransactions, ...ofBlocks];
  const trouble = (why: string) => ({
    text: `the nodes' prover was slow: a proof takes ${duration(ms)}, ${why}`,
    spans,
  });

  // Measure only until the last transaction was scheduled. The idle time after that would lower the average and hide an
  // overload.
  const end = events.findLast(({ type }) => type === "tx.planned")?.t ?? events.at(-1)?.t ?? timed.t;
  const shareOf = (some: readonly Span[]) =>
    sumBy(some, ({ from, to }) => Math.max(0, Math.min(end, to) - Math.max(timed.t, from))) /
    Math.max(end - timed.t, 10 * ms);
  const percent = (share: number) => `${Math.round(100 * share)} %`;
  const [busiest] = [...byNode].map(([node, own]) => ({ node, share: shareOf(own) })).sort((a, b) => b.share - a.share);
  if (busiest && busiest.share > TOO_BUSY)
    return trouble(`and proofs took ${percent(busiest.share)} of the time of ${busiest.node} (lower the rates)`);
  if (ms >= chain.slotMs)
    return trouble(`so no block is ready within its slot of ${duration(chain.slotMs)} (use longer slots)`);
  const ofCores = cores === undefined ? 0 : shareOf(spans) / (timed.fillsCores ? 1 : cores);
  if (ofCores <= TOO_BUSY) return null;
  return trouble(
    `and proofs took ${percent(ofCores)} of this machine's ${counted(cores ?? 0, "core")} (lower the rates)`,
  );
}

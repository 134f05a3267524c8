import * as v from "valibot";
import { binomialAtLeast } from "../core/statistics/binomial.ts";
import { largest } from "../core/statistics/extremes.ts";
import { type Arrival, foldArrivals } from "../evidence/folds/arrivals.ts";
import { type BlockFate, foldBlockFates } from "../evidence/folds/block-fates.ts";
import { foldChain } from "../evidence/folds/chain.ts";
import { foldLeaders, NO_LEADER } from "../evidence/folds/leaders.ts";
import { excused, foldMachineTrouble } from "../evidence/folds/machine-trouble.ts";
import { foldReorganisations } from "../evidence/folds/reorganisations.ts";
import { aggregate } from "../evidence/folds/samples.ts";
import { unexplainedMs } from "../evidence/folds/silence.ts";
import { foldUndisturbed } from "../evidence/folds/undisturbed.ts";
import { slotStart, type Window } from "../evidence/folds/window.ts";
import { counted, duration } from "../evidence/text.ts";
import type { Evidence } from "../model/expectation.ts";
import type { Judgement } from "../model/verdict.ts";
import { notNegative, percent } from "../plan/bounds.ts";
import type { BuiltInExpectation } from "./built-in.ts";
import { inWindow, listed } from "./findings.ts";
import type { Sample } from "./percentiles.ts";

/** Real nodes can take over a minute after a fault until their peers hear them again. */
export const AFTER_FAULT_MS = 90_000;

/** Options for checking that every node's blocks reach the chain. */
const schema = v.strictObject({
  /** Percentage of its blocks that a healthy node may lose, apart from ties and faults. */
  maxLostPercent: v.optional(percent, 10),
  /** Highest probability that a network of such nodes fails. */
  falseAlarm: v.optional(v.pipe(v.number(), v.gtValue(0), v.ltValue(1)), 1e-6),
  /** Time after a fault in which it still explains a lost block. No profile scales it. */
  afterFaultMs: v.optional(notNegative, AFTER_FAULT_MS),
});
type Options = v.InferOutput<typeof schema>;

/** Two blocks tie if their slots are at most this far apart, or this many times the median way of other blocks. */
const LEAST_TIE_MS = 1_000;
const TIE_MEDIANS = 2;

type Lost = BlockFate & { readonly loss: NonNullable<BlockFate["loss"]> };

/** A node that lost too many of its blocks. */
interface Unheard {
  readonly node: string;
  readonly made: number;
  readonly inChain: number;
  readonly unexplained: readonly Lost[];
  /** True if it lost too many even while the machine was well. */
  readonly isCertain: boolean;
}

/**
 * Expects that every node's blocks reach the chain, and measures how quickly blocks spread. A leader builds on the
 * longest chain that it knows. So where blocks spread, a block can only lose to one of about the same time, however
 * often the lottery has several winners.
 */
export const propagation: BuiltInExpectation<typeof schema> = {
  kind: "propagation",
  options: schema,
  comes: "always",
  isReplaceable: true,
  needsChain: true,
  // The machine's trouble explains only the blocks that were lost while it lasted, which `judge` sorts out.
  dependsOnPace: false,
  isMachineTime: () => true,

  figures: () => [
    ...["blocks", "blocksLost", "arrivalP50Ms", "arrivalP95Ms", "arrivalMaxMs"],
    ...["reorgsDepth1", "reorgsDepth2", "reorgsDeeper", "deepestReorg"],
  ],

  describe: ({ falseAlarm }) => [`every node's blocks reach the chain (false-alarm probability ${falseAlarm})`],

  judge: inWindow(judge),
};

/** Returns how long each block took to each node, for thresholds. */
export function arrivalSamples({ events, plan }: Evidence, window: Window): readonly Sample[] {
  const arrivals = foldArrivals(events, plan.topology.nodes, foldChain(events, window.closedSeq), window);
  return arrivals.map((one) => ({
    value: wayMs(one),
    of: `for the block of slot ${one.block.slot} from ${one.from[0]} to ${one.node}`,
    node: one.node,
  }));
}

function wayMs({ t, madeAt }: Arrival): number {
  return Math.round(t - madeAt);
}

function judge(evidence: Evidence, window: Window, options: Options): Judgement {
  const { events, plan } = evidence;
  const chain = foldChain(events, window.closedSeq);
  const arrivals = foldArrivals(events, plan.topology.nodes, chain, window);
  const fates = foldBlockFates(events, chain, window);
  const depths = foldReorganisations(events, chain.blocks, window.closedSeq)
    .filter(({ t }) => t >= window.openedAt)
    .map(({ depth }) => depth);
  const ways = arrivals.map(wayMs);
  const figures = {
    blocks: fates.length,
    blocksLost: fates.filter(({ loss }) => loss).length,
    arrivalP50Ms: aggregate("p50", ways),
    arrivalP95Ms: aggregate("p95", ways),
    arrivalMaxMs: aggregate("max", ways),
    reorgsDepth1: depths.filter((depth) => depth === 1).length,
    reorgsDepth2: depths.filter((depth) => depth === 2).length,
    reorgsDeeper: depths.filter((depth) => depth > 2).length,
    deepestReorg: largest(depths, 0),
  };
  const limits = { maxLostPercent: options.maxLostPercent, falseAlarm: options.falseAlarm };
  const unheard = unheardNodes(evidence, window, fates, arrivals, options);
  if (unheard.length > 0) {
    const findings = listed(unheard.flatMap(({ node, unexplained }) => unexplained.map((one) => lostText(node, one))));
    const summary = unheard.map(unheardText).join("; ");
    const trouble = unheard.some(({ isCertain }) => isCertain) ? [] : foldMachineTrouble(events);
    return excused({ outcome: "failed", summary, figures, limits, findings }, trouble);
  }
  const inWindowed = chain.canonical.filter(({ slot }) => slot >= window.fromSlot && slot <= window.toSlot).length;
  const kept = figures.blocks - figures.blocksLost;
  const { arrivalP50Ms: p50, arrivalP95Ms: p95 } = figures;
  const way =
    p50 === null || p95 === null
      ? "no block's way to another node was measured"
      : `blocks reached the nodes within ${duration(p50)} (p50) and ${duration(p95)} (p95)`;
  const summary = `${keptText(kept, figures.blocks, inWindowed - kept)}; ${way}`;
  return { outcome: "passed", summary, figures, limits, findings: [] };
}

function unheardNodes(
  { events, plan }: Evidence,
  window: Window,
  fates: readonly BlockFate[],
  arrivals: readonly Arrival[],
  { maxLostPercent, falseAlarm, afterFaultMs }: Options,
): readonly Unheard[] {
  const { nodes } = plan.topology;
  const made = foldLeaders(events);
  const undisturbed = foldUndisturbed(events, nodes, window);
  // The winner counts too: a node that comes back with a longer branch displaces the blocks of healthy nodes.
  const isFault = (node: string, { slot, loss: { rival, forkSlot } }: Lost) => {
    const from = Math.max(slotStart(window, window.fromSlot), slotStart(window, forkSlot) - afterFaultMs);
    const to = slotStart(window, Math.max(slot, rival.slot));
    return [node, ...(made.get(rival.block)?.leaders ?? [])].some((name) => !undisturbed(name, from, to));
  };
  // A clock that was set shifts every later slot.
  const wasClockSet = events.some(({ type }) => type === "machine.clock");
  const isMachine = ({ slot, loss: { rival } }: Lost) => {
    const from = slotStart(window, Math.min(slot, rival.slot));
    const to = slotStart(window, Math.max(slot, rival.slot) + 1);
    return wasClockSet || unexplainedMs(events, { from, to }) < to - from;
  };
  const tooMany = (lost: number, kept: number) =>
    binomialAtLeast(lost + kept, maxLostPercent / 100, lost) <= falseAlarm / nodes.length;
  const apartMs = ({ slot, loss }: Lost) => Math.abs(loss.rival.slot - slot) * window.slotMs;

  const byNode = Map.groupBy(
    fates.flatMap((fate) => fate.leaders.map((node) => ({ node, fate }))),
    ({ node }) => node,
  );
  const found = [...byNode].flatMap(([node, own]): Unheard[] => {
    const lost = own.map(({ fate }) => fate).filter((fate): fate is Lost => fate.loss !== null);
    const inChain = own.length - lost.length;
    // Few nodes get past this line, and the rest takes long in a large network.
    if (!tooMany(lost.filter((one) => apartMs(one) > LEAST_TIE_MS).length, inChain)) return [];
    const tie = tieMs(node, arrivals, window);
    const unexplained = lost.filter((one) => apartMs(one) > tie && !isFault(node, one));
    if (!tooMany(unexplained.length, inChain)) return [];
    const isCertain = tooMany(unexplained.filter((one) => !isMachine(one)).length, inChain);
    return [{ node, made: own.length, inChain, unexplained, isCertain }];
  });
  return found.sort((a, b) => b.unexplained.length - a.unexplained.length);
}

/** Returns how far apart two blocks can be and still tie, at the pace at which blocks spread among the other nodes. */
function tieMs(suspect: string, arrivals: readonly Arrival[], window: Window): number {
  const others = arrivals.filter(({ from, node }) => node !== suspect && !from.includes(suspect));
  const ways = others.map(({ t, block }) => t - slotStart(window, block.slot));
  return Math.max(LEAST_TIE_MS, TIE_MEDIANS * (aggregate("p50", ways) ?? 0));
}

function unheardText({ node, made, inChain, unexplained }: Unheard): string {
  return `only ${inChain} of the ${made} blocks of ${node} reached the chain, and neither a tie nor a fault explains the loss of ${unexplained.length}`;
}

function lostText(node: string, { id, slot, loss: { rival } }: Lost): string {
  const why =
    rival.slot > slot
      ? `the leader of slot ${rival.slot} didn't build on it`
      : `${node} didn't build on the block of slot ${rival.slot}`;
  return `block ${id} of ${node} in slot ${slot} is not in the chain: ${why}`;
}

/** @param anonymous the number of canonical blocks without a known leader */
function keptText(kept: number, made: number, anonymous: number): string {
  if (made + anonymous === 0) return "no block was made in the window, so none was checked";
  if (made === 0) return `no node's blocks were checked, because no block's leader is known (${NO_LEADER})`;
  const rest =
    anonymous === 0 ? "" : `; ${counted(anonymous, "block")} of unknown leaders went unchecked (${NO_LEADER})`;
  return `${kept} of ${counted(made, "block")} reached the chain, and no node lost too many${rest}`;
}

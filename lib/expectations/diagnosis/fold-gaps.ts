import type { RunEvent } from "../../model/events/events.ts";
import { STARVED_PERCENT } from "../../model/evidence/folds/intervals.ts";
import { foldStakeAlive } from "../../model/evidence/folds/reach.ts";
import type { Absence } from "../../model/evidence/folds/timeline.ts";
import { slotStart, slotsOf, type Window } from "../../model/evidence/folds/window.ts";
import { overlap, type Span } from "../../model/evidence/span.ts";
import type { Evidence } from "../../model/expectation.ts";
import { stakeOf } from "../../model/stake.ts";
import { chance } from "../../plan/shown.ts";
import {
  blame,
  blameFault,
  blameForLoss,
  faultBehind,
  faultsOf,
  instant,
  stallOf,
  troubleOf,
  wasProving,
} from "./blame.ts";
import type { BlockHistory, Gap, History } from "./history.ts";
import { blockName, during, few } from "./words.ts";

/** The evidence of a run, without its judgements. */
export type Recorded = Omit<Evidence, "judgementOf">;
type Known = Pick<History, "nodes" | "blocks" | "faults" | "slotMs" | "chainStart" | "occupancy">;
type Slots = Omit<Gap, "cause" | "text" | "blames">;
type Explained = Pick<Gap, "cause" | "text" | "blames">;

/** A gap is attributed to chance if at least this fraction of similar runs would have one. */
const PLAUSIBLE = 0.001;
/** A gap is attributed to missing stake if the missing stake made the gap at least this many times as likely. */
const DECISIVE = 2;

/** A gap between blocks, with the facts that are needed to find its cause. */
interface Case {
  readonly gap: Slots;
  readonly known: Known;
  /** The start of each of its slots. */
  readonly starts: readonly number[];
  readonly trouble: string | undefined;
  /** The blocks of its slots, none of which is in the chain. */
  readonly lost: readonly BlockHistory[];
  /** The fraction of similar runs that have such a gap, given the stake that was up. */
  readonly inSomeRun: number;
  /** For each slot, the nodes that couldn't lead, each with the reason. */
  readonly missing: readonly ReadonlyMap<string, string>[];
  /** True if the missing stake made the gap much more likely. */
  readonly lacksStake: boolean;
  /** For each slot, the nodes that were making a proof when it began. Empty unless that made the gap much more likely. */
  readonly proving: readonly (readonly string[])[];
  /**
   * The number of slots that pass before a block's proof is ready. The leaders of those slots can't build on that
   * block.
   */
  readonly unready: number;
}

/** Finds the gaps between blocks in the judged window, and the cause of each. */
export function foldGaps({ plan, events, occupancy }: Recorded, known: Known, window: Window): readonly Gap[] {
  const { nodes } = plan.topology;
  const whole = known.occupancy;
  if (whole === 0) return [];
  const total = stakeOf(nodes);
  const emptyWith = (counts: (node: string) => boolean) =>
    1 -
    occupancy(
      nodes.filter(({ name }) => counts(name)).map(({ stake }) => stake),
      total,
    );
  const alive = foldStakeAlive({ events, plan }, window);
  const unready = Math.floor((events.find((event) => event.type === "proof.timed")?.ms ?? 0) / window.slotMs);
  const troubles = events.flatMap(machineTrouble);
  const outside = Map.groupBy(
    known.blocks.filter(({ isCanonical }) => !isCanonical),
    ({ slot }) => slot,
  );
  const stalls = new Map(known.nodes.map((node) => [node.name, stallOf(node, known)]));

  /** Returns the nodes that couldn't lead when a slot began, each with the reason. */
  const missingIn = (slot: number): ReadonlyMap<string, string> => {
    const start = slotStart(window, slot);
    const around = { from: start - window.slotMs, to: start + window.slotMs };
    const away = known.nodes.flatMap(({ name, absences, leadingGaps }): [string, string][] => {
      const absence = absences.find((one) => overlap(one, instant(start)));
      if (absence) return [[name, absence.from === 0 ? "had not joined yet" : ABSENT[absence.cause]]];
      const stall = stalls.get(name);
      if (stall && overlap(stall, instant(start))) return [[name, "had stopped following the chain"]];
      if (leadingGaps?.some((one) => covers(one, start))) return [[name, "made no blocks"]];
      // Don't report a node as cut off within one slot of an absence. The check `liveness` leaves out those slots, but
      // the node could lead in them.
      return alive.counts(slot, name) || absences.some((one) => overlap(one, around)) ? [] : [[name, "was cut off"]];
    });
    return new Map(away);
  };

  return emptySlots(known, window).map((gap) => {
    const slots = slotsOf(gap);
    const missing = slots.map(missingIn);
    const pEmpty = slots.reduce((p, slot) => p * emptyWith((node) => alive.counts(slot, node)), 1);
    const likelier = (without: readonly (readonly string[])[]) =>
      without
        .filter(({ length }) => length > 0)
        .reduce((times, absent) => (times * emptyWith((node) => !absent.includes(node))) / (1 - whole), 1);
    const proving = slots.map((slot) =>
      known.nodes.filter((node) => wasProving(node, slotStart(window, slot))).map(({ name }) => name),
    );
    const found: Case = {
      gap,
      known,
      starts: slots.map((slot) => slotStart(window, slot)),
      trouble: troubles.find((span) => overlap(span, gap))?.text,
      lost: slots.flatMap((slot) => outside.get(slot) ?? []),
      // Compute the chance of such a gap anywhere in the run: one can begin after any block.
      inSomeRun: -Math.expm1(-pEmpty * whole * (window.toSlot - window.fromSlot + 1)),
      missing,
      lacksStake:
        likelier(missing.map((absent) => [...absent.keys()])) >= DECISIVE ||
        slots.some((slot) => idleAt(slotStart(window, slot), known)),
      unready,
      proving: likelier(proving) >= DECISIVE ? proving : [],
    };
    const { text, ...explained } = byMachine(found) ?? byLostBlock(found) ?? byLottery(found);
    const name = gap.fromSlot === gap.toSlot ? `slot ${gap.fromSlot}` : `slots ${gap.fromSlot} to ${gap.toSlot}`;
    return { ...gap, ...explained, text: `${name} had no block: ${text}` };
  });
}

/** Explains slots in which no node made a block. */
function byLottery(found: Case): Explained {
  return byMissingStake(found) ?? byProver(found) ?? afterLateBlock(found, byLength(found));
}

/**
 * Blames the prover instead of chance for the first slots of a gap, if the previous block's proof wasn't ready in them.
 */
function afterLateBlock({ unready, starts }: Case, explained: Explained): Explained {
  if (unready === 0 || explained.cause !== "chance") return explained;
  const blames = starts.map((t, i) => blame(i < unready ? "prover" : "chance", t));
  const text = "the prover hadn't finished the block before";
  if (starts.length <= unready) return { cause: "prover", text, blames };
  return { cause: "chance", text: `${text} in ${unready} of them; for the rest, ${explained.text}`, blames };
}

/** A node checks its lottery only between two proofs, so it can miss the slots that begin during one. */
function byProver({ proving, starts }: Case): Explained | undefined {
  const busy = proving.filter(({ length }) => length > 0);
  if (busy.length === 0) return undefined;
  const text = `the prover was busy in ${busy.length} of them, on ${few([...new Set(busy.flat())].sort())}`;
  return { cause: "prover", text, blames: starts.map((t, i) => blame(proving[i]?.length ? "prover" : "chance", t)) };
}

function byMachine(found: Case): Explained | undefined {
  const { trouble, starts } = found;
  if (trouble === undefined) return undefined;
  // On an overloaded machine, busy provers are the likely cause.
  const prover = byProver(found);
  if (prover) return { ...prover, text: `${prover.text}, and ${trouble}` };
  return { cause: "machine", text: trouble, blames: starts.map((t) => blame("machine", t)) };
}

function byLostBlock(found: Case): Explained | undefined {
  const { gap, known, lost } = found;
  const [first] = lost;
  if (!first) return undefined;
  const blames = byLottery(found).blames.map((other, i) => {
    const block = lost.find(({ slot }) => slot === gap.fromSlot + i);
    return block ? blameForLoss(block, known) : other;
  });
  const faults = faultsOf(blames[first.slot - gap.fromSlot], known);
  const isAlone = known.nodes.length === 1;
  const unshared = isAlone ? "was lost" : `was only ever seen on ${first.seenBy}`;
  const fate = first.isShared ? "lost to another branch" : unshared;
  const cause = faults.length > 0 ? "fault" : first.isShared ? "fork" : isAlone ? "unknown" : "withheld";
  return { cause, text: `${blockName(first)} ${fate}${during(faults)}`, blames };
}

function byMissingStake({ known, starts, missing, lacksStake }: Case): Explained | undefined {
  if (!lacksStake) return undefined;
  const blames = starts.map((t, i) => {
    const absent = [...(missing[i]?.keys() ?? [])];
    const idle = idleAt(t, known);
    return troubleOf(instant(t), absent, known) ?? blame(idle ? "idle" : "chance", t, idle);
  });
  const lacking = missing.filter(({ size }) => size > 0);
  const who = few(lacking.flatMap((away) => [...away].map((words) => words.join(" "))));
  const byChance = starts.length - lacking.length;
  const what =
    byChance === 0
      ? "stake was missing"
      : `chance explains ${byChance} of them, and stake was missing in ${lacking.length}`;
  const faults = during(blames.flatMap((one) => faultsOf(one, known)));
  return { cause: "missing stake", text: `${what}, since ${who}${faults}`, blames };
}

function covers({ from, to }: Span, t: number): boolean {
  return from <= t && t < to;
}

/** Returns a node that should have led at this time, but had stopped. The lottery isn't to blame for its slots. */
function idleAt(t: number, { nodes }: Known): string | undefined {
  return nodes.find(({ leadingGaps }) => leadingGaps?.some((one) => covers(one, t)))?.name;
}

function byLength({ gap, known, starts, inSomeRun }: Case): Explained {
  if (inSomeRun >= PLAUSIBLE) {
    const text = `chance explains it, since the lottery leaves such a gap in ${chance(inSomeRun)} of such runs`;
    return { cause: "chance", text, blames: starts.map((t) => blame("chance", t)) };
  }
  const everyone = known.nodes.map(({ name }) => name);
  const idle = idleNodes(gap, known);
  const blames = starts.map((t) => {
    const fault = faultBehind(instant(t), everyone, known, known.slotMs);
    return fault
      ? blameFault(fault, instant(t))
      : idle.length === 1
        ? blame("behind", t, idle[0])
        : blame("unknown", t);
  });
  const faults = during(blames.flatMap((one) => faultsOf(one, known)));
  if (faults !== "") return { cause: "fault", text: `that is too long to be chance, and it happened${faults}`, blames };
  const who = idle.length === 0 ? "" : `; ${few(idle)} made no block from then on`;
  return { cause: "unknown", text: `that is too long to be chance, and no fault explains it${who}`, blames };
}

function emptySlots({ blocks }: Known, { fromSlot, toSlot, chainStart, slotMs }: Window): readonly Slots[] {
  const filled = blocks.flatMap(({ slot, isCanonical }) =>
    isCanonical && slot >= fromSlot && slot <= toSlot ? [slot] : [],
  );
  const ends = [...filled.sort((a, b) => a - b), toSlot + 1];
  return ends.flatMap((next, i) => {
    const first = (ends[i - 1] ?? fromSlot - 1) + 1;
    return next > first
      ? [{ fromSlot: first, toSlot: next - 1, from: chainStart + first * slotMs, to: chainStart + next * slotMs }]
      : [];
  });
}

function machineTrouble(event: RunEvent): readonly (Span & { readonly text: string })[] {
  const { t } = event;
  if (event.type === "machine.stalled") return [{ from: t - event.ms, to: t, text: "the machine stalled" }];
  if (event.type === "machine.clock")
    return [{ from: t, to: t + Math.abs(event.stepMs), text: "the machine's clock jumped" }];
  if (event.type !== "machine.waits" || event.percent < STARVED_PERCENT) return [];
  return [{ from: t - event.ms, to: t, text: `the nodes waited ${event.percent} % of the time for a CPU` }];
}

const ABSENT: Readonly<Record<Absence["cause"], string>> = {
  ended: "was down",
  paused: "was paused",
  silent: "didn't answer",
  clock: "had a wrong clock",
};

/** Returns the nodes that made blocks before a gap, and none after it. */
function idleNodes({ fromSlot }: Slots, { blocks }: Known): readonly string[] {
  const later = new Set(blocks.filter(({ slot }) => slot >= fromSlot).map(({ leader }) => leader));
  const idle = blocks.flatMap(({ leader }) => (leader === null || later.has(leader) ? [] : [leader]));
  return [...new Set(idle)].sort();
}

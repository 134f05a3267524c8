import type { Cause, Span } from "../evidence/folds/away.ts";
import { foldStakeAlive } from "../evidence/folds/stake-alive.ts";
import type { Window } from "../evidence/folds/window.ts";
import type { RunEvent } from "../model/events.ts";
import type { Evidence } from "../model/expectation.ts";
import { chance } from "../plan/shown.ts";
import { faultsDuring, type Gap, type History, type NodeHistory, overlap } from "./history.ts";
import { blockName, during, faultName, few } from "./words.ts";

/** The evidence of a run, without its judgements. */
export type Recorded = Omit<Evidence, "judgementOf">;
type Known = Pick<History, "nodes" | "blocks" | "faults">;
type Slots = Omit<Gap, "cause" | "text">;

/** Chance explains a gap that at least this share of such runs has. */
const PLAUSIBLE = 0.001;
/** Missing stake explains a gap that it makes this many times as likely. */
const DECISIVE = 2;
/** Nodes that wait for a processor for this share of the time, in percent, can miss their slots. */
const STARVED_PERCENT = 50;

/** Finds the judged slots without a block, and what explains them. */
export function foldGaps({ plan, events, occupancy }: Recorded, known: Known, window: Window): readonly Gap[] {
  const { nodes } = plan.topology;
  const stakes = nodes.map(({ stake }) => stake);
  const total = stakes.reduce((sum, stake) => sum + stake, 0);
  const whole = occupancy(stakes, total);
  if (whole === 0) return [];
  const alive = foldStakeAlive(events, nodes, window);
  const troubles = events.flatMap(troubleOf);
  const outside = known.blocks.filter(({ isCanonical }) => !isCanonical);

  const causeOf = (gap: Slots): readonly [Gap["cause"], string] => {
    const trouble = troubles.find((span) => overlap(span, gap));
    if (trouble) return ["machine", trouble.text];
    const faults = faultsDuring(gap, known.faults);
    const lost = outside.find(({ slot }) => slot >= gap.fromSlot && slot <= gap.toSlot);
    if (lost) {
      const fate = lost.isShared ? "lost against another branch" : `stayed on ${lost.seenBy} alone`;
      const cause = faults.length > 0 ? "fault" : lost.isShared ? "fork" : "withheld";
      return [cause, `${blockName(lost)} ${fate}${during(faults)}`];
    }
    const slots = Array.from({ length: gap.toSlot - gap.fromSlot + 1 }, (_, i) => gap.fromSlot + i);
    const withAll = (1 - whole) ** slots.length;
    const asItWas = slots.reduce((p, slot) => p * (1 - occupancy(alive.stakes(slot), total)), 1);
    // A gap can begin after each block of the run.
    const inSomeRun = -Math.expm1(-asItWas * whole * (window.toSlot - window.fromSlot + 1));
    if (inSomeRun < PLAUSIBLE) {
      if (faults.length > 0) return ["fault", `that is too long for chance, and happened${during(faults)}`];
      return ["unknown", `that is too long for chance, and no fault was in force${idleText(gap, known)}`];
    }
    if (asItWas < DECISIVE * withAll)
      return ["chance", `chance explains it, since the lottery leaves such a gap in ${chance(inSomeRun)} of such runs`];
    const missing = known.nodes.filter(({ name }) => slots.some((slot) => !alive.counts(slot, name)));
    // A node counts again only after a slot in which it can catch up.
    const span = { from: gap.from - window.slotMs, to: gap.to };
    const blamed = faultsDuring(span, known.faults).map(faultName);
    const why = blamed.length === 0 ? "" : `; in force: ${few(blamed)}`;
    return ["missing stake", `stake was missing, since ${few(missing.map((node) => absenceText(node, span)))}${why}`];
  };

  return emptySlots(known, window).map((gap) => {
    const [cause, why] = causeOf(gap);
    const slots = gap.fromSlot === gap.toSlot ? `slot ${gap.fromSlot}` : `slots ${gap.fromSlot} to ${gap.toSlot}`;
    return { ...gap, cause, text: `${slots} had no block: ${why}` };
  });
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

function troubleOf(event: RunEvent): readonly (Span & { readonly text: string })[] {
  const { t } = event;
  if (event.type === "machine.stalled") return [{ from: t - event.ms, to: t, text: "the machine stood still" }];
  if (event.type === "machine.clock")
    return [{ from: t, to: t + Math.abs(event.stepMs), text: "the machine's clock was set" }];
  if (event.type !== "machine.waits" || event.percent < STARVED_PERCENT) return [];
  return [{ from: t - event.ms, to: t, text: `the nodes waited ${event.percent} % of the time for a processor` }];
}

const ABSENT: Readonly<Record<Cause, string>> = {
  ended: "was down",
  paused: "was paused",
  silent: "didn't answer",
  clock: "had a wrong clock",
};

function absenceText({ name, absences }: NodeHistory, span: Span): string {
  const absence = absences.find((one) => overlap(one, span));
  return `${name} ${!absence ? "was cut off" : absence.from === 0 ? "had not joined yet" : ABSENT[absence.cause]}`;
}

/** Names the nodes that made blocks before a gap, and none after it. */
function idleText({ fromSlot }: Slots, { blocks }: Known): string {
  const later = new Set(blocks.filter(({ slot }) => slot >= fromSlot).map(({ leader }) => leader));
  const idle = blocks.flatMap(({ leader }) => (leader === null || later.has(leader) ? [] : [leader]));
  return idle.length === 0 ? "" : `; ${few(idle.sort())} made no block from then on`;
}

import { type Cause, overlap, type Span } from "../evidence/folds/away.ts";
import { STARVED_PERCENT } from "../evidence/folds/machine-trouble.ts";
import { foldStakeAlive, stakeOf } from "../evidence/folds/stake-alive.ts";
import { slotStart, slotsOf, type Window } from "../evidence/folds/window.ts";
import type { RunEvent } from "../model/events.ts";
import type { Evidence } from "../model/expectation.ts";
import { chance } from "../plan/shown.ts";
import { faultsDuring, type Gap, type History } from "./history.ts";
import { blockName, during, few } from "./words.ts";

/** The evidence of a run, without its judgements. */
export type Recorded = Omit<Evidence, "judgementOf">;
type Known = Pick<History, "nodes" | "blocks" | "faults">;
type Slots = Omit<Gap, "cause" | "text">;

/** A gap is attributed to chance if at least this fraction of similar runs would have one. */
const PLAUSIBLE = 0.001;
/** A gap is attributed to missing stake if the missing stake made the gap at least this many times as likely. */
const DECISIVE = 2;

/** Finds the gaps between blocks in the judged window, and the cause of each. */
export function foldGaps({ plan, events, occupancy }: Recorded, known: Known, window: Window): readonly Gap[] {
  const { nodes } = plan.topology;
  const total = stakeOf(nodes);
  const occupancyWithout = (absent: ReadonlyMap<string, string>) => {
    const stakes = nodes.filter(({ name }) => !absent.has(name)).map(({ stake }) => stake);
    return occupancy(stakes, total);
  };
  const whole = occupancyWithout(new Map());
  if (whole === 0) return [];
  const alive = foldStakeAlive(events, nodes, window);
  const troubles = events.flatMap(troubleOf);
  const outside = known.blocks.filter(({ isCanonical }) => !isCanonical);

  /** Returns the nodes that couldn't lead when a slot began, each with the reason. */
  const missingIn = (slot: number): ReadonlyMap<string, string> => {
    const start = slotStart(window, slot);
    const around = { from: start - window.slotMs, to: start + window.slotMs };
    const away = known.nodes.flatMap(({ name, absences }): [string, string][] => {
      const absence = absences.find((one) => overlap(one, { from: start, to: start }));
      if (absence) return [[name, absence.from === 0 ? "had not joined yet" : ABSENT[absence.cause]]];
      // Liveness also leaves out the slots around an absence, although the node could lead in them.
      return alive.counts(slot, name) || absences.some((one) => overlap(one, around)) ? [] : [[name, "was cut off"]];
    });
    return new Map(away);
  };

  const causeOf = (gap: Slots): readonly [Gap["cause"], string] => {
    const trouble = troubles.find((span) => overlap(span, gap));
    if (trouble) return ["machine", trouble.text];
    const faults = faultsDuring(gap, known.faults);
    const lost = outside.find(({ slot }) => slot >= gap.fromSlot && slot <= gap.toSlot);
    if (lost) {
      const fate = lost.isShared ? "lost to another branch" : `was only ever seen on ${lost.seenBy}`;
      const cause = faults.length > 0 ? "fault" : lost.isShared ? "fork" : "withheld";
      return [cause, `${blockName(lost)} ${fate}${during(faults)}`];
    }
    const slots = slotsOf(gap);
    const stakesIn = (slot: number) => nodes.filter(({ name }) => alive.counts(slot, name)).map(({ stake }) => stake);
    const pEmpty = slots.reduce((p, slot) => p * (1 - occupancy(stakesIn(slot), total)), 1);
    // Compute the chance of such a gap anywhere in the run: one can begin after any block.
    const inSomeRun = -Math.expm1(-pEmpty * whole * (window.toSlot - window.fromSlot + 1));
    if (inSomeRun < PLAUSIBLE) {
      if (faults.length > 0) return ["fault", `that is too long to be chance, and it happened${during(faults)}`];
      return ["unknown", `that is too long to be chance, and no fault was active${idleText(gap, known)}`];
    }
    const missing = slots.map(missingIn).filter(({ size }) => size > 0);
    if (missing.reduce((times, absent) => (times * (1 - occupancyWithout(absent))) / (1 - whole), 1) < DECISIVE) {
      return ["chance", `chance explains it, since the lottery leaves such a gap in ${chance(inSomeRun)} of such runs`];
    }
    const who = few(missing.flatMap((away) => [...away].map((words) => words.join(" "))));
    const byChance = slots.length - missing.length;
    const what =
      byChance === 0
        ? "stake was missing"
        : `chance explains ${byChance} of them, and stake was missing in ${missing.length}`;
    return ["missing stake", `${what}, since ${who}${during(faults)}`];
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
  if (event.type === "machine.stalled") return [{ from: t - event.ms, to: t, text: "the machine stalled" }];
  if (event.type === "machine.clock")
    return [{ from: t, to: t + Math.abs(event.stepMs), text: "the machine's clock jumped" }];
  if (event.type !== "machine.waits" || event.percent < STARVED_PERCENT) return [];
  return [{ from: t - event.ms, to: t, text: `the nodes waited ${event.percent} % of the time for a processor` }];
}

const ABSENT: Readonly<Record<Cause, string>> = {
  ended: "was down",
  paused: "was paused",
  silent: "didn't answer",
  clock: "had a wrong clock",
};

/** Names the nodes that made blocks before a gap, and none after it. */
function idleText({ fromSlot }: Slots, { blocks }: Known): string {
  const later = new Set(blocks.filter(({ slot }) => slot >= fromSlot).map(({ leader }) => leader));
  const idle = blocks.flatMap(({ leader }) => (leader === null || later.has(leader) ? [] : [leader]));
  return idle.length === 0 ? "" : `; ${few(idle.sort())} made no block from then on`;
}

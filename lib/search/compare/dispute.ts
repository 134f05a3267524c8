/**
 * Decides whether a disagreement between two nodes of one chain is due to their builds. Each scenario that showed it is a
 * case, and each case is ruled by itself:
 *
 * 1. The scenario runs with the builds' places swapped, and with the old build alone.
 * 2. If two old nodes disagree in one of its runs, the case is noise.
 * 3. If the builds disagree after the swap too, it is confirmed.
 * 4. Otherwise the scenario is repeated. Two hits confirm it, and two misses make it rare.
 *
 * No case is ever dropped. So a disagreement goes unreported only if a run has explained each of its cases.
 */

import { counted } from "../../model/evidence/text.ts";
import type { Disagreement } from "../observed.ts";
import type { Side } from "../runs/entries.ts";
import type { Scenario } from "../runs/table.ts";
import { Table } from "../runs/table.ts";
import { wasJudged } from "../triage/observations.ts";
import { hasEndedEarly, type Trial } from "../trial.ts";
import type { Counts } from "./chance.ts";
import type { State } from "./suspect.ts";

/** A run of both builds in which they disagreed. */
interface Case {
  readonly disagreement: Disagreement;
  readonly first: Trial;
  readonly scenario: Scenario;
  /** The same scenario with the old and new builds swapped. Undefined for an upgrade. */
  readonly swapped: Scenario | undefined;
}

/** The number of runs that a scenario needs on one side. */
interface Wanted {
  readonly scenario: Scenario;
  readonly side: Side;
  readonly runs: number;
}

type Ruling =
  | { readonly is: "confirmed"; readonly evidence: string }
  /** The builds aren't the cause. */
  | { readonly is: "noise" }
  /** The disagreement didn't repeat, but old nodes didn't show it among themselves either. */
  | { readonly is: "rare" }
  | { readonly is: "open"; readonly wanted: readonly Wanted[] };

/** A disagreement that can't fail the comparison gets runs in this many scenarios. */
const MAX_HARMLESS_CASES = 4;
/** After this many cases of noise, a case that had no time for its runs is probably noise too. */
const USUAL_NOISE = 4;
/** A disagreement that never repeats, but shows in this many scenarios, may be a race in the new build. */
const SUSPICIOUS_CASES = 3;
/** Unless swapping the builds confirms a disagreement, it needs this many repeats and runs of the old build. */
const REPEATS = 2;
/** A scenario gets this many further runs in place of those that couldn't be judged. */
const SPARE_RUNS = 2;

export class Dispute {
  /** Set once two old nodes have disagreed in this way in any scenario. */
  isNoisy = false;
  readonly #cases: Case[] = [];
  readonly #table: Pick<Table, "resultsOf">;

  constructor(table: Pick<Table, "resultsOf">) {
    this.#table = table;
  }

  add(found: Case): void {
    const isKnown = this.#cases.some(({ scenario, swapped }) => [scenario.id, swapped?.id].includes(found.scenario.id));
    if (!isKnown && this.#rulingOf(found).is !== "noise") this.#cases.push(found);
  }

  /** Counts the runs of a case. The first run counts too, because a swap and a control can settle a case. */
  countsOf({ disagreement, first, scenario, swapped = scenario }: Case): Counts {
    const judged = (of: Scenario, side: Side) => this.#table.resultsOf(of, side).filter(wasJudged);
    const runs = [...new Set([first, ...judged(scenario, "mixed"), ...judged(swapped, "mixed")])];
    const isAlike = (other: Disagreement) => !other.isNoise && disputeKey(other) === disputeKey(disagreement);
    const hits = runs.filter((trial) => disagreementsOf(trial).some(isAlike)).length;
    return { hits, repeats: runs.length, controls: judged(scenario, "old").length };
  }

  get #ruled(): (Case & Ruling)[] {
    return this.#cases.map((found, index) => {
      const ruling = this.#rulingOf(found);
      const getsRuns = found.disagreement.fails || index < MAX_HARMLESS_CASES;
      return { ...found, ...(ruling.is === "open" && !getsRuns ? { is: "open", wanted: [] } : ruling) };
    });
  }

  /** The case with the strongest evidence, and its ruling. Undefined if all cases are noise. */
  get best(): (Case & Ruling) | undefined {
    // A long search has thousands of cases of one steady difference, and the first usually settles it.
    const [first] = this.#cases;
    const ruling = first && this.#rulingOf(first);
    if (first && ruling?.is === "confirmed") return { ...first, ...ruling };
    const ruled = this.#ruled;
    return (
      ruled.find(({ is }) => is === "confirmed") ??
      ruled.find((one) => one.is === "open" && one.wanted.length > 0) ??
      ruled.find(({ is }) => is === "open") ??
      ruled.find(({ is }) => is === "rare")
    );
  }

  get state(): State | null {
    const { best } = this;
    if (!best) return null;
    const { fails, topic } = best.disagreement;
    if (best.is === "confirmed") return fails ? "new" : "differs";
    // The new nodes have more work, so a higher cost proves nothing until the builds have swapped places.
    if (!fails) return topic === "figure" ? null : "unconfirmed";
    const { open = [], rare = [], noise = [] } = Object.groupBy(this.#ruled, ({ is }) => is);
    const isUntested = open.length >= (noise.length < USUAL_NOISE ? 1 : SUSPICIOUS_CASES);
    const mayBeRace = rare.length >= SUSPICIOUS_CASES && !this.isNoisy;
    return isUntested || mayBeRace ? "undecided" : "unconfirmed";
  }

  #rulingOf({ disagreement, first, scenario, swapped = scenario }: Case): Ruling {
    const alike = (trial: Trial) =>
      disagreementsOf(trial).filter((other) => disputeKey(other) === disputeKey(disagreement));
    const shows = (trial: Trial) => alike(trial).some(({ isNoise }) => !isNoise);
    // More runs would have the same pace of blocks.
    if (disagreement.isUnsteady) return { is: alike(first).some(({ isNoise }) => isNoise) ? "noise" : "rare" };
    const wasLongEnough = (trial: Trial) => alike(trial).length > 0 || !hasEndedEarly(trial) || hasEndedEarly(first);
    const runsOf = (of: Scenario, side: Side, counts: typeof wasJudged = () => true) => {
      const all = this.#table.resultsOf(of, side);
      const judged = all.filter((trial) => trial !== first && wasJudged(trial) && counts(trial));
      const lacks = (count: number): Wanted[] =>
        judged.length < count && all.length < count + SPARE_RUNS ? [{ scenario: of, side, runs: all.length + 1 }] : [];
      return { judged, lacks };
    };
    const evidence = swapped === scenario ? "again in a repeat" : "again with the builds' places swapped";
    const bySwap = { is: "confirmed", evidence } as const;
    if (disagreement.topic === "figure") {
      const { judged, lacks } = runsOf(swapped, "mixed", wasLongEnough);
      if (judged.length === 0) return { is: "open", wanted: lacks(1) };
      if (judged.some(shows)) return bySwap;
      // A leak may need a fault, which has hit an old node after the swap. So a leak goes on like a wrong value.
      if (!disagreement.fails) return { is: "noise" };
    }
    const [swaps, controls] = [runsOf(swapped, "mixed"), runsOf(scenario, "old", wasLongEnough)];
    const repeats = runsOf(scenario, "mixed", wasLongEnough);
    const all = [first, ...swaps.judged, ...controls.judged, ...repeats.judged];
    const isOfPlace = (trial: Trial) =>
      alike(trial).some(({ isNoise }) => isNoise) || disagreementsOf(trial).some((one) => isReverse(one, disagreement));
    if (all.some(isOfPlace)) return { is: "noise" };
    // A node's position can make it differ in either build. Only a run with the old build alone reveals that.
    if (swaps.judged.length === 0 || controls.judged.length === 0)
      return { is: "open", wanted: [...swaps.lacks(1), ...controls.lacks(1)] };
    if (swaps.judged.some(shows) && !this.isNoisy) return bySwap;
    // A bug that needs a restart is gone after the swap, because the fault then hits an old node.
    const hits = repeats.judged.filter(shows).length;
    const misses = repeats.judged.length - hits;
    if (misses > 0 && this.isNoisy) return { is: "noise" };
    if (hits < REPEATS && misses >= REPEATS) return { is: "rare" };
    if (hits < REPEATS) return { is: "open", wanted: repeats.lacks(REPEATS + misses) };
    if (controls.judged.length < REPEATS) return { is: "open", wanted: controls.lacks(REPEATS) };
    return {
      is: "confirmed",
      evidence: `again in ${counted(hits, "repeat")}, and never between old nodes in that scenario`,
    };
  }
}

/**
 * Returns true if the builds have swapped their answers to a request since the earlier disagreement. Workloads send a
 * request to one node per build, so two old nodes can't reveal that the position or the order is the cause.
 * The reverse of a disagreement that fails may be harmless, such as a server error of the old build.
 */
function isReverse({ topic, subject, isUnsteady, values: [old, mine] }: Disagreement, earlier: Disagreement): boolean {
  if (topic !== earlier.topic || subject !== earlier.subject || isUnsteady) return false;
  const before = earlier.values;
  // The text after a status can name a block.
  const decision = (value: string) => (topic === "status" ? value.split(" ")[0] : value);
  const isDecision = topic === "status" || topic === "flaw";
  return isDecision && decision(old) === decision(before[1]) && decision(mine) === decision(before[0]);
}

export const disagreementsOf = ({ run }: Trial) => run?.observed?.disagreements ?? [];

export const disputeKey = ({ topic, subject, fails, isUnsteady }: Disagreement) =>
  JSON.stringify([topic, subject, fails, isUnsteady]);

/** Returns both answers in words. */
export function disagreementText({ topic, values: [old, mine] }: Disagreement): string {
  if (topic !== "fields") return `${mine}, but ${old} on the old build`;
  return [old && `lacks ${old}`, mine && `adds ${mine}`].filter(Boolean).join("; ");
}

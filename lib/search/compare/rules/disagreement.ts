/**
 * Rules on whether a disagreement between two nodes of one chain is due to their builds. Each scenario that showed it is a
 * case, and each case is ruled by itself:
 *
 * 1. The scenario runs with the builds' places swapped, and with the old build alone.
 * 2. If two old nodes disagree in one of its runs, the case is noise.
 * 3. If the builds disagree after the swap too, it is confirmed.
 * 4. Otherwise the scenario is repeated. Two hits confirm it, and two misses make it rare.
 *
 * No case is ever dropped. So a disagreement goes unreported only if a run has explained each of its cases.
 */

import { counted } from "../../../model/evidence/text.ts";
import type { Disagreement } from "../../observed.ts";
import type { Side } from "../../runs/entries.ts";
import type { Scenario, Table } from "../../runs/table.ts";
import { nameOf, wasJudged } from "../../triage/observations.ts";
import { hasEndedEarly, type Trial } from "../../trial.ts";
import { routeIn } from "../answers.ts";
import type { Case, Description, Question, Ruling, Wanted } from "../question.ts";
import { disagreementTitle } from "../titles.ts";
import type { Counts } from "./chance.ts";

/** A run of both builds in which they disagreed. */
interface DisagreeingCase extends Case {
  readonly disagreement: Disagreement;
  /** The same scenario with the old and new builds swapped. Undefined for an upgrade. */
  readonly swapped: Scenario | undefined;
}

type CaseResult =
  | { readonly is: "confirmed"; readonly evidence: string }
  /** The builds aren't the cause. */
  | { readonly is: "noise" }
  /** The disagreement didn't repeat, but old nodes didn't show it among themselves either. */
  | { readonly is: "rare" }
  | { readonly is: "open"; readonly wanted: readonly Wanted[] };
type RuledCase = DisagreeingCase & CaseResult;

/** A disagreement that is too harmless to fail the comparison is rerun in at most this many scenarios. */
const MAX_HARMLESS_CASES = 4;
/**
 * Once a disagreement has proved to be noise in this many scenarios, it is presumed to be noise in a further scenario
 * that wasn't rerun.
 */
const USUAL_NOISE = 4;
/** A disagreement that never repeats, but shows in this many scenarios, may be a race in the new build. */
const SUSPICIOUS_CASES = 3;
/**
 * A disagreement is confirmed after this many repeats, and as many runs of the old build alone. It needs fewer if
 * swapping the builds confirms it.
 */
const REPEATS = 2;
/** A scenario gets up to this many extra runs, to replace runs that couldn't be judged. */
const SPARE_RUNS = 2;
/** Two runs decide most disagreements: one with the builds' nodes swapped, and one with the old build alone. */
const PROOF_RUNS = 2;

export class DisagreementQuestion implements Question {
  readonly name: string;
  readonly mayFail: boolean;
  /** Set once two old nodes have disagreed in this way in any scenario. */
  #isNoisy = false;
  readonly #cases: DisagreeingCase[] = [];
  readonly #table: Pick<Table, "resultsOf">;

  constructor(disagreement: Disagreement, table: Pick<Table, "resultsOf">) {
    this.name = nameOf(disagreement);
    this.mayFail = disagreement.fails;
    this.#table = table;
  }

  add(found: DisagreeingCase): void {
    this.#isNoisy ||= found.disagreement.isNoise;
    const isKnown = this.#cases.some(({ scenario, swapped }) => [scenario.id, swapped?.id].includes(found.scenario.id));
    if (!found.disagreement.isNoise && !isKnown && this.#resultOf(found).is !== "noise") this.#cases.push(found);
  }

  rule(): Ruling {
    const ruled = this.#ruled;
    const best = strongestOf(ruled);
    if (!best) return { state: null };
    if (best.is === "confirmed") return { state: this.mayFail ? "new" : "differs" };
    const wanted = best.is === "open" ? best.wanted : [];
    const purpose = this.mayFail ? "confirm" : "difference";
    const next =
      wanted.length > 0 ? ({ purpose, wanted, seconds: best.seconds, proofRuns: PROOF_RUNS } as const) : undefined;
    // The nodes that got the new build do more work, so their higher resource use proves nothing until a run with the
    // builds swapped confirms it.
    if (!this.mayFail) return { state: best.disagreement.topic === "figure" ? null : "unconfirmed", next };
    const { open = [], rare = [], noise = [] } = Object.groupBy(ruled, ({ is }) => is);
    const isUntested = open.length >= (noise.length < USUAL_NOISE ? 1 : SUSPICIOUS_CASES);
    const mayBeRace = rare.length >= SUSPICIOUS_CASES && !this.#isNoisy;
    return { state: isUntested || mayBeRace ? "undecided" : "unconfirmed", next };
  }

  /** The cases up to the first confirmed one. Later ones are skipped, because a long search can collect thousands. */
  get #ruled(): RuledCase[] {
    const ruled: RuledCase[] = [];
    for (const found of this.#cases) {
      const result = this.#resultOf(found);
      const getsRuns = this.mayFail || ruled.length < MAX_HARMLESS_CASES;
      ruled.push(result.is === "open" && !getsRuns ? { ...found, is: "open", wanted: [] } : { ...found, ...result });
      if (result.is === "confirmed") break;
    }
    return ruled;
  }

  #resultOf({ disagreement, first, scenario, swapped = scenario }: DisagreeingCase): CaseResult {
    const shows = (trial: Trial) => alikeIn(trial, disagreement).some(({ isNoise }) => !isNoise);
    const showsNoise = (trial: Trial) => alikeIn(trial, disagreement).some(({ isNoise }) => isNoise);
    // New blocks kept arriving between the compared requests. That would happen in a rerun too, so don't ask for one.
    if (disagreement.isUnsteady) return { is: showsNoise(first) ? "noise" : "rare" };

    const wasLongEnough = (trial: Trial) =>
      alikeIn(trial, disagreement).length > 0 || !hasEndedEarly(trial) || hasEndedEarly(first);
    const runsOf = (of: Scenario, side: Side, counts: (trial: Trial) => boolean) => {
      const all = this.#table.resultsOf(of, side);
      const judged = all.filter((trial) => trial !== first && wasJudged(trial) && counts(trial));
      const lacks = (count: number): Wanted[] =>
        judged.length < count && all.length < count + SPARE_RUNS ? [{ scenario: of, side, runs: all.length + 1 }] : [];
      return { judged, lacks };
    };
    const evidence = swapped === scenario ? "again in a repeat" : "again with the builds' places swapped";

    if (disagreement.topic === "figure") {
      const { judged, lacks } = runsOf(swapped, "mixed", wasLongEnough);
      if (judged.length === 0) return { is: "open", wanted: lacks(1) };
      if (judged.some(shows)) return { is: "confirmed", evidence };
      // The swapped run didn't show the disagreement. But a leak may need a fault, which then hits an old node. So
      // dismiss only harmless differences here, and rerun a leak like a wrong value.
      if (!disagreement.fails) return { is: "noise" };
    }

    const swaps = runsOf(swapped, "mixed", () => true);
    const controls = runsOf(scenario, "old", wasLongEnough);
    const repeats = runsOf(scenario, "mixed", wasLongEnough);
    const isOfPlace = (trial: Trial) =>
      showsNoise(trial) || disagreementsOf(trial).some((one) => isReverse(one, disagreement));
    if ([first, ...swaps.judged, ...controls.judged, ...repeats.judged].some(isOfPlace)) return { is: "noise" };
    // A node's position can make it differ in either build. Only a run with the old build alone reveals that.
    if (swaps.judged.length === 0 || controls.judged.length === 0)
      return { is: "open", wanted: [...swaps.lacks(1), ...controls.lacks(1)] };
    if (swaps.judged.some(shows) && !this.#isNoisy) return { is: "confirmed", evidence };

    // Repeat the original scenario too: with the builds swapped, a restart that triggers the bug would hit an old node.
    const hits = repeats.judged.filter(shows).length;
    const misses = repeats.judged.length - hits;
    if (misses > 0 && this.#isNoisy) return { is: "noise" };
    if (hits < REPEATS && misses >= REPEATS) return { is: "rare" };
    if (hits < REPEATS) return { is: "open", wanted: repeats.lacks(REPEATS + misses) };
    if (controls.judged.length < REPEATS) return { is: "open", wanted: controls.lacks(REPEATS) };
    return {
      is: "confirmed",
      evidence: `again in ${counted(hits, "repeat")}, and never between old nodes in that scenario`,
    };
  }

  describe(): Description {
    const best = strongestOf(this.#ruled);
    if (!best) return {};
    const { disagreement } = best;
    const { nodes, request, subject, isUnsteady } = disagreement;
    const where = `${nodes[1]} and ${nodes[0]} ${request ? `disagreed about ${request}` : "differed on one chain"}`;
    const doubt = isUnsteady ? "; a block may have arrived between their answers" : "";
    return {
      disagreement,
      best: { ...best, side: "mixed" },
      ...(this.mayFail && { title: disagreementTitle(disagreement), counts: this.#countsOf(best) }),
      route: routeIn(subject),
      what: disagreementText(disagreement),
      evidence: best.is === "confirmed" ? `${where}; ${best.evidence}` : where + doubt,
    };
  }

  /**
   * Counts the runs of one scenario, and how many showed the disagreement. The first run is included, because the only
   * other runs may be one with the builds swapped and one with the old build alone.
   */
  #countsOf({ disagreement, first, scenario, swapped = scenario }: DisagreeingCase): Counts {
    const judged = (of: Scenario, side: Side) => this.#table.resultsOf(of, side).filter(wasJudged);
    const runs = [...new Set([first, ...judged(scenario, "mixed"), ...judged(swapped, "mixed")])];
    const hits = runs.filter((trial) => alikeIn(trial, disagreement).some(({ isNoise }) => !isNoise)).length;
    return { hits, repeats: runs.length, controls: judged(scenario, "old").length };
  }
}

/** Returns the case with the strongest evidence; undefined if all are noise. */
function strongestOf(ruled: readonly RuledCase[]): RuledCase | undefined {
  return (
    ruled.find(({ is }) => is === "confirmed") ??
    ruled.find((one) => one.is === "open" && one.wanted.length > 0) ??
    ruled.find(({ is }) => is === "open") ??
    ruled.find(({ is }) => is === "rare")
  );
}

function alikeIn(trial: Trial, disagreement: Disagreement): Disagreement[] {
  return disagreementsOf(trial).filter((other) => disagreementKey(other) === disagreementKey(disagreement));
}

/**
 * Returns true if each build now gives the answer that the other build gave in the `earlier` disagreement. The cause is
 * then the node's position or the order of the requests. Two old nodes can't reveal that, because workloads send a
 * request to only one node per build. A reversed disagreement counts even if it is harmless, such as a server error of
 * the old build.
 */
function isReverse({ topic, subject, isUnsteady, values: [old, mine] }: Disagreement, earlier: Disagreement): boolean {
  if (topic !== earlier.topic || subject !== earlier.subject || isUnsteady) return false;
  const before = earlier.values;
  // Compare only the status code, because the text after it can contain a block's id.
  const decision = (value: string) => (topic === "status" ? value.split(" ")[0] : value);
  const isDecision = topic === "status" || topic === "flaw";
  return isDecision && decision(old) === decision(before[1]) && decision(mine) === decision(before[0]);
}

export const disagreementsOf = ({ run }: Trial) => run?.observed?.disagreements ?? [];

export const disagreementKey = ({ topic, subject, fails, isUnsteady }: Disagreement) =>
  JSON.stringify([topic, subject, fails, isUnsteady]);

/** Returns both answers in words. */
function disagreementText({ topic, values: [old, mine] }: Disagreement): string {
  if (topic !== "fields") return `${mine}, but ${old} on the old build`;
  return [old && `lacks ${old}`, mine && `adds ${mine}`].filter(Boolean).join("; ");
}

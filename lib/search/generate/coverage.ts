import { findRule } from "../../expectations/all-rules.ts";
import { BUILT_IN_EXPECTATIONS, hasTrait } from "../../expectations/built-in.ts";
import type { RunEvent } from "../../model/events/events.ts";
import { foldChain } from "../../model/evidence/folds/chain.ts";
import { foldFaults } from "../../model/evidence/folds/faults.ts";
import { foldReorganisations } from "../../model/evidence/folds/reorganisations.ts";
import { fingerprint, wholeWords } from "../../model/evidence/text.ts";
import type { Evidence } from "../../model/expectation.ts";
import type { Customs } from "../../plan/written.ts";
import type { JudgedExpectation } from "../../runner/record/judged.ts";
import { isUnmet } from "../../runner/stages/request.ts";
import { chaosIn } from "../../workloads/faults/foresee.ts";
import { chaosOf } from "./document.ts";
import type { Theme } from "./themes/theme.ts";
import { THEMES } from "./themes/themes.ts";

/** The faults and states that one trial has tested. */
export interface Coverage {
  /** The trial's themes. A theme about faults counts only if a fault took effect. */
  readonly themes: readonly string[];
  /** The themes that the build seemed not to support, each with the reason. */
  readonly leftOut?: Readonly<Record<string, string>>;
  /** The known bugs that the trial met. */
  readonly known: readonly string[];
  /** The trial's warnings, without numbers and names. */
  readonly warnings: readonly string[];
  /** The types of operation that the build didn't accept even in their simplest form, each with what happened. */
  readonly untested?: Readonly<Record<string, string>>;
  /** The types of operation that the trial probed. */
  readonly probed?: readonly string[];
  /** For each kind of operation that the trial began, whether one succeeded. */
  readonly operations: Readonly<Record<string, boolean>>;
  /** For each check and rule, whether it had anything to judge. */
  readonly rules: Readonly<Record<string, boolean>>;
  /** True if a failure ended the trial or one of its workloads early. */
  readonly isCut: boolean;
  /** Set if the failure ended the trial only after the stage `drive`, so that all its faults and traffic have run. */
  readonly isCutAfterDrive?: true;
  /** The kind of each fault that took effect. */
  readonly faults: readonly string[];
  /** The built-in coverage states that this trial reached. Every search counts them. */
  readonly states: readonly string[];
  /** The states that the scenario asks for with the check `sometimes`, and whether this trial reached each. */
  readonly sometimes: Readonly<Record<string, boolean>>;
  /** The other expectations that couldn't decide. */
  readonly undecided: readonly string[];
  /** Why those expectations couldn't decide, without numbers and names, so that equal reasons add up. */
  readonly reasons: readonly string[];
  /** The code of each problem for which a drawn plan was refused. */
  readonly refused: readonly string[];
  /** An upper bound on the probability that healthy nodes fail this trial by chance. */
  readonly falseAlarm: number;
}

/** A common reason for all expectations that a busy machine left undecided, so they don't crowd out other reasons. */
const TROUBLED = "the machine had trouble, such as too little CPU time; fewer --jobs may help";

export const isExcused = ({ details = [] }: Pick<JudgedExpectation, "details">) =>
  details.some(({ kind }) => kind === "machine");

/**
 * Returns true if a check only requires that some run reaches a state. It is then judged over the whole search, not per
 * trial.
 */
function isAboutStates({ kind, expectation }: JudgedExpectation, customs: Customs): boolean {
  // The check `compatibility` has this trait too, because only trials with an upgrade can satisfy it.
  return hasTrait("namesStates")({ kind }) || customs.expectations.get(expectation)?.isState === true;
}

/**
 * Returns true if a trial still counts as judged although this check was inconclusive, because it only tested less than
 * planned.
 */
export function leavesTrialDecided(judged: JudgedExpectation, customs: Customs): boolean {
  const testedLess =
    judged.outcome === "inconclusive" && BUILT_IN_EXPECTATIONS.get(judged.kind)?.results?.testedLess?.(judged);
  // A check whose failure was blamed on a busy machine does make the trial inconclusive: it didn't merely test less.
  return (testedLess === true && !isExcused(judged)) || isUnmet(judged) || isAboutStates(judged, customs);
}

export function coverageOf(
  judged: readonly JudgedExpectation[],
  { plan, events }: Pick<Evidence, "plan" | "events">,
  customs: Customs,
  themes: readonly string[] = [],
): Omit<Coverage, "refused" | "falseAlarm"> {
  const faults = foldFaults(events).filter(({ effectiveAt }) => effectiveAt !== null);
  // Take each fault's kind from the plan, because the events record the steps of a rolling restart as plain restarts.
  const written = new Map(chaosIn(plan, chaosOf(plan)).schedule.map(({ fault, options }) => [fault, options?.kind]));
  const { blocks } = foldChain(events, events.length);
  const states = {
    fork: new Set([...blocks.values()].map(({ height }) => height)).size < blocks.size,
    reorganisation: foldReorganisations(events, blocks, events.length).length > 0,
    "overlapping faults": faults.some(({ healedAt }, i) => (healedAt ?? 0) > (faults[i + 1]?.startedAt ?? Infinity)),
  };
  const included = new Set([...blocks.values()].flatMap(({ txs }) => txs));
  const probedBy = (event: RunEvent) => {
    if (event.type === "operation.claimed") return included.has(event.tx ?? "") ? "claim" : [];
    return event.type === "operation.probed" && event.outcome === "taken" ? event.act : [];
  };
  const asked = judged.filter((one) => isAboutStates(one, customs));
  const open = judged.filter((one) => one.outcome === "inconclusive" && !leavesTrialDecided(one, customs));
  const kinds: readonly string[] = faults.map(({ fault, kind }) => written.get(fault) ?? kind);
  const tookEffect = ({ add, needs, faults: drawn }: Theme) =>
    add || !drawn ? !needs || kinds.length > 0 : drawn.some((kind) => kinds.includes(kind));
  const had = THEMES.filter(({ name }) => themes.includes(name));
  const cutAt = events.findIndex(cutsShort);
  const lacked = had.flatMap((theme) => {
    // Conclude that a build doesn't support a theme only from a complete run, because a crash can look the same.
    const why = cutAt < 0 && theme.lackedIn?.(events);
    return why ? [[theme.name, why] as const] : [];
  });
  const driveEndsAt = events.findIndex(
    (event) => event.type === "stage.ended" && event.stage === "drive" && event.outcome === "done",
  );
  return {
    themes: had.filter((theme) => theme.tookEffect?.(events) ?? tookEffect(theme)).map(({ name }) => name),
    ...(lacked.length > 0 && { leftOut: Object.fromEntries(lacked) }),
    known: [...new Set(judged.flatMap(({ known = [] }) => known.map(({ id }) => id)))],
    warnings: [...new Set(judged.flatMap(warningsOf))],
    untested: Object.fromEntries(judged.flatMap(untestedIn)),
    probed: [...new Set([...events.flatMap(probedBy), ...judged.flatMap(untestedIn).map(([act]) => act)])],
    operations: operationsIn(events, included),
    rules: Object.fromEntries(judged.filter((one) => !asked.includes(one)).flatMap(rulesIn)),
    isCut: cutAt >= 0,
    ...(driveEndsAt >= 0 && cutAt > driveEndsAt && { isCutAfterDrive: true }),
    faults: kinds,
    states: Object.entries(states).flatMap(([state, isReached]) => (isReached ? [state] : [])),
    sometimes: Object.fromEntries(asked.flatMap(statesIn)),
    undecided: open.map(({ expectation }) => expectation),
    reasons: [...new Set(open.map((one) => (isExcused(one) ? TROUBLED : reasonOf(one))))],
  };
}

/**
 * Returns, for each kind of operation, whether one succeeded. That means it finished, and one of its transactions was
 * included in a block or was deliberately invalid.
 */
function operationsIn(events: readonly RunEvent[], included: ReadonlySet<string>): Record<string, boolean> {
  const effective = new Set(
    events.flatMap((event) => {
      if (event.type !== "operation.made" && event.type !== "operation.claimed") return [];
      const isWrong = event.type === "operation.made" && event.role === "wrong";
      return isWrong || included.has(event.tx ?? "") ? event.n : [];
    }),
  );
  const kinds: Record<string, boolean> = {};
  for (const { n, action, outcome } of events.filter((event) => event.type === "action.ended")) {
    const { kind } = action;
    if (kind !== undefined) kinds[kind] ||= outcome === "done" && effective.has(n);
  }
  return kinds;
}

function rulesIn({ expectation, outcome, notJudged, cases = {} }: JudgedExpectation): [string, boolean][] {
  return [
    [expectation, outcome !== "inconclusive" && !notJudged],
    ...Object.entries(cases).map(([rule, judged]): [string, boolean] => [rule, judged > 0]),
  ];
}

export function cutsShort(event: RunEvent): boolean {
  if (event.type === "workload.ended" || event.type === "step.ended") return event.outcome === "failed";
  return event.type === "window.cut";
}

function untestedIn({ warnings = [] }: JudgedExpectation): [string, string][] {
  return warnings
    .filter(({ kind }) => findRule(kind)?.isUntested)
    .map(({ fields, text }) => [String(fields["act"] ?? fields["operation"]), text]);
}

function warningsOf({ expectation, warnings = [] }: JudgedExpectation): string[] {
  // Drop the warning that a known bug didn't occur, because that is true of most trials.
  return warnings
    .filter(({ kind }) => kind !== "known-fault-absent")
    .map(({ kind, fields }) => `${expectation}: ${wholeWords(String(fields["template"] ?? kind), 150)}`);
}

const NODE_LIST = /(?:validator|executor)-\d+(?:(?:, | and )(?:validator|executor)-\d+)+/g;

/** Says why a judgement is inconclusive, without the names and numbers that differ from trial to trial. */
export function reasonOf({
  expectation,
  summary,
  doubt = summary,
}: Pick<JudgedExpectation, "expectation" | "summary" | "doubt">): string {
  return `${expectation}: ${wholeWords(fingerprint(doubt.replace(NODE_LIST, "nodes")), 99)}`;
}

function statesIn({ kind, expectation, outcome, figures, limits }: JudgedExpectation): [string, boolean][] {
  if (!hasTrait("hasSeveralStates")({ kind })) return [[expectation, outcome === "passed"]];
  return Object.entries(limits).map(([name, least]) => [name, Number(figures[name]) >= Number(least)]);
}

const MAX_WARNINGS = 200;

/** Counts what the trials of a search have tested. Its size doesn't grow with their number. */
export class CoverageTotals {
  readonly themes = new Map<string, number>();
  /** For each pair of themes, the number of trials that had both. */
  readonly mixed = new Map<string, number>();
  readonly known = new Map<string, number>();
  readonly warnings = new Map<string, number>();
  readonly faults = new Map<string, number>();
  /** For each pair of fault kinds, the number of trials that had both. */
  readonly pairs = new Map<string, number>();
  readonly states = new Map<string, number>();
  readonly sometimes = new Map<string, number>();
  /** The number of trials in which each kind of operation succeeded, and in which each rule had something to judge. */
  readonly operations = new Map<string, number>();
  readonly rules = new Map<string, number>();
  readonly undecided = new Map<string, number>();
  readonly reasons = new Map<string, number>();
  readonly refused = new Map<string, number>();
  /** The types of operation that no trial could test. */
  readonly untested = new Map<string, string>();
  /** The themes that the build doesn't support, each with the reason. */
  readonly leftOut: Record<string, string> = {};
  readonly #lackedOnce = new Set<string>();
  readonly #tested = new Set<string>();
  falseAlarm = 0;

  add(coverage: Coverage): void {
    // A busy machine can make a theme look unsupported. So a theme is dropped only after two such trials, and only if
    // no trial has tested it.
    for (const [theme, why] of Object.entries(coverage.leftOut ?? {})) {
      if (this.#lackedOnce.has(theme) && !this.themes.get(theme)) this.leftOut[theme] = why;
      this.#lackedOnce.add(theme);
    }
    for (const theme of coverage.themes) delete this.leftOut[theme];
    for (const list of ["themes", "known", "faults", "states", "undecided", "reasons", "refused"] as const) {
      for (const name of coverage[list]) count(this[list], name);
    }
    for (const name of coverage.warnings)
      count(this.warnings, this.warnings.has(name) || this.warnings.size < MAX_WARNINGS ? name : "others");
    for (const list of ["sometimes", "operations", "rules"] as const) {
      for (const [name, isReached] of Object.entries(coverage[list])) count(this[list], name, Number(isReached));
    }
    for (const pair of pairsOf(coverage.faults)) count(this.pairs, pair);
    for (const pair of pairsOf(coverage.themes)) count(this.mixed, pair);
    for (const act of coverage.probed ?? []) {
      const why = coverage.untested?.[act];
      if (why === undefined) this.#tested.add(act);
      else this.untested.set(act, why);
    }
    for (const act of this.#tested) this.untested.delete(act);
    this.falseAlarm += coverage.falseAlarm;
  }
}

/** Returns the states that no trial has reached. */
export function neverReached(counts: Iterable<readonly [string, number]>): readonly string[] {
  return [...counts].filter(([, reached]) => reached === 0).map(([name]) => name);
}

export function pairsOf(kinds: readonly string[]): readonly string[] {
  const sorted = [...new Set(kinds)].sort();
  return sorted.flatMap((first, i) => sorted.slice(i + 1).map((second) => `${first} + ${second}`));
}

export function count<Key>(counts: Map<Key, number>, key: Key, more = 1): void {
  counts.set(key, (counts.get(key) ?? 0) + more);
}

/** Compares the key metrics of runs with those of a baseline, and tells a regression from noise. */

import { getOrMake } from "../core/get-or-make.ts";
import { meanOf, squaresOf, studentTail } from "../core/statistics/student.ts";
import type { Plan } from "../model/plan.ts";
import { applyRequest, type Ending, type Unmet } from "../model/request.ts";
import { hasSteps } from "../model/steps.ts";
import type { Verdict } from "../model/verdict.ts";
import { areAlike, mostAlike, sharedLevels, type TestIdentity } from "../scenario/suite/identity.ts";
import { type Difference, documentDifferences } from "./differences.ts";
import type { KeyMetric } from "./metrics.ts";

/** The parts of a run that a comparison needs. */
export interface Sample {
  readonly runId: string;
  readonly plan: Plan;
  readonly verdict: Verdict;
  readonly figures: readonly KeyMetric[];
  /** The metrics as polling has seen them, if `figures` come from streams. Null if they don't; absent if that is unknown. */
  readonly polled?: readonly KeyMetric[] | null | undefined;
  /** The test that the run belongs to; absent if the plan has no file. */
  readonly test?: RecordedTest | undefined;
}

interface RecordedTest extends TestIdentity {
  /** The digest of its file and its imports. */
  readonly digest: string | null;
}

/** The percentage by which each metric may get worse. `others` is for the metrics that the user didn't name. A metric without a tolerance is shown, but not judged. */
export type Tolerances = Readonly<Partial<Record<KeyMetric["id"] | "others", number>>>;

/**
 * The change of one metric. `before` and `after` are averages over the runs of each side, or null if no run has the
 * metric.
 */
export interface Change extends Pick<KeyMetric, "id" | "name" | "unit" | "better"> {
  readonly before: number | null;
  readonly after: number | null;
  /** Null if a value is missing, or if the metric rose from 0. */
  readonly percent: number | null;
  readonly tolerance: number | null;
  /** The probability that chance alone makes a change this large. Null if there are too few runs to tell. */
  readonly chance: number | null;
  /** Set if the metric is worse than its tolerance allows, but may be noise: about this many runs on each side would decide. */
  readonly runsToDecide?: number | undefined;
  /**
   * `noise` is a change that chance can explain. `worse` is a decline in a metric without a tolerance. `neutral` is
   * neither better nor worse.
   */
  readonly outcome: "regressed" | "worse" | "noise" | "tolerated" | "same" | "better" | "new" | "neutral";
}

/** Compares the runs of one plan, which differ in their seeds, with their baseline. */
export interface Comparison {
  readonly title: string;
  /** The ids of the runs on each side. A side is empty if it lacks the plan. */
  readonly runs: { readonly before: readonly string[]; readonly after: readonly string[] };
  /** The differences between the plans, apart from their seeds. */
  readonly plan: readonly Difference[];
  /** The number of failed runs on each side. */
  readonly failed: { readonly before: number; readonly after: number };
  readonly changes: readonly Change[];
  /** The metrics that have a tolerance of their own, but that the baseline's runs lack, or measured in another way. */
  readonly lacking?: readonly string[] | undefined;
  /** Set if this stands for a run whose folder is incomplete, so that its metrics are unknown. */
  readonly isUnread?: true | undefined;
}

/** The significance level: a change counts only if its p-value is below this. */
export const NOISE_CHANCE = 0.001;
/**
 * The minimum number of runs, on both sides together, for estimating noise. With fewer runs, the estimate would be
 * large enough to explain any change.
 */
export const FEWEST_RUNS = 6;

/**
 * Compares the runs of each plan with the baseline's runs of the same scenario. Plans that only the baseline has come
 * last.
 */
export function compareRuns(before: readonly Sample[], after: readonly Sample[], tolerances: Tolerances): Comparison[] {
  const [baselines, groups] = [byPlan(before), byPlan(after)];
  const matches = groups.map((group) =>
    baselines.length === 1 && groups.length === 1 ? baselines[0] : matchOf(group, baselines, groups),
  );
  const gone = baselines
    .filter((baseline) => !matches.includes(baseline))
    .map((baseline) => ({
      title: titleOf(baseline, baselines),
      runs: { before: baseline.runs.map(({ runId }) => runId), after: [] },
      plan: [],
      failed: { before: failed(baseline.runs), after: 0 },
      changes: [],
    }));
  const compared = groups.map((group, i) => {
    const baseline = matches[i];
    // Both sides must be measured in the same way, or adding a limit to a scenario would change its latency.
    const isPolled = [...(baseline?.runs ?? []), ...group.runs].some(({ polled }) => polled === null);
    const alike = (side: readonly Sample[]) =>
      side.map((run) => (isPolled && run.polled ? { ...run, figures: run.polled } : run));
    const [old, runs] = [alike(baseline?.runs ?? []), alike(group.runs)];
    const figures = new Map([...old, ...runs].flatMap((run) => run.figures.map((metric) => [metric.id, metric])));
    const isKnown = (id: string) =>
      old.some((run) => hasDirection(id, run.plan, group.plan) && run.figures.some((one) => one.id === id));
    const lacking = Object.keys(tolerances).filter((id) => id !== "others" && !isKnown(id));
    return {
      title: titleOf(group, groups),
      runs: { before: old.map(({ runId }) => runId), after: runs.map(({ runId }) => runId) },
      plan: baseline ? documentDifferences(baseline.plan, group.plan) : [],
      failed: { before: failed(old), after: failed(runs) },
      changes: [...(baseline ? figures.values() : [])].map((one) => {
        const change = changeOf(one, old, runs, tolerances[one.id] ?? tolerances.others ?? null);
        const isNeutral = baseline && !hasDirection(one.id, baseline.plan, group.plan);
        return isNeutral
          ? { ...change, tolerance: null, chance: null, runsToDecide: undefined, outcome: "neutral" as const }
          : change;
      }),
      ...(lacking.length > 0 && { lacking }),
    };
  });
  return [...compared, ...gone];
}

function failed(side: readonly Sample[]): number {
  return side.filter(({ verdict }) => verdict === "failed").length;
}

/**
 * Returns false if a metric can't show which run is better. For example, a longer run has more blocks even if it is no
 * faster, and the fast clock skips waits for a CPU or the disk.
 */
export function hasDirection(metric: string, before: Plan, after: Plan): boolean {
  if (before.clock !== after.clock) return false;
  return metric !== "blocks" || (!hasSteps(before) && !hasSteps(after) && before.durationMs === after.durationMs);
}

/** Returns true if only one side has runs of the plan. */
export function isOneSided({ runs }: Comparison): boolean {
  return runs.before.length === 0 || runs.after.length === 0;
}

/** Returns true if runs failed, although none of their baseline did. */
export function newlyFails({ runs, failed }: Comparison): boolean {
  return runs.before.length > 0 && failed.before === 0 && failed.after > 0;
}

export function hasOtherClock({ plan }: Comparison): boolean {
  return plan.some(({ path }) => path === "clock");
}

/** Returns the verdict of comparisons with tolerances. Only an inconclusive one has a reason. */
export function judgeComparisons(comparisons: readonly Comparison[], others: readonly Unmet[] = []): Ending {
  const hasRegressed = (one: Comparison) =>
    newlyFails(one) || one.changes.some(({ outcome }) => outcome === "regressed");
  const found = { verdict: comparisons.some(hasRegressed) ? "failed" : "passed", why: "" } as const;
  return applyRequest(found, [...unmetTolerances(comparisons), ...others]);
}

function unmetTolerances(comparisons: readonly Comparison[]): Unmet[] {
  const unread = comparisons.filter(({ isUnread }) => isUnread);
  if (unread.length > 0)
    return unread.map(({ title }) => ({
      why: `the folder of a run of ${title} is incomplete`,
      remedy: "free some disk space",
    }));
  const paired = comparisons.filter((one) => !isOneSided(one));
  if (!paired.some(({ changes }) => changes.some(({ tolerance, outcome }) => tolerance !== null && outcome !== "new")))
    return [{ why: "no figure that has a tolerance is known on both sides" }];
  const lacking = (paired[0]?.lacking ?? []).filter((id) => paired.every((one) => one.lacking?.includes(id)));
  return [
    ...paired.flatMap(({ title, changes }) =>
      changes
        .filter(({ runsToDecide }) => runsToDecide !== undefined)
        .map(({ name, tolerance, runsToDecide }) => ({
          why: `${title}: ${name} is more than ${tolerance} % worse, which may be noise`,
          remedy: `--repeat ${runsToDecide} on both sides would probably decide`,
        })),
    ),
    ...lacking.map((id) => ({
      why: `${id} has a tolerance, but no run of the baseline has measured it in the same way`,
      remedy: "compare a scenario that has this figure",
    })),
    ...paired.filter(hasOtherClock).map(({ title }) => ({
      why: `${title} ran on another clock than its baseline`,
      remedy: "use the same --clock",
    })),
  ];
}

/**
 * The runs of one test whose plans differ only in their seeds. The plan alone can't identify a group, because it omits
 * the test's steps.
 */
interface Group {
  readonly plan: Plan;
  readonly test: RecordedTest;
  readonly runs: Sample[];
}

function byPlan(samples: readonly Sample[]): readonly Group[] {
  const groups = new Map<string, Group[]>();
  // Identical simulations would make the noise look smaller than it is. Equal run ids don't prove that two runs are
  // identical, because runs of other builds get the same id.
  const isCopy = (a: Sample, b: Sample) =>
    a.runId === b.runId && a.verdict === b.verdict && JSON.stringify(a.figures) === JSON.stringify(b.figures);
  for (const sample of samples) {
    const plan = { ...sample.plan, seed: "" };
    const { test = { file: "", name: "default", title: plan.name, digest: null } } = sample;
    const ofPlan = getOrMake(groups, JSON.stringify(plan), () => []);
    const same = ofPlan.filter((one) => isSameTest(one.test, test));
    const group = same.find((one) => one.test.name === test.name) ?? same[0];
    if (!group) ofPlan.push({ plan, test, runs: [sample] });
    else if (!group.runs.some((run) => isCopy(run, sample))) group.runs.push(sample);
  }
  return [...groups.values()].flat();
}

/** Returns true if two runs are of the same test, even in different checkouts or before and after an edit. */
function isSameTest(a: RecordedTest, b: RecordedTest): boolean {
  return areAlike(a, b) && (a.digest === b.digest ? a.name === b.name : a.file === b.file);
}

/** Finds the baseline of a group of runs. Two groups are paired only if each is the other's closest match. */
function matchOf(group: Group, baselines: readonly Group[], groups: readonly Group[]): Group | undefined {
  const alike = (to: Group, all: readonly Group[]) => {
    const related = all.filter(({ plan, test }) => plan.name === to.plan.name || areAlike(test, to.test));
    return mostAlike(to.test, related, ({ test }) => test);
  };
  const nearest = (to: Group, among: readonly Group[]) =>
    among
      .map((one) => ({
        one,
        distance: documentDifferences(one.plan, to.plan).length,
        moved: Number(one.test.name !== to.test.name),
      }))
      .sort((a, b) => a.distance - b.distance || a.moved - b.moved)[0]?.one;
  const related = alike(group, baselines);
  // The cells of a matrix differ in some fields, and only cells that agree in all of these measure the same thing.
  const axes = new Set([related, alike(group, groups)].flatMap(varyingPaths));
  const candidates = related.filter(
    ({ plan }) => !documentDifferences(plan, group.plan).some(({ path }) => axes.has(path)),
  );
  const match = nearest(group, candidates);
  if (!match) return undefined;
  const rivals = alike(match, groups);
  return (candidates.length === 1 ? rivals.includes(group) : nearest(match, rivals) === group) ? match : undefined;
}

/** Returns the fields in which the plans of these groups differ from each other. */
function varyingPaths([first, ...others]: readonly Group[]): string[] {
  return others.flatMap(({ plan }) => documentDifferences(first?.plan, plan).map(({ path }) => path));
}

const FIELDS_IN_TITLE = 3;

/** Returns a scenario's name, plus the fields that distinguish its plan from other plans with that name. */
function titleOf({ plan, test }: Group, groups: readonly Group[]): string {
  const others = groups.map((group) => group.plan).filter((other) => other !== plan && other.name === plan.name);
  const size = ({ topology }: Plan) => topology.nodes.length;
  const fields = others
    .filter((other) => size(other) === size(plan))
    .flatMap((other) => documentDifferences(other, plan))
    .flatMap(({ path, after }) => (after === undefined ? [] : [`${path}=${JSON.stringify(after)}`]));
  const nodes = others.some((other) => size(other) !== size(plan)) ? [`nodes=${size(plan)}`] : [];
  const twins = groups.filter((one) => others.includes(one.plan) && documentDifferences(one.plan, plan).length === 0);
  const levels = twins.map(({ test: { file } }) => (file === test.file ? 0 : sharedLevels(file, test.file)));
  const path = test.file
    .split("/")
    .slice(-1 - Math.max(0, ...levels))
    .join("/");
  const file = twins.length === 0 ? [] : [`file=${path}${test.name === "default" ? "" : `#${test.name}`}`];
  const shown = [...new Set([...file, ...nodes, ...fields])].slice(0, FIELDS_IN_TITLE);
  return shown.length === 0 ? plan.name : `${plan.name} [${shown.join(" ")}]`;
}

/** A metric's value in one run. */
interface Value {
  readonly seed: string;
  readonly value: number;
}

function changeOf(
  metric: KeyMetric,
  old: readonly Sample[],
  runs: readonly Sample[],
  tolerance: number | null,
): Change {
  const { id, name, unit, better } = metric;
  const valuesIn = (side: readonly Sample[]): Value[] =>
    side.flatMap(({ plan, figures }) =>
      figures.filter((one) => one.id === id).map(({ value }) => ({ ...plan, value })),
    );
  const [a, b] = [valuesIn(old), valuesIn(runs)];
  const mean = (values: readonly Value[]) => (values.length === 0 ? null : meanOf(values.map(({ value }) => value)));
  const [before, after] = [mean(a), mean(b)];
  const known = { id, name, unit, better, before, after, tolerance };
  const worse = tolerance === null ? "worse" : "regressed";
  // A metric that has disappeared counts as worse, not as a pass: a latency is missing if the work is no longer done.
  if (before === null || after === null) {
    return { ...known, percent: null, chance: null, outcome: before === null ? "new" : worse };
  }
  if (before === after) return { ...known, percent: 0, chance: null, outcome: "same" };
  const exact = (100 * (after - before)) / before;
  // Judge the rounded number that is displayed, so that a displayed 10 % never exceeds a tolerance of 10 %.
  const percent = Number.isFinite(exact) ? Number(exact.toFixed(1)) : null;
  const chance = a.length + b.length < FEWEST_RUNS ? null : chanceOf(a, b, LEAST_NOISE[id]);
  const isWorse = after > before === (better === "lower");
  const isWithin = tolerance !== null && percent !== null && Math.abs(percent) <= tolerance;
  const isNoise = chance !== null && chance >= NOISE_CHANCE;
  const outcome = isWithin ? "tolerated" : isNoise ? "noise" : isWorse ? worse : "better";
  const isOpen = outcome === "noise" && isWorse && tolerance !== null;
  return { ...known, percent, chance, outcome, ...(isOpen && { runsToDecide: runsToDecide(a, b, LEAST_NOISE[id]) }) };
}

/** The estimate of {@link runsToDecide} ends at this multiple of the runs. */
const MOST_REPEATS = 64;

/** Returns how many runs on each side would show a change, if the further runs were like these. */
function runsToDecide(before: readonly Value[], after: readonly Value[], leastNoise: number): number {
  let times = 2;
  const repeated = (values: readonly Value[]) => Array.from({ length: times }, () => values).flat();
  while (times < MOST_REPEATS && chanceOf(repeated(before), repeated(after), leastNoise) >= NOISE_CHANCE) times++;
  return times * Math.max(before.length, after.length);
}

/**
 * The minimum standard deviation between seeds that the t-tests assume, as a fraction of the metric. The slowest
 * transactions and recoveries take whole slots, so five seeds often agree closely although a sixth would differ by a
 * quarter.
 */
const LEAST_NOISE = { blocks: 0.01, throughput: 0.01, p50: 0.02, p95: 0.12, p99: 0.12, recovery: 0.12, steps: 0.02 };

/**
 * Returns the smallest probability of three one-sided t-tests, which estimate the noise in different ways. They use
 * logarithms, because the noise of these metrics grows with their size.
 */
function chanceOf(before: readonly Value[], after: readonly Value[], leastNoise: number): number {
  const hasZero = [...before, ...after].some(({ value }) => value <= 0);
  const scaled = (values: readonly Value[]) =>
    values.toSorted((x, y) => (x.seed < y.seed ? -1 : 1)).map(({ value }) => (hasZero ? value : Math.log(value)));
  const [a, b] = [scaled(before), scaled(after)];
  const shift = Math.abs(meanOf(b) - meanOf(a));
  const least = leastNoise * (hasZero ? meanOf([...a, ...b]) : 1);
  const test = (squares: number, freedom: number, weight: number, floor: number) => {
    if (freedom < 1 || shift === 0) return 1;
    const deviation = Math.max(floor, Math.sqrt(squares / freedom));
    return studentTail(shift / (deviation * Math.sqrt(weight)), freedom);
  };
  const weight = 1 / a.length + 1 / b.length;
  const seeds = (values: readonly Value[]) => JSON.stringify(values.map(({ seed }) => seed).sort());
  const pairs = seeds(before) === seeds(after) ? a.map((value, i) => (b[i] ?? value) - value) : undefined;
  return Math.min(
    test(squaresOf(a) + squaresOf(b), a.length + b.length - 2, weight, least),
    // Also test with only the baseline's variance, so that a regression which makes runs erratic can't hide in its own
    // noise.
    test(squaresOf(a), a.length - 1, weight, least),
    // Use a paired test if the seeds match, because equal seeds give both sides the same lottery and the same faults.
    pairs ? test(squaresOf(pairs), pairs.length - 1, 1 / pairs.length, 0) : 1,
  );
}

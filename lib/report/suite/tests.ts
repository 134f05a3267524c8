/** Groups the runs of a command by test. The list reporter and the summary page show these groups. */

import { must } from "../../core/errors.ts";
import { worstVerdict } from "../../model/verdict.ts";
import { countsAs, type State, stateOf } from "../../scenario/suite/outcome.ts";
import { placeOf } from "../../scenario/suite/test.ts";
import { type CommandResult, type Ended, labelled } from "../command-result.ts";

/** A flaky test has failed and passed. It fails the command like any other failure. */
export type TestState = State | "flaky" | "skipped";

/** All states, the most urgent first, with the style of the verdict that each resembles. */
export const TEST_STATES = {
  failed: "failed",
  "passed unexpectedly": "failed",
  flaky: "failed",
  error: "error",
  interrupted: "interrupted",
  inconclusive: "inconclusive",
  repeated: "inconclusive",
  passed: "passed",
  "failed as expected": "passed",
  skipped: "interrupted",
} as const satisfies Record<TestState, string>;

export interface TestResult {
  /** The title, including the values of the test's matrix cell. */
  readonly title: string;
  readonly place: string | undefined;
  readonly tags: readonly string[];
  readonly state: TestState;
  readonly runs: readonly Ended[];
  /** The reason that the test's mark gives. */
  readonly reason: string | undefined;
}

/** Returns the title that all repeats of a run share. */
export function testTitle({ name, fields }: Pick<Ended, "name" | "fields">): string {
  return labelled(
    name,
    fields.filter(([field]) => field !== "seed"),
  );
}

export function testsOf({ ended, skipped }: Pick<CommandResult, "ended" | "skipped">): readonly TestResult[] {
  const run = [...Map.groupBy(ended, testTitle)].map(([title, runs]): TestResult => {
    const { test, tags = [] } = must(runs[0], "a run of the test");
    const reason = runs.find(({ marked }) => marked)?.marked?.reason;
    return { title, place: test && placeOf(test), tags, state: stateOfRuns(runs), runs, reason };
  });
  const others = skipped.map((test): TestResult => ({ ...test, place: placeOf(test), state: "skipped", runs: [] }));
  return [...run, ...others];
}

function stateOfRuns(runs: readonly Ended[]): TestState {
  const counted = runs.map(countsAs);
  if (counted.includes("failed") && counted.includes("passed")) return "flaky";
  return stateOf(must(runs[counted.indexOf(worstVerdict(counted))], "the worst run"));
}

const MOST_SEEDS = 10;

/** Says how the repeats of a test went: `7 of 10 passed; failed with the seeds a-1, a-4, a-9`. */
export function rateText({ runs }: TestResult): string {
  const good = runs.filter((run) => countsAs(run) === "passed");
  const word = runs.some(({ marked }) => marked) ? "failed as expected" : "passed";
  const bad = Map.groupBy(
    runs.filter((run) => countsAs(run) !== "passed"),
    stateOf,
  );
  const seeds = [...bad].map(([state, same]) => {
    if (same.length === runs.length) return `${state} with every seed`;
    const shown = same.slice(0, MOST_SEEDS).map(({ seed }) => seed);
    const more = same.length > shown.length ? ` and ${same.length - shown.length} more` : "";
    return `${state} with the seed${same.length > 1 ? "s" : ""} ${shown.join(", ")}${more}`;
  });
  return [`${good.length} of ${runs.length} ${word}`, ...seeds].join("; ");
}

/** Returns the states that occur, the most urgent first, each with its tests. */
export function byState(tests: readonly TestResult[]): readonly (readonly [TestState, readonly TestResult[]])[] {
  const groups = Map.groupBy(tests, ({ state }) => state);
  return (Object.keys(TEST_STATES) as TestState[]).flatMap((state) => {
    const same = groups.get(state);
    return same ? [[state, same] as const] : [];
  });
}

export function testCounts(tests: readonly TestResult[]): string {
  return byState(tests)
    .map(([state, { length }]) => `${length} ${state}`)
    .join(", ");
}

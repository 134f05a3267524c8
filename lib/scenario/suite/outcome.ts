/** Compares the verdict of a run with the one that its test expects. */

import type { Verdict } from "../../model/verdict.ts";
import { type Marks, NO_MARKS } from "../../plan/marks.ts";
import { holds, type RunFacts } from "./conditions.ts";

/** The `.fail(...)` declaration that applies to a run. */
export interface ExpectedFailure {
  /** Why the test is expected to fail. */
  readonly reason: string;
  /** The names of the checks that are expected to fail; absent if any check may fail. */
  readonly expectations?: readonly string[] | undefined;
}

/** The test's metadata that is stored in a run's report. */
export interface TestFields {
  /** The test's title; absent if it equals the test's name. */
  readonly title?: string | undefined;
  /** The test's tags; absent if it has none. */
  readonly tags?: readonly string[] | undefined;
  /** Set if the test was expected to fail in this run. `verdict` still says what happened. */
  readonly expectedFailure?: ExpectedFailure | undefined;
}

/**
 * Returns the test's metadata for a run's report. A `.fail` whose version condition can't be decided doesn't apply, so
 * that it hides no failure.
 */
export function testFields({ title, tags, fails }: Marks, facts: RunFacts): TestFields {
  const { reason, expectations } = fails.find(({ when }) => holds(when, facts)) ?? {};
  return {
    ...(title !== undefined && { title }),
    ...(tags.length > 0 && { tags }),
    ...(reason !== undefined && { expectedFailure: { reason, ...(expectations && { expectations }) } }),
  };
}

/**
 * Rebuilds a test's title, tags and expected failure from a run's report, so that a repeat of the run reports the same.
 */
export function recordedMarks({ title, tags = [], expectedFailure }: TestFields): Marks {
  const { reason, expectations } = expectedFailure ?? {};
  const fails = reason === undefined ? [] : [{ reason, when: {}, ...(expectations && { expectations }) }];
  return { ...NO_MARKS, ...(title !== undefined && { title }), tags, fails };
}

/** An outcome that overrides a run's verdict: the test was expected to fail, or a retry replaces the run. */
export interface MarkedEnd {
  readonly state: "failed as expected" | "passed unexpectedly" | "repeated";
  readonly reason: string;
}

interface Judged extends TestFields {
  readonly verdict: Verdict;
  readonly errors: readonly unknown[];
  readonly isRepeated?: true;
  readonly decidedBy?: readonly string[] | undefined;
}

/**
 * Compares a run's verdict with the test's expected failure. Only a failed check can be expected: an error of the run
 * or its teardown still counts, even if the verdict is `failed`.
 */
export function markedEnd({
  verdict,
  errors,
  decidedBy = [],
  expectedFailure,
  isRepeated,
}: Judged): MarkedEnd | undefined {
  if (isRepeated) return { state: "repeated", reason: "the run is inconclusive" };
  if (!expectedFailure) return undefined;
  const { reason, expectations } = expectedFailure;
  if (verdict === "passed") return { state: "passed unexpectedly", reason };
  const isNamed = !expectations || (decidedBy.length > 0 && decidedBy.every((name) => expectations.includes(name)));
  return verdict === "failed" && errors.length === 0 && isNamed ? { state: "failed as expected", reason } : undefined;
}

export type State = Verdict | MarkedEnd["state"];

/** A run that has ended, with the result of {@link markedEnd}. */
interface MarkedRun {
  readonly verdict: Verdict;
  readonly marked?: MarkedEnd | undefined;
}

export function stateOf({ verdict, marked }: MarkedRun): State {
  return marked?.state ?? verdict;
}

/** Returns the verdict that a run has for the command's exit code. */
export function countsAs({ verdict, marked }: MarkedRun): Verdict {
  if (!marked) return verdict;
  return marked.state === "passed unexpectedly" ? "failed" : "passed";
}

/** Formats a `MarkedEnd` as one line of output. */
export function markedText({ state, reason }: MarkedEnd): string {
  if (state === "repeated") return `${reason}, so --retries repeats it with the same seed`;
  return state === "failed as expected"
    ? `failed as expected: ${reason}`
    : `passed, but it is marked to fail: ${reason}. Remove the mark if that is mended`;
}

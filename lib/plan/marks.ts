/** A scenario's metadata as a test. The metadata isn't part of the plan, so it doesn't affect any digest. */

import { CAPABILITIES } from "../model/backend/capability.ts";

type OneOrMore<T> = T | readonly T[];

/**
 * Describes when a test is run, skipped or expected to fail. A run must match every field. It matches an array if it
 * matches any of its values.
 */
export interface RunCondition {
  /** `embedded`, `logos`, `nomos`, or the name of your own kind. */
  readonly nodeKind?: OneOrMore<string>;
  /** A range of versions of real nodes, as npm writes it: `"<0.4"`, `">=0.3.2 <0.5"`. */
  readonly version?: string;
  /** The backend that the nodes run on. */
  readonly backend?: OneOrMore<"local" | "compose" | "k8s" | "sim">;
  /** The profile of the run. */
  readonly profile?: OneOrMore<"default" | "fast">;
}

export const NEEDS = [
  "real-nodes",
  "embedded-nodes",
  "blend",
  "epochs",
  "mining",
  "eras",
  "open-notes",
  "private-notes",

  "programs",
  ...CAPABILITIES,
] as const;
/** A requirement of a test. `programs` means a backend that starts real programs, which the simulation doesn't. */
export type TestNeed = (typeof NEEDS)[number];

export interface Mark {
  readonly reason: string;
  readonly when: RunCondition;
}

export interface FailMark extends Mark {
  /** The names of the checks that are expected to fail; absent if any check may fail. */
  readonly expectations?: readonly string[];
}

/** Lines of a file that belong to a test. */
export interface LineSpan {
  readonly file: string;
  readonly from: number;
  readonly to: number;
}

export interface Marks {
  /** Absent if the plan's name is the title. */
  readonly title?: string;
  /** The name of the Gherkin `Rule` that the test belongs to. */
  readonly rule?: string;
  /** The test's tags, each of which begins with `@`. */
  readonly tags: readonly string[];
  readonly needs: readonly (TestNeed | RunCondition)[];
  readonly skips: readonly Mark[];
  readonly fails: readonly FailMark[];
  /**
   * The source lines of the calls that defined the test, outermost first. Reports use the first call in the test's own
   * file as the test's location.
   */
  readonly spans: readonly LineSpan[];
}

export const NO_MARKS: Marks = { tags: [], needs: [], skips: [], fails: [], spans: [] };

/** The path in the plan under which an invalid call of `tag`, `skip`, `fail`, `needs` or `title` is reported. */
export const MARKS_PATH = "marks";

export function asTag(word: string): string {
  return word.startsWith("@") ? word : `@${word}`;
}

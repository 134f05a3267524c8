import { digestOf } from "../../core/canonical-json.ts";
import { MARKS_PATH, type Marks, NO_MARKS } from "../../plan/marks.ts";
import type { WrittenPlan } from "../../plan/written.ts";
import { refusalOf } from "../../plan/written.ts";

/** An exported plan, as lists and reporters show it. */
export interface Test {
  /** `FILE`, or `FILE#name`. It selects the test, and stays the same when its title or its line changes. */
  readonly id: string;
  readonly title: string;
  readonly tags: readonly string[];
  /** The path of the test's file. It begins with the file or folder that the user typed. */
  readonly file: string;
  /** Absent if the plan was made in a file that this one imports. */
  readonly line?: number | undefined;
}

/** A test that a command selected, but doesn't run. */
export interface Skipped extends Test {
  readonly reason: string;
}

/** A test, with all the properties that filters can select it by. */
export interface Candidate {
  readonly test: Test;
  /** The name under which the scenario file exports the test. */
  readonly name: string;
  readonly marks: Marks;
  /** True if a call such as `tag` or `skip` was invalid, so filters must not rely on the test's tags and conditions. */
  readonly hasWrongMarks: boolean;
}

/** @param paths the paths by which stack traces may know the file */
export function candidateOf(plan: WrittenPlan, file: string, name: string, paths: readonly string[]): Candidate {
  const { marks: all = NO_MARKS, document } = plan;
  const marks = { ...all, spans: all.spans.filter((span) => paths.includes(span.file)) };
  const { title = document.name, tags, spans } = marks;
  const id = name === "default" ? file : `${file}#${name}`;
  const hasWrongMarks = refusalOf(plan)?.draft?.wrong.some((path) => path.startsWith(MARKS_PATH)) ?? false;
  return { test: { id, title, tags, file, line: spans[0]?.from }, name, marks, hasWrongMarks };
}

/** Returns `FILE:LINE`, which editors open and `run` accepts. */
export function placeOf({ file, line }: Test): string {
  return line === undefined ? file : `${file}:${line}`;
}

/**
 * Derives a name for files and labels from a title. Appends a digest if the name differs from the title by more than
 * hyphens in place of spaces.
 */
export function nameFor(title: string): string {
  const words =
    title
      .normalize("NFKD")
      .replace(/\p{M}/gu, "")
      .match(/[A-Za-z0-9]+/g) ?? [];
  const joined = words.join("-");
  if (words.join(" ") === title && joined.length <= 63) return joined;
  const digest = digestOf(title.toWellFormed()).slice(-8);
  return `${joined.slice(0, 54).replace(/-$/, "") || "test"}-${digest}`;
}

import { getOrMake } from "../../core/get-or-make.ts";
import { PROFILES } from "../../model/plan.ts";
import { BACKEND_NAMES, NODE_KIND_NAMES } from "../../model/traits.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import { callStack, type Place } from "../../plan/call-site.ts";
import { asTag, type LineSpan, MARKS_PATH, NEEDS, type RunCondition, type TestNeed } from "../../plan/marks.ts";
import { available } from "../../plan/nearest.ts";
import { isNot, isPlainObject, type Read, readName } from "../../plan/read.ts";
import { asText, shown } from "../../plan/shown.ts";
import { isVersionRange } from "../suite/conditions.ts";
import { nameFor } from "../suite/test.ts";
import type { Draft } from "./draft.ts";
import type { Part, Site } from "./part.ts";

/** When a test is expected to fail, and how. */
export interface FailOptions extends RunCondition {
  /**
   * The checks that are expected to fail, such as `steps`. If any other check fails, the test fails. By default, the
   * failure of any check counts as expected.
   */
  readonly expectation?: string | readonly string[];
}

const CONDITION_KEYS = ["nodeKind", "version", "backend", "profile"] as const;

/**
 * Returns a unique path for a call such as `tag` or `skip`, so that a later call doesn't clear an earlier one's error.
 */
function partOf(draft: Draft, at: Site): Part {
  return draft.part(`${MARKS_PATH}.${draft.log.problems.length}`, at);
}

function readText(call: string, value: unknown, what: string, example: string): Read<string> {
  if (typeof value === "string" && value.trim() !== "") return { value: value.toWellFormed() };
  return isNot(call, value, what, `Write a text such as "${example}".`);
}

function readTitle(call: string, value: unknown): Read<string> {
  return readText(call, value, "a title", "a late node catches up");
}

/** Reads the argument of `scenario`. If it isn't a valid name, it becomes the title and a name is derived from it. */
export function takeName(draft: Draft, text: string, at: Site): void {
  const title = draft.part("", at).take(readTitle(`scenario(${shown(text)})`, text));
  if (title === undefined || "value" in readName("", title)) return;
  draft.marks.title = title;
  draft.document.name = nameFor(title);
}

export function setTitle(draft: Draft, text: string, at: Site): void {
  const title = partOf(draft, at).take(readTitle("title", text));
  if (title !== undefined) draft.marks.title = title;
}

export function addTags(draft: Draft, tags: readonly string[], at: Site): void {
  for (const tag of tags) {
    if (typeof tag === "string" && /^@?[^\s(),\\@\p{C}][^\s(),\\\p{C}]*$/u.test(tag)) {
      draft.marks.tags = [...new Set([...draft.marks.tags, asTag(tag)])];
      continue;
    }
    const hint = 'A tag is one word without brackets or commas. Give each its own argument: tag("@smoke", "@slow").';
    partOf(draft, at).take(isNot("tag", tag, "a tag", hint));
  }
}

export function addNeeds(draft: Draft, needs: readonly (TestNeed | RunCondition)[], at: Site): void {
  for (const need of needs) {
    const part = partOf(draft, at);
    const read = isPlainObject(need)
      ? readCondition(part, "needs", part.options("needs", need as RunCondition, CONDITION_KEYS))
      : (NEEDS.find((known) => known === need) ??
        part.take(isNot("needs", need, "a need", available(asText(need), NEEDS))));
    if (read !== undefined) draft.marks.needs = [...draft.marks.needs, read];
  }
}

/**
 * Marks a test as skipped or as expected to fail.
 * @param when the call's condition, if any. It is a list, so that passing `undefined` doesn't mean "always"
 */
export function addMark(
  draft: Draft,
  call: "skip" | "fail",
  reason: string,
  when: readonly (FailOptions | boolean | undefined)[],
  at: Site,
): void {
  const part = partOf(draft, at);
  const text = part.take(readText(call, reason, "a reason", "the node forgets its peers"));
  const [written] = when.length === 0 ? [true] : when;
  if (text === undefined || written === false || written === undefined) return;
  if (written !== true && !isPlainObject(written)) {
    return part.take(
      isNot(call, written, "a condition", 'Write true, false, or an object such as { backend: "sim" }.'),
    );
  }
  const known = call === "fail" ? ([...CONDITION_KEYS, "expectation"] as const) : CONDITION_KEYS;
  const { expectation, ...given } = part.options<FailOptions>(call, written === true ? {} : written, known);
  const expectations = expectation === undefined ? undefined : readNames(part, `${call} expectation`, expectation);
  const mark = { reason: text, when: readCondition(part, call, given), ...(expectations && { expectations }) };
  if (part.isRefused) return;
  if (call === "skip") draft.marks.skips = [...draft.marks.skips, mark];
  else draft.marks.fails = [...draft.marks.fails, mark];
}

function readCondition(part: Part, call: string, { nodeKind, version, backend, profile }: RunCondition): RunCondition {
  if (version !== undefined && !isVersionRange(version)) {
    part.take(isNot(`${call} version`, version, "a range of versions", 'Write a range such as "<0.4" or "0.3.x".'));
  }
  return {
    ...(nodeKind !== undefined && { nodeKind: readNames(part, `${call} nodeKind`, nodeKind) }),
    ...(version !== undefined && { version }),
    ...(backend !== undefined && { backend: readNames(part, `${call} backend`, backend, BACKEND_NAMES) }),
    ...(profile !== undefined && { profile: readNames(part, `${call} profile`, profile, PROFILES) }),
  };
}

function readNames<Name extends string>(
  part: Part,
  call: string,
  written: Name | readonly Name[],
  known?: readonly string[],
): readonly Name[] {
  const names = [written].flat() as Name[];
  if (names.length === 0) part.refuse(`${call} is an empty list`, "Name at least one, or leave the option out.");
  for (const name of names.filter((one) => typeof one !== "string" || (known && !known.includes(one)))) {
    part.refuse(`${call} can't be ${shown(name)}`, known ? available(asText(name), known) : "Write a name.");
  }
  return names;
}

/** Reports unknown node kinds in conditions. A test that needs such a kind would always be skipped. */
export function checkMarks({ marks, customNodeKind }: Draft): ValidationError[] {
  const known = [...NODE_KIND_NAMES, ...(customNodeKind ? [customNodeKind.name] : [])];
  const conditions = [...[...marks.skips, ...marks.fails].map(({ when }) => when), ...marks.needs];
  return conditions
    .flatMap((when) => (typeof when === "string" ? [] : (when.nodeKind ?? [])))
    .filter((name) => typeof name === "string" && !known.includes(name))
    .map((name) => ({
      code: "NR-PLAN-UNKNOWN",
      path: `${MARKS_PATH}.0`,
      message: `a condition names the node kind ${shown(name)}, which this scenario can't have`,
      hint: `${name === "real" ? 'Write needs("real-nodes"). ' : ""}${available(name, known)}`,
    }));
}

/** Returns a scenario's line ranges. Each runs from a stack frame of `scenario` to the matching frame of `build`. */
export function spansOf(begun: readonly Place[], build: () => unknown): LineSpan[] {
  // Avoid Map.groupBy, which Node 20 lacks. This code must run there far enough to report that Node is too old.
  const ended = new Map<string, Place[]>();
  for (const place of callStack(build).toReversed()) getOrMake(ended, place.file, () => []).push(place);
  return begun.toReversed().map(({ file, line }) => {
    const other = ended.get(file)?.shift()?.line ?? line;
    return { file, from: line, to: Math.max(line, other) };
  });
}

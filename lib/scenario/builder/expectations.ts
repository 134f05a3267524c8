import { type Duration, parseDuration } from "../../core/duration.ts";
import { BUILT_IN_EXPECTATIONS, type ExpectationName } from "../../expectations/built-in.ts";
import { readThreshold } from "../../expectations/judging/threshold.ts";
import type { Evidence } from "../../model/expectation.ts";
import type { Json } from "../../model/plan.ts";
import type { Judgement } from "../../model/verdict.ts";
import { available } from "../../plan/nearest.ts";
import { optionValidationErrors } from "../../plan/option-errors.ts";
import { readDuration, readName, readWhole } from "../../plan/read.ts";
import { asText, shown } from "../../plan/shown.ts";
import type { JsonObject } from "../../plan/written.ts";
import { addExpectation } from "./custom-components.ts";
import type { Draft } from "./draft.ts";
import type { Site } from "./part.ts";

/** Adds a built-in expectation, or changes its options. Records only the options that are given. */
export function setExpectation(draft: Draft, name: ExpectationName, options: object, at: Site): void {
  const call = `expect(${shown(name)})`;
  const part = draft.part(`expectations.${asText(name)}`, at);
  const schema = BUILT_IN_EXPECTATIONS.get(name)?.options;
  if (schema === undefined) {
    const hint = available(asText(name), [...BUILT_IN_EXPECTATIONS.keys()]);
    return part.refuse(`${call}: there is no such expectation`, hint, "NR-PLAN-EXPECTATION");
  }
  const fields = Object.keys(schema.entries);
  const durations = fields.filter((field) => field.endsWith("Ms")).map((field) => field.slice(0, -"Ms".length));
  const given = part.child("options").options(call, options as JsonObject, [...fields, ...durations]) as JsonObject;
  const usable = Object.fromEntries(Object.entries(given).filter(([key]) => fields.includes(key)));
  for (const field of durations.filter((name) => given[name] !== undefined)) {
    if (Object.hasOwn(given, `${field}Ms`))
      part.refuse(`${call} has both ${field} and ${field}Ms`, "Remove one of them.");
    part.child("options").set(usable, `${field}Ms`, readDuration(`${call} ${field}`, given[field]));
  }
  for (const { path, message, hint } of optionValidationErrors(schema, usable, "options")) {
    part.child(path).refuse(`${call}: ${message}`, hint);
    const [, field = ""] = path.split(".");
    delete usable[field];
  }
  part.wrote();
  const component = draft.document.expectations.find((expectation) => expectation.name === name && !expectation.custom);
  if (component) Object.assign(component.options, usable);
  else draft.document.expectations.push({ kind: name, name, options: usable, custom: false });
}

/** Appends items to a list in the options of a built-in expectation. Returns the index of the first new item. */
function append(draft: Draft, name: ExpectationName, key: string, items: readonly unknown[], at: Site): number {
  const present = draft.document.expectations.find(({ kind }) => kind === name)?.options[key];
  const list: readonly Json[] = Array.isArray(present) ? present : [];
  setExpectation(draft, name, { [key]: [...list, ...items] }, at);
  return list.length;
}

/** The time limit for nodes to return to one chain after a fault. */
export interface ConvergenceLimit {
  /** At least two slots; `"10s"` by default. */
  readonly within?: Duration;
}

/** Adds the expectation `convergence`, with its limit as a duration. */
export function setConvergence(draft: Draft, limit: ConvergenceLimit, at: Site): void {
  const part = draft.part("expectations.convergence.options", at);
  const { within } = part.options("expectConvergence", limit, ["within"]);
  if (within === undefined) return setExpectation(draft, "convergence", {}, at);
  const withinMs = part.child("withinMs").take(readDuration("expectConvergence within", within));
  if (withinMs !== undefined) setExpectation(draft, "convergence", { withinMs }, at);
}

/** Adds one more limit to the expectation `thresholds`. */
export function addThreshold(draft: Draft, text: string, at: Site): void {
  const part = draft.part("expectations.thresholds.options", at);
  const read = readThreshold(text);
  if ("message" in read) return part.refuse(`expectThreshold(${shown(text)}) ${read.message}`, read.hint);
  const index = append(draft, "thresholds", "limits", [read.value], at);
  part.child(`limits.${index}`).wrote();
}

/** Adds one more rule to the expectation `promql`. */
export function addPromql(draft: Draft, rule: object, options: { readonly for?: Duration }, at: Site): void {
  const part = draft.part("expectations.promql.options", at);
  const given = part.options("expectPromql", options, ["for"]);
  const forMs = part.take(
    parseDuration(given.for ?? 0) === 0 ? { value: 0 } : readDuration("expectPromql for", given.for),
  );
  if (forMs === undefined) return;
  const index = append(draft, "promql", "rules", [{ ...rule, forMs }], at);
  part.child(`rules.${index}`).wrote();
}

/** Switches off an expectation by name. A later check verifies that it exists. */
export function switchOff(draft: Draft, name: string, at: Site): void {
  if (typeof name !== "string") {
    const message = `without(${shown(name)}): ${shown(name)} is not a name`;
    const hint = 'Write the name of an expectation, such as "agreement".';
    return draft.part("without", at).refuse(message, hint, "NR-PLAN-EXPECTATION");
  }
  draft.part(`without.${name}`, at).wrote();
  if (!draft.document.without.includes(name)) draft.document.without.push(name);
}

/** Patterns that lines of nodes' logs must or must not match. */
export interface LogPatterns {
  /** A pattern that a line must match. */
  readonly must?: RegExp;
  /** A pattern that no line may match. */
  readonly mustNot?: RegExp;
  /** The nodes whose logs are searched; all by default. */
  readonly nodes?: readonly string[];
}

/** Adds rules to the expectation `logs`. */
export function addLogRules(draft: Draft, patterns: LogPatterns, at: Site): void {
  const part = draft.part("expectations.logs", at);
  const given = part.child("options").options("expectLog", patterns, ["must", "mustNot", "nodes"]);
  const { nodes = null } = given;
  const isList = Array.isArray(nodes) && nodes.length > 0 && nodes.every((name) => typeof name === "string");
  if (nodes !== null && !isList) {
    const message = `expectLog: nodes is ${Array.isArray(nodes) && nodes.length === 0 ? "empty" : `${shown(nodes)}, not a list of names`}`;
    return part.refuse(message, 'Write a list such as ["validator-0"].');
  }
  const hint = "Write expectLog({ mustNot: /panic/i }) or expectLog({ must: /Online/ }).";
  const rules: Json[] = [];
  for (const key of ["must", "mustNot"] as const) {
    const pattern: unknown = given[key];
    if (pattern === undefined) continue;
    if (!(pattern instanceof RegExp)) {
      return part.refuse(`expectLog: ${key} is ${shown(pattern)}, not a regular expression`, hint);
    }
    // Drop the regex flags g and y, with which a search would continue at its last position and skip matching lines.
    rules.push({ pattern: pattern.source, flags: pattern.flags.replace(/[gy]/g, ""), must: key === "must", nodes });
  }
  if (rules.length === 0) part.refuse("expectLog was given no pattern", hint);
  else append(draft, "logs", "rules", rules, at);
}

/** A predefined state that a run must reach. */
export type SometimesState =
  /** The run must see a fork with at least this many blocks at one height; `true` means two. */
  | { readonly fork: number | true }
  /** The run must see a node that is this many blocks behind the highest node. */
  | { readonly nodeBehind: number }
  /** The run must see a mempool with this many waiting transactions. */
  | { readonly mempool: number };

const STATES = { fork: "fork", nodeBehind: "node-behind", mempool: "mempool" } as const;

/**
 * Converts the result of a user's predicate to a boolean. Promises and empty lists need special care, because
 * JavaScript treats them as true.
 */
function isReached(answer: unknown): boolean {
  if (!(answer instanceof Promise)) return Array.isArray(answer) ? answer.length > 0 : Boolean(answer);
  // Ignore the promise's result. Nothing awaits it, and an unhandled rejection would end the run.
  answer.catch(() => undefined);
  throw new TypeError("the function of sometimes returned a promise, but it can't be async");
}

/** Adds a predefined state to the expectation `sometimes`, or a custom expectation for a predicate. */
export function addSometimes(
  draft: Draft,
  name: string,
  state: SometimesState | ((evidence: Evidence) => boolean),
  at: Site,
): void {
  if (typeof state === "function") {
    return addExpectation(
      draft,
      { name, isState: true, judge: (evidence) => stateJudgement(isReached(state(evidence))) },
      at,
    );
  }
  const part = draft.part("expectations.sometimes", at);
  const call = `sometimes(${shown(name)})`;
  const known = Object.keys(STATES) as (keyof typeof STATES)[];
  const given = part.child("options").options(call, state as Record<string, unknown>, known);
  const [key, ...more] = known.filter((one) => given[one] !== undefined);
  if (key === undefined || more.length > 0) {
    const message = `${call} names ${more.length > 0 ? "several states" : "no state"}`;
    return part.refuse(message, `Give one of ${known.join(", ")}.`);
  }
  if (!part.take(readName(call, name))) return;
  const count = key === "fork" && given[key] === true ? 2 : given[key];
  const least = part.take(readWhole(`${call} ${key}`, count, key === "fork" ? 2 : 1));
  if (least !== undefined) append(draft, "sometimes", "states", [{ name, state: STATES[key], least }], at);
}

function stateJudgement(seen: boolean): Judgement {
  const details = { figures: { seen }, limits: { seen: true }, findings: [] };
  if (seen) return { outcome: "passed", summary: "the run reached this state", ...details };
  const summary = "the run never reached this state, so it didn't test it";
  return { outcome: "inconclusive", summary, ...details };
}

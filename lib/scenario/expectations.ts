import type { Duration } from "../core/duration.ts";
import { BUILT_IN_EXPECTATIONS, type ExpectationName } from "../expectations/built-in.ts";
import { readThreshold } from "../expectations/threshold.ts";
import type { Evidence } from "../model/expectation.ts";
import type { Json } from "../model/plan.ts";
import { didYouMean } from "../plan/nearest.ts";
import { optionFindings } from "../plan/option-findings.ts";
import { readDuration, readName, readWhole } from "../plan/read.ts";
import { shown } from "../plan/shown.ts";
import { addExpectation } from "./custom-pieces.ts";
import { type Draft, readOptions, type Site } from "./draft.ts";

const NAMES = [...BUILT_IN_EXPECTATIONS.keys()];

/** Adds a built-in expectation, or changes its options. Records only the options that are given. */
export function setExpectation(draft: Draft, name: ExpectationName, options: object, at: Site): void {
  const call = `expect(${shown(name)})`;
  const path = `expectations.${String(name)}`;
  const schema = BUILT_IN_EXPECTATIONS.get(name)?.options;
  if (schema === undefined) {
    const hint = `${didYouMean(String(name), NAMES)}There are ${NAMES.join(", ")}.`;
    draft.refuse(path, at, `${call}: there is no such expectation`, hint, "NR-PLAN-EXPECTATION");
    return;
  }
  const fields = Object.keys(schema.entries);
  const durations = fields.filter((field) => field.endsWith("Ms")).map((field) => field.slice(0, -"Ms".length));
  const known = [...fields, ...durations];
  const given = readOptions<Record<string, Json>>(
    draft,
    `${path}.options`,
    call,
    at,
    options as Record<string, Json>,
    known,
  );
  const usable = Object.fromEntries(Object.entries(given).filter(([key]) => fields.includes(key))) as Record<
    string,
    Json
  >;
  for (const field of durations.filter((name) => given[name] !== undefined)) {
    draft.take(`${path}.options.${field}Ms`, at, readDuration(`${call} ${field}`, given[field]), (ms) => {
      usable[`${field}Ms`] = ms;
    });
  }
  for (const finding of optionFindings(schema, usable, `${path}.options`)) {
    draft.refuse(finding.path, at, `${call}: ${finding.message}`, finding.hint, finding.code);
    const [field = ""] = finding.path.slice(`${path}.options.`.length).split(".");
    delete usable[field];
  }
  draft.wrote(path, at);
  const piece = draft.document.expectations.find((expectation) => expectation.name === name && !expectation.custom);
  if (piece) Object.assign(piece.options, usable);
  else draft.document.expectations.push({ kind: name, name, options: usable, custom: false });
}

/** The time limit for nodes to return to one chain after a fault. */
export interface ConvergenceLimit {
  /** At least two slots; `"10s"` by default. */
  readonly within?: Duration;
}

/** Adds the expectation `convergence`, with its limit as a duration. */
export function setConvergence(draft: Draft, limit: ConvergenceLimit, at: Site): void {
  const path = "expectations.convergence";
  const { within } = readOptions<ConvergenceLimit>(draft, `${path}.options`, "expectConvergence", at, limit, [
    "within",
  ]);
  if (within === undefined) setExpectation(draft, "convergence", {}, at);
  else {
    draft.take(`${path}.options.withinMs`, at, readDuration("expectConvergence within", within), (withinMs) =>
      setExpectation(draft, "convergence", { withinMs }, at),
    );
  }
}

/** Adds one more limit to the expectation `thresholds`. */
export function addThreshold(draft: Draft, text: string, at: Site): void {
  const path = "expectations.thresholds";
  const read = readThreshold(text);
  if ("message" in read) {
    draft.refuse(`${path}.options`, at, `expectThreshold(${shown(text)}) ${read.message}`, read.hint);
    return;
  }
  const written = draft.document.expectations.find(({ kind }) => kind === "thresholds")?.options["limits"];
  const limits = Array.isArray(written) ? written : [];
  setExpectation(draft, "thresholds", { limits: [...limits, read.value] }, at);
  draft.wrote(`${path}.options.limits.${limits.length}`, at);
}

/** Adds one more rule to the expectation `promql`. */
export function addPromql(draft: Draft, rule: object, options: { readonly for?: Duration }, at: Site): void {
  const path = "expectations.promql.options";
  const given = readOptions(draft, path, "expectPromql", at, options, ["for"]);
  draft.take(path, at, readDuration("expectPromql for", given.for ?? 0), (forMs) =>
    setExpectation(draft, "promql", { rules: [...present(draft, "promql", "rules"), { ...rule, forMs }] }, at),
  );
}

/** Switches off an expectation by name. A later check verifies that it exists. */
export function switchOff(draft: Draft, name: string, at: Site): void {
  if (typeof name !== "string") {
    const message = `without(${shown(name)}): ${shown(name)} is not a name`;
    draft.refuse(
      "without",
      at,
      message,
      'Write the name of an expectation, such as "agreement".',
      "NR-PLAN-EXPECTATION",
    );
    return;
  }
  draft.wrote(`without.${name}`, at);
  if (!draft.document.without.includes(name)) draft.document.without.push(name);
}

/** Patterns that lines of nodes' logs must or must not match. */
export interface LogPatterns {
  readonly must?: RegExp;
  readonly mustNot?: RegExp;
  /** The nodes whose logs are searched; all by default. */
  readonly nodes?: readonly string[];
}

/** Adds rules to the expectation `logs`. */
export function addLogRules(draft: Draft, patterns: LogPatterns, at: Site): void {
  const path = "expectations.logs";
  const given = readOptions<LogPatterns>(draft, `${path}.options`, "expectLog", at, patterns, [
    "must",
    "mustNot",
    "nodes",
  ]);
  const hint = "Write expectLog({ mustNot: /panic/i }) or expectLog({ must: /Online/ }).";
  const nodes = given.nodes ?? null;
  if (
    nodes !== null &&
    !(Array.isArray(nodes) && nodes.length > 0 && nodes.every((name) => typeof name === "string"))
  ) {
    draft.refuse(
      path,
      at,
      `expectLog: nodes is ${shown(nodes)}, not a list of names`,
      'Write a list such as ["validator-0"].',
    );
    return;
  }
  const rules: Json[] = [];
  for (const key of ["must", "mustNot"] as const) {
    const pattern: unknown = given[key];
    if (pattern === undefined) continue;
    if (!(pattern instanceof RegExp)) {
      draft.refuse(path, at, `expectLog: ${key} is ${shown(pattern)}, not a regular expression`, hint);
      return;
    }
    // With the flags g and y, a search would continue at its last position and skip matching lines.
    rules.push({ pattern: pattern.source, flags: pattern.flags.replace(/[gy]/g, ""), must: key === "must", nodes });
  }
  if (rules.length === 0) draft.refuse(path, at, "expectLog was given no pattern", hint);
  else setExpectation(draft, "logs", { rules: [...present(draft, "logs", "rules"), ...rules] }, at);
}

/** A predefined state that a run must reach. */
export type SometimesState =
  /** At least this many blocks at one height; `true` means two. */
  | { readonly fork: number | true }
  /** A node that is this many blocks behind the highest. */
  | { readonly nodeBehind: number }
  /** A mempool with this many waiting transactions. */
  | { readonly mempool: number };

const STATES = { fork: "fork", nodeBehind: "node-behind", mempool: "mempool" } as const;

/** Adds a predefined state to the expectation `sometimes`, or a custom expectation for a predicate. */
export function addSometimes(
  draft: Draft,
  name: string,
  state: SometimesState | ((evidence: Evidence) => boolean),
  at: Site,
): void {
  if (typeof state === "function") {
    const details = (seen: boolean) => ({ figures: { seen }, limits: { seen: true }, findings: [] });
    const judge = (evidence: Evidence) =>
      state(evidence)
        ? ({ outcome: "passed", summary: "the run reached this state", ...details(true) } as const)
        : ({
            outcome: "inconclusive",
            summary: "the run never reached this state, so it shows nothing about it",
            ...details(false),
          } as const);
    addExpectation(draft, { name, judge }, at);
    return;
  }
  const path = "expectations.sometimes";
  const call = `sometimes(${shown(name)})`;
  const known = Object.keys(STATES) as readonly (keyof typeof STATES)[];
  const given = readOptions<Partial<Record<keyof typeof STATES, unknown>>>(
    draft,
    `${path}.options`,
    call,
    at,
    state,
    known,
  );
  const [key, ...more] = known.filter((one) => given[one] !== undefined);
  if (key === undefined || more.length > 0) {
    draft.refuse(
      path,
      at,
      `${call} names ${more.length > 0 ? "several states" : "no state"}`,
      `Give one of ${known.join(", ")}.`,
    );
    return;
  }
  const count = key === "fork" && given[key] === true ? 2 : given[key];
  draft.take(path, at, readName(call, name), (readable) =>
    draft.take(
      path,
      at,
      readWhole(`${call} ${key}`, count, key === "fork" ? 2 : 1, Number.MAX_SAFE_INTEGER),
      (least) => {
        const states = [...present(draft, "sometimes", "states"), { name: readable, state: STATES[key], least }];
        setExpectation(draft, "sometimes", { states }, at);
      },
    ),
  );
}

function present(draft: Draft, kind: string, list: string): readonly Json[] {
  const value = draft.document.expectations.find((piece) => piece.kind === kind)?.options[list];
  return Array.isArray(value) ? value : [];
}

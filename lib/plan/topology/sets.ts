import { elementName, isRounded, leavesOf, parseExactly } from "../../core/canonical-json.ts";
import { parseDuration } from "../../core/duration.ts";
import { must } from "../../core/errors.ts";
import { OPTIONAL_KUBERNETES_PATHS } from "../../model/backend/kubernetes.ts";
import type { Json, Plan } from "../../model/plan.ts";
import type { SetField } from "../inputs.ts";
import { meant, nearest } from "../nearest.ts";
import type { Problem } from "../problem.ts";
import { shown } from "../shown.ts";
import type { Sources } from "../sources.ts";

/** Fields that `--set` can't change, each with a hint. `*` matches any one path segment. */
const FIXED: readonly (readonly [pattern: string, instead: string])[] = [
  ["v", "It is the version of the plan's format."],
  ["name", "Rename the scenario in its file."],
  ["seed", "Use --seed."],
  ["profile", "Use --profile."],
  ["timeScale", "The profile determines it: use --profile."],
  ["deployer", "Use --backend."],
  ["clock", "Use --clock."],
  ["proofs", "Use --proofs."],
  ["nodeKind", "Use --node-kind."],
  ["nodeEnv", "Use --node-env."],
  ["topology.nodes.*.name", "The role and position of a node determine its name."],
  ["topology.nodes.*.role", "Set the numbers of nodes instead: validators=N, executors=N."],
  ["topology.nodes.*.index", "The order of the nodes determines it."],
  ["topology.nodes.*.neighbours", "The layout determines a node's peers: set topology.layout."],
  ["topology.restMs", "The kind of the nodes determines it."],
  ["da", "The nodes and their kind determine it."],
  ["services.*.name", "Rename services in the scenario file."],
  ["services.*.ports", "Name the ports in the scenario file."],
  ["services.*.state", "List the state in the scenario file."],
  ["workloads.*.kind", "Choose workloads in the scenario file."],
  ["workloads.*.name", "Rename workloads in the scenario file."],
  ["workloads.*.custom", "Choose workloads in the scenario file."],
  ["retiredFaults", "Use --retire-bug."],
  ["toleratedFaults", "Use --tolerate-bug."],
  ["knownFaults", "List known bugs in the scenario file."],
  ["expectations.*.kind", "Choose expectations in the scenario file."],
  ["expectations.*.name", "Rename expectations in the scenario file."],
  ["expectations.*.custom", "Choose expectations in the scenario file."],
];

/** Sets fields of a plan in the given order. Paths address the elements of lists by position or name. */
export function applySets(
  plan: Plan,
  sets: readonly SetField[],
  sources: Sources,
): { readonly plan: Plan; readonly problems: readonly Problem[] } {
  if (sets.length === 0) return { plan, problems: [] };
  const document = structuredClone(plan) as unknown as Container;
  const problems: Problem[] = [];
  for (const set of sets) {
    const problem = applySet(document, set, sources);
    if (problem) problems.push({ ...problem, at: set.at });
  }
  return { plan: document as unknown as Plan, problems };
}

/** Returns a copy of a plan with one field replaced, and the field's old value. */
export function replaceField(plan: Plan, path: string, value: Json): { readonly plan: Plan; readonly old: Json } {
  const document = structuredClone(plan) as unknown as Container;
  const { holder, key } = must(find(document, path.split(".")), `the field ${path}`);
  const old = holder[key] as Json;
  holder[key] = value;
  return { plan: document as unknown as Plan, old };
}

type Container = { [key: string]: Json };

function applySet(document: Container, set: SetField, sources: Sources): Omit<Problem, "at"> | undefined {
  const written = set.path.startsWith("plan.") ? set.path.slice("plan.".length) : set.path;
  const steps = written.split(".");
  if (document["kubernetes"] && OPTIONAL_KUBERNETES_PATHS.includes(written)) addAbsent(document, steps);
  const place = find(document, steps);
  if (!place) return unknownPath(document, set.path, written);
  const { holder, key, names } = place;
  const fixed = FIXED.find(([pattern]) => covers(pattern, names));
  if (fixed) {
    return { code: "NR-PLAN-SET-PATH", message: `${shown(set.path)} can't be set`, hint: fixed[1] };
  }
  const read = readValue(holder[key] as Json, key, set.value, isFree(names));
  if ("wanted" in read) {
    const message = `${shown(set.path)} can't be ${shown(set.value)}`;
    return { code: "NR-PLAN-SET-VALUE", message, hint: `It must be ${read.wanted}.` };
  }
  holder[key] = read.value;
  sources.override(names.join("."), set.at);
  return undefined;
}

/** Adds a field that the plan lacks, as null. */
function addAbsent(holder: Json | undefined, [key = "", ...rest]: readonly string[]): void {
  if (typeof holder !== "object" || holder === null) return;
  const value = ((holder as Container)[key] ??= rest.length === 0 ? null : {});
  if (rest.length > 0) addAbsent(value, rest);
}

interface Place {
  readonly holder: Container;
  readonly key: string;
  /** The path segments, with list elements named as in validation errors. */
  readonly names: readonly string[];
}

function find(document: Container, steps: readonly string[]): Place | undefined {
  let holder: Json = document;
  const names: string[] = [];
  for (const [i, step] of steps.entries()) {
    const key = keyOf(holder, step);
    if (key === undefined) return undefined;
    const value = (holder as Container)[key] as Json;
    names.push(Array.isArray(holder) ? (elementName(value) ?? key) : key);
    if (i === steps.length - 1) return { holder: holder as Container, key, names };
    holder = value;
  }
  return undefined;
}

/** Returns the key for a path segment, which may also be the name of a list element. */
function keyOf(holder: Json, step: string): string | undefined {
  if (typeof holder !== "object" || holder === null) return undefined;
  if (step !== "length" && Object.hasOwn(holder, step)) return step;
  if (!Array.isArray(holder)) return undefined;
  const index = holder.findIndex((element) => elementName(element) === step);
  return index < 0 ? undefined : String(index);
}

/** Returns true if the pattern matches this path or one of its parents. */
function covers(pattern: string, names: readonly string[]): boolean {
  const steps = pattern.split(".");
  return steps.length <= names.length && steps.every((step, i) => step === "*" || step === names[i]);
}

/** Returns true if `--set` may replace a whole object or list here, as it may in options, patches and pod settings. */
function isFree(names: readonly string[]): boolean {
  if (names[0] === "kubernetes") return names.length > 1;
  return names.slice(0, -1).some((name, i) => (name === "options" && i === 2) || (name === "configPatch" && i === 3));
}

type ReadValue = { readonly value: Json } | { readonly wanted: string };

function readValue(present: Json, key: string, text: string, free: boolean): ReadValue {
  switch (typeof present) {
    case "string":
      return { value: text };
    case "boolean":
      return text === "true" || text === "false" ? { value: text === "true" } : { wanted: "true or false" };
    case "number":
      return text === "null" ? { value: null } : readNumber(key, text);
    default:
      return present === null ? readAny(key, text) : readStructure(present, text, free);
  }
}

function readNumber(key: string, text: string): ReadValue {
  if (isRounded(text.trim())) return { wanted: `a number that can be stored exactly: ${roundedTo(text.trim())}` };
  if (text.trim() !== "" && Number.isFinite(Number(text))) return { value: Number(text) };
  if (!key.endsWith("Ms")) return { wanted: "a number" };
  const value = parseDuration(text);
  return value === undefined ? { wanted: 'a duration such as "90s", or a number of milliseconds' } : { value };
}

/** Reads a value for a field that is null. The text determines the type. */
function readAny(key: string, text: string): ReadValue {
  const number = readNumber(key, text);
  if ("value" in number) return number;
  return readJson(text) ?? { value: text };
}

function readStructure(present: Json, text: string, free: boolean): ReadValue {
  if (!free) return { wanted: "set field by field" };
  const read = readJson(text);
  if (read && "wanted" in read) return read;
  const list = Array.isArray(present);
  if (typeof read?.value === "object" && read.value !== null && Array.isArray(read.value) === list) return read;
  return { wanted: list ? "a JSON array" : "a JSON object" };
}

/** Reads JSON; returns undefined for any other text. */
function readJson(text: string): ReadValue | undefined {
  const rounded: string[] = [];
  try {
    const value = parseExactly(text, (digits) => rounded.push(digits)) as Json;
    const [first] = rounded;
    if (first === undefined) return { value };
    return { wanted: `a number that can be stored exactly, or text in quotes: ${roundedTo(first)}` };
  } catch (thrown) {
    if (thrown instanceof SyntaxError) return undefined;
    throw thrown;
  }
}

function roundedTo(digits: string): string {
  return `${digits} would become ${Number(digits)}`;
}

function lastOf(path: string): string {
  return path.slice(path.lastIndexOf(".") + 1);
}

function unknownPath(document: Container, given: string, written: string): Omit<Problem, "at"> {
  const fields = settable(document);
  const end = meant(lastOf(written), [...new Set(fields.map(lastOf))]);
  const sameEnd = fields.filter((field) => lastOf(field) === end);
  const guess = sameEnd.length > 0 ? nearest(written, sameEnd) : meant(written, fields);
  return {
    code: "NR-PLAN-SET-PATH",
    message: `${shown(given)} is not a field of this plan`,
    hint: `${guess === undefined ? "" : `Did you mean ${guess}? `}plan --json shows all fields.`,
  };
}

/** Suggestions cover only the first few nodes, because all nodes have the same fields. */
const NODES_LISTED = 4;

/** Returns the paths of all fields that can be set, with elements of lists by name. */
function settable(document: Container): string[] {
  const { topology } = document as unknown as Plan;
  const sample = { ...document, topology: { ...topology, nodes: topology.nodes.slice(0, NODES_LISTED) } };
  const paths = [...leavesOf(sample)].map(([path]) => path);
  if (document["kubernetes"]) paths.push(...OPTIONAL_KUBERNETES_PATHS);
  return paths.filter((path) => !FIXED.some(([pattern]) => covers(pattern, path.split("."))));
}

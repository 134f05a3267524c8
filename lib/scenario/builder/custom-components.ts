import { CAPABILITIES } from "../../model/backend/capability.ts";
import type { Task } from "../../model/task.ts";
import { ignoredMember, type Members } from "../../plan/arguments.ts";
import { available } from "../../plan/nearest.ts";
import { isNot, type Read, readJsonObject, readName, refusal } from "../../plan/read.ts";
import { asText, shown } from "../../plan/shown.ts";
import { isTask, withoutSecrets } from "../../plan/task.ts";
import { CUSTOM_CAPABILITIES, type CustomNodeKind } from "../../plan/topology/custom-node-kind.ts";
import type { CustomExpectation, WrittenWorkload } from "../../plan/written.ts";
import type { Draft } from "./draft.ts";
import type { Part, Site } from "./part.ts";

const OF_COMPONENTS: Members = { options: ["object"], unscaled: ["list"], metrics: ["list"] };

/** The members of the objects that each call takes. Some other names come from the Rust framework. */
const MEMBERS = {
  withWorkload: {
    ...OF_COMPONENTS,
    start: ["function"],
    probe: ["function"],
    settle: ["function"],
    abandon: ["function"],
    expectations: ["function"],
    needs: ["list", "capabilities", "requires"],
  },
  withExpectation: {
    ...OF_COMPONENTS,
    observe: ["function", "startCapture"],
    collect: ["function"],
    judge: ["function"],
    dependsOnPace: ["flag"],
  },
  withNodeKind: { check: ["function"], lacks: ["function"], metrics: ["function"] },
} satisfies Record<string, Members>;

/** Refuses an object with a member that would have no effect. A check could otherwise pass without testing anything. */
function isAllUsed(part: Part, call: keyof typeof MEMBERS, object: { readonly name: string }): boolean {
  const ignored = ignoredMember(object, MEMBERS[call]);
  if (ignored) part.refuse(`${call}(${shown(object.name)}): ${ignored.message}`, ignored.hint);
  return !ignored;
}

/** Adds a custom workload with its expectations. */
export function addWorkload(draft: Draft, workload: WrittenWorkload, at: Site): void {
  if (typeof workload?.start !== "function") {
    const message = `withWorkload: ${shown(workload)} is not a workload`;
    return draft.part("workloads", at).refuse(message, "A workload has a name and start(ctx).");
  }
  if (!isAllUsed(draft.part("workloads", at), "withWorkload", workload)) return;
  const call = `withWorkload(${shown(workload.name)}) needs`;
  const read = readKnown(call, workload.needs ?? [], CAPABILITIES, "capability", "node.stop");
  const needs = draft.part(`workloads.${asText(workload.name)}.needs`, at).take(read);
  if (needs && addComponent(draft, "workloads", workload, at)) draft.customWorkloads.set(workload.name, workload);
  const expectations = draft.part(`workloads.${asText(workload.name)}.expectations`, at).take(readBrought(workload));
  for (const expectation of expectations ?? []) addExpectation(draft, expectation, at);
}

/** Reads the expectations that a custom workload brings with it. */
function readBrought(workload: WrittenWorkload): Read<readonly CustomExpectation[]> {
  const call = `withWorkload(${shown(workload.name)}) expectations`;
  const hint = "Write expectations: () => [...].";
  if (workload.expectations === undefined || workload.expectations === null) return { value: [] };
  if (typeof workload.expectations !== "function") return isNot(call, workload.expectations, "a function", hint);
  const list = workload.expectations() ?? [];
  return Symbol.iterator in Object(list) ? { value: [...list] } : isNot(`${call}()`, list, "a list", hint);
}

export function addExpectation(draft: Draft, expectation: CustomExpectation, at: Site): void {
  if (typeof expectation?.judge !== "function") {
    const message = `withExpectation: ${shown(expectation)} is not an expectation`;
    return draft.part("expectations", at).refuse(message, "An expectation has a name and judge(evidence).");
  }
  if (!isAllUsed(draft.part("expectations", at), "withExpectation", expectation)) return;
  if (addComponent(draft, "expectations", expectation, at)) draft.customExpectations.set(expectation.name, expectation);
}

export function setNodeKind(draft: Draft, kind: CustomNodeKind, at: Site): void {
  const part = draft.part("nodeKind", at);
  const lacking = (["render", "connect", "lacks"] as const).find((call) => typeof kind?.[call] !== "function");
  if (lacking !== undefined) {
    const message = `withNodeKind was given ${shown(kind)} without ${lacking}`;
    return part.refuse(message, 'Pass the result of nodeKind() from "nomos-run".');
  }
  if (!isAllUsed(part, "withNodeKind", kind)) return;
  const { capabilities } = kind;
  const unknown = Array.isArray(capabilities)
    ? capabilities.find((one) => !CUSTOM_CAPABILITIES.includes(one))
    : capabilities;
  if (!Array.isArray(capabilities) || unknown !== undefined) {
    const message = `withNodeKind(${shown(kind.name)}) capabilities: ${shown(unknown)} is not supported for custom nodes`;
    return part.refuse(message, `Available: ${CUSTOM_CAPABILITIES.join(", ")}.`);
  }
  if (part.take(readName("withNodeKind", kind.name))) draft.customNodeKind = kind;
}

const CALLS = { workloads: "withWorkload", expectations: "withExpectation" } as const;

/** Adds a custom workload or expectation to the scenario. Returns false if any of its settings is invalid. */
function addComponent(
  draft: Draft,
  list: keyof typeof CALLS,
  given: WrittenWorkload | CustomExpectation,
  at: Site,
): boolean {
  const part = draft.part(`${list}.${asText(given.name)}`, at);
  const name = part.take(readName(CALLS[list], given.name));
  if (!name) return false;
  const call = `${CALLS[list]}(${shown(name)})`;
  const options = part.child("options").take(readJsonObject(`${call} options`, given.options ?? {}));
  if (!options) return false;
  const metrics = part.child("metrics").take(readMetrics(`${call} metrics`, given.metrics));
  if (metrics === undefined) return false;
  const read = readKnown(`${call} unscaled`, given.unscaled ?? [], Object.keys(options), "option", "timeoutMs");
  const unscaled = part.child("unscaled").take(read);
  if (!unscaled) return false;
  const extras = { ...(metrics !== null && { metrics }), ...(unscaled.length > 0 && { unscaled }) };
  draft.document[list].push({ kind: "custom", name, options: { ...options }, ...extras, custom: true });
  return true;
}

/** Reads a list of known names. @param noun what the names are, such as `option` @param example a valid name */
export function readKnown<Name extends string>(
  call: string,
  value: unknown,
  known: readonly Name[],
  noun: string,
  example: string,
): Read<Name[]> {
  if (!Array.isArray(value)) return isNot(call, value, "a list", `Write a list such as ["${example}"].`);
  const unknown = value.findIndex((name) => !known.includes(name));
  if (unknown === -1) return { value: [...value] };
  const hint = known.length === 0 ? `Add it to ${noun}s.` : available(asText(value[unknown]), known);
  return refusal(`${call}: there is no ${noun} ${shown(value[unknown])}`, hint);
}

/** Reads the names of custom metrics; null if there are none. */
function readMetrics(call: string, value: unknown): Read<string[] | null> {
  if (value === undefined) return { value: null };
  const refuse = (message: string) => refusal(message, 'Write a list such as ["readMs", "failures"].', "NR-PLAN-NAME");
  if (!Array.isArray(value)) return refuse(`${call}: ${shown(value)} is not a list of names`);
  const invalid: unknown = value.find((name) => typeof name !== "string" || !/^[A-Za-z][A-Za-z0-9_]{0,62}$/.test(name));
  if (invalid !== undefined || value.includes(undefined)) return refuse(`${call}: ${shown(invalid)} is not a name`);
  const twice: unknown = value.find((name, i) => value.indexOf(name) !== i);
  return twice === undefined ? { value: [...value] } : refuse(`${call}: ${shown(twice)} is listed twice`);
}

/** Options of a task in a scenario. The task receives them as text. */
export type SetupOptions = Readonly<Record<string, string | number | boolean>>;

/** Adds a task that runs before deployment. */
export function addSetup(draft: Draft, task: string | Task, options: SetupOptions, at: Site): void {
  const name = isTask(task) ? task.name : task;
  const part = draft.part(`setup.${draft.document.setup.length}`, at);
  if (typeof name !== "string") {
    return part.refuse(
      `setup(${shown(task)}): ${shown(task)} is not a task`,
      "Pass a name, or the result of task(...).",
    );
  }
  const other = draft.customTasks.get(name);
  if (isTask(task) && other !== undefined && other !== task) {
    return part.refuse(`setup has two different tasks named ${name}`, "Rename one of them.");
  }
  const given = part.take(readJsonObject(`setup(${shown(name)}) options`, options));
  if (!given) return;
  const [key, nested] = Object.entries(given).find(([, value]) => typeof value === "object") ?? [];
  if (key !== undefined) {
    return part.refuse(
      `setup(${shown(name)}): option ${key} is ${shown(nested)}`,
      "Use text, a number, true or false.",
    );
  }
  const written = Object.fromEntries(Object.entries(options).map(([option, value]) => [option, String(value)]));
  draft.document.setup.push({ task: name, options: isTask(task) ? withoutSecrets(task, written) : written });
  if (isTask(task)) draft.customTasks.set(name, task);
}

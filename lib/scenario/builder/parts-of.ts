import { elementName } from "../../core/canonical-json.ts";
import { readJsonObject } from "../../plan/read.ts";
import { shown } from "../../plan/shown.ts";
import {
  isWrittenPlan,
  type JsonObject,
  refusalOf,
  type WrittenDocument,
  type WrittenPlan,
} from "../../plan/written.ts";
import type { Draft } from "./draft.ts";
import type { Site } from "./part.ts";

/** Options that replace those of the copied workloads and checks. Each key is a path such as `workloads.reads`. */
export type PartOptions = Readonly<Record<string, JsonObject>>;

/** The settings that `withPartsOf` never copies. */
const OWN: readonly string[] = [
  "name",
  "seed",
  "durationMs",
  "topology",
  "consensus",
  "chain",
  "nodeEnv",
  "proofs",
  "wallets",
  "snapshot",
  "nodeControl",
  "workloads",
  "expectations",
  "without",
  "failOnKnownFaults",
  "explore",
] satisfies (keyof WrittenDocument)[];

/** Returns the settings that `withPartsOf` takes from a scenario, such as its tasks and the settings of its pods. */
export function borrowedSettings(document: WrittenDocument): Partial<WrittenDocument> {
  const isSet = (value: unknown) =>
    Boolean(value) && (typeof value !== "object" || Object.keys(value ?? {}).length > 0);
  return Object.fromEntries(Object.entries(document).filter(([key, value]) => !OWN.includes(key) && isSet(value)));
}

/** Copies another scenario's custom code and supporting settings, such as its tasks, into this scenario. */
export function takePartsOf(draft: Draft, other: WrittenPlan, options: PartOptions, at: Site): void {
  const part = draft.part("partsOf", at);
  if (!isWrittenPlan(other))
    return part.refuse(`withPartsOf: ${shown(other)} is not a plan`, "Pass the result of build().");
  const { document, customs } = other;
  draft.log.problems.push(...(refusalOf(other)?.problems ?? []));
  const components = (["workloads", "expectations"] as const).flatMap((list) =>
    document[list]
      .filter(({ custom, name }) => custom && (list === "workloads" || !document.without.includes(name)))
      .map((component) => ({ list, component, path: `${list}.${component.name}` })),
  );
  const given = part.options(
    "withPartsOf",
    options,
    components.map(({ path }) => path),
  );
  for (const { list, component, path } of components) {
    const changes = draft
      .part(path, other.sites.get(path) ?? at)
      .take(readJsonObject(`withPartsOf ${path}`, given[path] ?? {}));
    draft.document[list].push({ ...component, options: { ...component.options, ...changes } });
  }
  const { setup = [], ...settings } = structuredClone(borrowedSettings(document));
  draft.document.setup.push(...setup);
  for (const [key, borrowed] of Object.entries(settings)) {
    Object.assign(draft.document, { [key]: together(Reflect.get(draft.document, key), borrowed) });
  }
  for (const [name, workload] of customs.workloads) draft.customWorkloads.set(name, workload);
  for (const [name, expectation] of customs.expectations) draft.customExpectations.set(name, expectation);
  for (const [name, task] of customs.tasks) draft.customTasks.set(name, task);
  for (const [name, service] of customs.services ?? []) draft.customServices.set(name, service);
  draft.customNodeKind ??= customs.nodeKind;
  draft.steps ??= customs.steps;
}

/** Joins a scenario's own setting with a borrowed one. Of two items or fields with one name, the borrowed one counts. */
function together(own: unknown, borrowed: unknown): unknown {
  if (own === undefined) return borrowed;
  if (!Array.isArray(own) || !Array.isArray(borrowed)) return { ...(own as object), ...(borrowed as object) };
  const nameOf = (item: unknown) => elementName(item) ?? (item as { readonly id?: unknown }).id ?? item;
  return [...new Map([...own, ...borrowed].map((item) => [nameOf(item), item])).values()];
}

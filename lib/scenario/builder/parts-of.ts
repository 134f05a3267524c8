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
  Object.assign(draft.document, settings).setup.push(...setup);
  for (const [name, workload] of customs.workloads) draft.customWorkloads.set(name, workload);
  for (const [name, expectation] of customs.expectations) draft.customExpectations.set(name, expectation);
  for (const [name, task] of customs.tasks) draft.customTasks.set(name, task);
  for (const [name, service] of customs.services ?? []) draft.customServices.set(name, service);
  draft.customNodeKind ??= customs.nodeKind;
  draft.steps ??= customs.steps;
}

import { resolve } from "node:path";
import { SCENARIO_API } from "../../lib/cli/scenario-api.ts";
import { isWrittenPlan, refusalOf, type WrittenPlan } from "../../lib/plan/written.ts";
import { scenarioModules } from "../../lib/scenario/loader/modules.ts";

const SHIPPED = resolve(import.meta.dirname, "../../scenarios");

/** Everything that a scenario file exports, imported as the program does it: `nomos-run` means the sources of this checkout. */
export async function importScenario<Exports extends { default: WrittenPlan }>(path: string): Promise<Exports> {
  // A process evaluates the module `nomos-run` only once, so a different API here would leak into later tests.
  const exports = await scenarioModules({ api: SCENARIO_API, cacheFolder: null }).import(path);
  const [refusal] = Object.values(exports).flatMap((one) => (isWrittenPlan(one) && refusalOf(one)) || []);
  if (refusal) throw refusal;
  return exports as unknown as Exports;
}

/** The plan of `scenarios/NAME.scenario.ts`. */
export async function shippedPlan(name: string): Promise<WrittenPlan> {
  const file = await importScenario(resolve(SHIPPED, `${name}.scenario.ts`));
  return file.default;
}

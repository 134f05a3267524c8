import { resolve } from "node:path";
import * as api from "../../lib/index.ts";
import { scenarioModules } from "../../lib/loader/modules.ts";
import type { WrittenPlan } from "../../lib/plan/written.ts";

const SHIPPED = resolve(import.meta.dirname, "../../scenarios");

/** Everything that a scenario file exports, imported as the program does it: `nomos-run` means the sources of this checkout. */
export async function importScenario<Exports extends { default: WrittenPlan }>(path: string): Promise<Exports> {
  return (await scenarioModules({ api, cacheFolder: null }).import(path)) as unknown as Exports;
}

/** The plan of `scenarios/NAME.scenario.ts`. */
export async function shippedPlan(name: string): Promise<WrittenPlan> {
  const file = await importScenario(resolve(SHIPPED, `${name}.scenario.ts`));
  return file.default;
}

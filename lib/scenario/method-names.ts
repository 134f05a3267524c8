import { ChaosBuilder, ChaosRestartBuilder } from "./chaos.ts";
import { DataAvailabilityBuilder } from "./data-availability.ts";
import { ScenarioBuilder } from "./scenario.ts";
import { TopologyBuilder } from "./topology.ts";
import { TransactionsBuilder } from "./transactions.ts";

const BUILDERS = [
  ScenarioBuilder,
  TopologyBuilder,
  TransactionsBuilder,
  DataAvailabilityBuilder,
  ChaosBuilder,
  ChaosRestartBuilder,
] as const;

/** Internal methods, which are never suggested. */
const INTERNAL = ["constructor", "set", "optionsPart", "setAll"];

/** Returns the names of all builder methods, to suggest one when a scenario calls a method that doesn't exist. */
export function builderMethods(): readonly string[] {
  const names = new Set<string>();
  for (const { prototype } of BUILDERS) {
    for (let of: object = prototype; of !== Object.prototype; of = Object.getPrototypeOf(of) as object) {
      for (const name of Object.getOwnPropertyNames(of)) names.add(name);
    }
  }
  return [...names].filter((name) => !INTERNAL.includes(name));
}

import { didYouMean } from "../../plan/nearest.ts";
import { BenchBuilder } from "./bench.ts";
import { ChaosRestartBuilder } from "./chaos.ts";
import { DataAvailabilityBuilder } from "./data-availability.ts";
import { InscriptionsBuilder } from "./inscriptions.ts";
import { OddRequestsBuilder, OperationsBuilder } from "./operations.ts";
import { ScenarioBuilder } from "./scenario.ts";
import { TestPeerBuilder } from "./test-peer.ts";
import { TopologyBuilder } from "./topology.ts";
import { TransactionsBuilder } from "./transactions.ts";

/** The builder classes, by the call that provides each. */
const BUILDERS = {
  scenario: ScenarioBuilder,
  topologyWith: TopologyBuilder,
  transactionsWith: TransactionsBuilder,
  inscriptionsWith: InscriptionsBuilder,
  operationsWith: OperationsBuilder,
  oddRequestsWith: OddRequestsBuilder,
  testPeerWith: TestPeerBuilder,
  daWith: DataAvailabilityBuilder,
  chaosWith: ChaosRestartBuilder,
  benchWith: BenchBuilder,
};

/** Internal methods, which are never suggested. */
const INTERNAL = ["constructor", "set", "turnOn", "optionsPart", "setAll"];

/** Returns a hint that names the builders which have this method. If none has it, suggests a similar name. */
export function methodHint(method: string): string {
  const all = Object.entries(BUILDERS).map(([call, { prototype }]) => ({ call, methods: methodsOf(prototype) }));
  const calls = all.filter(({ methods }) => methods.includes(method)).map(({ call }) => `${call}(...)`);
  if (calls.length > 0) return `${method} is a method of the builder of ${calls.join(" or ")}. `;
  return didYouMean(method, [...new Set(all.flatMap(({ methods }) => methods))]);
}

function methodsOf(prototype: object): readonly string[] {
  if (prototype === Object.prototype) return [];
  const own = Object.getOwnPropertyNames(prototype).filter((name) => !INTERNAL.includes(name));
  return [...own, ...methodsOf(Object.getPrototypeOf(prototype) as object)];
}

import type { StepNode } from "../../workloads/steps/nodes/step-node.ts";
import type { Steps } from "../../workloads/steps/steps.ts";
import type { KnownTransaction } from "../../workloads/steps/wallets/transaction.ts";
import type { StepWallet } from "../../workloads/steps/wallets/wallet.ts";
import type { ScenarioBuilder } from "../builder/scenario.ts";

/**
 * The first argument of a step definition: all that scripted steps get, plus the nodes, wallets and transactions that
 * the feature has named.
 */
export interface FeatureWorld extends Steps {
  /** Returns the node that a Gherkin step has started under this name. */
  readonly node: (name: string) => StepNode;
  /** Returns the wallet that a Gherkin step has given this name. */
  readonly wallet: (name: string) => StepWallet;
  /**
   * The transactions that Gherkin steps have named. If your phrase has an `{alias}`, add its transaction to this map.
   */
  readonly transactions: Map<string, KnownTransaction>;
  /** A map in which your phrases can keep values for later Gherkin steps. The map is empty at the start of each run. */
  readonly memory: Map<string, unknown>;
}

/** The data table under a Gherkin step. It is passed as the phrase's last argument, as a doc string is. */
export interface FeatureTable {
  /** Returns all rows, with the header. */
  raw(): string[][];
  /** Returns the rows under the header. */
  rows(): string[][];
  /** Returns each row under the header as an object whose keys are the names of the columns. */
  hashes(): Record<string, string>[];
}

/** A step definition (phrase) that changes the plan, acts on the network, or both. */
export interface PhraseDefinition {
  /** Runs before anything starts. `{node}`, `{wallet}` and `{transaction}` are passed as names, not as objects. */
  readonly plan?: (scenario: ScenarioBuilder, ...values: never[]) => unknown;
  /** Runs when the scenario reaches the matching Gherkin step. */
  readonly run?: (world: FeatureWorld, ...values: never[]) => unknown;
}

/** Your own step definitions (phrases), by their Cucumber expressions. A function is short for `{ run }`. */
export type Phrases = Readonly<Record<string, PhraseDefinition | NonNullable<PhraseDefinition["run"]>>>;

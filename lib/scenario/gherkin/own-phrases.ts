import type { StepNode } from "../../workloads/steps/nodes/step-node.ts";
import type { Steps } from "../../workloads/steps/steps.ts";
import type { KnownTransaction } from "../../workloads/steps/wallets/transaction.ts";
import type { StepWallet } from "../../workloads/steps/wallets/wallet.ts";
import type { ScenarioBuilder } from "../builder/scenario.ts";

/** The first argument of a phrase: all that steps get, and the things that the feature has named. */
export interface FeatureWorld extends Steps {
  /** Returns the node that a sentence has started under this name. */
  readonly node: (name: string) => StepNode;
  /** Returns the wallet that a sentence has named. */
  readonly wallet: (name: string) => StepWallet;
  /** The transactions that sentences have named. If your phrase has an `{alias}`, add its transaction to this map. */
  readonly transactions: Map<string, KnownTransaction>;
  /** A map in which your phrases can keep values for later sentences. The map is empty at the start of each run. */
  readonly memory: Map<string, unknown>;
}

/** The table under a sentence. It is the last argument of the phrase, as a doc string is. */
export interface FeatureTable {
  /** Returns all rows, with the header. */
  raw(): string[][];
  /** Returns the rows under the header. */
  rows(): string[][];
  /** Returns each row under the header as an object whose keys are the names of the columns. */
  hashes(): Record<string, string>[];
}

/** A phrase that changes the plan, acts on the network, or both. */
export interface PhraseDefinition {
  /** Runs before anything starts. `{node}`, `{wallet}` and `{transaction}` are passed as names, not as objects. */
  readonly plan?: (scenario: ScenarioBuilder, ...values: never[]) => unknown;
  /** Runs when the scenario reaches the sentence. */
  readonly run?: (world: FeatureWorld, ...values: never[]) => unknown;
}

/** Your own phrases, by their Cucumber expressions. A function is short for `{ run }`. */
export type Phrases = Readonly<Record<string, PhraseDefinition | NonNullable<PhraseDefinition["run"]>>>;

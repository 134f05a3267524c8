import type { BuildPart } from "../../model/node/build-parts.ts";
import type { EpochPhases } from "../../model/node/chain-definition.ts";
import { atSite } from "../../plan/call-site.ts";
import { nearestOrAll } from "../../plan/nearest.ts";
import type { JsonObject } from "../../plan/written.ts";
import type { ScenarioBuilder } from "../builder/scenario.ts";
import { UNITS_PER_LOGOS, unitOf } from "./money.ts";
import type { Sentence } from "./parse.ts";
import { type Given, wrongSentence } from "./sentence.ts";

/** A node kind, backend or part of a build that a Gherkin scenario requires. */
export type Need = "logos" | "local" | "compose" | "k8s" | BuildPart;

/** The wallets that each `logos` node has, by the suffixes of their names in feature files. */
export const NODE_WALLETS = { FUNDING: "wallet", VOUCHER_MASTER: "stakeWallet", BLEND_ZK: "blendWallet" } as const;

/** A wallet that a feature names, and the node that it belongs to. */
export type WalletRole = { readonly node: string } & (
  | { readonly account: number }
  | { readonly own: (typeof NODE_WALLETS)[keyof typeof NODE_WALLETS] }
);

/** A value, and the `file:line` of the Gherkin step that set it. */
export interface Sited<Value> {
  readonly value: Value;
  readonly at: string;
}

export interface Notes {
  readonly count: number;
  readonly value: number;
}

/** The settings for the nodes that later Gherkin steps start. */
interface StartRules {
  downloads: boolean;
  onlineSeconds: number | undefined;
  patch: Sited<JsonObject> | undefined;
  from: { readonly snapshot: string; readonly node: string } | undefined;
}

/**
 * Everything that a scenario's Gherkin steps have declared so far. Nodes and wallets are planned before any step runs,
 * so a scenario takes two passes: the first fills this `Cast`, and the second runs the steps on a `Stage`.
 */
export class Cast {
  readonly needs = new Set<Need>();
  /** The nodes in the order of their first starts, which is their order in the plan. */
  readonly nodes: string[] = [];
  /** The nodes that were started since the last stop of all nodes. */
  readonly members = new Set<string>();
  /** The number of nodes that have stake and that are Blend providers by default. */
  capacity: Sited<number> | undefined;
  providers: Sited<number> | undefined;
  /** True if a Gherkin step needs the Blend mix network even if no node is a provider. */
  usesBlend = false;
  readonly blend = { layers: 3, maxDelaySlots: 3 };
  /** The notes of each node's own wallet, if a Gherkin step has set them. */
  feeNotes: readonly number[] | undefined;
  /** True if a Gherkin step gives a node a note to lock in its declaration. */
  fundsBlendKey = false;
  phases: Partial<EpochPhases> = {};
  /** The first epoch of the last era, and that of the era before it. */
  boundary: { readonly from: number; readonly to: number } | undefined;
  slotSeconds: Sited<number> | undefined;
  k: Sited<number> | undefined;
  readonly slotCoefficient = { numerator: 1, denominator: 10 };
  /** The active slot coefficient. Set once a Gherkin step has changed its numerator or denominator. */
  f: Sited<number> | undefined;
  /** The configuration patch of each node at its first start, by the node's index. */
  readonly patches = new Map<number, Sited<JsonObject>>();
  deploymentPatch: JsonObject = {};
  hasGenesisTime = false;
  readonly accounts = new Map<number, Sited<Notes>>();
  sponsor: Sited<Notes> | undefined;
  /** True if a Gherkin step sends a transaction that belongs to no wallet. */
  hasStranger = false;
  readonly wallets = new Map<string, WalletRole>();
  /** The group that each node belongs to. A wallet's balance is read at the tip that most nodes of its group share. */
  readonly groups = new Map<string, string>();
  readonly aliases = new Set<string>();
  /** The nodes whose state each snapshot contains. */
  readonly snapshots = new Map<string, readonly string[]>();
  snapshotAtStop: string | undefined;
  readonly starts: StartRules = { downloads: false, onlineSeconds: undefined, patch: undefined, from: undefined };
  /**
   * The parts of a timed run that the feature has specified. A timed run sends load for a fixed duration instead of
   * executing steps.
   */
  readonly timedRun = new Set<"topology" | "duration" | "run">();
  /** The names under which heights, balances and blocks are recorded, each with its kind in front. */
  readonly marks = new Set<string>();
  /** The wallet for which each mining node claims its rewards. */
  readonly miners = new Map<string, string>();
  /** The settings of the nodes that claim their mined rewards by themselves. */
  readonly autoClaims = new Map<string, { readonly account: number; readonly limit: number; readonly slots: number }>();
  hasGasRecord = false;
  drainsNodes = false;

  /** True if the feature counts in LOGOS, as the node's features do since its notes are private. */
  readonly inLogos: boolean;

  readonly #scenario: ScenarioBuilder;
  #sentence: Sentence | undefined;
  #isArgumentTaken = false;

  constructor(scenario: ScenarioBuilder, inLogos: boolean) {
    this.#scenario = scenario;
    this.inLogos = inLogos;
  }

  /** Converts an amount of the feature to the chain's smallest units. */
  units(amount: number): number {
    const units = this.inLogos ? amount * UNITS_PER_LOGOS : amount;
    if (Number.isSafeInteger(units)) return units;
    throw wrongSentence(`the amount ${amount} is too large to count exactly`, "Write a smaller one.");
  }

  /** Checks that an earlier Gherkin step has recorded something under this name. Returns its key in `marks`. */
  mark(kind: string, name: string): string {
    const names = [...this.marks].flatMap((key) => (key.startsWith(`${kind} `) ? key.slice(kind.length + 1) : []));
    return `${kind} ${known(`recorded ${kind}`, name, names)}`;
  }

  /** The `file:line` of the Gherkin step that is being read. */
  get at(): string {
    return `${this.#sentence?.place.file}:${this.#sentence?.place.line}`;
  }

  /**
   * Checks the names in a Gherkin step, and calls `read`. Rejects a table or doc string that the step definition didn't
   * use.
   */
  read<T>(sentence: Sentence, given: readonly Given[], read: () => T): T {
    this.#sentence = sentence;
    this.#isArgumentTaken = false;
    if (this.inLogos && unitOf(sentence.text) === "LGO") {
      throw wrongSentence("this sentence counts in LGO, but others of the file in LOGOS", "Use one unit in a file.");
    }
    for (const { type, value } of given) this.#check(type, String(value));
    const result = read();
    if (this.#isArgumentTaken || (!sentence.table && sentence.docString === undefined)) return result;
    throw wrongSentence(`this phrase takes no ${sentence.table ? "table" : "doc string"}`, "Remove it.");
  }

  #check(type: string, name: string): void {
    if (type === "node") this.node(name);
    else if (type === "wallet" || (type === "recipient" && !isKey(name))) this.wallet(name);
    else if (type === "transaction") known("transaction", name, [...this.aliases]);
    else if (type === "alias") this.aliases.add(name);
  }

  /** Calls the scenario builder, and attributes any problem to the line of the current Gherkin step. */
  build(call: (scenario: ScenarioBuilder) => unknown): void {
    atSite(this.at, () => call(this.#scenario));
  }

  sited<Value>(value: Value): Sited<Value> {
    return { value, at: this.at };
  }

  /** Rejects a Gherkin step that changes the genesis or the shared settings after a node has started. */
  checkUnstarted(): void {
    if (this.nodes.length === 0) return;
    throw wrongSentence(
      "this sentence defines the chain, but a node has already started",
      "Move it before the first start.",
    );
  }

  node(name: string): string {
    return known("running node", name, [...this.members]);
  }

  wallet(name: string): WalletRole {
    const role = this.wallets.get(known("wallet", name, [...this.wallets.keys()])) as WalletRole;
    if ("own" in role) this.needs.add("logos");
    return role;
  }

  /** Returns the name of a user's wallet. Rejects a node's own wallet, because only the node may choose its notes. */
  userWallet(name: string): string {
    if ("account" in this.wallet(name)) return name;
    throw wrongSentence(`${name} is a node's own wallet, but this phrase needs a user's`, "Name a wallet of a table.");
  }

  /** Returns the names of the users' wallets, sorted. */
  userWallets(least: number): readonly string[] {
    const names = [...this.wallets].flatMap(([name, role]) => ("account" in role ? [name] : [])).sort();
    if (names.length >= least) return names;
    const hint = 'Name more with "I start nodes with wallet resources:".';
    throw wrongSentence(`this phrase needs ${least} or more user wallets, but there are ${names.length}`, hint);
  }

  takeArgument(): Pick<Sentence, "table" | "docString"> {
    this.#isArgumentTaken = true;
    return { table: this.#sentence?.table, docString: this.#sentence?.docString };
  }

  /** Returns the rows of the current Gherkin step's data table. */
  table<const Column extends string>(
    columns: readonly Column[],
    unique: readonly NoInfer<Column>[] = [],
  ): readonly Readonly<Record<Column, string>>[] {
    const [header = [], ...rows] = this.takeArgument().table ?? [];
    if (header.toSorted().join("|") !== columns.toSorted().join("|") || rows.length === 0) {
      const hint = `Put | ${columns.join(" | ")} | under the sentence, and a row under that.`;
      const has = header.length === 0 ? "none" : `the columns ${header.join(", ")} and ${rows.length} rows`;
      throw wrongSentence(`this phrase needs a table, but the sentence has ${has}`, hint);
    }
    const records = rows.map((row) => Object.fromEntries(header.map((column, i) => [column, row[i]])));
    for (const column of unique) {
      const twice = records.find((row, i) => records.findIndex((other) => other[column] === row[column]) < i);
      if (twice) throw wrongSentence(`two rows have the ${column} ${twice[column]}`, "Give each row its own.");
    }
    return records as Record<Column, string>[];
  }
}

export function isKey(text: string): boolean {
  return /^[0-9a-f]{64}$/i.test(text);
}

/** Rejects a name that no earlier Gherkin step has defined. */
export function known(what: string, name: string, names: readonly string[]): string {
  if (names.includes(name)) return name;
  const hint = names.length > 0 ? nearestOrAll(name, names) : `No earlier sentence has named a ${what}.`;
  throw wrongSentence(`there is no ${what} ${JSON.stringify(name)} at this point`, hint);
}

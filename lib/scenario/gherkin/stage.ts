import { must } from "../../core/errors.ts";
import type { SeenBlock } from "../../model/feed.ts";
import type { GasPrices } from "../../model/node/node-services.ts";
import { wrongUse } from "../../workloads/steps/failure.ts";
import type { StepNode } from "../../workloads/steps/nodes/step-node.ts";
import type { Sight } from "../../workloads/steps/sight.ts";
import type { Snapshot } from "../../workloads/steps/snapshots.ts";
import type { Steps } from "../../workloads/steps/steps.ts";
import { type KnownTransaction, StepTransaction } from "../../workloads/steps/wallets/transaction.ts";
import type { Recipient, StepWallet } from "../../workloads/steps/wallets/wallet.ts";
import { type Cast, isKey } from "./cast.ts";
import { accountName, SPONSOR } from "./network.ts";
import type { FeatureWorld } from "./own-phrases.ts";
import { type Given, within } from "./sentence.ts";

/** A wallet that a feature file has named. */
export interface Holder {
  readonly name: string;
  readonly wallet: StepWallet;
  /** The node that the wallet was attached to when that node started. */
  readonly home: StepNode;
  /** True if the wallet is its node's own, which no other node knows. */
  readonly isOwn: boolean;
  /** The transactions that the wallet has signed. */
  readonly sent: KnownTransaction[];
}

/** The prices after one block, and the gas that the block used. */
export interface GasRecord {
  readonly slot: number;
  readonly execution: number;
  readonly storage: number;
  readonly gas: number;
}

/** The time that a wallet's nodes get to agree on a tip, and that a payment gets to find its notes, in seconds. */
export const READY_SECONDS = 180;

/** The state of a feature's run: its nodes and wallets by their names in the feature, and what its steps have done. */
export class Stage {
  readonly steps: Steps;
  readonly cast: Cast;
  readonly world: FeatureWorld;
  readonly transactions = new Map<string, KnownTransaction>();
  /** For each transaction that a node should refuse, the node's reason, or null if it didn't refuse. */
  readonly refusals = new Map<KnownTransaction, string | null>();
  /** For each transaction that was funded with a fee reserve, that reserve and the prices of the time. */
  readonly reserves = new Map<KnownTransaction, { readonly percent: number; readonly prices: GasPrices }>();
  readonly snapshots = new Map<string, Snapshot>();
  /** The heights and balances that Gherkin steps have recorded. */
  readonly marks = new Map<string, number>();
  /** A block that was final before the boundary of an era. */
  captured: SeenBlock | undefined;
  gasRecords: readonly GasRecord[] = [];
  readonly #sent = new Map<StepWallet, KnownTransaction[]>();

  constructor(steps: Steps, cast: Cast) {
    this.steps = steps;
    this.cast = cast;
    const named = { node: (name: string) => this.node(name), wallet: (name: string) => this.wallet(name) };
    this.world = { ...steps, ...named, transactions: this.transactions, memory: new Map() };
  }

  /** Returns the node, wallet or other value that a parameter of a Gherkin step stands for. */
  find({ type, value }: Given): unknown {
    if (type === "node") return this.node(String(value));
    if (type === "amount") return this.cast.units(Number(value));
    if (type === "wallet") return this.holder(String(value));
    return type === "transaction" ? this.transaction(String(value)) : value;
  }

  /** Keeps a value for later Gherkin steps. It is a step of its own, so that its Gherkin step doesn't look empty. */
  async record(mark: string, value: number): Promise<void> {
    await this.steps.step(`record ${value} as the ${mark}`, async () => this.marks.set(mark, value), {
      mayBeEmpty: true,
    });
  }

  node(name: string): StepNode {
    const node = this.steps.nodes[this.cast.nodes.indexOf(name)];
    if (node) return node;
    throw wrongUse(`the feature has no node ${name}`, `Its nodes are ${this.cast.nodes.join(", ")}.`);
  }

  /** Returns a node's name in the feature, with its name in the run. */
  nameOf(node: StepNode): string {
    return `${this.cast.nodes[this.steps.nodes.indexOf(node)] ?? "a node"} (${node.name})`;
  }

  /** Returns the nodes that "all nodes" means. Crashed nodes are included, so that a wait can't pass without them. */
  all(): readonly StepNode[] {
    const nodes = this.steps.nodes.filter((node) => node.shouldRun);
    if (nodes.length > 0) return nodes;
    throw wrongUse("this sentence is about the running nodes, but none runs", "Start a node first.");
  }

  wallet(name: string): StepWallet {
    return this.holder(name).wallet;
  }

  holder(name: string): Holder {
    const role = this.cast.wallets.get(name);
    if (!role) throw wrongUse(`the feature has no wallet ${name}`, "Name it in a table of wallet resources.");
    const home = this.node(role.node);
    const wallet = "own" in role ? home[role.own] : this.planned(accountName(this.cast, role.account));
    const sent = this.#sent.get(wallet) ?? [];
    this.#sent.set(wallet, sent);
    return { name, wallet, home, isOwn: "own" in role, sent };
  }

  recipient(name: string): Recipient {
    return isKey(name) && !this.cast.wallets.has(name) ? name.toLowerCase() : this.wallet(name);
  }

  /** Returns a wallet by its name in the plan. */
  planned(name: string): StepWallet {
    return must((this.steps.wallets as Record<string, StepWallet>)[name], `the wallet ${name}`);
  }

  transaction(alias: string): KnownTransaction {
    const transaction = this.transactions.get(alias);
    if (transaction) return transaction;
    throw wrongUse(`no phrase has kept the transaction ${alias}`, "Call transactions.set(alias, tx) in your phrase.");
  }

  /** Returns a transaction that a wallet has signed. Rejects one that a node built, because only its hash is known. */
  signed(transaction: KnownTransaction): StepTransaction {
    if (transaction instanceof StepTransaction) return transaction;
    throw wrongUse("a node made this transaction, so only its hash is known", "Name one that a wallet has prepared.");
  }

  /** Looks for the tip that more than half of the running nodes of a wallet's group have. */
  majority({ home }: Pick<Holder, "home">): Sight & { readonly node?: StepNode } {
    const groupOf = (node: StepNode) => this.cast.groups.get(this.cast.nodes[this.steps.nodes.indexOf(node)] ?? "");
    const group = this.all().filter((node) => node.isRunning && groupOf(node) === groupOf(home));
    const tips = [...Map.groupBy(group, (node) => node.chain().tip)].sort(([, a], [, b]) => b.length - a.length);
    const [node, ...others] = tips[0]?.[1] ?? [];
    const seen = tips.map(([tip, nodes]) => `${nodes.map((one) => this.nameOf(one)).join(", ")} at ${tip.slice(0, 8)}`);
    if (node && 2 * (others.length + 1) > group.length) return { holds: true, seen: "most nodes share a tip", node };
    return { holds: null, seen: `no tip has a majority: ${seen.join("; ") || "no node of the group runs"}` };
  }

  /** Waits until most nodes of a wallet's group share a tip, and returns one of them. */
  async bestNode(holder: Pick<Holder, "home" | "name">): Promise<StepNode> {
    let { node } = this.majority(holder);
    const look = () => {
      const sight = this.majority(holder);
      node = sight.node;
      return sight;
    };
    const condition = { subject: `most nodes of ${holder.name}`, verb: "share a tip", look };
    if (!node) await this.steps.until(condition, within(READY_SECONDS));
    return must(node, "a node of the majority");
  }

  /** Returns the funding options of the node's own tests. The amounts in those tests depend on these options. */
  async terms(holder: Holder, reservePercent = 0) {
    const sponsored = this.cast.sponsor && { feePayer: this.planned(SPONSOR) };
    const via = await this.bestNode(holder);
    return { via, fee: { reservePercent }, largestFirst: true, ...sponsored, ...within(READY_SECONDS) };
  }
}

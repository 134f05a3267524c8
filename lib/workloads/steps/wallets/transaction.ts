import type { SeenBlock } from "../../../model/feed.ts";
import type { LedgerEvent } from "../../../model/node/node-services.ts";
import { readFlag } from "../../../plan/read.ts";
import { shown } from "../../../plan/shown.ts";
import { checkKeys } from "../check.ts";
import { argument, StepFailure, wrongUse } from "../failure.ts";
import { blockReads } from "../nodes/blocks.ts";
import type { Loose } from "../nodes/bodies.ts";
import { checkBlend, servicesFor } from "../nodes/service-calls.ts";
import { nodesText, runningNode, viewOf } from "../nodes/views.ts";
import type { StepTools } from "../tools.ts";
import { HEX_32, type NodeRef, oneNode, runningNames, someNodes } from "./arguments.ts";
import { total } from "./funding.ts";
import type { Issued } from "./issued.ts";
import { ledgerOn } from "./reading.ts";
import { blocksWith, noteSent } from "./under-way.ts";

const labels = new WeakMap<KnownTransaction, string>();
const issued = new WeakMap<KnownTransaction, Issued>();

/** A transaction of which the steps know at least the hash. */
export class KnownTransaction {
  /** The transaction's hash. */
  readonly id: string;
  readonly #tools: StepTools;

  /** @internal */
  constructor(tools: StepTools, id: string, label: string) {
    this.id = id;
    this.#tools = tools;
    labels.set(this, label);
  }

  /**
   * Returns the block that contains the transaction in a node's chain. `on` chooses the node; the first running node by
   * default.
   * @example const height = tx.block({ on: node })?.height;
   */
  block(options: { readonly on?: NodeRef } = {}): SeenBlock | undefined {
    return this.#blockOn(this.#nodeOf("block", options));
  }

  /**
   * Returns true if the transaction is in a node's mempool now. `on` chooses the node; the first running node by
   * default.
   * @example const isPending = await tx.isPending();
   */
  async isPending(options: { readonly on?: NodeRef } = {}): Promise<boolean> {
    const { client } = runningNode(this.#tools, this.#nodeOf("isPending", options));
    const [status] = await client.txStatus([this.id], { signal: this.#tools.ctx.signal });
    return status?.type === "pending";
  }

  /**
   * Returns the ledger events of an included transaction from a `logos` node. `on` chooses the node; the first running
   * node by default.
   * @example const events = await tx.events();
   */
  async events(options: { readonly on?: NodeRef } = {}): Promise<readonly LedgerEvent<Loose>[]> {
    const { node, block } = this.#placeFor("events", options);
    return (await blockReads(this.#tools, node).events(block)).filter(({ tx }) => tx === this.id);
  }

  /**
   * Returns the amount that the transaction pays to a wallet or key, once it is in a `logos` node's chain.
   * @example const units = await tx.paidTo(bob);
   */
  async paidTo(to: { readonly key: string } | string, options: { readonly on?: NodeRef } = {}): Promise<number> {
    const key = typeof to === "object" ? to?.key : to;
    if (!HEX_32.test(key)) throw wrongUse(`${shown(to)} is neither a wallet nor a key`, "Write tx.paidTo(bob).");
    const { node, block } = this.#placeFor("paidTo", options);
    const outputs = await servicesFor(this.#tools, "paidTo")(node).outputs(block.id, this.id);
    return total(outputs.filter(({ pk }) => pk === key));
  }

  #placeFor(call: "events" | "paidTo", options: { readonly on?: NodeRef }) {
    servicesFor(this.#tools, call);
    const node = this.#nodeOf(call, options);
    const block = this.#blockOn(node);
    if (block) return { node, block };
    const expected = `${node} to tell the ${call === "events" ? "events" : "outputs"} of ${labels.get(this)}`;
    throw new StepFailure({ nodes: [node], expected, seen: "it is not in that node's chain" });
  }

  #nodeOf(call: string, options: { readonly on?: NodeRef }): string {
    checkKeys(call, options, ["on"]);
    return "on" in options ? oneNode(this.#tools, "on", options.on as NodeRef) : runningNames(this.#tools)[0];
  }

  #blockOn(node: string): SeenBlock | undefined {
    const view = viewOf(this.#tools, node);
    if ("tip" in view) return blocksWith(this.#tools, view.tip, [this.id]).get(this.id);
    throw new StepFailure({ nodes: [node], expected: `${node} to show its chain`, seen: view.seen });
  }
}

/** The options of `tx.submit`. */
export interface SubmitOptions {
  /** The nodes that receive the transaction; by default the node that it was prepared with. */
  readonly via?: NodeRef | readonly NodeRef[];
  /** If true, `logos` nodes send the transaction through Blend instead of adding it to their own mempools. */
  readonly blend?: boolean;
}

/** A signed transaction of a wallet. */
export class StepTransaction extends KnownTransaction {
  /** The fee that the transaction pays. */
  readonly fee: number;
  /** The minimum fee at the time when the transaction was built. */
  readonly minFee: number;
  /** The id of the channel that the transaction writes to or deposits into. */
  readonly channel: string | undefined;
  readonly #tools: StepTools;

  /** @internal */
  constructor(tools: StepTools, tx: Issued) {
    super(tools, tx.sealed.id, tx.label);
    this.fee = tx.fee;
    this.minFee = tx.minFee;
    this.channel = (tx.draft.message ?? tx.draft.deposit)?.channel;
    this.#tools = tools;
    issued.set(this, tx);
  }

  /**
   * Sends the transaction to one or more nodes. You can submit the same transaction again.
   * @example await tx.submit({ via: node });
   */
  submit(options: SubmitOptions = {}): Promise<void> {
    const tools = this.#tools;
    const tx = issued.get(this) as Issued;
    checkKeys("submit", options, ["via", "blend"]);
    const nodes = "via" in options ? someNodes(tools, "via", options.via as NodeRef) : [tx.via];
    const isBlended = argument(readFlag("blend", options.blend ?? false));
    if (isBlended) checkBlend(tools, "submit({ blend: true })");
    const title = `submit ${tx.label} ${isBlended ? "through Blend on" : "to"} ${nodesText(nodes)}`;
    return tools.step({ title, nodes }, async () => {
      await Promise.all(nodes.map((node) => submit(tools, tx, node, isBlended)));
    });
  }

  /**
   * Sends the transaction to one node, and returns the node's reason for refusing it, or null if it is accepted.
   * @example const refusal = await tx.trySubmit();
   */
  trySubmit(options: { readonly via?: NodeRef } = {}): Promise<string | null> {
    const tools = this.#tools;
    const tx = issued.get(this) as Issued;
    checkKeys("trySubmit", options, ["via"]);
    const node = "via" in options ? oneNode(tools, "via", options.via as NodeRef) : tx.via;
    return tools.step({ title: `try to submit ${tx.label} to ${node}`, nodes: [node] }, () => offer(tools, tx, node));
  }

  /**
   * Returns the transaction's minimum fee at the current prices of a node, by default the node that the transaction was
   * prepared with.
   * @example const fee = await tx.minFeeNow();
   */
  async minFeeNow(options: { readonly on?: NodeRef } = {}): Promise<number> {
    const tools = this.#tools;
    const { draft, via } = issued.get(this) as Issued;
    checkKeys("minFeeNow", options, ["on"]);
    const node = "on" in options ? oneNode(tools, "on", options.on as NodeRef) : via;
    return (await ledgerOn(tools, node).prices(tools.ctx.signal))(draft).least;
  }
}

/** The facts that waits know about a transaction. */
export interface Watched {
  readonly id: string;
  readonly label: string;
  /** Absent if the steps have only its hash. */
  readonly issued: Issued | undefined;
}

export function watchedOf(transaction: KnownTransaction): Watched {
  return { id: transaction.id, label: labels.get(transaction) as string, issued: issued.get(transaction) };
}

/**
 * Returns true if all nodes that were running when a transaction was sent have restarted since. Returns false if it was
 * never sent.
 */
export function hasOutlivedNodes({ ctx: { cluster } }: StepTools, { sentDuring }: Issued): boolean {
  const isRestarted = ([name, start]: readonly [string, number]) => {
    const node = cluster.node(name);
    return node.state === "running" && node.start !== start;
  };
  return sentDuring !== undefined && [...sentDuring].every(isRestarted);
}

/** Sends a transaction once. Returns the node's reason if it refuses it. */
export async function offer(tools: StepTools, tx: Issued, node: string, isBlended = false): Promise<string | null> {
  const { cluster, signal } = tools.ctx;
  const reason = isBlended
    ? await servicesFor(tools, "submit")(node).disperse(tx.sealed)
    : await ledgerOn(tools, node).submit(tx.sealed, signal);
  if (reason === null) noteSent(tools, tx);
  if (reason === null && isBlended) tx.wasBlended = true;
  if (reason === null) tx.sentDuring = new Map(cluster.running().map(({ planned, start }) => [planned.name, start]));
  else tx.wasRefused = true;
  return reason;
}

/** A node has refused a transaction. */
export class Refused extends StepFailure {}

/** @throws Refused */
export async function submit(tools: StepTools, tx: Issued, node: string, isBlended = false): Promise<void> {
  const reason = await offer(tools, tx, node, isBlended);
  if (reason === null) return;
  throw new Refused({ nodes: [node], expected: `${node} to accept ${tx.label}`, seen: `it refused: ${reason}` });
}

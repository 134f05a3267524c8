import type { SeenBlock } from "../../model/feed.ts";
import type { SealedTx } from "../../model/ledger.ts";
import { checkKeys } from "../check.ts";
import { StepFailure } from "../failure.ts";
import { nodesText, viewOf } from "../nodes/views.ts";
import type { StepTools } from "../tools.ts";
import { type NodeRef, oneNode, runningNames, someNodes } from "./arguments.ts";
import type { Funded } from "./funding.ts";
import { blocksWith, ledgerOn } from "./reading.ts";

/** A signed transaction, and what the steps have done with it. */
export interface Issued extends Funded {
  readonly sealed: SealedTx;
  /** Words such as `alice's payment of 10 units to bob`. */
  readonly label: string;
  /** The node whose chain it was built on. */
  readonly via: string;
  /** Set once a node has accepted it: the start that each running node was in then. */
  sentDuring?: ReadonlyMap<string, number>;
  /** True if a node has refused it. */
  wasRefused?: boolean;
}

const issued = new WeakMap<StepTransaction, Issued>();

/** A signed transaction of a wallet. */
export class StepTransaction {
  /** The hash by which nodes and blocks know it. */
  readonly id: string;
  /** The units that it pays as its fee. */
  readonly fee: number;
  /** The least fee that the chain asked for when it was built. */
  readonly minFee: number;
  /** The id of the channel that it writes to or deposits in. */
  readonly channel: string | undefined;
  readonly #tools: StepTools;

  /** @internal */
  constructor(tools: StepTools, tx: Issued) {
    this.id = tx.sealed.id;
    this.fee = tx.fee;
    this.minFee = tx.minFee;
    this.channel = (tx.draft.message ?? tx.draft.deposit)?.channel;
    this.#tools = tools;
    issued.set(this, tx);
  }

  /** Sends it to a node, or to each of several; by default to the one that it was built on. It can be sent again. */
  submit(options: { readonly via?: NodeRef | readonly NodeRef[] } = {}): Promise<void> {
    const tools = this.#tools;
    const tx = issuedOf(this);
    checkKeys("submit", options, ["via"]);
    const nodes = "via" in options ? someNodes(tools, "via", options.via as NodeRef) : [tx.via];
    return tools.step({ title: `submit ${tx.label} to ${nodesText(nodes)}`, nodes }, async () => {
      await Promise.all(nodes.map((node) => submit(tools, tx, node)));
    });
  }

  /** Returns the block that has it in a node's chain, by default the first running node's. */
  block(options: { readonly on?: NodeRef } = {}): SeenBlock | undefined {
    const tools = this.#tools;
    checkKeys("block", options, ["on"]);
    const node = "on" in options ? oneNode(tools, "on", options.on as NodeRef) : runningNames(tools)[0];
    const view = viewOf(tools, node);
    if ("tip" in view) return blocksWith(tools, view.tip, [this.id]).get(this.id);
    throw new StepFailure({ nodes: [node], expected: `${node} to show its chain`, seen: view.seen });
  }
}

export function issuedOf(transaction: StepTransaction): Issued {
  return issued.get(transaction) as Issued;
}

/** Returns true if a transaction was sent, and every node that ran then has started again since. */
export function hasOutlivedNodes({ ctx: { cluster } }: StepTools, { sentDuring }: Issued): boolean {
  const isRestarted = ([name, start]: readonly [string, number]) => {
    const node = cluster.node(name);
    return node.state === "running" && node.start !== start;
  };
  return sentDuring !== undefined && [...sentDuring].every(isRestarted);
}

/** Sends a transaction once. Returns the node's reason if it refuses it. */
export async function offer(tools: StepTools, tx: Issued, node: string): Promise<string | null> {
  const { cluster, signal } = tools.ctx;
  const reason = await ledgerOn(tools, node).submit(tx.sealed, signal);
  if (reason === null) tx.sentDuring = new Map(cluster.running().map(({ planned, start }) => [planned.name, start]));
  else tx.wasRefused = true;
  return reason;
}

/** @throws StepFailure if the node refuses the transaction */
export async function submit(tools: StepTools, tx: Issued, node: string): Promise<void> {
  const reason = await offer(tools, tx, node);
  if (reason === null) return;
  throw new StepFailure({ nodes: [node], expected: `${node} to accept ${tx.label}`, seen: `it refused: ${reason}` });
}

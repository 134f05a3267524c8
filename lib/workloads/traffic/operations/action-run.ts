import { CodedError } from "../../../core/errors.ts";
import type { Random } from "../../../core/random.ts";
import { sumBy } from "../../../core/statistics/sum.ts";
import type { Outcome } from "../../../model/actions.ts";
import type { RunningNode } from "../../../model/backend/cluster.ts";
import { type Signer, signerOf } from "../../../model/chain/keys.ts";
import { type NotePublicKey, type TxHash, ZERO_ID } from "../../../model/chain/types.ts";
import type { EventData } from "../../../model/events/events.ts";
import type { NodeView } from "../../../model/feed.ts";
import type { Output, OwnedNote } from "../../../model/node/ledger.ts";
import type { Act, BuiltTx, ChainLimits, ChainOperations, OperationsClient } from "../../../model/operations.ts";
import type { RunContext } from "../../../model/run-context.ts";
import { drawSize, unknownId } from "../draws.ts";
import { type Outbox, offer, type Posted } from "./outbox.ts";
import { ACT_NAMES } from "./plainest.ts";

/** One of the workload's wallets. It keeps its money in one note, which each of its transactions spends and renews. */
export interface OwnWallet {
  readonly key: NotePublicKey;
  readonly outbox: Outbox;
  /** The wallet's note; undefined until a node has listed it. */
  note?: OwnedNote | undefined;
  /** The transaction that made that note, if the wallet has sent it. */
  last?: TxHash | undefined;
  /** Set once the wallet has declared a provider, which a key can do only once. */
  hasDeclared?: true;
  /** Set if a probe or an invalid transaction may have spent the wallet's note. The wallet is then no longer used. */
  isSpoilt?: boolean;
}

/**
 * The states that an operation's inputs (notes or a channel) can be in when the operation uses them. `restarted` means
 * that the operation's node has restarted since the inputs were created.
 */
export const AGES = ["pending", "included", "final", "restarted"] as const;
export type Age = (typeof AGES)[number];

/** Thrown to end an operation that can't go on. The transactions that it has sent are still judged. */
export class Abandoned extends Error {
  readonly outcome: Outcome;

  constructor(why: string, outcome: Outcome = "unknown") {
    super(why);
    this.outcome = outcome;
  }
}

/** The content of a transaction, apart from the transfer that pays its fee. */
export interface Order {
  readonly acts?: readonly Act[];
  readonly inputs?: readonly OwnedNote[];
  readonly outputs?: readonly Output[];
}

/** A burst has this many requests in flight at once. */
const AT_ONCE = 16;

type Made = Omit<EventData<"operation.made">, "n" | "tx">;

/** The context in which one operation runs: a wallet, a node, and its own random stream. */
export class ActionRun {
  readonly ctx: RunContext;
  readonly chain: ChainOperations;
  /** The limits of the chain, with the workload's own limit on valid messages. */
  readonly limits: ChainLimits;
  readonly wallet: OwnWallet;
  /** The keys of the workload's other wallets. */
  readonly others: readonly NotePublicKey[];
  /** The node and its client. Both are replaced after the operation has waited for the node's restart. */
  node: RunningNode;
  client: OperationsClient;
  /** Returns false for a type of operation that this build didn't accept even in its simplest form. */
  readonly canSend: (type: Act["type"] | "fund") => boolean;
  readonly random: Random;
  readonly n: number;
  readonly #isPlain: boolean;
  #age: Age | undefined;
  #hasSent = false;
  #prices: Promise<(acts: readonly Act[]) => number> | undefined;

  /**
   * If the action has no seed, the operation takes the simplest option wherever it would otherwise choose at random.
   */
  constructor(
    n: number,
    { seed, age }: { readonly seed?: number | undefined; readonly age?: Age | undefined },
    given: Pick<ActionRun, "ctx" | "chain" | "limits" | "wallet" | "others" | "node" | "canSend">,
  ) {
    this.n = n;
    this.#age = age;
    this.ctx = given.ctx;
    this.chain = given.chain;
    this.limits = given.limits;
    this.wallet = given.wallet;
    this.others = given.others;
    this.node = given.node;
    this.canSend = given.canSend;
    this.client = given.chain.at(given.node);
    this.random = given.ctx.random(`operation ${seed ?? "plain"}`);
    this.#isPlain = seed === undefined;
  }

  /** The note with the wallet's money. */
  get note(): OwnedNote {
    if (this.wallet.note) return this.wallet.note;
    throw new Abandoned("the wallet has no note");
  }

  /** Draws a size that the action leaves unspecified. Without a seed, it returns the minimum. */
  size(least: number, most: number): number {
    return this.#isPlain ? least : drawSize(this.random, least, most);
  }

  /** Returns true half of the time, and never for an action without a seed. */
  perhaps(): boolean {
    return !this.#isPlain && this.random.int(0, 1) === 0;
  }

  unknownId(): string {
    return unknownId(this.random);
  }

  newSigner(): Signer {
    return signerOf(this.random.bytes(32));
  }

  /** Returns the first message of a new channel. */
  opening(bytes: number, signer = this.newSigner()): Extract<Act, { type: "message" }> {
    const pattern = this.random.bytes(32);
    const inscription = new Uint8Array(bytes).map((_, index) => pattern[index % 32] ?? 0);
    // Include the note's id to keep the channel unique, because a run from a snapshot repeats the same seed.
    const channel = this.unknownId().slice(0, 32) + this.note.id.slice(0, 32);
    return { type: "message", channel, parent: ZERO_ID, inscription, signer };
  }

  async fee(acts: readonly Act[]): Promise<number> {
    return (await (this.#prices ??= this.client.prices(this.ctx.signal)))(acts);
  }

  /** Appends the transfer that pays the fee. The change is that transfer's last output. */
  async paid({ acts = [], inputs = [], outputs = [] }: Order, from = this.note, changeTo = from.pk): Promise<Act[]> {
    const withChange = (value: number): Act[] => [
      ...acts,
      { type: "transfer", inputs: [from, ...inputs], outputs: [...outputs, { value, pk: changeTo }] },
    ];
    const change = sumOf([from, ...inputs]) - sumOf(outputs) - (await this.fee(withChange(1)));
    if (change < 1) throw new Abandoned("the wallet has run out of money");
    return withChange(change);
  }

  async build(acts: readonly Act[]): Promise<BuiltTx> {
    const untested = acts.find(({ type }) => !this.canSend(type));
    if (untested) {
      throw new Abandoned(
        `this build doesn't take ${ACT_NAMES[untested.type]}`,
        this.#hasSent ? "unknown" : "not-started",
      );
    }
    const tx = await this.client.build(acts, this.ctx.signal);
    if (tx.proofs) this.ctx.events.emit("operation.proved", { node: this.node.planned.name, proofs: tx.proofs });
    return tx;
  }

  record(tx: string, made: Made): void {
    this.#hasSent = true;
    this.ctx.events.emit("operation.made", { n: this.n, tx, ...made });
  }

  /**
   * Sends a valid transaction, paid by the wallet.
   * @param what text that completes "the transaction with ..."
   */
  async send(what: string, order: Order, more: Pick<Made, "twinOf"> = {}): Promise<Posted> {
    const tx = await this.build(await this.paid(order));
    return await this.post(what, tx, tx.noteOf(order.acts?.length ?? 0, order.outputs?.length ?? 0), more);
  }

  /**
   * Submits a valid transaction, and tracks it until it is final.
   * @param change the note that becomes the wallet's note
   */
  async post(what: string, tx: BuiltTx, change?: OwnedNote, more: Pick<Made, "twinOf"> = {}): Promise<Posted> {
    const { wallet } = this;
    const { note, last } = wallet;
    // Track the transaction before sending it, because the node may receive it even if the workload is stopped during
    // the request.
    const posted = this.track(what, tx, change, more);
    const answer = await this.offer(posted, this.node);
    if (answer === "accepted") return posted;
    if (answer === "refused" || answer === "unread") {
      wallet.outbox.remove(posted);
      [wallet.note, wallet.last] = [note, last];
    }
    throw new Abandoned(`${posted.node} didn't accept a transaction`, answer === "none" ? "unknown" : "refused");
  }

  /** Records a valid transaction. The wallet resends it whenever it has been missing from the chain for too long. */
  track(what: string, tx: BuiltTx, change?: OwnedNote, more: Pick<Made, "twinOf" | "isEarly"> = {}): Posted {
    const { wallet } = this;
    const posted = { tx, node: this.node.planned.name, takers: new Set<string>() };
    this.record(tx.id, { role: "valid", what, ...(change && wallet.last && { after: wallet.last }), ...more });
    wallet.outbox.add([posted]);
    if (change) [wallet.note, wallet.last] = [change, tx.id];
    return posted;
  }

  /** Submits independent transactions in batches. A failure ends the operation once its batch is answered. */
  async postAll(what: string, txs: readonly BuiltTx[]): Promise<void> {
    for (let from = 0; from < txs.length; from += AT_ONCE) {
      const results = await Promise.allSettled(txs.slice(from, from + AT_ONCE).map((tx) => this.post(what, tx)));
      for (const result of results) if (result.status === "rejected") throw result.reason;
    }
  }

  offer(posted: Posted, node: RunningNode): ReturnType<typeof offer> {
    return offer(this.ctx, this.chain, posted, node);
  }

  /**
   * Waits until the chain has all transactions that the wallet has sent. There is no timeout, because the signal aborts
   * when the run's duration is over.
   */
  async included(): Promise<void> {
    const { ctx } = this;
    while (this.wallet.outbox.missing(ctx).length > 0) await ctx.clock.sleep(ctx.plan.consensus.slotMs / 2, ctx.signal);
  }

  /** Returns true if the chain of the operation's own node has a transaction. */
  isAtNode({ id }: BuiltTx): boolean {
    const { feed } = this.ctx;
    const tip = feed.views().find(({ node }) => node === this.node.planned.name)?.tip;
    let block = tip === undefined || feed.txDepth(id) === undefined ? undefined : feed.block(tip);
    while (block && !block.txs.includes(id)) block = feed.block(block.parent);
    return block !== undefined;
  }

  /**
   * Waits until the operation's inputs are in the state that its `age` option names, such as final. Without `age`, it
   * decides at random whether to wait for their inclusion.
   */
  async perhapsIncluded(): Promise<void> {
    if (this.#age) await this.aged();
    else if (this.perhaps()) await this.included();
  }

  /**
   * Waits until the wallet's transactions are in the state that the operation's `age` option names, such as included or
   * final. There is no timeout, because the signal aborts when the run's duration is over.
   */
  async aged(): Promise<void> {
    const age = this.#age;
    if (age === undefined || age === "pending") return;
    // Later waits of this operation need only inclusion. If they also waited for a restart of the node, that restart
    // might never come.
    this.#age = "included";
    await this.reach(age);
  }

  /** Waits until the wallet's transactions are in this state. */
  async reach(age: Exclude<Age, "pending">): Promise<void> {
    await this.included();
    if (age === "included") return;
    const { feed } = this.ctx;
    const { height } = feed.head();
    const leastStart = age === "restarted" ? this.node.start + 1 : 0;
    await this.until(({ start, lib, tip }) => {
      const block = age === "final" ? lib : tip;
      return start >= leastStart && feed.isCanonical(block) && (feed.block(block)?.height ?? 0) >= height;
    });
  }

  /**
   * Waits until `look` returns a result for the operation's node. If the node restarts meanwhile, the operation goes on
   * with the node's new client and prices. There is no timeout, because the signal aborts when the run's duration is
   * over.
   */
  async until<T>(look: (view: NodeView) => Promise<T | false> | T | false): Promise<T> {
    const { clock, cluster, feed, plan, signal } = this.ctx;
    const { name } = this.node.planned;
    for (; ; await clock.sleep(plan.consensus.slotMs / 2, signal)) {
      const node = cluster.node(name);
      const view = feed.views().find((one) => one.node === name && one.silence === undefined);
      if (node.state !== "running" || view?.start !== node.start) continue;
      [this.node, this.client, this.#prices] = [node, this.chain.at(node), undefined];
      try {
        const found = await look(view);
        if (found !== false) return found;
      } catch (thrown) {
        // A fault can hit the node during a request. Other checks judge a node that doesn't answer.
        if (signal.aborted || !(thrown instanceof CodedError)) throw thrown;
      }
    }
  }
}

export function sumOf(notes: readonly Output[]): number {
  return sumBy(notes, ({ value }) => value);
}

export function times<T>(count: number, make: (index: number) => T): T[] {
  return Array.from({ length: count }, (_, index) => make(index));
}

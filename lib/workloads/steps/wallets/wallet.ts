import { type Duration, formatDuration } from "../../../core/duration.ts";
import type { OwnedNote } from "../../../model/node/ledger.ts";
import { readDuration, readFlag } from "../../../plan/read.ts";
import { shown } from "../../../plan/shown.ts";
import { checkKeys } from "../check.ts";
import { timeForBlocks } from "../deadline.ts";
import { argument, strictMethods, wrongUse } from "../failure.ts";
import type { StepTools } from "../tools.ts";
import { HEX_32, NEEDS_LOGOS, type NodeRef, oneNode, readFee, runningNames } from "./arguments.ts";
import { asLast, asList, issueBatch, type StepTransactions } from "./batch.ts";
import { claimsOf } from "./claims.ts";
import { type Fee, total } from "./funding.ts";
import { type Account, DEFECTS, issue, type Purpose, type Request } from "./issue.ts";
import { notesOn, patiently, walletChain } from "./reading.ts";
import type { StepTransaction } from "./transaction.ts";
import { type Content, chainFor, deposit, inscription, join, manyPayments, payment, split, sweep } from "./verbs.ts";

/** A note of a wallet. Its value is in the chain's smallest units. */
export interface WalletNote {
  /** The note's id, in hex. */
  readonly id: string;
  /** Its amount. */
  readonly value: number;
}

/** A wallet, or any public key as 64 hex digits. */
export type Recipient = StepWallet | string;

/** The options of every transaction that a wallet makes. */
export interface TransactionOptions {
  /** The node that receives the transaction, and whose chain supplies its notes; by default the first running node. */
  readonly via?: NodeRef;
  /** The wallet that pays the fee instead of the sender. */
  readonly feePayer?: StepWallet;
  /** The fee to pay. The default fee is still enough if the next epoch raises the prices. */
  readonly fee?: Fee;
  /** Spends exactly these notes of the sender, even if another transaction spends them too. */
  readonly spend?: readonly WalletNote[];
  /** Spends the largest free notes first, instead of the smallest one that is enough. */
  readonly largestFirst?: boolean;
  /** How long to wait for notes that no pending transaction spends. The default suffices for a healthy network. */
  readonly within?: Duration;
}

export interface PaymentOptions extends TransactionOptions {
  /** Makes a payment that no chain may include. */
  readonly invalid?: (typeof DEFECTS)[number];
}

export interface ManyOptions extends Pick<TransactionOptions, "via" | "fee" | "within"> {
  /** Lets each payment spend the change of the one before. By default, each spends a note of its own. */
  readonly chained?: boolean;
}

/** The options of `inscribe` and `deposit`. */
export interface ChannelOptions extends TransactionOptions {
  /** The channel, as a name of your choice or an id of 64 hex digits; by default the wallet's name. */
  readonly channel?: string;
}

/** The options of `notes` and `balance`. */
export interface NotesOptions {
  /** The node to ask; by default the first one that runs. */
  readonly on?: NodeRef;
  /** Selects only the notes that a pending transaction of your steps spends (true), or only the others (false). */
  readonly promised?: boolean;
}

type Payments = readonly { readonly to: Recipient; readonly amount: number }[];

/** Makes the transactions of one wallet. Each call is a step, which waits until the wallet has free notes for it. */
export class Spender {
  readonly #tools: StepTools;
  readonly #account: () => Account;
  readonly #isSent: boolean;

  /** @internal */
  constructor(tools: StepTools, account: () => Account, isSent: boolean) {
    this.#tools = tools;
    this.#account = account;
    this.#isSent = isSent;
  }

  /**
   * Pays an amount, which arrives as one note.
   * @example const tx = await wallet.pay(bob, 1_000);
   */
  pay(to: Recipient, amount: number, options?: PaymentOptions): Promise<StepTransaction>;
  /** With a list of payments, pays several amounts in one transaction. */
  pay(payments: Payments, options?: PaymentOptions): Promise<StepTransaction>;
  pay(to: Recipient | Payments, second?: number | PaymentOptions, third?: PaymentOptions): Promise<StepTransaction> {
    const [list, options] = Array.isArray(to) ? [to as Payments, second] : [[{ to, amount: second }], third];
    const payments = list.map((one) => {
      checkKeys("a payment", one, ["to", "amount"]);
      return { to: recipientOf(one.to), amount: one.amount };
    });
    return this.#issue("pay", payment(payments), options as PaymentOptions | undefined, ["invalid"]);
  }

  /**
   * Pays an amount `count` times, each in a transaction of its own, as one step.
   * @example const payments = await wallet.payMany(5, bob, 1_000, { chained: true });
   */
  payMany(count: number, to: Recipient, amount: number, options: ManyOptions = {}): Promise<StepTransactions> {
    checkKeys("payMany", options, ["via", "fee", "within", "chained"]);
    const { chained: isChained = false, ...others } = options;
    if (typeof isChained !== "boolean") {
      throw wrongUse(`chained needs true or false, not ${shown(isChained)}`, "Write { chained: true }.");
    }
    const purpose = manyPayments(count, recipientOf(to), amount, isChained);
    const parts = purpose.outputs.map((output) => [output]);
    return issueBatch(this.#tools, this.#request("payMany", purpose, others), { parts, isChained }, asList);
  }

  /**
   * Splits the wallet's money into `count` notes of the given value. A split into more than 254 notes takes several
   * chained transactions. Such a split returns its last transaction, whose `fee` and `submit` cover all transactions of
   * the split.
   * @example await wallet.split(10, 5_000);
   */
  split(count: number, value: number, options?: TransactionOptions): Promise<StepTransaction> {
    const request = this.#request("split", split(this.#account(), count, value), options);
    const { maxOutputs } = walletChain(this.#tools);
    const batch = chainFor(request, maxOutputs);
    if (batch.parts.length === 1) return issue(this.#tools, request);
    if (!request.payer) return issueBatch(this.#tools, request, batch, asLast);
    throw wrongUse(
      "a split that takes several transactions can't have a feePayer",
      `Split at most ${maxOutputs - 1} notes at once.`,
    );
  }

  /**
   * Merges all notes of the wallet, or the notes in the option `spend`, into one note.
   * @example await wallet.join();
   */
  join(options?: TransactionOptions): Promise<StepTransaction> {
    return this.#issue("join", join(this.#account()), options);
  }

  /**
   * Pays all notes of the wallet, or the notes in the option `spend`, to the recipient as one note.
   * @example await wallet.sweep(bob);
   */
  sweep(to: Recipient, options?: TransactionOptions): Promise<StepTransaction> {
    return this.#issue("sweep", sweep(recipientOf(to)), options);
  }

  /**
   * Writes a message to a channel. The first message opens the channel.
   * @example await wallet.inscribe("hello", { channel: "news" });
   */
  inscribe(content: Content, options?: ChannelOptions): Promise<StepTransaction> {
    const purpose = inscription(this.#tools, content, options?.channel ?? this.#account().name);
    return this.#issue("inscribe", purpose, options, ["channel"]);
  }

  /**
   * Moves a note of exactly this value into an open channel. Only `logos` nodes support deposits.
   * @example await wallet.deposit(5_000, { channel: "news" });
   */
  deposit(value: number, options?: ChannelOptions): Promise<StepTransaction> {
    const purpose = deposit(this.#tools, value, options?.channel ?? this.#account().name);
    return this.#issue("deposit", purpose, options, ["channel"]);
  }

  #issue(call: string, purpose: Purpose, options?: PaymentOptions, own?: readonly string[]) {
    return issue(this.#tools, this.#request(call, purpose, options, own));
  }

  #request(call: string, purpose: Purpose, options: PaymentOptions = {}, own: readonly string[] = []): Request {
    const tools = this.#tools;
    checkKeys(call, options, ["via", "feePayer", "fee", "spend", "largestFirst", "within", ...own]);
    const { invalid, spend, within } = options;
    const sender = this.#account();
    const payer = "feePayer" in options ? payerOf(sender, options.feePayer) : undefined;
    if (invalid !== undefined && !DEFECTS.includes(invalid)) {
      throw wrongUse(`invalid: there is no defect ${shown(invalid)}`, `Write "${DEFECTS.join('" or "')}".`);
    }
    const usual = sender.keeper ?? payer?.keeper ?? runningNames(tools)[0];
    return {
      ...purpose,
      sender,
      payer,
      via: "via" in options ? oneNode(tools, "via", options.via as NodeRef) : usual,
      fee: readFee(tools, options.fee),
      inputs: spend === undefined ? undefined : inputsOf(sender, spend),
      largestFirst: argument(readFlag("largestFirst", options.largestFirst ?? false)),
      defect: invalid,
      withinMs: within === undefined ? undefined : argument(readDuration("within", within)),
      isSent: this.#isSent,
    };
  }
}

const accounts = new WeakMap<object, () => Account>();

/** A wallet of the steps. Its transactions are submitted at once, and its notes are read from a node's chain. */
export class StepWallet extends Spender {
  /** The wallet's name in messages and reports. */
  readonly name: string;
  /** Has the wallet's methods such as `pay`, in versions that build a transaction without submitting it. */
  readonly prepare: Spender;
  readonly #tools: StepTools;

  /** @internal */
  constructor(tools: StepTools, name: string, keyOf: () => string, keeper?: string) {
    let made: Account | undefined;
    // Deriving a key takes time, and most steps never use a node's wallet, so derive it on first use.
    const account = () => (made ??= { name, key: keyOf(), keeper });
    super(tools, account, true);
    this.name = name;
    this.prepare = new Spender(tools, account, false);
    this.#tools = tools;
    accounts.set(this, account);
  }

  /** The public key that owns the wallet's notes. */
  get key(): string {
    return accountOf(this).key;
  }

  /**
   * Returns the wallet's notes at a node's tip, smallest first.
   * @example const notes = await wallet.notes({ on: node });
   */
  async notes(options: NotesOptions = {}): Promise<readonly WalletNote[]> {
    const tools = this.#tools;
    checkKeys("reading a wallet", options, ["on", "promised"]);
    const { key, keeper, name } = accountOf(this);
    const node = "on" in options ? oneNode(tools, "on", options.on as NodeRef) : (keeper ?? runningNames(tools)[0]);
    checkKnownOn(accountOf(this), [node]);
    const withinMs = timeForBlocks(tools, [node], 0);
    const expected = `${node} to list the notes of ${name} within ${formatDuration(withinMs)}`;
    const notes = await patiently(tools, { node, expected, withinMs }, () => notesOn(tools, node, key));
    const promised = options.promised === undefined ? undefined : argument(readFlag("promised", options.promised));
    const counts = ({ id }: OwnedNote) => promised === undefined || promised === !!claimsOf(tools).holderOf(id);
    return notes.filter(counts).map(({ id, value }) => ({ id, value }));
  }

  /**
   * Returns the sum of the wallet's notes at a node's tip.
   * @example const units = await wallet.balance();
   */
  async balance(options: NotesOptions = {}): Promise<number> {
    return total(await this.notes(options));
  }
}

export function accountOf(wallet: StepWallet): Account {
  return (accounts.get(wallet) as () => Account)();
}

/**
 * Throws if the node doesn't track this wallet's notes. The node would report such a wallet as empty, which would be
 * misleading.
 */
export function checkKnownOn({ name, keeper }: Account, nodes: readonly string[]): void {
  const other = nodes.find((node) => keeper !== undefined && node !== keeper);
  if (other !== undefined)
    throw wrongUse(`${other} doesn't know the notes of ${name}`, `Ask ${keeper}, or leave out on.`);
}

/** Returns the wallets that the plan names. Copies of a wallet come as a list. */
export function namedWallets(tools: StepTools): Readonly<Record<string, StepWallet | readonly StepWallet[]>> {
  const { named = [] } = tools.ctx.plan.wallets;
  const open = (name: string) => new StepWallet(tools, name, () => walletChain(tools).keyOf(name));
  return Object.fromEntries(
    [...Map.groupBy(named, ({ name, copyOf }) => copyOf ?? name)].map(([name, copies]) => [
      name,
      copies[0]?.copyOf === undefined ? open(name) : copies.map((copy) => open(copy.name)),
    ]),
  );
}

const NODE_WALLETS = { fees: "wallet", stake: "stakeWallet", blend: "blendWallet" } as const;

/** Returns the wallet of one of a node's own keys. */
export function nodeWallet(tools: StepTools, node: string, role: keyof typeof NODE_WALLETS): StepWallet {
  const name = `${node}.${NODE_WALLETS[role]}`;
  let isUsed = false;
  const keyOf = () => {
    const fees = walletChain(tools).feeKeyOf?.(node);
    if (fees === undefined) {
      throw wrongUse(`${node} has no wallet of its own, because embedded nodes pay no fees`, NEEDS_LOGOS);
    }
    const key = role === "fees" ? fees : tools.bound.identityOf?.(node).keys[role];
    if (key === undefined) {
      throw wrongUse(`this run doesn't know the key of ${name}`, "Run the scenario on a network of its own.");
    }
    if (role === "stake" && !isUsed) tools.ctx.events.emit("stake.used", { node });
    isUsed = true;
    return key;
  };
  return new StepWallet(tools, name, keyOf, node);
}

export function recipientOf(to: unknown): Account {
  if (to instanceof StepWallet) return accountOf(to);
  if (typeof to === "string" && HEX_32.test(to)) return { name: `the key ${to.slice(0, 8)}`, key: to };
  const hint = "Pass a wallet that the scenario names with .wallet(...), or a public key of 64 hex digits.";
  throw wrongUse(`${shown(to)} is neither a wallet nor a key`, hint);
}

function payerOf(sender: Account, wallet: unknown): Account | undefined {
  if (!(wallet instanceof StepWallet)) {
    throw wrongUse(
      `feePayer: ${shown(wallet)} is not a wallet`,
      "Pass a wallet that the scenario names with .wallet(...).",
    );
  }
  const payer = accountOf(wallet);
  if (payer.key === sender.key) return undefined;
  if (payer.keeper === undefined || sender.keeper === undefined) return payer;
  throw wrongUse(`no node has the keys of both ${sender.name} and ${payer.name}`, "Let a named wallet pay the fee.");
}

function inputsOf({ key }: Account, notes: readonly WalletNote[]): readonly OwnedNote[] {
  const isNote = (note: WalletNote) => HEX_32.test(note?.id) && Number.isSafeInteger(note.value) && note.value > 0;
  if (Array.isArray(notes) && notes.length > 0 && notes.every(isNote)) {
    return notes.map(({ id, value }) => ({ id, value, pk: key }));
  }
  throw wrongUse(`spend needs a list of notes, not ${shown(notes)}`, "Pass at least one note of await wallet.notes().");
}

for (const { prototype } of [Spender, StepWallet]) strictMethods(prototype);

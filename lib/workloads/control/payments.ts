/** The control API calls that send a payment, and that undo a payment by forcing a reorganisation of the chain. */

import { getOrMake } from "../../core/get-or-make.ts";
import { Turns } from "../../core/turns.ts";
import type { BodyOf } from "../../model/control-calls.ts";
import { counted, few } from "../../model/evidence/text.ts";
import { linkFaultsOf } from "../faults/run/links.ts";
import { finalHeight, runningNode, viewOf } from "../steps/nodes/views.ts";
import type { StepTools } from "../steps/tools.ts";
import { amountOf, HEX_32, type NodeRef } from "../steps/wallets/arguments.ts";
import { claimsOf } from "../steps/wallets/claims.ts";
import { total } from "../steps/wallets/funding.ts";
import { blocksToInclude } from "../steps/wallets/reading.ts";
import { type StepTransaction, watchedOf } from "../steps/wallets/transaction.ts";
import { blocksWith } from "../steps/wallets/under-way.ts";
import { namedWallets, type StepWallet } from "../steps/wallets/wallet.ts";
import type { Links } from "./links.ts";
import { checkKnown, type Members, refusal } from "./members.ts";
import type { Processes } from "./processes.ts";
import type { Sides } from "./sides.ts";
import type { Skipping } from "./skipping.ts";
import { nameOf, type Waits } from "./waits.ts";

/** The branch that replaces a payment gets this many blocks ahead, so that the old branch can't overtake it. */
const LEAD_BLOCKS = 5;
const REVERSIBLE = "Make the payment with reversible, so that only one node gets it.";

/** The other parts of the control API that payments use to isolate a node and to force a reorganisation. */
interface Parts {
  readonly members: Members;
  readonly sides: Sides;
  readonly skipping: Skipping;
  readonly waits: Waits;
  readonly links: Links;
  readonly processes: Processes;
  /** The queue of the calls that change nodes or links. */
  readonly changes: Turns;
}

interface Payment {
  readonly from: string;
  /** The recipient's key. */
  readonly to: string;
  readonly amount: number;
  readonly transaction: StepTransaction;
}

export class Payments {
  readonly #tools: StepTools;
  readonly #parts: Parts;
  readonly #wallets: ReadonlyMap<string, StepWallet>;
  readonly #payments = new Map<string, Payment>();
  /** The hashes of the payments that `reorg` has undone. */
  readonly #takenBack = new Set<string>();
  readonly #turns = new Map<StepWallet, Turns>();

  /** @param tools the tools that all payments share, because payments must know of each other's notes */
  constructor(tools: StepTools, parts: Parts) {
    this.#tools = tools;
    this.#parts = parts;
    const wallets = Object.values(namedWallets(tools)).flat();
    this.#wallets = new Map(wallets.map((wallet) => [wallet.name, wallet]));
  }

  /** Returns a transaction that a call has made. */
  find(hash: string | undefined): StepTransaction | undefined {
    return this.#payments.get(hash ?? "")?.transaction;
  }

  /**
   * @param waiting the tools to use until the payment is sent. If the client gives up before that, nothing must be paid
   */
  async pay(waiting: StepTools, { from, to, amount, via: named, replaces, reversible }: BodyOf<"pay">) {
    const { members, waits } = this.#parts;
    const sender = this.#wallet(from);
    const recipient = this.#recipient(to);
    const asked = { from, to: keyOf(recipient), amount };
    // Other calls may stop a node while the payment waits.
    const chooseNode = () => members.answering("pay through", named === undefined ? undefined : [named])[0];
    const send = async () => {
      const spend = replaces === undefined ? undefined : this.#notesOf(replaces, asked, chooseNode());
      if (!spend) await this.#untilFree(waiting, sender, amount, chooseNode);
      const via = chooseNode();
      const submit = () => sender.pay(recipient, amount, { via, ...(spend && { spend }) });
      const transaction = await (reversible ? this.#isolated(via.name, submit) : submit());
      this.#payments.set(transaction.id, { ...asked, transaction });
      return { transaction, via };
    };
    // A payment that replaces another spends the same notes, so it needn't queue behind payments that are waiting for
    // free notes.
    const turns = getOrMake(this.#turns, sender, () => new Turns());
    const { transaction, via } = await (replaces === undefined ? turns.take(send, waiting.ctx.signal) : send());
    if (reversible) await waits.wait(waiting, { transaction: transaction.id, on: via.name }, transaction);
    return { transaction: transaction.id, fee: transaction.fee };
  }

  /**
   * Undoes a payment that exists on only one side of a partition. It pauses that side's nodes, while another side
   * spends the same notes and builds a longer branch.
   */
  async reorg({ transaction: hash, to }: BodyOf<"reorg">) {
    const { links, processes, sides, skipping, waits } = this.#parts;
    const tools = this.#tools;
    const payment = this.#payments.get(hash);
    if (!payment) throw refusal("UNKNOWN", `no call of pay has made ${nameOf(hash)}`, REVERSIBLE);
    const { from, amount } = payment;
    const { holders, others } = await this.#sidesOf(hash);
    const [via = ""] = others;
    const inputs = this.#notesOf(hash, { from, to: keyOf(this.#recipient(to ?? from)), amount }, refOf(via));
    const notes = await this.#wallet(from).notes({ on: refOf(via) });
    if (!inputs.every(({ id }) => notes.some((note) => note.id === id))) {
      const hint = "If it spends the change of another reversible payment, take that one back.";
      throw refusal("STATE", `the chain of ${via} lacks the notes that ${nameOf(hash)} spends`, hint);
    }

    using _skipping = skipping.begin();
    const frozen: string[] = [];
    let rival: Awaited<ReturnType<Payments["pay"]>>;
    try {
      for (const name of holders) await processes.pause(name).then(() => frozen.push(name));
      rival = await this.pay(tools, { from, to: to ?? from, amount, via, replaces: hash });
      await waits.wait(tools, { transaction: rival.transaction, on: via }, this.find(rival.transaction));
      const height = (sides.chainOf([...holders, via])?.height ?? 0) + LEAD_BLOCKS;
      await waits.wait(tools, { height, on: [...others] });
      await links.heal();
    } finally {
      for (const name of frozen) await processes.resume(name);
    }
    await waits.wait(tools, { transaction: rival.transaction }, this.find(rival.transaction));
    this.#takenBack.add(hash);
    return rival;
  }

  /** Sends a payment to a node that is cut off from all others. */
  #isolated(name: string, submit: () => Promise<StepTransaction>): Promise<StepTransaction> {
    const { changes, links, sides, skipping } = this.#parts;
    return changes.take(async () => {
      if (sides.groups().flat().length < 2) {
        throw refusal("STATE", "a reversible payment needs a second running node", "Start one, or add a validator.");
      }
      if (sides.around(name).length === 1) return await submit();
      {
        using _skipping = skipping.begin();
        await links.partition(name);
      }
      return await submit().catch(async (thrown: unknown) => {
        await links.healLast();
        throw thrown;
      });
    });
  }

  /**
   * Returns the nodes on the sides of a partition that have a transaction. Of the other sides, it also returns the one
   * with the most stake.
   */
  async #sidesOf(hash: string) {
    const { members, sides, waits } = this.#parts;
    const tools = this.#tools;
    const refuse = (why: string, hint: string) => refusal("STATE", `can't take ${nameOf(hash)} back: ${why}`, hint);
    const having = (block: "tip" | "lib") =>
      members.nodes.filter((name) => blocksWith(tools, sides.chainOf([name])?.[block] ?? "", [hash]).has(hash));
    const final = having("lib");
    if (final.length > 0) throw refuse(`it is final on ${few(final)}`, "Take a payment back sooner.");
    const included = having("tip");
    if (included.length === 0 && this.#takenBack.has(hash)) {
      throw refuse("an earlier reorg has already done that", "Make another reversible payment.");
    }
    for (const name of included) members.require(`take ${nameOf(hash)} back from`, name, "running");
    const knowing = await waits.holdersOf(tools, hash);
    const knows = (side: readonly string[]) => side.some((name) => knowing.includes(name));
    const [others] = sides
      .groups()
      .filter((side) => !knows(side))
      .sort((a, b) => sides.occupancyOf(b) - sides.occupancyOf(a));
    if (!others) throw refuse("all running nodes can get it, so no branch without it can grow", REVERSIBLE);
    if (included.length === 0) throw refuse("no chain has it", "Wait until it is in a block.");
    if (sides.groups(() => false).length > 1) {
      throw refuse("the running nodes reach each other only through nodes that are down", "Bring those back first.");
    }
    const holders = sides.groups().filter(knows).flat();
    // Refuse already if the payment's branch has k blocks. One more block would make it final, and a node may make that
    // block before it hears of the other branch.
    const own = sides.ownBlocks(holders, others);
    if (own >= tools.ctx.plan.consensus.k) {
      const why = `the branch of ${few(holders)} has ${counted(own, "block")} of its own, so it is as good as final`;
      throw refuse(why, "Take a payment back sooner, or raise securityParam.");
    }
    return { holders, others };
  }

  /**
   * Waits until earlier payments are included, so that the wallet can spend their change.
   * @throws CodedError NR-CONTROL-STATE if that change can't arrive
   */
  async #untilFree(waiting: StepTools, sender: StepWallet, amount: number, chooseNode: () => NodeRef): Promise<void> {
    const claims = claimsOf(this.#tools);
    const look = async () => {
      const on = chooseNode();
      await claims.dropForgotten();
      const notes = await sender.notes({ on });
      const has = `on ${on.name}, ${sender.name} has ${amountOf(total(notes))}`;
      if (total(notes) < amount) {
        throw refusal(
          "STATE",
          `${has} and can't pay ${amountOf(amount)}`,
          "Give the wallet more notes in the scenario.",
        );
      }
      const holders = [...new Set(notes.flatMap(({ id }) => claims.holderOf(id) ?? []))];
      const free = total(notes.filter(({ id }) => !claims.holderOf(id)));
      const promised = `${has}, but has promised ${amountOf(total(notes) - free)}`;
      const seen = holders[0] ? `${promised}, first to payment ${holders[0].sealed.id}` : has;
      return { holds: free >= amount, seen, holders, on };
    };
    const { holders, on } = await look();
    const statuses = () =>
      runningNode(waiting, on.name).client.txStatus(
        holders.map(({ sealed }) => sealed.id),
        { signal: waiting.ctx.signal },
      );
    const cuts = linkFaultsOf(waiting.ctx.cluster)
      .inForce()
      .filter(({ to, loss }) => to === on.name && loss === 1);
    const isAcrossCut = holders.length > 0 && holders.every(({ via }) => cuts.some(({ from }) => from === via));
    const isOutOfReach = isAcrossCut && (await statuses()).every(({ type }) => type === "unknown");
    // Check again, because a block may have returned the earlier payments' change to the wallet in the meantime.
    const { holds, seen } = await look();
    if (holds) return;
    if (isOutOfReach) {
      const hint = "Heal the links first, or name that payment in replaces to spend its notes again.";
      throw refusal("STATE", `${seen} on the other side of a cut`, hint);
    }
    const wanted = { subject: sender.name, verb: `have free notes for ${amountOf(amount)}`, nodes: [on.name] };
    const condition = { ...wanted, blocks: blocksToInclude(waiting), options: {}, look: async () => [await look()] };
    // Skip time only while a node knows one of the earlier payments. If they are all lost, only another API call can
    // free the notes, and the client needs real time to make that call.
    const maySkip = async () => (await statuses().catch(() => [])).some(({ type }) => type !== "unknown");
    await this.#parts.waits.until(waiting, condition, { blocks: 1, maySkip });
  }

  #recipient(to: string): StepWallet | string {
    return HEX_32.test(to) ? to : this.#wallet(to);
  }

  #wallet(name: string): StepWallet {
    checkKnown("named wallet", name, [...this.#wallets.keys()]);
    return this.#wallets.get(name) as StepWallet;
  }

  /** Returns the notes that an earlier payment spends, so that a conflicting payment can replace it. */
  #notesOf(hash: string, { from, to, amount }: Omit<Payment, "transaction">, via: NodeRef) {
    const inputsOf = ({ transaction }: Payment) => watchedOf(transaction).issued?.draft.inputs;
    const earlier = this.#payments.get(hash);
    const inputs = earlier?.from === from && inputsOf(earlier);
    if (!inputs) {
      const hint = "Name an earlier payment of the same wallet.";
      throw refusal("UNKNOWN", `no call of pay has made ${nameOf(hash)} for ${from}`, hint);
    }
    const rivals = [...this.#payments.values()].filter((other) => inputsOf(other)?.[0]?.id === inputs[0]?.id);
    if (rivals.some((other) => other.to === to && other.amount === amount)) {
      const message =
        "a payment with the same notes, recipient and amount is the same transaction, and replaces nothing";
      throw refusal("REQUEST", message, "Choose another recipient or amount.");
    }
    const view = viewOf(this.#tools, via.name);
    const isFinal = ({ transaction }: Payment) =>
      "tip" in view && (transaction.block({ on: via })?.height ?? Infinity) <= finalHeight(this.#tools, view);
    const final = rivals.find(isFinal)?.transaction.id;
    if (final === undefined) return inputs;
    const message = `${nameOf(final)} is final on ${via.name}, so its notes are spent for good`;
    throw refusal("STATE", message, "Replace a payment before it is final.");
  }
}

function keyOf(recipient: StepWallet | string): string {
  return typeof recipient === "string" ? recipient : recipient.key;
}

function refOf(name: string): NodeRef {
  return { name, isRunning: true };
}

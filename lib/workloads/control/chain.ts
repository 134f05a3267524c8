/** The calls that pay, wait and skip time. */

import { type Duration, durationMs } from "../../core/duration.ts";
import { waitFor } from "../../core/wait.ts";
import type { BodyOf } from "../../model/control-calls.ts";
import { epochSlots } from "../../model/node/chain-definition.ts";
import { kindName } from "../../model/traits.ts";
import { MOST_SKIPPED_MS, pollUnitMs } from "../../plan/clock.ts";
import { doneIf } from "../faults/run/processes.ts";
import { type Check, checker } from "../steps/check.ts";
import { chainWaits } from "../steps/nodes/chain-waits.ts";
import { nodeTime, timeWaits } from "../steps/nodes/time.ts";
import { finalHeight, runningNode, viewOf } from "../steps/nodes/views.ts";
import type { Sight } from "../steps/sight.ts";
import type { FastTime, StepTools } from "../steps/tools.ts";
import { amountOf, HEX_32, type NodeRef } from "../steps/wallets/arguments.ts";
import { claimsOf } from "../steps/wallets/claims.ts";
import { total } from "../steps/wallets/funding.ts";
import { blocksToInclude } from "../steps/wallets/reading.ts";
import { KnownTransaction, type StepTransaction, watchedOf } from "../steps/wallets/transaction.ts";
import { transactionWaits } from "../steps/wallets/transaction-waits.ts";
import { namedWallets, type StepWallet } from "../steps/wallets/wallet.ts";
import { checkKnown, type Members, refusal } from "./members.ts";

interface Payment {
  readonly from: string;
  /** The recipient's key. */
  readonly to: string;
  readonly amount: number;
  readonly transaction: StepTransaction;
}

export class ChainCalls {
  readonly #tools: StepTools;
  readonly #members: Members;
  readonly #wallets: ReadonlyMap<string, StepWallet>;
  readonly #payments = new Map<string, Payment>();
  readonly #turns = new Map<object, Promise<unknown>>();
  #skippedMs = 0;

  /** @param tools the tools that all payments share, because payments must know of each other's notes */
  constructor(tools: StepTools, members: Members) {
    this.#tools = tools;
    this.#members = members;
    const wallets = Object.values(namedWallets(tools)).flat();
    this.#wallets = new Map(wallets.map((wallet) => [wallet.name, wallet]));
  }

  /**
   * @param waiting the tools to use until the payment is sent. If the client gives up before that, nothing must be paid
   */
  async pay(waiting: StepTools, { from, to, amount, via: named, replaces }: BodyOf<"pay">) {
    const sender = this.#wallet(from);
    const recipient = HEX_32.test(to) ? to : this.#wallet(to);
    const asked = { from, to: typeof recipient === "string" ? recipient : recipient.key, amount };
    // Other calls may stop a node while the payment waits.
    const chooseNode = () => this.#members.answering("pay through", named === undefined ? undefined : [named])[0];
    const send = async () => {
      const spend = replaces === undefined ? undefined : this.#notesOf(replaces, asked, chooseNode());
      if (!spend) await this.#untilFree(waiting, sender, amount, chooseNode);
      const transaction = await sender.pay(recipient, amount, { via: chooseNode(), ...(spend && { spend }) });
      this.#payments.set(transaction.id, { ...asked, transaction });
      return { transaction: transaction.id, fee: transaction.fee };
    };
    // A replacement reuses the notes of its payment, so it doesn't queue behind a payment that waits for free notes.
    return await (replaces === undefined ? this.#inTurn(sender, waiting, send) : send());
  }

  async wait(tools: StepTools, { height, transaction, final, on: named, within }: BodyOf<"wait">): Promise<void> {
    if ((height === undefined) === (transaction === undefined)) {
      throw refusal("REQUEST", "wait needs either a height or a transaction");
    }
    requireChain(tools, "wait");
    const options = within === undefined ? {} : { within: within as Duration };
    const waitWith = (check: Check) => {
      const on = this.#members.answering("wait for", named);
      if (transaction === undefined) {
        const nodes = on.map(({ name }) => name);
        return chainWaits(tools, nodes, check)[final ? "toFinalizeHeight" : "toReachHeight"](height ?? 0, options);
      }
      const known =
        this.#payments.get(transaction)?.transaction ??
        new KnownTransaction(tools, transaction, `transaction ${transaction.slice(0, 8)}`);
      return transactionWaits(tools, [known], check, true)[final ? "toBeFinal" : "toBeIncluded"]({ ...options, on });
    };
    // Other calls stop and start nodes meanwhile, so each poll chooses its nodes anew.
    const look = async () => {
      let sights: readonly Sight[] = [];
      await waitWith(async (present) => void (sights = await present.look()));
      return sights;
    };
    await waitWith((first) => checker(tools, true)({ ...first, look }));
  }

  async skip(tools: StepTools, body: BodyOf<"skip">): Promise<void> {
    if (Object.keys(body).length !== 1) throw refusal("REQUEST", "skip needs one of duration, epoch and transaction");
    const { fastTime, ctx } = tools;
    if (!fastTime) {
      const hint = "Start it with nomos-run up --clock fast.";
      throw refusal("STATE", "this network keeps real time, so it can't skip any", hint);
    }
    if (body.epoch && !(ctx.nodeKind.chain && ctx.nodeKind.chainSettings?.includes("epoch"))) {
      const message = `${kindName(ctx.nodeKind.name)} nodes have no epochs`;
      throw refusal("STATE", message, "Skip a duration, or run real nodes.");
    }
    // Queue the skips, because concurrent skips would both count the same elapsed time.
    await this.#inTurn(fastTime, tools, () => this.#skip(tools, fastTime, body));
  }

  async #skip(tools: StepTools, fastTime: FastTime, { duration, transaction }: BodyOf<"skip">): Promise<void> {
    const { chainStart, clock, plan } = tools.ctx;
    const skipping = async (work: () => Promise<void>) => {
      const from = clock.now();
      await fastTime.skip(work).finally(() => (this.#skippedMs += clock.now() - from));
    };
    const sleep = (title: string, ms: number) => {
      if (this.#skippedMs + ms > MOST_SKIPPED_MS) {
        throw refusal("REQUEST", `a network can skip at most ${MOST_SKIPPED_MS / 3_600_000}h in all`);
      }
      return tools.step({ title, nodes: [] }, () => skipping(() => clock.sleep(ms, tools.ctx.signal)));
    };
    if (duration !== undefined) return await sleep(`skip ${duration}`, durationMs(duration));
    if (transaction !== undefined) {
      await this.#requireSeen(tools, transaction);
      // Frequent polls would slow the clock down.
      return await skipping(() => this.wait({ ...tools, lookMs: pollUnitMs(plan) }, { transaction, final: true }));
    }
    const nodes = this.#members.answering("ask").map(({ name }) => name);
    const epoch = (await nodeTime(tools, nodes[0] ?? "").epoch()) + 1;
    const start = chainStart + epoch * epochSlots(plan) * plan.consensus.slotMs;
    await sleep(`skip to epoch ${epoch}`, Math.max(0, start - clock.now()));
    await timeWaits(tools, nodes, checker(tools, true)).toReachEpoch(epoch);
  }

  /** A skip can't be undone, so neither a mistyped hash nor a lost payment may start a skip. */
  async #requireSeen(tools: StepTools, hash: string): Promise<void> {
    const { clock, plan, signal } = tools.ctx;
    requireChain(tools, "skip");
    const name = `transaction ${hash.slice(0, 8)}`;
    const known = new KnownTransaction(tools, hash, name);
    const has = async (on: NodeRef) =>
      (await known.isPending({ on })) || ("tip" in viewOf(tools, on.name) && known.block({ on }) !== undefined);
    const look = async () => {
      const answers = await Promise.all(this.#members.answering("ask").map(has));
      return doneIf(answers.includes(true), "no mempool or chain has it");
    };
    // A block that has just taken the transaction from the mempools is seen only with the next poll.
    const limit = { timeoutMs: 2 * pollUnitMs(plan), intervalMs: tools.lookMs, code: "NR-CONTROL-UNKNOWN" } as const;
    await waitFor({ clock, signal, what: `a node to know ${name}`, look, ...limit });
  }

  /** Runs work after all earlier work on its subject, unless its client has hung up by then. */
  #inTurn<T>(subject: object, { ctx: { signal } }: StepTools, work: () => Promise<T>): Promise<T> {
    const done = Promise.allSettled([this.#turns.get(subject)]).then(() => {
      signal.throwIfAborted();
      return work();
    });
    this.#turns.set(subject, done);
    return done;
  }

  /** Waits until earlier payments return their change. @throws CodedError NR-CONTROL-STATE if no change can come */
  async #untilFree(waiting: StepTools, sender: StepWallet, amount: number, chooseNode: () => NodeRef): Promise<void> {
    const claims = claimsOf(this.#tools);
    const look = async () => {
      const on = chooseNode();
      await claims.dropForgotten();
      const notes = await sender.notes({ on });
      const has = `on ${on.name}, ${sender.name} has ${amountOf(total(notes))}`;
      if (total(notes) < amount) throw refusal("STATE", `${has} and can't pay ${amountOf(amount)}`);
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
    const cuts = waiting.ctx.cluster.links?.().filter(({ to, loss }) => to === on.name && loss === 1) ?? [];
    const isAcrossCut = holders.length > 0 && holders.every(({ via }) => cuts.some(({ from }) => from === via));
    const isOutOfReach = isAcrossCut && (await statuses()).every(({ type }) => type === "unknown");
    // A block may have brought the change meanwhile.
    const { holds, seen } = await look();
    if (holds) return;
    if (isOutOfReach) {
      const hint = "Heal the links first, or name that payment in replaces to spend its notes again.";
      throw refusal("STATE", `${seen} on the other side of a cut`, hint);
    }
    const wanted = { subject: sender.name, verb: `have free notes for ${amountOf(amount)}`, nodes: [on.name] };
    const blocks = blocksToInclude(waiting);
    await checker(waiting, true)({ ...wanted, blocks, options: {}, look: async () => [await look()] });
  }

  #wallet(name: string): StepWallet {
    checkKnown("named wallet", name, [...this.#wallets.keys()]);
    return this.#wallets.get(name) as StepWallet;
  }

  /** Returns the notes of an earlier payment, for a rival that can take its place. */
  #notesOf(hash: string, { from, to, amount }: Omit<Payment, "transaction">, via: NodeRef) {
    const inputsOf = ({ transaction }: Payment) => watchedOf(transaction).issued?.draft.inputs;
    const earlier = this.#payments.get(hash);
    const inputs = earlier?.from === from && inputsOf(earlier);
    const name = `transaction ${hash.slice(0, 8)}`;
    if (!inputs) throw refusal("UNKNOWN", `no call of pay has made ${name} for ${from}`);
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
    throw refusal("STATE", `transaction ${final.slice(0, 8)} is final on ${via.name}, so its notes are spent for good`);
  }
}

function requireChain({ ctx: { nodeKind } }: StepTools, call: string): void {
  if (!nodeKind.chain) throw refusal("STATE", `${call} needs a blockchain, but ${nodeKind.name} nodes have none`);
}

/** The calls that pay, wait and skip time. */

import { type Duration, durationMs, formatDuration } from "../../core/duration.ts";
import type { BodyOf } from "../../model/control-calls.ts";
import { epochSlots } from "../../model/node/chain-definition.ts";
import { MOST_SKIPPED_MS, pollUnitMs } from "../../plan/clock.ts";
import { checker } from "../steps/check.ts";
import { chainWaits } from "../steps/nodes/chain-waits.ts";
import { nodeTime, timeWaits } from "../steps/nodes/time.ts";
import type { StepTools } from "../steps/tools.ts";
import { amountOf, HEX_32 } from "../steps/wallets/arguments.ts";
import { KnownTransaction, type StepTransaction, watchedOf } from "../steps/wallets/transaction.ts";
import { transactionWaits } from "../steps/wallets/transaction-waits.ts";
import { namedWallets, type StepWallet } from "../steps/wallets/wallet.ts";
import { checkKnown, type Members, refusal } from "./members.ts";

export class ChainCalls {
  readonly #members: Members;
  readonly #wallets: ReadonlyMap<string, StepWallet>;
  readonly #payments = new Map<string, { readonly from: string; readonly transaction: StepTransaction }>();
  #skippedMs = 0;

  /** @param tools those of all payments, which must know of each other's notes */
  constructor(tools: StepTools, members: Members) {
    this.#members = members;
    const wallets = Object.values(namedWallets(tools)).flat();
    this.#wallets = new Map(wallets.map((wallet) => [wallet.name, wallet]));
  }

  async pay({ from, to, amount, via: named, replaces }: BodyOf<"pay">) {
    const sender = this.#wallet(from);
    const recipient = HEX_32.test(to) ? to : this.#wallet(to);
    const [via] = this.#members.answering("pay through", named === undefined ? undefined : [named]);
    const spend = replaces === undefined ? undefined : this.#notesOf(replaces, from);
    // A step would wait for the money until its deadline.
    const balance = spend ? amount : await sender.balance({ on: via });
    if (balance < amount) {
      throw refusal("STATE", `on ${via.name}, ${from} has ${amountOf(balance)} and can't pay ${amountOf(amount)}`);
    }
    const transaction = await sender.pay(recipient, amount, { via, ...(spend && { spend }) });
    this.#payments.set(transaction.id, { from, transaction });
    return { transaction: transaction.id, fee: transaction.fee };
  }

  async wait(tools: StepTools, { height, transaction, final, on: named, within }: BodyOf<"wait">): Promise<void> {
    if ((height === undefined) === (transaction === undefined)) {
      throw refusal("REQUEST", "wait needs either a height or a transaction");
    }
    requireChain(tools, "wait");
    const on = this.#members.answering("wait for", named);
    const options = within === undefined ? {} : { within: within as Duration };
    const check = checker(tools, true);
    if (transaction === undefined) {
      const waits = chainWaits(
        tools,
        on.map(({ name }) => name),
        check,
      );
      return await waits[final ? "toFinalizeHeight" : "toReachHeight"](height ?? 0, options);
    }
    const known =
      this.#payments.get(transaction)?.transaction ??
      new KnownTransaction(tools, transaction, `transaction ${transaction.slice(0, 8)}`);
    await transactionWaits(tools, [known], check, true)[final ? "toBeFinal" : "toBeIncluded"]({ ...options, on });
  }

  async skip(tools: StepTools, body: BodyOf<"skip">): Promise<void> {
    const { duration, transaction } = body;
    const { chainStart, clock, plan } = tools.ctx;
    if (Object.keys(body).length !== 1) throw refusal("REQUEST", "skip needs one of duration, epoch and transaction");
    const { fastTime } = tools;
    if (!fastTime) {
      throw refusal(
        "STATE",
        "this network keeps real time, so it can't skip any",
        "Start it with nomos-run up --clock fast.",
      );
    }
    const skipping = async (work: () => Promise<void>) => {
      const from = clock.now();
      await fastTime.skip(work).finally(() => (this.#skippedMs += clock.now() - from));
    };
    const sleep = (title: string, ms: number) => {
      if (this.#skippedMs + ms > MOST_SKIPPED_MS) {
        throw refusal("REQUEST", `a network can skip at most ${formatDuration(MOST_SKIPPED_MS)} in all`);
      }
      return tools.step({ title, nodes: [] }, () => skipping(() => clock.sleep(ms, tools.ctx.signal)));
    };
    if (duration !== undefined) return await sleep(`skip ${duration}`, durationMs(duration));
    if (transaction !== undefined) {
      // Frequent looks would slow the clock down.
      return await skipping(() => this.wait({ ...tools, lookMs: pollUnitMs(plan) }, { transaction, final: true }));
    }
    const nodes = this.#members.answering("ask").map(({ name }) => name);
    const epoch = (await nodeTime(tools, nodes[0] ?? "").epoch()) + 1;
    const start = chainStart + epoch * epochSlots(plan) * plan.consensus.slotMs;
    await sleep(`skip to epoch ${epoch}`, Math.max(0, start - clock.now()));
    await timeWaits(tools, nodes, checker(tools, true)).toReachEpoch(epoch);
  }

  #wallet(name: string): StepWallet {
    checkKnown("named wallet", name, [...this.#wallets.keys()]);
    return this.#wallets.get(name) as StepWallet;
  }

  #notesOf(hash: string, sender: string) {
    const earlier = this.#payments.get(hash);
    const inputs = earlier?.from === sender && watchedOf(earlier.transaction).issued?.draft.inputs;
    if (inputs) return inputs;
    throw refusal("UNKNOWN", `no call of pay has made transaction ${hash.slice(0, 8)} for ${sender}`);
  }
}

function requireChain({ ctx: { nodeKind } }: StepTools, call: string): void {
  if (!nodeKind.chain) throw refusal("STATE", `${call} needs a blockchain, but ${nodeKind.name} nodes have none`);
}

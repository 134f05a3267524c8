import { sumBy } from "../../../core/statistics/sum.ts";
import type { Sight } from "../../../workloads/steps/sight.ts";
import { amountOf } from "../../../workloads/steps/wallets/arguments.ts";
import { total } from "../../../workloads/steps/wallets/funding.ts";
import { StepTransaction } from "../../../workloads/steps/wallets/transaction.ts";
import { known } from "../cast.ts";
import { moneyText, SPENDABLE_DEPTH } from "../money.ts";
import { SPONSOR } from "../network.ts";
import { acting, type Phrase, planning } from "../phrase.ts";
import { within, wrongSentence } from "../sentence.ts";
import { type Holder, READY_SECONDS, type Stage } from "../stage.ts";

type Relation = "at least" | "at most" | "exactly";

/** Maps each state of notes that a Gherkin step can ask about to the options of `wallet.notes`. */
const STATES = {
  "on-chain": {},
  encumbered: { promised: true },
  reserved: { promised: true },
  available: { promised: false },
} as const;

interface Holdings {
  readonly outputs?: number;
  readonly units?: number;
  readonly state?: keyof typeof STATES;
}

/** The time limit, in seconds, for including the transactions whose fees are checked. */
const FEES_SECONDS = 120;

export const WALLET_PHRASES: readonly Phrase[] = [
  ...(
    [
      ["{int} or more", "{amount} or more", "at least"],
      ["{int} or less", "{amount} or less", "at most"],
      ["exactly {int}", "exactly {amount}", "exactly"],
    ] as const
  ).flatMap(([count, amount, relation]) => [
    acting(`wallet {wallet} has ${count} outputs in {int} seconds`, (stage, holder, outputs, seconds) =>
      holds(stage, holder, relation, { outputs }, seconds),
    ),
    acting(`wallet {wallet} has ${amount} LGO/LOGOS in {int} seconds`, (stage, holder, units, seconds) =>
      holds(stage, holder, relation, { units }, seconds),
    ),
  ]),
  acting("wallet {wallet} has {int} or more outputs and {amount} or more LGO/LOGOS in {int} seconds", both("at least")),
  acting("wallet {wallet} has {int} or less outputs and {amount} or less LGO/LOGOS in {int} seconds", both("at most")),
  acting("wallet {wallet} has exactly {int} outputs and {amount} LGO/LOGOS in {int} seconds", both("exactly")),
  acting("wallet {wallet} has {int} or more spendable outputs in {int} seconds", (stage, holder, outputs, seconds) =>
    holds(stage, holder, "at least", { outputs, state: "available" }, seconds),
  ),
  acting("wallet {wallet} has {amount} or more spendable LOGOS in {int} seconds", (stage, holder, units, seconds) =>
    holds(stage, holder, "at least", { units, state: "available" }, seconds),
  ),
  acting("wallet {wallet} has {int} or less encumbered outputs in {int} seconds", (stage, holder, outputs, seconds) =>
    holds(stage, holder, "at most", { outputs, state: "encumbered" }, seconds),
  ),

  planning(
    "I verify each wallet has minimum {int} outputs {string} in {int} seconds",
    (cast, outputs, text, seconds) => {
      const state = known("state of outputs", text.trim().toLowerCase(), Object.keys(STATES)) as keyof typeof STATES;
      const names = cast.userWallets(1);
      return async (stage) => {
        for (const name of names) await holds(stage, stage.holder(name), "at least", { outputs, state }, seconds);
      };
    },
  ),

  planning(
    "wallet {wallet} has all submitted transactions settled/included in {int} seconds",
    (_, name, seconds) => async (stage) => {
      const { sent, home } = stage.holder(name);
      if (sent.length === 0) return stage.steps.record(`the transactions of ${name}`, 0);
      await stage.steps.expect(sent).toBeIncluded({ on: home, ...within(seconds) });
    },
  ),

  planning("tracked wallet fees equal sponsored fee account spent fees", (cast) => {
    if (!cast.sponsor)
      throw wrongSentence("the scenario has no sponsored fee account", "Declare one before the cluster.");
    const { count, value } = cast.sponsor.value;
    const names = cast.userWallets(1);
    return async (stage) => {
      const holders = names.map((name) => stage.holder(name));
      const sent = [...new Set(holders.flatMap((holder) => holder.sent))].filter((tx) => tx instanceof StepTransaction);
      const on = await stage.bestNode(holders[0] as Holder);
      if (sent.length > 0) await stage.steps.expect(sent).toBeIncluded({ on, ...within(FEES_SECONDS) });
      const fees = sumBy(sent, ({ fee }) => fee);
      // Wait for the balance, because a node's wallet lags slightly behind its chain.
      await stage.steps
        .expect(stage.planned(SPONSOR))
        .toHaveBalance(count * value - fees, { on, ...within(FEES_SECONDS) });
    };
  }),

  planning("I log wallet balances for all wallets", (cast) => {
    // Skip stake wallets. Once a step has used a node's stake wallet, the run no longer expects that node to make
    // blocks.
    const names = [...cast.wallets].flatMap(([name, role]) =>
      "own" in role && role.own === "stakeWallet" ? [] : name,
    );
    return async (stage) => {
      // Skip the nodes' own wallets if the nodes are embedded, because those have none.
      const hasOwn = stage.steps.ctx.nodeKind.chain?.services !== undefined;
      for (const holder of names.map((name) => stage.holder(name))) {
        if (holder.isOwn && !(hasOwn && holder.home.shouldRun)) continue;
        const notes = await holder.wallet.notes({ on: holder.isOwn ? holder.home : await stage.bestNode(holder) });
        stage.steps.record(holder.name, { outputs: notes.length, value: moneyText(cast, total(notes)) });
      }
    };
  }),
];

function both(relation: Relation) {
  return (stage: Stage, holder: Holder, outputs: number, units: number, seconds: number) =>
    holds(stage, holder, relation, { outputs, units }, seconds);
}

/** Waits until a wallet has these holdings at a tip that most of its nodes share. */
export async function holds(
  stage: Stage,
  holder: Holder,
  relation: Relation,
  wanted: Holdings,
  seconds: number,
): Promise<void> {
  const { outputs, units, state = "on-chain" } = wanted;
  const noun = state === "on-chain" ? "output" : `${state} output`;
  const fits = (found: number, limit = found) =>
    (relation === "at most" || found >= limit) && (relation === "at least" || found <= limit);
  // A wallet doesn't tell a note's age, so count it from the height at which this wait first saw the note.
  const depth = state === "available" && stage.cast.inLogos ? SPENDABLE_DEPTH : 0;
  let since = new Map<string, number>();
  const look = async (): Promise<Sight> => {
    const majority = stage.majority(holder);
    // Extend the deadline while the nodes disagree on the tip, because the check may fail only at a tip that they
    // share.
    if (!majority.node) return { ...majority, graceMs: 1_000 * READY_SECONDS };
    const on = holder.isOwn ? holder.home : majority.node;
    const listed = await holder.wallet.notes({ on, ...STATES[state] });
    const { height } = on.chain();
    since = new Map(listed.map(({ id }) => [id, since.get(id) ?? height]));
    const notes = listed.filter(({ id }) => depth === 0 || height >= (since.get(id) ?? height) + depth);
    const seen = `on ${stage.nameOf(on)}, it has ${amountOf(notes.length, noun)} with ${moneyText(stage.cast, total(notes))}`;
    const holds = fits(notes.length, outputs) && fits(total(notes), units);
    return { holds, seen, nodes: [on.name], needs: notes.length < listed.length ? undefined : "transaction" };
  };
  const parts = [
    ...(outputs === undefined ? [] : [amountOf(outputs, noun)]),
    ...(units === undefined ? [] : [moneyText(stage.cast, units)]),
  ];
  // Let the nodes agree before the deadline starts, so that a deadline of two seconds tests only the wallet.
  await stage.bestNode(holder);
  await stage.steps.until(
    { subject: holder.name, verb: `have ${relation} ${parts.join(" and ")}`, look },
    within(seconds),
  );
}

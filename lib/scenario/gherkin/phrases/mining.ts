import { must } from "../../../core/errors.ts";
import { sumBy } from "../../../core/statistics/sum.ts";
import type { StepNode } from "../../../workloads/steps/nodes/step-node.ts";
import type { KnownTransaction } from "../../../workloads/steps/wallets/transaction.ts";
import { type Cast, known } from "../cast.ts";
import { type Action, acting, onLogos, type Phrase, planning } from "../phrase.ts";
import { within, wrongSentence } from "../sentence.ts";
import type { Holder, Stage } from "../stage.ts";
import { startTable, WALLET_COLUMNS } from "./nodes.ts";
import { holds } from "./wallets.ts";

/** The pool of mining rewards in the node's own tests, in the feature's unit. */
const POOL = 50_000_000;

export const MINING_PHRASES: readonly Phrase[] = onLogos(
  planning("I start mining nodes with wallet resources:", startMiners),
  planning(
    "I configure PoW auto-claim on node {string} paying wallet account {int} up to {amount} LGO/LOGOS every {int} slots",
    (cast, node, account, limit, slots) => {
      if (cast.members.has(node)) throw wrongSentence(`${node} has already started`, "Move this before its start.");
      if (slots === 0) throw wrongSentence("a node can't claim every 0 slots", "Write 1 or more.");
      if (!cast.accounts.has(account)) cast.accounts.set(account, cast.sited({ count: 0, value: 0 }));
      cast.autoClaims.set(node, { account, limit, slots });
    },
  ),
  acting("I start mining on node {node}", (_, node) => node.startMining()),
  acting("I stop mining on node {node}", (_, node) => node.stopMining()),
  acting("node {node} reports PoW mining on", reports("isMining", true)),
  acting("node {node} reports PoW mining off", reports("isMining", false)),
  acting("node {node} reports PoW auto-claim armed", reports("claimsByItself", true)),
  acting("node {node} reports PoW auto-claim disarmed", reports("claimsByItself", false)),
  acting(
    "node {node} has at least {int} claimable PoW rewards within {int} seconds",
    ({ steps }, node, atLeast, seconds) => steps.expect(node).toHaveMined({ atLeast }, within(seconds)),
  ),

  planning("I claim PoW rewards on node {node} as {alias} within {int} seconds", (cast, node, alias, seconds) => {
    const to = must(cast.miners.get(known("mining node", node, [...cast.miners.keys()])), "the miner's wallet");
    return async (stage) =>
      stage.transactions.set(alias, await stage.node(node).claimMined(stage.wallet(to), within(seconds)));
  }),
  acting("claim {transaction} batched at least {int} PoW rewards on node {node}", async (stage, claim, least, on) => {
    const operations = await on.operations(await blockOf(stage, claim, on));
    // Since leaders claim no rewards any more, the claims of miners have their opcode.
    const claims = operations.filter(({ tx, type }) => tx === claim.id && type.endsWith("-claim"));
    stage.steps.expect(claims.length, "the number of rewards that it claims").toBeGreaterThanOrEqual(least);
  }),

  planning("I record the balance of wallet {wallet} as {string}", (cast, wallet, name) => {
    cast.marks.add(`balance ${name}`);
    return async (stage) => {
      const holder = stage.holder(wallet);
      const on = holder.isOwn ? holder.home : await stage.bestNode(holder);
      await stage.record(`balance ${name}`, await holder.wallet.balance({ on }));
    };
  }),
  planning(
    "wallet {wallet} balance increased by exactly the reward from claim {transaction} over {string} in {int} seconds",
    (cast, wallet, alias, name, seconds) => {
      const mark = cast.mark("balance", name);
      return async (stage) => {
        const holder = stage.holder(wallet);
        const reward = await rewardOf(stage, stage.transaction(alias), holder, seconds);
        stage.steps.expect(reward, "the reward").toBeGreaterThan(0);
        await holds(stage, holder, "exactly", { units: must(stage.marks.get(mark), mark) + reward }, seconds);
      };
    },
  ),
);

function reports(state: "isMining" | "claimsByItself", wanted: boolean) {
  return async ({ steps }: Stage, node: StepNode) =>
    steps.expect(await node.mining(), "the miner").toMatchObject({ [state]: wanted });
}

function startMiners(cast: Cast): Action {
  const rows = cast.table([...WALLET_COLUMNS, "is_mining_wallet"], ["account_index", "wallet_name"]);
  for (const [node, wallets] of Map.groupBy(rows, (row) => row.node_name)) {
    const [miner, other] = wallets.filter((row) => known("flag", row.is_mining_wallet, ["true", "false"]) === "true");
    if (!miner || other)
      throw wrongSentence(`${node} needs exactly one mining wallet`, "Write true in one of its rows.");
    cast.miners.set(node, miner.wallet_name);
  }
  // The features set the size of a reward through the deployment file, as a share of this pool.
  cast.build((scenario) => scenario.chainWith({ mining: { reward: cast.units(POOL), rewards: 1 } }));
  return startTable(cast, true, rows);
}

async function blockOf({ steps }: Stage, claim: KnownTransaction, on: StepNode, seconds = 0) {
  await steps.expect(claim).toBeIncluded({ on, ...within(seconds) });
  return must(claim.block({ on }), "the block of the claim");
}

interface RawBlock {
  readonly transactions: readonly {
    readonly mantle_tx: { readonly hash: string; readonly ops: readonly { payload: { excess_value?: number } }[] };
  }[];
}

/** Returns what a claim leaves to its wallet after the fee. */
async function rewardOf(stage: Stage, claim: KnownTransaction, holder: Holder, seconds: number): Promise<number> {
  const on = holder.home;
  const { id } = await blockOf(stage, claim, on, seconds);
  const { transactions } = await on.get<RawBlock>(`/cryptarchia/blocks/${id}`);
  const { ops } = must(
    transactions.find(({ mantle_tx }) => mantle_tx.hash === claim.id),
    "the claim",
  ).mantle_tx;
  const fees = ops.flatMap(({ payload }) => payload.excess_value ?? []);
  // A transfer of open notes states its outputs, and one of private notes only its fee.
  if (fees.length === 0) return await claim.paidTo(holder.wallet, { on });
  const rewards = (await claim.events({ on })).filter(({ type }) => type === "PoWRewardClaimed");
  return sumBy(rewards, ({ fields }) => Number(fields.note.value)) - sumBy(fees, Number);
}

import type { StepNode } from "../../../workloads/steps/nodes/step-node.ts";
import type { KnownTransaction } from "../../../workloads/steps/wallets/transaction.ts";
import type { Recipient, StepWallet } from "../../../workloads/steps/wallets/wallet.ts";
import type { Cast } from "../cast.ts";
import { acting, onLogos, type Phrase, planning, whole } from "../phrase.ts";
import { checkCount, within, wrongSentence } from "../sentence.ts";
import { READY_SECONDS, type Stage } from "../stage.ts";

/** The default funding options, as in the node's own tests: no fee reserve, and no wait for a free note. */
const AT_ONCE = { reservePercent: 0, ...within(0) };

export const FUNDING_PHRASES: readonly Phrase[] = onLogos(
  acting(
    "I fund a transaction paying {amount} LGO/LOGOS from node {node} wallet to wallet {wallet} as {alias}",
    async ({ transactions }, amount, node, to, alias) =>
      transactions.set(alias, await node.fundPayment(to.wallet, amount, AT_ONCE)),
  ),
  planning(
    "I fund {int} transactions paying {amount} LGO/LOGOS from node {node} wallet to wallet {wallet} waiting {int} seconds each as prefix {string}",
    (cast, count, amount, name, to, seconds, prefix) => {
      const aliases = numbered(cast, prefix, count);
      return async (stage) => {
        const node = stage.node(name);
        for (const alias of aliases) {
          const transaction = await node.fundPayment(stage.wallet(to), amount, AT_ONCE);
          stage.transactions.set(alias, transaction);
          await stage.steps.expect(transaction).toBeIncluded({ on: node, ...within(seconds) });
        }
      };
    },
  ),
  planning(
    "I fund {int} transactions paying {amount} LGO/LOGOS from node {node} wallet to wallet {wallet} retrying every {int} seconds for {int} seconds each as prefix {string}",
    // The pause that the Gherkin step specifies is ignored. The step retries at the usual polling interval.
    (cast, count, amount, node, to, _pause, seconds, prefix) => {
      const aliases = numbered(cast, prefix, count);
      const options = { ...AT_ONCE, ...within(seconds) };
      return async (stage) => {
        for (const alias of aliases) {
          stage.transactions.set(alias, await stage.node(node).fundPayment(stage.wallet(to), amount, options));
        }
      };
    },
  ),
  // The node's own wallet pays, whichever wallet the Gherkin step names.
  acting(
    "I fund an inscription transaction from wallet {wallet} via node {node} as {alias}",
    async ({ transactions }, _, node, alias) =>
      transactions.set(alias, await node.fundInscription(alias, { channel: alias, ...AT_ONCE })),
  ),

  planning("I concurrently fund the following transfers:", (cast) => {
    const rows = cast
      .table(["amount", "funding_wallets", "recipient_wallet", "node", "alias"], ["alias"])
      .map((row) => ({
        amount: cast.units(whole("amount", row.amount)),
        from: row.funding_wallets.split(",").map((name) => cast.userWallet(name.trim())),
        to: cast.userWallet(row.recipient_wallet),
        node: cast.node(row.node),
        alias: row.alias,
      }));
    if (rows.length < 2) throw wrongSentence("one transfer has nothing to be concurrent with", "Add a row.");
    for (const { alias } of rows) cast.aliases.add(alias);
    return async (stage) => {
      const fund = async ({ amount, from, to, node, alias }: (typeof rows)[number]) => {
        const payers = from.map((name) => stage.wallet(name));
        const transaction = await transferFunds(stage, stage.node(node), payers, stage.wallet(to), amount);
        stage.transactions.set(alias, transaction);
        return transaction.id;
      };
      const ids = new Set(await Promise.all(rows.map(fund)));
      stage.steps.expect(ids.size, "the number of different transactions").toBe(rows.length);
    };
  }),
);

function numbered({ aliases }: Cast, prefix: string, count: number): readonly string[] {
  checkCount(count, "payments");
  const names = Array.from({ length: count }, (_, index) => `${prefix}_${index + 1}`);
  for (const name of names) aliases.add(name);
  return names;
}

/** Lets a node build, prove and submit a payment. The first payer gets the change. */
export async function transferFunds(
  stage: Stage,
  node: StepNode,
  from: readonly StepWallet[],
  to: Recipient,
  amount: number,
): Promise<KnownTransaction> {
  // Nodes with private notes have no such route. Their wallet funds and proves the payment, and the run submits it.
  if (stage.cast.inLogos)
    return await node.fundPayment(to, amount, { from, reservePercent: 0, ...within(READY_SECONDS) });
  const { hash } = await node.post<{ hash: string }>("/wallet/transactions/transfer-funds", {
    tip: null,
    change_public_key: from[0]?.key,
    funding_public_keys: from.map(({ key }) => key),
    recipient_public_key: typeof to === "string" ? to : to.key,
    amount,
  });
  return node.transaction(hash);
}

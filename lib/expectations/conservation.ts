import { foldValue, type ReplayedLedger, type ValueEvidence } from "../evidence/folds/ledger.ts";
import { foldTransactions } from "../evidence/folds/transactions.ts";
import { counted } from "../evidence/text.ts";
import type { Evidence } from "../model/expectation.ts";
import { namedValues } from "../model/plan-wallets.ts";
import type { Judgement } from "../model/verdict.ts";
import { noOptions } from "../plan/bounds.ts";
import type { BuiltInExpectation } from "./built-in.ts";
import { conclude, listed, undecided } from "./findings.ts";
import { readBalances } from "./read-balances.ts";

/**
 * Expects that no value appears or disappears. On every validator, each wallet's balance must match the chain's
 * transfers. No note may be spent twice, and mempools must become empty. Transactions that are invalid on purpose may
 * stay in mempools: no block may contain them, but a node can't know whether they will become valid.
 */
export const conservation: BuiltInExpectation<typeof noOptions> = {
  kind: "conservation",
  options: noOptions,
  comes: "on-request",
  needsChain: true,
  dependsOnPace: false,

  figures: () => ["wallets", "nodes", "wrongBalances", "violations", "pending"],

  describe: (_options, { wallets }) => [
    `the ${counted(wallets.count + (wallets.named?.length ?? 0), "wallet")} keep ${namedValues(wallets).reduce((sum, value) => sum + value, wallets.totalFunds)} tokens in total; on every validator, each balance matches the transfers; mempools become empty`,
  ],

  object(_options, { wallets }) {
    if (wallets.count + namedValues(wallets).length > 0) return [];
    const message = "conservation has nothing to judge: the plan has no wallets";
    return [
      { code: "NR-PLAN-EXPECTATION", path: "options", message, hint: "Add wallets, or remove expectConservation." },
    ];
  },

  whyNotAttached: () => "needs every block since genesis, but an attached run only sees new ones",
  collect: readBalances,
  judge,
};

function judge({ events }: Evidence): Judgement {
  const value = foldValue(events);
  const { funded, balances, mempools } = value;
  if (!funded || balances.length === 0)
    return undecided("no balance was read: the run ended first, or no validator answered");
  const ledgers = balances.map(({ node, tip }) => ({ node, tip, ledger: value.ledgerAt(tip) }));
  const unknown = ledgers.find(({ ledger }) => ledger === null);
  if (unknown)
    return undecided(`the transfers of the chain of ${unknown.node} up to block ${unknown.tip} were not recorded`);

  const start = funded.reduce((sum, one) => sum + BigInt(one.value), 0n);
  const totals = ledgers.map(({ ledger }) => ledger?.total ?? 0n);
  const violations = [...new Set(ledgers.flatMap(({ ledger }) => ledger?.violations ?? []))];
  // A named wallet has an entry for each of its notes.
  const owners = [...new Map(funded.map((one) => [one.wallet, one])).values()];
  const wrong = balances.flatMap((read) => wrongBalances(read, owners, value.ledgerAt(read.tip)));
  const invalid = foldTransactions(events).filter((life) => life.invalid && life.acceptances.length > 0).length;
  const full = mempools.flatMap(({ node, pending }) =>
    pending > invalid ? [{ node, pending: pending - invalid }] : [],
  );
  const unanswered = balances.flatMap((read) => Object.values(read.balances)).filter((one) => one === null).length;
  const end = totals.find((total) => total !== start) ?? start;
  const facts = `${owners.length} wallets had ${start} tokens and have ${end}; ${counted(wrong.length, "balance")} of ${owners.length * balances.length} wrong, ${counted(violations.length, "invalid transfer")}, ${counted(full.length, "mempool")} not empty`;
  const failed = violations.length + wrong.length + full.length > 0 || end !== start;
  const doubt = unanswered > 0 ? `${counted(unanswered, "balance")} missing from the nodes' answers` : null;
  return {
    ...conclude(failed, doubt, facts),
    figures: {
      wallets: owners.length,
      nodes: balances.length,
      startTokens: String(start),
      endTokens: String(end),
      wrongBalances: wrong.length,
      violations: violations.length,
      pending: full.reduce((sum, { pending }) => sum + pending, 0),
    },
    limits: { wrongBalances: 0, violations: 0, pending: 0 },
    findings: listed([
      ...violations,
      ...wrong,
      ...full.map(({ node, pending }) => `${node} still has ${counted(pending, "transaction")} in its mempool`),
    ]),
  };
}

function wrongBalances(
  { node, tip, balances }: ValueEvidence["balances"][number],
  funded: NonNullable<ValueEvidence["funded"]>,
  ledger: ReplayedLedger | null,
): readonly string[] {
  return funded.flatMap(({ wallet, pk }) => {
    const reported = balances[wallet] ?? null;
    const expected = ledger?.balances.get(pk) ?? 0n;
    if (reported === null || BigInt(reported) === expected) return [];
    return [
      `${node} reports ${reported} tokens for ${wallet} at block ${tip}, but the transfers add up to ${expected}`,
    ];
  });
}

import { sumBy } from "../core/statistics/sum.ts";
import type { EventOf } from "../model/events/events.ts";
import { foldTransactions } from "../model/evidence/folds/transactions.ts";
import { counted, names } from "../model/evidence/text.ts";
import { namedValues } from "../model/plan-wallets.ts";
import type { Judgement, Violation } from "../model/verdict.ts";
import { noOptions } from "../plan/bounds.ts";
import { CONSERVATION_RULES } from "./conservation.rules.ts";
import { conclude, listed, undecided } from "./judging/judgements.ts";
import { violation } from "./judging/lateness.ts";
import { readBalances } from "./judging/read-balances.ts";
import { type Judging, withViolations } from "./judging/violations.ts";
import type { BuiltInExpectation } from "./kind.ts";
import { type RecordedLedger, recordedLedgers } from "./ledger/transfers.ts";

/**
 * Expects that no value appears or disappears. On every validator, each wallet's balance must match the chain's
 * transfers. No note may be spent twice, and mempools must become empty. Transactions that are invalid on purpose may
 * stay in mempools: no block may contain them, but a node can't know whether they will become valid.
 */
export const conservation: BuiltInExpectation<typeof noOptions> = {
  kind: "conservation",
  rule: "no value appeared or disappeared",
  rules: CONSERVATION_RULES,
  options: noOptions,
  comes: "on-request",
  needsChain: true,
  dependsOnPace: false,
  traits: ["judgesFees"],

  planning: {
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
  },

  observing: {
    collect: (ctx) => readBalances(ctx),
  },

  judge: withViolations(judge),

  results: {
    figures: () => ["wallets", "nodes", "wrongBalances", "violations", "pending"],
  },
};

function judge({ events, fails }: Judging): Judgement {
  const funding = events.find((event) => event.type === "wallets.funded");
  const balances = events.filter((event) => event.type === "node.balances");
  if (!funding || balances.length === 0)
    return undecided("no balance was read: the run ended first, or no validator answered");
  const funded = funding.wallets;
  // Use only the mempool sizes from the final readings, which begin with the funding event, and not those polled
  // earlier.
  const sizes = events.filter((event) => event.type === "node.mempool").filter(({ seq }) => seq > funding.seq);
  const mempools = [...new Map(sizes.map((size) => [size.node, size])).values()];
  const ledgerAt = recordedLedgers(events, funded);
  const readings: Reading[] = [];
  for (const read of balances) {
    const ledger = ledgerAt(read.tip);
    if ("missing" in ledger)
      return undecided(`the transfers of the chain of ${read.node} up to block ${read.tip} ${ledger.missing}`);
    readings.push({ read, ledger });
  }

  const start = funded.reduce((sum, one) => sum + BigInt(one.value), 0n);
  const ledgers = [...new Set(readings.map(({ ledger }) => ledger))];
  const violations = [...new Set(ledgers.flatMap((ledger) => ledger.violations))];
  // Remove duplicates, because a named wallet has one entry for each of its notes.
  const owners = [...new Map(funded.map((one) => [one.wallet, one])).values()];
  const wrong = readings.flatMap((reading) => wrongBalances(reading, owners));
  const invalid =
    foldTransactions(events).filter((life) => life.invalid && life.acceptances.length > 0).length +
    events.filter((event) => event.type === "operation.made" && event.role !== "valid").length +
    events.filter((event) => event.type === "operation.probed" && event.outcome !== "taken").length;
  const full = mempools.flatMap(({ node, pending }) =>
    pending > invalid ? [{ node, pending: pending - invalid }] : [],
  );
  const unanswered = balances.flatMap((read) => Object.values(read.balances)).filter((one) => one === null).length;
  const asked = sumBy(balances, (read) => Object.keys(read.balances).length);
  const last = ledgers.find((ledger) => ledger.total() !== start);
  const end = last?.total() ?? start;
  const facts = `${owners.length} wallets had ${start} tokens and have ${end}${last ? flowsText(last, start) : ""}; ${counted(wrong.length, "balance")} of ${asked} wrong, ${counted(violations.length, "invalid transfer")}, ${counted(full.length, "mempool")} not empty`;
  const failing = [
    ...violations.map((problem) => violation("invalid-transfer", problem, {}, { problem })),
    ...wrong,
    ...full.map(({ node, pending }) => {
      const text = `${node} still has ${counted(pending, "transaction")} in its mempool`;
      return violation("mempool-not-empty", text, { node }, { pending });
    }),
  ].filter(fails);
  const doubt = unanswered > 0 ? `${counted(unanswered, "balance")} missing from the nodes' answers` : null;
  return {
    ...conclude(failing.length > 0, doubt, facts),
    figures: {
      wallets: owners.length,
      nodes: balances.length,
      startTokens: String(start),
      endTokens: String(end),
      wrongBalances: wrong.length,
      violations: violations.length,
      pending: sumBy(full, ({ pending }) => pending),
    },
    limits: { wrongBalances: 0, violations: 0, pending: 0 },
    findings: listed(failing.map(({ text }) => text)),
  };
}

/** Names the legitimate ways in which the total has changed. */
function flowsText({ totals: { fees, deposited, minted } }: RecordedLedger, start: bigint): string {
  const flows = Object.entries({ fees, deposits: deposited, rewards: minted - start }).filter(([, sum]) => sum > 0n);
  return flows.length === 0 ? "" : `, after ${names(flows.map(([name, sum]) => `${name} of ${sum}`))}`;
}

interface Reading {
  readonly read: EventOf<"node.balances">;
  readonly ledger: RecordedLedger;
}

function wrongBalances(
  { read: { node, tip, balances }, ledger }: Reading,
  funded: EventOf<"wallets.funded">["wallets"],
): readonly Violation[] {
  return funded.flatMap(({ wallet, pk }) => {
    const reported = balances[wallet] ?? null;
    const expected = ledger.balanceOf(pk);
    if (reported === null || BigInt(reported) === expected) return [];
    const text = `${node} reports ${reported} tokens for ${wallet} at block ${tip}, but the transfers add up to ${expected}`;
    return violation("balance-mismatch", text, { node }, { wallet, excess: Number(BigInt(reported) - expected) });
  });
}

import type { ScenarioBuilder } from "../../scenario/builder/scenario.ts";
import type { SelftestCase } from "./case.ts";

const EVERY_NODE = [0, 1, 2, 3, 4];

function withPayments(it: ScenarioBuilder): ScenarioBuilder {
  return it.wallets(24).transactionsWith((txs) => txs.rate(2).users(24));
}

function caughtByLedger(
  misbehaviour: NonNullable<SelftestCase["misbehaviour"]>,
  what: string,
  said: RegExp,
  rest: Partial<SelftestCase> = {},
): SelftestCase {
  const caught = { expectation: "ledger", names: [said] };
  return {
    name: misbehaviour.kind,
    what,
    caught,
    misbehaviour,
    nodes: [2],
    drive: "30s",
    extend: withPayments,
    ...rest,
  };
}

/** Nodes whose ledgers are wrong, although they agree on a chain that takes every transaction. */
export const LEDGER_CASES: readonly SelftestCase[] = [
  caughtByLedger(
    { kind: "miscount-balances" },
    "one node reports balances that are 1 too high",
    /validator-2 reports a balance of \d+ for wallet-user-\d+, but its chain gives \d+/,
  ),
  caughtByLedger(
    { kind: "keep-spent-notes" },
    "one node's wallet keeps the notes that are spent",
    /validator-2 reports .* still lists note \w+ of \d+, which transaction \w+ spent in block/,
  ),
  caughtByLedger(
    { kind: "mint-value" },
    "on every node, each payment adds 1 to a note of stake",
    /for the stake of \S+, but its chain gives 1000/,
    { nodes: EVERY_NODE },
  ),
  caughtByLedger(
    { kind: "include-twice" },
    "every node puts each payment into its block twice",
    /in which transaction \w+ was already included in block/,
    { nodes: EVERY_NODE },
  ),
  caughtByLedger(
    { kind: "keep-included" },
    "one node keeps transactions in its mempool until they are final",
    /validator-2 still has transaction \w+ in its mempool, although its chain includes it/,
  ),
  caughtByLedger(
    { kind: "forget-statuses" },
    "after a restart, a node doesn't know the transactions of its chain",
    /validator-2 doesn't know transaction \w+, but its chain includes it/,
    {
      drive: "60s",
      extend: (it) =>
        withPayments(it)
          .enableNodeControl()
          .chaosWith((chaos) => chaos.restart({ at: "20s", targets: "validator-2" })),
    },
  ),
  caughtByLedger(
    { kind: "lag-channel-tips" },
    "one node reports the last but one message of a channel as its tip",
    /validator-2 says that the tip of channel \w+ is \w+, but block/,
    { extend: (it) => withPayments(it).inscriptionsWith((inscriptions) => inscriptions.rate(1)) },
  ),
  caughtByLedger(
    { kind: "hide-pending" },
    "one node doesn't know the status of the transactions in its mempool",
    /validator-2 lists transaction \w+ in its mempool, but gives its status as unknown/,
    { drive: "90s", extend: (it) => it.wallets(60).transactionsWith((txs) => txs.rate(6).users(60)) },
  ),
  caughtByLedger(
    { kind: "miscount-pending" },
    "one node counts one more transaction than its mempool has",
    /validator-2 counts \d+ transactions? in its mempool, but lists \d+/,
  ),
  caughtByLedger(
    { kind: "fail-statuses" },
    "one node answers each request for the status of a transaction with an error",
    /validator-2 keeps answering POST \S+ with status 500/,
  ),
  caughtByLedger(
    { kind: "fail-balances" },
    "one node answers each request for a balance with an error",
    /validator-2 can't tell the balance of/,
  ),
  caughtByLedger(
    { kind: "ignore-named-block" },
    "one node tells notes and balances at its tip, whichever block is asked for",
    /validator-2 is right about wallet-user-\d+ at its tip, but not at block/,
  ),
];

import { hexToBytes } from "../../../core/bytes.ts";
import type { StepNode } from "../../../workloads/steps/nodes/step-node.ts";
import type { KnownTransaction } from "../../../workloads/steps/wallets/transaction.ts";
import type { Content } from "../../../workloads/steps/wallets/verbs.ts";
import type { Cast } from "../cast.ts";
import { SPENDABLE_DEPTH } from "../money.ts";
import { STRANGER } from "../network.ts";
import { type Action, acting, onLogos, type Phrase, planning } from "../phrase.ts";
import { within, wrongSentence } from "../sentence.ts";
import type { Stage } from "../stage.ts";
import { lastWritten } from "../write-ahead-log.ts";
import { afterStart } from "./nodes.ts";
import { send } from "./payments.ts";

/** The database key under which a node saves its mempool, and the time limit for saving it, in seconds. */
const MEMPOOL_KEY = "recovery/mempool";
const SAVING_SECONDS = 5;

export const TRANSACTION_PHRASES: readonly Phrase[] = [
  planning(
    "I submit funded transfer transaction {alias} of {amount} LGO/LOGOS from wallet {wallet} to wallet {recipient}",
    (cast, alias, amount, from, to) => {
      cast.userWallet(from);
      return async (stage) =>
        stage.transactions.set(alias, await send(stage, stage.holder(from), stage.recipient(to), 1, amount));
    },
  ),
  planning(
    "I prepare transfer transaction {alias} of {amount} LGO/LOGOS from wallet {wallet} to wallet {wallet}",
    prepare,
  ),
  planning(
    "I prepare transfer transaction {alias} of {amount} LOGOS from wallet {wallet} to wallet {wallet} proven at the genesis block",
    (cast, alias, amount, from, to) => {
      // A wallet proves at the genesis only while its chain is short, so prepare the transfer when its node starts.
      const { node } = cast.wallet(from);
      const prepared = prepare(cast, alias, amount, from, to);
      const action: Action = async (stage) => {
        await prepared(stage);
        const { height } = stage.node(node).chain();
        stage.steps.expect(height, `the height at which ${alias} was proved`).toBeLessThanOrEqual(SPENDABLE_DEPTH);
      };
      afterStart(cast).push({ node, action });
    },
  ),
  acting("I submit prepared transaction {transaction} via node {node}", (stage, transaction, via) =>
    stage.signed(transaction).submit({ via }),
  ),
  planning("I submit prepared transaction {transaction} to nodes:", (cast, alias) => {
    const nodes = listedNodes(cast);
    return (stage) => stage.signed(stage.transaction(alias)).submit({ via: nodes(stage) });
  }),

  planning("I submit inscription transaction {alias} of {int} KiB from wallet {wallet}", (cast, alias, kib, from) =>
    inscribe(cast, alias, from, { size: kib * 1_024 }),
  ),
  planning(
    "I submit inscription transaction {alias} with payload {string} from wallet {wallet}",
    (cast, alias, text, from) => inscribe(cast, alias, from, text),
  ),

  planning("I submit invalid transfer transaction {alias} to node {node}", (cast, alias, node) => {
    cast.hasStranger = true;
    return async (stage) => (await invalid(stage, alias, node, "unknown-note")).submit();
  }),
  planning("I submit a stateless-invalid transfer transaction {alias} to node {node}", tryInvalid),
  planning("I try to submit invalid transaction {alias} to node {node}", tryInvalid),
  ...onLogos(
    acting("transaction {transaction} is rejected during preverification", async ({ steps, refusals }, transaction) => {
      steps.expect(refusals.get(transaction) ?? "no refusal", "the node's answer").toContain("Inputs cannot be empty");
    }),
  ),

  acting(
    "transaction {transaction} is included on node {node} in {int} seconds",
    ({ steps }, transaction, on, seconds) => steps.expect(transaction).toBeIncluded({ on, ...within(seconds) }),
  ),
  acting("transaction {transaction} is not included in {int} seconds", (stage, transaction, seconds) =>
    stage.steps
      .expect(transaction)
      .not.toBeIncluded({ on: stage.all(), within: "1s", staysFor: within(seconds).within }),
  ),
  planning(
    "all transactions with prefix {string} are included on node {node} in {int} seconds",
    (cast, prefix, node, seconds) => {
      const all = withPrefix(cast, prefix);
      return (stage) => stage.steps.expect(all(stage)).toBeIncluded({ on: stage.node(node), ...within(seconds) });
    },
  ),
  planning(
    "all transactions with prefix {string} are finalized on node {node} in {int} seconds",
    (cast, prefix, node, seconds) => {
      const all = withPrefix(cast, prefix);
      return async (stage) => {
        const transactions = all(stage);
        // Check that the ids differ, because two equal payments from the same note would be the same transaction.
        stage.steps
          .expect(new Set(transactions.map(({ id }) => id)).size, "the number of different ones")
          .toBe(transactions.length);
        await stage.steps.expect(transactions).toBeFinal({ on: stage.node(node), ...within(seconds) });
      };
    },
  ),

  planning("transaction {transaction} is pending in mempool of nodes in {int} seconds:", (cast, alias, seconds) => {
    const nodes = listedNodes(cast);
    return (stage) =>
      stage.steps.expect(stage.transaction(alias)).toBePending({ on: nodes(stage), ...within(seconds) });
  }),
  acting(
    "transaction {transaction} is not pending in mempool of all nodes in {int} seconds",
    (stage, transaction, seconds) =>
      stage.steps.expect(transaction).not.toBePending({ on: stage.all(), ...within(seconds) }),
  ),
  planning(
    "transaction {transaction} remains not pending in mempool of all nodes for {int} blocks in {int} seconds",
    (_, alias, blocks, seconds) => {
      if (blocks === 0) throw wrongSentence("nothing can be seen in 0 blocks", "Write 1 or more.");
      return (stage) => staysAbsent(stage, alias, blocks, seconds);
    },
  ),
  ...onLogos(
    planning("mempool recovery for node {node} contains transaction {transaction}", (cast, node, alias) => {
      cast.needs.add("local");
      return (stage) => isSaved(stage, stage.node(node), alias);
    }),
  ),
];

function listedNodes(cast: Cast): (stage: Stage) => readonly StepNode[] {
  const names = cast.table(["node_name"]).map((row) => cast.node(row.node_name));
  return (stage) => names.map((name) => stage.node(name));
}

function withPrefix({ aliases }: Cast, prefix: string): (stage: Stage) => readonly KnownTransaction[] {
  const names = [...aliases].filter((alias) => alias.startsWith(prefix));
  if (names.length > 0) return (stage) => names.map((name) => stage.transaction(name));
  throw wrongSentence(
    `no transaction's name begins with ${JSON.stringify(prefix)}`,
    "Name them in an earlier sentence.",
  );
}

function prepare(cast: Cast, alias: string, amount: number, from: string, to: string): Action {
  cast.userWallet(from);
  return async (stage) => {
    const holder = stage.holder(from);
    const transaction = await holder.wallet.prepare.pay(stage.wallet(to), amount, await stage.terms(holder));
    holder.sent.push(transaction);
    stage.transactions.set(alias, transaction);
  };
}

function inscribe(cast: Cast, alias: string, from: string, content: Content): Action {
  cast.userWallet(from);
  return async (stage) => {
    const holder = stage.holder(from);
    const transaction = await holder.wallet.inscribe(content, { channel: alias, ...(await stage.terms(holder)) });
    holder.sent.push(transaction);
    stage.transactions.set(alias, transaction);
  };
}

async function invalid(stage: Stage, alias: string, node: string, defect: "no-inputs" | "unknown-note") {
  const stranger = stage.planned(STRANGER);
  const transaction = await stranger.prepare.pay(stranger, 1_000, { invalid: defect, via: stage.node(node) });
  stage.transactions.set(alias, transaction);
  return transaction;
}

function tryInvalid(cast: Cast, alias: string, node: string): Action {
  cast.hasStranger = true;
  return async (stage) => {
    const transaction = await invalid(stage, alias, node, "no-inputs");
    stage.refusals.set(transaction, await transaction.trySubmit());
  };
}

/**
 * Checks that a transaction stays out of the chain for some blocks. The count begins once no mempool has the
 * transaction, and uses the node with the lowest height.
 */
function staysAbsent(stage: Stage, alias: string, blocks: number, seconds: number): Promise<void> {
  const nodes = stage.all();
  const transaction = stage.transaction(alias);
  let target: number | undefined;
  const look = async () => {
    const lowest = Math.min(...nodes.map((node) => node.chain().height));
    const pending = await Promise.all(nodes.map((on) => transaction.isPending({ on })));
    const having = nodes.filter((_, index) => pending[index]);
    if (having.length > 0) {
      const seen = `it is pending${target === undefined ? "" : " again"} on ${having.map((node) => stage.nameOf(node)).join(", ")}`;
      return { holds: false, seen, nodes: having.map(({ name }) => name), isFinal: target !== undefined };
    }
    target ??= lowest + blocks;
    return {
      holds: lowest >= target,
      seen: `it is in no mempool, and the lowest node is at height ${lowest} of ${target}`,
    };
  };
  return stage.steps.until(
    { subject: alias, verb: `stay out of all mempools for ${blocks} blocks`, nodes, look },
    within(seconds),
  );
}

/** Checks that a node has saved a pending transaction. Reads the write-ahead log, which gets each write first. */
async function isSaved(stage: Stage, node: StepNode, alias: string): Promise<void> {
  const { ctx, expect, until } = stage.steps;
  const transaction = stage.transaction(alias);
  expect(await transaction.isPending({ on: node }), `whether ${alias} is pending`).toBe(true);
  const hash = Buffer.from(hexToBytes(transaction.id));
  const look = async () => {
    const $ = ctx.$({ quiet: true, nothrow: true });
    const logs = (await $`find ${node.folder}/state -name ${"[0-9]*.log"}`).lines().filter(Boolean).sort();
    let saved: Buffer | undefined;
    for (const log of logs) {
      // Read the binary file as base64, because a command's output is decoded as text.
      saved = lastWritten(Buffer.from((await $`base64 < ${log}`).stdout, "base64"), MEMPOOL_KEY) ?? saved;
    }
    const holds = saved?.includes(hash) ?? false;
    return { holds, seen: saved ? `its saved mempool ${holds ? "has" : "lacks"} it` : "it has saved no mempool" };
  };
  await until({ subject: stage.nameOf(node), verb: `save ${alias}`, nodes: [node], look }, within(SAVING_SECONDS));
}

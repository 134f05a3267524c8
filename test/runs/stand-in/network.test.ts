import assert from "node:assert/strict";
import test from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { transactionHash } from "../../stand-in/chain/hashes.ts";
import { ZERO } from "../../stand-in/crypto/bytes.ts";
import { ed25519Sign } from "../../stand-in/crypto/keys.ts";
import { scratch } from "../../support/program.ts";
import { type FileValue, keysOf, signingKey } from "../../unit/stand-in/support/files.ts";
import { network, type RunningNode, until } from "../../unit/stand-in/support/running.ts";

const CHANNEL = "11".repeat(32);

async function transfer(node: RunningNode, amount = 5): Promise<string> {
  const { fee, stake } = keysOf(node.name);
  const keys = { change_public_key: fee.public, funding_public_keys: [fee.public] };
  const body = { tip: null, ...keys, recipient_public_key: stake.public, amount };
  return (await node.post("/wallet/transactions/transfer-funds", body)).hash;
}

/** Publishes an inscription the way that the real node's clients do. */
async function inscribe(node: RunningNode, text: string): Promise<string> {
  const { fee } = keysOf(node.name);
  const author = signingKey("author");
  const inscription = Buffer.from(text).toString("hex");
  const payload = { channel_id: CHANNEL, inscription, parent: ZERO, signer: author.public };
  const tx_builder = {
    mantle_tx: { ops: [{ opcode: 17, payload }] },
    ledger_inputs: [],
    pending_transfer: { inputs: [], outputs: [] },
    channel_multi_sig_proofs: {},
  };
  const { funded_tx, transfer_proof } = await node.post("/wallet/fund", {
    tip: null,
    tx_builder,
    change_public_key: fee.public,
    funding_public_keys: [fee.public],
    max_tx_fee: 1_000_000,
    priority_fee_percent: 12,
  });
  const hash = transactionHash(funded_tx.ops);
  const ops_proofs = [{ Ed25519Sig: ed25519Sign(author.secret, hash) }, transfer_proof];
  await node.post("/mempool/add/tx", { mantle_tx: funded_tx, ops_proofs });
  return hash;
}

const peersOf = async (node: RunningNode): Promise<number> => (await node.get("/network/info")).n_peers;
const waits = async (node: RunningNode, hash: string): Promise<boolean> =>
  (await node.get("/mempool/view")).includes(hash);

let notes = 0;

/** Submits an inscription that pays nothing. It needs no wallet, and waits in the mempool until a node leads. */
async function note(node: RunningNode): Promise<string> {
  const author = signingKey("author");
  const inscription = Buffer.from(`note ${notes++}`).toString("hex");
  const ops = [
    { opcode: 17 as const, payload: { channel_id: CHANNEL, inscription, parent: ZERO, signer: author.public } },
  ];
  const hash = transactionHash(ops);
  await node.post("/mempool/add/tx", {
    mantle_tx: { ops },
    ops_proofs: [{ Ed25519Sig: ed25519Sign(author.secret, hash) }],
  });
  return hash;
}

/** Waits until messages get from one node to the other. Real nodes lose those that they send right after connecting. */
async function isHeard(from: RunningNode, to: RunningNode): Promise<void> {
  const sent: string[] = [];
  await until(`a message from ${from.name} to ${to.name}`, async () => {
    sent.push(await note(from));
    return (await to.get("/mempool/view")).some((hash: string) => sent.includes(hash));
  });
}

async function finalTransactions(node: RunningNode): Promise<string[]> {
  const blocks: FileValue[] = await node.get("/cryptarchia/blocks?slot_from=0&slot_to=9999");
  return blocks.flatMap(({ transactions }) => transactions.map((item: FileValue) => item.mantle_tx.hash));
}

test("a transfer and an inscription become final on all three nodes", async (t) => {
  const nodes = await network(t, scratch(t), { names: ["a", "b", "c"] });
  for (const node of nodes) node.start();
  for (const node of nodes) await node.ready();
  for (const node of nodes) await until("two peers", async () => (await peersOf(node)) === 2);
  const [first, second] = nodes as [RunningNode, RunningNode];
  const hashes = [await transfer(first), await inscribe(second, "hello")];
  for (const node of nodes) {
    await until(`both transactions in final blocks of ${node.name}`, async () => {
      const final = await finalTransactions(node);
      return hashes.every((hash) => final.includes(hash));
    });
  }
  const channel = await first.get(`/channel/${CHANNEL}`);
  assert.deepEqual(channel.accredited_keys, [signingKey("author").public]);
  assert.deepEqual(await first.post("/mantle/status", hashes), ["Unknown", "Unknown"]);
});

test("late and restarted nodes catch up with the others", async (t) => {
  const nodes = await network(t, scratch(t), { names: ["a", "b"], chance: [4, 5], k: 10 });
  const [early, late] = nodes as [RunningNode, RunningNode];
  // If this node ignored the restarted one for longer than k blocks take, a fork between them could become final.
  await early.start({ STAND_IN_PAUSE_FACTOR: "0.02" }).ready();
  await until("some blocks", async () => (await early.info()).height >= 3);
  await late.start().ready();
  const caughtUp = async () => {
    const [one, other] = [await early.info(), await late.info()];
    return one.height >= 3 && one.tip === other.tip;
  };
  await until("a common tip", caughtUp);
  await late.end("SIGKILL");
  await late.start().ready();
  await until("a common tip after the restart", caughtUp);
});

test("stand-in peers ignore a restarted node's messages for a while", async (t) => {
  // No node wins a slot, so transactions stay pending.
  const nodes = await network(t, scratch(t), { names: ["a", "b"], chance: [1, 1_000_000] });
  const quick = { STAND_IN_PAUSE_FACTOR: "0.2" };
  const [staying, restarting] = nodes.map((node) => node.start(quick)) as [RunningNode, RunningNode];
  await Promise.all(nodes.map((node) => node.ready()));
  await until("a connection", async () => (await peersOf(staying)) === 1);
  await isHeard(restarting, staying);
  await restarting.end("SIGKILL");
  await restarting.start(quick).ready();
  await until("a new connection", async () => (await peersOf(restarting)) === 1);
  const lost = await note(restarting);
  await isHeard(staying, restarting);
  await sleep(1_000);
  // A restarted real node's only peer may ignore it for minutes. Staying down until the old connection ends helps.
  await restarting.end("SIGKILL");
  await until("the end of the connection", async () => (await peersOf(staying)) === 0);
  assert.equal(await waits(staying, lost), false);
  await restarting.start(quick).ready();
  await isHeard(restarting, staying);
});

test("no stand-in node reconnects to the hub of a star after it restarts", async (t) => {
  const dials = (name: string) => (name === "hub" ? [] : ["hub"]);
  const nodes = await network(t, scratch(t), { names: ["hub", "b", "c"], dials, chance: [1, 1_000_000] });
  const [hub, leaf, other] = nodes.map((node) => node.start()) as [RunningNode, RunningNode, RunningNode];
  await Promise.all(nodes.map((node) => node.ready()));
  await until("both leaves", async () => (await peersOf(hub)) === 2);
  const passed = await transfer(leaf, 1);
  await until("a transfer by way of the hub", () => waits(other, passed));
  await hub.end("SIGINT");
  await hub.start().ready();
  const stuck = await transfer(leaf, 2);
  await sleep(3_000);
  assert.equal(await peersOf(hub), 0);
  assert.equal(await waits(other, stuck), false);
});

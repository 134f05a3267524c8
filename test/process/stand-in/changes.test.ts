import assert from "node:assert/strict";
import { describe, it, type TestContext } from "node:test";
import { noteIds } from "../../stand-in/chain/hashes.ts";
import { ZERO_PROOF } from "../../stand-in/chain/types.ts";
import { REAL_NODE } from "../../support/logos-node.ts";
import { SLOW } from "../../support/marks.ts";
import { scratch } from "../../support/program.ts";
import { type FileValue, genesisBlock, keysOf, notesFor } from "../../unit/stand-in/support/files.ts";
import { network, type RunningNode, until } from "../../unit/stand-in/support/running.ts";

const FEE = keysOf("a").fee.public;
const NOTES = notesFor(["a"]);
const inputs = noteIds({ opcode: 0, payload: { inputs: [], outputs: NOTES } }).slice(-1);
const mantle_tx = { ops: [{ opcode: 0, payload: { inputs, outputs: [] } }] };

async function changed(t: TestContext, STAND_IN_CHANGE: string): Promise<RunningNode> {
  const change = (_: FileValue, { cryptarchia }: FileValue) => {
    cryptarchia.genesis_block = genesisBlock(NOTES, "changed", Math.floor(Date.now() / 1_000), true);
  };
  const [node] = await network(t, scratch(t), { names: ["a"], k: 50, chance: [9, 10], change });
  return await (node as RunningNode).start({ STAND_IN_CHANGE }).ready();
}

const submit = (node: RunningNode, ops_proofs = [{ ZkSig: ZERO_PROOF }]) =>
  node.post("/mempool/add/tx", { mantle_tx, ops_proofs });

async function hasSpent(node: RunningNode): Promise<boolean> {
  await until("an empty mempool", async () => (await node.get("/mempool/view")).length === 0);
  return (await node.get(`/wallet/${FEE}/balance`)).balance < 1e8;
}

describe("a changed stand-in", { concurrency: 3, skip: REAL_NODE && "a real node can't be changed" }, () => {
  it(
    "with the planted change accepts-any-proof, the stand-in node includes a transfer with an invalid proof",
    SLOW,
    async (t) => {
      const node = await changed(t, "accepts-any-proof");
      await submit(node);
      assert.equal(await hasSpent(node), true);
    },
  );

  it(
    "with the planted change refuses-opcode, the stand-in node checks the number of proofs, and then refuses the operation",
    SLOW,
    async (t) => {
      const node = await changed(t, "refuses-opcode 0");
      await assert.rejects(submit(node, []), /422: .*The number of proofs/);
      await assert.rejects(submit(node), /422: .*Incorrect proof type for Transfer/);
    },
  );

  it(
    "with the planted change drops-opcode, the stand-in node accepts the operation but never includes it",
    SLOW,
    async (t) => {
      const node = await changed(t, "drops-opcode 0");
      const keys = { change_public_key: FEE, funding_public_keys: [FEE], recipient_public_key: FEE };
      await node.post("/wallet/transactions/transfer-funds", { ...keys, amount: 1 });
      assert.equal(await hasSpent(node), false);
    },
  );

  it("with the planted change exits-on-opcode, the stand-in node exits when the operation comes with a proof", async (t) => {
    const node = await changed(t, "exits-on-opcode 0");
    await assert.rejects(submit(node, []), /422: .*The number of proofs/);
    await assert.rejects(submit(node));
    assert.match((await node.started.finished).stdout, /A panic occurred/);
  });

  it(
    "with the planted change genesis-time, the stand-in node misreads the start time and still makes blocks",
    SLOW,
    async (t) => {
      const node = await changed(t, "genesis-time");
      await until("two blocks", async () => (await node.info()).height > 1);
      assert.ok((await node.get("/time/info")).current_slot > 800_000_000);
    },
  );

  it(
    "the stand-in node can give the genesis provider a different declaration id, or omit the declaration",
    SLOW,
    async (t) => {
      const idsWith = async (change: string) =>
        Object.keys(await (await changed(t, change)).get("/mantle/sdp/declarations"));
      const other = await idsWith("declaration-id");
      assert.equal(other.length, 1);
      assert.notDeepEqual(other, await idsWith(""));
      assert.deepEqual(await idsWith("no-genesis-providers"), []);
    },
  );
});

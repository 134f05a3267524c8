import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { posix } from "node:path";
import test from "node:test";
import { Replay } from "../../../../lib/expectations/ledger/replay.ts";
import { genesisState, replayBlock } from "../../../../lib/expectations/ledger/rules.ts";
import { balanceOf, type ModelState } from "../../../../lib/expectations/ledger/state.ts";
import { ZERO_ID } from "../../../../lib/model/chain/types.ts";
import type { DecodedBlock, DecodedTx, Operation } from "../../../../lib/model/node/chain-ledger.ts";

const note = (id: string, owner: string, value: number) => ({ id, owner, value: BigInt(value) });
const GENESIS = genesisState("g", [
  { type: "mint", outputs: [note("a0", "a", 100), note("b0", "b", 50), note("stake", "s", 9)] },
  { type: "lock", note: "stake" },
]);

const tx = (id: string, operations: Operation | Operation[], least = 0, isExact = false): DecodedTx => ({
  id,
  operations: [operations].flat(),
  fee: { least: BigInt(least), isExact },
});
const pay = (input: string, ...outputs: ReturnType<typeof note>[]) =>
  ({ type: "transfer", inputs: [input], outputs }) as const;
const message = (id: string, parent: string, signer = "k") =>
  ({ type: "message", channel: "c", id, parent, signer }) as const;
const DECLARE = { type: "declare", declaration: "d", note: "a0" } as const;

/** Replays one block for each list of transactions. */
function replayed(...blocks: DecodedTx[][]): { state: ModelState; kinds: string[] } {
  let state = GENESIS;
  const kinds: string[] = [];
  for (const [index, txs] of blocks.entries()) {
    const result = replayBlock(state, { id: `b${index + 1}`, parent: state.block.id, effects: [], txs });
    ({ state } = result);
    kinds.push(...result.breaches.map(({ kind }) => kind));
  }
  return { state, kinds };
}

test("the ledger model imports neither the embedded node nor the rules of its chain, not even indirectly", () => {
  const files = new Set(globSync("lib/expectations/ledger/*.ts"));
  assert.ok(files.size > 5);
  for (const file of files) {
    for (const [, path = ""] of readFileSync(file, "utf8").matchAll(
      /^(?:import|export) (?!type )[^;]*?"(\.[^"]+)";/gm,
    )) {
      files.add(posix.join(posix.dirname(file), path));
    }
  }
  const shared = [...files].filter((file) => /^lib\/(nodes\/embedded|model\/chain)\//.test(file));
  assert.deepEqual(shared, ["lib/model/chain/types.ts"]);
  assert.doesNotMatch(
    readFileSync("lib/nodes/embedded/chain-ledger.ts", "utf8"),
    /devnet\/|chain\/(ledger|gas|verify-tx)\.ts/,
  );
});

test("a payment and one that spends its change can share a block", () => {
  const { state, kinds } = replayed([
    tx("t1", pay("a0", note("b1", "b", 10), note("a1", "a", 88)), 2),
    tx("t2", pay("a1", note("b2", "b", 10), note("a2", "a", 75)), 2),
  ]);
  assert.deepEqual(kinds, []);
  assert.deepEqual([balanceOf(state, "a"), balanceOf(state, "b"), state.totals.fees], [75n, 70n, 5n]);
  assert.equal(balanceOf(GENESIS, "a"), 100n, "the parent's state stays as it was");
});

test("a private payment may spend from the oldest root of the window, and the notes of its own transaction", () => {
  const root = { height: 0, window: 2 };
  const twice = [pay("a0", note("a1", "a", 100)), pay("a1")].map((one) => ({ ...one, root }));
  assert.deepEqual(replayed([], [tx("t", twice)]).kinds, []);
});

const BREACHES: Readonly<Record<string, DecodedTx[][]>> = {
  "value-created": [[tx("t", pay("a0", note("x", "a", 101)))]],
  "value-destroyed": [[tx("t", pay("a0", note("x", "a", 99)), 0, true)]],
  "fee-too-low": [[tx("t", pay("a0", note("x", "a", 99)), 2)]],
  "note-created-twice": [[tx("t", pay("a0", note("b0", "b", 50)))]],
  "included-twice": [[tx("t", [])], [tx("t", [])]],
  "spent-twice": [[tx("t1", pay("a0"))], [tx("t2", pay("a0"))]],
  "spent-unknown-note": [[tx("t", pay("nothing"))]],
  "spent-locked-note": [[tx("t1", DECLARE)], [tx("t2", { type: "deposit", inputs: ["a0"] })]],
  "spent-foreign-note": [[tx("t", { ...pay("a0"), signer: "b" })]],
  "unknown-root": [[tx("t", { ...pay("a0"), root: { height: null, window: 2 } })]],
  "root-too-old": [[], [], [tx("t", { ...pay("a0"), root: { height: 0, window: 2 } })]],
  "note-too-young": [
    [tx("t1", pay("a0", note("a1", "a", 100)))],
    [tx("t2", { ...pay("a1"), root: { height: 0, window: 2 } })],
  ],
  "locked-unknown-note": [[tx("t", { ...DECLARE, note: "nothing" })]],
  "channel-forked": [[tx("t1", message("m1", ZERO_ID)), tx("t2", message("m2", ZERO_ID))]],
  "channel-of-another": [[tx("t1", message("m1", ZERO_ID)), tx("t2", message("m2", "m1", "thief"))]],
  "declared-twice": [[tx("t1", DECLARE), tx("t2", DECLARE)]],
  "unknown-declaration": [[tx("t", { type: "activity", declaration: "d", nonce: 1 })]],
  "nonce-reused": [
    [tx("t1", DECLARE), tx("t2", { type: "activity", declaration: "d", nonce: 1 })],
    [tx("t3", { type: "withdraw", declaration: "d", nonce: 1 })],
  ],
};

for (const [kind, blocks] of Object.entries(BREACHES)) {
  test(`the ledger model finds ${kind}`, () => assert.deepEqual(replayed(...blocks).kinds, [kind]));
}

test("in the ledger model, a withdrawal unlocks its declaration's note, and a configuration changes a channel's author", () => {
  const { kinds } = replayed(
    [tx("t1", DECLARE), tx("t2", { type: "withdraw", declaration: "d", nonce: 1 }), tx("t3", message("m1", ZERO_ID))],
    [tx("t4", pay("a0")), tx("t5", { type: "configure", channel: "c" }), tx("t6", message("m2", "its id", "other"))],
  );
  assert.deepEqual(kinds, []);
});

test("after an unknown operation, the ledger model judges only state that the operation can't have changed", () => {
  const unknown = tx("t1", { type: "unknown", name: "opcode 99", touches: ["notes"] });
  const { kinds } = replayed([unknown], [tx("t2", pay("new", note("x", "a", 5))), tx("t3", message("m", "wrong"))]);
  assert.deepEqual(kinds, ["channel-forked"]);
});

test("a nullifier may not come twice, even after an unknown operation, and even if the model doesn't know its note", () => {
  const unknown = tx("t0", { type: "unknown", name: "opcode 99", touches: ["notes"] });
  const spend = (id: string, input: string) => tx(id, { ...pay(input), root: { height: 0, window: 9 } });
  for (const input of ["a0", "new"])
    assert.deepEqual(replayed([unknown], [spend("t1", input)], [spend("t2", input)]).kinds, ["spent-twice"]);
});

test("a node's list of a block's changes must be what the block's transactions spend and create", () => {
  const kindsWith = (spent: number, ...created: string[]) =>
    replayBlock(GENESIS, {
      id: "b",
      parent: "g",
      effects: [],
      txs: [tx("t", pay("a0", note("a1", "a", 100)))],
      changes: { spent, created },
    }).breaches.map(({ kind }) => kind);
  assert.deepEqual(kindsWith(1, "a1"), []);
  for (const kinds of [kindsWith(0, "a1"), kindsWith(1), kindsWith(1, "a1", "extra"), kindsWith(1, "a1", "a1")])
    assert.deepEqual(kinds, ["wrong-note-changes"]);
});

test("a note that was spent long ago still can't be spent again", () => {
  const blocks = Array.from({ length: 21 }, (_, block) =>
    Array.from({ length: 1_000 }, (_, index) => {
      const n = block * 1_000 + index;
      return tx(`t${n}`, pay(`a${n}`, note(`a${n + 1}`, "a", 100)));
    }),
  );
  const { state, kinds } = replayed(...blocks, [tx("again", pay("a0"))]);
  assert.equal(state.included.get("t0"), undefined, "the model's memory is bounded");
  assert.deepEqual(kinds, ["spent-unknown-note"]);
});

test("the ledger model replays a block once for all nodes and branches, and still checks a node that is far behind", async () => {
  const blocks = new Map<string, DecodedBlock>();
  for (let n = 1; n <= 30; n++)
    blocks.set(`b${n}`, { id: `b${n}`, parent: n > 1 ? `b${n - 1}` : "g", effects: [], txs: [] });
  blocks.set("rival", { id: "rival", parent: "b29", effects: [], txs: [tx("t", pay("a0"))] });
  const read: string[] = [];
  let news = 0;
  const source = {
    parentOf: (id: string) => (id === "b30" ? undefined : blocks.get(id)?.parent),
    read: async (id: string) => (read.push(id), blocks.get(id) ?? assert.fail(id)),
    replayed: () => void news++,
  };
  const replay = new Replay(GENESIS, 5);
  const states = await Promise.all(["b30", "b30", "rival"].map((tip) => replay.at(tip, source)));
  assert.deepEqual(
    states.map((state) => balanceOf(state, "a")),
    [100n, 100n, 0n],
  );
  assert.equal(read.length, 31);
  assert.equal((await replay.at("b2", source)).block.height, 2);
  assert.deepEqual([read.length, news], [33, 31]);
});

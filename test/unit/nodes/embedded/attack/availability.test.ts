import assert from "node:assert/strict";
import test from "node:test";
import { encodeBlob, recoverBlob, verifyShare } from "../../../../../lib/model/chain/blob.ts";
import { Writer } from "../../../../../lib/model/chain/encoding.ts";
import { merklePaths } from "../../../../../lib/model/chain/merkle.ts";
import { blobId } from "../../../../../lib/model/chain/suite.ts";
import {
  type Block,
  type Commitments,
  type DaParams,
  type Share,
  ZERO_ID,
} from "../../../../../lib/model/chain/types.ts";
import { signBlobOp } from "../../../../../lib/model/chain/wallet.ts";
import type { Output } from "../../../../../lib/nodes/embedded/machine/types.ts";
import { Forge } from "../machine/support/blocks.ts";
import { CONSENSUS, createFixture, slotTime } from "../machine/support/network.ts";
import { Mesh } from "./support/mesh.ts";

const CHANNEL = "da".repeat(32);
const DATA = Uint8Array.from({ length: 100 }, (_, i) => i);
/** Data-availability parameters with two subnetworks. The attacked node belongs to neither, and samples both. */
const DA: DaParams = {
  shares: 2,
  needed: 1,
  members: [
    ["mallory", "holder"],
    ["mallory", "holder"],
  ],
  samples: 2,
};
const fixture = createFixture({ nodes: 2, consensus: { f: 1 }, da: DA });
const forge = new Forge(fixture);
const [VICTIM, LEADER] = fixture.names as [string, string];
const { blob, shares } = encodeBlob(DATA, DA.shares, DA.needed);
const blobTx = signBlobOp({ channel: CHANNEL, parent: ZERO_ID, blob, size: DATA.length });

/** Creates a block with the blob, and `above` blocks on top of it. */
function chain(above: number): Block[] {
  const blocks = [forge.block(LEADER, 1, fixture.genesis.id, [blobTx])];
  for (let i = 0; i < above; i++) blocks.push(forge.block(LEADER, 2 + i, blocks.at(-1)?.id));
  return blocks;
}

function victim(slot: number): Mesh {
  return new Mesh(fixture, [VICTIM], ["mallory", "holder"], slotTime(slot));
}

function heightOf(nodes: Mesh): number {
  nodes.settle();
  return nodes.machine(VICTIM).info().height;
}

test("a node still samples a blob when a neighbour claims a much longer chain", () => {
  const nodes = victim(30);
  const [block] = chain(0) as [Block];
  nodes.say("mallory", VICTIM, { type: "hello", genesis: fixture.genesis.id, tip: "ab".repeat(32), height: 1_000_000 });
  nodes.say("mallory", VICTIM, { type: "block", block });
  assert.equal(heightOf(nodes), 0);
});

test("a node skips sampling for fetched blocks only if they are more than k blocks deep", () => {
  const { k } = CONSENSUS;
  for (const above of [k, k + 1]) {
    const nodes = victim(30);
    const blocks = chain(above);
    const want = blocks.at(-1)?.id ?? "";
    nodes.say("mallory", VICTIM, { type: "hello", genesis: fixture.genesis.id, tip: want, height: blocks.length });
    nodes.say("mallory", VICTIM, { type: "sync-reply", want, blocks, more: false });
    assert.equal(heightOf(nodes), above > k ? blocks.length : 0, `${above} above it`);
  }
});

/** Returns the subnetwork and holder of each request for a share. */
function asked(outputs: readonly Output[]): string[] {
  return outputs.flatMap((output) =>
    output.type === "send" && output.message.type === "sample-request" ? [`${output.message.index} ${output.to}`] : [],
  );
}

test("a node rejects a share with the wrong blob, index or commitments, and asks another holder", () => {
  const other = encodeBlob(Uint8Array.of(1), DA.shares, DA.needed).shares;
  const [zero, one] = shares as [Share, Share];
  const bad: Record<string, Share> = {
    "another blob's": other[0] as Share,
    "another blob's under this id": { ...(other[0] as Share), blob },
    "another index": one,
    "another index under this one": { ...one, index: 0 },
    "other commitments": { ...zero, commitments: { ...zero.commitments, size: 99 } },
    "a path that is too long": { ...zero, path: [...zero.path, ZERO_ID] },
    "no path": { ...zero, path: [] },
    "a longer column": { ...zero, column: new Uint8Array([...zero.column, 0]) },
  };
  for (const [what, share] of Object.entries(bad)) {
    const nodes = victim(1);
    const first = asked(nodes.feed(VICTIM, { type: "submit", call: 0, tx: blobTx })).find((line) =>
      line.startsWith("0 "),
    );
    const holder = first?.slice(2) ?? "";
    const outputs = nodes.say(holder, VICTIM, { type: "sample-reply", blob, index: 0, share });
    assert.deepEqual(asked(outputs), [holder === "mallory" ? "0 holder" : "0 mallory"], what);
  }
});

test("a node doesn't propose a blob if its only holder acknowledged the share but discarded it", () => {
  const da: DaParams = { shares: 2, needed: 2, members: [["mallory"], ["holder"]], samples: 2 };
  const { blob, shares } = encodeBlob(DATA, da.shares, da.needed);
  const single = createFixture({ nodes: 1, executors: 1, consensus: { f: 1 }, da });
  const [executor] = single.names as [string];
  const nodes = new Mesh(single, [executor], ["mallory", "holder"], slotTime(1));
  nodes.feed(executor, { type: "disperse", call: 0, request: { channel: CHANNEL, parent: ZERO_ID, data: DATA } });
  nodes.say("mallory", executor, { type: "share-ack", blob, index: 1 });
  assert.equal(
    nodes.machine(executor).mempoolMetrics().pendingItems,
    0,
    "an acknowledgement counts only for the member's own subnetwork",
  );
  nodes.say("mallory", executor, { type: "share-ack", blob, index: 0 });
  nodes.say("holder", executor, { type: "share-ack", blob, index: 1 });
  assert.equal(nodes.machine(executor).mempoolMetrics().pendingItems, 1);
  for (let slot = 2; slot < 12; slot++) {
    nodes.settle();
    for (const { to, message } of nodes.intercepted.splice(0)) {
      if (message.type !== "sample-request") continue;
      const share = to === "holder" ? (shares[message.index] ?? null) : null;
      nodes.say(to, executor, { type: "sample-reply", blob, index: message.index, share });
    }
    nodes.at(slotTime(slot));
    assert.equal(nodes.machine(executor).mempoolMetrics().pendingItems, 1);
  }
  assert.equal(nodes.machine(executor).info().height, 10);
});

/** Creates a disperser's commitments to arbitrary columns. */
function commitTo(columns: readonly Uint8Array[], needed: number, size: number): Share[] {
  const domain = new TextEncoder().encode("NOMOS_RUN_COLUMN_V1");
  const leaves = columns.map((column, index) => new Writer().bytes(domain).u16(index).bytes(column).finish());
  const { root, paths } = merklePaths(leaves);
  const commitments: Commitments = { root, shares: columns.length, needed, size };
  const id = blobId(commitments);
  return columns.map((column, index) => {
    return { blob: id, index, column, path: paths[index] ?? [], commitments };
  });
}

function* subsets<T>(items: readonly T[], size: number): Generator<T[]> {
  if (size === 0) return yield [];
  for (const [i, item] of items.entries())
    for (const rest of subsets(items.slice(i + 1), size - 1)) yield [item, ...rest];
}

test("any set of shares large enough to rebuild a blob detects incorrectly encoded columns", () => {
  const layouts = [
    [5, 2, 7],
    [4, 3, 10],
    [3, 1, 4],
    [6, 5, 5],
  ] as const;
  for (const [total, needed, size] of layouts) {
    const good = encodeBlob(DATA.slice(0, size), total, needed).shares.map(({ column }) => column);
    assert.deepEqual(commitTo(good, needed, size), encodeBlob(DATA.slice(0, size), total, needed).shares);
    const lies = good.map((_, liar) => good.map((column, i) => (i === liar ? column.map((byte) => byte ^ 1) : column)));
    const padded = good.map((column, i) => (i === needed - 1 ? Uint8Array.from([...column.slice(0, -1), 9]) : column));
    for (const columns of [...lies, ...(size % needed === 0 ? [] : [padded])]) {
      const told = commitTo(columns, needed, size);
      for (const chosen of subsets(told, needed)) {
        for (const share of chosen) assert.deepEqual(verifyShare(share), { ok: true });
        assert.throws(() => recoverBlob(chosen), { code: "NR-CHAIN-BLOB-INCONSISTENT" });
      }
    }
  }
});

test("a node rejects commitments with impossible parameters before doing any computation", () => {
  const [share] = shares as [Share];
  const absurd: Partial<Commitments>[] = [
    { size: 0 },
    { size: 0xffff_ffff },
    { needed: 0 },
    { needed: 3 },
    { shares: 0 },
    { shares: 257 },
    { shares: 65_535, needed: 65_535 },
    { needed: 1.5 },
    { shares: Number.NaN },
  ];
  for (const change of absurd) {
    const commitments = { ...share.commitments, ...change };
    let id = ZERO_ID;
    try {
      id = blobId(commitments);
    } catch {
      // A blob that can't be encoded has no id, so it can only be claimed under another blob's id.
    }
    const told: Share = { ...share, blob: id, commitments };
    assert.equal(verifyShare(told).ok, false, JSON.stringify(change));
    assert.throws(() => recoverBlob([told]), { code: "NR-CHAIN-SHARE-INVALID" });
  }
});

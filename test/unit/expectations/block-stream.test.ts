import assert from "node:assert/strict";
import test from "node:test";
import { digestOf } from "../../../lib/expectations/chain-rules/block-stream.ts";
import { chainRules } from "../../../lib/expectations/chain-rules.ts";
import type { EventData } from "../../../lib/model/events/events.ts";
import { planOf, Recording } from "../../support/recording.ts";

const ofStart = { node: "validator-0", start: 1 };
const consensus = { slotMs: 2_000, k: 50, f: 0.5, tieBreak: "first-seen" } as const;

type Line = Partial<EventData<"blocks.streamed">> & { readonly t?: number };

const heightOf = (id: string) => Number(id.slice(1)) || 0;
/** The branch `r` leaves the branch `b` after `b1`. Each block's slot is its height. */
const parentOf = (id: string) => (id === "r2" ? "b1" : id === "b1" ? "genesis" : `${id[0]}${heightOf(id) - 1}`);

/** Returns a run in which another node shows these blocks, and the first node's stream opens at `tip`. */
function opened(blocks: readonly string[], tip = "genesis"): Recording {
  const run = new Recording(planOf({ validators: 2, executors: 0 }, { consensus })).boot();
  run.at(100, "chain.protocol", { isPlanned: true }).at(100, "node.online", ofStart);
  run.at(150, "chain.view", { ...ofStart, tip: "genesis", height: 0, slot: 0, lib: "genesis", libHeight: 0 });
  run.at(200, "blocks.opened", { ...ofStart, tip });
  for (const block of blocks) {
    const height = heightOf(block);
    const seen = { node: "validator-1", block, parent: parentOf(block), height, slot: height, txs: [], messages: [] };
    run.at(2_000 * height + 100, "block.seen", seen);
  }
  return run;
}

/**
 * Records each line of the stream in its block's slot. The block is also the node's tip, unless the line sets `tip`.
 */
function streamed(run: Recording, ...lines: readonly (string | Line)[]): Recording {
  for (const one of lines) {
    const { block = "", tip = block, t, ...more } = typeof one === "string" ? ({ block: one } as Line) : one;
    const slot = heightOf(block);
    const state = { tip, tipSlot: heightOf(tip), lib: "genesis", libSlot: 0 };
    const line = { ...ofStart, block, parent: parentOf(block), slot, ...state, txs: 0, digest: "", ...more };
    run.at(t ?? 2_000 * slot + 500, "blocks.streamed", line);
  }
  return run;
}

function found(run: Recording): string[] {
  const { violations = [] } = chainRules.judge(run.at(200_000, "chain.audited", { answers: 0 }).evidence(), {});
  return violations
    .filter(({ kind }) => kind.startsWith("block-stream"))
    .map(({ kind, fields }) =>
      `${kind.slice("block-stream-".length)} ${fields["part"] ?? fields["block"] ?? ""}`.trim(),
    );
}

const FORK = ["b1", "b2", "r2", "r3"];
const RIVAL = { block: "r2", tip: "b2", t: 4_600 };

test("after a reorganisation, a stream of new blocks must also deliver the blocks that weren't the tip when they arrived", () => {
  assert.deepEqual(found(streamed(opened(FORK), "b1", "b2", RIVAL, "r3")), []);
  assert.deepEqual(found(streamed(opened(FORK), "b1", "b2", "r3")), ["gap r2"]);
});

test("a stream of new blocks may omit a competing block that its node never had, or may have had before the stream opened", () => {
  assert.deepEqual(found(streamed(opened([...FORK, "b3"]), "b1", "b2", "b3")), []);
  assert.deepEqual(found(streamed(opened(FORK, "b2"), "r3")), []);
});

test("a stream of new blocks may not repeat a block, unless the client has connected again", () => {
  const again = { block: "b2", t: 9_000 };
  assert.deepEqual(found(streamed(opened(FORK), "b1", "b2", again)), ["repeat b2"]);
  const run = streamed(opened(FORK), "b1", "b2").at(5_000, "blocks.closed", { ...ofStart, by: "connection" });
  assert.deepEqual(found(streamed(run.at(8_000, "blocks.opened", { ...ofStart, tip: "b2" }), again)), []);
});

test("a stream of new blocks may not give a block before its parent", () => {
  const late = { block: "r2", tip: "r3", t: 7_000 };
  assert.deepEqual(found(streamed(opened(FORK), "b1", "b2", "r3", late)), ["order r3"]);
});

test("a stream of new blocks may skip blocks only if its client has fallen so far behind that a full backlog follows the gap", () => {
  const chain = Array.from({ length: 30 }, (_, i) => `b${i + 1}`);
  const caughtUpAt = (t: number) =>
    found(
      streamed(
        opened(chain),
        "b1",
        ...chain.slice(4).map((block) => ({ block, t: Math.max(t, 2_000 * heightOf(block) + 500) })),
      ),
    );
  assert.deepEqual(caughtUpAt(45_000), []);
  assert.deepEqual(caughtUpAt(20_000), ["gap b4"]);
});

test("a stream of new blocks may neither fall silent nor end while its node runs on", () => {
  const moved = () =>
    streamed(opened(FORK), "b1").at(4_500, "chain.view", {
      ...ofStart,
      tip: "b2",
      height: 2,
      slot: 2,
      lib: "genesis",
      libHeight: 0,
    });
  const closed = (by: "node" | "connection") => moved().at(5_000, "blocks.closed", { ...ofStart, by });
  assert.deepEqual(found(moved()), ["gap b2"]);
  assert.deepEqual(found(closed("connection")), []);
  assert.deepEqual(found(closed("node")), ["ended"]);
  assert.deepEqual(found(closed("node").at(6_000, "node.ended", { ...ofStart, expected: true, why: "asked" })), []);
});

test("a stream of new blocks may end once its node is asked to stop, even if the node then hangs", () => {
  const stop = { ...ofStart, ms: 30_000, asked: "SIGINT", outcome: "killed", code: null, signal: "SIGKILL" } as const;
  const killedAt = (t: number) =>
    streamed(opened(FORK), "b1")
      .at(5_000, "blocks.closed", { ...ofStart, by: "node" })
      .at(t, "node.stopped", stop)
      .at(t, "node.ended", { ...ofStart, expected: true, why: "asked" });
  assert.deepEqual([34_900, 90_000].map(killedAt).map(found), [[], ["ended"]]);
});

test("each line of a stream of new blocks must match its block and the node's chain", () => {
  const withLast = (line: Line) => found(streamed(opened(FORK), "b1", "b2", { ...RIVAL, ...line }));
  assert.deepEqual(withLast({ tipSlot: 1 }), ["wrong tip's slot"]);
  assert.deepEqual(withLast({ tip: "r2" }), ["wrong tip"]);
  assert.deepEqual(found(streamed(opened(FORK), "b1", { block: "b2", tip: "b1" })), ["wrong tip"]);
  const withTxs = (txs: readonly string[]) => {
    const run = opened([]).block(1, { parent: "genesis", txs: ["x", "y"], on: ["validator-1"] });
    return found(streamed(run, { block: "b1", txs: txs.length, digest: digestOf(txs) }));
  };
  assert.deepEqual([["x", "y"], ["y", "x"], ["x"]].map(withTxs), [[], ["wrong transactions"], ["wrong transactions"]]);
  const run = streamed(opened(FORK), "b1", "b2");
  run.at(4_600, "chain.view", { ...ofStart, tip: "b2", height: 2, slot: 2, lib: "b1", libHeight: 1 });
  assert.deepEqual(found(run), ["wrong final block"]);
});

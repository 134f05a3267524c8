import assert from "node:assert/strict";
import test from "node:test";
import { testPeer } from "../../../lib/expectations/test-peer.ts";
import type { EventData, RunEvent } from "../../../lib/model/events/events.ts";
import { logosChain } from "../../../lib/nodes/logos/chain.ts";
import { logosPeer } from "../../../lib/nodes/logos/peer/rules.ts";
import { whyNoPeer } from "../../../lib/workloads/peer/support.ts";
import { testPeer as workload } from "../../../lib/workloads/peer/test-peer.ts";
import { planOf } from "../../support/recording.ts";

const PLAN = planOf({ validators: 2, executors: 0 });
const node = "validator-0";
const tried = (more: Partial<EventData<"peer.tried">>) =>
  ({
    type: "peer.tried",
    node,
    case: "future-slot",
    by: "gossip",
    outcome: "passed",
    said: "",
    since: 0,
    ...more,
  }) as const;
const seen = (block: string, leader?: string) => ({ type: "block.seen", node, block, leader });

const judge = (...data: readonly object[]) => judgeIn(PLAN, data);

function judgeIn(plan: typeof PLAN, data: readonly object[]) {
  const events = data.map((event, seq) => ({ v: 1, seq, t: seq, ...event }) as RunEvent);
  const judgement = testPeer.judge({ plan, events, occupancy: () => 0.5, judgementOf: () => undefined }, {});
  return [judgement.outcome, ...(judgement.violations ?? []).map(({ kind }) => kind)].join(" ");
}

test("a log proves that a node skipped a block rule only if the log also shows that the node checks another rule before the leader's proof", () => {
  const skipped = tried({ outcome: "rule-skipped", isFromLog: true });
  assert.equal(judge(skipped, tried({ case: "false-leader-proof" })), "inconclusive");
  assert.equal(judge(skipped, tried({ case: "slot-of-parent", isFromLog: true })), "failed rule-skipped");
});

test("the run fails if a node later serves an invalid block, but not if it serves the valid original of a damaged copy", () => {
  assert.equal(judge(tried({ block: "a" }), seen("a")), "failed invalid-block-taken");
  assert.equal(judge(tried({ block: "a", isCopy: true }), seen("a", node)), "passed");
});

test("the test-peer check passes only once the test peer has disconnected and no node has accepted an invalid block", () => {
  const visit = [{ type: "peer.joined", node, source: "validator-1" }, tried({ block: "a" })];
  assert.equal(judge(...visit), "inconclusive");
  assert.equal(judge(...visit, { type: "peer.left", node, taken: [] }), "passed");
  assert.equal(
    judge(...visit, { type: "peer.left", node, taken: [{ node, block: "a" }] }),
    "failed invalid-block-taken",
  );
});

test("a block of an embedded node fails the run if its header names no node", () => {
  assert.equal(judge(tried({}), seen("a", node), seen("b")), "failed foreign-block");
});

test("a block counts as made by an outsider only if its header shows that, and not just because no real node logged proposing it", () => {
  const onReal = (...data: readonly object[]) => judgeIn({ ...PLAN, nodeKind: "logos" }, [tried({}), ...data]);
  const logged = (block: string) => ({ type: "block.proposed", node, block });
  assert.equal(onReal(seen("a", node), logged("a"), seen("b")), "passed");
  assert.equal(onReal(seen("a", node), { ...seen("b"), isForeign: true }), "failed foreign-block");
  assert.equal(onReal(seen("a", node), { ...seen("b"), isForeign: true }, logged("b")), "passed");
});

test("a node fails if it accepts no valid block after the invalid ones, or its memory grows by over 256 MiB", () => {
  const last = { type: "peer.proved", node, by: "gossip", block: "a", isTaken: false, isLast: true, since: 0 };
  assert.equal(judge(tried({}), last), "failed true-block-refused");
  const grown = (mib: number) => ({ type: "peer.measured", node, grownBytes: mib * 2 ** 20 });
  assert.equal(judge(tried({}), grown(256)), "passed");
  assert.equal(judge(tried({}), grown(257)), "failed memory-grew");
});

test("a plan with a test peer is refused without the add-on, in containers, and on attached nodes", () => {
  const local = { ...PLAN, deployer: "local" };
  assert.equal(whyNoPeer(local, { chain: logosChain }), null);
  const chain = { ...logosChain, peer: () => ({ ...logosPeer, lacks: () => "the add-on is missing" }) };
  assert.match(whyNoPeer(local, { chain })?.message ?? "", /because the add-on is missing$/);
  assert.match(whyNoPeer({ ...PLAN, deployer: "compose" }, { chain: logosChain })?.message ?? "", /has no test peer/);
  const means = { allowWrites: true, wallets: 9, isOwnRun: true, hasProcesses: true, withoutTesting: [] };
  assert.equal(workload.attach?.({}, PLAN, means)[0]?.code, "NR-ATTACH-WRITES");
});

test("the test-peer check counts how often it tested each case that needs the log, so that a search can name the untested cases", () => {
  const data = [
    tried({ outcome: "untested", isFromLog: true }),
    tried({ case: "slot-of-parent", outcome: "untested", isFromLog: true }),
    tried({ case: "slot-of-parent", by: "download", isFromLog: true }),
    tried({ case: "false-leader-proof" }),
  ];
  const events = data.map((event, seq) => ({ v: 1, seq, t: seq, ...event }) as RunEvent);
  const { cases } = testPeer.judge({ plan: PLAN, events, occupancy: () => 0.5, judgementOf: () => undefined }, {});
  assert.deepEqual(cases, { "future-slot": 0, "slot-of-parent": 1 });
});

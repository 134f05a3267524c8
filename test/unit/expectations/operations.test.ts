import assert from "node:assert/strict";
import test from "node:test";
import { operations } from "../../../lib/expectations/operations.ts";
import type { EventData } from "../../../lib/model/events/events.ts";
import { planOf, Recording } from "../../support/recording.ts";

test("the operations check fails if a wallet uses one note for two concurrent payments", () => {
  const kinds = (...notes: string[][]) => {
    const run = new Recording(planOf({ validators: 1, executors: 0 })).boot().opened(1, 0).block(1);
    run.at(3_000, "operation.funded", { node: "validator-0", notes });
    return operations.judge(run.closed(2, 1).evidence(), {}).violations?.map(({ kind }) => kind);
  };
  assert.deepEqual(kinds(["a", "b"], ["b"]), ["funded-twice"]);
  assert.equal(kinds(["a", "b"], ["c"]), undefined);
});

const node = "validator-0";
const begun = (nodeKind = "logos") =>
  new Recording(planOf({ validators: 2, executors: 0 }, { nodeKind })).boot().opened(1, 0).block(1);
const judged = (run: Recording) => operations.judge(run.closed(40, 2).evidence(), {});
const fault = (kind: string) => ({ fault: "f", kind, target: node, targets: [node], plannedAt: 0 });

function refusing(run: Recording): Recording {
  return run
    .at(10_000, "operation.made", { n: 0, tx: "t", role: "valid", what: "a payment" })
    .at(10_000, "operation.offered", { tx: "t", node, answer: "refused", status: 400, said: "no" });
}
const violations = (run: Recording) => judged(run).violations?.map(({ kind }) => kind) ?? [];

test("a wallet's refusal to pay with an unlocked note counts only if a block then spends that note", () => {
  const refused = () =>
    begun()
      .at(10_000, "operation.unfunded", { n: 0, node, note: "a", said: "no", forMs: 5_000 })
      .at(10_000, "operation.made", { n: 0, tx: "t", role: "valid", what: "a transfer" });
  assert.deepEqual(violations(refused().block(2, { slot: 16, txs: ["t"] })), ["unlocked-note-unusable"]);
  assert.deepEqual(violations(refused()), []);
});

test("a later kill doesn't excuse a node that refuses a valid transaction, but its own shutdown does", () => {
  const end = { node, start: 1, expected: true, why: "as asked" };
  assert.deepEqual(violations(refusing(begun()).at(35_000, "node.ended", end)), ["valid-refused"]);
  const stop = { node, start: 1, ms: 8_000, asked: "SIGINT", outcome: "clean", code: 0, signal: null } as const;
  assert.deepEqual(violations(refusing(begun()).at(16_000, "node.stopped", stop).at(16_000, "node.ended", end)), []);
});

test("slow links excuse a refused transaction only on nodes that check transactions against their chain", () => {
  const during = (kind: string, nodeKind: string) =>
    violations(refusing(begun(nodeKind).at(9_000, "fault.started", fault(kind))));
  assert.deepEqual(during("delay", "logos"), ["valid-refused"]);
  assert.deepEqual([during("delay", "reference"), during("pause", "logos")], [[], []]);
});

test("a node may refuse a transaction that arrives before the transaction that it depends on, but not when it is offered again", () => {
  const refusal = { tx: "t", node, answer: "refused", status: 400, said: "unknown input" } as const;
  const once = () =>
    begun()
      .at(10_000, "operation.made", { n: 0, tx: "t", role: "valid", what: "a payment", isEarly: true })
      .at(10_000, "operation.offered", refusal);
  assert.deepEqual(violations(once()), []);
  assert.deepEqual(violations(once().at(20_000, "operation.offered", refusal)), ["valid-refused"]);
});

test("an included reward claim lets the operations check pass, and a lost claim leaves it inconclusive", () => {
  const claiming = () =>
    begun().at(10_000, "operation.made", { n: 0, tx: "t", role: "optional", what: "a claim of a reward" });
  assert.equal(judged(claiming().block(2, { slot: 16, txs: ["t"] })).outcome, "passed");
  assert.equal(judged(claiming()).outcome, "inconclusive");
});

const warnings = (run: Recording) => judged(run).warnings?.map(({ kind }) => kind) ?? [];

test("a transaction that is included only through another node gives at least a warning, unless a fault explains it", () => {
  const handed = (run: Recording) =>
    run
      .at(10_000, "operation.made", { n: 0, tx: "t", role: "valid", what: "a payment" })
      .at(10_000, "operation.offered", { tx: "t", node, answer: "accepted" })
      .at(30_000, "operation.offered", { tx: "t", node: "validator-1", answer: "accepted", handedOver: true })
      .block(2, { slot: 16, txs: ["t"] });
  assert.deepEqual(warnings(handed(begun())), ["handed-over"]);
  const conditions = [{ from: node, to: "validator-1", delayMs: 0, jitterMs: 0, loss: 1 }];
  assert.deepEqual(warnings(handed(begun().at(9_000, "links.set", { conditions }))), []);
});

test("a kind of operation that never succeeds at one node is a warning with that node's reason", () => {
  const after = (outcomes: readonly ("done" | "refused")[], run = begun()) => {
    for (const [n, outcome] of outcomes.entries()) {
      const action = { kind: "funded", node };
      run.at(10_000 + n, "action.ended", { workload: "operations", n, action, outcome, why: "status 500" });
    }
    return judged(run).warnings?.map(({ text }) => text) ?? [];
  };
  const refused = ["refused", "refused", "refused"] as const;
  assert.match(after(refused).join(), /none of 3 operations of the kind funded succeeded at validator-0.*status 500/);
  assert.deepEqual(after([...refused, "done"]), []);
  assert.deepEqual(after(refused, begun().at(9_000, "fault.started", fault("pause"))), []);
});

/** Returns a run in which the first node makes every block, and claims its reward three times in the second epoch. */
function claiming(answer: (attempt: number) => Omit<EventData<"operation.claimed">, "n" | "node">): Recording {
  const chain = { epoch: { stakeStabilization: 1, nonceBuffer: 1, nonceStabilization: 1 } };
  const consensus = { slotMs: 2_000, k: 2, f: 0.5, tieBreak: "first-seen" } as const;
  const run = new Recording(planOf({ validators: 2, executors: 0 }, { nodeKind: "logos", chain, consensus }));
  run.boot().opened(1, 0);
  for (let height = 1; height <= 30; height++) {
    run.block(height, { leader: node });
    if ([15, 20, 25].includes(height))
      run.at(2_000 * height + 900, "operation.claimed", { n: 0, node, ...answer(height) });
  }
  return run.at(61_000, "action.ended", {
    workload: "operations",
    n: 0,
    action: { kind: "reward" },
    outcome: "refused",
  });
}

test("the operations check fails if a node that made blocks in an earlier epoch says that it has no reward, unless the node was wiped", () => {
  const none = () => ({ answer: "early", said: "none", hasNoReward: true }) as const;
  assert.deepEqual(violations(claiming(none)), ["reward-lost"]);
  assert.deepEqual(violations(claiming(none).at(10_000, "node.wiped", { node })), []);
  assert.deepEqual(violations(claiming(() => ({ answer: "early", said: "no funds" }))), []);
});

test("a leader fails if its own blocks include none of its three reward claims", () => {
  const lost = () => claiming((attempt) => ({ answer: "accepted", tx: `claim-${attempt}` }));
  assert.deepEqual(violations(lost()), ["claim-left-out"]);
  assert.deepEqual(violations(lost().block(31, { txs: ["claim-25"] })), []);
});

test("a node must keep its pending transactions across a clean restart unless it has put them in a block, but may lose them in a kill", () => {
  const after = ({ isKept = false, signal = null as string | null, ledAt = 2_000 }) => {
    const run = begun().at(ledAt, "block.proposed", { node, block: "b1", at: ledAt });
    run.at(21_000, "node.ended", { node, start: 1, expected: true, why: "asked", signal });
    return violations(run.at(40_000, "operation.held", { n: 0, node, tx: "t", isKept, forMs: 20_000 }));
  };
  assert.deepEqual(after({}), ["mempool-lost"]);
  assert.deepEqual([{ isKept: true }, { signal: "SIGKILL" }, { ledAt: 39_000 }].map(after), [[], [], []]);
});

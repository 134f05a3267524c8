import assert from "node:assert/strict";
import test from "node:test";
import { txDelays } from "../../../../lib/expectations/diagnosis/delays.ts";
import { foldHistory } from "../../../../lib/expectations/diagnosis/fold-history.ts";
import { leadership } from "../../../../lib/expectations/leadership.ts";
import { foldMachineTrouble } from "../../../../lib/model/evidence/folds/machine-trouble.ts";
import { foldProving } from "../../../../lib/model/evidence/folds/proving.ts";
import { Excuses } from "../../../../lib/model/evidence/judgement/excuses.ts";
import { shareCarried } from "../../../../lib/runner/proof-time.ts";
import { planOf, Recording } from "../../../support/recording.ts";

const NODES = ["validator-0", "validator-1"];

/** A run of 30 slots of 2 s, without a block in slots 11 to 14. In the slots of `busy`, each node gets two transfers. */
function recorded(proofMs: number, busy: readonly [from: number, to: number], answerMs = proofMs) {
  const run = new Recording(planOf({ validators: 2, executors: 0 })).boot();
  run.at(200, "proof.timed", { ms: proofMs, cores: 8 }).opened(1, 0);
  let [height, n] = [0, 0];
  for (let slot = 1; slot <= 30; slot++) {
    for (const node of slot >= busy[0] && slot <= busy[1] ? [...NODES, ...NODES] : []) {
      const start = { workload: "transactions", n: n++, intended: 2_000 * slot - 100 };
      const tx = `request ${start.n}`;
      run.at(start.intended, "tx.planned", start).at(start.intended, "tx.submitted", { ...start, tx, node });
      run.at(start.intended + answerMs, "tx.accepted", { tx, node, made: `made ${start.n}` });
    }
    if (slot < 11 || slot > 14) run.block(++height, { slot });
  }
  const { events, plan } = run.closed(30, height);
  const occupancy = (alive: readonly number[]) => 1 - 0.5 ** (alive.length / 2);
  return { events, history: foldHistory({ plan, events, occupancy }) };
}

test("the diagnosis attributes a gap between blocks to nodes that were busy computing proofs, rather than to chance", () => {
  const [gap] = recorded(900, [11, 14]).history.gaps;
  assert.equal(
    gap?.text,
    "slots 11 to 14 had no block: the prover was busy in 4 of them, on validator-0 and validator-1",
  );
  assert.deepEqual(new Set(gap.blames.map(({ cause }) => cause)), new Set(["prover"]));
});

test("a gap between blocks is attributed to chance if the nodes computed proofs at another time, or compute them quickly", () => {
  assert.equal(recorded(900, [20, 23]).history.gaps[0]?.cause, "chance");
  assert.equal(recorded(20, [11, 14]).history.gaps[0]?.cause, "chance");
});

test("an empty slot is attributed to slow proving if the slot began before the previous block's proof was ready", () => {
  const causes = recorded(2_100, [0, 0]).history.gaps[0]?.blames.map(({ cause }) => cause);
  assert.deepEqual(causes, ["prover", "chance", "chance", "chance"]);
});

test("a node's slow response is attributed to its zero-knowledge proofs only if those proofs took that long", () => {
  const causeOf = ({ history }: ReturnType<typeof recorded>) =>
    history.transactions
      .slice(0, 1)
      .flatMap((tx) => txDelays(tx, history))
      .find((delay) => delay.text().includes("to answer"))?.parts[0]?.cause;
  assert.equal(causeOf(recorded(900, [3, 3], 1_800)), "prover");
  assert.equal(causeOf(recorded(900, [3, 3], 14_000)), "slow");
});

test("if nodes are busy computing proofs most of the time, that excuses the delays of that period", () => {
  const { events } = recorded(900, [1, 20]);
  assert.match(foldMachineTrouble(events)[0] ?? "", /prover was slow: a proof takes 900ms, .* of validator-0 /);
  const excuses = new Excuses(events);
  assert.equal(excuses.explains({ lateSinceMs: 20_000, atMs: 30_000 }), true);
  assert.equal(excuses.explains({ lateSinceMs: 70_000, atMs: 90_000 }), false);
});

test("computing proofs excuses no delays while the nodes have spare capacity", () => {
  const { events } = recorded(400, [1, 20]);
  assert.deepEqual(foldMachineTrouble(events), []);
  assert.equal(new Excuses(events).explains({ lateSinceMs: 20_000, atMs: 30_000 }), false);
});

test("a proof that takes longer than a slot is reported as a problem even without load", () => {
  assert.match(foldMachineTrouble(recorded(2_100, [0, 0]).events)[0] ?? "", /no block is ready within its slot of 2s/);
});

test("the transaction rate is reduced until proving takes at most half of each node's time and half of the machine's cores", () => {
  const demand = { proofMs: 1_000, txsPerMs: 0.004, blocksPerMs: 0.0002, nodes: 4 };
  assert.deepEqual(shareCarried({ ...demand, cores: undefined }), { share: 0.5, of: "each node's time" });
  assert.deepEqual(shareCarried({ ...demand, cores: 2 }), { share: 0.2, of: "this machine's 2 cores" });
  assert.equal(shareCarried({ ...demand, nodes: 8, cores: 16 }).share, 1);
  const withOneCore = shareCarried({ ...demand, cores: 1 }).share;
  assert.equal(shareCarried({ ...demand, nodes: 8, cores: 16, fillsCores: true }).share, withOneCore);
  assert.equal(shareCarried({ ...demand, blocksPerMs: 0.001, cores: 1 }).share, 0.02);
});

test("a node isn't blamed for missing slots that began while it computed a proof", () => {
  const outcomeWith = (proofMs: number) => {
    const run = new Recording(planOf({ validators: 2, executors: 0 })).boot();
    for (const node of NODES) run.at(150, "node.online", { node, start: 1 });
    run.at(200, "proof.timed", { ms: proofMs, cores: 8 }).opened(1, 0);
    for (let slot = 1; slot <= 80; slot++) {
      const start = { workload: "transactions", n: slot, intended: 2_000 * slot - 100 };
      const sent = { ...start, tx: `request ${slot}`, node: "validator-1" };
      // Both nodes lead at first. Then one of them gets all the load.
      if (slot > 20) run.at(start.intended, "tx.planned", start).at(start.intended, "tx.submitted", sent);
      run.block(slot, { leader: `validator-${slot > 20 ? 0 : slot % 2}` });
    }
    return leadership.judge(run.closed(80, 80).evidence(), {}).outcome;
  };
  assert.deepEqual([outcomeWith(1_900), outcomeWith(20)], ["passed", "failed"]);
});

test("a node counts as busy only for the time that an operation's proofs take, however late its response came", () => {
  const run = new Recording(planOf({ validators: 2, executors: 0 })).boot();
  run.at(200, "proof.timed", { ms: 500, cores: 8 }).opened(1, 0);
  run.at(9_000, "operation.proved", { node: "validator-1", proofs: 2 });
  run.at(9_500, "operation.proved", { node: "validator-1", proofs: 1 });
  assert.deepEqual([...foldProving(run.closed(30, 0).events)], [["validator-1", [{ from: 8_000, to: 9_500 }]]]);
});

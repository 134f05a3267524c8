import assert from "node:assert/strict";
import test from "node:test";
import { must } from "../../lib/core/errors.ts";
import { oddRequests } from "../../lib/expectations/odd-requests.ts";
import { operations } from "../../lib/expectations/operations.ts";
import { minority, scenario } from "../../lib/index.ts";
import type { RunEvent } from "../../lib/model/events/events.ts";
import type { Json, Plan } from "../../lib/model/plan.ts";
import { LOGOS_KNOWN_FAULTS } from "../../lib/nodes/logos/known-faults.ts";
import type { KindOfOperation } from "../../lib/workloads/traffic/operations/kind.ts";
import { KINDS } from "../../lib/workloads/traffic/operations/kinds.ts";
import { SLOW } from "../support/marks.ts";
import { type SimulatedRun, simulate } from "../support/simulate.ts";

function judged({ report }: SimulatedRun, kind: string) {
  return must(
    report.expectations.find((one) => one.kind === kind),
    kind,
  );
}

const kindsOf = (run: SimulatedRun) => judged(run, "operations").violations?.map(({ kind }) => kind);

/** Two nodes that both misbehave in this way. */
const broken = (misbehave: Json) =>
  scenario("broken").topologyWith((t) =>
    t.validators(2).nodeConfigPatch(0, { misbehave }).nodeConfigPatch(1, { misbehave }),
  );

test(
  "healthy nodes handle all valid and invalid operations correctly across a partition, and no operation starts during a planned idle period",
  SLOW,
  async () => {
    const plan = scenario("operations")
      .topologyWith((t) => t.networkFull().validators(3))
      .operationsWith((ops) => ops.rate(2).maxBytes(5_000).idle({ at: "50s", for: "10s" }))
      .enableNodeControl()
      .chaosWith((chaos) => chaos.partition({ at: "20s", for: "8s", targets: minority() }))
      .expectConservation()
      .withRunDuration("70s")
      .build();
    const run = await simulate(plan, { seed: "operations" });
    assert.equal(run.report.verdict, "passed", run.report.why);
    const steady = Object.values<KindOfOperation>(KINDS).filter(({ needs, isBurst }) => needs === null && !isBurst);
    assert.equal(judged(run, "operations").figures["kinds"], steady.length);
    const flaws = run.events.flatMap((event) => (event.type === "operation.made" && event.flaw) || []);
    assert.equal(new Set(flaws).size, 11);
    const opened = must(
      run.events.find(({ type }) => type === "window.opened"),
      "the window",
    ).t;
    const idle = run.events.filter(
      ({ type, t }) => type === "operation.started" && t > opened + 50_100 && t < opened + 59_900,
    );
    assert.deepEqual(idle, []);
  },
);

test("an invalid transaction counts as rejected only if the chain includes its valid counterpart", async () => {
  const sending = (written: ReturnType<typeof scenario>) =>
    written.operationsWith((ops) => ops.kinds(["wrong"]).flaws(["forged-message"])).withRunDuration("10s");
  const healthy = scenario("twins").topologyWith((t) => t.validators(2));
  const run = await simulate(sending(healthy).build(), { seed: "twins" });
  const twins = run.events.filter((event) => event.type === "operation.made" && event.twinOf);
  assert.ok(twins.length > 0);
  assert.equal(judged(run, "operations").figures["wrong"], twins.length);
  const dropped = await simulate(sending(broken({ kind: "drop-transactions" })).build(), { seed: "twins" });
  assert.ok(dropped.events.some((event) => event.type === "operation.offered" && event.answer === "refused"));
  assert.equal(judged(dropped, "operations").figures["wrong"], 0);
});

test("reward claims are reported as untested if none succeeds although rewards are due", async () => {
  const written = scenario("claims")
    .topologyWith((t) => t.validators(1))
    .operationsWith((ops) => ops.kinds(["payment"]));
  const run = await simulate(written.withRunDuration("40s").build(), { seed: "claims" });
  const blocks = run.events.filter((event) => event.type === "block.seen");
  const epoch = { stakeStabilization: 1, nonceBuffer: 1, nonceStabilization: 1 };
  const short = { ...run.plan, consensus: { ...run.plan.consensus, k: 1 }, chain: { epoch } };
  /**
   * Judges one claim per answer, placed after consecutive blocks. The last claim comes `before` blocks before the
   * chain's end.
   */
  const outcome = (plan: Plan, before: number, answers: readonly object[]) => {
    const claims = answers.map((answer, n) => {
      const { node, t, seq } = must(blocks.at(n - before - answers.length), "a block");
      return { v: 1, seq, t, type: "operation.claimed", n, node, ...answer } as RunEvent;
    });
    const events = [...run.events.filter(({ type }) => type !== "node.ended" && type !== "node.stopped"), ...claims];
    const { doubt, outcome } = operations.judge({ plan, events, occupancy: () => 1, judgementOf: () => undefined }, {});
    return doubt ?? outcome;
  };
  const untested = "a claim of a reward is untested";
  const thrice = (answer: object) => [answer, answer, answer];
  const early = { answer: "early", said: "No claimable voucher found" };
  const lost = { answer: "accepted", tx: "ab".repeat(32) };
  const taken = { answer: "accepted", tx: blocks.flatMap(({ txs }) => txs)[0] };
  const refused = { answer: "refused", said: "status 404" };
  assert.equal(outcome(short, 0, thrice(early)), untested);
  assert.equal(outcome(run.plan, 0, thrice(early)), "passed", "no epoch has ended");
  assert.equal(outcome(short, 0, [early, early]), "passed");
  assert.equal(outcome(short, 0, [...thrice(early), taken]), "passed");
  assert.equal(outcome(run.plan, 15, thrice(lost)), untested);
  assert.equal(outcome(run.plan, 0, thrice(lost)), "passed", "too few blocks have followed");
  assert.equal(outcome(run.plan, 0, thrice(refused)), untested);
  assert.equal(outcome(run.plan, 0, [...thrice(refused), early]), "passed");
});

test("a burst of transactions fills a block, and the rest go into later blocks", SLOW, async () => {
  const plan = scenario("burst")
    .topologyWith((t) => t.validators(1))
    .operationsWith((ops) => ops.kinds(["count-burst"]))
    .withRunDuration("20s")
    .build();
  const run = await simulate(plan, { seed: "burst" });
  assert.equal(judged(run, "operations").outcome, "passed");
  assert.ok(run.events.some((event) => event.type === "block.seen" && event.txs.length === 1_024));
});

test("a run fails if nodes include two transactions that spend the same note", async () => {
  const plan = broken({ kind: "accept-double-spends" }).operationsWith((ops) => ops.kinds(["rivals"]));
  assert.deepEqual(kindsOf(await simulate(plan.withRunDuration("20s").build(), { seed: "rivals" })), [
    "both-rivals-included",
  ]);
});

test("a run fails if nodes drop transactions even after they were resent to the same node", async () => {
  const plan = broken({ kind: "drop-transactions" }).operationsWith((ops) => ops.kinds(["payment"]));
  const run = await simulate(plan.withRunDuration("40s").build(), { seed: "dropped" });
  assert.deepEqual(kindsOf(run), ["valid-left-out"]);
  const offers = run.events.filter((event) => event.type === "operation.offered");
  const ofFirst = offers.filter(({ tx }) => tx === offers[0]?.tx).map(({ node }) => node);
  assert.equal(new Set(ofFirst.slice(0, 3)).size, 1);
  assert.equal(new Set(ofFirst).size, 2);
});

test("a node's exit is blamed on the request that got no answer, unless a fault had hit the node", async () => {
  const written = scenario("exit")
    .topologyWith((t) => t.validators(1))
    .oddRequestsWith((requests) => requests);
  const { plan, events } = await simulate(written.withRunDuration("5s").build(), { seed: "exit" });
  const last = must(
    events.findLast((event) => event.type === "request.answered"),
    "a request",
  );
  const { node, t, seq } = last;
  const fatal = { route: "POST /wallet/transactions/transfer-funds", field: "amount", oddity: "1" };
  let why = "exit code 1";
  const judge = (request: object, ...more: readonly RunEvent[]) => {
    const unanswered = { ...last, ...request, status: null, isUpAfter: false };
    const end: RunEvent = { v: 1, seq, t, type: "node.ended", node, start: 1, expected: false, why };
    const all = [...events.filter((event) => event.seq < seq), ...more, unanswered, end];
    const evidence = {
      plan,
      events: all,
      knownFaults: LOGOS_KNOWN_FAULTS,
      occupancy: () => 1,
      judgementOf: () => undefined,
    };
    return oddRequests.judge(evidence, {});
  };
  assert.deepEqual(
    judge(fatal).violations?.map(({ kind, fields }) => [kind, fields["route"]]),
    [["exit-on-request", fatal.route]],
  );
  for (const panic of ["", "; it panicked: Preverification should not fail.", "; it panicked: other words"]) {
    why = `exit code 1, not by us${panic}`;
    const known = judge({ ...fatal, oddity: "0" });
    assert.deepEqual([known.outcome, known.known?.map(({ id }) => id)], ["passed", ["zero-transfer"]], why);
  }
  const fault: RunEvent = {
    v: 1,
    seq,
    t: t - 50,
    type: "fault.started",
    fault: "f",
    kind: "disk",
    target: node,
    targets: [node],
  };
  const excused = judge(fatal, fault);
  assert.deepEqual([excused.outcome, excused.figures["excused"]], ["passed", 1]);
});

test("an expected exit of a node is attributed to the odd request that caused it, even if the node first answered that request normally", async () => {
  const written = scenario("late-exit")
    .topologyWith((t) => t.validators(1))
    .oddRequestsWith((requests) => requests);
  const { plan, events } = await simulate(written.withRunDuration("5s").build(), { seed: "exit" });
  const { node, t, seq, route } = must(
    events.findLast((event) => event.type === "request.answered"),
    "a request",
  );
  const blamed = (more: object) => {
    const end = { v: 1, seq, t: t + 5_200, type: "node.ended", node, start: 1, why: "exit code 1" } as const;
    const all = [...events.filter((event) => event.seq <= seq), { ...end, expected: true, ...more }];
    const { violations = [] } = oddRequests.judge(
      { plan, events: all, occupancy: () => 1, judgementOf: () => undefined },
      {},
    );
    return violations.map(({ kind, fields, count = 1 }) => [kind, fields["route"], count]);
  };
  assert.deepEqual(blamed({ allowed: true, panics: [] }), [["exit-on-request", route, 1]]);
  assert.deepEqual(blamed({ allowed: true }), [], "a full disk allowed this one");
});

test("a known bug doesn't hide a new one with the same route and answer", async () => {
  const written = scenario("hidden")
    .topologyWith((t) => t.validators(1))
    .oddRequestsWith((requests) => requests);
  const { plan, events } = await simulate(written.withRunDuration("5s").build(), { seed: "hidden" });
  const last = must(
    events.findLast((event) => event.type === "request.answered"),
    "a request",
  );
  const answer = { route: "GET /cryptarchia/transaction/{id}", status: 500, said: '"message":"Internal server error"' };
  const both = ["as it is", "all zeros"].map((oddity) => ({ ...last, ...answer, oddity }));
  const { violations, known } = oddRequests.judge(
    {
      plan,
      events: [...events, ...both],
      knownFaults: LOGOS_KNOWN_FAULTS,
      occupancy: () => 1,
      judgementOf: () => undefined,
    },
    {},
  );
  assert.deepEqual(
    [violations?.map(({ fields }) => fields["oddity"]), known?.map(({ id }) => id)],
    [["all zeros"], ["transaction-lookup"]],
  );
});

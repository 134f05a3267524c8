import assert from "node:assert/strict";
import test from "node:test";
import { must } from "../../lib/core/errors.ts";
import { type OperationsBuilder, scenario, type WrittenPlan } from "../../lib/index.ts";
import { actionsOf, withActions, withRecordedActions } from "../../lib/search/generate/actions.ts";
import { documentOf } from "../../lib/search/generate/document.ts";
import { Shrinker } from "../../lib/search/shrink/shrink.ts";
import { failuresOf } from "../../lib/search/triage/failure.ts";
import { stepsInWords } from "../../lib/search/triage/steps-in-words.ts";
import { SLOW } from "../support/marks.ts";
import { shrinkingWith } from "../support/scripted-queue.ts";
import { type SimulatedRun, simulate } from "../support/simulate.ts";
import { plannerOf, registry } from "../unit/search/support.ts";

const seed = "actions";
const endsOf = ({ events }: SimulatedRun) => events.filter((event) => event.type === "action.ended");
const madeIn = ({ events }: SimulatedRun) => events.filter((event) => event.type === "operation.made");
const twoNodes = () => scenario("actions").topologyWith((t) => t.validators(2));

function recorded(written: WrittenPlan, { plan, events }: SimulatedRun) {
  return withRecordedActions(documentOf(plan, written.document, registry), events);
}

test("listed actions are sent to their nodes in order, each after the previous one is in the chain", SLOW, async () => {
  const written = twoNodes()
    .operationsWith((ops) =>
      ops
        .send("split", { count: 7 })
        .send("wrong", { flaw: "zero-output", node: "validator-1", wallet: 3 })
        .send("payment", { amount: 5, at: "20s" }),
    )
    .oddRequestsWith((requests) =>
      requests.send("GET /cryptarchia/info").send("POST /storage/block", { oddity: "not hex", node: "validator-1" }),
    );
  const run = await simulate(written.withRunDuration("25s").build(), { seed });
  assert.equal(run.report.verdict, "passed", run.report.why);
  assert.deepEqual(
    endsOf(run)
      .map(({ workload, n, outcome }) => `${workload} ${n} ${outcome}`)
      .sort(),
    ["odd-requests 0 done", "odd-requests 1 refused", "operations 0 done", "operations 1 done", "operations 2 done"],
  );
  const [split, wrong, twin, payment] = madeIn(run);
  assert.deepEqual([split?.what, wrong?.flaw, twin?.twinOf], ["a transfer with 7 outputs", "zero-output", [wrong?.tx]]);
  const block = run.events.find((event) => event.type === "block.seen" && event.txs.includes(split?.tx ?? ""));
  assert.ok(Number(block?.seq) < Number(wrong?.seq));
  const offer = run.events.filter((event) => event.type === "operation.offered").find(({ tx }) => tx === wrong?.tx);
  assert.equal(offer?.node, "validator-1");
  const opened = run.events.find(({ type }) => type === "window.opened");
  assert.equal(Math.round((Number(payment?.t) - Number(opened?.t)) / 1_000), 20);
  const last = run.events.findLast((event) => event.type === "request.answered");
  assert.deepEqual([last?.method, last?.path, last?.body], ["POST", "/storage/block", `"${"zz".repeat(32)}"`]);
});

test("a list of actions that doesn't fit into the run is inconclusive, and each action still has one outcome", async () => {
  const many = (ops: OperationsBuilder) => {
    for (let i = 0; i < 30; i++) ops.send("payment");
  };
  const run = await simulate(twoNodes().operationsWith(many).withRunDuration("6s").build(), { seed });
  assert.equal(run.report.verdict, "inconclusive");
  assert.match(run.report.why, /\d+ of 30 listed actions didn't start or finish/);
  assert.deepEqual(
    endsOf(run).map(({ n }) => n),
    [...Array(30).keys()],
  );
  assert.deepEqual([endsOf(run)[0]?.outcome, endsOf(run)[29]?.outcome], ["done", "not-started"]);
});

test(
  "replaying the recorded actions of a rate-based workload sends the same traffic, even with one wallet's actions removed",
  SLOW,
  async () => {
    const written = twoNodes()
      .operationsWith((ops) => ops.maxBytes(5_000))
      .oddRequestsWith((requests) => requests.ratePerSecond(1))
      .withRunDuration("20s")
      .build();
    const drawn = await simulate(written, { seed });
    const document = recorded(written, drawn);
    const listed = await simulate({ ...written, document }, { seed });
    const sent = (run: SimulatedRun) => madeIn(run).map(({ tx }) => tx);
    const asked = ({ events }: SimulatedRun) =>
      events.filter((event) => event.type === "request.answered").map((one) => [one.node, one.route, one.oddity]);
    assert.ok(sent(drawn).length > 10 && asked(drawn).length > 10);
    assert.deepEqual(sent(listed), sent(drawn));
    assert.deepEqual(asked(listed), asked(drawn));

    const isGone = ({ wallet }: { readonly [field: string]: unknown }) =>
      wallet === actionsOf(document)[0]?.action["wallet"];
    const kept = actionsOf(document).filter(({ action }) => !isGone(action));
    const fewer = await simulate({ ...written, document: withActions(document, kept) }, { seed });
    const gone = endsOf(drawn).flatMap(({ n, action }) => (isGone(action) ? n : []));
    const others = madeIn(drawn).filter(({ n }) => !gone.includes(n));
    assert.deepEqual(sent(fewer).sort(), others.map(({ tx }) => tx).sort());
  },
);

test("shrinking reduces random operations to the one action that the violation names", SLOW, async () => {
  const misbehave = { kind: "accept-double-spends" };
  const written = scenario("rivals")
    .topologyWith((t) => t.validators(2).nodeConfigPatch(0, { misbehave }).nodeConfigPatch(1, { misbehave }))
    .operationsWith((ops) => ops.kinds(["payment", "chain", "rivals"]))
    .withRunDuration("30s")
    .build();
  const first = await simulate(written, { seed });
  const failure = must(
    failuresOf(first.report, first).find(({ expectation }) => expectation === "operations"),
    "a failure",
  );
  assert.equal(failure.actions?.named?.action["kind"], "rivals");
  let best = recorded(written, first);
  const sizes: number[] = [];
  const shrinker = new Shrinker(
    best,
    shrinkingWith({
      failure,
      isExact: true,
      jobs: 1,
      planner: plannerOf(written),
      signal: new AbortController().signal,
      async run(document) {
        const run = await simulate({ ...written, document }, { seed: String(document.seed) });
        return { verdict: run.report.verdict, why: "", failures: failuresOf(run.report, run) };
      },
      onSmaller(smaller) {
        sizes.push(actionsOf(smaller).length);
        best = smaller;
      },
    }),
  );
  await shrinker.shrink();
  assert.equal(sizes[0], 1);
  assert.deepEqual(stepsInWords(best), [
    'Start 1 validator, with the patch { misbehave: { kind: "accept-double-spends" } } for validator-0',
    "Send two nodes different transactions that spend the same note",
  ]);
});

test("operations that started together are recorded with a time, so that a replay doesn't send them one by one", async () => {
  const written = twoNodes()
    .operationsWith((ops) => ops.kinds(["payment"]).rate(2).uneven())
    .withRunDuration("6s")
    .build();
  const run = await simulate(written, { seed });
  const [first, second] = run.events.filter((event) => event.type === "operation.started");
  assert.equal(first?.t, second?.t);
  assert.equal(actionsOf(recorded(written, run)).filter(({ action }) => action.atMs === undefined).length, 1);
});

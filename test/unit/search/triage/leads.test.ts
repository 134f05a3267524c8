import assert from "node:assert/strict";
import { test } from "node:test";
import { scenario } from "../../../../lib/index.ts";
import type { RunEvent } from "../../../../lib/model/events/events.ts";
import type { Judgement, Violation } from "../../../../lib/model/verdict.ts";
import { leavesTrialDecided } from "../../../../lib/search/generate/coverage.ts";
import { fixedFault, withFaults } from "../../../../lib/search/generate/document.ts";
import { followUp } from "../../../../lib/search/triage/follow-ups.ts";
import { doubtsOf, type Lead, leadsIn } from "../../../../lib/search/triage/lead.ts";
import { provocationIn, unprovoked } from "../../../../lib/search/triage/provocation.ts";
import { Recording } from "../../../support/recording.ts";
import { plannerOf } from "../support.ts";

const written = scenario("calm")
  .topologyWith((t) => t.validators(3))
  .build();
const { plan } = plannerOf(written).resolve(written.document);

function leadsOfWarnings(expectation: string, warnings: readonly Violation[], figures = {}, events: RunEvent[] = []) {
  const judged = { expectation, kind: expectation, outcome: "passed", summary: "", limits: {}, findings: [] } as const;
  return leadsIn([{ ...judged, figures, warnings }], [], { plan, events });
}

/** Returns the anomalies of a run whose logs have these groups of errors. Each group began during a partition. */
function leadsOfErrors(
  errors: readonly { template: string; counts: Record<string, number>; lastAt?: number }[],
  run = new Recording(plan),
) {
  const groups = errors.map((error) => ({ module: "m", message: error.template, at: 2_000, ...error }));
  run.at(200_000, "log.read", { logs: 3, lines: 99, errors: 9, groups, cut: [] });
  const warnings = errors.map(({ template }) => ({
    kind: "log-error",
    text: "",
    fields: { module: "m", template, fault: "partition" },
  }));
  return leadsOfWarnings("log-errors", warnings, {}, run.events);
}

test("a logged error's id ignores data after its message, and its count comes from the node that logs it most", () => {
  const leads = leadsOfErrors([
    { template: "no block #: Info { lib: # }", counts: { "validator-0": 30, "validator-1": 1 } },
    { template: "no block #: Info { tip }", counts: { "validator-0": 2, "validator-1": 2 } },
  ]);
  assert.deepEqual(
    leads.map(({ id, kind, count }) => [id, kind, count]),
    [["log-errors: no block #: Info", "error", 32]],
  );
});

test("a logged error is attributed to a fault only if it stops when the fault ends", () => {
  const fault = { fault: "f", kind: "partition", target: "validator-0", targets: ["validator-0"], plannedAt: 0 };
  const isOfFault = (lastAt: number) => {
    const run = new Recording(plan)
      .at(1_000, "fault.started", fault)
      .at(9_000, "fault.healed", { fault: "f", seen: "" });
    return leadsOfErrors([{ template: "no peer", counts: { "validator-0": 3 }, lastAt }], run)[0]?.isDuringFault;
  };
  assert.deepEqual([12_000, 120_000].map(isOfFault), [true, undefined]);
});

test("a search treats a warning that the run gave up on something as an anomaly, unless a failure ended the run early", () => {
  const run = new Recording(plan).at(1_000, "warning", { text: "ledger stopped observing at 17", gaveUp: true });
  const ids = () => leadsOfWarnings("ledger", [], {}, run.events).map(({ id }) => id);
  assert.deepEqual(ids(), ["the run gave up: ledger stopped observing at N"]);
  run.at(2_000, "window.cut", { expectation: "agreement" });
  assert.deepEqual(ids(), []);
});

test("a trial doesn't count as decided if a host problem excused a failure, or a valid transaction is missing", () => {
  const { customs } = plannerOf(written).resolve(written.document);
  const isDecided = (kind: string, more: Pick<Judgement, "figures" | "details">) =>
    leavesTrialDecided(
      { expectation: kind, kind, outcome: "inconclusive", summary: "", limits: {}, findings: [], ...more },
      customs,
    );
  const details = [{ kind: "machine", text: "" }] as const;
  assert.ok(isDecided("fault-recovery", { figures: { healed: 1 } }));
  assert.ok(!isDecided("fault-recovery", { figures: { healed: 1 }, details }));
  assert.ok(isDecided("operations", { figures: { valid: 9, included: 9, wrong: 0 } }));
  assert.ok(!isDecided("operations", { figures: { valid: 9, included: 8, wrong: 0 } }));
});

test("invalid transfers count as invalid input, so the rerun that checks whether an anomaly occurs unprovoked leaves them out", () => {
  const workloads = [
    { kind: "transactions", name: "t", custom: false, options: { rate: 1, invalid: { percent: 10 } } },
  ];
  const document = { ...written.document, workloads };
  assert.deepEqual([provocationIn(document), provocationIn(unprovoked(document))], ["wrong input", null]);
});

test("a search treats repairs, long lags and unknown warnings as anomalies, but not a warning about the scenario", () => {
  const kindsOf = (kind: string) =>
    leadsOfWarnings("chain-rules", [{ kind, text: "", fields: {} }]).map((one) => one.kind);
  assert.deepEqual(["connection-lost", "brand-new", "unsupported"].map(kindsOf), [["repair"], ["warning"], []]);
  const ofLag = (longestLagMs: number) => leadsOfWarnings("keep-up", [], { longestLagMs }).map(({ kind }) => kind);
  assert.deepEqual([4_000, 90_000].map(ofLag), [[], ["tolerance"]]);
});

test("a write error isn't an anomaly while a fault has filled that node's disk", () => {
  const disks = (["full", "sound"] as const).map(
    (condition, seq): RunEvent => ({
      v: 1,
      seq,
      t: 10_000 * (seq + 1),
      type: "node.disk",
      node: "validator-0",
      condition,
    }),
  );
  const isLead = (node: string, atMs: number, message = "No space left on device") =>
    leadsOfWarnings("log-errors", [{ kind: "log-error", text: "", node, atMs, fields: { message } }], {}, disks)
      .length > 0;
  assert.equal(isLead("validator-0", 15_000), false);
  assert.ok(
    isLead("validator-1", 15_000) && isLead("validator-0", 30_000) && isLead("validator-0", 15_000, "bad block"),
  );
});

test("a failed run still reports its undecided checks, unless the failure ended it early", () => {
  const open = { expectation: "agreement", kind: "agreement", summary: "", figures: {}, limits: {}, findings: [] };
  const cut = { type: "window.cut" } as RunEvent;
  const doubts = (events: RunEvent[]) =>
    doubtsOf({ verdict: "failed", why: "" }, [{ ...open, outcome: "inconclusive" }], events);
  assert.deepEqual([doubts([]).length, doubts([cut]).length], [1, 0]);
});

const FAULTY = withFaults(written.document, [fixedFault({ kind: "restart", targets: ["validator-1"] }, 5_000)]);
const WRONG = {
  ...written.document,
  workloads: [{ kind: "transactions", name: "t", custom: false, options: { rate: 1, invalid: { percent: 10 } } }],
};

type Answers = Partial<Record<"longer" | "plain" | "strict", number | null>>;

/** Investigates an anomaly to the end. `answers` says how often each variant of the scenario shows the anomaly. */
async function followed(
  lead: Partial<Lead>,
  answers: Answers,
  { document = written.document, hasHarm = false, companion = "" } = {},
) {
  const longer = { ...document };
  const repeats = new Map<string, number>();
  const { state } = await followUp({
    lead: { id: "", kind: "error", text: "", count: 20, ...lead },
    ...{ document, longer, hasHarm },
    judgeAgain: () => undefined,
    steadyCompanion: () => companion || undefined,
    async repeat(one, { misses = 1, isUrgent }) {
      const form = isUrgent ? "strict" : one === longer ? "longer" : "plain";
      const count = answers[form];
      assert.ok(count !== undefined, `no answer for ${form}`);
      repeats.set(form, count === 0 ? misses : 1);
      return { count, hasHarm: false, bug: isUrgent && count ? "its own" : undefined };
    },
  });
  return [...[...repeats].flatMap(([form, runs]) => Array<string>(runs).fill(form)), state].join(" ");
}

test("a logged error that repeats becomes a finding if it does harm, or if nothing provokes it", async () => {
  assert.equal(await followed({}, { strict: 5 }, { document: FAULTY, hasHarm: true }), "strict finding");
  assert.equal(await followed({}, { strict: 9 }), "strict finding");
  assert.equal(await followed({ count: 6 }, { longer: 12, strict: 9 }), "longer strict finding");
  assert.equal(
    await followed({}, { longer: 30, plain: 20, strict: 5 }, { document: FAULTY }),
    "longer plain strict finding",
  );
  assert.equal(await followed({ count: 6 }, { longer: 12, strict: 0 }), "longer strict open");
  assert.equal(await followed({ count: 1 }, { longer: 1 }), "longer open");
});

test("a logged error counts as explained only if invalid input causes it, or if it stops when its fault ends", async () => {
  const gone = { longer: 2, plain: 0 };
  assert.equal(await followed({}, gone, { document: WRONG }), "longer plain explained");
  assert.equal(await followed({ isDuringFault: true }, gone, { document: FAULTY }), "longer plain explained");
  assert.equal(await followed({}, gone, { document: FAULTY }), "longer plain open");
  assert.equal(await followed({ count: 1 }, gone, { document: WRONG, hasHarm: true }), "longer plain open");
  assert.equal(await followed({}, { longer: 2, plain: null }, { document: WRONG }), "longer plain open");
});

test("a logged error stays unexplained if the scenario's own code may have provoked it", async () => {
  const { document } = scenario("own")
    .topologyWith((t) => t.validators(3))
    .steps(async ({ nodes: [node] }) => await node.stop())
    .build();
  assert.equal(await followed({}, { longer: 30, plain: 30, strict: 30 }, { document }), "longer open");
});

test("a busy machine explains an anomaly only if the anomaly disappears in a rerun", async () => {
  const busy = { kind: "tolerance", wasBusy: true } as const;
  assert.equal(await followed(busy, { longer: 0 }), "longer explained");
  assert.equal(await followed(busy, { longer: 1 }), "longer open");
  assert.equal(await followed(busy, { longer: null }), "longer open");
});

test("a search closes an anomaly that doesn't recur after three reruns, or after one if chance explains it", async () => {
  assert.equal(await followed({ kind: "repair" }, { longer: 0 }), "longer longer longer explained");
  assert.equal(await followed({ kind: "chance" }, { longer: 0 }), "longer explained");
});

test("an anomaly that always accompanies one finding is attributed to that finding without a rerun", async () => {
  assert.equal(await followed({ kind: "repair" }, {}, { companion: "ledger" }), "finding");
});

test("an invalid block of the test peer that stayed untested only for lack of a log line isn't an anomaly", () => {
  const untested = (fields: Violation["fields"]) => [{ kind: "untested-case", text: "", fields }];
  const counts = [{ isFromLog: true }, {}].map((fields) => leadsOfWarnings("test-peer", untested(fields)).length);
  assert.deepEqual(counts, [0, 1]);
});

test("a frequent logged error stays an unexplained anomaly if the build's log wording is unknown", async () => {
  const node = "validator-0";
  const followed = async (isLogged: boolean) => {
    const run = new Recording(plan).at(0, "build.found", { version: "0.0.0" }).block(1, { leader: node });
    if (isLogged) run.at(9_000, "block.proposed", { node, block: "b1" });
    const [lead] = leadsOfErrors([{ template: "no parent", counts: { [node]: 30 } }], run);
    assert.ok(lead);
    const { document } = written;
    const means = { repeat: () => assert.fail("no run is needed"), judgeAgain: () => "bug" };
    const inquiry = { lead, document, longer: document, hasHarm: true, steadyCompanion: () => undefined, ...means };
    return (await followUp(inquiry)).state;
  };
  assert.deepEqual([await followed(true), await followed(false)], ["finding", "open"]);
});

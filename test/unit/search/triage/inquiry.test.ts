import assert from "node:assert/strict";
import { test } from "node:test";
import { scenario } from "../../../../lib/index.ts";
import type { RunEvent } from "../../../../lib/model/events/events.ts";
import type { Finding, Judgement } from "../../../../lib/model/verdict.ts";
import { leavesTrialDecided } from "../../../../lib/search/generate/coverage.ts";
import {
  type Inquiry,
  provocationIn,
  type Step,
  standingOf,
  unprovoked,
} from "../../../../lib/search/triage/inquiry.ts";
import { doubtsOf, type Lead, leadsIn } from "../../../../lib/search/triage/lead.ts";
import { Recording } from "../../../support/recording.ts";
import { plannerOf } from "../support.ts";

const written = scenario("calm")
  .topologyWith((t) => t.validators(3))
  .build();
const { plan } = plannerOf(written).resolve(written.document);

function leadsOfWarnings(expectation: string, warnings: readonly Finding[], figures = {}, events: RunEvent[] = []) {
  const judged = { expectation, kind: expectation, outcome: "passed", summary: "", limits: {}, findings: [] } as const;
  return leadsIn([{ ...judged, figures, warnings }], [], { plan, events });
}

/** Returns the leads of a run whose logs have these groups of errors. Each began during a partition. */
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

test("a logged error keeps its id whatever data follows its message, and counts on the node that logs it most", () => {
  const leads = leadsOfErrors([
    { template: "no block #: Info { lib: # }", counts: { "validator-0": 30, "validator-1": 1 } },
    { template: "no block #: Info { tip }", counts: { "validator-0": 2, "validator-1": 2 } },
  ]);
  assert.deepEqual(
    leads.map(({ id, kind, count }) => [id, kind, count]),
    [["log-errors: no block #: Info", "error", 32]],
  );
});

test("an error belongs to a fault only if it also ends with it", () => {
  const fault = { fault: "f", kind: "partition", target: "validator-0", targets: ["validator-0"], plannedAt: 0 };
  const isOfFault = (lastAt: number) => {
    const run = new Recording(plan)
      .at(1_000, "fault.started", fault)
      .at(9_000, "fault.healed", { fault: "f", seen: "" });
    return leadsOfErrors([{ template: "no peer", counts: { "validator-0": 3 }, lastAt }], run)[0]?.isDuringFault;
  };
  assert.deepEqual([12_000, 120_000].map(isOfFault), [true, undefined]);
});

test("whatever a run gave up is a lead, unless a failure ended the run early", () => {
  const run = new Recording(plan).at(1_000, "warning", { text: "ledger stopped observing at 17", gaveUp: true });
  const ids = () => leadsOfWarnings("ledger", [], {}, run.events).map(({ id }) => id);
  assert.deepEqual(ids(), ["the run gave up: ledger stopped observing at N"]);
  run.at(2_000, "window.cut", { expectation: "agreement" });
  assert.deepEqual(ids(), []);
});

test("a trial doesn't count as decided if the machine excused a failure, or a valid transaction is missing", () => {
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

test("invalid transfers count as wrong input, and a calm repeat has none", () => {
  const workloads = [
    { kind: "transactions", name: "t", custom: false, options: { rate: 1, invalid: { percent: 10 } } },
  ];
  const document = { ...written.document, workloads };
  assert.deepEqual([provocationIn(document), provocationIn(unprovoked(document))], ["wrong input", null]);
});

test("repairs, long lags and unknown warnings are leads, but a warning about the scenario itself isn't", () => {
  const kindsOf = (kind: string) =>
    leadsOfWarnings("chain-rules", [{ kind, text: "", fields: {} }]).map((one) => one.kind);
  assert.deepEqual(["connection-lost", "brand-new", "unsupported"].map(kindsOf), [["repair"], ["warning"], []]);
  const ofLag = (longestLagMs: number) => leadsOfWarnings("keep-up", [], { longestLagMs }).map(({ kind }) => kind);
  assert.deepEqual([4_000, 90_000].map(ofLag), [[], ["tolerance"]]);
});

test("a write error isn't a lead while a fault has filled that node's disk", () => {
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

type Answers = Partial<Record<Step, number | null>>;

/** Follows a lead to its end. Each repeat shows it as often as `answers` says. */
function followed(lead: Partial<Lead>, answers: Answers, facts: Partial<Inquiry> = {}): string {
  const whole: Lead = { id: "", kind: "error", text: "", count: 20, ...lead };
  let inquiry: Inquiry = { lead: whole, hasHarm: false, provocation: null, repeats: [], ...facts };
  for (let step = standingOf(inquiry).next; step; step = standingOf(inquiry).next) {
    const count = answers[step];
    assert.notEqual(count, undefined, `no answer for ${step}`);
    const repeats = [...inquiry.repeats, { step, count: count ?? null, hasHarm: false }];
    inquiry = { ...inquiry, repeats, ...(step === "strict" && count ? { bug: "its own" } : {}) };
  }
  return [...inquiry.repeats.map(({ step }) => step), standingOf(inquiry).state].join(" ");
}

test("an error that repeats becomes a finding if it comes with harm, or if nothing provokes it", () => {
  const faults = { provocation: "faults" } as const;
  assert.equal(followed({}, { strict: 5 }, { ...faults, hasHarm: true }), "strict finding");
  assert.equal(followed({}, { strict: 9 }), "strict finding");
  assert.equal(followed({ count: 6 }, { more: 12, strict: 9 }), "more strict finding");
  assert.equal(followed({}, { more: 30, calm: 20, strict: 5 }, faults), "more calm strict finding");
  assert.equal(followed({ count: 6 }, { more: 12, strict: 0 }), "more strict open");
  assert.equal(followed({ count: 1 }, { more: 1 }), "more open");
});

test("an error counts as explained only if invalid input causes it, or if it stops when its fault ends", () => {
  const gone = { more: 2, calm: 0 };
  assert.equal(followed({}, gone, { provocation: "wrong input" }), "more calm explained");
  assert.equal(followed({ isDuringFault: true }, gone, { provocation: "faults" }), "more calm explained");
  assert.equal(followed({}, gone, { provocation: "faults" }), "more calm open");
  assert.equal(followed({ count: 1 }, gone, { provocation: "wrong input", hasHarm: true }), "more calm open");
  assert.equal(followed({}, { more: 2, calm: null }, { provocation: "wrong input" }), "more calm open");
});

test("an error stays an open lead if the scenario's own code may have provoked it", () => {
  const own = scenario("own")
    .topologyWith((t) => t.validators(3))
    .steps(async ({ nodes: [node] }) => await node.stop())
    .build();
  const provocation = provocationIn(own.document);
  assert.equal(followed({}, { more: 30, calm: 30, strict: 30 }, { provocation }), "more open");
});

test("a busy machine explains a lead only if the lead disappears in a rerun with the machine to itself", () => {
  const busy = { kind: "undecided", wasBusy: true } as const;
  assert.equal(followed(busy, { alone: 0 }), "alone explained");
  assert.equal(followed(busy, { alone: 1, more: 1 }), "alone more open");
  assert.equal(followed(busy, { alone: null, more: null }), "alone more open");
});

test("a lead that doesn't recur stays open until three reruns have missed it, unless chance explains it", () => {
  const miss = { step: "more", count: 0, hasHarm: false } as const;
  assert.equal(followed({ kind: "repair" }, { more: 0 }), "more open");
  assert.equal(followed({ kind: "repair" }, {}, { repeats: [miss, miss, miss] }), "more more more explained");
  assert.equal(followed({ kind: "chance" }, { more: 0 }), "more explained");
});

test("a lead stays open if trials keep showing it, or if it only stands for too many others", () => {
  const repeats = [{ step: "more", count: 0, hasHarm: false }] as const;
  assert.equal(followed({ kind: "chance" }, {}, { repeats, keepsComing: true }), "more open");
  assert.equal(followed({ kind: "warning", id: "further leads beyond the limit" }, {}), "open");
});

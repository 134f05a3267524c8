import assert from "node:assert/strict";
import { test } from "node:test";
import { scenario } from "../../../lib/index.ts";
import type { RunEvent } from "../../../lib/model/events.ts";
import type { Finding } from "../../../lib/model/verdict.ts";
import { type Inquiry, provocationIn, type Step, standingOf } from "../../../lib/search/inquiry.ts";
import { doubtsOf, type Lead, leadsIn } from "../../../lib/search/lead.ts";
import { plannerOf } from "./support.ts";

const written = scenario("calm")
  .topologyWith((t) => t.validators(3))
  .build();
const { plan } = plannerOf(written).resolve(written.document);

function leadsOfWarnings(expectation: string, warnings: readonly Finding[], figures = {}, events: RunEvent[] = []) {
  const judged = { expectation, kind: expectation, outcome: "passed", summary: "", limits: {}, findings: [] } as const;
  return leadsIn([{ ...judged, figures, warnings }], [], { plan, events });
}

test("a logged error keeps its id whatever data follows its message, and is counted per node", () => {
  const error = (template: string) => ({ kind: "log-error", text: "", count: 6, fields: { template, nodes: 3 } });
  const leads = leadsOfWarnings("log-errors", [
    error("no block #: Info { lib: # }"),
    error("no block #: Info { tip }"),
  ]);
  assert.deepEqual(
    leads.map(({ id, kind, count }) => [id, kind, count]),
    [["log-errors: no block #: Info", "error", 4]],
  );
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

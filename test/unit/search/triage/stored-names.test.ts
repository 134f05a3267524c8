/**
 * Users have stored the names of bugs in `accept`, in marks and in saved findings. So no name here may ever change.
 * The released builds gave these names.
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { builtIn } from "../../../../lib/cli/registry.ts";
import { must } from "../../../../lib/core/errors.ts";
import { foldHistory } from "../../../../lib/expectations/diagnosis/fold-history.ts";
import { scenario } from "../../../../lib/index.ts";
import type { RunEvent } from "../../../../lib/model/events/events.ts";
import type { Violation } from "../../../../lib/model/verdict.ts";
import type { JudgedExpectation } from "../../../../lib/runner/record/judged.ts";
import type { RunReport } from "../../../../lib/runner/record/run-report.ts";
import { namedInHeading } from "../../../../lib/search/store/failure-file.ts";
import { Memory } from "../../../../lib/search/store/memory.ts";
import { type Remains, traced } from "../../../../lib/search/triage/causes.ts";
import { type Failure, failuresOf, published } from "../../../../lib/search/triage/failure.ts";
import { bugOf, keyOf } from "../../../../lib/search/triage/identity.ts";
import { findingOf, nameOf } from "../../../../lib/search/triage/observations.ts";
import { startFailure } from "../../../../lib/search/triage/start-failure.ts";
import { STORED_MATCHES, withFormerName } from "../../../../lib/search/triage/stored-names.ts";
import { tracedFailures } from "../../../../lib/search/workers/remains.ts";
import { readRecordedRun } from "../../../../lib/suites/recorded/recorded-run.ts";
import { Recording } from "../../../support/recording.ts";
import { plannerOf } from "../support.ts";

const RELEASED = join(import.meta.dirname, "../../../batch/released");

/**
 * Returns a failure's bug name, followed by its key, its `accept` name and its former names where these differ from the
 * bug name.
 */
function namesOf(failure: Failure): string[] {
  const name = bugOf(failure);
  const former = withFormerName(failure).map(bugOf);
  const others = [
    ["key", keyOf(failure)],
    ["accept", nameOf(findingOf(failure)).replace(/^finding /, "")],
    ...former.map((one) => ["formerly", one]),
  ];
  return [name, ...others.flatMap(([label, text]) => (text === name ? [] : `  ${label}: ${text}`))];
}

test("failed runs that earlier releases stored still get the same bug names", () => {
  const runs = ["5ceec8b/local-chaos", "5ceec8b/sim-fail", "d27e257/sim-red"];
  const names = runs.flatMap((run) => {
    const folder = join(RELEASED, run);
    const { lock, events, report } = readRecordedRun(folder);
    const kind = must(builtIn().registry.nodeKinds.get(lock.plan.nodeKind), "the node kind");
    return tracedFailures({ folder, plan: lock.plan, events, report }, kind).flatMap(namesOf);
  });
  assert.deepEqual(names, [
    "a node goes astray",
    "no-contradiction (equivocations)",
    "transaction-inclusion (maximum latency)",
  ]);
});

const written = scenario("three")
  .topologyWith((t) => t.validators(3))
  .build();
const { plan } = plannerOf(written).resolve(written.document);
const node = "validator-1";
const history = foldHistory({ plan, events: [], occupancy: () => 0.9 });

function failuresIn(kind: string, more: Partial<JudgedExpectation>, run: Partial<Remains> = {}) {
  const judged = { kind, expectation: kind, summary: kind, figures: {}, limits: {}, findings: [], ...more };
  const expectations = [{ outcome: "failed", ...judged } as const];
  const remains = { plan, events: [], expectations, history, complaints: [], usualErrors: [], ...run };
  return traced(failuresOf({ verdict: "failed", ...remains }, remains), remains);
}

function broken(check: string, kind: string, fields: Violation["fields"] = {}) {
  return failuresIn(check, { violations: [{ kind, text: kind, node, atMs: 9_000, fields }] });
}

const PANICS = {
  "chain/src/apply.rs:7:1": "the parent is missing",
  "wallet/src/notes.rs:90:5": "attempt to add with overflow",
  "metrics/src/lib.rs:41:9": "the queue of metrics is closed",
};

test("findings that earlier releases saved for panics still get the same bug names", () => {
  const panics = Object.entries(PANICS).flatMap(([location, message]) =>
    broken("log-errors", "panic", { location, message }),
  );
  for (const name of [
    "1662d60/scenarios/sick.failures",
    "a2e2bdb7/scenarios/compared",
    "6d3bee1d/scenarios/compared",
  ]) {
    const folder = join(RELEASED, name);
    const findings = Object.entries(new Memory(folder, "", "").findings);
    assert.ok(findings.length > 0, name);
    for (const [file, { bug }] of findings)
      assert.deepEqual(namedInHeading(join(folder, file), panics, (text) => text).map(bugOf), [bug]);
  }
  const rows = readFileSync(join(RELEASED, "6d3bee1d/scenarios/compared/runs.ndjson"), "utf8").trim().split("\n");
  const seen = new Set(rows.flatMap((row) => JSON.parse(row).seen ?? []));
  assert.deepEqual(seen, new Set(panics.slice(0, 2).map((panic) => nameOf(findingOf(panic)))));
});

test("the bug names of panics and exits stay the same between releases", () => {
  const exit = { node, start: 1, expected: false, why: "exit code 1", code: 1, signal: null };
  const ended = () => new Recording(plan).boot().at(50_100, "node.ended", exit);
  const message = "failed to apply block 17 to the ledger state of the chain: ParentMissing(0xab)";
  const location = "services/chain/chain-service/src/lib.rs:7:1";
  const panicked = ended().at(60_000, "log.panicked", { node, location, message, at: 50_000, count: 1 });
  const unstarted = (code: string, events: readonly RunEvent[]) =>
    startFailure({ verdict: "error", errors: [{ code, message: "" }] } as unknown as RunReport, events) ?? [];
  const failures = [
    failuresIn("no-unexpected-exit", {}, { events: panicked.events }),
    failuresIn("no-unexpected-exit", {}, { events: ended().events }),
    broken("log-errors", "panic", {
      location: "/home/a/.cargo/registry/tokio-1.4.0/src/rt/task/mod.rs:1:2",
      message: "gone",
    }),
    broken("log-errors", "panic", { message: "slot 7 is late" }),
    unstarted("NR-RUN-NODE-DIED", ended().events),
    unstarted("NR-RUN-READY", []),
  ];
  assert.deepEqual(failures.flat().flatMap(namesOf), [
    "panic in services/chain/chain-service/src/lib.rs:7:1: failed to apply block N to the ledger …",
    "  accept: panic in chain-service/src/lib.rs: failed to apply block N to the ledger … state of chain ParentMissing [in services/chain] [fatal]",
    "no-unexpected-exit (exit code 1)",
    "panic in /home/a/.cargo/registry/tokio-1.4.0/src/rt/task/mod.rs:1:2: gone",
    "  accept: panic in rt/task/mod.rs: gone [in tokio/src]",
    "panic: slot N is late",
    "a node ends at its start: exit code N",
    "start (a node doesn't get ready)",
  ]);
});

test("the bug names of rule violations stay the same between releases", () => {
  const place = { source: { file: "/ci/s.ts", line: 7, column: 1 }, unplaced: "status 404" };
  const ended = { workload: "w", outcome: "failed", why: "status 404 (/ci/s.ts:7)", figures: {}, ...place } as const;
  const failures = [
    broken("ledger", "spent-note-listed"),
    broken("ledger", "wrong-balance", { said: 9, model: 5 }),
    broken("ledger", "server-error", { route: "GET /a", status: 500 }),
    broken("chain-rules", "price-fell-to-zero", { price: "execution" }),
    broken("operations", "wrong-included", { flaw: "no-keys" }),
    broken("odd-requests", "status-5xx", { route: "POST /a", status: 500, said: "Item 12 is already there" }),
    broken("odd-requests", "exit-on-request", { route: "POST /a", status: null }),
    broken("log-errors", "log-error", { template: "can't build block #" }),
    broken("mine", "index-lost"),
    failuresIn("thresholds", { figures: { "max(w.q)": 50 }, limits: { "max(w.q) <": 10, "max(w.q) >": 0 } }),
    failuresIn("thresholds", { figures: { "sum(w.lost)": 2 }, limits: { "sum(w.lost) ==": 0 } }),
    failuresIn("", {}, { expectations: [], events: [{ v: 1, seq: 0, t: 0, type: "workload.ended", ...ended }] }),
  ];
  assert.deepEqual(
    failures.flat().flatMap((one) => published(one).formerly ?? []),
    ["wrong-balance", "server-error", "price-fell-to-zero", "max q of w", "", "status N (/ci/s.ts:N)"],
    "--json has the former kinds of finding",
  );
  assert.deepEqual(failures.flat().flatMap(namesOf), [
    "ledger (spent-note-listed)",
    "ledger (wrong-balance): too high",
    "  key: ledger (wrong-balance)",
    "  formerly: ledger (wrong-balance)",
    "ledger (server-error): GET /a",
    "  formerly: ledger (server-error)",
    "chain-rules (price-fell-to-zero): execution",
    "  key: chain-rules (price-fell-to-zero)",
    "  formerly: chain-rules (price-fell-to-zero)",
    "operations (wrong-included no-keys)",
    'the answer 500 "Item N is already there"',
    "odd-requests (exit-on-request POST /a)",
    "log-errors (log-error can't build block #)",
    "mine: index-lost",
    "thresholds (max q of w): too high",
    "  formerly: thresholds (max q of w)",
    "thresholds (sum lost of w)",
    "  formerly: thresholds",
    "w (status N)",
    "  formerly: w (status N (/ci/s.ts:N))",
  ]);
});

test("the bug names of symptoms stay the same between releases", () => {
  const late = (run: Partial<Remains>, blamed: object = { node }) => {
    const violations = [{ kind: "late", text: "", lateSinceMs: 10_000, atMs: 99_000, fields: {}, ...blamed }];
    return failuresIn("convergence", { violations }, run);
  };
  const warning = (t: number, text: string) => ({ node, t, text: `2026-01-01T00:00:00Z WARN chain::ibd: ${text}` });
  const loop = Array.from({ length: 30 }, (_, i) => warning(80_000 + 500 * i, "cancelling the download"));
  const after = (effect: string) => {
    const fault = { kind: "stop", targets: [node], inForce: { from: 1, to: 2 }, harm: { effect, until: 2 } };
    return { ...history, faults: [fault] } as unknown as Remains["history"];
  };
  const nodes = history.nodes.map((one) => ({ ...one, fork: { t: 10_000 } }));
  const failures = [
    late({}, {}),
    late({}),
    late({ complaints: [warning(11_000, "block 7 is unknown")] }),
    late({ history: after("down"), complaints: loop }),
    ...["wiped", "paused", "clock", "cut"].map((effect) => late({ history: after(effect) })),
    late({ history: { ...after("down"), nodes } as unknown as Remains["history"] }),
  ];
  const [looping = assert.fail()] = failures[3] ?? [];
  assert.equal(published(looping).trace?.formerBug, "convergence after a restart", "--json has the former name");
  const isMatched = (bug: string) => STORED_MATCHES.some((matches) => matches({ bug }, looping));
  assert.deepEqual(["convergence after a restart", "convergence after a pause"].map(isMatched), [true, false]);
  assert.deepEqual(failures.flat().flatMap(namesOf), [
    "convergence",
    "convergence",
    'convergence after "block # is unknown"',
    "  key: convergence",
    'convergence after "cancelling the download"',
    "  key: convergence",
    "convergence after a fresh start",
    "  key: convergence",
    "convergence after a pause",
    "  key: convergence",
    "convergence after a wrong clock",
    "  key: convergence",
    "convergence after trouble on its links",
    "  key: convergence",
    "a node goes astray after a restart",
    "  key: a node goes astray",
  ]);
});

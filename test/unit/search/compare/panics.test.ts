import assert from "node:assert/strict";
import { test } from "node:test";
import { foldHistory } from "../../../../lib/expectations/diagnosis/fold-history.ts";
import type { JudgedExpectation } from "../../../../lib/runner/record/judged.ts";
import { showing } from "../../../../lib/search/compare/rules/old-bugs.ts";
import { traced } from "../../../../lib/search/triage/causes.ts";
import { failuresOf } from "../../../../lib/search/triage/failure.ts";
import { nameOf, observationsOf, recallable } from "../../../../lib/search/triage/observations.ts";
import { isAccepted } from "../../../../lib/search/triage/stored-names.ts";
import type { Trial } from "../../../../lib/search/trial.ts";
import { planOf, Recording } from "../../../support/recording.ts";

const plan = planOf({ validators: 1, executors: 0 });
const node = "validator-0";

/** Returns a run whose node panics with this message in each place, and then ends by the signal, if there is one. */
function panicking(locations: readonly string[], message = "queue is closed", signal?: string): Trial {
  const run = new Recording(plan).boot();
  if (signal) run.at(7_000, "node.ended", { node, start: 1, expected: false, why: signal, code: null, signal });
  for (const location of locations) run.at(9_000, "log.panicked", { node, location, message, at: 5_000, count: 1 });
  const violations = locations.map((location) => ({ kind: "panic", text: "", node, fields: { location, message } }));
  const failed = (kind: string): JudgedExpectation => ({
    kind,
    expectation: kind,
    outcome: "failed",
    summary: "",
    figures: {},
    limits: {},
    findings: [],
  });
  const expectations = [{ ...failed("log-errors"), violations }, ...(signal ? [failed("no-unexpected-exit")] : [])];
  const remains = { ...run.evidence(), expectations, complaints: [], usualErrors: [] };
  const failures = failuresOf({ verdict: "failed", expectations }, remains);
  return { verdict: "failed", why: "", failures: traced(failures, { ...remains, history: foldHistory(remains) }) };
}

/** Returns the observations in the new build's run that the old build's run doesn't excuse. */
function newIn(mine: Trial, old: Trial) {
  return observationsOf(mine).filter((one) => showing(one, mine)(old) !== true);
}

test("a panic that the old build survives doesn't excuse the new build for exiting", () => {
  const [harmless, fatal] = [panicking(["a.rs:7"]), panicking(["a.rs:7"], undefined, "SIGABRT")];
  const names = newIn(fatal, harmless).map(nameOf);
  assert.deepEqual(names, ["finding panic in a.rs: queue is closed [fatal]"]);
  assert.deepEqual([newIn(harmless, fatal), newIn(fatal, fatal)], [[], []]);
  assert.ok(recallable(fatal).map(nameOf).includes("finding panic in a.rs: queue is closed"));
  assert.ok(isAccepted(names.join(), ["finding panic in a.rs: queue is closed"]), "the released name covers it");
});

test("a node's death by a signal that panics don't raise counts as a separate bug", () => {
  const [segv, abort] = ["SIGSEGV", "SIGABRT"].map((signal) => panicking(["a.rs:7"], undefined, signal));
  assert.deepEqual(segv && abort && newIn(segv, abort).map(nameOf), ["finding no-unexpected-exit (SIGSEGV)"]);
});

test("panics in same-named files of two crates are different bugs, but the checkout's location doesn't matter", () => {
  const differ = (mine: string, old: string) => newIn(panicking([mine]), panicking([old])).length > 0;
  assert.ok(differ("services/blend/src/backends/libp2p/mod.rs:7", "services/network/src/backends/libp2p/mod.rs:7"));
  assert.ok(differ("wallet/src/lib.rs:7", "services/wallet/src/lib.rs:7"));
  assert.ok(differ("/cargo/quinn-0.1.0/src/io/mod.rs:7", "/cargo/tokio-1.2.0/src/io/mod.rs:7"));
  assert.ok(!differ("/a/cargo/tokio-1.3.0/src/io/mod.rs:9", "/b/cargo/tokio-1.2.0/src/io/mod.rs:7"));
  assert.ok(!differ("/home/new/chain/src/lib.rs:9", "/build/old/chain/src/lib.rs:7"));
});

test("the cause at the end of a long message tells two panics apart", () => {
  const start =
    "failed to apply the block to the state of the ledger while this node was following its peers towards their newest tip";
  const ending = (cause: string) => panicking(["a.rs:7"], `${start}: ${cause}`);
  assert.equal(newIn(ending("balance went negative"), ending("channel closed")).length, 1);
});

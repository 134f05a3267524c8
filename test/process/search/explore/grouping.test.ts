/** Tests how a search of real nodes groups its failures into findings, and which run represents each finding. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { must } from "../../../../lib/core/errors.ts";
import { scenario } from "../../../../lib/index.ts";
import type { WrittenDocument } from "../../../../lib/plan/written.ts";
import { Findings } from "../../../../lib/search/explore/findings.ts";
import { savedRun } from "../../../../lib/search/explore/saved-scenarios.ts";
import { coverageOf } from "../../../../lib/search/generate/coverage.ts";
import { faultsOf, withFaults } from "../../../../lib/search/generate/document.ts";
import { Memory } from "../../../../lib/search/store/memory.ts";
import type { Failure } from "../../../../lib/search/triage/failure.ts";
import type { Trial } from "../../../../lib/search/trial.ts";
import { astray, caused, type Script } from "../../../support/failures.ts";
import { scriptedQueue } from "../../../support/scripted-queue.ts";
import { openSearch } from "../../../support/search-session.ts";
import { plannerOf } from "../../../unit/search/support.ts";

const written = scenario("two-faults")
  .topologyWith((t) => t.networkFull().validators(3))
  .enableNodeControl()
  .chaosWith((chaos) =>
    chaos.kill({ at: "10s", targets: "validator-1" }).pause({ at: "60s", for: "5s", targets: "validator-1" }),
  )
  .withRunDuration("4m")
  .build();
const { plan, customs } = plannerOf(written).resolve(written.document);

function failure(bug: string, more: Script = {}): Failure {
  return { expectation: "keep-up", finding: bug, summary: bug, ...caused({ bug, ...more }) };
}

function ran(failures: readonly Failure[], document = written.document): Trial {
  const coverage = { ...coverageOf([], { plan, events: [] }, customs), refused: [], falseAlarm: 0 };
  const run = { document, coverage, naturalConflict: 0, build: "", folder: null };
  return { verdict: failures.length > 0 ? "failed" : "passed", why: "", failures, run };
}

const has = (document: WrittenDocument, fault: string) => faultsOf(document).some(({ kind }) => kind === fault);

async function search(t: TestContext) {
  const opened = await openSearch(t, written);
  const setting = { ...opened.setting, isSimulated: () => false };
  const options = { ...opened, setting, memory: new Memory(opened.saved, "nodes", "build") };
  const findings = new Findings(options);
  /** Records one trial that shows these bugs, and shrinks the resulting findings. */
  const finish = async (bugsIn: (document: WrittenDocument) => readonly Failure[]) => {
    findings.add(ran(bugsIn(written.document)), 1);
    for (let [group] = findings.unshrunk; group; [group] = findings.unshrunk) {
      const { file } = group;
      const { queue } = scriptedQueue((job) => {
        const { document } = job.type === "document" ? job : must(file.written, "the file");
        return ran(bugsIn(document), document);
      });
      await findings.shrink(group, { queue, jobs: 1, isRough: true });
    }
  };
  const read = (name: string) => readFileSync(join(opened.saved, name), "utf8");
  return { options, findings, finish, read, names: () => [...findings.groups.keys()] };
}

test("a search groups failures with the same key into one finding, which uses the cheapest trial and keeps the names of all failures", async (t) => {
  const { findings, names } = await search(t);
  for (const [i, durationMs] of [240_000, 120_000, 180_000].entries())
    findings.add(ran([failure(`late ${i}`, { identity: astray() })], { ...written.document, durationMs }), i + 1);
  const { trial, runs, file } = must(findings.named("late 0"), "the finding");
  assert.deepEqual([names(), trial, runs, file.written?.document.durationMs], [["late 1"], 1, 3, 120_000]);
  assert.ok(findings.has("late 2"));
});

test("a finding is represented by a trial in which no other bug crashed a node, even if another trial is cheaper", async (t) => {
  const { findings } = await search(t);
  const crash = failure("panic", { role: "crash" });
  const startsAfter = (durationMs: number, ...others: Failure[]) => {
    findings.add(ran([failure("a"), ...others], { ...written.document, durationMs }), 1);
    return ["a", "panic"].map((bug) => findings.named(bug)?.document.durationMs);
  };
  startsAfter(180_000, crash);
  assert.deepEqual(startsAfter(240_000), [240_000, 180_000]);
  assert.deepEqual(startsAfter(120_000, crash), [240_000, 120_000]);
});

test("two findings merge if the first one's shrunk scenario shows both bugs, and split again once a trial shows only one bug", async (t) => {
  const { findings, finish, names, read, options } = await search(t);
  const both = [failure("a"), failure("b")];
  await finish((document) => (has(document, "kill") ? both : []));
  assert.deepEqual(names(), ["a"]);
  assert.match(read("keep-up-a.md"), /This scenario shows `b`/);
  assert.doesNotMatch(read("index.md"), /keep-up-b/);
  assert.equal(findings.named("b")?.shrunk, undefined, "only the first one is shrunk");

  const next = new Findings(options);
  next.addSaved(
    ["a", "b"].map((bug) => savedRun(join(options.saved, `keep-up-${bug}.scenario.ts`), ran(both), options)),
  );
  assert.deepEqual([...next.groups.keys()], ["a"]);

  findings.add(ran([failure("b")]), 2);
  assert.deepEqual(names(), ["a", "b"]);
  assert.doesNotMatch(read("keep-up-a.md"), /This scenario shows/);
  assert.deepEqual(findings.unshrunk, [findings.named("b")]);
});

const PANIC = { kind: "panic", location: "a.rs:1", start: "gone" } as const;
const RUNNING = { expectation: "log-errors", finding: "", summary: "", ...caused({ identity: PANIC }) };
const AT_STOP = {
  expectation: "clean-stop",
  finding: "panic-at-stop",
  summary: "",
  ...caused({ identity: { kind: "rule", variant: { by: "way", way: "a.rs:1", isOneRule: false }, atStop: PANIC } }),
};

test("a panic at a stop and in a running node is one finding, which shows the running node, in a later search too", async (t) => {
  const { findings, names, options } = await search(t);
  for (const [i, one] of [AT_STOP, RUNNING, AT_STOP].entries())
    findings.add(ran([one], { ...written.document, durationMs: one === AT_STOP ? 90_000 : 120_000 }), i + 1);
  assert.deepEqual(names(), ["panic in a.rs:1: gone"]);

  const next = new Findings(options);
  const { file } = must(findings.named("panic in a.rs:1: gone"), "the finding");
  next.addSaved([savedRun(file.path, ran([RUNNING]), options)]);
  assert.equal(next.isNew(ran([AT_STOP])), false);
});

test("a shrunk finding about a panic at a stop gets the harm of a crash once a running node has that panic", async (t) => {
  const { findings, finish } = await search(t);
  await finish(() => [AT_STOP]);
  const harms = () => [...findings.groups.values()].map((group) => findings.summaryOf(group).harm);
  assert.deepEqual(harms(), ["rule"]);
  findings.add(ran([RUNNING]), 2);
  assert.deepEqual(harms(), ["crash"]);
});

function cutShort(trial: Trial): Trial {
  const run = must(trial.run, "the run");
  return { ...trial, run: { ...run, coverage: { ...run.coverage, isCut: true } } };
}

const ERROR = { ...failure("error"), expectation: "log-errors" };

test("failures that always occur in the same trials merge before shrinking, and the most informative one names the finding", async (t) => {
  const { findings, names, read } = await search(t);
  findings.add(ran([failure("a"), ERROR]), 1);
  assert.deepEqual(names(), ["a", "error"], "so far, every trial has both");
  findings.add(ran([]), 2);
  assert.deepEqual([names(), findings.unshrunk], [["error"], [findings.named("error")]]);
  assert.match(read("log-errors-error.md"), /## Other symptoms.*keep-up \(a\): a/s);
  assert.doesNotMatch(read("index.md"), /keep-up-a/);
  findings.add(cutShort(ran([ERROR])), 3);
  findings.add(ran([]), 4);
  assert.deepEqual(names(), ["error"], "a run that ended early had no time for the other failure");
  findings.add(cutShort(ran([failure("a")])), 5);
  assert.deepEqual(names(), ["a", "error"]);
  assert.match(read("index.md"), /keep-up-a/);
});

test("a merged failure is shrunk separately if its finding's main failure doesn't recur, or if the shrunk scenario no longer shows both failures", async (t) => {
  const both = [failure("a"), failure("b")];
  const shrinksAway = (document: WrittenDocument) =>
    has(document, "kill") ? both.slice(0, has(document, "pause") ? 2 : 1) : [];
  let runs = 0;
  const neverAgain = () => (runs++ === 0 ? both : []);
  for (const bugsIn of [shrinksAway, neverAgain]) {
    const { findings, finish, names } = await search(t);
    findings.add(ran([]), 2);
    await finish(bugsIn);
    assert.deepEqual([names(), findings.named("b")?.isShrinking], [["a", "b"], true]);
  }
});

test("a merged finding gets the worst severity of its failures, and a security bug is never merged into a public finding", async (t) => {
  const joined = async (other: Failure) => {
    const { findings } = await search(t);
    findings.add(ran([]), 1);
    findings.add(ran([ERROR, other]), 2);
    return [...findings.groups].map(([bug, group]) => [bug, findings.summaryOf(group).harm]);
  };
  assert.deepEqual(await joined(failure("stall", { role: "symptom", rule: "chain-stalled" })), [
    ["error", "standstill"],
  ]);
  assert.deepEqual(await joined(failure("theft", { rule: "value-created" })), [["theft", "money"]]);
});

test("a failure stays a separate finding if the shrunk scenario doesn't show it, even if a failure that accompanied it is merged", async (t) => {
  const { findings, names } = await search(t);
  const all = [failure("panic", { role: "crash" }), ERROR, failure("a")];
  findings.add(ran([]), 1);
  findings.add(cutShort(ran(all)), 2);
  const panic = must(findings.named("panic"), "the crash");
  const { queue } = scriptedQueue((job) => {
    const { document } = job.type === "document" ? job : must(panic.file.written, "the file");
    return has(document, "kill")
      ? cutShort(ran(all.slice(0, has(document, "pause") ? 3 : 2), document))
      : ran([], document);
  });
  await findings.shrink(panic, { queue, jobs: 1, isRough: true });
  assert.deepEqual([names(), findings.unshrunk], [["panic", "a"], [findings.named("a")]]);
});

test("a finding is marked for private disclosure if it includes a chain stall that traffic alone causes", async (t) => {
  const sending = scenario("traffic")
    .topologyWith((topology) => topology.networkFull().validators(3))
    .wallets(4)
    .transactionsWith((transactions) => transactions.rate(1))
    .withRunDuration("4m")
    .build().document;
  const both = [ERROR, failure("stall", { role: "symptom", rule: "chain-stalled" })];
  const { findings, finish, read } = await search(t);
  findings.add(ran([]), 2);
  findings.add(ran(both, sending), 3);
  assert.match(read("log-errors-error.md"), /isn't known yet whether an attacker/);
  await finish((document) => (document !== written.document && document.workloads.length > 0 ? both : []));
  assert.deepEqual(
    [...findings.groups].map(([bug, group]) => [bug, findings.summaryOf(group).harm]),
    [["error", "attack"]],
  );
  assert.match(read("log-errors-error.md"), /belongs in a private report/);
});

test("a bug is merged only into a finding that occurred in all of the bug's trials, and a crash is never merged", async (t) => {
  const all = [failure("a"), failure("b"), ERROR, ...["x", "y"].map((bug) => failure(bug, { role: "crash" }))];
  // Each group of five bits in `choice` selects the failures of one of three trials.
  for (let choice = 1; choice < 2 ** 15; choice += 2_731) {
    const { findings } = await search(t);
    const trials = [0, 5, 10].map((shift) => all.filter((_, i) => (choice >> (shift + i)) & 1));
    for (const [i, failures] of [...trials, [], [], []].entries()) findings.add(ran(failures), i + 1);
    const heads = [...findings.groups.values()];
    for (const one of new Set(trials.flat())) {
      const group = must(findings.named(one.finding), "the bug's finding");
      const head = heads.find((other) => other === group || findings.joinedTo(other).includes(group));
      assert.ok(
        head && trials.every((trial) => !trial.includes(one) || trial.includes(head.file.failure)),
        `${choice}`,
      );
      assert.ok(head === group || one.identity?.kind !== "exit", `${choice}`);
    }
  }
});

test("a delay is merged into a failure that every trial with the delay has, unless shrinking parts them", async (t) => {
  const [rule, delay] = [failure("a"), failure("late", { role: "symptom" })];
  for (const needed of ["kill", "pause"]) {
    const { findings, finish, names } = await search(t);
    for (const [i, failures] of [[rule], [rule, delay], [], []].entries()) findings.add(ran(failures), i + 2);
    assert.deepEqual(names(), ["a"]);
    await finish((document) => [...(has(document, "kill") ? [rule] : []), ...(has(document, needed) ? [delay] : [])]);
    assert.deepEqual(names(), needed === "kill" ? ["a"] : ["a", "late"]);
  }
});

test("two findings don't merge if a trial has shown one without the other before they were shrunk", async (t) => {
  const { findings, finish, names } = await search(t);
  findings.add(ran([failure("b")]), 1);
  await finish((document) => (has(document, "kill") ? [failure("a"), failure("b")] : []));
  assert.deepEqual(names(), ["b", "a"]);
});

test("a finding is represented by the trial that fails soonest, even if another trial's scenario is shorter", async (t) => {
  const { findings } = await search(t);
  findings.add(ran([failure("a", { atMs: 200_000 })], { ...written.document, durationMs: 90_000 }), 1);
  findings.add(ran([failure("a", { atMs: 100_000 })], { ...written.document, durationMs: 120_000 }), 2);
  assert.equal(findings.named("a")?.document.durationMs, 120_000);
});

test("bugs that different faults trigger stay separate findings, and so do bugs in a network without faults", async (t) => {
  const { finish, names } = await search(t);
  await finish((document) => ["a", "b", ...faultsOf(document).map(({ kind }) => kind)].map((bug) => failure(bug)));
  assert.deepEqual(names(), ["a", "b", "kill", "pause"]);
});

test("a crash that appears only during shrinking becomes a finding, but a rule violation doesn't", async (t) => {
  const { finish, names, read } = await search(t);
  await finish((document) =>
    has(document, "kill") ? [failure("a")] : [failure("panic", { role: "crash" }), failure("b")],
  );
  assert.deepEqual(names(), ["a", "panic"]);
  assert.doesNotMatch(read("keep-up-panic.scenario.ts"), /kill/);
});

test("an expected-failure mark (.fail) covers only the bugs that its finding's report lists, and no similar bug found later", async (t) => {
  const { findings, options } = await search(t);
  const late = (name: string) => ran([failure(name, { identity: astray() })]);
  findings.add(late("a"), 1);
  findings.add(late("b"), 2);
  const next = new Findings(options);
  const marked = { ...late("a"), expectedFailure: { reason: "tracked" } };
  next.addSaved([savedRun(join(options.saved, "keep-up-a.scenario.ts"), marked, options)]);
  assert.deepEqual([next.isNew(late("b")), next.isNew(late("c"))], [false, true]);
});

test("work on a finding gets only what remains of the search's time budget", async (t) => {
  const { options } = await search(t);
  const wholeSearch = { ...options, budgetMs: 600_000 };
  const findings = new Findings(wholeSearch);
  findings.add(ran([failure("a")]), 1);
  const { queue, session } = scriptedQueue(() => ran([failure("a")]), { budgetMs: 600_000 });
  session.seconds += 600;
  await findings.shrink(must(findings.named("a"), "the finding"), { queue, jobs: 1, isRough: true });
  assert.deepEqual([queue.table.rows.length, findings.named("a")?.shrunk?.end], [0, "budget"]);
});

test("a symptom with a different error becomes a separate finding if its trial lacks a fault that the existing finding needs", async (t) => {
  const { findings, finish, names } = await search(t);
  const behind = (warning: string) =>
    failure(`astray after ${warning}`, { identity: astray(warning), signs: [warning] });
  const paused = withFaults(written.document, faultsOf(written.document).slice(1));
  findings.add(ran([behind("a")]), 1);
  findings.add(ran([behind("b")], paused), 2);
  assert.equal(names().length, 1);
  await finish((document) => (has(document, "kill") ? [behind("a")] : []));
  assert.deepEqual(names(), ["astray after a", "astray after b"]);
  findings.add(ran([behind("c")]), 3);
  assert.equal(names().length, 2, "a trial that has the fault may show the same bug");
});

/** Returns a failure whose triggers are the faults that the scenario still has. */
function lagIn(document: WrittenDocument): Failure {
  const triggers = faultsOf(document).map(({ kind }) => ({ name: `a ${kind}`, of: "node" }) as const);
  return failure("lag", { title: "a node lags", story: { triggers, timeline: [], isAfterRestart: false } });
}

test("a finding's title names a trigger only after shrinking shows that the trigger is needed, and drops it once a run fails without it", async (t) => {
  const { findings, finish, read } = await search(t);
  const title = () => read("lags.md").split("\n")[0];
  const first = ran([lagIn(written.document)]);
  findings.addTriggers(first);
  findings.add(first, 1);
  assert.equal(title(), "# A node lags");
  await finish((document) => (has(document, "pause") ? [lagIn(document)] : []));
  assert.equal(title(), "# After a pause, a node lags");
  findings.addTriggers(ran([lagIn(withFaults(written.document, []))]));
  assert.equal(title(), "# A node lags");
});

test("a finding's page shows the failure rate and the symptoms from a comparison, but omits private symptoms", async (t) => {
  const { findings, read } = await search(t);
  findings.add(ran([lagIn(written.document)]), 1);
  const symptoms = [{ line: "`lead error`" }, { line: "`secret`", isPrivate: true }];
  findings.addComparison(must(findings.named("lag")?.file.page, "the page"), { rate: "in 4 of 4 repeats", symptoms });
  assert.match(read("lags.md"), /Rate in the comparison: in 4 of 4 repeats\n.*\n- `lead error`\n/s);
  assert.doesNotMatch(read("lags.md"), /not measured|secret/);
});

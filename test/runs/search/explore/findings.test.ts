import assert from "node:assert/strict";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { type TestContext, test } from "node:test";
import { must } from "../../../../lib/core/errors.ts";
import { nodeFolder } from "../../../../lib/deployers/managed/node-files.ts";
import { foldHistory } from "../../../../lib/expectations/diagnosis/fold-history.ts";
import { scenario } from "../../../../lib/index.ts";
import type { JudgedExpectation } from "../../../../lib/runner/record/judged.ts";
import { Findings } from "../../../../lib/search/explore/findings.ts";
import { savedRun } from "../../../../lib/search/explore/saved-scenarios.ts";
import { coverageOf } from "../../../../lib/search/generate/coverage.ts";
import { fixedFault, withFaults } from "../../../../lib/search/generate/document.ts";
import { Queue } from "../../../../lib/search/runs/queue.ts";
import { Table } from "../../../../lib/search/runs/table.ts";
import { Experiments } from "../../../../lib/search/shrink/experiments.ts";
import { repeated } from "../../../../lib/search/shrink/repeated.ts";
import { FailureFile } from "../../../../lib/search/store/failure-file.ts";
import { Memory } from "../../../../lib/search/store/memory.ts";
import { traced } from "../../../../lib/search/triage/causes.ts";
import { type Failure, failuresOf, isSame } from "../../../../lib/search/triage/failure.ts";
import type { Trial } from "../../../../lib/search/trial.ts";
import { dropIdleState } from "../../../../lib/search/workers/remains.ts";
import { astray, caused, panicked, type Script } from "../../../support/failures.ts";
import { scratch } from "../../../support/program.ts";
import { openSearch } from "../../../support/search-session.ts";
import { plannerOf } from "../../../unit/search/support.ts";

const written = scenario("three")
  .topologyWith((t) => t.validators(3))
  .build();
const { plan, customs } = plannerOf(written).resolve(written.document);

function failure(expectation: string, more: Script = {}): Failure {
  return { expectation, finding: "", summary: `${expectation} is broken`, ...caused({ node: "validator-1", ...more }) };
}

function failing(seed: string, bugs: readonly (string | Failure)[] = ["ledger"], document = written.document): Trial {
  const coverage = { ...coverageOf([], { plan, events: [] }, customs), refused: [], falseAlarm: 0 };
  const run = { document: { ...document, seed }, coverage, naturalConflict: 0, build: "", folder: null };
  return {
    verdict: "failed",
    why: "",
    failures: bugs.map((one) => (typeof one === "string" ? failure(one) : one)),
    run,
  };
}

/** Returns the findings of a new search, after an earlier one has saved `ledger.scenario.ts`. */
async function secondSearch(t: TestContext) {
  const opened = await openSearch(t, written);
  const { saved } = opened;
  const options = { ...opened, memory: new Memory(saved, "nodes", "build") };
  new Findings(options).add(failing("old"), 1);
  const findings = new Findings(options);
  const addSaved = (trials: Record<string, Trial>) =>
    findings.addSaved(Object.entries(trials).map(([file, trial]) => savedRun(join(saved, file), trial, options)));
  const files = () => [...findings.groups].map(([bug, { file }]) => `${bug} in ${file.shown}`);
  return { ...options, findings, addSaved, files };
}

test("a failing trial gets a new file if the file saved earlier for the same bug no longer fails", async (t) => {
  const { saved, findings } = await secondSearch(t);
  findings.add(failing("new"), 1);
  assert.equal(findings.groups.get("ledger")?.file.shown, "found/ledger-2.scenario.ts");
  assert.match(readFileSync(join(saved, "ledger-2.scenario.ts"), "utf8"), /seed\("new"\)/);
  assert.match(readFileSync(join(saved, "ledger.scenario.ts"), "utf8"), /seed\("old"\)/);
});

test("a bug is represented by its lowest-numbered failing trial, even if that trial ends later, and the three lowest-numbered trials are kept", async (t) => {
  const { saved, findings } = await secondSearch(t);
  const wanted = [6, 3, 5, 4, 7].map((number) => {
    const trial = failing(`trial-${number}`);
    const isWanted = findings.wants(trial, number);
    findings.add(trial, number);
    return isWanted;
  });
  assert.deepEqual(wanted, [true, true, true, true, false]);
  assert.deepEqual([findings.groups.get("ledger")?.trial, findings.groups.get("ledger")?.runs], [3, 5]);
  assert.deepEqual(
    findings.groups.get("ledger")?.kept.map(({ trial }) => trial),
    [3, 4, 5],
  );
  for (const name of ["ledger-2.scenario.ts", "ledger-2.md"])
    assert.match(readFileSync(join(saved, name), "utf8"), /seed\("trial-3"\)/);
});

for (const [file, shrunk] of [
  ["ledger.scenario.ts", 1],
  ["mine/ledger.scenario.ts", 0],
] as const) {
  test(`a search ${shrunk ? "goes on shrinking its own" : "never replaces the user's"} ${file}`, async (t) => {
    const { findings, addSaved } = await secondSearch(t);
    addSaved({ [file]: failing("old") });
    assert.equal(findings.unshrunk.length, shrunk);
  });
}

test("a finding's saved run keeps the state of the node at fault, and of all nodes if they disagree", (t) => {
  const keptAfter = (expectation: string) => {
    const folder = scratch(t);
    const homes = plan.topology.nodes.map(({ name }) => nodeFolder(folder, name));
    for (const home of homes) {
      mkdirSync(join(home, "state"), { recursive: true });
      writeFileSync(join(home, "state/blocks"), "");
    }
    dropIdleState(folder, plan, [failure(expectation)]);
    return homes.map((home) => readdirSync(home).includes("state"));
  };
  assert.deepEqual(keptAfter("ledger"), [false, true, false]);
  assert.deepEqual(keptAfter("agreement"), [true, true, true]);
});

test("a second bug that appears in another bug's saved scenario gets a new file only if the second bug's own scenario no longer fails", async (t) => {
  const filesAfter = async (own: string[]) => {
    const { memory, addSaved, files } = await secondSearch(t);
    memory.addFinding("a.scenario.ts", "logs", true);
    addSaved({ "a.scenario.ts": failing("a", ["ledger"]), "ledger.scenario.ts": failing("old", own) });
    return files();
  };
  assert.deepEqual(await filesAfter(["ledger"]), ["ledger in found/ledger.scenario.ts"]);
  assert.deepEqual(await filesAfter([]), ["ledger in found/ledger-2.scenario.ts"]);
});

test("a bug keeps its name even if its shrunk scenario fails under another name", async (t) => {
  const { memory, addSaved, files } = await secondSearch(t);
  memory.addFinding("ledger.scenario.ts", "ledger", true, "smaller");
  addSaved({ "ledger.scenario.ts": failing("old", ["smaller"]) });
  assert.deepEqual(files(), ["ledger in found/ledger.scenario.ts"]);
});

test("an intermittent bug isn't new if a trial shows it after its saved scenario has passed", async (t) => {
  const { findings, addSaved } = await secondSearch(t);
  addSaved({ "ledger.scenario.ts": { ...failing("old", []), verdict: "passed" } });
  findings.add(failing("new", ["ledger", "logs"]), 1);
  assert.deepEqual(
    [...findings.groups.values()].map(({ isNew }) => isNew),
    [false, true],
  );
});

test("an expected-failure mark (.fail) covers only its file's own bug, and is reported as unneeded if the file shows only another bug", async (t) => {
  const search = await secondSearch(t);
  const trial = { ...failing("old", ["logs"]), expectedFailure: { reason: "tracked" } };
  const { known, state } = savedRun(join(search.saved, "ledger.scenario.ts"), trial, search);
  assert.deepEqual([known, state], [["ledger"], "passed unexpectedly"]);
});

const RESTARTING = withFaults(written.document, [fixedFault({ kind: "restart", targets: ["validator-1"] }, 5_000)]);

function afterRestart(expectation: string, atMs: number): Failure {
  const story = { triggers: [{ name: "a restart", of: "node" }], timeline: [], isAfterRestart: true } as const;
  return failure(expectation, { atMs, story });
}

const PLAIN = failure("ledger", { atMs: 9_000, story: { triggers: [], timeline: [], isAfterRestart: false } });

/** Opens searches in one folder. Each search starts with the given results of the saved scenarios, by name. */
async function searches(t: TestContext) {
  const opened = await openSearch(t, written);
  const options = { ...opened, memory: new Memory(opened.saved, "nodes", "build") };
  const begin = (trials: Record<string, Trial> = {}) => {
    const findings = new Findings(options);
    const runs = Object.entries(trials).map(([name, trial]) =>
      savedRun(join(opened.saved, `${name}.scenario.ts`), trial, options),
    );
    findings.addSaved(runs);
    return findings;
  };
  /** Goes through shrinking without starting any run, so that only the results that the test has added count. */
  const shrink = async (findings: Findings) => {
    const queue = new Queue({ ...opened, table: new Table(), budgetMs: Infinity, isSimulated: true });
    queue.close("shrink", "rate");
    for (const group of findings.unshrunk) await findings.shrink(group, { queue, jobs: 1 });
  };
  return { ...opened, begin, shrink, read: (name: string) => readFileSync(join(opened.saved, name), "utf8") };
}

test("failures that begin together after a restart form one finding, and marking it as expected (.fail) doesn't hide a later failure", async (t) => {
  const { begin, read } = await searches(t);
  const [lead, follower, later] = [
    afterRestart("ledger", 6_000),
    afterRestart("logs", 6_500),
    afterRestart("growth", 50_000),
  ];
  const first = begin();
  first.add(failing("1", [lead, follower, later]), 1);
  assert.deepEqual([...first.groups.keys()], ["ledger", "growth"]);
  assert.match(read("ledger.md"), /^# In a calm network, ledger is broken\n.*## Other symptoms.*logs: logs is broken/s);

  const second = begin({ ledger: { ...failing("1", [lead, follower]), expectedFailure: { reason: "tracked" } } });
  const bugsOf = (...failures: Failure[]) =>
    second.mainFailures(failing("2", failures)).map(({ expectation }) => expectation);
  assert.deepEqual(
    [bugsOf(lead, follower), bugsOf(follower), bugsOf(lead, afterRestart("resources", 7_000))],
    [[], ["logs"], ["resources"]],
  );
});

test("marking one panic as an expected failure (.fail) doesn't cover another panic from the same source line", async (t) => {
  const { begin } = await searches(t);
  const panic = (rest: string) => failing("1", [failure("panic", { identity: panicked("failed", { rest }) })]);
  begin().add(panic("InsufficientBalance"), 1);
  const second = begin({ "panic-failed": { ...panic("InsufficientBalance"), expectedFailure: { reason: "tracked" } } });
  assert.deepEqual([second.isNew(panic("InsufficientBalance")), second.isNew(panic("InvalidProof"))], [false, true]);
  const both = ["InsufficientBalance", "InvalidProof"].flatMap((rest) => panic(rest).failures);
  assert.ok(second.isNew(failing("2", both)), "not even in the same run");
});

/** Returns a trial in which a check fails, with the identity that a search gives to the failure. */
function judgedTrial(kind: string, more: Partial<JudgedExpectation>): Trial {
  const judged = { kind, expectation: kind, summary: kind, figures: {}, limits: {}, findings: [], ...more };
  const expectations = [{ outcome: "failed", ...judged } as const];
  const history = foldHistory({ plan, events: [], occupancy: () => 0.9 });
  const remains = { plan, events: [], expectations, history, complaints: [], usualErrors: [] };
  return failing("1", traced(failuresOf({ verdict: "failed", ...remains }, remains), remains));
}

const indexer = (summary: string, ...findings: string[]) => judgedTrial("indexer", { summary, findings });
const marked = (trial: Trial): Trial => ({ ...trial, expectedFailure: { reason: "tracked" } });
const onlyName = ({ groups }: Findings) => basename([...groups.values()][0]?.file.path ?? "", ".scenario.ts");

function unwraps(line: number, ...errors: string[]): Trial {
  const violations = errors.map((error) => ({
    ...{ kind: "panic", text: error, node: "validator-1", atMs: 9_000 },
    fields: { location: `db/src/a.rs:${line}:1`, message: `called \`Result::unwrap()\` on an \`Err\` value: ${error}` },
  }));
  return judgedTrial("log-errors", { violations });
}

for (const [what, own, other, text] of [
  ["custom check", indexer("a header is missing"), indexer("money was minted"), /money was minted/],
  ["list of problems", indexer("1 problem", "no header"), indexer("1 problem", "money was minted"), /money was minted/],
  ["comparison", indexer("balance < limit"), indexer("balance > limit"), /balance > limit/],
  ["source line", unwraps(5, "Io(DiskFull)"), unwraps(5, "Corrupt(BadChecksum)"), /BadChecksum/],
] as const) {
  test(`a finding's page lists a different message from the same ${what}, but the finding's .fail mark doesn't cover that message`, async (t) => {
    const { begin, read } = await searches(t);
    const first = begin();
    first.add(own, 1);
    first.add(other, 2);
    const name = onlyName(first);
    assert.equal(first.groups.size, 1);
    assert.match(read(`${name}.md`), text);
    assert.ok(!isSame(must(other.failures[0], "a failure"), must(own.failures[0], "a failure")), "shrinking keeps it");

    const second = begin({ [name]: marked(own) });
    assert.deepEqual([second.groups.size, second.isNew(own), second.isNew(other)], [0, false, true]);

    const third = begin({ [name]: marked(other) });
    assert.deepEqual([third.groups.size, [...third.groups.values()][0]?.isNew], [1, true], "nor in the marked file");
    assert.match(read(`${onlyName(third)}.md`), text);
    assert.equal(begin({ [name]: marked(own), [onlyName(third)]: marked(other) }).groups.size, 0);
  });
}

test("a .fail mark still covers a custom check's message if only its numbers, ids and node names differ", async (t) => {
  const { begin } = await searches(t);
  const [first, own] = [begin(), indexer("validator-0: 1 block is missing after deadbeefcafe")];
  first.add(own, 1);
  const other = indexer("validator-0, validator-1 and executor-0: 3 blocks are missing after 0x9f31aa07bc11");
  assert.ok(!begin({ [onlyName(first)]: marked(own) }).isNew(other));
});

test("a finding's page has both panics that one run shows at one source line", async (t) => {
  const { begin, read } = await searches(t);
  const findings = begin();
  findings.add(unwraps(5, "Io(DiskFull)", "Corrupt(BadChecksum)"), 1);
  assert.match(read(`${onlyName(findings)}.md`), /DiskFull.*## Other messages.*BadChecksum/s);
});

test("a .fail mark still covers an unwrap() panic that has moved to another line, but only if the message names the same error", async (t) => {
  const findingsAfter = async (before: string, after: string) => {
    const { begin } = await searches(t);
    const first = begin();
    first.add(unwraps(5, before), 1);
    return begin({ [onlyName(first)]: marked(unwraps(9, after)) }).groups.size;
  };
  assert.equal(await findingsAfter("Io(DiskFull)", "Io(DiskFull)"), 0);
  assert.equal(await findingsAfter("Io(DiskFull)", "Corrupt(BadChecksum)"), 1);
  assert.equal(await findingsAfter("()", "()"), 1);
});

test("colour codes in a check's summary stay out of the finding's title and file name", async (t) => {
  const { begin, read } = await searches(t);
  const findings = begin();
  findings.add(indexer("\u001b[31mindex\u001b[0m lost"), 1);
  assert.match(read("check-indexer-fails-index-lost.md"), /^# .*fails with "index lost"\n/);
});

test("the index lists a bug that only a comparison has confirmed, and no longer shows the bug's anomaly as open", async (t) => {
  const { begin, read, saved } = await searches(t);
  const findings = begin();
  mkdirSync(saved, { recursive: true });
  const lead = { kind: "error", text: "", state: "open", why: "not run again", trials: 1, folder: null } as const;
  findings.listLeads(["supply", "other"].map((id) => ({ ...lead, id, file: `found/leads/${id}.ts`, command: "" })));
  findings.listDifferences([
    { name: "lead supply", title: "The supply is wrong", page: "found/differences/supply.md" },
  ]);
  assert.match(read("index.md"), /\*\*new\*\* .*\[The supply is wrong\]\(differences\/supply\.md\)/);
  assert.match(read("index.md"), /\| finding \| \[supply\].*confirmed.*\n\| \*\*open\*\* \| \[other\]/);
});

test("two panics of one source line share a finding, which has the symptoms of both", async (t) => {
  const crash = (node: string, rest: string) =>
    failure("panic", { identity: panicked("failed", { rest }), node, atMs: 5_000 });
  const after = (node: string, check: string) => failure(check, { node, atMs: 6_000 });
  const trial = failing("1", [crash("a", "Balance"), crash("b", "Proof"), after("a", "ledger"), after("b", "growth")]);
  const bundles = (await searches(t)).begin().bundlesOf(trial);
  assert.deepEqual(
    bundles.map(({ main, symptoms }) => [main, ...symptoms].map(({ expectation }) => expectation)),
    [["panic", "ledger", "growth"]],
  );
});

test("a rule violation that follows another violation becomes a separate finding once the earlier one has occurred alone", async (t) => {
  const [lead, alongside, follower] = [
    afterRestart("ledger", 6_000),
    afterRestart("growth", 6_000),
    afterRestart("logs", 9_000),
  ];
  const trials = [failing("together", [lead, alongside, follower]), failing("alone", [lead])];
  for (const order of [trials, trials.toReversed()]) {
    const { begin, read } = await searches(t);
    const findings = begin();
    for (const [i, trial] of order.entries()) findings.add(trial, i + 1);
    assert.deepEqual([...findings.groups.keys()], ["ledger", "logs"]);
    assert.match(read("logs.scenario.ts"), /seed\("together"\)/);
    assert.doesNotMatch(read("ledger.md"), /logs: logs is broken/);
  }
});

test("the reports of one run's findings link to each other, but never name a finding that needs private disclosure", async (t) => {
  const { begin, read } = await searches(t);
  const money = failure("operations", { rule: "value-created" });
  begin().add(failing("1", [afterRestart("ledger", 6_000), afterRestart("logs", 60_000), money], RESTARTING), 1);
  const linksOf = (name: string) => read(name).match(/(?<=\]\()\w+\.md/g);
  assert.deepEqual(["ledger.md", "logs.md", "operations.md"].map(linksOf), [
    ["logs.md"],
    ["ledger.md"],
    ["ledger.md", "logs.md"],
  ]);
});

test("a finding's page takes its description and severity from one run, and only lists other runs' failures", async (t) => {
  const { begin, read } = await searches(t);
  const findings = begin();
  findings.add(failing("1", [afterRestart("ledger", 6_000)]), 1);
  const fatal = afterRestart("odd-requests", 7_000);
  const other = {
    ...fatal,
    summary: "validator-7 has ended",
    trace: { ...must(fatal.trace, "its trace"), rule: "exit-on-request" },
  };
  findings.add(failing("2", [afterRestart("ledger", 6_000), other]), 2);
  assert.match(read("ledger.md"), /Only in other runs: `odd-requests`/);
  assert.doesNotMatch(read("ledger.md"), /validator-7|private/);
});

test('a finding that an earlier version saved as "without a restart" stays separate from a .fail-marked finding of the same bug that needs a restart', async (t) => {
  const { begin, saved } = await searches(t);
  const restarted = afterRestart("ledger", 6_000);
  begin().add(failing("1", [restarted], RESTARTING), 1);
  new Memory(saved, "nodes", "build").describeFinding("ledger.scenario.ts", { needsRestart: true });
  const first = begin({ ledger: failing("1", [restarted]) });
  first.add(failing("9", [PLAIN]), 9);
  assert.deepEqual([...first.groups.keys()], ["ledger", "ledger, without a restart"]);

  const marked = { ...failing("1", [restarted]), expectedFailure: { reason: "tracked" } };
  const second = begin({ ledger: marked, "ledger-2": failing("9", [PLAIN]) });
  second.add(failing("2", [PLAIN]), 1);
  assert.deepEqual(
    [...second.groups.values()].map(({ file, isNew, runs }) => [file.shown, isNew, runs]),
    [["found/ledger-2.scenario.ts", false, 2]],
  );
});

test("the index of findings lists the worst first, as new, known or gone, until the user edits it", async (t) => {
  const { begin, read, saved } = await searches(t);
  const crash = failure("no-unexpected-exit", { role: "crash" });
  begin().add(failing("1", ["logs", "growth", crash]), 1);
  const second = begin({
    logs: failing("1", ["logs"]),
    growth: { ...failing("1", []), verdict: "inconclusive" },
    "no-unexpected-exit": { ...failing("1", []), verdict: "passed" },
  });
  second.add(failing("2", [failure("ledger", { rule: "value-created" })]), 1);
  assert.deepEqual(read("index.md").split("\n").slice(6, 10), [
    "| **new** | a stranger could make money (**private**) | [In a calm network, ledger is broken](ledger.md) |",
    "| known | a node breaks a rule | [In a calm network, logs is broken](logs.md) |",
    "| undecided | a node breaks a rule | [In a calm network, growth is broken](growth.md) |",
    "| gone | a node crashes | [In a calm network, no-unexpected-exit is broken](no-unexpected-exit.md) |",
  ]);
  writeFileSync(join(saved, "index.md"), "mine");
  second.add(failing("3", ["resources"]), 2);
  assert.equal(read("index.md"), "mine");
});

test("a bug that returns after its scenario has passed has one row in the index of findings", async (t) => {
  const { begin, read } = await searches(t);
  begin().add(failing("1"), 1);
  begin({ ledger: { ...failing("1", []), verdict: "passed" } }).add(failing("2"), 1);
  assert.deepEqual(read("index.md").match(/\(ledger.*\.md\)/g), ["(ledger-2.md)"]);
});

test("a scenario that the user edits during a search is neither replaced nor shrunk", async (t) => {
  const { begin, shrink, read, saved } = await searches(t);
  const findings = begin();
  findings.add(failing("late"), 2);
  writeFileSync(join(saved, "ledger.scenario.ts"), "// mine");
  findings.add(failing("early"), 1);
  await shrink(findings);
  assert.equal(read("ledger.scenario.ts"), "// mine");
});

test("shrinking says that it stopped because the user edited the scenario", async (t) => {
  const { begin, shrink, saved } = await searches(t);
  const findings = begin();
  findings.add(failing("1"), 1);
  findings.add(failing("2", ["growth"]), 2);
  // The first finding's shrinking has begun by now, and the second one's hasn't.
  const shrinking = shrink(findings);
  const second = [...findings.groups].find(([, { isShrinking }]) => !isShrinking) ?? assert.fail();
  writeFileSync(join(saved, `${second[0]}.scenario.ts`), "// mine");
  await shrinking;
  assert.equal(second[1].shrunk?.end, "edited");
});

test("a saved finding doesn't hide another bug that occurs in the same trial, even if the finding is marked with .fail", async (t) => {
  const { begin } = await searches(t);
  const [lead, follower] = [afterRestart("ledger", 6_000), afterRestart("logs", 6_500)];
  const first = begin();
  first.add(failing("1", [lead, follower]), 1);
  const bugsOf = (findings: Findings, other: Failure) =>
    findings.mainFailures(failing("3", [lead, other])).map(({ expectation }) => expectation);
  assert.deepEqual(bugsOf(begin({ ledger: failing("1", [lead]) }), afterRestart("growth", 7_000)), [
    "ledger",
    "growth",
  ]);

  first.add(failing("2", [follower]), 2);
  const marked = { ...failing("1", [lead, follower]), expectedFailure: { reason: "tracked" } };
  assert.deepEqual(bugsOf(begin({ ledger: marked, logs: failing("2", [lead, follower]) }), follower), ["logs"]);
});

test("a bug marked with .fail isn't listed as gone if a trial shows it after its scenario has passed", async (t) => {
  const { begin, read } = await searches(t);
  begin().add(failing("1"), 1);
  const second = begin({ ledger: { ...failing("1", []), verdict: "passed", expectedFailure: { reason: "tracked" } } });
  second.add(failing("2"), 1);
  assert.match(read("index.md"), /^\| known, marked \|/m);
});

const CRASH = failure("no-unexpected-exit", { role: "crash", atMs: 40_000 });

test("an expected-failure mark (.fail) doesn't hide a known symptom of its bug if the symptom occurs much later on another node", async (t) => {
  const { begin } = await searches(t);
  const lead = afterRestart("ledger", 6_000);
  begin().add(failing("1", [lead, afterRestart("logs", 6_500)]), 1);
  const second = begin({ ledger: { ...failing("1", [lead]), expectedFailure: { reason: "tracked" } } });
  const other = failure("logs", { node: "validator-2", atMs: 300_000 });
  assert.deepEqual(second.mainFailures(failing("2", [lead, other])), [other]);
});

test("findings that an earlier version merged stay merged, and the page keeps the merged scenario", async (t) => {
  const { begin, shrink, read, saved } = await searches(t);
  const all = [CRASH, afterRestart("ledger", 6_000)];
  begin().add(failing("1", [CRASH], RESTARTING), 1);
  new Memory(saved, "nodes", "build").describeFinding("no-unexpected-exit.scenario.ts", {
    joined: { ledger: "// merged" },
  });

  const second = begin({ "no-unexpected-exit": failing("1", all, RESTARTING) });
  await shrink(second);
  assert.deepEqual([...second.groups.keys()], ["no-unexpected-exit"]);
  assert.match(read("no-unexpected-exit.md"), /This scenario shows `ledger`/);
  const elsewhere = failure("ledger", { node: "validator-2", atMs: 300_000 });
  assert.deepEqual(second.mainFailures(failing("2", [CRASH, elsewhere])), [CRASH, elsewhere]);
});

test("shrinking doesn't treat a removed part as necessary if another failure cut short the run without that part", () => {
  const experiments = new Experiments(afterRestart("ledger", 6_000));
  const { run, ...cut } = failing("calm", ["agreement"]);
  experiments.add({ ...cut, ...(run && { run: { ...run, coverage: { ...run.coverage, isCut: true } } }) });
  assert.deepEqual(experiments.needs(RESTARTING), []);
});

test("a crash caused by traffic alone stays private when its scenario is lengthened to fail more often", async (t) => {
  const { setting, session, saved } = await searches(t);
  const { document } = scenario("one")
    .topologyWith((t) => t.validators(3))
    .operationsWith((ops) => ops.send("payment"))
    .withRunDuration("60s")
    .build();
  const file = new FailureFile(join(saved, "crash.scenario.ts"), CRASH, setting, session);
  file.experiments.add(failing("calm", [], { ...document, workloads: [] }));
  const longer = must(repeated(document, { ...plan, durationMs: 60_000 }, 4), "the longer scenario");
  file.write(longer, document);
  assert.equal(file.describe(longer, {}).harm, "attack");
});

test("a saved bug is renamed after the node's error message only if its old name was stored by an earlier version of nomos-run", async (t) => {
  const { saved, memory, ...search } = await secondSearch(t);
  const variant = { by: "answer", status: 500, message: "closed" } as const;
  const answered = failing("old", [failure("ledger", { identity: { kind: "rule", variant } })]);
  const bugs = () => savedRun(join(saved, "ledger.scenario.ts"), answered, { ...search, saved, memory }).bugs;
  assert.deepEqual(bugs(), ["ledger"]);
  const earlier = { "nomos-run": "coverage 1", subjects: {}, findings: { "ledger.scenario.ts": { bug: "ledger" } } };
  writeFileSync(join(saved, "coverage.json"), JSON.stringify(earlier));
  assert.deepEqual(bugs(), ['the answer 500 "closed"']);
});

test("a saved finding takes its failure's current name if the stored name quotes no log warning, or quotes a warning that now counts as routine", async (t) => {
  const { saved, ...search } = await secondSearch(t);
  const stuck = failing("old", [
    failure("late", { identity: { kind: "symptom", ofNode: { isAstray: false, warning: "loop" } } }),
  ]);
  const nameAfter = (bug: string) => {
    search.memory.addFinding("ledger.scenario.ts", bug, true);
    return savedRun(join(saved, "ledger.scenario.ts"), stuck, { ...search, saved }).bugs[0];
  };
  assert.deepEqual(["late", 'late after "failed to fetch tip from #"', 'late after "other"'].map(nameAfter), [
    'late after "loop"',
    'late after "loop"',
    'late after "other"',
  ]);
});

test("a worker runs the new content of a rewritten scenario file, although it has already loaded the old content", async (t) => {
  const { session, setting, saved } = await openSearch(t, written);
  const file = new FailureFile(join(saved, "a.scenario.ts"), failure("ledger"), setting, session);
  const driveOfRun = async (durationMs: number) => {
    file.write({ ...written.document, durationMs });
    const trial = await session.workers.run({ type: "file", file: file.shown, round: 1 }, session.interrupted);
    return trial.run?.document.durationMs;
  };
  assert.deepEqual([await driveOfRun(20_000), await driveOfRun(30_000)], [20_000, 30_000]);
});

test("the index lists the findings of two searches that share a folder", async (t) => {
  const opened = await openSearch(t, written);
  const search = () => new Findings({ ...opened, memory: new Memory(opened.saved, "nodes", "build") });
  const [first, second] = [search(), search()];
  first.add(failing("1", ["ledger"]), 1);
  second.add(failing("2", ["agreement"]), 1);
  assert.match(readFileSync(join(opened.saved, "index.md"), "utf8"), /agreement\.md.*ledger\.md/s);
});

test("a saved finding still matches its panic after the source line has moved, unless the message is a standard one such as a failed unwrap()", async (t) => {
  const search = await openSearch(t, written);
  const isFollowed = (message: string) => {
    const saved = scratch(t);
    const options = { ...search, saved, memory: new Memory(saved, "nodes", "build") };
    const bugAt = (line: number) => `panic in metrics/src/lib.rs:${line}:9: ${message}`;
    const panicAt = (line: number) =>
      failing("1", [failure("ledger", { identity: panicked(message, { location: `metrics/src/lib.rs:${line}:9` }) })]);
    const findings = new Findings(options);
    findings.add(panicAt(41), 1);
    return savedRun(must(findings.named(bugAt(41)), "the finding").file.path, panicAt(42), options).bugs.includes(
      bugAt(42),
    );
  };
  assert.deepEqual(["the queue is closed", "called `Option::unwrap()` on a `None` value"].map(isFollowed), [
    true,
    false,
  ]);
});

test("a finding that was saved under a check's name is renamed once a run shows which node's behaviour causes the failure", async (t) => {
  const { saved, memory, ...search } = await secondSearch(t);
  const behind = failing("old", [failure("ledger", { identity: astray() })]);
  const { bugs } = savedRun(join(saved, "ledger.scenario.ts"), behind, { ...search, saved, memory });
  assert.deepEqual(bugs, ["a node goes astray"]);
});

import assert from "node:assert/strict";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { nodeFolder } from "../../../../lib/deployers/managed/node-files.ts";
import { Findings } from "../../../../lib/explore/findings.ts";
import { Memory } from "../../../../lib/explore/memory.ts";
import { dropIdleState } from "../../../../lib/explore/remains.ts";
import { savedRun } from "../../../../lib/explore/saved-scenarios.ts";
import { scenario } from "../../../../lib/index.ts";
import { coverageOf } from "../../../../lib/search/coverage.ts";
import type { Failure } from "../../../../lib/search/failure.ts";
import type { Trial } from "../../../../lib/search/trial.ts";
import { scratch } from "../../../support/program.ts";
import { openSearch } from "../../../support/search-session.ts";
import { plannerOf } from "../../search/support.ts";

const written = scenario("two")
  .topologyWith((t) => t.validators(2))
  .build();
const { plan, customs } = plannerOf(written).resolve(written.document);

function failure(expectation: string): Failure {
  return { expectation, finding: "", summary: "", trace: { bug: expectation, role: "proof", node: "validator-1" } };
}

function failing(seed: string, bugs = ["ledger"]): Trial {
  const coverage = { ...coverageOf([], { plan, events: [] }, customs), refused: [], falseAlarm: 0 };
  const run = { document: { ...written.document, seed }, coverage, naturalConflict: 0, build: "", folder: null };
  return { verdict: "failed", why: "", failures: bugs.map(failure), run };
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

test("a trial is saved although a file that no longer fails was saved for a bug of that name", async (t) => {
  const { saved, findings } = await secondSearch(t);
  findings.add(failing("new"), 1);
  assert.equal(findings.groups.get("ledger")?.file.shown, "found/ledger-2.scenario.ts");
  assert.match(readFileSync(join(saved, "ledger-2.scenario.ts"), "utf8"), /seed\("new"\)/);
  assert.match(readFileSync(join(saved, "ledger.scenario.ts"), "utf8"), /seed\("old"\)/);
});

test("the first trial of a bug stands for it, whichever ends first", async (t) => {
  const { saved, findings } = await secondSearch(t);
  const wanted = [5, 3, 4].map((number) => {
    const trial = failing(`trial-${number}`);
    const isWanted = findings.wants(trial, number);
    findings.add(trial, number);
    return isWanted;
  });
  assert.deepEqual(wanted, [true, true, false]);
  assert.deepEqual([findings.groups.get("ledger")?.trial, findings.groups.get("ledger")?.runs], [3, 3]);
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

test("a run keeps the state of the node at fault, and of all nodes if they disagree", (t) => {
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
  assert.deepEqual(keptAfter("ledger"), [false, true]);
  assert.deepEqual(keptAfter("agreement"), [true, true]);
});

test("a bug that a saved file shows beside its own stays with its own file, unless that one has passed", async (t) => {
  const filesAfter = async (own: string[]) => {
    const { memory, addSaved, files } = await secondSearch(t);
    memory.addFinding("a.scenario.ts", "logs", true);
    addSaved({ "a.scenario.ts": failing("a", ["ledger"]), "ledger.scenario.ts": failing("old", own) });
    return files();
  };
  assert.deepEqual(await filesAfter(["ledger"]), ["ledger in found/ledger.scenario.ts"]);
  assert.deepEqual(await filesAfter([]), ["ledger in found/ledger-2.scenario.ts"]);
});

test("a bug keeps its name if its shrunk file gives it another", async (t) => {
  const { memory, addSaved, files } = await secondSearch(t);
  memory.addFinding("ledger.scenario.ts", "ledger", true, "smaller");
  addSaved({ "ledger.scenario.ts": failing("old", ["smaller"]) });
  assert.deepEqual(files(), ["ledger in found/ledger.scenario.ts"]);
});

test("a bug that comes and goes is not new when a trial shows it after its saved file has passed", async (t) => {
  const { findings, addSaved } = await secondSearch(t);
  addSaved({ "ledger.scenario.ts": { ...failing("old", []), verdict: "passed" } });
  findings.add(failing("new", ["ledger", "logs"]), 1);
  assert.deepEqual(
    [...findings.groups.values()].map(({ isNew }) => isNew),
    [false, true],
  );
});

test("a mark covers only the file's own bug, and is reported if the file shows only another", async (t) => {
  const search = await secondSearch(t);
  const trial = { ...failing("old", ["logs"]), expectedFailure: { reason: "tracked" } };
  const { known, state } = savedRun(join(search.saved, "ledger.scenario.ts"), trial, search);
  assert.deepEqual([known, state], [["ledger"], "passed unexpectedly"]);
});

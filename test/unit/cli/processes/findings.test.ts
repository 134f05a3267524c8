import assert from "node:assert/strict";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { readArguments } from "../../../../lib/cli/arguments.ts";
import { exploreCommand } from "../../../../lib/cli/commands/explore.ts";
import { Findings } from "../../../../lib/cli/search/findings.ts";
import { Memory } from "../../../../lib/cli/search/memory.ts";
import { dropIdleState } from "../../../../lib/cli/search/remains.ts";
import { Session } from "../../../../lib/cli/search/session.ts";
import { openSetting } from "../../../../lib/cli/search/setting.ts";
import { processWorld } from "../../../../lib/cli/world.ts";
import { nodeFolder } from "../../../../lib/deployers/managed/node-files.ts";
import { scenario } from "../../../../lib/index.ts";
import { coverageOf } from "../../../../lib/search/coverage.ts";
import type { Failure } from "../../../../lib/search/failure.ts";
import type { Trial } from "../../../../lib/search/trial.ts";
import { scratch } from "../../../support/program.ts";
import { plannerOf } from "../../search/support.ts";

const written = scenario("two")
  .topologyWith((t) => t.validators(2))
  .build();
const { plan, customs } = plannerOf(written).resolve(written.document);
const ownWorld = processWorld();

function failure(expectation: string): Failure {
  return { expectation, finding: "", summary: "", trace: { bug: expectation, role: "proof", node: "validator-1" } };
}

function failing(seed: string): Trial {
  const coverage = { ...coverageOf([], { plan, events: [] }, customs), refused: [], falseAlarm: 0 };
  const run = { document: { ...written.document, seed }, coverage, naturalConflict: 0, build: "", folder: null };
  return { verdict: "failed", why: "", failures: [failure("ledger")], run };
}

/** Returns the findings of a new search, after an earlier one has saved `ledger.scenario.ts`. */
async function secondSearch(t: TestContext) {
  const world = { ...ownWorld, folder: scratch(t), env: {} };
  const common = { flags: [], original: null };
  const args = readArguments({ ...exploreCommand, name: "explore", parameters: "", summary: "" }, []);
  const session = new Session(common, args, world);
  t.after(() => session[Symbol.asyncDispose]());
  const saved = join(world.folder, "found");
  const options = { session, setting: await openSetting(common, world), jobs: 1, saved };
  const search = () => new Findings({ ...options, memory: new Memory(saved, "nodes", "build") });
  search().add(failing("old"), { number: 1 });
  return { saved, findings: search() };
}

test("a trial is saved although a file that no longer fails was saved for a bug of that name", async (t) => {
  const { saved, findings } = await secondSearch(t);
  findings.add(failing("new"), { number: 1 });
  assert.equal(findings.groups.get("ledger")?.file.shown, "found/ledger-2.scenario.ts");
  assert.match(readFileSync(join(saved, "ledger-2.scenario.ts"), "utf8"), /seed\("new"\)/);
  assert.match(readFileSync(join(saved, "ledger.scenario.ts"), "utf8"), /seed\("old"\)/);
});

test("the first trial of a bug stands for it, whichever ends first", async (t) => {
  const { saved, findings } = await secondSearch(t);
  const wanted = [5, 3, 4].map((number) => {
    const trial = failing(`trial-${number}`);
    const isWanted = findings.wants(trial, number);
    findings.add(trial, { number });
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
    const { saved, findings } = await secondSearch(t);
    findings.add(failing("old"), { path: join(saved, file) });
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

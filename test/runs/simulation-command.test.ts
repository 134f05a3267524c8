import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { awaitEvent, latestRun, nomosRun, readEvents, readReport, scratch, start } from "../support/program.ts";

/** Creates a folder with a scenario of three nodes and some traffic. */
function folderWithScenario(t: TestContext): string {
  const cwd = scratch(t);
  writeFileSync(
    join(cwd, "quick.scenario.ts"),
    `import { scenario } from "nomos-run";
export default scenario("quick")
  .topologyWith((t) => t.networkStar().validators(3))
  .wallets(10)
  .transactionsWith((txs) => txs.rate(1).users(10))
  .withRunDuration("40s")
  .build();
`,
  );
  return cwd;
}

test("simulated runs with the same seed write the same bytes in different processes", async (t) => {
  const cwd = folderWithScenario(t);
  const args = ["run", "quick.scenario.ts", "--seed", "bytes"];
  const first = await nomosRun(t, [...args, "--deployer", "sim"], { cwd });
  assert.equal(first.code, 0, first.stdout + first.stderr);
  const one = latestRun(cwd);
  const second = await nomosRun(t, args, { cwd, env: { NOMOS_RUN_DEPLOYER: "sim" } });
  assert.equal(second.code, 0, second.stdout + second.stderr);
  const two = latestRun(cwd);
  assert.equal(two, `${one}-2`);
  for (const file of ["events.ndjson", "run.json", "binding.json", "logs/validator-1.log"]) {
    assert.ok(readFileSync(join(one, file)).equals(readFileSync(join(two, file))), file);
  }
  assert.deepEqual(readdirSync(one).toSorted(), [
    ".files.json",
    "binding.json",
    "events.ndjson",
    "logs",
    "plan.lock.json",
    "report.html",
    "run.json",
    "sources",
  ]);
  const report = readReport(one);
  assert.match(report.runId, /^sim-[0-9a-f]{12}$/);
  assert.deepEqual([report.inventory.created, report.kept], [0, false]);

  const third = await nomosRun(t, ["run", "quick.scenario.ts", "--seed", "other", "--deployer", "sim"], { cwd });
  assert.equal(third.code, 0, third.stdout + third.stderr);
  assert.notEqual(readReport(latestRun(cwd)).runId, report.runId);
});

test("a simulated run writes any number of events, whatever the speed of the disk", async (t) => {
  const cwd = scratch(t);
  writeFileSync(
    join(cwd, "flood.scenario.ts"),
    `import { scenario } from "nomos-run";
const text = "x".repeat(1_048_576);
export default scenario("flood")
  .topologyWith((t) => t.networkStar().validators(1))
  .withWorkload({
    name: "flood",
    async start({ events }) {
      for (let i = 0; i < 66; i++) events.emit("observation", { by: "flood", data: { text } });
    },
  })
  .withRunDuration("16s")
  .build();
`,
  );
  const { code, stdout, stderr } = await nomosRun(t, ["run", "flood.scenario.ts", "--deployer", "sim"], { cwd });
  assert.equal(code, 0, stdout + stderr);
});

test("the run command refuses to keep simulated nodes before it starts anything", async (t) => {
  const cwd = folderWithScenario(t);
  const { code, stderr } = await nomosRun(t, ["quick.scenario.ts", "--deployer", "sim", "--keep"], { cwd });
  assert.equal(code, 64);
  assert.match(stderr, /error NR-CLI-OPTION: the simulated nodes of quick can't be kept\n.*--backend local/);
  assert.deepEqual(readdirSync(cwd), ["quick.scenario.ts"]);
});

test("Ctrl-C works while many wallets are made, and plan shows their cost", async (t) => {
  const cwd = scratch(t);
  writeFileSync(
    join(cwd, "many.scenario.ts"),
    `import { scenario } from "nomos-run";
export default scenario("many").topologyWith((t) => t.validators(2)).wallets(1_000_000).withRunDuration("60s").build();
`,
  );
  const plan = await nomosRun(t, ["plan", "many.scenario.ts"], { cwd });
  assert.match(plan.stdout.replaceAll(/\s+/g, " "), /takes about 60s, and the genesis of each node has 118 MB/);

  const run = start(t, ["many.scenario.ts", "--deployer", "sim", "--reporter", "plain"], { cwd });
  await awaitEvent(cwd, "the first line", (event) => event.type === "task.note");
  run.child.kill("SIGINT");
  const { code, stdout } = await run.finished;
  assert.equal(code, 130, stdout);
  assert.match(stdout, /wallets: 10000 of 1000000 made/);
  const folder = latestRun(cwd);
  assert.equal(readReport(folder).verdict, "interrupted");
  // The run stopped while it was still making wallets, so it went from preflight straight to the teardown.
  const stages = readEvents(folder).flatMap((event) => (event.type === "stage.started" ? [event.stage] : []));
  assert.deepEqual(stages, ["preflight", "tear down"]);
});

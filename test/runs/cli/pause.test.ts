import assert from "node:assert/strict";
import { appendFileSync, existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { must } from "../../../lib/core/errors.ts";
import { eventually } from "../../support/eventually.ts";
import { latestRun, nomosRun, readReport, scratch, start } from "../../support/program.ts";

/** This scenario's check fails at once and has no deadline, so a busy machine can't make the failure inconclusive. */
const FAILING = `import { scenario } from "nomos-run";
export default scenario("failing").topologyWith((t) => t.validators(1))
  .steps(async ({ nodes: [a], expect }) => {
    expect((await a.chain()).height, "height 1000").toBe(1_000);
  })
  .build();
`;

async function paused(t: TestContext, ...flags: string[]) {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "a.scenario.ts"), FAILING);
  const run = start(t, ["a.scenario.ts", "--pause-on-failure", "--no-report", ...flags], { cwd });
  let said = "";
  run.child.stderr?.on("data", (text: string) => {
    said += text;
  });
  await eventually("the pause", () => assert.match(said, /ends\s+the\s+pause/));
  return { ...run, cwd, said, file: join(latestRun(cwd), "commands.txt") };
}

test("a run pauses at a failed step with its nodes up, and commands typed in the pause don't affect the verdict", async (t) => {
  const { cwd, said, file, finished } = await paused(t, "--profile", "fast");
  assert.match(said, /paused: a step failed at a\.scenario\.ts:4\n/);
  const [, url, log = ""] = must(/validator-0 +running +(http:\S+) +(\S+)/.exec(said), said);
  assert.equal((await fetch(`${url}/cryptarchia/info`)).status, 200);
  assert.ok(existsSync(join(latestRun(cwd), log)));
  appendFileSync(file, "expect(1).toBe(2)\nconst [a] = nodes\na.stop()\na.isRunning\nend\n");
  const { code, stderr } = await finished;
  assert.match(stderr, /> expect\(1\)\.toBe\(2\)\nexpected .*\n[^]*> a\.isRunning\nfalse\n/);
  assert.equal(code, 1);
  assert.match(readReport(latestRun(cwd)).why, /step 1 .*height 1000/);
});

test("Ctrl-C ends the pause at a failed step, also in a simulation, and pausing is refused in CI", async (t) => {
  const { cwd, child, finished } = await paused(t, "--backend", "sim");
  child.kill("SIGINT");
  assert.notEqual((await finished).code, 0);
  assert.notEqual(readReport(latestRun(cwd)).verdict, "passed");
  const inCi = await nomosRun(t, ["a.scenario.ts", "--pause-on-failure"], { cwd, env: { CI: "true" } });
  assert.match(inCi.stderr, /NR-CLI-OPTION: --pause-on-failure waits for a person/);
});

import assert from "node:assert/strict";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { EXIT } from "../../../lib/cli/exit-codes.ts";
import { waitFor } from "../../../lib/core/wait.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import type { RecheckReport } from "../../../lib/report/recheck-text.ts";
import { awaitEvent, EXECUTABLE, latestRun, nomosRun, readReport, scratch, start } from "../../support/program.ts";

/** One node for a few seconds. It has no forks, so its blocks can be final early. */
const SCENARIO = `import { scenario } from "nomos-run";
export default scenario("tiny").topologyWith((t) => t.validators(1).securityParam(3)).wallets(10).withRunDuration("40s").build();
`;

const CLI = join(import.meta.dirname, "../../../cli.ts");
function folderWithScenario(t: TestContext): string {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "tiny.scenario.ts"), SCENARIO);
  return cwd;
}

const isDrive = (event: { type: string; stage?: string }) => event.type === "stage.started" && event.stage === "drive";

test("a run under nohup ignores SIGHUP but still stops on SIGTERM", async (t) => {
  const cwd = folderWithScenario(t);
  const line = `nohup "${EXECUTABLE}" tiny.scenario.ts --profile fast --duration 60s & echo $! > pid; wait $!`;
  const shell = start(t, ["-c", line], { cwd, program: ["bash"] });
  await awaitEvent(cwd, "the start", (event) => event.type === "run.started");
  const run = Number(readFileSync(join(cwd, "pid"), "utf8"));
  process.kill(run, "SIGHUP");
  await awaitEvent(cwd, "the drive", isDrive);
  process.kill(run, "SIGHUP");
  await systemClock.sleep(600);
  process.kill(run, "SIGTERM");
  const { code, stderr } = await shell.finished;
  assert.equal(code, 143, stderr);
  const { verdict, why } = readReport(latestRun(cwd));
  assert.deepEqual([verdict, why], ["interrupted", "interrupted by SIGTERM"]);
});

test("closing the terminal stops a run unless it was started with nohup, setsid or disown", async (t) => {
  const RUN = `"$PROGRAM" tiny.scenario.ts --profile fast; echo $? >code`;
  const LINES = [
    { by: "nohup", line: `nohup sh -c '${RUN}' &`, outlives: true },
    { by: "setsid", line: `setsid sh -c '${RUN}' &`, outlives: true },
    { by: "disown", line: `sh -c '${RUN}' & disown`, outlives: true },
    {
      by: "nohup from a checkout",
      line: `nohup sh -c '$CHECKOUT tiny.scenario.ts --profile fast; echo $? >code' &`,
      outlives: true,
    },
    { by: "no one", line: `"$PROGRAM" tiny.scenario.ts --profile fast &`, outlives: false },
  ];
  await Promise.all(
    LINES.map(async ({ by, line, outlives }) => {
      const cwd = folderWithScenario(t);
      const helper = join(import.meta.dirname, "shell-on-terminal.py");
      const env = { PROGRAM: EXECUTABLE, CHECKOUT: `${process.execPath} ${CLI}`, TERM: "xterm" };
      const shell = start(t, [helper, line], { cwd, env, program: ["python3"] });
      await awaitEvent(cwd, `the drive of ${by}`, isDrive);
      const folder = latestRun(cwd);
      shell.child.kill("SIGKILL");
      const last = outlives ? join(cwd, "code") : join(folder, "run.json");
      await waitFor({
        clock: systemClock,
        what: `the run kept by ${by} to end`,
        timeoutMs: 120_000,
        intervalMs: 100,
        look: () => {
          const isOver = existsSync(last) && readFileSync(last, "utf8").endsWith("\n");
          return isOver ? { done: true, value: undefined } : { done: false, seen: "no report" };
        },
      });
      const { verdict, why, inventory } = readReport(folder);
      assert.equal(inventory.created, inventory.removed);
      if (!outlives) return assert.deepEqual([verdict, why], ["interrupted", "interrupted by SIGHUP"]);
      // On a machine busy with other tests the run may be inconclusive.
      assert.ok(verdict === "passed" || verdict === "inconclusive", `${by}: ${verdict}, ${why}`);
      assert.equal(readFileSync(last, "utf8"), `${EXIT[verdict]}\n`, by);
      const again = JSON.parse((await nomosRun(t, ["recheck", folder, "--json"], { cwd })).stdout) as RecheckReport;
      assert.deepEqual([again.verdict, again.why, again.changed, again.reasons], [verdict, why, [], []], by);
    }),
  );
});

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { EXECUTABLE, latestRun, readEvents, readReport, scratch } from "../../support/program.ts";

const SCENARIO = `import { scenario } from "nomos-run";
export default scenario("limited").topologyWith((t) => t.validators(2)).withRunDuration("30s").build();
`;

/**
 * Starts a run through a wrapper command that imposes a limit. Returns the run's errors, and the numbers of started
 * nodes and of leftovers.
 */
function runIn(t: TestContext, command: string, ...args: string[]) {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "limited.scenario.ts"), SCENARIO);
  const { status, stdout } = spawnSync(command, [...args, EXECUTABLE, "limited.scenario.ts"], {
    cwd,
    encoding: "utf8",
  });
  assert.equal(status, 3, stdout);
  const folder = latestRun(cwd);
  const started = readEvents(folder).filter(({ type }) => type === "node.started").length;
  const { errors, inventory } = readReport(folder);
  return { errors, started, left: inventory.created - inventory.removed };
}

test("a run reports a low open-file limit before any node starts", (t) => {
  const { errors, started, left } = runIn(t, "sh", "-c", 'ulimit -n 32; exec "$0" "$@"');
  assert.deepEqual([errors.length, errors[0]?.code, started, left], [1, "NR-HOST-OPEN-FILES", 0, 0]);
  assert.match(
    errors[0]?.message ?? "",
    /^the limit of open files of this process is 32, but a run with 2 nodes needs \d\d$/,
  );
});

const canUnshare = process.platform === "linux" && spawnSync("unshare", ["--net", "true"]).status === 0;

test("a run fails immediately if the loopback device is down", { skip: !canUnshare && "needs root on Linux" }, (t) => {
  const { errors, started, left } = runIn(t, "unshare", "--net");
  assert.deepEqual([errors.length, errors[0]?.code, started, left], [1, "NR-HOST-LOOPBACK", 0, 0]);
  assert.match(errors[0]?.hint ?? "", /ip link set lo up/);
});

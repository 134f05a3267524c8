import assert from "node:assert/strict";
import { copyFileSync, existsSync, readFileSync, readlinkSync, renameSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import test from "node:test";
import { markedProcesses } from "../../support/chain-fixture.ts";
import { awaitEvent, EXECUTABLE, latestRun, readEvents, readReport, start } from "../../support/program.ts";
import { undisturbed } from "../../support/undisturbed.ts";

const SCENARIO = `import { existsSync } from "node:fs";
import { scenario } from "nomos-run";

const restartsAll = {
  name: "restarts-all",
  // It ignores its signal, so that the drive lasts until the test has seen both restarts.
  async start({ cluster, clock }) {
    while (!existsSync("replaced")) await clock.sleep(20);
    await Promise.all(cluster.nodes().map(({ planned }) => cluster.control.restart(planned.name)));
    while (!existsSync("seen")) await clock.sleep(20);
  },
};
export default scenario("replaced")
  .topologyWith((t) => t.networkStar().validators(2).securityParam(8))
  .without("agreement")
  .enableNodeControl()
  .withWorkload(restartsAll)
  .withRunDuration("5s")
  .build();
`;

test("nodes that restart after the executable was replaced still run the original build", (t) =>
  undisturbed(t, async (cwd) => {
    const program = join(cwd, "nomos-run");
    copyFileSync(EXECUTABLE, program);
    writeFileSync(join(cwd, "replaced.scenario.ts"), SCENARIO);
    const run = start(t, ["replaced.scenario.ts", "--profile", "fast"], { cwd, program: [program] });
    await awaitEvent(cwd, "the drive", (event) => event.type === "stage.started" && event.stage === "drive");

    writeFileSync(join(cwd, "other"), "#!/bin/sh\necho another build\n", { mode: 0o755 });
    renameSync(join(cwd, "other"), program);
    writeFileSync(join(cwd, "replaced"), "");
    await awaitEvent(cwd, "both restarts", ({ type }) => {
      if (type !== "node.started") return false;
      return readEvents(latestRun(cwd)).filter((event) => event.type === "node.started").length === 4;
    });
    const nodes = markedProcesses(basename(latestRun(cwd))).filter((line) => line.includes(" node --config"));
    assert.equal(nodes.length, 2);
    for (const node of nodes) {
      assert.equal(readlinkSync(`/proc/${Number.parseInt(node, 10)}/exe`), `${program} (deleted)`);
    }
    writeFileSync(join(cwd, "seen"), "");
    const { code, stdout, stderr } = await run.finished;
    assert.equal(code, 0, stdout + stderr);
    const folder = latestRun(cwd);
    assert.equal(readReport(folder).verdict, "passed");
    assert.ok(existsSync(program));
    assert.doesNotMatch(readFileSync(join(folder, "logs/validator-0.log"), "utf8"), /another build/);
  }));

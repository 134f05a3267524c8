import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import test from "node:test";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { endHolder } from "../../../../lib/host/processes/runs.ts";
import { latestRun, nomosRun, scenario, scratch } from "../../../support/program.ts";
import { docker } from "../engine-fixture.ts";

test("node logs are complete after nomos-run down, even if a container was restarted manually", async (t) => {
  let remove = async () => {};
  t.after(() => remove()); // Must run before the test's folder is removed.
  const cwd = scratch(t);
  const ask = (...args: string[]) => nomosRun(t, args, { cwd });
  const up = await ask("up", scenario("smoke"), "--set", "nodes=2", "--deployer", "compose", "--profile", "fast");
  assert.equal(up.code, 0, up.stdout + up.stderr);
  const folder = latestRun(cwd);
  const runId = folder.split("/").at(-1) ?? "";
  remove = async () => void (await ask("down", runId));

  // From here on, the guardian alone keeps the logs.
  assert.ok(await endHolder(runId, systemClock));
  const listed = await docker("ps", "--filter", `label=nomos-run.run=${runId}`, "--format", "{{.Names}}");
  const containers = listed.split("\n");
  await docker("restart", "--time", "5", containers[0] ?? assert.fail());
  // The Docker CLI follows each log to its end.
  const followed = containers.map((name) => spawn("docker", ["logs", "--follow", name]));
  const said = Promise.all(followed.map(({ stdout }) => text(stdout)));
  await Promise.all(followed.map(({ stdout }) => once(stdout, "readable")));
  const down = await ask("down", runId);
  assert.equal(down.code, 0, down.stdout + down.stderr);
  for (const [i, log] of (await said).entries()) {
    const node = /_(.+)_1$/.exec(containers[i] ?? "")?.[1];
    assert.match(log, /stopping\n$/);
    assert.equal(readFileSync(join(folder, `logs/${node}.log`), "utf8").trim(), log.trim(), node);
  }
});

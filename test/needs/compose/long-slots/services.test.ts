import assert from "node:assert/strict";
import { join } from "node:path";
import test from "node:test";
import { latestRun, nomosRun, readReport } from "../../../support/program.ts";
import { undisturbed } from "../../../support/undisturbed.ts";
import { thingsInEngine } from "../engine-fixture.ts";

test("scenario steps send input to, pause, wipe and restore a service in a container", (t) =>
  undisturbed(t, async (cwd) => {
    const file = join(import.meta.dirname, "../../../runs/services/verbs.scenario.ts");
    const { code, stdout, stderr } = await nomosRun(t, [file, "--deployer", "compose"], { cwd });
    assert.equal(code, 0, stdout + stderr);
    assert.deepEqual(await thingsInEngine(readReport(latestRun(cwd)).runId), []);
  }));

import assert from "node:assert/strict";
import { join } from "node:path";
import test from "node:test";
import { latestRun, nomosRun, readReport, scenario } from "../../../support/program.ts";
import { undisturbed } from "../../../support/undisturbed.ts";
import { thingsInEngine } from "../engine-fixture.ts";

test("scenario steps start and connect nodes in containers, and send payments through them", (t) =>
  undisturbed(t, async (cwd) => {
    const args = [scenario("steps/late-joiner"), "--deployer", "compose", "--set", "consensus.slotMs=1000"];
    const { code, stdout, stderr } = await nomosRun(t, args, { cwd });
    assert.equal(code, 0, stdout + stderr);
    const { runId, expectations } = readReport(latestRun(cwd));
    assert.equal(expectations.find(({ kind }) => kind === "steps")?.figures["passed"], 7);
    assert.deepEqual(await thingsInEngine(runId), []);
  }));

test("a feature file starts and connects containers", (t) =>
  undisturbed(t, async (cwd) => {
    const args = ["run", join(import.meta.dirname, "../../../features/chains.feature"), "--tag", "@quick"];
    const { code, stdout, stderr } = await nomosRun(t, [...args, "--backend", "compose"], { cwd });
    assert.equal(code, 0, stdout + stderr);
    assert.deepEqual(await thingsInEngine(readReport(latestRun(cwd)).runId), []);
  }));

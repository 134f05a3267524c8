import assert from "node:assert/strict";
import test from "node:test";
import { markedProcesses } from "../support/chain-fixture.ts";
import { chaosFor } from "../support/chaos.ts";
import { denoAlone, UNDER_DENO } from "../support/deno.ts";
import { latestRun, nomosRun, readEvents, readReport } from "../support/program.ts";
import { undisturbed } from "../support/undisturbed.ts";

test("the chaos scenario passes under Deno, recovers from its restarts and leaves nothing behind", (t) =>
  undisturbed(t, async (cwd) => {
    const { code, stdout, stderr } = await nomosRun(t, chaosFor("25s"), {
      cwd,
      env: denoAlone(cwd),
      program: UNDER_DENO,
    });
    assert.equal(code, 0, `${stdout}\n${stderr}`);
    const folder = latestRun(cwd);
    const faults = (type: string) => readEvents(folder).filter((event) => event.type === type).length;
    assert.ok(faults("fault.effective") >= 2, `${faults("fault.effective")} restarts took effect`);
    assert.equal(faults("fault.healed"), faults("fault.effective"));
    assert.deepEqual(markedProcesses(readReport(folder).runId), []);
  }));

import assert from "node:assert/strict";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { leftByRun } from "../support/chain-fixture.ts";
import { chaosFor } from "../support/chaos.ts";
import { latestRun, nomosRun, readEvents, readReport } from "../support/program.ts";
import { chainOf, recordedBlocks, storedBlocks } from "../support/stores.ts";
import { undisturbed } from "../support/undisturbed.ts";

test("the chaos scenario passes, heals its restarts and leaves nothing", (t) =>
  undisturbed(t, async (cwd) => {
    const temporary = join(cwd, "tmp");
    mkdirSync(temporary);
    const { code, stdout, stderr } = await nomosRun(t, [...chaosFor("25s"), "--reporter", "plain"], {
      cwd,
      env: { TMPDIR: temporary },
    });
    assert.equal(code, 0, `${stdout}\n${stderr}`);
    assert.doesNotMatch(stdout, /ECONNREFUSED|ECONNRESET/, "a planned restart explains a closed port");

    const folder = latestRun(cwd);
    const report = readReport(folder);
    assert.equal(report.verdict, "passed");
    assert.equal(report.inventory.created, report.inventory.removed);
    const events = readEvents(folder);
    const faults = (type: string) => events.filter((event) => event.type === type).length;
    assert.ok(faults("fault.effective") >= 2, `${faults("fault.effective")} restarts took effect`);
    assert.equal(faults("fault.healed"), faults("fault.effective"));
    const starts = events.filter((event) => event.type === "node.started").length;
    assert.equal(report.inventory.items.filter(({ kind }) => kind === "process").length, starts);

    // Despite the restarts, the blocks that the run recorded are the same as those in every node's store.
    const recorded = recordedBlocks(events);
    const views = new Map(
      events.flatMap((event) => (event.type === "chain.view" ? [[event.node, event] as const] : [])),
    );
    assert.equal(views.size, 5);
    for (const [node, { tip, height }] of views) {
      const walked = chainOf(storedBlocks(folder, node), tip);
      assert.equal(walked.length, height);
      assert.deepEqual(chainOf(recorded, tip), walked, node);
    }

    assert.deepEqual(leftByRun(folder, temporary), []);
  }));

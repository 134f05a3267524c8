import assert from "node:assert/strict";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { nomosRun, scratch } from "../../../support/program.ts";
import { undisturbed } from "../../../support/undisturbed.ts";

const EXAMPLE = resolve(import.meta.dirname, "../../../../examples/indexer");
const copyTo = (cwd: string) =>
  cpSync(EXAMPLE, cwd, { recursive: true, filter: (path) => !path.endsWith(".nomos-run") });
const pytest = (t: TestContext, cwd: string, ...words: string[]) =>
  nomosRun(t, ["up", "net.scenario.ts", "--clock", "fast", "--", "pytest", "-q", ...words], {
    cwd,
    env: { PATH: process.env["PATH"] ?? "" },
  });

describe("the indexer's example", { concurrency: 2 }, () => {
  it("the pytest example of an indexer passes", (t) =>
    undisturbed(t, async (cwd) => {
      copyTo(cwd);
      const { code, stdout, stderr } = await pytest(t, cwd);
      assert.equal(code, 0, stdout + stderr);
      assert.match(stdout, /^4 passed/m);
    }));

  it("the pytest example fails if its indexer doesn't handle chain reorganisations", async (t) => {
    const cwd = scratch(t);
    copyTo(cwd);
    const file = join(cwd, "indexer.py");
    writeFileSync(file, readFileSync(file, "utf8").replace("        self._roll_back_to(block_id)\n", ""));
    const { code, stdout, stderr } = await pytest(t, cwd, "-k", "reorganisation");
    assert.equal(code, 1, stdout + stderr);
    // Expect the failure that only the forced reorganisation causes: Bob's balance still includes a reverted payment. A
    // natural fork could only make a payment count twice.
    assert.match(stdout, /^E +assert \([1-9]\d*, \d+\) == \(0, 30\)/m);
  });
});

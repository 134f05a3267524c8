import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { nomosRun, scratch } from "../../support/program.ts";

/** Creates a folder with a scenario file of two plans, one of which is refused. */
function mixed(t: TestContext): string {
  const cwd = scratch(t);
  writeFileSync(
    join(cwd, "mixed.scenario.ts"),
    `import { scenario } from "nomos-run";
export const bad = scenario("bad").topologyWith((t) => t.validators(1)).withRunDuration("x" as never).build();
export default scenario("good").topologyWith((t) => t.validators(1)).withRunDuration("60s").build();
`,
  );
  return cwd;
}

describe("a file with one valid and one invalid plan", { concurrency: 2 }, () => {
  it("a refused plan doesn't affect the other plans in its file", async (t) => {
    const { code, stdout, stderr } = await nomosRun(t, ["plan", "mixed.scenario.ts"], { cwd: mixed(t) });
    assert.deepEqual([code, stderr], [0, ""]);
    assert.match(stdout, /^good on local/);
  });

  it("the check command reports a refused plan", async (t) => {
    const { stderr } = await nomosRun(t, ["check", "mixed.scenario.ts"], { cwd: mixed(t) });
    assert.match(stderr, /NR-PLAN-REFUSED: the plan "bad" was refused|NR-HOST-COMPILER|NR-CLI-TYPES/);
  });
});

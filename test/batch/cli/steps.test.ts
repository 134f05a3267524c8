import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { latestRun, nomosRun, readReport, scratch } from "../../support/program.ts";

const SIDE_BY_SIDE = `import { scenario } from "nomos-run";
export default scenario("side-by-side")
  .topologyWith((t) => t.validators(2))
  .steps(async ({ nodes: [a, b], expect }) => {
    const beside = (async () => await expect(a).toReachHeight(50))();
    await expect(b).toHavePeers(3, { within: "5s" });
    await beside;
  })
  .build();
`;

test("a failed step isn't reported as an internal error if it rejects a promise that nobody awaits", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "side.scenario.ts"), SIDE_BY_SIDE);
  const { code, stdout } = await nomosRun(t, ["side.scenario.ts", "--deployer", "sim"], { cwd });
  assert.equal(code, 1, stdout);
  assert.deepEqual(readReport(latestRun(cwd)).errors, []);
  assert.match(stdout, /side\.scenario\.ts:6/);
});

import assert from "node:assert/strict";
import { statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { drawingMs } from "../needs/browser/drawing-time.ts";
import { launch, pageOf } from "../needs/browser/page.ts";
import { latestRun, nomosRun, scratch } from "../support/program.ts";
import { takesLessThan } from "../support/takes-less-than.ts";

const SCENARIO = `import { scenario } from "nomos-run";
export default scenario("load").topologyWith((t) => t.networkFull().validators(10)).wallets(1500)
  .transactionsWith((txs) => txs.ratePerSecond(50)).expectConsensusLiveness().withRunDuration("10m").build();`;

test("the report of 10 nodes and 30,000 transactions has less than 8 MB, and is drawn within a second", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "load.scenario.ts"), SCENARIO);
  const { code, stdout } = await nomosRun(t, ["load.scenario.ts", "--deployer", "sim", "--seed", "g"], { cwd });
  assert.equal(code, 0, stdout);
  const { size } = statSync(join(latestRun(cwd), "report.html"));
  assert.ok(size < 8_000_000, `${size} bytes`);
  const browser = await launch(t);
  await takesLessThan(1_000, () => drawingMs(browser, pageOf(latestRun(cwd))));
});

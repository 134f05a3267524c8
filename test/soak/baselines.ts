/** Compares simulated builds with five seeds on each side: slower ones must fail, and equal ones must pass. */

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { nomosRun, scratch } from "../support/program.ts";

const SCENARIO = `import { scenario } from "nomos-run";
export default scenario("load")
  .topologyWith((t) => t.networkFull().validators(3))
  .wallets(30)
  .transactionsWith((txs) => txs.rate(4))
  .expectConsensusLiveness()
  .withRunDuration("120s")
  .build();
`;

test("a baseline comparison exits with 1 for a 20 % slower median, and with 0 in 20 comparisons of equal builds", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "load.scenario.ts"), SCENARIO);
  const five = (out: string, seed: string, ...flags: string[]) => {
    const words = ["load.scenario.ts", "--deployer", "sim", "--repeat", "5", "--no-report"];
    return nomosRun(t, [...words, "--seed", seed, "--out", out, ...flags], { cwd });
  };
  assert.equal((await five("equal-0", "0")).code, 0);
  for (const seed of ["0", "other"]) {
    const slower = ["--set", "consensus.slotMs=2500", "--baseline", "equal-0", "--tolerance", "p50=10%"];
    const { code, stdout } = await five(`slower-${seed}`, seed, ...slower);
    t.diagnostic(stdout.slice(stdout.lastIndexOf("REGRESSED")));
    assert.match(stdout, /^REGRESSED load: p50 latency/m);
    assert.equal(code, 1);
  }
  for (let i = 1; i <= 20; i++) {
    const { code, stdout } = await five(`equal-${i}`, String(i), "--baseline", `equal-${i - 1}`);
    assert.match(stdout, /^NO REGRESSION/m);
    assert.equal(code, 0);
  }
});

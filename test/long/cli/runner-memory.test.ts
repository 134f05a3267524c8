import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { ask } from "../../support/ask.ts";
import { scratch } from "../../support/program.ts";

const MIB = 2 ** 20;
const transfers = (rate: number) => `.wallets(1000).transactionsWith((txs) => txs.ratePerSecond(${rate}))`;

/** Returns a function that plans a three-hour run with the given builder calls and the given amount of memory. */
function planned(t: TestContext, calls: string, validators = 5) {
  const cwd = scratch(t);
  const source = `import { scenario } from "nomos-run";
export default scenario("soak").topologyWith((t) => t.validators(${validators}))${calls}.expectConsensusLiveness()
  .withRunDuration("3h").build();`;
  writeFileSync(join(cwd, "soak.scenario.ts"), source);
  return (memoryMiB: number, ...flags: string[]) =>
    ask(["plan", "soak.scenario.ts", ...flags], { cwd, env: { NOMOS_RUN_MEMORY_MIB: String(memoryMiB) } });
}

test("plan estimates a soak test's memory, warns if it is tight, and refuses a run that can't fit", async (t) => {
  const plan = planned(t, transfers(50));
  const ample = await plan(2_048);
  assert.match(ample.stdout, /^ {2}memory +the runner needs about 1\.\d+ GiB/m);
  assert.doesNotMatch(ample.stdout, /^warnings/m);
  assert.match((await plan(1_300)).stdout, /^warnings\n[^]*NR-PLAN-RUN-LONG/m);

  const { code, stderr } = await plan(512);
  assert.equal(code, 64);
  const text = stderr.replaceAll(/\s+/g, " ");
  assert.match(text, /soak\.scenario\.ts:3 .*NR-PLAN-RUN-LONG.* about 1\.\d+ GiB of memory/);
  const [, duration = "", memoryMiB] = /Run for at most (\S+), .* NOMOS_RUN_MEMORY_MIB=(\d+)/.exec(text) ?? [];
  for (const { code, stdout } of [await plan(512, "--duration", duration), await plan(Number(memoryMiB))]) {
    assert.deepEqual([code, /^warnings/m.test(stdout)], [0, false]);
  }
});

test("the memory estimate for a day at 50 transactions a second exceeds 4 GiB", async (t) => {
  const { code, stderr } = await planned(t, transfers(50))(4_096, "--duration", "24h");
  assert.equal(code, 64);
  assert.match(stderr, /about\s+8\.\d+\s+GiB/);
});

test("the memory estimate includes inscriptions, the number of nodes and simulated nodes", async (t) => {
  const messages = planned(t, ".inscriptionsWith((m) => m.rate(100))");
  assert.equal((await messages(512)).code, 64);
  assert.equal((await planned(t, "", 200)(512)).code, 64);
  const plan = planned(t, transfers(10));
  assert.equal((await plan(512)).code, 0);
  assert.equal((await plan(512, "--deployer", "sim")).code, 64);
});

const MEASURED = [
  { deployer: "local", nodes: 2, rate: 50, duration: "420s", peakMiB: 87 },
  { deployer: "sim", nodes: 2, rate: 50, duration: "400s", peakMiB: 131 },
  { deployer: "sim", nodes: 2, rate: 50, duration: "2000s", peakMiB: 528 },
  { deployer: "sim", nodes: 5, rate: 50, duration: "400s", peakMiB: 161 },
  { deployer: "sim", nodes: 5, rate: 0, duration: "2h", peakMiB: 71 },
  { deployer: "sim", nodes: 15, rate: 0, duration: "1h", peakMiB: 72 },
];

test("the runner's memory estimate is within a tenth of the measured peaks", async (t) => {
  for (const { deployer, nodes, rate, duration, peakMiB } of MEASURED) {
    const plan = planned(t, rate === 0 ? "" : transfers(rate), nodes);
    const { stdout } = await plan(512, "--deployer", deployer, "--duration", duration, "--json");
    const predicted = JSON.parse(stdout).runnerMemoryBytes / MIB;
    assert.ok(Math.abs(predicted / peakMiB - 1) < 0.1, `${predicted} MiB instead of ${peakMiB}`);
  }
});

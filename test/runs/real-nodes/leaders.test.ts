import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { latestRun, nomosRun, readEvents, readReport, scratch } from "../../support/program.ts";
import { STEADY_CLOCK } from "./steady-clock.ts";

const STAND_IN = resolve(import.meta.dirname, "../../stand-in/logos-blockchain-node");

/** Most slots have a block and k is small, so that the run is short. Such nodes may disagree by chance. */
const scenarioWith = (duration: string) => `import { leaders, scenario } from "nomos-run";
export default scenario("leaders")
  .topologyWith((t) => t.networkFull().validators(3).activeSlotCoeff(0.8).securityParam(6))
  .without("agreement")
  .enableNodeControl()
  .chaosWith((c) => c.kill({ at: "5s", for: "1s", targets: leaders() }))
  .withRunDuration("${duration}")
  .build();
`;

async function run(t: TestContext, source: string, env: Record<string, string>) {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "leaders.scenario.ts"), source);
  const args = ["leaders.scenario.ts", "--node-bin", STAND_IN, ...STEADY_CLOCK];
  const { stdout, stderr } = await nomosRun(t, args, { cwd, env: { STAND_IN_PAUSE_FACTOR: "0.05", ...env } });
  const judged = readReport(latestRun(cwd)).expectations.find(({ kind }) => kind === "propagation");
  assert.ok(judged?.outcome === "passed", stdout + stderr);
  return { events: readEvents(latestRun(cwd)), summary: judged.summary };
}

describe("the leaders of real nodes", { concurrency: 2 }, () => {
  it("each block's leader is recorded once, even across a restart, and a fault on leaders() hits a leader", async (t) => {
    const { events, summary } = await run(t, scenarioWith("20s"), {});
    const proposals = events.filter((event) => event.type === "block.proposed");
    const closed = events.find((event) => event.type === "window.closed");
    const seen = events.filter((event) => event.type === "block.seen").filter(({ seq }) => seq < (closed?.seq ?? 0));
    assert.ok(seen.length > 0);
    for (const { block } of seen) assert.equal(proposals.filter((one) => one.block === block).length, 1, block);
    assert.match(summary, /^(all \d+ blocks reached the chain|every leader was heard: [^;]*); (?!.*unchecked)/);

    const started = events.find((event) => event.type === "fault.started");
    assert.ok(started);
    const before = seen.filter(({ seq }) => seq < started.seq);
    const highest = Math.max(...before.map(({ height }) => height));
    const newest = new Set(before.filter(({ height }) => height >= highest - 1).map(({ block }) => block));
    assert.ok(proposals.some(({ node, block }) => node === started.target && newest.has(block)));
  });

  it("block leaders are unknown at a log level that hides proposals, and the run says so", async (t) => {
    const { events, summary } = await run(t, scenarioWith("10s"), { NOMOS_LOG_LEVEL: "warn" });
    assert.match(summary, /^no node's blocks were checked, .* at the level info/);
    const skipped = events.find((event) => event.type === "fault.skipped");
    assert.match(skipped?.why ?? "", /^the leader of the newest block is unknown .* at the level info/);
  });
});

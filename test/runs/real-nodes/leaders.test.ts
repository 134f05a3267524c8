import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { WITH_RACES } from "../../support/logos-node.ts";
import { writeStandIn } from "../../support/planted-builds.ts";
import { latestRun, nomosRun, readEvents, readReport, scratch } from "../../support/program.ts";
import { STEADY_CLOCK } from "./steady-clock.ts";

/**
 * Most slots have a block and k is small, so that the run is short. With these settings, nodes may disagree by chance.
 */
const scenarioWith = (duration: string) => `import { leaders, scenario } from "nomos-run";
export default scenario("leaders")
  .topologyWith((t) => t.networkFull().validators(3).activeSlotCoeff(0.8).securityParam(6))
  .without("agreement")
  .enableNodeControl()
  .chaosWith((c) => c.kill({ at: "5s", for: "1s", targets: leaders() }))
  .withRunDuration("${duration}")
  .build();
`;

const HEARD = /^(all \d+ blocks reached the chain|every leader was heard: [^;]*); (?!.*unchecked)/;

async function run(t: TestContext, source: string, env: Record<string, string>) {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "leaders.scenario.ts"), source);
  const node = writeStandIn(join(cwd, "node"), { STAND_IN_PAUSE_FACTOR: "0.05", ...env });
  const { stdout, stderr } = await nomosRun(
    t,
    ["leaders.scenario.ts", "--node-bin", node, ...WITH_RACES, ...STEADY_CLOCK],
    { cwd },
  );
  const { expectations, verdict } = readReport(latestRun(cwd));
  const judged = expectations.find(({ kind }) => kind === "propagation");
  assert.ok(judged?.outcome === "passed", stdout + stderr);
  return { events: readEvents(latestRun(cwd)), summary: judged.summary, verdict };
}

describe("the leaders of real nodes", { concurrency: 2 }, () => {
  it("a block's header names the one node that logged proposing it, even across a restart, and a fault on leaders() hits such a node", async (t) => {
    const { events, summary } = await run(t, scenarioWith("20s"), {});
    const proposals = events.filter((event) => event.type === "block.proposed");
    const closed = events.find((event) => event.type === "window.closed");
    const seen = events.filter((event) => event.type === "block.seen").filter(({ seq }) => seq < (closed?.seq ?? 0));
    assert.ok(seen.length > 0);
    for (const { block, leader } of seen) {
      const logged = proposals.flatMap((one) => (one.block === block ? one.node : []));
      assert.deepEqual(logged, [leader], block);
    }
    assert.match(summary, HEARD);

    const started = events.find((event) => event.type === "fault.started");
    assert.ok(started);
    const before = seen.filter(({ seq }) => seq < started.seq);
    const highest = Math.max(...before.map(({ height }) => height));
    const newest = new Set(before.filter(({ height }) => height >= highest - 1).map(({ block }) => block));
    assert.ok(proposals.some(({ node, block }) => node === started.target && newest.has(block)));
  });

  it("a run passes and knows each block's leader, although the nodes' logs arrive late", async (t) => {
    const { events, summary, verdict } = await run(t, scenarioWith("10s"), { STAND_IN_CHANGE: "late-log" });
    assert.match(summary, HEARD);
    const seen = events.filter((event) => event.type === "block.seen");
    assert.deepEqual(
      seen.filter(({ leader }) => leader === undefined),
      [],
    );
    const lines = events.filter((event) => event.type === "block.proposed");
    const isLate = ({ block, t }: (typeof seen)[number]) =>
      !lines.some((one) => one.block === block && one.t < t + 3_000);
    assert.ok(seen.some(isLate), "no line was late");
    assert.ok(events.some(({ type }) => type === "fault.started"));
    assert.equal(verdict, "passed");
  });
});

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { MAIN_PATH } from "../../support/marks.ts";
import { writeStandIn } from "../../support/planted-builds.ts";
import { latestRun, nomosRun, readEvents, readReport, scratch } from "../../support/program.ts";
import { STEADY_CLOCK } from "./steady-clock.ts";

/** A scenario in which both sides of a partition make blocks, so that one node must abandon its branch. */
const SOURCE = `import { scenario } from "nomos-run";
export default scenario("fork")
  .topologyWith((t) => t.validators(3).networkFull().activeSlotCoeff(0.9).securityParam(40))
  .allowFaults("partition")
  .steps(async ({ nodes, faults, expect }) => {
    await expect(nodes).toShareTip({ minHeight: 2 });
    await faults.partition({ targets: nodes[2] }, () => expect(nodes).toAdvance(3));
    await expect(nodes).toShareTip();
    // The run must last until the lines about the new branch have arrived.
    await expect(nodes).toAdvance(3);
  })
  .without("agreement")
  .build();
`;

async function run(t: TestContext, env: Readonly<Record<string, string>>) {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "fork.scenario.ts"), SOURCE);
  const args = ["fork.scenario.ts", "--node-bin", writeStandIn(join(cwd, "node"), env), ...STEADY_CLOCK];
  const { stdout, stderr } = await nomosRun(t, args, { cwd });
  const folder = latestRun(cwd);
  const rules = readReport(folder).expectations.find(({ kind }) => kind === "chain-rules");
  const kinds = new Set(rules?.violations?.map(({ kind }) => kind));
  return { output: stdout + stderr, outcome: rules?.outcome, kinds: [...kinds], events: readEvents(folder) };
}

describe("the stream of new blocks across a reorganisation", { concurrency: 2 }, () => {
  it("a node that streams the blocks of a rival branch passes", MAIN_PATH, async (t) => {
    const { outcome, events, output } = await run(t, {});
    assert.equal(outcome, "passed", output);
    assert.ok(events.some((event) => event.type === "blocks.streamed" && event.block !== event.tip));
  });

  it(
    "a node fails if its block stream has only its tips, because the stream then lacks the parents of a winning branch",
    MAIN_PATH,
    async (t) => {
      const { kinds, output } = await run(t, { STAND_IN_CHANGE: "streams-only-tips" });
      assert.deepEqual(kinds, ["block-stream-gap"], output);
    },
  );
});

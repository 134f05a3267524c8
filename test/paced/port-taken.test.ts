import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { latestRun, nomosRun, readEvents, readReport, scratch } from "../support/program.ts";

const SCENARIO = `import { createServer } from "node:net";
import { scenario } from "nomos-run";

export default scenario("own")
  .topologyWith((t) => t.networkFull().validators(4))
  .enableNodeControl()
  .withWorkload({
    name: "own",
    async start(ctx) {
      const { bound } = ctx.cluster.node("validator-2");
      await ctx.cluster.control.stop("validator-2");
      const stranger = createServer();
      await new Promise((done) => stranger.listen(bound.apiPort, bound.host, done));
      try {
        await ctx.cluster.control.start("validator-2");
      } finally {
        stranger.close();
      }
    },
  })
  .expectConsensusLiveness()
  .withRunDuration("120s")
  .build();
`;

test("a run reports another program on a stopped node's port within five seconds", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "own.scenario.ts"), SCENARIO);
  const { code, stdout } = await nomosRun(t, ["own.scenario.ts", "--profile", "fast", "--seed", "taken"], { cwd });
  assert.equal(code, 3, stdout);
  const folder = latestRun(cwd);
  const report = readReport(folder);
  assert.equal(report.verdict, "error");
  assert.equal(report.errors[0]?.code, "NR-LOCAL-PORT-TAKEN");
  const events = readEvents(folder);
  const stopped = events.find((event) => event.type === "node.ended" && event.node === "validator-2");
  const failed = events.find((event) => event.type === "workload.ended" && event.outcome === "failed");
  assert.ok(stopped && failed && failed.t - stopped.t < 5_000, `${stopped?.t} ${failed?.t}`);
  assert.equal(report.inventory.created, report.inventory.removed);
});

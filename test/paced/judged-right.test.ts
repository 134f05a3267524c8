import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { latestRun, nomosRun, readEvents, readReport, scratch } from "../support/program.ts";
import { undisturbed } from "../support/undisturbed.ts";

const FAST = ["--profile", "fast", "--seed", "judged-right"];

/** Creates a scenario with a custom workload, so that the test controls the faults. */
function scenarioWith(cwd: string, body: string): string {
  const file = join(cwd, "own.scenario.ts");
  writeFileSync(
    file,
    `import { createServer } from "node:net";
import { scenario } from "nomos-run";

export default scenario("own")
  .topologyWith((t) => t.networkFull().validators(4))
  .enableNodeControl()
  .withWorkload({
    name: "own",
    async start(ctx) {
      ${body}
    },
  })
  .expectConsensusLiveness()
  .withRunDuration("120s")
  .build();
`,
  );
  return file;
}

test("a run passes even if every node is restarted", (t) =>
  undisturbed(t, async (cwd) => {
    const file = scenarioWith(
      cwd,
      `for (const node of ctx.plan.topology.nodes) {
          await ctx.cluster.control.restart(node.name);
          await ctx.clock.sleep(2_000, ctx.signal);
        }`,
    );
    const { code, stdout, stderr } = await nomosRun(t, [file, ...FAST], { cwd });
    assert.equal(code, 0, stdout + stderr);
    const folder = latestRun(cwd);
    assert.equal(readEvents(folder).filter((event) => event.type === "node.started").length, 8);
    const { items, created, removed } = readReport(folder).inventory;
    assert.equal(items.filter(({ kind }) => kind === "process").length, 8);
    assert.equal(removed, created);
  }));

test("reports another program on a stopped node's port within five seconds", async (t) => {
  const cwd = scratch(t);
  const file = scenarioWith(
    cwd,
    `const { bound } = ctx.cluster.node("validator-2");
      await ctx.cluster.control.stop("validator-2");
      const stranger = createServer();
      await new Promise((done) => stranger.listen(bound.apiPort, bound.host, done));
      try {
        await ctx.cluster.control.start("validator-2");
      } finally {
        stranger.close();
      }`,
  );
  const { code, stdout } = await nomosRun(t, [file, ...FAST], { cwd });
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

/**
 * Measures how quickly steps react: the real time of a simulated run whose steps take 5 s, beside that of starting Node,
 * and the time from a new block on a process until a wait returns. Prints one JSON object.
 *
 * usage: node bench/steps.ts [--runs 10] [--blocks 30]
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout } from "node:timers/promises";
import { parseArgs } from "node:util";
import { must } from "../lib/core/errors.ts";
import { deploy, scenario } from "../lib/index.ts";
import { aggregate } from "../lib/model/evidence/folds/samples.ts";

const EXECUTABLE = resolve(import.meta.dirname, "../dist/nomos-run");
/** A separate observer polls the node at this interval, in ms, to learn when the height really changed. */
const OBSERVER_MS = 2;

const { values } = parseArgs({
  options: { runs: { type: "string", default: "10" }, blocks: { type: "string", default: "30" } },
});

const FIVE_SECONDS = `import { scenario } from "nomos-run";
export default scenario("short")
  .topologyWith((t) => t.validators(3))
  .steps(async ({ nodes, expect }) => {
    await expect(nodes).toBeWithinBlocks(2, { staysFor: "5s" });
  })
  .build();
`;

function summary(samplesMs: readonly number[]) {
  const rounded = samplesMs.map(Math.round);
  return { medianMs: aggregate("p50", rounded), longestMs: aggregate("max", rounded) };
}

function timed(program: string, args: readonly string[], cwd: string): number[] {
  return Array.from({ length: Number(values.runs) }, () => {
    const began = performance.now();
    execFileSync(program, args, { cwd, stdio: "ignore" });
    return performance.now() - began;
  });
}

async function waitDelays(out: string): Promise<number[]> {
  const plan = scenario("waits").topologyWith((t) => t.validators(3).slotDuration("1037ms"));
  await using cluster = await deploy(plan.build(), { out });
  const { client } = must(cluster.running[0], "a running node");
  const reachedAt = async (height: number) => {
    while ((await client.info()).height < height) await setTimeout(OBSERVER_MS);
    return performance.now();
  };
  const delays: number[] = [];
  while (delays.length < Number(values.blocks)) {
    const height = (await client.info()).height + 1;
    const returned = cluster.steps(({ nodes, expect }) => expect(nodes[0]).toReachHeight(height));
    const [changedAt, returnedAt] = await Promise.all([reachedAt(height), returned.then(() => performance.now())]);
    delays.push(returnedAt - changedAt);
  }
  return delays;
}

const folder = mkdtempSync(join(tmpdir(), "nomos-run-bench-"));
try {
  writeFileSync(join(folder, "short.scenario.ts"), FIVE_SECONDS);
  const metrics = {
    emptyNode: summary(timed(process.execPath, ["-e", ""], folder)),
    simulatedRun: summary(timed(EXECUTABLE, ["short.scenario.ts", "--deployer", "sim"], folder)),
    waitOnProcesses: summary(await waitDelays(folder)),
  };
  console.log(JSON.stringify(metrics, null, 2));
} finally {
  rmSync(folder, { recursive: true, force: true });
}

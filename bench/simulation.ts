/**
 * Measures simulated runs as a user starts them: the five-node chaos scenario with many seeds in a row, the same scenario
 * with many nodes, and the boot of ever larger stars. Prints one JSON object; exits with 1 if a run did not pass.
 *
 * usage: node bench/simulation.ts [--seeds 20] [--nodes 1000] [--boot 1000,2000,4000]
 *        --nodes 0 omits the large network, --boot 0 the stars
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { systemClock } from "../lib/host/machine/system-clock.ts";
import type { RunReport } from "../lib/runner/record/run-report.ts";

const EXECUTABLE = resolve(import.meta.dirname, "../dist/nomos-run");
const WATCH_MS = 100;

const { values } = parseArgs({
  options: {
    seeds: { type: "string", default: "20" },
    nodes: { type: "string", default: "1000" },
    boot: { type: "string", default: "1000,2000,4000" },
  },
});

/** A run's resource usage and verdict. */
interface Metrics {
  readonly verdict: RunReport["verdict"];
  readonly why: string;
  readonly seconds: number;
  /** Peak resident set size, in MB. */
  readonly peakMb: number;
  readonly virtualSeconds: number;
}

/** Writes the chaos scenario of `scenarios/` for a star of this many nodes, two fifths of them executors. */
function chaosFile(folder: string, nodes: number): string {
  const path = join(folder, `chaos-${nodes}.scenario.ts`);
  const executors = Math.round(nodes * 0.4);
  writeFileSync(
    path,
    `import { scenario } from "nomos-run";
export default scenario("chaos")
  .topologyWith((t) => t.networkStar().validators(${nodes - executors}).executors(${executors}))
  .wallets(50)
  .transactionsWith((txs) => txs.rate(5).users(20))
  .daWith((da) => da.channelRate(1).blobRate(2))
  .enableNodeControl()
  .chaosWith((chaos) => chaos.restart({ minDelay: "10s", maxDelay: "20s", targetCooldown: "30s" }))
  .expectConsensusLiveness()
  .withRunDuration("90s")
  .build();
`,
  );
  return path;
}

async function measure(folder: string, file: string, seed: string): Promise<Metrics> {
  const out = mkdtempSync(join(folder, "out-"));
  const started = performance.now();
  const child = spawn(EXECUTABLE, [file, "--deployer", "sim", "--seed", seed, "--reporter", "json", "--out", out], {
    stdio: ["ignore", "ignore", "inherit"],
  });
  const ended = new AbortController();
  const end = new Promise<void>((done, failed) => {
    child.once("error", failed);
    child.once("close", () => done());
  }).finally(() => ended.abort());
  const peakMb = await watchMemory(child.pid ?? 0, ended.signal);
  await end;
  const seconds = (performance.now() - started) / 1_000;
  const report = JSON.parse(readFileSync(join(out, "latest/run.json"), "utf8")) as RunReport;
  rmSync(out, { recursive: true });
  const virtualSeconds = (Date.parse(report.endedAt) - Date.parse(report.startedAt)) / 1_000;
  return { verdict: report.verdict, why: report.why, seconds, peakMb, virtualSeconds };
}

/** Cost of booting a star of this many validators, up to its first common block. */
interface BootMetrics {
  readonly nodes: number;
  readonly processorSeconds: number;
  readonly peakMb: number;
}

async function measureBoot(folder: string, nodes: number): Promise<BootMetrics> {
  const path = join(folder, `star-${nodes}.scenario.ts`);
  writeFileSync(
    path,
    `import { scenario } from "nomos-run";
export default scenario("star")
  .topologyWith((t) => t.networkStar().validators(${nodes}))
  .withRunDuration("60s")
  .build();
`,
  );
  const args = [path, "--deployer", "sim", "--seed", "bench", "--reporter", "plain", "--out", join(folder, "boot")];
  const child = spawn(EXECUTABLE, args, { stdio: ["ignore", "pipe", "inherit"] });
  const closed = once(child, "close");
  let text = "";
  let metrics: BootMetrics | undefined;
  for await (const part of child.stdout.setEncoding("utf8")) {
    text += part;
    if (metrics || !text.includes("baseline: done")) continue;
    metrics = { nodes, processorSeconds: processorSeconds(child.pid ?? 0), peakMb: peakMbOf(child.pid ?? 0) };
    child.kill("SIGINT");
  }
  await closed;
  if (!metrics) throw new Error(`a star of ${nodes} nodes did not start:\n${text}`);
  return metrics;
}

/** Returns the processor time that a process has used so far. Linux counts it in hundredths of a second. */
function processorSeconds(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1]?.split(" ") ?? [];
  return (Number(fields[11]) + Number(fields[12])) / 100;
}

function peakMbOf(pid: number): number {
  const [, kilobytes = "0"] = /VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8")) ?? [];
  return Math.round(Number(kilobytes) / 1_024);
}

/** Polls the kernel's high-water mark of a process's memory until it has ended. Returns the last value. */
async function watchMemory(pid: number, ended: AbortSignal): Promise<number> {
  let peak = 0;
  while (!ended.aborted) {
    try {
      peak = Math.max(peak, peakMbOf(pid));
      await systemClock.sleep(WATCH_MS, ended);
    } catch (error) {
      if (!ended.aborted && (error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
      break;
    }
  }
  return peak;
}

const folder = realpathSync(mkdtempSync(join(tmpdir(), "nomos-run-bench-")));
const rounded = (value: number) => Number(value.toFixed(2));
try {
  const small = chaosFile(folder, 5);
  const runs: Metrics[] = [];
  const seeds = Number(values.seeds);
  for (let i = 0; i < seeds; i++) {
    const run = await measure(folder, small, `bench-${i}`);
    if (run.verdict !== "passed") console.error(`seed bench-${i}: ${run.verdict}, ${run.why}`);
    runs.push(run);
  }
  const seconds = runs.map((run) => run.seconds).toSorted((a, b) => a - b);
  const nodes = Number(values.nodes);
  const large = nodes > 0 ? await measure(folder, chaosFile(folder, nodes), "bench") : null;
  if (large && large.verdict !== "passed") console.error(`${nodes} nodes: ${large.verdict}, ${large.why}`);
  const boot: BootMetrics[] = [];
  for (const star of values.boot.split(",").map(Number)) if (star > 0) boot.push(await measureBoot(folder, star));
  const metrics = {
    fiveNodes: {
      runs: runs.length,
      passed: runs.filter(({ verdict }) => verdict === "passed").length,
      medianSeconds: rounded(seconds[Math.floor(seconds.length / 2)] ?? 0),
      longestSeconds: rounded(seconds.at(-1) ?? 0),
      totalSeconds: rounded(seconds.reduce((sum, value) => sum + value, 0)),
      peakMb: Math.max(0, ...runs.map(({ peakMb }) => peakMb)),
      virtualSeconds: runs[0]?.virtualSeconds ?? 0,
    },
    ...(large ? { large: { nodes, ...large, seconds: rounded(large.seconds) } } : {}),
    ...(boot.length > 0 ? { boot } : {}),
  };
  console.log(JSON.stringify(metrics, null, 2));
  if ([...runs, ...(large ? [large] : [])].some(({ verdict }) => verdict !== "passed")) process.exitCode = 1;
} finally {
  rmSync(folder, { recursive: true, force: true });
}

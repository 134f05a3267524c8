/**
 * Measures real nodes on the fast clock, and prints one line of JSON for each part.
 *
 * usage: LOGOS_BLOCKCHAIN_NODE_BIN=FILE node bench/fast-clock.ts [speed] [epoch] [search] [busy] [agreement]
 *        [--runs 10] [--budget 20m] [--earlier FILE] [--keep FOLDER]
 *
 * --earlier names an earlier nomos-run, whose search is measured too. --keep names a folder for the runs.
 */
import { spawn } from "node:child_process";
import { globSync, mkdirSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { text } from "node:stream/consumers";
import { parseArgs } from "node:util";
import { meanOf, squaresOf } from "../lib/core/statistics/student.ts";
import { temporaryFolder } from "../lib/host/files/temporary-folder.ts";
import { readSystemFile } from "../lib/host/machine/system-file.ts";
import { descendantsOf } from "../lib/host/processes/process-table.ts";
import type { RunReport } from "../lib/runner/record/run-report.ts";

const here = (path: string) => resolve(import.meta.dirname, path);
const EXECUTABLE = here("../dist/nomos-run");
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    runs: { type: "string", default: "10" },
    budget: { type: "string", default: "20m" },
    earlier: { type: "string" },
    keep: { type: "string" },
  },
});
if (!process.env["LOGOS_BLOCKCHAIN_NODE_BIN"]) throw new Error("set LOGOS_BLOCKCHAIN_NODE_BIN to the node's program");
using scratch = temporaryFolder("nomos-run-bench-");
const rounded = (value: number) => Number(value.toPrecision(3));

/** Runs a command, and samples its processes twice a second. The runner includes guardians, relays and workers. */
async function measured(name: string, [program = "", ...args]: readonly string[]) {
  const cwd = resolve(values.keep ?? scratch.path, name);
  mkdirSync(cwd, { recursive: true });
  const child = spawn(program, args, { cwd, stdio: ["ignore", "pipe", "inherit"] });
  const seen = new Map<number, { role: "runner" | "clock" | "nodes"; seconds: number }>();
  let runnerMiB = 0;
  const sampling = setInterval(() => {
    for (const { pid = 0 } of [child, ...descendantsOf(child.pid ?? 0)]) {
      const [, command, rest] = /\((.*)\) (.*)/.exec(readSystemFile(`/proc/${pid}/stat`) ?? "") ?? [];
      if (!command || !rest) continue;
      const [user = 0, system = 0] = rest.split(" ").slice(11).map(Number);
      const role =
        command === "nomos-run-clock" ? "clock" : /^(MainThread|nomos-run)/.test(command) ? "runner" : "nodes";
      seen.set(pid, { role, seconds: (user + system) / 100 });
    }
    const [, peak = 0] = /VmHWM:\s*(\d+)/.exec(readSystemFile(`/proc/${child.pid}/status`) ?? "") ?? [];
    runnerMiB = Math.max(runnerMiB, Math.round(Number(peak) / 1_024));
  }, 500);
  const stdout = await text(child.stdout).finally(() => clearInterval(sampling));
  const cpuSeconds = { nodes: 0, runner: 0, clock: 0 };
  for (const { role, seconds } of seen.values()) cpuSeconds[role] += seconds;
  const read = (file: string) => JSON.parse(readFileSync(join(cwd, file), "utf8")) as RunReport;
  return { stdout, cpuSeconds, runnerMiB, reports: globSync(".nomos-run/runs/*/run.json", { cwd }).map(read) };
}

async function oneRun(name: string, ...wrapper: string[]) {
  const command = [...wrapper, EXECUTABLE, here(`fast-clock/${name}.scenario.ts`), "--clock", "fast"];
  const { reports, cpuSeconds, runnerMiB } = await measured(name, command);
  return reports.map(({ verdict, startedAt, endedAt, fastClockMs = 0 }) => {
    const realMs = Date.parse(endedAt) - Date.parse(startedAt);
    return { verdict, seconds: realMs / 1_000, timesRealTime: fastClockMs / realMs, cpuSeconds, runnerMiB };
  });
}

async function searchWith(name: string, program: string) {
  const command = [program, "explore", "--budget", values.budget, "--shrink-budget", "0s", "--json"];
  const { stdout, cpuSeconds } = await measured(name, command);
  const { trials, repeats, verdicts, seconds } = JSON.parse(stdout);
  const runnerShare = cpuSeconds.runner / (cpuSeconds.nodes + cpuSeconds.runner + cpuSeconds.clock);
  return { trialsPerHour: (3_600 * trials) / seconds, repeats, verdicts, cpuSeconds, runnerShare };
}

/** Returns the mean and the standard error of some metrics, over runs of a healthy network. */
async function metricsOn(clock: string) {
  const command = [EXECUTABLE, here("fast-clock/healthy.scenario.ts"), "--clock", clock, "--jobs", "auto"];
  const { reports } = await measured(clock, [...command, "--repeat", values.runs]);
  const rows = reports.map(({ expectations }) => {
    const metric = (check: string, name: string) =>
      Number(expectations.find(({ kind }) => kind === check)?.figures[name]);
    return {
      blocksPerSlot: metric("liveness", "blocks") / metric("liveness", "slots"),
      lostToForks: metric("propagation", "blocksLost") / metric("propagation", "blocks"),
      inclusionMs: metric("transaction-inclusion", "inclusionP50Ms"),
    };
  });
  const metrics = (["blocksPerSlot", "lostToForks", "inclusionMs"] as const).map((name) => {
    const all = rows.map((row) => row[name]);
    return [name, { mean: meanOf(all), error: Math.sqrt(squaresOf(all) / (all.length - 1) / all.length) }];
  });
  return { passed: reports.filter(({ verdict }) => verdict === "passed").length, ...Object.fromEntries(metrics) };
}

const PARTS: Readonly<Record<string, () => Promise<unknown>>> = {
  speed: () => oneRun("four-nodes", "taskset", "-c", "0"),
  epoch: () => oneRun("epoch"),
  async search() {
    const now = await searchWith("search", EXECUTABLE);
    const earlier = values.earlier && (await searchWith("earlier", resolve(values.earlier)));
    return { ...now, ...(earlier && { earlier, timesEarlier: now.trialsPerHour / earlier.trialsPerHour }) };
  },
  async busy() {
    // Each busy loop exits by itself if this process ends first.
    const spin = () => spawn("sh", ["-c", `while kill -0 ${process.pid}; do :; done`], { stdio: "ignore" });
    const spinners = Array.from({ length: 8 }, spin);
    const command = [EXECUTABLE, here("../scenarios/chaos.scenario.ts"), "--clock", "fast", "--tolerate-bug", "all"];
    const runs = await Promise.all(
      Array.from({ length: Number(values.runs) }, (_, i) => measured(`busy-${i}`, command)),
    );
    for (const spinner of spinners) spinner.kill();
    return runs.map(({ reports }) => reports[0]?.verdict);
  },
  agreement: async () => ({ real: await metricsOn("real"), fast: await metricsOn("fast") }),
};

for (const name of positionals.length > 0 ? positionals : Object.keys(PARTS)) {
  const part = PARTS[name];
  if (!part) throw new Error(`there is no part ${name}`);
  console.log(
    JSON.stringify({ [name]: await part() }, (_, value) => (typeof value === "number" ? rounded(value) : value)),
  );
}

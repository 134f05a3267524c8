/**
 * Compares the runs an hour of `explore` with those of `--repeat`, on the five-node chaos scenario. It also watches the
 * memory of the search with two workers. Prints one JSON object. Needs Linux.
 *
 * usage: node bench/explore.ts [--before EXECUTABLE] [--repeat 50] [--trials 1000]
 *        --before is the build that runs --repeat; this one by default
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { temporaryFolder } from "../lib/host/files/temporary-folder.ts";
import { readSystemFile } from "../lib/host/machine/system-file.ts";
import { childSeconds } from "../test/support/search.ts";

const EXECUTABLE = resolve(import.meta.dirname, "../dist/nomos-run");
const CHAOS = resolve(import.meta.dirname, "../scenarios/chaos.scenario.ts");
/**
 * The search's bounds, which give each generated run the same network and load as an ordinary run, and about as many
 * restarts.
 */
const BOUNDS = { nodes: 5, layouts: ["star"], stakes: 1_000, load: 1, faults: ["restart"], faultCount: [4, 5] };

const { values } = parseArgs({
  options: {
    before: { type: "string", default: EXECUTABLE },
    repeat: { type: "string", default: "50" },
    trials: { type: "string", default: "1000" },
  },
});

/** Returns the resident memory of a process and its descendants. */
function residentMb(pid: string): number {
  const own = Number(/VmRSS:\s*(\d+)/.exec(readSystemFile(`/proc/${pid}/status`) ?? "")?.[1] ?? 0) / 1_000;
  const children = readSystemFile(`/proc/${pid}/task/${pid}/children`)?.match(/\d+/g) ?? [];
  return [...children].reduce((sum, child) => sum + residentMb(child), own);
}

async function measure(executable: string, args: readonly string[], runs: number) {
  using folder = temporaryFolder("nomos-run-bench-");
  const bounded = readFileSync(CHAOS, "utf8").replace(".build()", `.exploreWith(${JSON.stringify(BOUNDS)}).build()`);
  writeFileSync(join(folder.path, "bounded.scenario.ts"), bounded);
  const [begunAt, usedBefore] = [performance.now(), childSeconds()];
  const child = spawn(executable, [...args, "--deployer", "sim", "--seed", "bench"], {
    cwd: folder.path,
    stdio: "ignore",
  });
  const samples: number[] = [];
  const watch = setInterval(() => samples.push(residentMb(String(child.pid))), 250);
  const [code] = await once(child, "close");
  clearInterval(watch);
  if (code !== 0) process.exitCode = 1;
  const fifths = Map.groupBy(samples, (_, i) => Math.floor((5 * i) / samples.length));
  return {
    code,
    runs,
    perHour: Math.round((runs * 3_600_000) / (performance.now() - begunAt)),
    perProcessorHour: Math.round((runs * 3_600) / (childSeconds() - usedBefore)),
    peakMbByFifth: [...fifths.values()].map((part) => Math.round(Math.max(...part))),
  };
}

/**
 * Gives each worker the same number of trials, so that warm-up takes the same share of the time for any number of
 * workers.
 */
function explore(jobs: number) {
  const trials = jobs * Math.ceil(Number(values.trials) / 2);
  const flags = ["--trials", String(trials), "--jobs", String(jobs), "--duration", "90s", "--shrink-budget", "0s"];
  return measure(EXECUTABLE, ["explore", "bounded.scenario.ts", ...flags], trials);
}

const repeat = await measure(resolve(values.before), [CHAOS, "--repeat", values.repeat], Number(values.repeat));
const one = await explore(1);
const two = await explore(2);
const ratio = (a: number, b: number) => Number((a / b).toFixed(2));
const ratios = {
  perCore: ratio(two.perProcessorHour, repeat.perProcessorHour),
  twoWorkers: ratio(two.perHour, one.perHour),
};
console.log(JSON.stringify({ repeat, one, two, ...ratios }));

/**
 * Measures what dev proofs cost and gain. It needs Linux, and a node with the real prover.
 *
 *     node bench/dev-proofs.ts copy REAL [--rounds 5]
 *     node bench/dev-proofs.ts round REAL [--simulated FILE] [--kinds dev,simulated,real] [--budget 45m] [--seed 1]
 *
 * `copy` measures the time and memory of making a test copy, and what its first and second use add to a command.
 * `round` measures the first round of a search with each kind of proofs, and ends each search after that round.
 */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { parseArgs } from "node:util";
import { writeTestCopy } from "../lib/host/dev-proofs/test-copy.ts";
import { temporaryFolder } from "../lib/host/files/temporary-folder.ts";

const EXECUTABLE = resolve(import.meta.dirname, "../dist/nomos-run");
const SCENARIO = `import { scenario } from "nomos-run";
export default scenario("two").topologyWith((t) => t.networkFull().validators(2)).withRunDuration("60s").build();
`;
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: "string", default: "5" },
    simulated: { type: "string" },
    kinds: { type: "string", default: "dev,simulated,real" },
    budget: { type: "string", default: "45m" },
    seed: { type: "string", default: "1" },
  },
});
const [mode, given] = positionals;
if (given === undefined) throw new Error("name a mode, copy or round, and a node with the real prover");
const real = resolve(given);
using folder = temporaryFolder("nomos-run-bench-");
// Start with an empty cache, so that the first use includes making and verifying the patched executable.
const env = { ...process.env, XDG_CACHE_HOME: folder.path };

const median = (list: readonly number[]) => list.toSorted((a, b) => a - b)[Math.floor(list.length / 2)] ?? Number.NaN;
const repeated = <T>(work: () => T) => Array.from({ length: Number(values.rounds) }, work);

/** Runs a program to its end. */
function timed(command: string, args: readonly string[]): { seconds: number; stdout: string } {
  const began = performance.now();
  const { status, stdout, stderr } = spawnSync(command, args, { cwd: folder.path, env, encoding: "utf8" });
  if (status !== 0) throw new Error(`${args.join(" ")} failed: ${stderr}`);
  return { seconds: (performance.now() - began) / 1_000, stdout };
}

/** Makes one patched copy of the node. This runs in its own process, because a process's peak memory never falls. */
async function copyOnce(): Promise<void> {
  const [began, before] = [performance.now(), process.memoryUsage.rss()];
  await writeTestCopy(real, join(folder.path, "copy"));
  console.log((performance.now() - began) / 1_000, 1_024 * process.resourceUsage().maxRSS - before);
}

function measureCopy(): void {
  const copies = repeated(() => timed(process.execPath, [import.meta.filename, "once", real]).stdout.split(" "));
  const [seconds, bytes] = [median(copies.map(([one]) => Number(one))), median(copies.map(([, one]) => Number(one)))];
  const { size } = statSync(real);
  console.log(`a copy of ${(size / 2 ** 20).toFixed(0)} MiB takes ${seconds.toFixed(2)} s (goal: at most 2)`);
  console.log(`it adds ${(bytes / size).toFixed(2)} times the file to the peak of memory (goal: at most 2)`);
  writeFileSync(join(folder.path, "two.scenario.ts"), SCENARIO);
  const plan = (proofs: string) =>
    timed(EXECUTABLE, ["plan", "two.scenario.ts", "--node-bin", real, "--proofs", proofs]).seconds;
  plan("real");
  const first = plan("dev");
  const pairs = repeated(() => ({ real: plan("real"), dev: plan("dev") }));
  const [usual, added] = [median(pairs.map((pair) => pair.real)), median(pairs.map((pair) => pair.dev - pair.real))];
  console.log(`plan takes ${usual.toFixed(2)} s with real proofs`);
  console.log(`the first use, with its check, adds ${(first - usual).toFixed(2)} s; a later one ${added.toFixed(2)} s`);
}

/** Returns the seconds from the start of a search's trials to the end of its first round; NaN if that doesn't end. */
async function firstRound(kind: string, flags: readonly string[]): Promise<number> {
  const cwd = mkdtempSync(join(tmpdir(), `first-round-${kind}-`));
  const args = ["explore", ...flags, "--budget", values.budget, "--seed", values.seed];
  const search = spawn(EXECUTABLE, args, { cwd, env, stdio: ["ignore", "ignore", "pipe"] });
  const [ended, started] = [once(search, "close"), performance.now()];
  const log: string[] = [];
  let [began, seconds] = [Number.NaN, Number.NaN];
  for await (const line of createInterface({ input: search.stderr })) {
    log.push(line);
    if (line.startsWith("exploring ")) began = performance.now();
    if (!line.includes("the first round ended")) continue;
    seconds = (performance.now() - began) / 1_000;
    search.kill("SIGINT");
  }
  await ended;
  writeFileSync(join(cwd, "search.log"), `${log.join("\n")}\n`);
  const result = Number.isNaN(seconds) ? `doesn't end within ${values.budget}` : `takes ${seconds.toFixed(0)} s`;
  console.log(
    `${kind}: the first round ${result}, after ${((began - started) / 1_000).toFixed(0)} s of checks; ${cwd}`,
  );
  // Delete the run folders, because the logs of runs with known bugs would fill the disk.
  rmSync(join(cwd, ".nomos-run"), { recursive: true, force: true });
  return seconds;
}

async function measureRounds(): Promise<void> {
  const flagsOf: Readonly<Record<string, readonly string[] | undefined>> = {
    dev: ["--node-bin", real, "--proofs", "dev"],
    real: ["--node-bin", real, "--proofs", "real"],
    simulated:
      values.simulated === undefined ? undefined : ["--node-bin", resolve(values.simulated), "--proofs", "real"],
  };
  const seconds = new Map<string, number>();
  for (const kind of values.kinds.split(",")) {
    const flags = flagsOf[kind];
    if (flags) seconds.set(kind, await firstRound(kind, flags));
  }
  for (const [kind, goal] of Object.entries({ real: 0.1, simulated: 1.25 })) {
    const ratio = (seconds.get("dev") ?? Number.NaN) / (seconds.get(kind) ?? Number.NaN);
    if (!Number.isNaN(ratio)) console.log(`dev / ${kind}: ${ratio.toFixed(2)} (goal: at most ${goal})`);
  }
}

if (mode === "once") await copyOnce();
else if (mode === "copy") measureCopy();
else if (mode === "round") await measureRounds();
else throw new Error(`there is no mode ${mode}`);

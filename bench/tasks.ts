/**
 * Measures how long it takes to skip a task with 20,000 unchanged inputs, and the memory of a task that prints 600 MB.
 * Prints one JSON object. Exits with 1 if skipping takes more CPU time than in the earlier build, or printing needs 200 MB.
 *
 * usage: node bench/tasks.ts [EARLIER_EXECUTABLE] [--runs 3]
 */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { temporaryFolder } from "../lib/host/files/temporary-folder.ts";

const EXECUTABLE = resolve(import.meta.dirname, "../dist/nomos-run");
const INPUTS = 20_000;
const MOST_MB = 200;
const TASKS = `import { writeFileSync } from "node:fs";
import { task } from "nomos-run";
import { $, glob } from "zx";
process.on("exit", () => writeFileSync("usage.json", JSON.stringify(process.resourceUsage())));
const run = async ({ out }) => writeFileSync(out.made, "");
export const folder = task("folder", { inputs: ["src"], outputs: { made: "made/folder" }, run });
export const list = task("list", { inputs: () => glob.sync("src/**"), outputs: { made: "made/list" }, run });
const printing = (name, text, code) => task(name, { run: () => $\`head -c 600000000 < <(sh -c \${text}); exit \${code}\` });
export const lines = printing("lines", "yes " + "x".repeat(99), 0);
export const failing = printing("failing", "yes " + "x".repeat(99), 1);
export const oneLine = printing("oneLine", "cat /dev/zero", 0);
`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { runs: { type: "string", default: "3" } },
});
using temporary = temporaryFolder("nomos-run-tasks-");
const cwd = temporary.path;

function measure(executable: string, task: string, expected: RegExp) {
  const begun = performance.now();
  const env = { PATH: process.env.PATH, XDG_CACHE_HOME: join(cwd, "cache") };
  const { stdout, stderr } = spawnSync(executable, ["task", task], { cwd, env, encoding: "utf8", maxBuffer: 2 ** 28 });
  const ms = Math.round(performance.now() - begun);
  assert.match(stdout + stderr, expected);
  const usage = JSON.parse(readFileSync(join(cwd, "usage.json"), "utf8")) as NodeJS.ResourceUsage;
  const cpuMs = Math.round((usage.userCPUTime + usage.systemCPUTime) / 1_000);
  return { ms, cpuMs, memoryMb: Math.round((usage.maxRSS * 1_024) / 1e6) };
}

/** Runs an up-to-date task several times, and returns the measurement with the median CPU time. */
function skipping(executable: string, task: string) {
  measure(executable, task, / done | skipped/);
  const runs = Array.from({ length: Number(values.runs) }, () => measure(executable, task, / skipped/));
  return runs.sort((a, b) => a.cpuMs - b.cpuMs)[runs.length >> 1] ?? assert.fail("--runs must be at least 1");
}

writeFileSync(join(cwd, "nomos.tasks.ts"), TASKS);
for (let i = 0; i < INPUTS; i++) {
  mkdirSync(join(cwd, `src/${i % 200}`), { recursive: true });
  writeFileSync(join(cwd, `src/${i % 200}/${i}.txt`), `${i}\n`.repeat(200));
}
const skips = ["folder", "list"].map((inputs) => ({
  inputs,
  now: skipping(EXECUTABLE, inputs),
  earlier: positionals[0] === undefined ? null : skipping(resolve(positionals[0]), inputs),
}));
const prints = {
  lines: measure(EXECUTABLE, "lines", / done /),
  failing: measure(EXECUTABLE, "failing", /exited with code 1/),
  oneLine: measure(EXECUTABLE, "oneLine", / done /),
};
const holds =
  skips.every(({ now, earlier }) => !earlier || now.cpuMs <= earlier.cpuMs) &&
  Object.values(prints).every(({ memoryMb }) => memoryMb < MOST_MB);
console.log(JSON.stringify({ skips, prints, holds }));
process.exitCode = holds ? 0 : 1;

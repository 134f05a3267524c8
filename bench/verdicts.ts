/**
 * Measures how soon searches and comparisons of real builds reach their results. The builds take turns.
 *
 *     node bench/verdicts.ts [--against OLD] [--budget 10m] [--until-failure] [--runner FILE] [--seed 1] BUILD...
 *
 * `--runner` names another nomos-run, such as an earlier release. Each search keeps its folder.
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join, resolve } from "node:path";
import { parseArgs } from "node:util";
import type { SearchResult } from "../lib/cli/search/against.ts";
import type { Entry } from "../lib/search/runs/entries.ts";
import { isFinished } from "../lib/search/store/failure-file.ts";

const { values, positionals: builds } = parseArgs({
  allowPositionals: true,
  options: {
    against: { type: "string" },
    budget: { type: "string", default: "10m" },
    "until-failure": { type: "boolean" },
    runner: { type: "string", default: join(import.meta.dirname, "../dist/nomos-run") },
    seed: { type: "string", default: "1" },
  },
});
if (builds.length === 0) throw new Error("name at least one build of the node");

const print = (seconds: number | undefined, text: string) =>
  console.log(`${(seconds === undefined ? "never" : `${Math.round(seconds)} s`).padStart(9)}  ${text}`);

for (const build of builds) {
  const cwd = mkdtempSync(join(tmpdir(), "verdicts-"));
  const flags = [
    ...["--node-bin", resolve(build), "--budget", values.budget, "--seed", values.seed, "--json"],
    ...(values.against ? ["--against", resolve(values.against)] : []),
    ...(values["until-failure"] ? ["--until-failure"] : []),
  ];
  console.log(`${basename(build)}, in ${cwd}`);
  const began = performance.now();
  const { stdout, stderr } = spawnSync(resolve(values.runner), ["explore", ...flags], {
    cwd,
    encoding: "utf8",
    maxBuffer: 2 ** 28,
  });
  writeFileSync(join(cwd, "search.log"), stderr);
  writeFileSync(join(cwd, "result.json"), stdout);
  if (stdout === "") throw new Error(`the search gave no result: ${stderr}`);
  const result: SearchResult = JSON.parse(stdout);
  const lines = readFileSync(join(cwd, "nomos-findings/runs.ndjson"), "utf8").split("\n").filter(Boolean);
  const runs = lines.map((line): Entry => JSON.parse(line)).filter((entry) => entry.type === "run");
  const tried = Object.keys(result.themes).flatMap(
    (theme) => runs.find(({ purpose, themes }) => purpose === "trial" && themes.includes(theme))?.atSeconds ?? [],
  );
  print(
    Math.max(0, ...tried),
    `${tried.length} of ${Object.keys(result.themes).length} themes tried; ${result.trials} trials in all`,
  );
  for (const { bug, title, seconds, shrunk } of result.failures) {
    const rated = runs.findLast(({ purpose, bugs }) => purpose === "rate" && bugs.includes(bug));
    const rate = shrunk ? `${shrunk.rate.failed} of ${shrunk.rate.runs} runs fail` : "no rate";
    print(
      isFinished(shrunk) ? rated?.atSeconds : undefined,
      `finished: ${title} (found at ${Math.round(seconds)} s; ${rate})`,
    );
  }
  for (const { state, name } of result.comparison?.entries ?? []) console.log(`${" ".repeat(11)}${state}: ${name}`);
  print((performance.now() - began) / 1_000, `${result.verdict}: ${result.why}`);
}

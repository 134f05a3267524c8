/**
 * Measures whether searches and comparisons of real builds reach the right results, and how soon. They take turns.
 *
 *     node bench/verdicts.ts [--against OLD] [--budget 10m] [--until-failure] [--runner FILE] [--seed 1] BUILD...
 *     node bench/verdicts.ts --pairs FILE [--budget 10m] [--runner FILE] [--seed 1]
 *
 * `--runner` names another nomos-run, such as an earlier release. Each search keeps its folder.
 * `--pairs` compares each pair of a JSON list, prints a table, and exits with 1 if a verdict is wrong:
 *
 *     [{ "name": "reworded logs", "old": "base/node", "new": "h1/node", "expect": "passed", "seeds": [1, 2, 3] },
 *      { "name": "wider references", "old": "a/node", "new": "b/node", "expect": "failed", "only": ["mixed network*"] }]
 *
 * Paths start at the list's folder. A failure is right only if `only` covers each new entry, as `--accept` would.
 * A pair may also have the names for `--accept`, as `accept`.
 */
import { spawnSync } from "node:child_process";
import { accessSync, constants, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { parseArgs } from "node:util";
import * as v from "valibot";
import type { SearchResult } from "../lib/cli/search/against.ts";
import { entriesOf } from "../lib/search/compare/outcome.ts";
import type { Entry } from "../lib/search/runs/entries.ts";
import { isFinished } from "../lib/search/store/failure-file.ts";
import { isAccepted } from "../lib/search/triage/stored-names.ts";

const { values, positionals: builds } = parseArgs({
  allowPositionals: true,
  options: {
    against: { type: "string" },
    pairs: { type: "string" },
    budget: { type: "string", default: "10m" },
    "until-failure": { type: "boolean" },
    runner: { type: "string", default: join(import.meta.dirname, "../dist/nomos-run") },
    seed: { type: "string", default: "1" },
  },
});

const names = v.array(v.string());
const ofEveryPair = {
  name: v.string(),
  old: v.string(),
  new: v.string(),
  seeds: v.optional(v.pipe(v.array(v.union([v.string(), v.number()])), v.nonEmpty()), [values.seed]),
  accept: v.optional(names, []),
};
const PairSchema = v.variant("expect", [
  v.strictObject({ ...ofEveryPair, expect: v.literal("passed") }),
  v.strictObject({ ...ofEveryPair, expect: v.literal("failed"), only: names }),
]);
type Pair = v.InferOutput<typeof PairSchema>;

/** Runs one search in a folder of its own. The result is null if the command gave none. */
function explore(build: string, seed: string, more: readonly string[]) {
  const cwd = mkdtempSync(join(tmpdir(), "verdicts-"));
  const flags = [
    ...["--node-bin", resolve(build), "--budget", values.budget, "--seed", seed, "--json", ...more],
    ...(values["until-failure"] ? ["--until-failure"] : []),
  ];
  const began = performance.now();
  const { stdout, stderr } = spawnSync(resolve(values.runner), ["explore", ...flags], {
    cwd,
    encoding: "utf8",
    maxBuffer: 2 ** 28,
  });
  writeFileSync(join(cwd, "search.log"), stderr);
  writeFileSync(join(cwd, "result.json"), stdout);
  const result: SearchResult | null = stdout.startsWith("{") ? JSON.parse(stdout) : null;
  return { cwd, result, stderr, seconds: (performance.now() - began) / 1_000 };
}

/** Returns why a comparison's result isn't the expected one, or null if it is. */
function whyWrong(pair: Pair, result: SearchResult | null): string | null {
  if (!result?.comparison) return "no result; see search.log";
  if (result.verdict !== pair.expect) return result.why;
  const allowed = pair.expect === "failed" ? pair.only : [];
  const others = entriesOf(result.comparison).new.filter(({ name }) => !isAccepted(name, allowed));
  return others.length > 0 ? `it also names ${others.map(({ name }) => name).join(", ")}` : null;
}

function comparePairs(file: string): void {
  const read = v.safeParse(v.pipe(v.array(PairSchema), v.nonEmpty()), JSON.parse(readFileSync(file, "utf8")));
  if (!read.success) throw new Error(`${file} is no list of pairs:\n${v.summarize(read.issues)}`);
  const placed = (path: string) => resolve(dirname(file), path);
  // Check the paths now, so that a typo doesn't show up only after hours.
  for (const pair of read.output) for (const path of [pair.old, pair.new]) accessSync(placed(path), constants.X_OK);
  const row = (...cells: unknown[]) =>
    console.log(`| ${cells.map((cell) => String(cell).replaceAll("|", "\\|")).join(" | ")} |`);
  row("Pair", "Seed", "Expected", "Verdict", "Right", "Trials", "Seconds", "Result", "Folder");
  console.log("|---|--:|---|---|---|--:|--:|---|---|");
  const all = read.output.flatMap((pair) => pair.seeds.map((seed) => ({ pair, seed: String(seed) })));
  let right = 0;
  for (const { pair, seed } of all) {
    const flags = ["--against", placed(pair.old), ...pair.accept.flatMap((name) => ["--accept", name])];
    const { cwd, result, seconds } = explore(placed(pair.new), seed, flags);
    const wrong = whyWrong(pair, result);
    if (wrong === null) right++;
    const { verdict = "error", trials = 0, why = "" } = result ?? {};
    row(pair.name, seed, pair.expect, verdict, wrong ? "no" : "yes", trials, Math.round(seconds), wrong ?? why, cwd);
  }
  console.log(`\n${right} of ${all.length} verdicts are right.`);
  if (right < all.length) process.exitCode = 1;
}

const print = (seconds: number | undefined, text: string) =>
  console.log(`${(seconds === undefined ? "never" : `${Math.round(seconds)} s`).padStart(9)}  ${text}`);

function time(build: string): void {
  const flags = values.against ? ["--against", resolve(values.against)] : [];
  const { cwd, result, stderr, seconds } = explore(build, values.seed, flags);
  console.log(`${basename(build)}, in ${cwd}`);
  if (!result) throw new Error(`the search gave no result: ${stderr}`);
  const lines = readFileSync(join(cwd, "nomos-findings/runs.ndjson"), "utf8").split("\n").filter(Boolean);
  const runs = lines.map((line): Entry => JSON.parse(line)).filter((entry) => entry.type === "run");
  const tried = Object.keys(result.themes).flatMap(
    (theme) => runs.find(({ purpose, themes }) => purpose === "trial" && themes.includes(theme))?.atSeconds ?? [],
  );
  print(
    Math.max(0, ...tried),
    `${tried.length} of ${Object.keys(result.themes).length} themes tried; ${result.trials} trials in all`,
  );
  for (const { bug, title, seconds: foundAt, shrunk } of result.failures) {
    const rated = runs.findLast(({ purpose, bugs }) => purpose === "rate" && bugs.includes(bug));
    const rate = shrunk ? `${shrunk.rate.failed} of ${shrunk.rate.runs} runs fail` : "no rate";
    print(
      isFinished(shrunk) ? rated?.atSeconds : undefined,
      `finished: ${title} (found at ${Math.round(foundAt)} s; ${rate})`,
    );
  }
  for (const { state, name } of result.comparison?.entries ?? []) console.log(`${" ".repeat(11)}${state}: ${name}`);
  print(seconds, `${result.verdict}: ${result.why}`);
}

accessSync(values.runner, constants.X_OK);
if (values.pairs === undefined ? builds.length === 0 : builds.length > 0 || values.against !== undefined)
  throw new Error("name either builds of the node, or a list with --pairs");
if (values.pairs !== undefined) comparePairs(values.pairs);
for (const build of builds) time(build);

import { readdirSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import { CodedError, systemCode } from "../../core/errors.ts";
import { valueError } from "../../core/refusals.ts";
import { listRuns } from "../../host/processes/runs.ts";
import { quoteWord } from "../../host/programs/command-words.ts";
import { documentIn, firstLineIn } from "../../host/run-folder/regular-file.ts";
import type { Verdict } from "../../model/verdict.ts";
import { printableJson } from "../../report/printable.ts";
import { tableText } from "../../report/screen.ts";
import { readReport } from "../../runner/record/run-report.ts";
import { type MarkedEnd, markedEnd } from "../../scenario/suite/outcome.ts";
import { madeAt } from "../../suites/recorded/stored-runs.ts";
import { type CommandDetail, JSON_OPTION } from "../command.ts";
import { OUT_OPTION, outFolder, warnOfStrayRuns } from "../recorded/run-places.ts";

export const listCommand: CommandDetail = {
  options: [OUT_OPTION, JSON_OPTION],
  examples: [
    ["list", "show the verdict, scenario and seed of each run"],
    ["list --json", "the same as JSON"],
  ],
  async run(args, context) {
    const { output } = context;
    const root = outFolder(args, context);
    warnOfStrayRuns(root, context);
    const runs = readRuns(join(root, "runs"));
    if (args.has("json")) return output.write(`${printableJson(runs, 2)}\n`);
    if (runs.length === 0) return output.write(`there are no runs in ${root}\n`);
    const rows = runs.map(({ run, verdict, marked, name, startedAt, seed }) => [
      run,
      marked?.state ?? verdict,
      name ?? "?",
      startedAt === null ? "?" : startedAt.startsWith("1970") ? "in virtual time" : startedAt,
      seed === null ? "?" : `--seed ${quoteWord(seed)}`,
    ]);
    output.write(tableText([["RUN", "VERDICT", "SCENARIO", "STARTED", "AGAIN"], ...rows]));
  },
};

interface ListedRun {
  /** Name of the run folder. */
  readonly run: string;
  /**
   * `cut off` means that the run has neither a report nor live processes; `unreadable`, that this version can't parse
   * its report.
   */
  readonly verdict: Verdict | "running" | "cut off" | "unreadable";
  /** Set if the test is marked as expected to fail. The verdict alone then doesn't say whether the run succeeded. */
  readonly marked?: MarkedEnd | undefined;
  readonly name: string | null;
  readonly startedAt: string | null;
  readonly seed: string | null;
}

/** Reads all runs, newest first. The ids of simulated runs contain no time, so they can't give the order. */
function readRuns(folder: string): ListedRun[] {
  const alive = new Set(listRuns().map(({ runId }) => runId));
  return namesIn(folder)
    .map((run) => ({ run, at: madeAt(join(folder, run)) }))
    .sort((a, b) => b.at - a.at || (a.run < b.run ? 1 : -1))
    .map(({ run }) => ({ run, ...readRun(join(folder, run), alive.has(run)) }));
}

function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => (entry.isDirectory() ? [entry.name] : []));
  } catch (error) {
    const code = systemCode(error);
    if (code === "ENOENT") return [];
    if (code === "ENOTDIR") {
      throw valueError(`${folder} is not a folder`, "--out must name the folder that stores runs, such as .nomos-run.");
    }
    throw error;
  }
}

function readRun(folder: string, isAlive: boolean): Omit<ListedRun, "run"> {
  try {
    const report = readReport(folder);
    if (report)
      return {
        verdict: report.verdict,
        marked: markedEnd(report),
        name: report.title ?? report.name,
        startedAt: report.startedAt,
        seed: report.seed,
      };
  } catch (thrown) {
    if (!(thrown instanceof CodedError)) throw thrown;
    return { verdict: "unreadable", ...readBeginning(folder) };
  }
  return { verdict: isAlive ? "running" : "cut off", ...readBeginning(folder) };
}

const Planned = v.object({ plan: v.object({ name: v.string(), seed: v.string() }) });
const Started = v.object({ type: v.literal("run.started"), wallTime: v.nullable(v.string()), seed: v.string() });

/** For a run without a report, recovers the name, start time and seed from its plan and first event. */
function readBeginning(folder: string): Pick<ListedRun, "name" | "startedAt" | "seed"> {
  const planned = documentIn(join(folder, "plan.lock.json"), Planned)?.plan;
  const started = firstLineIn(join(folder, "events.ndjson"), Started);
  return {
    name: planned?.name ?? null,
    // Simulated runs have no wall time, so use the Unix epoch, as their reports do.
    startedAt: started ? (started.wallTime ?? new Date(0).toISOString()) : null,
    seed: planned?.seed ?? started?.seed ?? null,
  };
}

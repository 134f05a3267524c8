import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { invalidFlag, valueError } from "../../core/refusals.ts";
import { nearestOrAll } from "../../plan/nearest.ts";
import type { Tolerances } from "../../report/comparison.ts";
import type { KeyMetric } from "../../report/metrics.ts";
import { readReport } from "../../runner/record/run-report.ts";
import type { Baseline } from "../../suites/baseline.ts";
import { baselineOf, type Side, type StoredSample, samplesOf } from "../../suites/baseline.ts";
import { earlierRepeats } from "../../suites/job-record.ts";
import { madeAt, storedIn } from "../../suites/recorded/stored-runs.ts";
import type { Arguments } from "../arguments.ts";
import type { CliContext } from "../context.ts";
import { notes } from "../notes.ts";
import { findRunFolder, outFolder } from "../recorded/run-places.ts";

const METRICS: readonly KeyMetric["id"][] = ["blocks", "throughput", "p50", "p95", "p99", "recovery", "steps"];

/** The tolerance of `--baseline` without `--tolerance`, in per cent. */
const DEFAULT_TOLERANCE = 10;

/** Reads `--tolerance 10%` and `--tolerance p99=30%`; undefined if there is none. @throws CodedError NR-CLI-VALUE */
export function readTolerances(args: Arguments): Tolerances | undefined {
  const given = args.values("tolerance").map((written) => {
    const [, name, percent] = /^(?:([^=]+)=)?(\d+(?:\.\d+)?) ?%?$/.exec(written) ?? [];
    if (percent === undefined) {
      throw invalidFlag("--tolerance", written, "Write a percentage, for all figures or for one: 10%, or p99=30%.");
    }
    const id = METRICS.find((each) => each === name);
    if (name !== undefined && !id) throw valueError(`--tolerance has no figure ${name}`, nearestOrAll(name, METRICS));
    return { id, percent: Number(percent) };
  });
  if (given.length === 0) return undefined;
  const general = given.findLast(({ id }) => id === undefined);
  const own = given.flatMap(({ id, percent }) => (id ? [[id, percent] as const] : []));
  return { ...(general && { others: general.percent }), ...Object.fromEntries(own) };
}

/**
 * Finds the run, or the folder of runs, that an argument names.
 * @throws CodedError NR-CLI-RUN-UNKNOWN
 */
export async function findSide(written: string, args: Arguments, context: CliContext): Promise<Side> {
  const path = resolve(context.folder, written);
  const isId = written === "" || written === "latest" || existsSync(join(outFolder(args, context), "runs", written));
  const runs = isId && !/[./]/.test(written) ? [] : storedIn(path).runs.filter((run) => run !== path);
  if (runs.length === 0) return { folders: [await findRunFolder(written, args, context)], isRun: true };
  // Leave out the attempts that `--retries` has repeated, as the command that made them did.
  const outs = new Set(runs.map((run) => dirname(dirname(run))));
  const repeated = new Set([...outs].flatMap((out) => earlierRepeats(out).map((run) => join(out, "runs", run))));
  const counted = runs.filter((run) => !repeated.has(run) || readReport(run)?.verdict !== "inconclusive");
  return { folders: counted.toSorted((a, b) => madeAt(a) - madeAt(b)), isRun: false };
}

/** Reads the baseline before any run starts, so `latest` is the run before this command. @throws CodedError */
export async function readBaseline(args: Arguments, context: CliContext): Promise<Baseline> {
  const tolerances = readTolerances(args) ?? { others: DEFAULT_TOLERANCE };
  const samples: StoredSample[] = [];
  for (const written of args.values("baseline")) {
    const found = samplesOf(await findSide(written, args, context), notes.warn);
    if (found.length === 0) {
      throw valueError(
        `--baseline ${written} has no run that was judged`,
        "Name a run that passed, or a folder of them.",
      );
    }
    samples.push(...found);
  }
  const flags = args.values("tolerance").map((one) => `--tolerance=${one}`);
  return baselineOf(samples, tolerances, flags, notes.warn);
}

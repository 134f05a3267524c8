import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { valueError } from "../core/refusals.ts";
import { few } from "../expectations/diagnosis/words.ts";
import { readEventsSoFar } from "../host/run-folder/event-file.ts";
import { counted } from "../model/evidence/text.ts";
import { withProofs } from "../plan/proofs.ts";
import type { Ended } from "../report/command-result.ts";
import { type Comparison, compareRuns, judgeComparisons, type Sample, type Tolerances } from "../report/comparison.ts";
import { asPolled, keyMetrics, stepsTime } from "../report/metrics.ts";
import { printable } from "../report/printable.ts";
import { readReport } from "../runner/record/run-report.ts";
import { hasLastingName } from "../scenario/suite/identity.ts";
import { readRunDocuments } from "./recorded/recorded-run.ts";

/** One side of a comparison: a run, or all runs in a folder. */
export interface Side {
  /** The run folders, oldest first. */
  readonly folders: readonly string[];
  /** True if the user named a single run rather than a folder of runs. */
  readonly isRun: boolean;
}

type Warn = (text: string) => void;

export interface StoredSample extends Sample {
  readonly folder: string;
}

/**
 * Reads the key metrics of runs. Leaves out runs that broke off, because their metrics cover only a part of the plan.
 * @throws CodedError NR-EVIDENCE-*, NR-PLAN-LOCK-*
 */
export function samplesOf({ folders, isRun }: Side, warn: Warn): StoredSample[] {
  const left: string[] = [];
  const leave = (folder: string): StoredSample[] => {
    left.push(basename(folder));
    return [];
  };
  const samples = folders.flatMap((folder): StoredSample[] => {
    if (!isRun && readReport(folder) === null) return leave(folder);
    const { lock, report } = readRunDocuments(folder);
    const { runId, verdict } = report;
    if (verdict === "error" || verdict === "interrupted") return leave(folder);
    const { scenario, scenarioDigest: digest } = lock.environment;
    const [, file = scenario, name = "default"] = /^(.*\.(?:[cm]?[jt]s|feature))#([^/]+)$/s.exec(scenario ?? "") ?? [];
    const test = file === undefined ? undefined : { file, name, title: report.title ?? lock.plan.name, digest };
    // A committed baseline may omit the large event file. It then has fewer metrics.
    const stream = join(folder, "events.ndjson");
    const { events, ended } = existsSync(stream) ? readEventsSoFar(stream) : { events: [], ended: report.events };
    if (!ended) return leave(folder);
    // Compare runs by the kind of proofs that they actually used, not by the kind that their plan asked for.
    const plan = withProofs(lock.plan, report.nodeProgram?.proofs);
    const figures = [...keyMetrics(report, events, plan), ...stepsTime(report)];
    const polled = events.some(({ type }) => type === "block.applied") ? asPolled(figures, events) : null;
    return [{ folder, runId, verdict, test, plan, figures, ...(events.length > 0 && { polled }) }];
  });
  if (left.length > 0 && !isRun) {
    warn(printable(`the comparison leaves out ${counted(left.length, "run")} without a complete record: ${few(left)}`));
  }
  warnOfTwins(samples, warn);
  return samples;
}

/** Warns about tests that have the same title and network, because only their positions in a list tell them apart. */
function warnOfTwins(samples: readonly Sample[], warn: Warn): void {
  const keyOf = ({ plan, test }: Sample) =>
    JSON.stringify([{ ...plan, name: "", seed: "" }, test?.title, test?.digest]);
  for (const runs of Map.groupBy(samples, keyOf).values()) {
    const tests = new Set(
      runs.flatMap(({ test }) => (test && !hasLastingName(test) ? `${basename(test.file)}#${test.name}` : [])),
    );
    if (tests.size < 2) continue;
    const fact = `${few([...tests].sort())} have the same title, so they are matched with the baseline by position`;
    warn(printable(`${fact}, which can hide a regression; give each its own title`));
  }
}

/** The earlier runs that a command compares its new runs with. */
export interface Baseline {
  /** The seed of the baseline's runs, if they all have the same seed. */
  readonly seed: string | undefined;
  /**
   * Checks that the baseline has a run of at least one of these scenarios.
   * @param isShared true if other shards make some of the runs of these scenarios
   * @throws CodedError NR-CLI-VALUE if the baseline has none of them
   */
  check(names: readonly string[], isShared: boolean): void;
  /** Compares the runs of the command. Returns nothing if the baseline has none of them. */
  compare(runs: readonly Pick<Ended, "folder" | "name" | "verdict">[]): readonly Comparison[];
  /** Returns the runs that cause these comparisons not to pass. */
  fallenShort<Run extends { readonly folder: string }>(runs: readonly Run[], comparisons: readonly Comparison[]): Run[];
  /** Returns the `--baseline` and tolerance flags for a scenario; undefined if the baseline has no run of it. */
  flagsFor(name: string, title?: string): readonly string[] | undefined;
}

/**
 * Creates a baseline from stored runs.
 * @param toleranceFlags the flags that give these tolerances to a later command
 */
export function baselineOf(
  samples: readonly StoredSample[],
  tolerances: Tolerances,
  toleranceFlags: readonly string[],
  warn: Warn,
): Baseline {
  const seeds = new Set(samples.map(({ plan }) => plan.seed));
  const known = new Set(samples.map(({ plan }) => plan.name));
  let elsewhere = new Set<string>();
  return {
    seed: seeds.size === 1 ? [...seeds][0] : undefined,
    check(names, isShared) {
      if (isShared) elsewhere = new Set(names);
      if (names.some((name) => known.has(name))) return;
      const message = `the baseline has runs of ${[...known].join(", ")}, but none of ${[...new Set(names)].join(", ")}`;
      throw valueError(
        printable(message),
        "Give --baseline runs of the same scenario. To compare any two runs, use nomos-run diff.",
      );
    },
    compare(ended) {
      // A simulation has a verdict even if a full disk has cut its folder short.
      const isWhole = ({ folder }: Pick<Ended, "folder">) =>
        ["events.ndjson", "plan.lock.json"].every((name) => existsSync(join(folder, name)));
      const runs = samplesOf({ folders: ended.filter(isWhole).map(({ folder }) => folder), isRun: false }, warn);
      const read = new Set(runs.map(({ folder }) => folder));
      const unread = ended
        .filter(({ folder, verdict }) => !read.has(folder) && verdict !== "error" && verdict !== "interrupted")
        .map(({ name }) => unreadRun(name));
      // Only warn if the baseline has none of these scenarios, because a shard may get only scenarios that were added
      // later.
      if (!runs.some(({ plan }) => known.has(plan.name))) {
        if (runs.length > 0) warn("the baseline has none of these scenarios, so nothing was compared");
        return unread;
      }
      // Don't report a scenario as missing if another shard runs it.
      const shared = new Set(samples.filter(({ plan }) => elsewhere.has(plan.name)).map(({ runId }) => runId));
      const compared = compareRuns(samples, runs, tolerances).filter(
        ({ runs: { before, after } }) => after.length > 0 || !before.some((runId) => shared.has(runId)),
      );
      return [...compared, ...unread];
    },
    fallenShort(runs, comparisons) {
      const { verdict } = judgeComparisons(comparisons);
      const short =
        verdict === "passed" ? [] : comparisons.filter((one) => judgeComparisons([one]).verdict === verdict);
      const ids = new Set(short.flatMap((one) => one.runs.after));
      return ids.size === 0 ? [] : runs.filter(({ folder }) => ids.has(readReport(folder)?.runId ?? ""));
    },
    flagsFor(name, title = name) {
      // Name each run folder, because `latest` or a folder of runs may later include the run that regressed.
      const own = samples
        .filter(({ plan, test }) => plan.name === name || test?.title === title)
        .map(({ folder }) => `--baseline=${folder}`);
      return own.length === 0 ? undefined : [...own, ...toleranceFlags];
    },
  };
}

function unreadRun(title: string): Comparison {
  return {
    title,
    runs: { before: [], after: [] },
    plan: [],
    failed: { before: 0, after: 0 },
    changes: [],
    isUnread: true,
  };
}

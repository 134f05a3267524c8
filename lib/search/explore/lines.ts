/** Collects line coverage from the trials of a search, if the nodes were built with instrumentation. */

import { existsSync, renameSync, rmSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { attempt } from "../../host/files/attempt.ts";
import { type Lcov, sumOf } from "../../host/line-counts/lcov.ts";
import { LineCounts } from "../../host/line-counts/line-counts.ts";
import {
  LINES_NAME,
  type LinesReport,
  lcovIn,
  removeEarlierLines,
  storeLines,
} from "../../host/line-counts/lines-report.ts";
import type { ToolPlace } from "../../host/line-counts/llvm-tools.ts";
import { COUNTS_FOLDER } from "../../host/line-counts/run-counts.ts";
import type { Shard } from "../../suites/shard.ts";
import type { Trial } from "../trial.ts";

/** Moves the line counts out of a run's folder, which may be removed before they are read. Returns their new path. */
export function setCountsAside(runFolder: string, scratch: string): string | undefined {
  const [from, to] = [join(runFolder, COUNTS_FOLDER), join(scratch, `counts-${basename(runFolder)}`)];
  return existsSync(from) && attempt(() => renameSync(from, to)) !== null ? to : undefined;
}

/** A search writes its counts this often, so that it loses few of them if it is killed. In seconds. */
const STORE_EVERY = 600;

interface Teller {
  readonly seconds: number;
  status: () => string;
  note(text: string): void;
  shown(path: string): string;
}

interface Places {
  /** The name of the scenario. */
  readonly name: string;
  readonly saved: string;
  readonly out: string;
  readonly shard: Shard | undefined;
}

export class SearchLines {
  readonly counts: LineCounts;
  /** The coverage report. Undefined before `finish`, or if no node is instrumented. */
  report: LinesReport | undefined;
  /** False after `finish`. The runs that shrink a finding add no coverage, because they repeat parts of a trial. */
  isCounting = true;
  readonly #session: Teller;
  readonly #places: Places;
  readonly #tools: ToolPlace;
  #storing: Promise<unknown> = Promise.resolve();
  #storedAt = 0;

  constructor(session: Teller, places: Places, tools: ToolPlace) {
    this.#session = session;
    this.#places = places;
    this.#tools = tools;
    this.counts = new LineCounts((problem) => session.note(`warning: ${problem}`));
  }

  /** Adds the counts of a run, and removes their folder. Returns the trial with a signal for each counter that rose. */
  take(trial: Trial, folder: string): Trial {
    const raised = this.counts.add(folder);
    attempt(() => rmSync(folder, { recursive: true, force: true }));
    if (this.#session.seconds - this.#storedAt >= STORE_EVERY) {
      this.#storedAt = this.#session.seconds;
      // Ignore errors here, because the final write at the end of the search reports them.
      this.#storing = this.#storing.then(() => this.#store()).catch(() => undefined);
    }
    return trial.signals ? { ...trial, signals: [...trial.signals, ...raised] } : trial;
  }

  /** Writes the lcov file for the last time, and makes the report. */
  async finish(): Promise<void> {
    this.isCounting = false;
    if (this.counts.isEmpty) return;
    this.#session.status = () => "looking for the lines that never ran";
    await this.#storing;
    const { builds, problems } = await this.#store();
    this.report = { builds: builds.map((one) => ({ ...one, file: this.#session.shown(one.file) })), problems };
  }

  /** A shard puts its file beside its result. Other searches add to the file in the folder of findings. */
  #store(): Promise<LinesReport> {
    const { name, saved, out, shard } = this.#places;
    const stem = shard ? join(out, `${LINES_NAME}-${name}-${shard.index}-of-${shard.count}`) : join(saved, LINES_NAME);
    return this.counts.store(stem, !shard, this.#tools);
  }
}

/** The line coverage in a shard's stored result. */
interface ShardLines {
  /** The path of the shard's result file. */
  readonly path: string;
  readonly lines?: { readonly builds: readonly { file: string }[]; readonly problems: readonly string[] } | undefined;
}

/** Adds up the lcov files beside the results of shards, and writes the sum into a folder. */
export function joinLines(shards: readonly ShardLines[], folder: string): LinesReport {
  const sums = new Map<string, Lcov>();
  const problems = new Set(shards.flatMap(({ lines }) => lines?.problems ?? []));
  for (const { path, lines } of shards) {
    for (const file of lines?.builds.map((one) => join(dirname(path), basename(one.file))) ?? []) {
      const lcov = lcovIn(file);
      if (lcov) sums.set(lcov.build, sumOf(lcov, sums.get(lcov.build) ?? null));
      else problems.add(`the line counts of a shard are missing: ${file} can't be read`);
    }
  }
  if (sums.size + problems.size > 0) removeEarlierLines(join(folder, LINES_NAME), sums.size);
  const stored = storeLines([...sums.values()], join(folder, LINES_NAME));
  return { builds: stored.builds, problems: [...problems, ...stored.problems] };
}

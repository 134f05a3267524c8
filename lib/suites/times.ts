/** The record of how long runs took. It orders the runs of `--jobs auto`, and balances shards. */

import { globSync, realpathSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import * as v from "valibot";
import { errorText } from "../core/errors.ts";
import { invalidFlag } from "../core/refusals.ts";
import type { Hide } from "../core/secrets.ts";
import { writeFileAtomicallySync } from "../host/files/atomic-files.ts";
import { attempt, jsonOrNull } from "../host/files/attempt.ts";
import { withFileLock } from "../host/files/file-lock.ts";
import { type Proof, replaceable } from "../host/files/own-files.ts";
import { readText } from "../host/files/text-file.ts";
import { documentIn } from "../host/run-folder/regular-file.ts";
import type { Plan } from "../model/plan.ts";
import { hasSteps } from "../model/steps.ts";
import { wantsDevProofs } from "../plan/proofs.ts";
import { labelled } from "../report/command-result.ts";
import { printable } from "../report/printable.ts";
import type { PreparedRun } from "./prepared-run.ts";

const FILE = "times.json";

const entry = v.object({
  /**
   * How the test was run. Times are kept per setup, because a test takes seconds in the simulation but minutes on real
   * nodes.
   */
  setup: v.string(),
  title: v.string(),
  ms: v.pipe(v.number(), v.minValue(0), v.maxValue(Number.MAX_SAFE_INTEGER)),
  endedAt: v.pipe(v.string(), v.isoTimestamp()),
});
const schema = v.strictObject({ v: v.literal(1), times: v.array(entry) });
const isRecord: Proof = (text) => v.is(schema, jsonOrNull(text));
type Entry = v.InferOutput<typeof entry>;

/** The record forgets the oldest entries beyond this number, such as those of renamed tests. */
const MOST_ENTRIES = 10_000;

/** A feature test on real nodes takes about this long, plus this long again for each node. */
const STEPS_MS = 30_000;

export interface Times {
  /** The real paths of the records that `--times` named. */
  readonly given: readonly string[];
  /** Returns the time of the newest run of this test, with any seed. */
  msOf(run: PreparedRun): number | undefined;
}

function nameOf({ resolved: { plan }, fields = [] }: PreparedRun, hide: Hide): Pick<Entry, "setup" | "title"> {
  const varied = fields.filter(([name]) => name !== "seed");
  return {
    setup: `${plan.deployer} ${plan.nodeKind} ${plan.profile}${plan.clock ? " fast-clock" : ""}${wantsDevProofs(plan) ? " dev-proofs" : ""}`,
    title: hide(labelled(plan.name, varied)),
  };
}

const keyOf = ({ setup, title }: Pick<Entry, "setup" | "title">) => `${setup}\n${title}`;

/** Returns the newest entry of each test, whatever the order of the records. */
function newest(entries: readonly Entry[]): ReadonlyMap<string, Entry> {
  const byAge = entries.toSorted((a, b) => Date.parse(a.endedAt) - Date.parse(b.endedAt) || a.ms - b.ms);
  return new Map(byAge.map((one) => [keyOf(one), one]));
}

function timesOf(entries: readonly Entry[], given: readonly string[], hide: Hide): Times {
  const known = newest(entries);
  return { given, msOf: (run) => known.get(keyOf(nameOf(run, hide)))?.ms };
}

const entriesIn = (out: string) => documentIn(join(out, FILE), schema)?.times ?? [];

/** Returns the times of earlier commands that stored their runs in this folder. */
export function ownTimes(out: string, hide: Hide): Times {
  return timesOf(entriesIn(out), [], hide);
}

/** Reads the records that `--times` names. @throws CodedError NR-CLI-VALUE, NR-HOST-ENCODING */
export function givenTimes(places: readonly string[], folder: string, warn: (text: string) => void, hide: Hide): Times {
  const records = places.flatMap((written) => {
    const refuse = (why: string) =>
      invalidFlag("--times", written, `${why} Name a ${FILE}, or a folder that has some.`);
    const place = resolve(folder, written);
    const found = attempt(() => statSync(place));
    if (!found) throw refuse("It doesn't exist.");
    const paths = found.isDirectory()
      ? globSync([FILE, `*/${FILE}`, `*/*/${FILE}`], { cwd: place }).map((path) => join(place, path))
      : [place];
    if (paths.length === 0) warn(printable(`--times ${written} has no ${FILE}, so no time is known`));
    return paths.map((path) => {
      const text = attempt(() => (statSync(path).isFile() ? readText(path) : null));
      const record = v.safeParse(schema, jsonOrNull(text ?? ""));
      if (!record.success) throw refuse(`${path} is not a record of times.`);
      return { path: realpathSync(path), entries: record.output.times };
    });
  });
  return timesOf(
    records.flatMap(({ entries }) => entries),
    records.map(({ path }) => path),
    hide,
  );
}

/**
 * Sorts runs so that no long one begins last. A run without a known time counts with a guess.
 */
export function longestFirst(runs: readonly PreparedRun[], times: Times): readonly PreparedRun[] {
  const timed = runs.map((run) => ({ run, ms: times.msOf(run) ?? guessedMs(run.resolved.plan) }));
  return timed.toSorted((a, b) => b.ms - a.ms).map(({ run }) => run);
}

/**
 * Guesses a run's length. For a plan with steps it uses the number of nodes, because such a plan's duration is only a
 * generous timeout.
 */
function guessedMs(plan: Plan): number {
  return hasSteps(plan) ? Math.min(plan.durationMs, STEPS_MS * (1 + plan.topology.nodes.length)) : plan.durationMs;
}

/** Collects the times of a command's runs. */
export class TimeRecord {
  readonly #entries = new Map<string, Entry>();
  readonly #hide: Hide;

  constructor(hide: Hide) {
    this.#hide = hide;
  }

  add(run: PreparedRun, begunAt: number, endedAt: number): void {
    const name = nameOf(run, this.#hide);
    const ms = Math.max(0, Math.round(endedAt - begunAt));
    this.#entries.set(keyOf(name), { ...name, ms, endedAt: new Date(endedAt).toISOString() });
  }

  /**
   * Adds the run times to the record in `out`. They are only an optimisation, so a failed write is just a warning.
   * @param given records that must stay as they are, because the next shard reads them too
   */
  save(out: string, warn: (text: string) => void, given: readonly string[] = []): void {
    const path = join(out, FILE);
    if (this.#entries.size === 0 || given.includes(attempt(() => realpathSync(path)) ?? path)) return;
    try {
      withFileLock(path, () => {
        const older = entriesIn(out).filter((one) => !this.#entries.has(keyOf(one)));
        const times = [...older, ...this.#entries.values()].slice(-MOST_ENTRIES);
        writeFileAtomicallySync(replaceable(path, isRecord), `${JSON.stringify({ v: 1, times }, null, 2)}\n`);
      });
    } catch (thrown) {
      warn(printable(`the times of these runs aren't recorded: ${errorText(thrown)}`));
    }
  }
}

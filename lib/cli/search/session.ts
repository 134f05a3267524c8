import { availableParallelism } from "node:os";
import { relative } from "node:path";
import { formatDuration, parseDuration } from "../../core/duration.ts";
import { CodedError } from "../../core/errors.ts";
import { invalidFlag } from "../../core/refusals.ts";
import { pause } from "../../core/wait.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import type { Plan } from "../../model/plan.ts";
import { withClock } from "../../plan/clock.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import { printable } from "../../report/printable.ts";
import { every } from "../../report/screen.ts";
import { type ListStatus, livePanel } from "../../report/suite/list-panel.ts";
import type { SearchSession } from "../../search/explore/context.ts";
import { localLauncher, type WorkerLauncher } from "../../search/workers/launcher.ts";
import type { SearchClock, Setting } from "../../search/workers/protocol.ts";
import { Workers } from "../../search/workers/workers.ts";
import { Capacity, demandOf } from "../../suites/capacity.ts";
import type { Arguments } from "../arguments.ts";
import { isCi } from "../ci.ts";
import type { OptionSpec } from "../command.ts";
import type { CliContext } from "../context.ts";
import { type Interrupts, listenForInterrupts } from "../interrupts.ts";
import { notesTo } from "../notes.ts";
import { hideOwnSecrets, ownSecrets } from "../own-secrets.ts";
import { outFolder } from "../recorded/run-places.ts";
import { commandLine } from "../running/again.ts";
import { readJobCount } from "../running/batch.ts";
import { realTimeNote } from "./clock.ts";

/** A progress line is logged after this long without output. */
const QUIET_MS = 60_000;

/** The workers, the signals and the progress of one command. */
export class Session implements SearchSession, AsyncDisposable {
  readonly context: CliContext;
  readonly workers: Workers;
  readonly admit: SearchSession["admit"];
  readonly interrupts: Interrupts;
  readonly hide = hideOwnSecrets;
  status: () => string = () => "starting";
  /** Returns the lines that a terminal shows above the status. */
  panel: () => Omit<ListStatus, "counts"> = () => ({ running: [] });
  readonly #begunAt = systemClock.now();
  #printedAt = this.#begunAt;
  readonly #closed = new AbortController();
  /**
   * Keeps the controllers of time limits alive. `AbortSignal.any` holds its sources weakly, so it could miss their
   * abort.
   */
  readonly #limits: AbortController[] = [];
  readonly #warned = new Set<string>();
  readonly #isLive: boolean;
  readonly isInJob: boolean;
  readonly #stopProgress: () => void;

  constructor(setting: Setting, args: Arguments, context: CliContext, pace?: Pace) {
    this.context = context;
    this.#isLive = context.errors.isTerminal && !isCi(context.env);
    this.interrupts = listenForInterrupts(context, (signal) =>
      this.note(`${signal}: ending the runs; what was found so far is kept`),
    );
    this.workers = new Workers(
      setting,
      outFolder(args, context),
      this.interrupts.second,
      pace?.launcher ?? localLauncher(context.folder, context.env),
    );
    this.admit = pace?.admit;
    this.workers.onLost = (why) => this.note(`a run is made again, because ${why}`);
    this.workers.onRealTime = (refusal) => this.note(realTimeNote(refusal));
    this.isInJob = pace?.launcher !== undefined;
    this.#stopProgress = this.#isLive
      ? livePanel(context.errors, systemClock, () => ({ ...this.panel(), counts: this.#timed(this.status()) })).close
      : every(systemClock, 2_000, () => {
          if (systemClock.now() - this.#printedAt >= QUIET_MS) this.log(this.status());
        });
  }

  get interrupted(): AbortSignal {
    return this.interrupts.first;
  }

  get folder(): string {
    return this.context.folder;
  }

  commandLine(words: readonly string[]): string {
    return commandLine(words, this.context.env);
  }

  reveal(stored: WrittenDocument): WrittenDocument | null {
    try {
      return ownSecrets().reveal(stored, "a trial of an earlier search");
    } catch (thrown) {
      if (!(thrown instanceof CodedError)) throw thrown;
      if (!this.#warned.has(thrown.message)) this.note(`warning: ${thrown.message}, so it isn't repeated`);
      this.#warned.add(thrown.message);
      return null;
    }
  }

  get seconds(): number {
    return Math.round((systemClock.now() - this.#begunAt) / 100) / 10;
  }

  within(ms: number): AbortSignal {
    const over = new AbortController();
    this.#limits.push(over);
    if (Number.isFinite(ms)) void pause(systemClock, ms, this.#closed.signal).then(() => over.abort());
    return AbortSignal.any([over.signal, this.interrupts.first, this.#closed.signal]);
  }

  note(text: string): void {
    notesTo(this.context.errors).info(printable(text));
  }

  log(text: string): void {
    if (this.#isLive) return;
    this.#printedAt = systemClock.now();
    this.context.errors.write(`${this.#timed(text)}\n`);
  }

  #timed(text: string): string {
    return printable(`${formatDuration(1_000 * Math.ceil(this.seconds))}  ${text}`);
  }

  /** Stops the progress display, and prints the command's result. */
  finish(text: string): void {
    this.#stopProgress();
    this.context.output.write(text);
  }

  shown(path: string): string {
    const near = relative(this.context.folder, path);
    // A Job works in a copy of the user's folders, so only a relative path is valid both there and for the user.
    if (this.isInJob) return near.replace(/^-/, "./-");
    return near.startsWith("..") || near.startsWith("-") ? path : near;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#closed.signal.aborted) return;
    this.finish("");
    this.#closed.abort();
    await this.workers[Symbol.asyncDispose]();
    this.interrupts.release();
  }
}

export const JOBS_OPTION: OptionSpec = {
  flags: "--jobs <n|auto>",
  summary: "Make n runs at a time; by default as many as the measured CPU and memory allow",
};

/** How many runs a search makes at a time. */
export interface Pace {
  readonly jobs: number;
  /** Set if the number of runs is only an upper limit. Each run then waits until the machine has capacity. */
  readonly admit?: SearchSession["admit"];
  /** Set in the Job of `--in-cluster`, whose workers are in other pods. */
  readonly launcher?: WorkerLauncher;
}

/**
 * Returns how many runs to make at a time. A simulation uses a whole CPU. Nodes in real time mostly wait for the next
 * slot, so several networks can share a CPU.
 */
export function readPace(args: Arguments, plan: Plan, proofMs?: number, clock: SearchClock = "real"): Pace {
  const asked = readJobCount(args) ?? "auto";
  const demand = demandOf(withClock(plan, clock === "real" ? "real" : "fast"), proofMs);
  if (clock !== "real") return { jobs: asked === "auto" ? new Capacity().most(demand) : Math.min(asked, MOST_JOBS) };
  if (!demand.isRealTime) return { jobs: Math.min(availableParallelism(), asked === "auto" ? Infinity : asked) };
  if (asked !== "auto") return { jobs: Math.min(asked, MOST_JOBS) };
  const capacity = new Capacity();
  return { jobs: capacity.most(demand), admit: (signal) => capacity.admit(demand, signal) };
}

/** The limit on parallel runs. A larger number is probably a typo, and would stall the machine. */
const MOST_JOBS = 8 * availableParallelism();

/** The longest budget, about 21 days. Node's timers can't wait for much longer. */
const LONGEST_BUDGET_MS = 500 * 3_600_000;

/** @throws CodedError NR-CLI-VALUE */
export function readBudget(args: Arguments, flag: string): number | undefined {
  const written = args.value(flag);
  if (written === undefined) return undefined;
  const ms = parseDuration(written);
  if (ms !== undefined && ms <= LONGEST_BUDGET_MS) return ms;
  throw invalidFlag(`--${flag}`, written, "Write a time of at most 500h with its unit: 90s, 10m, 2h.");
}

export function usualBudgetMs(isSimulated: boolean): number {
  return (isSimulated ? 5 : 60) * 60_000;
}

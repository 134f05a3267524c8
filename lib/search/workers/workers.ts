import { mkdirSync, renameSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { CodedError, errorText } from "../../core/errors.ts";
import { pause } from "../../core/wait.ts";
import { jsonOrNull } from "../../host/files/attempt.ts";
import { writeError } from "../../host/files/disk-errors.ts";
import { isTaken } from "../../host/files/own-files.ts";
import { makeFolderSync } from "../../host/files/paths.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { checkLatest, pointLatest } from "../../host/run-folder/latest.ts";
import type { ClockName } from "../../model/plan.ts";
import { RefusedPlan } from "../../plan/written.ts";
import { renderError } from "../../report/error-text.ts";
import { makeTrialFolder } from "../../suites/recorded/trial-folders.ts";
import type { SearchLines } from "../explore/lines.ts";
import type { Trial } from "../trial.ts";
import type { WorkerLauncher, WorkerProcess } from "./launcher.ts";
import {
  asLine,
  CANCEL,
  END,
  type Job,
  PROBE,
  REPLY_MARK,
  type Reply,
  type Request,
  type SearchProofs,
  type Setting,
} from "./protocol.ts";

/** A worker that hasn't ended its run this long after it was told to is killed. Its guardian then removes the nodes. */
const GRACE_MS = 60_000;
/**
 * A worker that uses this much CPU time after it was told to stop is killed too. A busy machine doesn't affect this
 * limit.
 */
const GRACE_CPU_SECONDS = 10;
const LOOK_MS = 500;
const KILLED = "and was killed; look for an endless loop in the scenario's code";
/** If a run's worker is lost this often, the run is probably the cause, for example because it uses too much memory. */
const MAX_LOSSES = 3;

const ENDED: Trial = { verdict: "interrupted", why: "the search has ended", failures: [] };

/** `unfetched` is a failed trial whose worker was lost before its folder had been copied. */
type Attempt = Reply & { readonly unfetched?: Trial };

/** Executes runs in worker processes. Starts a worker whenever all are busy, so callers control their number. */
export class Workers implements AsyncDisposable {
  /** The number of runs that have ended by themselves. */
  runs = 0;
  /** The names of the run folders that were kept as evidence. */
  readonly keptRuns: string[] = [];
  /** Called with the reason when a run is made again. */
  onLost: (why: string) => void = () => undefined;
  /** Called with the reason when the search gives up the fast clock. */
  onRealTime: (refusal: string) => void = () => undefined;
  /** Set if the search collects line coverage. */
  lines: SearchLines | undefined;
  #setting: Setting;
  readonly #launcher: WorkerLauncher;
  readonly #out: string;
  readonly #scratch: ReturnType<typeof makeTrialFolder>;
  readonly #all = new Set<Worker>();
  #idle: Worker[] = [];
  #turns: symbol[] = [];
  readonly #closed = new AbortController();

  /** @param forced kills all workers */
  constructor(setting: Setting, out: string, forced: AbortSignal, launcher: WorkerLauncher) {
    this.#setting = setting;
    this.#launcher = launcher;
    this.#out = out;
    checkLatest(out);
    try {
      makeFolderSync(out);
      mkdirSync(join(out, "runs"), { recursive: true });
      this.#scratch = makeTrialFolder(out);
    } catch (thrown) {
      throw writeError(out, thrown);
    }
    forced.addEventListener("abort", () => {
      for (const worker of this.#all) worker.process.kill();
    });
  }

  get clock(): ClockName {
    return (this.#setting.clock ?? "real") === "real" ? "real" : "fast";
  }

  get proofs(): SearchProofs {
    return this.#setting.proofs ?? "real";
  }

  /** A folder that is removed when the search ends. */
  get scratch(): string {
    return this.#scratch.path;
  }

  /**
   * Makes one run. Its folder is kept only if the run has a failure or an anomaly, and `keeps` returns true.
   * @throws RefusedPlan
   */
  async run(job: Job, signal: AbortSignal, keeps?: (trial: Trial) => boolean): Promise<Trial> {
    let unfetched: Trial | undefined;
    for (let losses = 1; ; losses++) {
      const reply = await this.#onSomeClock(job, signal, keeps);
      if ("refused" in reply) throw new RefusedPlan(reply.refused, reply.problems);
      const { trial, isLost } = reply;
      unfetched ??= reply.unfetched;
      if (!isLost || losses === MAX_LOSSES) {
        // Keep the failure of a lost attempt, because a run in real time may not fail again, and the budget may end
        // first.
        const counted = trial.verdict === "failed" ? trial : (unfetched ?? trial);
        if (counted.verdict !== "interrupted") this.runs++;
        return counted;
      }
      if (!signal.aborted) this.onLost(trial.why);
    }
  }

  /**
   * Makes a run, and repeats it in real time if the fast clock doesn't work. If the node's program is a script, only a
   * run can show that.
   */
  async #onSomeClock(job: Job, signal: AbortSignal, keeps?: (trial: Trial) => boolean): Promise<Attempt> {
    const mayChange = this.#setting.clock === "fast if possible";
    const reply = await this.#attempt(job, signal, keeps);
    if ("refused" in reply || reply.clockRefusal === undefined) return reply;
    if (!mayChange) {
      const mistake = renderError(new CodedError("NR-CLOCK-UNSUPPORTED", reply.clockRefusal), { debug: false });
      return { ...reply, trial: { ...reply.trial, mistake } };
    }
    if (this.clock === "fast") this.onRealTime(reply.clockRefusal);
    this.#setting = { ...this.#setting, clock: "real" };
    return await this.#attempt(job, signal, keeps);
  }

  /** Kills the workers that are stuck, but lets all other runs go on. */
  probe(): void {
    for (const worker of this.#all) worker.probe();
  }

  /** Retires the workers that have loaded a file which has changed, because a process imports each file only once. */
  forget(file: string): void {
    for (const worker of this.#all) worker.isOutdated ||= worker.files.has(file);
  }

  async #attempt(job: Job, signal: AbortSignal, keeps?: (trial: Trial) => boolean): Promise<Attempt> {
    const wanted = AbortSignal.any([signal, this.#closed.signal]);
    let worker: Worker;
    try {
      worker = await this.#inTurn(wanted);
    } catch (thrown) {
      return { trial: wanted.aborted ? ENDED : errorTrial(errorText(thrown)), isSpent: false };
    }
    if (job.type === "file") worker.files.add(job.file);
    const countsLines = this.lines?.isCounting;
    const reply = await worker.ask({ setting: this.#setting, job, out: this.#scratch.path, countsLines }, signal);
    try {
      return "trial" in reply ? await this.#withFolder(this.#withCounts(reply), worker.process, keeps) : reply;
    } finally {
      if ("isSpent" in reply && reply.isSpent) worker.end();
      else this.#idle.push(worker);
      this.#launcher.changes.notify();
    }
  }

  #withCounts(reply: Extract<Reply, { trial: Trial }>): Extract<Reply, { trial: Trial }> {
    return reply.counts && this.lines ? { ...reply, trial: this.lines.take(reply.trial, reply.counts) } : reply;
  }

  async #withFolder(
    reply: Extract<Reply, { trial: Trial }>,
    { disk }: WorkerProcess,
    keeps?: (trial: Trial) => boolean,
  ): Promise<Attempt> {
    const { trial } = reply;
    if (!trial.run?.folder) return reply;
    const temporary = trial.run.folder;
    const problem = keeps?.(trial) ? await disk?.fetch(temporary) : undefined;
    disk?.remove(temporary);
    // Ask `keeps` again, because another worker may have found the same bug while the folder was being copied.
    const folder = problem === undefined && keeps?.(trial) ? await this.#keep(temporary, trial) : null;
    if (folder === null) rmSync(temporary, { recursive: true, force: true });
    const placed = { ...trial, run: { ...trial.run, folder } };
    if (problem !== undefined) return { trial: errorTrial(problem), isSpent: true, isLost: true, unfetched: placed };
    return { ...reply, trial: placed };
  }

  async #keep(temporary: string, { verdict }: Trial): Promise<string> {
    const first = join("runs", basename(temporary));
    let place = first;
    for (let n = 2; isTaken(join(this.#out, place)); n++) place = `${first}-${n}`;
    renameSync(temporary, join(this.#out, place));
    this.keptRuns.push(basename(place));
    // Only a failed run becomes `latest`, because `shrink latest` needs a failure.
    if (verdict === "failed") await pointLatest(this.#out, basename(place));
    return join(this.#out, place);
  }

  /** Waits for a free worker, first come, first served. A cluster may have fewer workers than there are callers. */
  async #inTurn(signal: AbortSignal): Promise<Worker> {
    const { changes } = this.#launcher;
    const turn = Symbol();
    this.#turns.push(turn);
    try {
      return await changes.until(() => this.#turns[0] === turn && this.#take(), signal);
    } finally {
      this.#turns = this.#turns.filter((other) => other !== turn);
      changes.notify();
    }
  }

  #take(): Worker | null {
    for (const worker of this.#idle) if (worker.isOutdated) worker.end();
    this.#idle = this.#idle.filter((worker) => this.#all.has(worker) && !worker.isOutdated);
    // Take the most recently used worker, because its caches probably fit the caller's next run.
    const idle = this.#idle.pop();
    if (idle) return idle;
    const started = this.#launcher.start();
    if (!started) return null;
    const worker = new Worker(started);
    this.#all.add(worker);
    void worker.ended.then(() => this.#all.delete(worker));
    return worker;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed.abort();
    for (const worker of this.#all) worker.end();
    await Promise.all([...this.#all].map(({ ended }) => ended));
    this.#scratch[Symbol.dispose]();
    await this.#launcher.dismiss?.();
  }
}

function errorTrial(why: string): Trial {
  return { verdict: "error", why, failures: [] };
}

class Worker {
  readonly process: WorkerProcess;
  readonly ended: Promise<void>;
  /** The scenario files that the worker has loaded. */
  readonly files = new Set<string>();
  /** True if one of those files has changed since. */
  isOutdated = false;
  #onReply: (reply: Reply) => void = () => undefined;
  /** The reply to every request once the process has ended. */
  #last: Reply | undefined;
  #deadline = new AbortController();
  /** Set while a probe waits for its answer. */
  #probe: AbortController | undefined;
  /** Says why the process was killed. */
  #stuck: string | undefined;

  constructor(process: WorkerProcess) {
    this.process = process;
    process.onLine((line) => {
      const [, text] = line.split(REPLY_MARK);
      if (text === undefined) return;
      if (text === PROBE) return this.#endProbe();
      const reply = jsonOrNull(text) as Reply | null;
      // Kill the worker if its reply is truncated or garbled by other output, because no further reply will come.
      if (reply) this.#onReply(reply);
      else process.kill();
    });
    this.ended = process.ended.then(({ how, isLost }) => {
      this.#deadline.abort();
      this.#endProbe();
      const why = isLost ? how : (this.#stuck ?? `the process of a run ended without a verdict: ${how}`);
      this.#last = { trial: errorTrial(why), isSpent: true, isLost };
      this.#onReply(this.#last);
    });
  }

  async ask(request: Request, signal: AbortSignal): Promise<Reply> {
    if (this.#last) return this.#last;
    const cancel = () => {
      this.process.write(CANCEL);
      this.#killLater();
    };
    signal.addEventListener("abort", cancel);
    if (request.job.type === "file") this.process.disk?.send(request.job.file);
    const reply = await new Promise<Reply>((resolve) => {
      this.#onReply = resolve;
      this.process.write(asLine(request));
      if (signal.aborted) cancel();
    });
    signal.removeEventListener("abort", cancel);
    this.#deadline.abort();
    return reply;
  }

  end(): void {
    this.process.write(END);
    this.#killLater();
  }

  probe(): void {
    if (this.#probe || this.#last) return;
    this.#probe = new AbortController();
    void this.#killIfStuck(this.#probe.signal, `a run was stuck, ${KILLED}`);
    this.process.write(PROBE);
  }

  #endProbe(): void {
    this.#probe?.abort();
    this.#probe = undefined;
  }

  #killLater(): void {
    this.#deadline.abort();
    this.#deadline = new AbortController();
    if (!this.#last) void this.#killIfStuck(this.#deadline.signal, `a run didn't end when it was told to, ${KILLED}`);
  }

  async #killIfStuck(answered: AbortSignal, why: string): Promise<void> {
    const cpuSeconds = () => this.process.cpuSeconds?.() ?? 0;
    const until = systemClock.now() + GRACE_MS;
    // Most workers answer at once, so wait briefly before measuring this one's CPU time.
    await pause(systemClock, LOOK_MS, answered);
    const most = answered.aborted ? 0 : cpuSeconds() + GRACE_CPU_SECONDS;
    while (!answered.aborted && systemClock.now() < until && cpuSeconds() < most)
      await pause(systemClock, LOOK_MS, answered);
    if (answered.aborted) return;
    this.#stuck = why;
    this.process.kill();
  }
}

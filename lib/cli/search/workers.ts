import { type ChildProcessByStdio, spawn } from "node:child_process";
import { mkdirSync, renameSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";
import { errorText } from "../../core/errors.ts";
import { writeError } from "../../host/files/disk-errors.ts";
import { isTaken } from "../../host/files/own-files.ts";
import { temporaryFolder } from "../../host/files/temporary-folder.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { checkLatest, pointLatest } from "../../host/run-folder/latest.ts";
import { selfCommand } from "../../host/runtime/self.ts";
import { RefusedPlan } from "../../plan/problem.ts";
import type { Trial } from "../../search/trial.ts";
import type { World } from "../world.ts";
import { asLine, CANCEL, type Job, REPLY_MARK, type Reply, type Request, type Setting } from "./protocol.ts";

/** A worker that hasn't ended its run this long after it was told to is killed. Its guardian then removes the nodes. */
const GRACE_MS = 60_000;

/** Makes runs in worker processes. It starts one whenever all others are busy, so callers decide how many there are. */
export class Workers implements AsyncDisposable {
  /** The number of runs that have ended by themselves. */
  runs = 0;
  /** Waits until the machine has room for a run. It resolves with null if the signal aborts. */
  admit: ((signal: AbortSignal) => Promise<Disposable | null>) | undefined;
  readonly #setting: Setting;
  readonly #world: World;
  readonly #out: string;
  readonly #scratch: ReturnType<typeof temporaryFolder>;
  readonly #all = new Set<Worker>();
  readonly #idle: Worker[] = [];
  #isClosed = false;

  /** @param forced kills all workers */
  constructor(setting: Setting, out: string, forced: AbortSignal, world: World) {
    this.#setting = setting;
    this.#world = world;
    this.#out = out;
    checkLatest(out);
    try {
      mkdirSync(join(out, "runs"), { recursive: true });
      this.#scratch = temporaryFolder(".trials-", out);
    } catch (thrown) {
      throw writeError(out, thrown);
    }
    forced.addEventListener("abort", () => {
      for (const worker of this.#all) worker.kill();
    });
  }

  /**
   * Makes one run. Its folder is removed, unless it has failed and `keeps` wants it.
   * @throws RefusedPlan
   */
  async run(job: Job, signal: AbortSignal, keeps?: (trial: Trial) => boolean): Promise<Trial> {
    using _room = await this.admit?.(signal);
    if (signal.aborted || this.#isClosed) return { verdict: "interrupted", why: "the search has ended", failures: [] };
    // The worker that became idle last has the caches for its caller's next run.
    const worker = this.#idle.pop() ?? this.#start();
    const reply = await worker.ask({ setting: this.#setting, job, out: this.#scratch.path }, signal);
    if ("isSpent" in reply && reply.isSpent) worker.end();
    else this.#idle.push(worker);
    if ("refused" in reply) throw new RefusedPlan(reply.refused, reply.problems);
    const { trial } = reply;
    if (trial.verdict !== "interrupted") this.runs++;
    if (!trial.run?.folder) return trial;
    const folder = keeps?.(trial) ? await this.#keep(trial.run.folder) : null;
    if (folder === null) rmSync(trial.run.folder, { recursive: true, force: true });
    return { ...trial, run: { ...trial.run, folder } };
  }

  async #keep(temporary: string): Promise<string> {
    const first = join("runs", basename(temporary));
    let place = first;
    for (let n = 2; isTaken(join(this.#out, place)); n++) place = `${first}-${n}`;
    renameSync(temporary, join(this.#out, place));
    await pointLatest(this.#out, basename(place));
    return join(this.#out, place);
  }

  #start(): Worker {
    const worker = new Worker(this.#world);
    this.#all.add(worker);
    void worker.ended.then(() => this.#all.delete(worker));
    return worker;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    for (const worker of this.#all) worker.end();
    await Promise.all([...this.#all].map(({ ended }) => ended));
    this.#scratch[Symbol.dispose]();
  }
}

class Worker {
  readonly ended: Promise<void>;
  readonly #child: ChildProcessByStdio<Writable, Readable, null>;
  #onReply: (reply: Reply) => void = () => undefined;
  /** The reply to every request once the process has ended. */
  #last: Reply | undefined;
  #deadline = new AbortController();

  constructor({ folder, env }: World) {
    const { command, args } = selfCommand(["search-worker"]);
    // In its own session, a worker doesn't get the terminal's Ctrl-C.
    const child = spawn(command, args, { cwd: folder, env, detached: true, stdio: ["pipe", "pipe", "inherit"] });
    this.#child = child;
    // A write fails only if the process has ended, which is reported below.
    child.stdin.on("error", () => undefined);
    createInterface({ input: child.stdout }).on("line", (line) => {
      const [, reply] = line.split(REPLY_MARK);
      if (reply?.endsWith("}")) this.#onReply(JSON.parse(reply) as Reply);
    });
    this.ended = new Promise<string>((resolve) => {
      child.on("error", (error) => resolve(errorText(error)));
      child.on("exit", (code, signal) => resolve(signal ?? `exit code ${code}`));
    }).then((how) => {
      this.#deadline.abort();
      const why = `the process of a run ended without a verdict: ${how}`;
      this.#last = { trial: { verdict: "error", why, failures: [] }, isSpent: true };
      this.#onReply(this.#last);
    });
  }

  async ask(request: Request, signal: AbortSignal): Promise<Reply> {
    if (this.#last) return this.#last;
    const cancel = () => {
      this.#child.stdin.write(`${CANCEL}\n`);
      this.#killLater();
    };
    signal.addEventListener("abort", cancel);
    const reply = await new Promise<Reply>((resolve) => {
      this.#onReply = resolve;
      this.#child.stdin.write(`${asLine(request)}\n`);
    });
    signal.removeEventListener("abort", cancel);
    this.#deadline.abort();
    return reply;
  }

  end(): void {
    this.#child.stdin.end();
    this.#killLater();
  }

  kill(): void {
    this.#child.kill("SIGKILL");
  }

  #killLater(): void {
    this.#deadline.abort();
    this.#deadline = new AbortController();
    if (!this.#last)
      systemClock.sleep(GRACE_MS, this.#deadline.signal).then(
        () => this.kill(),
        () => undefined,
      );
  }
}

import { constants } from "node:os";
import { isDeepStrictEqual } from "node:util";
import type { Clock } from "../../core/clock.ts";
import { CodedError, errorText } from "../../core/errors.ts";
import { waitFor } from "../../core/wait.ts";
import type { ProcessSignal } from "../../model/backend/spawner.ts";
import type { NodeConditions } from "../../model/conditions.ts";
import type { NodeClient } from "../../model/node/node-client.ts";
import type { NodeStop, Stopping } from "../../model/node/node-stop.ts";
import { wrongState } from "../cluster.ts";
import type { NodeExit, StartedNode } from "./driver.ts";

/** A process that is still alive this long after SIGKILL is stuck in uninterruptible I/O. */
const KILL_TIMEOUT_MS = 5_000;
/** Timeout for a node to accept new link or clock faults. It may still be booting. */
const IMPOSE_TIMEOUT_MS = 15_000;
const CALL_TIMEOUT_MS = 2_000;
const POLL_MS = 20;

export interface NodeLifeOptions {
  readonly name: string;
  /** Number of the node's starts so far, 1 for the first. */
  readonly start: number;
  readonly started: StartedNode;
  readonly client: NodeClient;
  /** The link and clock faults that were in the node's files at this start. */
  readonly conditions: NodeConditions;
  readonly stopping: Stopping;
  readonly clock: Clock;
  /** Handles the node's exit. `endsWithin` also waits for this promise. */
  onExit(life: NodeLife, exit: NodeExit): Promise<void>;
}

/** A node's lifetime from one start to the next exit. */
export class NodeLife {
  readonly start: number;
  readonly client: NodeClient;
  readonly #options: NodeLifeOptions;
  /** The link and clock faults that the node accepted last. */
  #conditions: NodeConditions;
  /** Set once we have signalled the node to exit. Resolves to true if it was still alive at that point. */
  #ending: Promise<boolean> | null = null;
  /** Resolves when the node has ended and all listeners have been called. */
  readonly #over: Promise<void>;
  #isOver = false;
  /** Set once the node was asked to stop. `overdue` is set once its grace period has run out. */
  #request: { readonly at: number; overdue?: Pick<NodeStop, "wasServing"> } | undefined;

  constructor(options: NodeLifeOptions) {
    this.start = options.start;
    this.client = options.client;
    this.#options = options;
    this.#conditions = options.conditions;
    this.#over = options.started.exited.then(async (exit) => {
      await options.onExit(this, exit);
      this.#isOver = true;
    });
  }

  get started(): StartedNode {
    return this.#options.started;
  }

  get handle(): string {
    return this.#options.started.handle;
  }

  get process(): StartedNode["process"] {
    return this.#options.started.process;
  }

  /** Returns true if the run caused the exit. Only meaningful after the node has exited. */
  async endedAsAsked(): Promise<boolean> {
    return (await this.#ending) ?? false;
  }

  /** Marks the exit as expected, because teardown has begun. */
  expectEnd(): void {
    this.#ending ??= Promise.resolve(true);
  }

  /**
   * Sends the signal that stops the node, followed by SIGKILL after the grace period.
   * @throws CodedError NR-NODE-UNKILLABLE; NR-NODE-STATE if it had just ended
   */
  async stop(signal?: AbortSignal): Promise<void> {
    const { clock, stopping } = this.#options;
    const request = { at: clock.now() };
    this.#request = request;
    await this.#signal(stopping.signal, "stop");
    // A paused process receives the signal only after it resumes.
    if (await this.isPaused()) await this.#options.started.signal("SIGCONT");
    if (await this.endsWithin(stopping.graceMs, signal)) return;
    const wasServing = await this.client.info({ timeoutMs: CALL_TIMEOUT_MS }).then(Boolean, () => false);
    this.#request = { ...request, overdue: wasServing ? { wasServing } : {} };
    await this.kill();
  }

  /** Describes how the node reacted to the stop request. Undefined without a request, or if something else ended it. */
  stopOf({ code, signal, why }: NodeExit, endedAt: number): NodeStop | undefined {
    if (!this.#request || why !== undefined || (code === null && signal === null)) return undefined;
    const { at, overdue } = this.#request;
    const { signal: asked, code: cleanCode } = this.#options.stopping;
    const seen = { asked, ms: Math.round(endedAt - at), code, signal };
    // A SIGKILL counts only after the grace period. Some containers get it at once, because their program has no
    // graceful stop.
    if (signal === "SIGKILL" || code === shellCode("SIGKILL"))
      return overdue && { ...seen, outcome: "killed", ...overdue };
    const isClean = signal === asked || code === 0 || code === cleanCode || code === shellCode(asked);
    return { ...seen, outcome: isClean ? "clean" : "crashed" };
  }

  /** @throws CodedError NR-NODE-UNKILLABLE; NR-NODE-STATE if it had just ended */
  async kill(): Promise<void> {
    await this.#signal("SIGKILL", "kill");
    if (await this.endsWithin(KILL_TIMEOUT_MS)) return;
    const message = `${this.#options.name} (${this.handle}) is still running 5s after SIGKILL`;
    throw new CodedError("NR-NODE-UNKILLABLE", message, {
      hint: "The process is probably waiting for a disk; check /proc/PID/stack.",
    });
  }

  /** Pauses or resumes the node and waits until the backend confirms it. */
  async setPaused(paused: boolean, signal?: AbortSignal): Promise<void> {
    const { name, clock } = this.#options;
    const act = paused ? "pause" : "resume";
    if (!(await this.#options.started.signal(paused ? "SIGSTOP" : "SIGCONT")))
      throw wrongState(act, name, "it had just ended");
    await waitFor({
      clock,
      what: `${this.handle} of ${name} to ${act}`,
      timeoutMs: KILL_TIMEOUT_MS,
      intervalMs: POLL_MS,
      ...(signal && { signal }),
      look: async () => {
        const look = await this.#options.started.look();
        if (!look) throw wrongState(act, name, "it has ended");
        return look.paused === paused
          ? { done: true, value: undefined }
          : { done: false, seen: look.paused ? "it is paused" : "it is running" };
      },
    });
  }

  /** Returns true if the backend reports the node as paused. */
  async isPaused(): Promise<boolean> {
    return (await this.#options.started.look())?.paused ?? false;
  }

  /**
   * Sends these link and clock faults to the node. If it is paused or exits, it gets them when it resumes or restarts.
   */
  async impose(conditions: NodeConditions, signal?: AbortSignal): Promise<void> {
    if (isDeepStrictEqual(conditions, this.#conditions)) return;
    const { name, clock, client } = this.#options;
    const impose = client.impose?.bind(client);
    if (!impose) throw wrongState("change the links or the clock of", name, "its node kind doesn't support that");
    await waitFor({
      clock,
      what: `${name} to accept the conditions of its links and clock`,
      timeoutMs: IMPOSE_TIMEOUT_MS,
      intervalMs: POLL_MS,
      ...(signal && { signal }),
      look: async () => {
        if (this.#isOver || (await this.isPaused())) return { done: true, value: undefined };
        try {
          await impose(conditions, { timeoutMs: CALL_TIMEOUT_MS, ...(signal && { signal }) });
          this.#conditions = conditions;
          return { done: true, value: undefined };
        } catch (thrown) {
          signal?.throwIfAborted();
          return { done: false, seen: errorText(thrown) };
        }
      },
    });
  }

  /** Waits until the node has exited and all listeners have run. Returns false on timeout, and rejects on abort. */
  async endsWithin(timeoutMs: number, signal?: AbortSignal): Promise<boolean> {
    const cancel = new AbortController();
    const signals = signal ? [signal, cancel.signal] : [cancel.signal];
    const late = this.#options.clock.sleep(timeoutMs, AbortSignal.any(signals)).then(() => false);
    try {
      return await Promise.race([this.#over.then(() => true), late]);
    } finally {
      cancel.abort();
    }
  }

  /** Sends a signal. The exit counts as expected only if the node was still alive to receive it. */
  async #signal(signal: ProcessSignal, act: string): Promise<void> {
    const delivered = this.#options.started.signal(signal);
    const before = this.#ending;
    this.#ending = delivered.then(
      async (found) => found || ((await before) ?? false),
      () => false,
    );
    if (await delivered) return;
    await this.endsWithin(KILL_TIMEOUT_MS);
    if (before === null) throw wrongState(act, this.#options.name, "it had just ended");
  }
}

/** Returns the exit code that shells and container engines report for a process that this signal killed. */
function shellCode(signal: ProcessSignal): number {
  return 128 + constants.signals[signal];
}

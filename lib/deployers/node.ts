import { Turns } from "../core/turns.ts";
import type { BoundNode } from "../model/backend/binding.ts";
import type { DiskCondition, Node, RunningNode } from "../model/backend/cluster.ts";
import type { StartSettings } from "../model/node/start-settings.ts";
import type { PlannedNode } from "../model/plan.ts";
import { type NodeAct, wrongState } from "./cluster.ts";

/** The base class of every node that a run controls. A node has at most one process at a time. */
export abstract class BackendNode<Life extends Pick<RunningNode, "client" | "start" | "handle" | "process">> {
  /** The settings for the node's next start. */
  settings: StartSettings = {};
  protected readonly planned: PlannedNode;
  protected readonly bound: BoundNode;
  /** The current process; null while the node isn't running. */
  protected life: Life | null = null;
  /** The reason why the last process exited. */
  protected why: string | undefined;
  readonly #acts = new Turns();

  constructor(planned: PlannedNode, bound: BoundNode) {
    this.planned = planned;
    this.bound = bound;
  }

  view(): Node {
    const { planned, bound, life, why } = this;
    if (!life) return { state: "stopped", planned, bound, ...(why === undefined ? {} : { why }) };
    const { client, start, handle, process } = life;
    return { state: "running", planned, bound, client, start, handle, ...(process && { process }) };
  }

  /** Starts the node for the first time, unless it joins late. */
  async startWithOthers(): Promise<void> {
    if (!this.planned.joinsLate) await this.inTurn(() => this.begin("run"));
  }

  async act(act: NodeAct, signal?: AbortSignal): Promise<void> {
    await this.inTurn(() => this.#perform(act, signal), signal);
  }

  /**
   * Runs `work` on the stopped node's state. The node can't start meanwhile.
   * @param act describes the work in error messages
   */
  async whileStopped(act: string, work: () => Promise<void>): Promise<void> {
    await this.inTurn(() => {
      this.#checkStopped(act);
      return work();
    });
  }

  /** Resolves when all actions queued so far have finished or failed. */
  async idle(): Promise<void> {
    await this.#acts.idle();
  }

  protected abstract begin(by: "run" | "fault"): Promise<void>;
  protected abstract stop(life: Life, signal?: AbortSignal): Promise<void>;
  protected abstract kill(life: Life): Promise<void>;
  protected abstract pause(life: Life, signal?: AbortSignal): Promise<void>;
  /** Resumes the node. Does nothing unless it is paused. */
  protected abstract resume(signal?: AbortSignal): Promise<void>;
  protected abstract wipe(): Promise<void>;
  protected abstract setDisk(condition: DiskCondition, signal?: AbortSignal): Promise<void>;
  protected abstract shiftClock(offsetMs: number, signal?: AbortSignal): Promise<void>;

  /** Runs actions one after another; a failed one doesn't stop the next. */
  protected inTurn(act: () => Promise<void>, signal?: AbortSignal): Promise<void> {
    return this.#acts.take(act, signal);
  }

  async #perform(act: NodeAct, signal?: AbortSignal): Promise<void> {
    switch (act) {
      case "restart":
        await this.stop(this.#running("stop"), signal);
        signal?.throwIfAborted();
        return this.begin("fault");
      case "stop":
        return this.stop(this.#running(act), signal);
      case "kill":
        return this.kill(this.#running(act));
      case "pause":
        return this.pause(this.#running(act), signal);
      case "start":
        this.#checkStopped(act);
        return this.begin("fault");
      case "wipe":
        this.#checkStopped(act);
        return this.wipe();
      case "disk-sound":
        return this.setDisk("sound", signal);
      case "disk-full":
        return this.setDisk("full", signal);
      case "disk-volatile":
        return this.setDisk("volatile", signal);
      case "resume":
        return this.resume(signal);
      default:
        return this.shiftClock(act.clockOffsetMs, signal);
    }
  }

  #running(act: string): Life {
    if (this.life) return this.life;
    const state = this.why === undefined ? "it was never started" : `it has ended: ${this.why}`;
    throw wrongState(act, this.planned.name, state);
  }

  #checkStopped(act: string): void {
    if (this.life) throw wrongState(act, this.planned.name, `it is running as ${this.life.handle}`);
  }
}

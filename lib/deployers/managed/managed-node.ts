import { isDeepStrictEqual } from "node:util";
import type { Clock } from "../../core/clock.ts";
import type { BoundNode } from "../../model/backend/binding.ts";
import type { DiskCondition, NodeEnd } from "../../model/backend/cluster.ts";
import type { LinkCondition } from "../../model/conditions.ts";
import { CLEAR_CONDITIONS, conditionsOf, type NodeConditions } from "../../model/conditions.ts";
import type { EventSink, ProgramBuild } from "../../model/events/events.ts";
import type { NodeClient } from "../../model/node/node-client.ts";
import { type NodeStop, type Stopping, USUAL_STOPPING } from "../../model/node/node-stop.ts";
import type { StartSettings } from "../../model/node/start-settings.ts";
import type { PlannedNode } from "../../model/plan.ts";
import { isService } from "../../model/service.ts";
import { wrongState } from "../cluster.ts";
import { BackendNode } from "../node.ts";
import type { NodeDriver, NodeExit, StartedNode } from "./driver.ts";
import { NodeLife } from "./node-life.ts";

export interface ManagedNodeOptions {
  readonly planned: PlannedNode;
  readonly bound: BoundNode;
  readonly driver: NodeDriver;
  /** Minimum downtime between the node's exit and its next start. */
  readonly restMs: number;
  /** The signal and the grace period for stopping the node; `USUAL_STOPPING` by default. */
  readonly stopping?: Stopping | undefined;
  readonly events: EventSink;
  readonly clock: Clock;
  /** Returns the current link conditions that the nodes must apply themselves. */
  links(): readonly LinkCondition[];
  /** Returns the program that these settings choose; undefined if the plan names no programs. */
  buildOf(settings: StartSettings): ProgramBuild | undefined;
  connect(): NodeClient;
  /** Returns a counter that rises whenever the node's files must be generated again before its next start. */
  revision(): number;
  /** Is called just before the node gets the signal that asks it to stop. */
  onStopRequest(): void;
  onEnd(end: NodeEnd, stop?: NodeStop): void;
}

/** A node that the run starts and stops through the backend's driver. */
export class ManagedNode extends BackendNode<NodeLife> {
  readonly #options: ManagedNodeOptions;
  #revision = 0;
  #starts = 0;
  /** The settings that were last written to the node's files. */
  #rendered = { conditions: CLEAR_CONDITIONS, settings: this.settings };
  /**
   * True if the node may have stored link faults. It would restore them at a restart unless its files override them.
   */
  #mayHaveStoredLinks = false;
  /** Aborts when the run is being removed. */
  readonly #removing = new AbortController();
  #clockOffsetMs = 0;
  #endedAt = Number.NEGATIVE_INFINITY;

  constructor(options: ManagedNodeOptions) {
    super(options.planned, options.bound);
    this.#options = options;
  }

  get driver(): NodeDriver {
    return this.#options.driver;
  }

  /** The running process, if there is one. */
  get started(): StartedNode | undefined {
    return this.life?.started;
  }

  /** Applies the current faults to the node. A paused or stopped node gets them when it resumes or restarts. */
  async impose(signal?: AbortSignal): Promise<void> {
    this.#mayHaveStoredLinks ||= Object.keys(this.#conditions().links).length > 0;
    await this.inTurn(async () => this.life?.impose(this.#conditions(), signal), signal);
  }

  /** Asks the driver to filter the node's traffic, now and after each restart. */
  async filter(links: readonly LinkCondition[], signal?: AbortSignal): Promise<void> {
    const { driver } = this;
    if (driver.filter) await this.inTurn(async () => driver.filter?.(links), signal);
  }

  /** Prepares for teardown: marks the node's exit as expected and prevents further starts. */
  expectEnd(): void {
    this.#removing.abort(wrongState("start", this.planned.name, "the run is being removed"));
    this.life?.expectEnd();
  }

  /** Waits until the node's exit has been reported. Returns false on timeout. */
  async endNoticed(timeoutMs: number): Promise<boolean> {
    return !this.life || this.life.endsWithin(timeoutMs);
  }

  protected async stop(life: NodeLife, signal?: AbortSignal): Promise<void> {
    this.#options.onStopRequest();
    await life.stop(signal);
  }

  protected async kill(life: NodeLife): Promise<void> {
    await life.kill();
  }

  protected async pause(life: NodeLife, signal?: AbortSignal): Promise<void> {
    await life.setPaused(true, signal);
  }

  /** Resumes the node, and applies the faults that are active now. */
  protected async resume(signal?: AbortSignal): Promise<void> {
    const life = this.life;
    if (!life || !(await life.isPaused())) return;
    await life.setPaused(false, signal);
    await life.impose(this.#conditions(), signal);
  }

  protected async wipe(): Promise<void> {
    await this.driver.wipe();
  }

  protected async setDisk(condition: DiskCondition, signal?: AbortSignal): Promise<void> {
    const { driver, life } = this;
    if (!driver.setDisk) throw wrongState("change the disk of", this.planned.name, "this backend can't reach it");
    // Pause the node while its files are copied. Otherwise the copy could be a state that the disk never had.
    const freezes = condition === "volatile" && life && !(await life.isPaused());
    if (freezes) await life.setPaused(true, signal);
    try {
      await driver.setDisk(condition, life === null);
    } finally {
      if (freezes) await life.setPaused(false);
    }
  }

  protected async shiftClock(offsetMs: number, signal?: AbortSignal): Promise<void> {
    this.#clockOffsetMs = offsetMs;
    await this.life?.impose(this.#conditions(), signal);
  }

  #conditions(): NodeConditions {
    return conditionsOf(this.planned.name, this.#options.links(), this.#clockOffsetMs);
  }

  /**
   * Writes the active faults and the current settings into the node's files, so that they apply as soon as it starts.
   */
  async #prepare(): Promise<void> {
    const wanted = { conditions: this.#conditions(), settings: this.settings };
    const revision = this.#options.revision();
    if (isDeepStrictEqual(wanted, this.#rendered) && revision === this.#revision && !this.#mayHaveStoredLinks) return;
    await this.driver.redeliver(wanted.conditions, wanted.settings);
    this.#rendered = wanted;
    this.#revision = revision;
  }

  /** Starts the node with the same addresses as before. @throws CodedError if an address was taken */
  protected async begin(cause: "run" | "fault"): Promise<void> {
    const { planned, events, clock, restMs } = this.#options;
    // A service's first start comes after the nodes have started, but it counts as a normal start and not as a fault.
    const by = isService(planned) && this.#starts === 0 ? "run" : cause;
    const rest = this.#endedAt + restMs - clock.now();
    if (rest > 0) await clock.sleep(rest, this.#removing.signal);
    if (cause === "fault") await this.driver.checkAddresses();
    await this.#prepare();
    this.#removing.signal.throwIfAborted();
    const start = this.#starts + 1;
    const started = await this.driver.start({ start, by });
    this.#starts = start;
    const { handle, process, machine } = started;
    const program = this.#options.buildOf(this.#rendered.settings);
    const known = { ...(process && { process }), ...(machine && { machine }), ...(program && { program }) };
    events.emit("node.started", { node: planned.name, start, handle, ...known, by });
    const client = this.#options.connect();
    this.life = new NodeLife({
      name: planned.name,
      start,
      started,
      client,
      conditions: this.#rendered.conditions,
      stopping: this.#options.stopping ?? USUAL_STOPPING,
      clock,
      onExit: (life, exit) => this.#ended(life, exit),
    });
    if (this.#removing.signal.aborted) this.life.expectEnd();
    this.why = undefined;
  }

  async #ended(life: NodeLife, exit: NodeExit): Promise<void> {
    this.#endedAt = this.#options.clock.now();
    const expected = await life.endedAsAsked();
    const how = exit.signal ?? `exit code ${exit.code}`;
    const why = expected ? `${how}, as asked` : (exit.why ?? `${how}, not by us`);
    this.life = null;
    this.why = why;
    const { signal, code, isOverLimit } = exit;
    const cause = !expected && exit.why !== undefined && ({ cause: isOverLimit ? "memory" : "backend" } as const);
    const stop = expected && !isService(this.planned) ? life.stopOf(exit, this.#endedAt) : undefined;
    this.#options.onEnd({ node: this.planned.name, start: life.start, expected, why, signal, code, ...cause }, stop);
    await life.client.close();
  }
}

import { formatDuration } from "../../../core/duration.ts";
import { CodedError, errorText } from "../../../core/errors.ts";
import { waitFor } from "../../../core/wait.ts";
import type { Recovery } from "../../../model/node/health.ts";
import type { RunContext } from "../../../model/run-context.ts";
import { stakeOf } from "../../../model/stake.ts";
import type { Act } from "../act.ts";
import { heldMs } from "../checks/faults.ts";
import type { PlannedFault } from "../schedule.ts";
import { slownessMs } from "../slowness.ts";
import { keepsQuorum } from "../targets.ts";

/** How long to wait for the effect of an instant fault, in ms. Five slots are added to this. */
const EFFECT_TIMEOUT_MS = 10_000;

/**
 * The reason that is recorded if the run's duration ended before a fault's effect was seen. Later observations can't be
 * attributed to the fault.
 */
const NOT_IN_TIME = "the drive ended before any effect was seen";

/** Steps that run while a fault is in force. */
export interface Meanwhile {
  run(): Promise<unknown>;
  /** True if the fault ends with the steps, and has no duration of its own. */
  readonly isOpen: boolean;
}

type Phase = "planned" | "begun" | "ended" | "over";

/**
 * Runs one fault from injection to recovery. A successful control call proves nothing, so the effect is verified by
 * observing processes, links and node responses, and recovery by observing the nodes' chains.
 */
export class FaultRun {
  readonly planned: PlannedFault;
  readonly #act: Act;
  readonly #heldByOthers: () => ReadonlySet<string>;
  readonly #meanwhile: Meanwhile | undefined;
  #phase: Phase = "planned";
  #isBeginning = false;
  #effective = false;
  /** True once `fault.ineffective` has been recorded. */
  #missed = false;
  #startedAt = 0;
  /** Creates the wait for recovery. Null until the fault has ended. */
  #recovery: Recovery | null = null;

  /** @param heldByOthers returns the nodes that other faults currently affect, which may explain a stalled chain */
  constructor(planned: PlannedFault, act: Act, heldByOthers: () => ReadonlySet<string>, meanwhile?: Meanwhile) {
    this.#meanwhile = meanwhile;
    this.planned = planned;
    this.#act = act;
    this.#heldByOthers = heldByOthers;
  }

  /** True from the start of the fault until the wait for recovery has ended. */
  get isOpen(): boolean {
    return this.#phase === "begun" || this.#phase === "ended";
  }

  /** True from the end of the fault until the network has recovered. */
  get isRecovering(): boolean {
    return this.#phase === "ended";
  }

  /** True while the calls that inject the fault are under way. */
  get isBeginning(): boolean {
    return this.#isBeginning;
  }

  /** Returns the nodes that the fault currently affects. The list is empty before it begins and after it ends. */
  held(ctx: RunContext): readonly string[] {
    return this.#phase === "begun" ? this.#act.affected(ctx) : [];
  }

  /** Injects the fault and waits for recovery. If a control call fails, records the error and rethrows it. */
  async run(ctx: RunContext): Promise<void> {
    const { clock, events, signal } = ctx;
    this.#phase = "begun";
    this.#startedAt = clock.now();
    const { fault, kind, targets, program } = this.planned;
    events.emit("fault.started", {
      fault,
      kind,
      target: targets.join(", "),
      targets: [...targets],
      ...(program && { program }),
    });
    try {
      this.#isBeginning = true;
      await this.#act.begin(ctx).finally(() => {
        this.#isBeginning = false;
      });
      await this.#hold(ctx);
      await this.#act.end?.(ctx);
      this.#ended(ctx);
    } catch (thrown) {
      signal.throwIfAborted();
      await this.#giveUp(ctx, errorText(thrown));
      throw thrown;
    }
    await this.#verify(ctx);
  }

  /**
   * Completes a fault that was still active when the workloads ended and that the run has since undone. Rejects only if
   * the signal aborts.
   */
  async complete(ctx: RunContext): Promise<void> {
    if (this.#phase === "begun") {
      const isUnseen = !this.#effective && !this.#missed;
      if (isUnseen && this.#act.outlastsDrive?.()) await this.#awaitEffect(ctx, effectTimeoutMs(ctx));
      this.#ended(ctx);
    }
    await this.#verify(ctx);
  }

  /** Keeps the fault active for its duration, and polls for its effect in the meantime. */
  async #hold(ctx: RunContext): Promise<void> {
    const { clock, signal } = ctx;
    const held = this.#meanwhile?.isOpen ? 0 : heldMs(this.planned.options);
    const until = clock.now() + held;
    const changes = this.#act.during?.(ctx, until);
    changes?.catch(() => undefined); // Avoid an unhandled rejection. `await changes` below rethrows the error.
    const meanwhile = this.#meanwhile;
    // If the fault's effect shows only in traffic, run the steps first, because they cause that traffic. Don't do so
    // for a fault that changes over time, which must be observed while it changes.
    if (meanwhile && !changes && this.#act.needsTraffic?.(ctx)) {
      await meanwhile.run();
      await this.#awaitEffect(ctx, held ? Math.max(0, until - clock.now()) : effectTimeoutMs(ctx));
    } else {
      if (!this.#act.showsAfterEnd) await this.#awaitEffect(ctx, held || effectTimeoutMs(ctx));
      await meanwhile?.run();
    }
    await clock.sleep(Math.max(0, until - clock.now()), signal);
    await changes;
  }

  #ended({ events, health }: RunContext): void {
    this.#phase = "ended";
    this.#recovery = health.recovery();
    events.emit("fault.ended", { fault: this.planned.fault });
  }

  async #verify(ctx: RunContext): Promise<void> {
    const { signal } = ctx;
    if (this.#phase !== "ended" || !this.#recovery) return;
    try {
      if (this.#act.showsAfterEnd && !this.#effective) await this.#awaitEffect(ctx, effectTimeoutMs(ctx));
      if (this.#effective) await this.#awaitHealing(ctx, this.#recovery);
      else if (!this.#missed) ctx.events.emit("fault.ineffective", { fault: this.planned.fault, seen: NOT_IN_TIME });
      this.#phase = "over";
    } catch (thrown) {
      signal.throwIfAborted();
      if (!(thrown instanceof CodedError)) throw thrown;
      await this.#giveUp(ctx, thrown.message);
    }
  }

  /** Records whether the effect was seen. A missing effect is evidence, not an error. */
  async #awaitEffect(ctx: RunContext, timeoutMs: number): Promise<void> {
    const { clock, events, plan, signal } = ctx;
    const { fault, kind, targets } = this.planned;
    try {
      const seen = await waitFor({
        clock,
        what: `an effect of the ${kind} of ${targets.join(", ")}`,
        timeoutMs,
        intervalMs: Math.min(100, plan.consensus.slotMs / 4),
        signal,
        look: () => this.#act.look(ctx),
      });
      this.#effective = true;
      events.emit("fault.effective", { fault, seen });
    } catch (thrown) {
      signal.throwIfAborted();
      if (!(thrown instanceof CodedError)) throw thrown;
      const seen = this.#act.lookBack?.(ctx) ?? null;
      this.#effective = seen !== null;
      this.#missed = seen === null;
      events.emit(seen === null ? "fault.ineffective" : "fault.effective", { fault, seen: seen ?? thrown.message });
    }
  }

  /**
   * Waits until all affected nodes have recovered. The timeout restarts if other faults hit one of these nodes or break
   * the quorum.
   */
  async #awaitHealing(ctx: RunContext, recovery: Recovery): Promise<void> {
    const { clock, events, nodeKind, plan, signal } = ctx;
    const { nodes } = plan.topology;
    // A node that was never started has nothing to recover from. Its health is checked later, by the `join` fault that
    // starts it.
    const affected = this.#act.affected(ctx).filter((name) => wasStarted(ctx, name));
    if (affected.length === 0) return events.emit("fault.unjudged", { fault: this.planned.fault });
    const wait = recovery(affected, (this.#act.backlogMs ?? 0) + slownessMs(plan, nodeKind), signal);
    for (;;) {
      let held = false;
      const look = () => {
        const others = this.#heldByOthers();
        // Also extend the wait if other faults leave at most half of the stake running. Recovery needs a new block,
        // which so few nodes may not make in time.
        const left = nodes.filter(({ name }) => !others.has(name));
        held ||= affected.some((name) => others.has(name)) || !keepsQuorum(stakeOf(left), stakeOf(nodes));
        return wait.look();
      };
      try {
        const seen = await waitFor({ ...wait, clock, signal, look });
        const took = formatDuration(Math.round(clock.now() - this.#startedAt));
        const healed = `${seen}, ${took} after the ${this.planned.kind} began`;
        events.emit("fault.healed", { fault: this.planned.fault, seen: healed });
        return;
      } catch (thrown) {
        if (!held || !(thrown instanceof CodedError) || thrown.code !== "NR-CORE-DEADLINE") throw thrown;
      }
    }
  }

  /** Records a failed fault: as unhealed if its effect can be seen, otherwise as ineffective. */
  async #giveUp(ctx: RunContext, why: string): Promise<void> {
    const { events } = ctx;
    const { fault } = this.planned;
    if (!this.#effective) {
      const look = await this.#act.look(ctx);
      if (look.done) events.emit("fault.effective", { fault, seen: look.value });
      this.#effective = look.done;
    }
    events.emit(this.#effective ? "fault.unhealed" : "fault.ineffective", { fault, seen: why });
    this.#phase = "over";
  }
}

/** Returns how long to wait for a fault's effect. Node kinds that are slow to rejoin after a restart get extra time. */
function effectTimeoutMs({ nodeKind, plan }: RunContext): number {
  return EFFECT_TIMEOUT_MS + 5 * plan.consensus.slotMs + (nodeKind.chain?.unheardMs ?? 0);
}

function wasStarted({ cluster }: RunContext, name: string): boolean {
  const node = cluster.node(name);
  return node.state === "running" || node.why !== undefined;
}

import type { Clock } from "../core/clock.ts";
import { errorText } from "../core/errors.ts";
import { orAbort, withDeadline } from "../core/wait.ts";
import type { EventSink } from "../model/events/events.ts";
import { bootstrapMs, genesisDelayMs } from "../model/node/chain-definition.ts";
import type { NodeKind } from "../model/node/node-kind.ts";
import type { Plan } from "../model/plan.ts";
import { runsIn } from "../model/traits.ts";
import type { Forecast } from "../model/workload.ts";
import { slownessMs } from "../workloads/faults/slowness.ts";
import { asCoded, hasCode } from "./coded.ts";

/** The stages of a run, in order. */
export const STAGES = [
  "preflight",
  "tasks",
  "reserve",
  "deploy",
  "ready",
  "baseline",
  "services",
  "drive",
  "heal",
  "settle",
  "judge",
  "tear down",
] as const;
type Stage = (typeof STAGES)[number];

export interface StageTiming {
  readonly stage: Stage;
  readonly outcome: "done" | "failed" | "late" | "cancelled";
  /** Start time on the run's clock. */
  readonly startedAt: number;
  readonly ms: number;
}

/**
 * A stage's inner wait times out this many ms before the stage's deadline, because its error is more useful: it
 * includes the last observed state.
 */
const INNER_MARGIN_MS = 5_000;

const TIMEOUTS = ["NR-RUN-STAGE", "NR-CORE-DEADLINE"] as const;

/** The body of a stage. It must stop when the signal aborts, and must not wait longer than `timeoutMs`. */
type StageWork<T> = (signal: AbortSignal, timeoutMs: number) => Promise<T>;

interface StageRunnerOptions {
  readonly clock: Clock;
  readonly events: EventSink;
  /** Time limits in ms. */
  readonly deadlines: Readonly<Record<Stage, number>>;
  /** Aborts every stage that isn't given a different signal. */
  readonly signal: AbortSignal;
}

/** Runs stages one after the other, each with a deadline and its events. */
export class StageRunner {
  readonly #options: StageRunnerOptions;
  readonly timings: StageTiming[] = [];
  /** The stage that is running, or that ran last. */
  current: Stage = "preflight";

  constructor(options: StageRunnerOptions) {
    this.#options = options;
  }

  /**
   * Runs one stage.
   * @throws CodedError what the work threw, or NR-RUN-STAGE at the deadline; the signal's reason when it aborts
   */
  async run<T>(
    stage: Stage,
    work: StageWork<T>,
    { deadlineMs = this.#options.deadlines[stage], signal = this.#options.signal } = {},
  ): Promise<T> {
    const { clock, events } = this.#options;
    this.current = stage;
    const startedAt = clock.now();
    events.emit("stage.started", { stage, deadlineMs });
    let outcome: StageTiming["outcome"] = "done";
    try {
      signal.throwIfAborted();
      const limit = { clock, what: `stage ${stage}`, timeoutMs: deadlineMs, signal, code: "NR-RUN-STAGE" } as const;
      // On abort, don't wait for the work: it receives the same signal and stops by itself.
      const working = withDeadline(limit, (inner) => work(inner, deadlineMs - INNER_MARGIN_MS));
      return await orAbort(working, signal);
    } catch (thrown) {
      outcome = signal.aborted ? "cancelled" : hasCode(thrown, ...TIMEOUTS) ? "late" : "failed";
      throw asCoded(thrown, "NR-RUN-STAGE", `stage ${stage} failed`);
    } finally {
      const ms = clock.now() - startedAt;
      this.timings.push({ stage, outcome, startedAt, ms });
      events.emit("stage.ended", { stage, outcome, ms });
    }
  }

  /**
   * Like {@link run}, but records a timeout for the verdict instead of throwing, so that the run is still judged.
   * @param unfinished returns what the stage is still waiting for
   */
  async runForEvidence(stage: Stage, work: StageWork<void>, unfinished?: () => string): Promise<void> {
    try {
      await this.run(stage, work);
    } catch (thrown) {
      if (this.#options.signal.aborted || !hasCode(thrown, ...TIMEOUTS)) throw thrown;
      const text = errorText(thrown) + (unfinished ? `; it was still waiting for ${unfinished()}` : "");
      this.#options.events.emit("warning", { text: `${stage}: ${text}`, gaveUp: true });
    }
  }
}

/** Number of genesis wallets that a busy machine can write and read per second, for one node. */
const GENESIS_WALLETS_PER_SECOND = 10_000;
/** Time to fetch one block from a node on another continent, in ms. */
const FAR_BLOCK_MS = 400;
/**
 * The longest expected gap between blocks, in mean block intervals. A healthy chain exceeds it once in 160,000 gaps.
 */
const LONGEST_GAP = 12;

/**
 * Returns the deadline of each stage, in ms. Deadlines are generous, because they are there to catch hangs, not slow
 * machines. They grow with the slot length and the number of nodes; the profile doesn't scale them.
 */
export function stageDeadlines(plan: Plan, forecast: Forecast, nodeKind: NodeKind): Readonly<Record<Stage, number>> {
  const nodes = plan.topology.nodes.length;
  const slot = plan.consensus.slotMs;
  // Allow time for a large genesis, which is written for each node and then read by it.
  const genesisMs = 1_000 * Math.floor((nodes * plan.wallets.count) / GENESIS_WALLETS_PER_SECOND);
  // Allow time for a cluster to pull images and add machines. The nodes need this time, and so do two earlier rounds of
  // helper pods.
  const podsMs = plan.kubernetes ? plan.kubernetes.timeoutMs + nodes * 500 : 0;
  // Allow time for new pods only if the plan replaces them. Otherwise a node restarts inside its pod, which is quicker.
  const replacesPods = plan.kubernetes?.outages === "pod" || plan.programs !== undefined;
  // Allow time for a run on an existing network to read the k blocks that aren't final yet.
  const recentMs = runsIn(plan.deployer, "a foreign network") ? plan.consensus.k * FAR_BLOCK_MS : 0;
  // Allow time to build an image for each service.
  const imagesMs = 60_000 * (plan.services?.length ?? 0);
  const nextBlockMs = Math.max(60 * slot, 1_000 * Math.floor((LONGEST_GAP * forecast.blockIntervalMs) / 1_000));
  return {
    preflight: 30_000 * (plan.programs?.length ?? 1),
    // Each task has its own deadline; a build can take an hour.
    tasks: 6 * 3_600_000,
    reserve: 30_000 + 20 * slot + 2 * podsMs + recentMs + imagesMs,
    deploy: podsMs + 60_000 + nodes * 500 + genesisMs,
    ready: 60_000 + nodes * 500 + genesisMs,
    baseline: 30_000 + genesisDelayMs(plan) + nextBlockMs,
    services: (plan.services ?? []).reduce((sum, { readyWithinMs }) => sum + podsMs + readyWithinMs, 60_000),
    drive: plan.durationMs + 60_000,
    heal: (replacesPods ? podsMs : 0) + 60_000 + genesisDelayMs(plan) + nextBlockMs + slownessMs(plan, nodeKind),
    settle: 2 * forecast.settleSlots * slot + 60_000 + bootstrapMs(plan),
    // This includes the time to stop the nodes, which the judge stage does first.
    judge: 150_000,
    "tear down": 60_000 + nodes * 200 + 2 * podsMs,
  };
}

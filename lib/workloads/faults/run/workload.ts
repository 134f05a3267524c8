import { Changes } from "../../../core/changes.ts";
import { TaskSet } from "../../../core/task-set.ts";
import { holdsProcess } from "../../../model/evidence/folds/control-faults.ts";
import { foldIntervals, withCause } from "../../../model/evidence/folds/intervals.ts";
import { NO_LEADER } from "../../../model/evidence/folds/leaders.ts";
import { connectedGroups } from "../../../model/evidence/folds/peering.ts";
import { richest } from "../../../model/evidence/folds/reach.ts";
import { programsIn } from "../../../model/programs.ts";
import type { RunContext } from "../../../model/run-context.ts";
import type { Workload } from "../../../model/workload.ts";
import { lastsMs } from "../checks/cuts.ts";
import { missingFor, whyNoChange, whyUnfit } from "../fit.ts";
import { chaosIn, type ForeseenFault, optionalRounds, tooLate } from "../foresee.ts";
import { kindOf } from "../kinds.ts";
import { hitsServices } from "../members.ts";
import { awaitedBy } from "../moments.ts";
import type { ChaosOptions } from "../options.ts";
import { healAllowanceMs, spanMs } from "../span.ts";
import { FaultRun } from "./fault-run.ts";
import { linkFaultsOf } from "./links.ts";
import { awaitMoment } from "./moments.ts";

type Successor = (fault: ForeseenFault) => ForeseenFault | undefined;

/** Injects faults according to the schedule that the seed produces. */
export class ChaosWorkload implements Workload {
  readonly name: string;
  readonly #options: ChaosOptions;
  readonly #runs = new Map<string, FaultRun>();
  /** Notifies its listeners when a fault is over. */
  readonly #over = new Changes();

  constructor(name: string, options: ChaosOptions) {
    this.name = name;
    this.#options = options;
  }

  async start(ctx: RunContext): Promise<void> {
    const { plan, clock, events, signal } = ctx;
    const from = clock.now();
    const schedule = chaosIn(plan, this.#options).foreseen;
    const rounds = optionalRounds(schedule);
    for (const { fault, kind, targets, at, program } of schedule) {
      const target = targets.length > 0 ? targets.join(", ") : "the leader of the newest block";
      const round = rounds.get(fault);
      const change = program !== undefined && { program, ...(round !== undefined && { round }) };
      events.emit("fault.planned", { fault, kind, target, at: from + at, ...change });
    }
    const tasks = new TaskSet(signal);
    await tasks.within(this.#follow(ctx, schedule, from, tasks));
  }

  /** Completes the faults that were still active when the workloads ended. */
  async settle(ctx: RunContext): Promise<void> {
    await Promise.all(this.#open().map((fault) => fault.complete(ctx)));
  }

  async #follow(ctx: RunContext, schedule: readonly ForeseenFault[], from: number, tasks: TaskSet): Promise<void> {
    const { clock, signal } = ctx;
    const successors = new Map(schedule.map((planned) => [planned.follows?.fault, planned]));
    for (const planned of schedule) {
      if (planned.follows) continue;
      await clock.sleep(Math.max(0, from + planned.at - clock.now()), signal);
      tasks.add(this.#runSequence(ctx, planned, ({ fault }) => successors.get(fault)));
    }
  }

  /** Runs a fault and then those that follow it, one after another. */
  async #runSequence(ctx: RunContext, first: ForeseenFault, after: Successor): Promise<void> {
    for (let next: ForeseenFault | undefined = first; next; next = after(next)) {
      if (next.follows) await ctx.clock.sleep(next.follows.pauseMs, ctx.signal);
      await this.#runOne(ctx, next);
    }
  }

  async #runOne(ctx: RunContext, foreseen: ForeseenFault): Promise<void> {
    // Don't yield to the event loop here unless the fault waits for a trigger. Otherwise two faults that are due at the
    // same time could both start without seeing each other.
    const missed = foreseen.skipped ?? (awaitedBy(foreseen.options) && (await this.#missedMoment(ctx, foreseen)));
    const leader = foreseen.targets.length > 0 ? null : await newestLeader(ctx);
    const planned = leader === null ? foreseen : { ...foreseen, targets: [leader] };
    const slackMs = !missed && this.#lacksOnlyRecovery(ctx, planned) ? this.#slackMs(ctx, foreseen) : 0;
    if (slackMs > 0) await this.#awaitRecovery(ctx, planned, slackMs);
    const why = missed ?? this.#whyNot(ctx, planned);
    if (why !== null) {
      ctx.events.emit("fault.skipped", { fault: planned.fault, why });
      return;
    }
    const others = () =>
      new Set([
        ...[...this.#runs.values()].filter((one) => one !== run).flatMap((one) => one.held(ctx)),
        ...heldByCalls(ctx),
      ]);
    const run = new FaultRun(
      planned,
      kindOf(planned).act(planned.options, planned.targets, linkFaultsOf(ctx.cluster), planned.program),
      others,
    );
    this.#runs.set(planned.fault, run);
    await run.run(ctx);
    this.#over.notify();
  }

  /** Returns true if a fault is blocked only because the network is still recovering from earlier faults. */
  #lacksOnlyRecovery(ctx: RunContext, planned: ForeseenFault): boolean {
    const inForce = this.#open().filter(({ isRecovering }) => !isRecovering);
    return this.#whyNot(ctx, planned) !== null && this.#whyNot(ctx, planned, inForce) === null;
  }

  /**
   * Waits until the network has recovered from earlier faults. Recovery needs a new block, whose time is random, so
   * without this wait chance would decide whether the next fault is skipped.
   */
  async #awaitRecovery(ctx: RunContext, planned: ForeseenFault, timeoutMs: number): Promise<void> {
    const done = new AbortController();
    const signal = AbortSignal.any([ctx.signal, done.signal]);
    await Promise.race([
      this.#over.until(() => !this.#lacksOnlyRecovery(ctx, planned), signal),
      ctx.clock.sleep(timeoutMs, signal),
    ]).finally(() => done.abort());
  }

  /**
   * Returns how late a fault may start. It must still fit into the run's duration, and end before the next fault is
   * due.
   */
  #slackMs({ plan }: RunContext, foreseen: ForeseenFault): number {
    const { at, follows, options, targets } = foreseen;
    // A repeating fault may not start late. It can simply be skipped, because it will be due again.
    if (!options || options.everyMs !== null || options.minDelayMs !== null) return 0;
    // A fault that is tied to an event or to the current leader can't start late, because the event would be over or
    // the leader would have changed.
    if (follows || awaitedBy(options) || targets.length === 0) return 0;
    const { slotMs } = plan.consensus;
    const ends = at + lastsMs(foreseen);
    const next = chaosIn(plan, this.#options).foreseen.find(
      (one) => !one.follows && !one.skipped && one.at > at && one.at >= ends,
    );
    const spare = plan.durationMs - at - spanMs(foreseen, slotMs);
    return Math.min(healAllowanceMs(slotMs), spare, (next?.at ?? Infinity) - ends);
  }

  #open(): readonly FaultRun[] {
    return [...this.#runs.values()].filter(({ isOpen }) => isOpen);
  }

  /**
   * Waits for a fault's trigger. Gives up when the fault is due again or no longer fits into the run, and returns the
   * reason. Returns null otherwise.
   */
  async #missedMoment(ctx: RunContext, planned: ForeseenFault): Promise<string | null> {
    const { options, follows, targets } = planned;
    const moment = awaitedBy(options);
    if (!moment || follows) return null;
    const left = ctx.driveEnds - ctx.clock.now() - spanMs(planned, ctx.plan.consensus.slotMs);
    const timeoutMs = Math.max(0, Math.round(Math.min(left, options?.everyMs ?? options?.minDelayMs ?? left)));
    return await awaitMoment(ctx, moment, targets, timeoutMs);
  }

  /** Returns the reason why this fault can't run now; null if it can. */
  #whyNot(
    { clock, cluster, driveEnds, plan }: RunContext,
    planned: ForeseenFault,
    others = this.#open(),
  ): string | null {
    if (planned.targets.length === 0) return `the leader of the newest block is unknown (${NO_LEADER})`;
    const { nodes } = plan.topology;
    const members = hitsServices(planned, nodes) ? planned.targets.map((name) => cluster.node(name)) : cluster.nodes();
    const down = members.filter((node) => node.state === "stopped");
    const names = (some: typeof down) => new Set(some.map((node) => node.planned.name));
    // Nodes that haven't joined yet reduce the live stake, but don't count as stopped by a fault.
    const stopped = names(down.filter(({ why }) => why !== undefined));
    const toJoin = names(down.filter(({ why }) => why === undefined));
    const missing = missingFor(planned, { stopped, toJoin }, nodes);
    if (missing !== null) {
      const [first] = down.filter((node) => missing.includes(node.planned.name));
      if (!first) return "none of its links has a running node at both ends";
      return `${first.planned.name} is not running: ${first.why ?? "it was never started"}`;
    }
    const open = others.map((run) => run.planned);
    const unfit =
      whyUnfit(planned, { open, stopped, toJoin }, nodes, this.#options) ??
      whyNoChange(planned, programsIn(cluster)) ??
      this.#whyBusy(planned);
    if (unfit !== null) return unfit;
    const left = driveEnds - clock.now();
    const { slotMs } = plan.consensus;
    const span = spanMs(planned, slotMs);
    // Faults start slightly late in practice, so allow one extra slot if the plan says that this one fits.
    const late = planned.at + span <= plan.durationMs ? slotMs : 0;
    return left + late >= span ? null : tooLate(left, span);
  }

  /**
   * Returns a reason to skip a fault if another fault is still stopping one of its targets; otherwise null. Such a
   * target still runs, but would be gone before the next control call reached it.
   */
  #whyBusy(planned: ForeseenFault): string | null {
    if (!kindOf(planned).takesDown) return null;
    for (const { isBeginning, planned: other } of this.#runs.values()) {
      const target = planned.targets.find((name) => other.targets.includes(name));
      if (isBeginning && target && kindOf(other).takesDown === "stopped")
        return `${other.fault} is still stopping ${target}`;
    }
    return null;
  }
}

/** The log of a container or pod can be this far behind its node. */
const LOG_DELAY_MS = 2_000;
const LOG_LOOK_MS = 250;

/** Returns the node that made the newest canonical block; null if unknown. */
export async function newestLeader({ clock, feed, signal }: RunContext): Promise<string | null> {
  const { id } = feed.head();
  const deadline = clock.now() + LOG_DELAY_MS;
  for (;;) {
    const leader = feed.leaderOf(id);
    if (leader !== null || clock.now() >= deadline) return leader;
    await clock.sleep(LOG_LOOK_MS, signal);
  }
}

/** Returns the nodes that direct control calls have stopped, paused or cut off from the group with the most stake. */
function heldByCalls({ clock, driveEnds, plan, recorded = [] }: RunContext): readonly string[] {
  // Once the workloads have ended, report no nodes. Steps may leave a node down for good, and a wait that makes
  // allowance for that node would then never time out.
  if (clock.now() >= driveEnds) return [];
  const open = withCause(foldIntervals(recorded), "control").filter(({ undone }) => undone === null);
  if (open.length === 0) return [];
  const { nodes } = plan.topology;
  const down = open.filter(holdsProcess).flatMap(({ targets }) => targets);
  const cut = open.flatMap(({ links }) => links.filter(({ loss }) => loss === 1));
  const up = nodes.filter(({ name }) => !down.includes(name));
  const main = richest(connectedGroups(up, new Set(cut.map(({ from, to }) => `${from}>${to}`))));
  return nodes.filter((node) => !main.includes(node)).map(({ name }) => name);
}

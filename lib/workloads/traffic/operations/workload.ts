import { must } from "../../../core/errors.ts";
import { pause } from "../../../core/wait.ts";
import type { RunningNode } from "../../../model/backend/cluster.ts";
import type { RunContext } from "../../../model/run-context.ts";
import type { Workload } from "../../../model/workload.ts";
import { blockIntervalMs } from "../../../plan/forecast.ts";
import { inOrder, nodeOf, Outcomes, timeOf } from "../actions.ts";
import { allIncluded, fittedShare, untilOver, WorkloadStage } from "../stage.ts";
import { beyondLimits, detailsOf, type Operation } from "./action.ts";
import type { OwnWallet } from "./action-run.ts";
import { drawOperations } from "./draw.ts";
import { KINDS } from "./kinds.ts";
import type { OperationsOptions } from "./options.ts";
import { UnevenTurns } from "./turns.ts";
import { OperationWallets } from "./wallets.ts";

/** A burst begins at most once in this many blocks, so that the chain can catch up. */
const BURST_BLOCKS = 50;

/** Sends a list of operations, or starts random ones at a steady rate. */
export class OperationsWorkload implements Workload {
  readonly name: string;
  readonly #options: OperationsOptions;
  readonly #outcomes: Outcomes;
  #wallets: OperationWallets | undefined;

  constructor(name: string, options: OperationsOptions) {
    this.name = name;
    this.#options = options;
    this.#outcomes = new Outcomes(name);
  }

  get #usable(): readonly OwnWallet[] {
    return this.#wallets?.usable ?? [];
  }

  async probe(ctx: RunContext): Promise<void> {
    const wallets = new OperationWallets(ctx, this.#options);
    this.#wallets = wallets;
    if (await wallets.ask(ctx)) await this.#repairing(ctx, () => wallets.probe(ctx));
  }

  async start(ctx: RunContext): Promise<void> {
    const { actions } = this.#options;
    for (const [n, action] of actions?.entries() ?? []) this.#outcomes.expect(n, action);
    try {
      if (!this.#wallets) {
        this.#wallets = new OperationWallets(ctx, this.#options);
        await this.#wallets.ask(ctx);
      }
      const wallets = this.#wallets;
      if (!actions && wallets.sendable.kinds.length === 0) return;
      await this.#repairing(ctx, async (stage) => {
        await (actions ? this.#sendList(ctx, wallets, actions) : this.#sendAtRate(ctx, wallets, stage));
        await untilOver(ctx);
      });
    } finally {
      this.#outcomes.cut(ctx);
    }
  }

  /** Sends a list. Each operation waits until its node answers, and ends when the chain has its transactions. */
  #sendList(ctx: RunContext, wallets: OperationWallets, actions: readonly Operation[]): Promise<void> {
    const { kinds, flaws } = wallets.sendable;
    const walletOf = (action: Operation) => must(wallets.all[action.wallet ?? 0], "a wallet");
    // These waits need no timeout, because the signal aborts when the run's duration is over.
    const later = () => ctx.clock.sleep(ctx.plan.consensus.slotMs / 2, ctx.signal);
    return inOrder(ctx, actions, walletOf, async (action, n) => {
      const wallet = walletOf(action);
      const isKnown = kinds.includes(action.kind) && (!action.flaw || flaws.includes(action.flaw));
      const isCarried = isKnown && beyondLimits(action, wallets.limits).length === 0;
      if (!isCarried || wallet.isSpoilt) {
        const why = isCarried
          ? "a wrong transaction or a probe may have spent the wallet's note"
          : "this build can't carry it";
        return this.#outcomes.end(ctx, n, "not-started", why);
      }
      const find = () => answering(ctx).find(({ planned }) => planned.name === nodeOf(action, ctx.plan));
      let node = find();
      for (; !node; node = find()) await later();
      await this.#perform(ctx, wallets, action, { n, wallet, node });
      while (wallet.outbox.missing(ctx).length > 0) await later();
    });
  }

  async #sendAtRate(ctx: RunContext, wallets: OperationWallets, { tasks }: WorkloadStage): Promise<void> {
    const { clock, events, nodeKind, plan, signal } = ctx;
    const { idle, rate, uneven } = this.#options;
    const next = drawOperations(ctx, wallets.sendable, wallets.limits, uneven);
    const turns = uneven && new UnevenTurns(ctx, rate);
    const together = turns?.together ?? 1;
    const random = ctx.random("turns");
    const intervalMs = blockIntervalMs(plan, nodeKind);
    const distanceMs = intervalMs / (rate * fittedShare(ctx, this.name));
    const timeOfTurn = (n: number) => Math.ceil((n - (n % together)) * distanceMs);
    const busy = new Map<OwnWallet, Operation>();
    const from = clock.now();
    let burstFromMs = 0;
    for (let n = 0, ms = 0; from + ms < ctx.driveEnds; ms = timeOfTurn(++n)) {
      await clock.sleep(Math.max(0, from + ms - clock.now()), signal);
      if (idle.some(({ atMs, forMs }) => ms >= atMs && ms < atMs + forMs)) continue;
      const free = wallets.usable.filter((wallet) => !busy.has(wallet) && wallet.outbox.missing(ctx).length === 0);
      const nodes = answering(ctx);
      // Don't draw the next operation until it can start, so that none is skipped.
      if (free.length === 0 || nodes.length === 0) {
        events.emit("operation.missed", { n, why: free.length === 0 ? "no wallet is free" : "no node answers" });
        continue;
      }
      const due = next();
      if (KINDS[due.kind].isBurst && ms < burstFromMs) continue;
      if (KINDS[due.kind].isBurst) burstFromMs = ms + BURST_BLOCKS * intervalMs;
      const wallet = random.pick(free);
      const { drawn, node } = turns?.place(due, nodes, [...busy.values()]) ?? { drawn: due, node: random.pick(nodes) };
      // Give every action but the first a start time of at least 1 ms. When the recorded actions are replayed as a
      // list, one without a time would wait for all earlier actions.
      const time = timeOf(n === 0 ? 0 : Math.max(1, ms));
      const action = { ...drawn, ...time, node: node.planned.name, wallet: wallets.all.indexOf(wallet) };
      busy.set(wallet, action);
      tasks.add(this.#perform(ctx, wallets, action, { n, wallet, node }).finally(() => busy.delete(wallet)));
    }
  }

  async #perform(
    ctx: RunContext,
    wallets: OperationWallets,
    action: Operation,
    means: { readonly n: number; readonly wallet: OwnWallet; readonly node: RunningNode },
  ): Promise<void> {
    const { kind, seed, age } = action;
    ctx.signal.throwIfAborted();
    this.#outcomes.begin(means.n, action);
    ctx.events.emit("operation.started", { n: means.n, kind });
    const end = await wallets.attempt(ctx, { ...means, seed, age }, (run) => KINDS[kind].run(run, detailsOf(action)));
    this.#outcomes.end(ctx, means.n, end.outcome, end.why);
  }

  resend(ctx: RunContext): Promise<void> {
    return this.#repairing(ctx, () => untilOver(ctx));
  }

  settle(ctx: RunContext): Promise<void> {
    const pending = () => {
      const missing = this.#usable.flatMap(({ outbox }) => outbox.missing(ctx)).flatMap(({ rivals }) => rivals);
      return missing[0] ? `${missing.length} are missing, the first is ${missing[0].tx.id}` : null;
    };
    return this.#repairing(ctx, () => allIncluded(ctx, "transaction", pending));
  }

  /** Runs `main`. Meanwhile, each wallet resends its lost transactions. */
  async #repairing(ctx: RunContext, main: (stage: WorkloadStage) => Promise<void>): Promise<void> {
    const done = new AbortController();
    // Don't copy the context: copying would read `ctx.$`, which opens a shell.
    const inner: RunContext = Object.create(ctx, { signal: { value: AbortSignal.any([ctx.signal, done.signal]) } });
    const stage = new WorkloadStage(this.name, inner);
    const repair = async (wallet: OwnWallet) => {
      while (!inner.signal.aborted) {
        wallet.isSpoilt ||= wallet.outbox.isSpoilt(inner);
        await wallet.outbox.repair(stage);
        await pause(ctx.clock, ctx.plan.consensus.slotMs, inner.signal);
      }
    };
    for (const wallet of this.#usable) stage.tasks.add(repair(wallet));
    const work = main(stage).finally(() => done.abort());
    await stage.tasks.within(work);
    if (!ctx.signal.aborted) await work;
  }
}

function answering({ cluster, feed }: RunContext): readonly RunningNode[] {
  const views = feed.views();
  return cluster
    .running()
    .filter(({ planned, start }) =>
      views.some((view) => view.node === planned.name && view.start === start && view.silence === undefined),
    );
}

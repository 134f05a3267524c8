import { pause } from "../../core/wait.ts";
import type { RunningNode } from "../../model/cluster.ts";
import type { RunContext } from "../../model/run-context.ts";
import type { Workload } from "../../model/workload.ts";
import { blockIntervalMs } from "../../plan/forecast.ts";
import { deckOf } from "../draws.ts";
import { allIncluded, fittedShare, untilOver, WorkloadStage } from "../stage.ts";
import { ActionRun, type OwnWallet } from "./action-run.ts";
import { byteBurst, configuration, deposit, largeMessage, message, withdrawal } from "./channels.ts";
import { BURSTS, type OperationKind, type OperationsOptions } from "./options.ts";
import { chain, claim, countBurst, declaration, funded, join, payment, repeat, rivals, split } from "./payments.ts";
import { OperationWallets } from "./wallets.ts";
import { wrong } from "./wrong.ts";

const SCRIPTS: Readonly<Record<Exclude<OperationKind, "wrong">, (action: ActionRun) => Promise<void>>> = {
  payment,
  split,
  join,
  chain,
  rivals,
  repeat,
  message,
  "large-message": largeMessage,
  configuration,
  deposit,
  withdrawal,
  declaration,
  funded,
  claim,
  "byte-burst": byteBurst,
  "count-burst": countBurst,
};

/** There are many flaws, so `wrong` has this many turns for each turn of another kind. */
const WRONG_TURNS = 4;
/** A burst begins at most once in this many blocks, so that the chain can catch up. */
const BURST_BLOCKS = 50;

/** Begins operations at a steady rate, each with a free wallet at a node that is drawn. */
export class OperationsWorkload implements Workload {
  readonly name: string;
  readonly #options: OperationsOptions;
  #wallets: OperationWallets | undefined;

  constructor(name: string, options: OperationsOptions) {
    this.name = name;
    this.#options = options;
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
    const { clock, events, nodeKind, plan, signal } = ctx;
    const options = this.#options;
    if (!this.#wallets) {
      this.#wallets = new OperationWallets(ctx, options);
      await this.#wallets.ask(ctx);
    }
    const wallets = this.#wallets;
    const { kinds, flaws } = wallets.sendable;
    if (kinds.length === 0) return;
    const rate = options.rate * fittedShare(ctx, this.name);
    const random = ctx.random("turns");
    const turns = kinds.flatMap((kind) => Array<OperationKind>(kind === "wrong" ? WRONG_TURNS : 1).fill(kind));
    const nextKind = deckOf(turns, ctx.random("kinds"));
    const nextFlaw = deckOf(flaws, ctx.random("flaws"));
    const intervalMs = blockIntervalMs(plan, nodeKind);
    const busy = new Set<OwnWallet>();

    const perform = async (n: number, kind: OperationKind, wallet: OwnWallet, node: RunningNode) => {
      const script = kind === "wrong" ? (action: ActionRun) => wrong(action, nextFlaw()) : SCRIPTS[kind];
      const why = await wallets.attempt(ctx, n, wallet, node, script).finally(() => busy.delete(wallet));
      if (why !== null) events.emit("operation.abandoned", { n, why });
    };

    await this.#repairing(ctx, async ({ tasks }) => {
      const from = clock.now();
      let burstFrom = from;
      for (let n = 0, at = from; at < ctx.driveEnds; at = from + (++n * intervalMs) / rate) {
        await clock.sleep(Math.max(0, at - clock.now()), signal);
        if (options.idle.some(({ atMs, forMs }) => at - from >= atMs && at - from < atMs + forMs)) continue;
        const free = wallets.usable.filter((wallet) => !busy.has(wallet) && wallet.outbox.missing(ctx).length === 0);
        const nodes = answering(ctx);
        // A kind keeps its turn until it can begin.
        if (free.length === 0 || nodes.length === 0) {
          events.emit("operation.missed", { n, why: free.length === 0 ? "no wallet is free" : "no node answers" });
          continue;
        }
        const kind = nextKind();
        if (BURSTS.includes(kind) && at < burstFrom) continue;
        if (BURSTS.includes(kind)) burstFrom = at + BURST_BLOCKS * intervalMs;
        const wallet = random.pick(free);
        busy.add(wallet);
        events.emit("operation.started", { n, kind });
        tasks.add(perform(n, kind, wallet, random.pick(nodes)));
      }
      await untilOver(ctx);
    });
  }

  resend(ctx: RunContext): Promise<void> {
    return this.#repairing(ctx, () => untilOver(ctx));
  }

  settle(ctx: RunContext): Promise<void> {
    const pending = () => {
      const missing = this.#usable.flatMap(({ outbox }) => outbox.missing(ctx)).flat();
      return missing[0] ? `${missing.length} are missing, the first is ${missing[0].tx.id}` : null;
    };
    return this.#repairing(ctx, () => allIncluded(ctx, "transaction", pending));
  }

  /** Runs `main`. Meanwhile, each wallet sends again what gets lost. */
  async #repairing(ctx: RunContext, main: (stage: WorkloadStage) => Promise<void>): Promise<void> {
    const done = new AbortController();
    // A copy would read `ctx.$`, which opens a shell.
    const inner: RunContext = Object.create(ctx, { signal: { value: AbortSignal.any([ctx.signal, done.signal]) } });
    const stage = new WorkloadStage(this.name, inner);
    const repair = async ({ outbox }: OwnWallet) => {
      while (!inner.signal.aborted) {
        await outbox.repair(inner);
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

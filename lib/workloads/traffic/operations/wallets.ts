import { CodedError, must } from "../../../core/errors.ts";
import { packed, packedLength } from "../../../core/packed-text.ts";
import type { Outcome } from "../../../model/actions.ts";
import type { NamedWallets } from "../../../model/node/node-chain.ts";
import type { ChainFeature, ChainLimits, ChainOperations } from "../../../model/operations.ts";
import type { RunContext } from "../../../model/run-context.ts";
import type { Operation } from "./action.ts";
import { Abandoned, ActionRun, type OwnWallet } from "./action-run.ts";
import { FLAW_KINDS } from "./flaws.ts";
import { KINDS } from "./kinds.ts";
import { limitsOf, OPERATION_WALLETS, type OperationsOptions, sendable } from "./options.ts";
import { Outbox } from "./outbox.ts";
import { PLAINEST } from "./plainest.ts";
import { Probe, type Probed } from "./probe.ts";

/**
 * The maximum number of requests to record. Nobody would repeat more of them by hand, and a burst would bloat the event
 * file.
 */
const MOST_REQUESTS = 64;
const MOST_CHARACTERS = 2 ** 19;

/**
 * Records the HTTP requests for the first transactions of a list of operations, so that a bug report can show how to
 * repeat them by hand.
 */
class SentLog {
  #requests = 0;
  #characters = 0;

  /** Wraps `chain` so that it records what the wallet with this number submits. */
  through(chain: ChainOperations, wallet: number, { events }: RunContext): ChainOperations {
    return {
      ...chain,
      at: (node) => {
        const client = chain.at(node);
        return {
          ...client,
          submit: (tx, signal) => {
            const hasRoom = this.#requests++ < MOST_REQUESTS && this.#characters < MOST_CHARACTERS;
            const request = hasRoom && chain.overHttp.submission(tx);
            if (request) {
              const body = packed(request.body);
              this.#characters += packedLength(body);
              events.emit("operation.sent", { tx: tx.id, node: node.planned.name, wallet, ...request, body });
            }
            return client.submit(tx, signal);
          },
        };
      },
    };
  }
}

const isOfChannels = (feature: ChainFeature | null) => feature === "channels" || feature === "channel-notes";
const isOfDeclarations = (feature: ChainFeature | null) =>
  feature === "unique-providers" || feature === "withdrawal-notes";

/** The wallets of the workload `operations`, and what they can send to this build. */
export class OperationWallets {
  readonly #options: OperationsOptions;
  #chain: ChainOperations;
  readonly #named: NamedWallets;
  readonly #sent = new SentLog();
  readonly all: readonly OwnWallet[];
  #features: readonly ChainFeature[];
  /**
   * The types of operation whose trial transactions were included before the traffic started. Undefined if none were
   * sent.
   */
  #taken: ReadonlySet<Probed> | undefined;

  constructor({ nodeKind, plan }: RunContext, options: OperationsOptions) {
    this.#options = options;
    this.#chain = must(nodeKind.chain?.operations?.(plan), "the operations of the chain");
    this.#named = must(nodeKind.chain?.namedWallets?.(plan), "the named wallets");
    this.all = OPERATION_WALLETS.map(({ name }) => ({
      key: this.#named.keyOf(name),
      outbox: new Outbox(this.#chain, plan.consensus.k),
    }));
    this.#features = this.#chain.features;
  }

  get usable(): readonly OwnWallet[] {
    return this.all.filter(({ isSpoilt }) => !isSpoilt);
  }

  get limits(): ChainLimits {
    return limitsOf(this.#options, this.#chain.limits);
  }

  get sendable(): ReturnType<typeof sendable> {
    return sendable(this.#options, this.#features);
  }

  /**
   * Asks the nodes for their limits, and which features their builds lack. Returns false if all builds of this kind have the same features.
   */
  async ask({ cluster, events, signal }: RunContext): Promise<boolean> {
    const names = () => [...this.sendable.kinds, ...this.sendable.flaws];
    const { kinds, flaws } = this.#options;
    const named = [...(kinds ?? []), ...(kinds?.includes("wrong") === false ? [] : (flaws ?? []))];
    const wanted = [...new Set([...names(), ...named])];
    const nodes = cluster.running().filter((node) => this.#chain.at(node).lacks);
    const told: Partial<ChainLimits>[] = [];
    for (const node of nodes) {
      try {
        const lacking = await this.#chain.at(node).lacks?.(signal);
        this.#features = this.#features.filter((feature) => !lacking?.includes(feature));
        told.push((await this.#chain.at(node).limits?.(signal)) ?? {});
        // A snapshot can have the declarations of an earlier run.
        const declared = (await node.client.declarations?.({ signal }))?.map(({ zkId }) => zkId);
        for (const wallet of this.all) if (declared?.includes(wallet.key)) wallet.hasDeclared = true;
      } catch (thrown) {
        // Ignore a node that doesn't answer. The expectations report it.
        if (signal.aborted || !(thrown instanceof CodedError)) throw thrown;
      }
    }
    this.#adoptLimits(told);
    const lost = wanted.filter((name) => !names().includes(name));
    const asked = lost.filter((name) => named.includes(name));
    if (lost.length > 0) events.emit("operation.unsupported", { names: lost, ...(asked.length > 0 && { asked }) });
    return nodes.length > 0;
  }

  /** A patch, a checkout's template or a newer build may set other limits than the plan has assumed. */
  #adoptLimits(told: readonly Partial<ChainLimits>[]): void {
    const planned = this.#chain.limits;
    const least = (key: keyof ChainLimits) => Math.min(planned[key], ...told.map((one) => one[key] ?? planned[key]));
    const limits = {
      ...planned,
      messageBytes: least("messageBytes"),
      blockBytes: least("blockBytes"),
      blockTxs: least("blockTxs"),
    };
    this.#chain = { ...this.#chain, limits };
    // A transaction just above these limits is valid for a node that allows more.
    if (
      told.some(
        ({ messageBytes = 0, blockBytes = 0 }) => messageBytes > limits.messageBytes || blockBytes > limits.blockBytes,
      )
    )
      this.#features = this.#features.filter((feature) => feature !== "excess");
  }

  /** Sends the simplest form of each operation that the workload will need, each from its own wallet. */
  async probe(ctx: RunContext): Promise<void> {
    const { kinds, flaws } = this.sendable;
    const needed: (ChainFeature | null)[] = [
      null,
      ...kinds.map((kind) => KINDS[kind].needs),
      ...flaws.map((flaw) => FLAW_KINDS[flaw].needs),
    ];
    // Probe all channel operations if one is needed, because they depend on each other.
    if (needed.some(isOfChannels)) needed.push(...this.#features.filter(isOfChannels));
    if (needed.some(isOfDeclarations)) needed.push("declarations");
    const nodes = ctx.cluster.running();
    const taken = new Map<Probed, boolean>();
    const provider = this.all.findLast(({ hasDeclared }) => !hasDeclared);
    const others = this.all.filter((wallet) => wallet !== provider);
    const send = async (act: Probed, work: (probe: Probe) => Promise<unknown>) => {
      const wallet = act === "retire" ? provider : others.pop();
      const node = nodes[others.length % nodes.length];
      if (!wallet || !node) return;
      if (wallet === provider) wallet.hasDeclared = true;
      const { why: said } = await this.attempt(ctx, { n: -1, seed: -1, wallet, node }, (action) =>
        work(new Probe(action, taken)),
      );
      // Record the outcome here only if the trial transaction was never sent because the wallet has no note. In all
      // other cases, `Probe` has recorded it.
      if (said !== undefined && !wallet.note)
        ctx.events.emit("operation.probed", { act, node: node.planned.name, outcome: "undecided", said });
    };
    await Promise.all([
      ...PLAINEST.filter(({ needs }) => needed.includes(needs)).map((one) =>
        send(one.act, (probe) => one.send(probe.sender)),
      ),
      ...(needed.includes("funding") ? [send("fund", (probe) => probe.fund())] : []),
    ]);
    this.#taken = new Set([...taken.keys()].filter((act) => taken.get(act)));
  }

  /** Runs operation number `n` with a wallet at a node. Returns its outcome, and why it ended early. */
  async attempt(
    ctx: RunContext,
    { n, seed, age, wallet, node }: Pick<ActionRun, "n" | "wallet" | "node"> & Pick<Operation, "seed" | "age">,
    work: (action: ActionRun) => Promise<unknown>,
  ): Promise<{ readonly outcome: Outcome; readonly why?: string }> {
    const others = this.all.filter((other) => other !== wallet).map(({ key }) => key);
    const canSend = (type: Probed) =>
      this.#taken?.has(type) ?? (type !== "move" || this.#features.includes("channel-notes"));
    const chain = this.#options.actions ? this.#sent.through(this.#chain, this.all.indexOf(wallet), ctx) : this.#chain;
    const action = new ActionRun(n, { seed, age }, { ctx, chain, limits: this.limits, wallet, others, node, canSend });
    try {
      wallet.note ??= (await this.#named.at(node.client).notes(wallet.key, ctx.signal)).toSorted(
        (a, b) => b.value - a.value,
      )[0];
      await work(action);
      return { outcome: "done" };
    } catch (thrown) {
      // A node's error only ends this operation. A fault may have caused it, and other expectations judge the node.
      if (ctx.signal.aborted || !(thrown instanceof Abandoned || thrown instanceof CodedError)) throw thrown;
      return { outcome: thrown instanceof Abandoned ? thrown.outcome : "unknown", why: thrown.message };
    }
  }
}

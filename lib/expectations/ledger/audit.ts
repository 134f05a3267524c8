/**
 * Compares the nodes with the model while they run. Only a running node can be asked twice, or about older blocks. So
 * the events record only the differences and the number of comparisons, and not the chain.
 *
 * A "look" is one round of visits to some nodes. A "visit" reads a node's tip, replays its chain up to there, and asks
 * about a sample of keys, transactions and channels. A wrong answer that names its tip is a violation at once. Any
 * other difference is a "doubt", which a second visit must confirm.
 */

import { CodedError, errorText } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import type { Random } from "../../core/random.ts";
import { pause } from "../../core/wait.ts";
import type { RunningNode } from "../../model/backend/cluster.ts";
import type { HeaderId, NotePublicKey } from "../../model/chain/types.ts";
import { Timeline } from "../../model/evidence/folds/timeline.ts";
import type { StopKind } from "../../model/expectation.ts";
import type { BlockFeed } from "../../model/feed.ts";
import type { Account, ChainLedger } from "../../model/node/chain-ledger.ts";
import { type StatusError, serverErrorOf } from "../../model/node/status-error.ts";
import type { RunContext } from "../../model/run-context.ts";
import type { Violation } from "../../model/verdict.ts";
import { pollUnitMs } from "../../plan/clock.ts";
import { type Funded, leftOut, unusableNote } from "./fundings.ts";
import { inspect, type Scope } from "./inspect.ts";
import { RecentActivity } from "./recent-activity.ts";
import { AuditRecord } from "./record.ts";
import { Replay } from "./replay.ts";
import { Reservations } from "./reservations.ts";
import { genesisState } from "./rules.ts";
import { lookForStuck } from "./spread.ts";
import type { Doubt, Visit } from "./visit.ts";

const TIMEOUT_MS = 5_000;
/** The final audit sends no more balance requests after this time. */
const LAST_LOOK_MS = 8_000;
/** A node gets this many slots to correct a doubtful answer. */
const SECOND_VISIT_SLOTS = 2;
/** The maximum number of attempts to visit a node. A visit is repeated if the node's tip moves meanwhile. */
const ATTEMPTS = 3;
/** Between faults, the nodes are audited every this many blocks, or more often if k is small. */
const BLOCKS_PER_LOOK = 5;
/** Each periodic audit visits at most this many nodes in rotation, and at most this many more that a fault has hit. */
const NODES_PER_LOOK = 8;
/** The model keeps the states of this many blocks beyond k. */
const SPARE_STATES = 64;
/** How many accounts, transactions and channels each periodic audit checks on a node. */
const GLANCE = { accounts: 12, txs: 32, channels: 2 };
/** How many accounts, transactions and channels are checked on a node that is about to stop. */
const FAREWELL = { accounts: 64, txs: 128, channels: 8 };
/** The sample sizes of the final audit, for all nodes together. */
const SURVEY = { accounts: 1_300, txs: 2_000, channels: 100 };
/** The embedded node reads every note for a balance, so a large genesis allows fewer requests. */
const NOTES_READ = 10_000_000;

const audits = new WeakMap<BlockFeed, Audit>();

function auditOf(ctx: RunContext, ledger: ChainLedger): Audit {
  return getOrMake(audits, ctx.feed, () => new Audit(ctx, ledger));
}

/** Audits the nodes in turn and after each fault, until the final audit begins. */
export async function watchLedger(ctx: RunContext): Promise<void> {
  const ledger = await ctx.nodeKind.chainLedger?.();
  if (ledger) await auditOf(ctx, ledger).watch(ctx.signal);
}

/** Audits a node that a step is about to stop. */
export async function compareBeforeStop(ctx: RunContext, node: RunningNode, stop: StopKind): Promise<void> {
  const ledger = await ctx.nodeKind.chainLedger?.();
  if (ledger) await auditOf(ctx, ledger).beforeStop(node, stop, ctx.signal);
}

/** Makes the final audit, of every running node. */
export async function closeLedger(ctx: RunContext): Promise<void> {
  const ledger = await ctx.nodeKind.chainLedger?.();
  if (ledger) return await auditOf(ctx, ledger).close(ctx.signal);
  ctx.events.emit("ledger.skipped", { why: "the model needs the genesis, which only the run that made it knows" });
}

class Audit {
  readonly #ctx: RunContext;
  readonly #ledger: ChainLedger;
  readonly #replay: Replay;
  readonly #record: AuditRecord;
  readonly #random: Random;
  readonly #accounts: ReadonlyMap<NotePublicKey, Account>;
  readonly #activity = new RecentActivity();
  readonly #closing = new AbortController();
  /** The nodes that were compared, with the height of their last visit. */
  readonly #visited = new Map<string, number>();
  readonly #unanswered = new Map<string, string>();
  /** The nodes whose last visit ended with a status of 500 or more. */
  readonly #erred = new Map<string, StatusError["answer"]>();
  readonly #fundings = new Set<Funded>();
  readonly #reservations: Reservations;
  #foreign: string | null | undefined;
  #watching: Promise<void> = Promise.resolve();

  constructor(ctx: RunContext, ledger: ChainLedger) {
    const { feed, plan, clock, chainStart } = ctx;
    this.#ctx = ctx;
    this.#ledger = ledger;
    this.#record = new AuditRecord(ctx.events, [...(plan.knownFaults ?? []), ...(ctx.nodeKind.knownFaults ?? [])]);
    this.#random = ctx.random("samples");
    this.#accounts = new Map(ledger.accounts.map((account) => [account.key, account]));
    let root = feed.head();
    for (let parent = feed.block(root.parent); parent && root.height > 0; parent = feed.block(root.parent))
      root = parent;
    this.#replay = new Replay(genesisState(root.id, ledger.genesis), plan.consensus.k + SPARE_STATES);
    this.#reservations = new Reservations(ledger.reservedBlocks ?? 0, (finding) => this.#record.violation(finding));
    ledger.onFunded?.((funding) => {
      const t = clock.now();
      const view = feed.views().find(({ node }) => node === funding.node);
      if (!view || this.#closing.signal.aborted) return;
      const slot = Math.ceil((t - chainStart) / plan.consensus.slotMs);
      this.#fundings.add({ ...funding, t, slot, shownTip: view.tip });
      // Don't check the note reservations of a node whose settings a step has changed.
      if (ctx.recorded?.some((event) => event.type === "node.altered" && event.node === view.node)) return;
      const heights = {
        height: view.height,
        finalHeight: feed.block(view.lib)?.height ?? 0,
        headHeight: feed.head().height,
      };
      const node = ctx.cluster.node(view.node);
      if (node.state === "running") this.#reservations.add({ ...funding, ...heights, t, start: node.start });
    });
  }

  watch(signal: AbortSignal): Promise<void> {
    const over = AbortSignal.any([signal, this.#closing.signal]);
    this.#watching = this.#watch(over).catch((thrown: unknown) => {
      if (!over.aborted) throw thrown;
    });
    return this.#watching;
  }

  async #watch(signal: AbortSignal): Promise<void> {
    const { clock, feed, plan, recorded = [] } = this.#ctx;
    const every = Math.max(1, Math.min(BLOCKS_PER_LOOK, plan.consensus.k >> 1));
    let lastHeight = feed.head().height;
    // Skip the events so far, so that the nodes' first starts aren't mistaken for recoveries from faults.
    let lastSeq = recorded.at(-1)?.seq ?? 0;
    for (let turn = 0; !this.#foreign; ) {
      // Vary the pause, because audits that always came just after a block would see only empty mempools.
      await pause(clock, Math.round(pollUnitMs(plan) * (0.5 + this.#random.float())), signal);
      if (signal.aborted) return;
      const recovered = new Timeline({ events: recorded, plan }).recoveredAfter(lastSeq);
      lastSeq = recorded.at(-1)?.seq ?? 0;
      const { height } = feed.head();
      if (recovered.size === 0 && Math.abs(height - lastHeight) < every) continue;
      lastHeight = height;
      // Skip nodes that are far behind, because the ledger model would have to replay the chain from the genesis for
      // them.
      const nodes = this.#answering(height - this.#replay.depth / 2);
      // Visit each node within k blocks, so that it still has the ledger of the block at which it went wrong.
      const count = Math.min(NODES_PER_LOOK, Math.ceil((nodes.length * every) / plan.consensus.k));
      const inTurn = Array.from({ length: count }, () => nodes[turn++ % nodes.length] ?? []).flat();
      const hit = nodes.filter(({ planned }) => recovered.has(planned.name));
      await this.#look([...new Set([...hit.slice(0, NODES_PER_LOOK), ...inTurn])], () => GLANCE, signal);
    }
  }

  async beforeStop(node: RunningNode, stop: StopKind, signal: AbortSignal): Promise<void> {
    const { name } = node.planned;
    if (!this.#answering(0).some(({ planned }) => planned.name === name)) return;
    const accounts = Math.min(FAREWELL.accounts, Math.ceil(NOTES_READ / this.#replay.genesis.notes.size));
    // Set the reason in advance. It is reported if the visit times out.
    this.#unanswered.set(name, `it didn't answer in time before its ${stop}`);
    await this.#look([node], () => ({ ...FAREWELL, accounts, isHurried: stop === "kill" }), signal);
  }

  async close(signal: AbortSignal): Promise<void> {
    const { clock, cluster, events } = this.#ctx;
    this.#closing.abort();
    await Promise.allSettled([this.#watching]);
    const nodes = this.#answering(0);
    const accounts = Math.min(SURVEY.accounts, Math.ceil(NOTES_READ / this.#replay.genesis.notes.size));
    const until = clock.now() + LAST_LOOK_MS;
    const share = (total: number, index: number) => Math.floor((total + nodes.length - 1 - index) / nodes.length);
    // Warn about a node that is down only if it was never compared with the model.
    for (const name of this.#visited.keys()) this.#unanswered.delete(name);
    for (const { planned } of cluster.running()) this.#unanswered.set(planned.name, "it doesn't answer");
    const sizes = (index: number) => ({
      accounts: share(accounts, index),
      txs: Math.max(4, share(SURVEY.txs, index)),
      channels: Math.max(1, share(SURVEY.channels, index)),
      isLate: () => clock.now() > until,
    });
    await this.#look(nodes, sizes, signal);
    await Promise.all([this.#askAgain(signal), lookForStuck(this.#ctx, this.#ledger, nodes, signal)]);
    if (this.#foreign) return events.emit("ledger.skipped", { why: this.#foreign });
    const { limits } = this.#ledger;
    events.emit("ledger.compared", {
      nodes: this.#visited.size,
      ...this.#record.counts,
      unanswered: [...this.#unanswered].map(([node, why]) => ({ node, why })),
      ...(limits !== undefined && { limits }),
    });
  }

  /**
   * Retries the nodes that gave a server error. A node that repeats its error must be reported for that, and not just
   * as "not compared".
   */
  async #askAgain(signal: AbortSignal): Promise<void> {
    const { clock, plan, recorded = [] } = this.#ctx;
    const before = new Map(this.#erred);
    const nodes = this.#answering(0).filter(({ planned }) => before.has(planned.name));
    if (nodes.length === 0) return;
    await clock.sleep(SECOND_VISIT_SLOTS * plan.consensus.slotMs, signal);
    await this.#look(nodes, () => GLANCE, signal);
    for (const { planned, start } of nodes) {
      const node = planned.name;
      const answer = this.#erred.get(node);
      // Ignore server errors until the node is online, because a starting node may answer before its services are
      // ready.
      const isOnline = recorded.some((one) => one.type === "node.online" && one.node === node && one.start === start);
      if (!answer || answer.route !== before.get(node)?.route || !isOnline) continue;
      const { route, status } = answer;
      const text = `${node} keeps answering ${route} with status ${status}: ${answer.text}`;
      this.#record.violation({ kind: "server-error", text, node, fields: { route, status, said: answer.text } });
    }
  }

  /** Returns the running nodes that answer the feed, and have reached this height. */
  #answering(height: number): RunningNode[] {
    const views = new Map(this.#ctx.feed.views().map((view) => [view.node, view]));
    return this.#ctx.cluster.running().filter(({ planned }) => {
      const view = views.get(planned.name);
      return view?.silence === undefined && (view?.height ?? 0) >= height;
    });
  }

  async #look(nodes: readonly RunningNode[], sizes: (index: number) => Sizes, signal: AbortSignal): Promise<void> {
    if (nodes.length > 0) this.#record.counts.looks++;
    await Promise.all(
      nodes.map(async (node, index) => {
        const { name } = node.planned;
        this.#erred.delete(name);
        try {
          await this.#examine(node, sizes(index), signal);
          this.#unanswered.delete(name);
        } catch (thrown) {
          // Ignore a failed request: faults stop nodes in the middle of an audit, and other checks report a node that
          // doesn't answer.
          const now = this.#ctx.cluster.node(name);
          const hasEnded = now.state !== "running" || now.start !== node.start;
          if (signal.aborted || !(thrown instanceof CodedError || hasEnded)) throw thrown;
          this.#unanswered.set(name, errorText(thrown));
          const answer = serverErrorOf(thrown);
          if (answer) this.#erred.set(name, answer);
        }
      }),
    );
  }

  async #examine(node: RunningNode, sizes: Sizes, signal: AbortSignal): Promise<void> {
    const { clock, plan } = this.#ctx;
    if (this.#foreign === undefined) {
      this.#foreign = await this.#ledger.readerOf(node).whyForeign?.({ signal, timeoutMs: TIMEOUT_MS });
    }
    if (this.#foreign) return;
    const first = await this.#doubtsOf(node, (visit) => this.#sample(visit, sizes), signal);
    if (first.length === 0 || sizes.isHurried) return;
    await clock.sleep(SECOND_VISIT_SLOTS * plan.consensus.slotMs, signal);
    const subjects = this.#subjectsOf(first);
    const second = await this.#doubtsOf(node, () => ({ subjects, accounts: this.#accountsAmong(subjects) }), signal);
    // A difference counts only if the wrong answer is the same both times. A service that merely lags changes its
    // answer.
    const said = ({ fields }: Violation) => (this.#ledger.answersFromOneState ? "" : fields["said"]);
    const identity = ({ subject, finding }: Doubt) => `${finding.kind} ${subject} ${said(finding)}`;
    const before = new Set(first.map(identity));
    for (const doubt of second) if (before.has(identity(doubt))) this.#record.violation(doubt.finding);
  }

  /** Visits a node, and returns its unconfirmed differences. They are discarded if its tip has moved meanwhile. */
  async #doubtsOf(node: RunningNode, scopeOf: (visit: Visit) => Scope, signal: AbortSignal): Promise<readonly Doubt[]> {
    let scope: Scope | undefined;
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      const visit = await this.#visit(node, signal);
      const doubts = await inspect(visit, scope ?? scopeOf(visit), this.#record);
      this.#visited.set(visit.name, visit.state.block.height);
      this.#checkFundings(visit);
      await this.#readAbandoned(visit);
      if (doubts.length === 0 || (await node.client.info(visit.options)).tip === visit.info.tip) return doubts;
      const subjects = this.#subjectsOf(doubts);
      scope = { subjects, accounts: this.#accountsAmong(subjects) };
    }
    return [];
  }

  async #visit(node: RunningNode, signal: AbortSignal): Promise<Visit> {
    const { feed, plan, recorded = [] } = this.#ctx;
    const { name } = node.planned;
    const ledger = this.#ledger;
    const reader = ledger.readerOf(node);
    const options = { signal, timeoutMs: TIMEOUT_MS };
    const info = await node.client.info(options);
    const finalHeight = feed.block(info.lib)?.height ?? info.height;
    const read = async (id: HeaderId) => {
      // Treat blocks just above the final height as final too, because they may become final while they are read.
      const isLive = (feed.block(id)?.height ?? info.height) > (finalHeight === 0 ? 0 : finalHeight + 2);
      const block = await reader.block(id, isLive, options);
      // Use the block only if it has all known transactions. A damaged copy would make the model blame the correct
      // nodes.
      const txs = new Set(block?.txs.map((tx) => tx.id));
      if (block && (feed.block(id)?.txs ?? []).every((tx) => txs.has(tx))) {
        this.#reservations.read(block);
        return block;
      }
      throw new CodedError("NR-NODE-ANSWER", `${name} doesn't serve block ${id} of its own chain as it was first seen`);
    };
    const state = await this.#replay.at(info.tip, {
      read,
      parentOf: (id) => feed.block(id)?.parent,
      replayed: (result) => this.#record.replayed(name, feed.leaderOf(result.state.block.id), result),
    });
    const activity = this.#activity;
    activity.update(recorded);
    const line = this.#replay.lineOf(state);
    const timeline = new Timeline({ events: recorded, plan });
    return { name, node, info, state, line, finalHeight, ledger, reader, options, feed, activity, timeline };
  }

  /**
   * Chooses what to ask a node about. Most keys are those that changed since its last audit, and the rest are random.
   */
  #sample({ name, line }: Visit, { accounts: count, ...sizes }: Sizes): Scope {
    const all = this.#ledger.accounts;
    const knowsOwn = !this.#activity.withForeignWallet.has(name);
    const since = this.#visited.get(name) ?? 0;
    const changed = new Set(line.flatMap(({ block, last }) => (block.height > since ? last.owners : [])));
    const start = this.#random.int(0, Math.max(0, all.length - 1));
    const chosen = new Set<Account>();
    const add = (account: Account | undefined) => {
      if (account && (account.keeper === undefined || (account.keeper === name && knowsOwn))) chosen.add(account);
    };
    for (const key of changed) if (chosen.size < 0.75 * count) add(this.#accounts.get(key));
    for (let step = 0; step < all.length && chosen.size < count; step++) add(all[(start + step) % all.length]);
    return { ...sizes, accounts: [...chosen] };
  }

  /** A second visit rechecks a limited number of differences, so those that match known bugs come last. */
  #subjectsOf(doubts: readonly Doubt[]): ReadonlySet<string> {
    const rank = ({ finding }: Doubt) => Number(this.#record.isKnown(finding));
    return new Set(doubts.toSorted((a, b) => rank(a) - rank(b)).map(({ subject }) => subject));
  }

  #accountsAmong(subjects: ReadonlySet<string>): Account[] {
    return [...subjects].flatMap((key) => this.#accounts.get(key) ?? []).slice(0, GLANCE.accounts);
  }

  /** Reads abandoned blocks, because they may be the only place that shows which notes a payment has spent. */
  async #readAbandoned({ line, finalHeight, activity, reader, options }: Visit): Promise<void> {
    const rivals = line.flatMap(({ block }) => (block.height > finalHeight ? activity.rivalsOf(block) : []));
    for (const { block, txs } of rivals) {
      if (!txs.some((tx) => this.#reservations.isUnread(tx))) continue;
      const decoded = await reader.block(block, false, options).catch((thrown: unknown) => {
        // Ignore a failed request, because the node may never have had this abandoned block, or may have pruned it.
        if (thrown instanceof CodedError && !options.signal?.aborted) return null;
        throw thrown;
      });
      if (decoded) this.#reservations.read(decoded);
    }
  }

  #checkFundings(visit: Visit): void {
    for (const funded of this.#fundings) {
      if (funded.node !== visit.name) continue;
      const state = funded.type === "chosen" ? this.#replay.known(funded.tip) : undefined;
      const result =
        funded.type === "chosen" ? state && unusableNote(visit, funded, state) : leftOut(visit, funded, this.#ctx.plan);
      // Leave the payment for a later audit if it was funded at a newer tip than the one that this audit checks.
      const tip = this.#ctx.feed.block(funded.type === "chosen" ? funded.tip : funded.shownTip);
      if (result === "open" || (tip?.height ?? 0) > visit.state.block.height) continue;
      this.#fundings.delete(funded);
      if (result !== undefined) this.#record.counts.fundings++;
      if (result) this.#record.violation(result);
    }
  }
}

/**
 * The sample sizes for auditing one node. `isHurried` means there is no time to recheck, so only certain differences
 * count.
 */
type Sizes = typeof GLANCE & { readonly isLate?: () => boolean; readonly isHurried?: boolean };

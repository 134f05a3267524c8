/** Sends requests to the routes of a run's nodes, and compares the answers of nodes that have the same tip. */

import { CodedError } from "../../core/errors.ts";
import type { RunningNode } from "../../model/backend/cluster.ts";
import type { HeaderId } from "../../model/chain/types.ts";
import { ZERO_ID } from "../../model/chain/types.ts";
import type { SeenBlock } from "../../model/feed.ts";
import type { ProbeMaterial, RequestParts, RouteSample } from "../../model/odd-requests.ts";
import type { RunContext } from "../../model/run-context.ts";
import { blockIntervalMs } from "../../plan/forecast.ts";
import { requestOf } from "../../workloads/traffic/odd-requests/oddities.ts";
import { routeName } from "../../workloads/traffic/odd-requests/options.ts";
import { materialFor } from "../../workloads/traffic/odd-requests/workload.ts";
import type { Disagreement } from "../observed.ts";
import { type Answer } from "./answers.ts";
import { FollowedStream } from "./followed-stream.ts";
import { OwnDecisions } from "./own-decisions.ts";
import { buildsIn, keyOf, Pairing } from "./pairing.ts";
import { isDecision, mismatchesOf, NO_ANSWER } from "./same-chain.ts";

const ANSWER_MS = 5_000;
const MAX_TIMEOUTS = 3;
/** The first rounds are this many blocks apart. Later rounds are rarer, so that requests don't dominate a long run. */
const ROUND_BLOCKS = 8;
/**
 * The maximum number of times to repeat a request on which nodes disagreed, to get answers with no block in between.
 */
const SECOND_LOOKS = 3;
/** If an answer is longer than this, its request isn't sent again until the last round. */
const LONG_ANSWER = 200_000;
/** The last round asks again about every block of a chain up to this length. Longer chains are only sampled. */
const SHORT_CHAIN = 200;
/** A round asks about at most this many channels, and as many wallets. */
const MAX_ITEMS = { usual: 16, last: 128 } as const;
/**
 * This many clients connect to each stream and leave again. If a node leaks a file or a thread for each client, the
 * leak then exceeds the normal difference between nodes.
 */
const BRIEF_CLIENTS = 24;
/**
 * The wallet for sample requests that fund a payment. A node reserves one note for each payment, and may choose any
 * note. All notes have the same value, so that the payment's change depends only on the fee.
 */
export const PROBE_WALLET = { name: "probes", notes: Array.from({ length: 8 }, () => 1_000_000) };

interface Question {
  readonly route: RouteSample;
  readonly variant: string;
  readonly parts: RequestParts;
}

/** Nodes that are online, and have the same tip. */
interface Peers {
  readonly nodes: readonly RunningNode[];
  readonly tip: HeaderId;
  readonly lib: HeaderId;
}

/** Sends one node the sample request of each GET route. */
export async function askOnce(ctx: RunContext): Promise<Answer[]> {
  const [node] = ctx.cluster.running();
  if (!node || routesOf(ctx).length === 0) return [];
  // The network's newest block may not have reached this node, which would change the status of many answers.
  const info = await node.client.info({ signal: ctx.signal }).catch((thrown) => unanswered(thrown, ctx.signal));
  const material = { ...materialFor(ctx, node, payerOf(ctx)), ...(info && { tip: info.tip }) };
  const answers: Answer[] = [];
  for (const route of routesOf(ctx).filter(({ method, onlyMalformed }) => method === "GET" && !onlyMalformed)) {
    answers.push(await ask(ctx, node, { route, variant: "", parts: route.sample?.(material) ?? {} }));
    // Stop after several timeouts, because the other routes would probably time out too. The checks report the silent
    // node.
    if (answers.filter(({ status }) => status === null).length === MAX_TIMEOUTS) break;
  }
  return answers;
}

/** Opens and closes each endless stream many times, because a node may leak what it keeps for a stream's client. */
export async function visitStreams(ctx: RunContext): Promise<void> {
  const visit = async ({ client }: RunningNode, route: RouteSample) => {
    for (let visits = 0; visits < BRIEF_CLIENTS; visits++) {
      const leave = new AbortController();
      const signal = AbortSignal.any([ctx.signal, leave.signal]);
      const request = { ...requestOf(route, {}), server: "api", timeoutMs: ANSWER_MS, signal } as const;
      const response = await client.transport.open?.(request).catch((thrown) => unanswered(thrown, ctx.signal));
      leave.abort();
      if (response?.status !== 200) return;
    }
  };
  await Promise.all(ctx.cluster.running().flatMap((node) => streamsOf(ctx).map((route) => visit(node, route))));
}

export class Sampler {
  readonly ownDecisions = new OwnDecisions();
  readonly #pairing: Pairing;
  /** Each stream, by its node's start and its route. */
  readonly #streams = new Map<string, FollowedStream>();
  readonly #askedBlocks = new Set<HeaderId>();
  readonly #long = new Set<string>();

  constructor(pairing: Pairing) {
    this.#pairing = pairing;
  }

  /** Sends rounds of sample requests until the run's signal aborts. */
  async run(ctx: RunContext): Promise<void> {
    const { chainStart, clock, nodeKind, plan, signal } = ctx;
    const { slotMs } = plan.consensus;
    for (let round = 0; routesOf(ctx).length > 0; round++) {
      for (const node of ctx.cluster.running()) this.#followStreams(ctx, node);
      const dueMs = clock.now() + (ROUND_BLOCKS + 2 * round) * blockIntervalMs(plan, nodeKind);
      // Ask 40 % into a slot: the slot's block has usually reached all nodes by then, and most of the slot is left.
      const slot = Math.floor((dueMs - chainStart) / slotMs) + 0.4;
      await clock.sleep(chainStart + slot * slotMs - clock.now(), signal);
      await this.round(ctx, false);
    }
  }

  /** Sends each sample request to the nodes that have the same tip, and compares their answers. */
  async round(ctx: RunContext, isLast: boolean): Promise<void> {
    this.#compareStreams(ctx);
    const peers = routesOf(ctx).length > 0 && (await soonPeers(ctx));
    const material = peers && this.#materialOf(ctx, peers, isLast);
    if (!peers || !material) return;
    const silent = new Set<string>();
    const doubted: Question[] = [];
    const firstLooks = new Map<Question, readonly Disagreement[]>();
    for (const question of routesOf(ctx).flatMap((route) => questionsTo(route, material))) {
      if (!isLast && (question.route.isCostly || this.#long.has(question.route.path + question.variant))) continue;
      const found = await this.#compare(ctx, peers.nodes, question, silent);
      if (found.length > 0) doubted.push(question);
      firstLooks.set(question, found);
    }
    // A block may have come between two answers, or a node's services may have been a moment behind its chain.
    for (let misses = 0; doubted.length > 0 && misses < SECOND_LOOKS; misses++) {
      const steady = await peersAmong(ctx, peers.nodes);
      await ctx.clock.sleep(ctx.plan.consensus.slotMs / 4, ctx.signal);
      // Try again if a node no longer has the same tip: the remaining nodes may agree only because they have the same
      // build.
      if (steady?.nodes.length !== peers.nodes.length) continue;
      for (let question = doubted.shift(); question; question = doubted.shift()) {
        const slot = slotOf(ctx);
        const found = await this.#compare(ctx, steady.nodes, question, silent);
        const after = found.length > 0 ? await peersAmong(ctx, steady.nodes) : steady;
        // A request that makes a proof may always take longer than a slot, so it needn't finish within one.
        const isInTime = question.route.isCostly || slotOf(ctx) === slot;
        const isSteady = after?.tip === steady.tip && after.nodes.length === steady.nodes.length && isInTime;
        // A timeout counts even if a block arrived meanwhile: it lasts longer than most blocks, and doesn't depend on
        // them.
        this.#pairing.record(found.filter(({ values }) => values.includes(NO_ANSWER)));
        if (!isSteady) {
          // Move this request to the end of the queue, because it may always take longer than a slot and would block
          // the others.
          doubted.push(question);
          break;
        }
        // A node that has switched branches may have pruned the blocks that the request asks for.
        if (ctx.feed.isCanonical(peers.tip)) this.#pairing.record(found);
        misses = 0;
      }
    }
    // The next round asks again about the blocks whose answers are still in doubt.
    for (const { id } of doubted.length > 0 ? material.blocks : []) this.#askedBlocks.delete(id);
    if (!isLast) return;
    // This is the last round, so answers that differ again are reported as unsteady.
    for (const question of doubted) {
      // A fork explains why the answers differ.
      const isOneChain = (await peersAmong(ctx, peers.nodes))?.nodes.length === peers.nodes.length;
      if (!isOneChain || !ctx.feed.isCanonical(peers.tip)) continue;
      const before = firstLooks.get(question)?.map(keyOf) ?? [];
      const again = (await this.#compare(ctx, peers.nodes, question, silent)).filter((one) =>
        before.includes(keyOf(one)),
      );
      this.#pairing.record(again.map((one) => ({ ...one, isUnsteady: true })));
    }
  }

  /** @param silent the nodes that have stopped answering in this round, by name; this method adds to the set */
  async #compare(ctx: RunContext, nodes: readonly RunningNode[], question: Question, silent: Set<string>) {
    const { route, parts, variant } = question;
    const buildOf = buildsIn(ctx.recorded ?? []);
    const answerOf = async (node: RunningNode): Promise<Answer | null> => {
      if (route.lines === "endless") return decisive(this.#lastLineOf(node, route));
      const answer = await ask(ctx, node, question);
      if (answer.status !== null) return decisive(answer);
      const isUp = await node.client.info({ signal: ctx.signal }).catch((thrown) => unanswered(thrown, ctx.signal));
      // A fault has probably hit the node, so skip it for the rest of the round: its other routes would time out too.
      if (!isUp) silent.add(node.planned.name);
      // Ignore the timeout of a route that makes a proof, because even a healthy node can take that long.
      return isUp && !route.isCostly ? answer : null;
    };
    const asked = nodes
      .filter(({ planned }) => !silent.has(planned.name))
      .map(async (node) => {
        const answer = await answerOf(node);
        if (answer && answer.text.length > LONG_ANSWER) this.#long.add(route.path + variant);
        return answer ? [{ ...answer, ...buildOf(node.planned.name) }] : [];
      });
    const request = Object.values(requestOf(route, parts)).join(" ").trim();
    const answers = (await Promise.all(asked)).flat();
    if (route.isOwnDecision) this.ownDecisions.add(answers, request);
    return this.#pairing.compare(answers, (old, other) => mismatchesOf(route, old, other), request);
  }

  #followStreams(ctx: RunContext, node: RunningNode): void {
    const { signal } = ctx;
    const follow = async (route: RouteSample) => {
      const stream = new FollowedStream();
      this.#streams.set(streamKey(node, route), stream);
      try {
        const request = { ...requestOf(route, {}), server: "api", timeoutMs: ANSWER_MS, signal } as const;
        const response = await node.client.transport.open?.(request);
        if (response) await stream.read(response);
      } catch {
        // A fault can break a stream. The next round opens it again.
        this.#streams.delete(streamKey(node, route));
      }
    };
    for (const route of streamsOf(ctx)) if (!this.#streams.has(streamKey(node, route))) void follow(route);
  }

  #lastLineOf(node: RunningNode, route: RouteSample): Answer {
    const { status = null, last = "" } = this.#streams.get(streamKey(node, route)) ?? {};
    return { route: routeName(route), variant: "", status, text: last };
  }

  /**
   * Compares the lines that the nodes have streamed about the same block, on any branch. The check `chain-rules` judges
   * which blocks each node must stream, and in which order.
   */
  #compareStreams(ctx: RunContext): void {
    const buildOf = buildsIn(ctx.recorded ?? []);
    // Use a separate `Pairing`, so that streamed lines don't count as compared requests: they say nothing about other
    // routes.
    const apart = new Pairing();
    for (const route of streamsOf(ctx)) {
      const name = routeName(route);
      const lines = ctx.cluster.running().flatMap((node) => {
        const own = { route: name, variant: "", status: 200, ...buildOf(node.planned.name) };
        return [...(this.#streams.get(streamKey(node, route))?.lines ?? [])].map(([block, text]) => ({
          ...own,
          block,
          text,
        }));
      });
      const { ownFields = [], momentFields = [] } = route;
      const lasting = ownFields === "all" ? route : { ...route, ownFields: [...ownFields, ...momentFields] };
      for (const same of Map.groupBy(lines, ({ block }) => block).values())
        this.#pairing.record(apart.compare(same, (old, other) => mismatchesOf(lasting, old, other), name));
    }
  }

  /** Returns the chain data from which sample requests are built; null if the run hasn't read the nodes' chain yet. */
  #materialOf(ctx: RunContext, { nodes, tip, lib }: Peers, isLast: boolean): ProbeMaterial | null {
    const [node] = nodes;
    const { feed, nodeKind, plan } = ctx;
    const chain: SeenBlock[] = [];
    for (let block = feed.block(tip); block?.height; block = feed.block(block.parent)) chain.push(block);
    const oldest = chain.at(-1);
    if (!node || !oldest) return null;
    const final = chain.filter(({ height }) => height <= (feed.block(lib)?.height ?? 0));
    const isSurvey = isLast && chain.length <= SHORT_CHAIN;
    // Ask about all blocks again: earlier rounds skipped requests with long answers, and a restart or finality may have
    // changed other answers.
    if (isSurvey || (isLast && this.#long.size > 0)) this.#askedBlocks.clear();
    // Empty blocks also have events and a ledger state, so they are skipped only on a long chain.
    const fresh = chain.filter(
      ({ id, txs }) => (txs.length > 0 || chain.length <= SHORT_CHAIN) && !this.#askedBlocks.has(id),
    );
    // Mark blocks as done only if all validators take part, because a missing node may be the only one of its build.
    const isWhole = nodes.length === plan.topology.nodes.filter(({ role }) => role === "validator").length;
    for (const { id } of isWhole ? fresh : []) this.#askedBlocks.add(id);
    const messages = (isLast ? chain : fresh).flatMap((block) => block.messages);
    const named = nodeKind.chain?.namedWallets?.(plan);
    const keys = new Map(
      plan.wallets.named?.flatMap(({ name }) => (named ? [[name, named.keyOf(name)] as const] : [])),
    );
    const others = [...ctx.wallets.map(({ pk }) => pk), ...(nodeKind.chain?.keptWallets?.(plan).keys ?? [])];
    const most = isLast ? MAX_ITEMS.last : MAX_ITEMS.usual;
    // A node drops a block's ledger state if the block becomes final during this round.
    const liveFrom = (final[0]?.height ?? 0) + SECOND_LOOKS;
    return {
      ...materialFor(ctx, node, payerOf(ctx, [...keys.values()][0])),
      tip,
      slot: (chain[0] ?? oldest).slot,
      belowTip: (depth) => chain[depth] ?? oldest,
      belowFinal: (depth) => final[depth] ?? oldest,
      blocks: fresh,
      liveBlocks: fresh.filter(({ height }) => height > liveFrom).map(({ id }) => id),
      isSurvey,
      channels: [...new Set(messages.map(({ channel }) => channel))].slice(0, most),
      keys: [...new Set([...keys.values(), ...(isLast ? others : [])])].slice(0, most),
      spareKey: keys.get(PROBE_WALLET.name),
    };
  }
}

const decisive = (answer: Answer) => (isDecision(answer) ? answer : null);

const streamKey = ({ planned, start }: RunningNode, { path }: RouteSample) => `${planned.name} ${start} ${path}`;

const slotOf = ({ chainStart, clock, plan }: RunContext) =>
  Math.floor((clock.now() - chainStart) / plan.consensus.slotMs);

/** Gives a fork a few slots to end. Executors are left out, because they have other routes. */
async function soonPeers(ctx: RunContext): Promise<Peers | undefined> {
  for (let looks = 1; ; looks++) {
    const nodes = ctx.cluster.running().filter(({ planned }) => planned.role === "validator");
    const peers = nodes.length > 1 ? await peersAmong(ctx, nodes) : undefined;
    const isWhole = peers?.nodes.length === nodes.length && ctx.feed.block(peers.tip);
    if (isWhole || nodes.length < 2 || looks > SECOND_LOOKS) return peers;
    await ctx.clock.sleep(ctx.plan.consensus.slotMs, ctx.signal);
  }
}

/** Returns the largest group of these nodes that has one tip. */
async function peersAmong({ signal }: RunContext, nodes: readonly RunningNode[]): Promise<Peers | undefined> {
  const viewOf = async (node: RunningNode) => {
    const { tip, lib, mode } = await node.client.info({ signal });
    return mode === "Online" && !(await node.client.startPhase?.({ signal })) ? { node, tip, lib } : null;
  };
  const views = await Promise.all(nodes.map((node) => viewOf(node).catch((thrown) => unanswered(thrown, signal))));
  const groups = Map.groupBy(
    views.filter((view) => view !== null),
    ({ tip }) => tip,
  );
  const [largest = []] = [...groups.values()].sort((a, b) => b.length - a.length);
  const [, second] = largest;
  return second && { nodes: largest.map(({ node }) => node), tip: second.tip, lib: second.lib };
}

const routesOf = ({ nodeKind, plan }: RunContext) => nodeKind.chain?.routes?.(plan) ?? [];

const streamsOf = (ctx: RunContext) => routesOf(ctx).filter(({ lines }) => lines === "endless");

/** Returns the key of a wallet that takes part in transfers. */
function payerOf({ nodeKind, plan, wallets }: RunContext, otherwise: string = ZERO_ID): string {
  return wallets[0]?.pk ?? nodeKind.chain?.keptWallets?.(plan).keys[0] ?? otherwise;
}

function questionsTo(route: RouteSample, material: ProbeMaterial): Question[] {
  const isRead = route.method === "GET" && (!route.onlyMalformed || route.lines === "endless");
  const probes = route.probes?.(material) ?? (isRead ? { "": route.sample?.(material) ?? {} } : {});
  return Object.entries(probes)
    .flatMap(([variant, some]) => [some].flat().map((parts) => ({ route, variant, parts })))
    .filter(({ parts }) => !route.isFatal?.(parts));
}

async function ask(
  { signal }: RunContext,
  { client }: RunningNode,
  { route, variant, parts }: Question,
): Promise<Answer> {
  const request = { ...requestOf(route, parts), server: "api", timeoutMs: ANSWER_MS, signal } as const;
  const response = await client.transport.request(request).catch((thrown) => unanswered(thrown, signal));
  const { status = null, text = "" } = response ?? {};
  return { route: routeName(route), variant, status, text, hasLines: route.lines !== undefined };
}

function unanswered(thrown: unknown, signal: AbortSignal): null {
  if (signal.aborted || !(thrown instanceof CodedError)) throw thrown;
  return null;
}

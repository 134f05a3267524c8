import { CodedError, systemCode } from "../../core/errors.ts";
import { pause } from "../../core/wait.ts";
import type { RunningNode } from "../../model/backend/cluster.ts";
import type { EventData } from "../../model/events/events.ts";
import type { BlockFeed } from "../../model/feed.ts";
import type { ChainProtocol, Estimate, Load } from "../../model/node/chain-rules.ts";
import type { RunContext } from "../../model/run-context.ts";
import { pollUnitMs } from "../../plan/clock.ts";
import { follow, LOOK_MS, MOST_ODD_LINES, MOST_STREAMED_TRANSACTIONS } from "../judging/follow-streams.ts";
import { Auditor, startOf } from "./audit.ts";
import { digestOf } from "./block-stream.ts";
import { STREAMED_WITHIN_MS } from "./routes.ts";

/** The pause between two audits is two slots, but at least this long. It grows with the transactions that were read. */
const LEAST_PAUSE_MS = 1_000;
const PAUSE_MS_PER_TRANSACTION = 50;
/** The number of blocks that an audit reads again: normally, and after a restart or at the end. */
const BLOCKS = { usual: 1, thorough: 8 } as const;
/** The maximum number of nodes whose streams are followed, and of nodes that are audited at the end. */
const MOST_NODES = 8;
/** A healthy node applies at most this many blocks for each height, on average. */
const MOST_BRANCHES = 4;

/** The state that `observeAnswers` and `collectAnswers` share. */
interface Watch {
  readonly auditor: Auditor;
  /** The height that each open stream has reached. */
  readonly streamed: Map<string, number>;
}

const watches = new WeakMap<BlockFeed, Watch>();

/** Audits the nodes in turn, and follows their streams of blocks, until the signal aborts. */
export async function observeAnswers(ctx: RunContext): Promise<void> {
  const { cluster, events, feed, nodeKind, plan } = ctx;
  const { protocol } = nodeKind;
  if (!protocol) return;
  const isPlanned = protocol.isPlanned(plan);
  const epochs = isPlanned ? protocol.epochs?.(plan) : undefined;
  events.emit("chain.protocol", { isPlanned, storesWithinMs: protocol.storesWithinMs, ...(epochs && { epochs }) });
  const watch = { auditor: new Auditor(ctx), streamed: new Map<string, number>() };
  watches.set(feed, watch);
  // Executors have no stream. Nodes that join late come first, because a stream is most at risk while they catch up.
  const validators = cluster.nodes().flatMap(({ planned }) => (planned.role === "validator" ? planned : []));
  const followed = validators.toSorted((a, b) => Number(b.joinsLate ?? 0) - Number(a.joinsLate ?? 0));
  await Promise.all([
    auditInTurn(ctx, watch),
    ...followed.slice(0, MOST_NODES).flatMap(({ name }) => [
      follow(ctx, name, (node) => readFinals(ctx, watch, node)),
      // Attached nodes may serve other people too, so they are spared the cost of sending each block once more.
      cluster.starts && follow(ctx, name, (node) => readNewBlocks(ctx, watch, node)),
    ]),
  ]);
}

async function auditInTurn(ctx: RunContext, { auditor }: Watch): Promise<void> {
  const { clock, plan, signal } = ctx;
  const audited = new Map<string, number>();
  for (let turn = 0; !signal.aborted; turn++) {
    const nodes = answering(ctx);
    const restarted = nodes.find(({ planned, start }) => start > (audited.get(planned.name) ?? 1));
    const node = restarted ?? nodes[turn % Math.max(1, nodes.length)];
    if (node) audited.set(node.planned.name, node.start);
    const read = node ? await auditor.audit(node, restarted ? BLOCKS.thorough : BLOCKS.usual, signal) : 0;
    // Vary the pause, or every audit would come at the same point of a slot.
    const slots = 2 + ((turn * Math.SQRT2) % 1);
    await pause(clock, Math.max(LEAST_PAUSE_MS, slots * pollUnitMs(plan)) + read * PAUSE_MS_PER_TRANSACTION, signal);
  }
}

/** Returns the running nodes that have shown their chain since they started, and still answer. */
function answering({ cluster, feed }: RunContext): readonly RunningNode[] {
  const starts = new Map(feed.views().flatMap(({ node, start, silence }) => (silence ? [] : [[node, start] as const])));
  return cluster.running().filter(({ planned, start }) => starts.get(planned.name) === start);
}

/** Records a node's stream of final blocks, until the connection breaks or sends too many bad lines. */
async function readFinals({ events, feed, signal: over }: RunContext, { auditor, streamed }: Watch, node: RunningNode) {
  if (!node.client.finalBlocks) return "left";
  const closing = new AbortController();
  const signal = AbortSignal.any([over, closing.signal]);
  const { name } = node.planned;
  const lines = await auditor.ask(node, signal, () => node.client.finalBlocks?.(signal));
  if (!lines) {
    closing.abort();
    return "ended";
  }
  const known = new Set<string>();
  let odd = 0;
  const reach = (height: number) => streamed.set(name, Math.max(height, streamed.get(name) ?? 0));
  const read = async () => {
    try {
      for await (const line of lines) {
        if (feed.block(line.block) && !known.has(line.block)) known.add(line.block);
        else if (++odd > MOST_ODD_LINES) break;
        reach(line.height);
        events.emit("finals.streamed", { ...startOf(node), ...line });
      }
    } catch {
      // Ignore the error: a stream breaks when its node or its connection does, and the event `finals.closed` records
      // that.
    } finally {
      closing.abort();
    }
  };
  const begin = async () => {
    const info = await auditor.ask(node, signal, () => node.client.info({ signal }));
    if (!info || signal.aborted) return closing.abort();
    reach(feed.block(info.lib)?.height ?? 0);
    events.emit("finals.opened", { ...startOf(node), lib: info.lib });
  };
  await Promise.all([read(), begin()]);
  streamed.delete(name);
  if (!over.aborted) events.emit("finals.closed", startOf(node));
  if (odd <= MOST_ODD_LINES) return "ended";
  const text = `${name} streamed over ${MOST_ODD_LINES} repeated or unknown final blocks, so its stream is no longer read`;
  events.emit("warning", { text, gaveUp: true, observer: "chain-rules" });
  return "left";
}

/** Records a node's stream of new blocks, until the connection ends or the stream costs too much. */
async function readNewBlocks({ events, feed, signal: over }: RunContext, { auditor }: Watch, node: RunningNode) {
  if (!node.client.newBlocks) return "left";
  const closing = new AbortController();
  const signal = AbortSignal.any([over, closing.signal]);
  const lines = await auditor.ask(node, signal, () => node.client.newBlocks?.(signal));
  if (!lines) {
    closing.abort();
    return "ended";
  }
  const giveUp = (why: string) => {
    const text = `the stream of new blocks of ${node.planned.name} is no longer read: ${why}`;
    events.emit("warning", { text, gaveUp: true, observer: "chain-rules" });
    return "runner" as const;
  };
  const read = async (): Promise<EventData<"blocks.closed">["by"]> => {
    let [count, transactions] = [0, 0];
    try {
      for await (const { txs, ...line } of lines) {
        events.emit("blocks.streamed", { ...startOf(node), ...line, txs: txs.length, digest: digestOf(txs) });
        // Give up on a stream with far more lines than the chain has blocks. Single lines can't be checked yet, because
        // the runner may learn of their blocks only later.
        if (++count > MOST_ODD_LINES + MOST_BRANCHES * feed.head().height)
          return giveUp(`it has over ${MOST_ODD_LINES} repeated or unknown blocks`);
        if ((transactions += txs.length) > MOST_STREAMED_TRANSACTIONS) return "runner";
      }
      return signal.aborted ? "connection" : "node";
    } catch (thrown) {
      return thrown instanceof CodedError && thrown.code === "NR-NODE-ANSWER" ? giveUp(thrown.message) : "connection";
    }
  };
  const begin = async () => {
    const info = await auditor.ask(node, signal, () => node.client.info({ signal }));
    if (!info || signal.aborted) return closing.abort();
    events.emit("blocks.opened", { ...startOf(node), tip: info.tip });
  };
  const [by] = await Promise.all([read().finally(() => closing.abort()), begin()]);
  if (!over.aborted) events.emit("blocks.closed", { ...startOf(node), by });
  return by === "runner" ? "left" : "ended";
}

/** The time limit for reading old blocks again at the end, in ms. */
const REREAD_MS = 3_000;

/** Audits a node before it stops, because the final audit won't see its present state. */
export async function auditBeforeStop(ctx: RunContext, node: RunningNode): Promise<void> {
  if (!answering(ctx).some(({ planned }) => planned.name === node.planned.name)) return;
  await watches.get(ctx.feed)?.auditor.audit(node, BLOCKS.thorough, ctx.signal);
}

/** Audits the nodes once more, reads their final blocks again, lets their streams catch up, and reads their logs. */
export async function collectAnswers(ctx: RunContext): Promise<void> {
  const { clock, events, feed, nodeKind, signal } = ctx;
  const watch = watches.get(feed);
  if (!watch || !nodeKind.protocol) return;
  const { auditor, streamed } = watch;
  const nodes = ctx.random("nodes").shuffle(answering(ctx)).slice(0, MOST_NODES);
  const due = feed.views().map(({ node, lib }) => ({ node, height: feed.block(lib)?.height ?? 0 }));
  const until = clock.now() + STREAMED_WITHIN_MS;
  await Promise.all(
    nodes.map(async (node) => {
      await auditor.audit(node, BLOCKS.thorough, signal);
      const rereadUntil = clock.now() + REREAD_MS;
      await auditor.reread(node, () => clock.now() > rereadUntil, signal);
    }),
  );
  const isBehind = () => due.some(({ node, height }) => (streamed.get(node) ?? height) < height);
  while (isBehind() && clock.now() <= until) await clock.sleep(LOOK_MS, signal);
  events.emit("chain.audited", { answers: auditor.answers });
  for (const { planned } of ctx.cluster.nodes()) readLog(ctx, nodeKind.protocol, planned.name);
}

export function readLog(
  { cluster, events, recorded }: RunContext,
  { epochs, readLine }: ChainProtocol,
  node: string,
): void {
  const now = cluster.node(node);
  const isRestored = recorded?.some((event) => event.type === "node.restored" && event.node === node) ?? false;
  const hasNews = isRestored || epochs !== undefined || now.state === "stopped" || now.start > 1;
  if (!readLine || !cluster.log || !hasNews) return;
  const loads: Load[] = [];
  const estimates = new Map<string, Estimate>();
  let refusedFor: string | undefined;
  try {
    for (const text of cluster.log(node)) {
      const line = readLine(text);
      if (line?.type === "loading") refusedFor = undefined;
      if (line?.type === "refused") refusedFor ??= line.reason;
      if (line?.type === "loaded") loads.push({ height: line.height, ...(refusedFor && { refusedFor }) });
      if (line?.type === "estimate") estimates.set(Object.values(line.estimate).join(), line.estimate);
    }
  } catch (thrown) {
    // Ignore a log that can't be read, because the block feed already warns about it.
    if (thrown instanceof CodedError || systemCode(thrown) !== undefined) return;
    throw thrown;
  }
  if (loads.length > (isRestored ? 0 : 1) || estimates.size > 0)
    events.emit("chain.logged", { node, loads, estimates: [...estimates.values()] });
}

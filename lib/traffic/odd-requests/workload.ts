import { CodedError, errorText, must } from "../../core/errors.ts";
import { TaskSet } from "../../core/task-set.ts";
import { waitFor } from "../../core/wait.ts";
import { AFTERMATH_MS } from "../../evidence/folds/node-troubles.ts";
import type { RunningNode } from "../../model/cluster.ts";
import type { RequestMaterial, RouteSample } from "../../model/odd-requests.ts";
import type { RunContext } from "../../model/run-context.ts";
import { LongAnswerError } from "../../model/status-error.ts";
import type { Workload } from "../../model/workload.ts";
import { unknownId } from "../draws.ts";
import { type OddRequest, oddRequestsTo } from "./oddities.ts";
import { ANSWER_MS, type OddRequestsOptions, REQUEST_WALLET, routeName, routesOf } from "./options.ts";

const QUOTED = 400;
/** A node that a request has ended is gone within this time, in ms. */
const EXIT_MS = 5_000;
/** Peers keep the connections of a dead node for 10 s, and ignore a node that is back sooner. */
const DOWN_MS = 12_000;
const RETURN_MS = 60_000;

/** A route, and the number of one of its odd requests. */
interface Case {
  readonly route: RouteSample;
  readonly index: number;
}

/**
 * Sends each odd request once before it repeats any. A node gets one at a time, between two plain requests, so that an
 * exit or a silence can be tied to it.
 */
export class OddRequestsWorkload implements Workload {
  readonly name: string;
  readonly #options: OddRequestsOptions;

  constructor(name: string, options: OddRequestsOptions) {
    this.name = name;
    this.#options = options;
  }

  async start(ctx: RunContext): Promise<void> {
    const { clock, cluster, signal } = ctx;
    const random = ctx.random("order");
    const routes = routesOf(this.#options, must(ctx.nodeKind.chain?.routes?.(), "the routes of the nodes"));
    const forkDigest = await forkDigestOf(ctx);
    const material = { ...materialFor(ctx, must(cluster.nodes()[0], "a node")), forkDigest };
    const cases = routes.map((route) => oddRequestsTo(route, material).map((_, index) => ({ route, index })));
    ctx.events.emit("requests.planned", { routes: routes.length, requests: cases.flat().length });
    /** The routes take turns, so that a short run reaches all. */
    const round = () =>
      cases
        .flatMap((own) => random.shuffle(own).map((one, turn) => ({ one, turn })))
        .map((placed) => ({ ...placed, turn: placed.turn + random.float() }))
        .sort((a, b) => b.turn - a.turn)
        .map(({ one }) => one);
    const left: Case[] = [];
    const busy = new Set<string>();
    const tasks = new TaskSet(signal);
    const ask = async (node: RunningNode, one: Case) => {
      const request = await requestFor(ctx, node, one, forkDigest);
      if (!request) left.push(one);
      // `settle` sends the requests that are known to end a node.
      else if (!request.isFatal) await send(ctx, node, one.route, request);
      busy.delete(node.planned.name);
    };
    const loop = async () => {
      while (clock.now() < ctx.driveEnds) {
        const free = cluster.running().filter(({ planned }) => !busy.has(planned.name));
        if (left.length === 0) left.push(...round());
        const one = free.length > 0 ? left.pop() : undefined;
        if (one) {
          const node = random.pick(free);
          busy.add(node.planned.name);
          tasks.add(ask(node, one));
        }
        await clock.sleep(1_000 / this.#options.rate, signal);
      }
    };
    await tasks.within(loop());
  }

  /** Sends each route one request that is known to end a node, after all others. Then it starts the node again. */
  async settle(ctx: RunContext): Promise<void> {
    const random = ctx.random("fatal");
    const routes = routesOf(this.#options, ctx.nodeKind.chain?.routes?.() ?? []).filter(({ isFatal }) => isFatal);
    let isRevived = false;
    for (const route of routes) {
      // The answers of a node that has just started aren't judged.
      if (isRevived) await ctx.clock.sleep(AFTERMATH_MS, ctx.signal);
      const node = ctx.cluster.running().at(-1);
      const tip = node && (await tipOf(node, ctx.signal));
      if (!node || !tip) continue;
      const requests = oddRequestsTo(route, { ...materialFor(ctx, node), ...tip }).map((write) => write());
      const fatal = requests.filter(({ isFatal }) => isFatal);
      isRevived = fatal.length > 0 && (await endsNode(ctx, node, route, random.pick(fatal)));
    }
  }
}

/** Sends a request, and returns true if it has ended the node. That node then runs again. */
async function endsNode(ctx: RunContext, node: RunningNode, route: RouteSample, request: OddRequest): Promise<boolean> {
  const { clock, cluster, signal } = ctx;
  if (!cluster.starts) return false;
  const { name } = node.planned;
  const forbid = cluster.starts.allowExit(name);
  const isRunning = () => cluster.node(name).state === "running";
  try {
    await send(ctx, node, route, request);
    for (const until = clock.now() + EXIT_MS; isRunning() && clock.now() < until; ) await clock.sleep(250, signal);
  } finally {
    forbid();
  }
  if (isRunning()) return false;
  await revive(ctx, name);
  return true;
}

async function revive(ctx: RunContext, name: string): Promise<void> {
  const { clock, cluster, health, signal } = ctx;
  await clock.sleep(DOWN_MS, signal);
  const recovery = health.recovery();
  await cluster.control.start(name, signal);
  await waitFor({ ...recovery([name], 0, signal), clock, signal, timeoutMs: RETURN_MS });
}

function materialFor(ctx: RunContext, node: RequestMaterial["node"]): RequestMaterial {
  const { feed, nodeKind, plan } = ctx;
  const head = feed.head();
  let block = feed.block(head.id);
  while (block?.txs.length === 0) block = feed.block(block.parent);
  const unknown = unknownId(ctx.random("unknown"));
  const key = must(nodeKind.chain?.namedWallets?.(plan), "the named wallets").keyOf(REQUEST_WALLET.name);
  return { node, tip: head.id, slot: head.slot, tx: block?.txs[0] ?? unknown, key, unknown };
}

/** Asks the first node that answers. */
async function forkDigestOf({ cluster, signal }: RunContext): Promise<string | undefined> {
  for (const { client } of cluster.running()) {
    try {
      return await client.forkDigest?.({ signal });
    } catch (thrown) {
      if (signal.aborted || !(thrown instanceof CodedError)) throw thrown;
    }
  }
  return undefined;
}

/** Returns the node's tip if it answers and follows the chain. */
async function tipOf({ client }: RunningNode, signal: AbortSignal): Promise<{ tip: string; slot: number } | null> {
  try {
    const { tip, slot, mode } = await client.info({ signal });
    return mode === "Online" && !(await client.startPhase?.({ signal })) ? { tip, slot } : null;
  } catch (thrown) {
    signal.throwIfAborted();
    if (thrown instanceof CodedError) return null;
    throw thrown;
  }
}

/** Writes a request that refers to the node's own tip. Returns null if the node isn't at work. */
async function requestFor(
  ctx: RunContext,
  node: RunningNode,
  { route, index }: Case,
  forkDigest: string | undefined,
): Promise<OddRequest | null> {
  const tip = await tipOf(node, ctx.signal);
  return (
    tip && must(oddRequestsTo(route, { ...materialFor(ctx, node), ...tip, forkDigest })[index], "an odd request")()
  );
}

async function send(ctx: RunContext, node: RunningNode, route: RouteSample, request: OddRequest): Promise<void> {
  const { clock, events, signal } = ctx;
  const { method, path, body, field, oddity, isMalformed } = request;
  const sentAt = clock.now();
  const answer = await answerTo(node, { method, path, body }, signal);
  events.emit("request.answered", {
    node: node.planned.name,
    route: routeName(route),
    field,
    oddity,
    request: `${method} ${path} ${body ?? ""}`.trim().slice(0, QUOTED),
    sentAt,
    ...answer,
    ...(isMalformed && { isMalformed }),
    ...(answer.status === route.refusesWith && { isRefusal: true }),
    isUpAfter: (await tipOf(node, signal)) !== null,
  });
}

async function answerTo(
  { client }: RunningNode,
  request: Pick<OddRequest, "method" | "path" | "body">,
  signal: AbortSignal,
) {
  try {
    const { status, text } = await client.transport.request({
      ...request,
      server: "api",
      timeoutMs: ANSWER_MS,
      signal,
    });
    return { status, said: status < 300 ? "" : text.slice(0, QUOTED) };
  } catch (thrown) {
    signal.throwIfAborted();
    if (!(thrown instanceof CodedError)) throw thrown;
    const said = errorText(thrown).slice(0, QUOTED);
    // The answer for all blocks of a chain can be that long, so only its status is judged.
    if (thrown instanceof LongAnswerError) return { status: thrown.status, said, isTooLong: true as const };
    return { status: null, said, ...(thrown.code === "NR-NODE-TIMEOUT" && { timedOut: true as const }) };
  }
}

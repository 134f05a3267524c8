import { CodedError, errorText, must } from "../../../core/errors.ts";
import { TaskSet } from "../../../core/task-set.ts";
import { waitFor } from "../../../core/wait.ts";
import type { RunningNode } from "../../../model/backend/cluster.ts";
import { GRACES } from "../../../model/evidence/graces.ts";
import { LongAnswerError } from "../../../model/node/status-error.ts";
import type { RequestMaterial, RouteSample } from "../../../model/odd-requests.ts";
import type { RunContext } from "../../../model/run-context.ts";
import type { Workload } from "../../../model/workload.ts";
import { inOrder, nodeOf, Outcomes, timeOf } from "../actions.ts";
import { unknownId } from "../draws.ts";
import { counterpartsOf } from "../offer.ts";
import { freeNotes } from "./free-notes.ts";
import { actionOf, findRequest, type OddRequest, oddRequestsTo } from "./oddities.ts";
import {
  ANSWER_MS,
  type OddRequestsOptions,
  REQUEST_WALLET,
  type RequestAction,
  routeName,
  routesOf,
} from "./options.ts";

const QUOTED = 400;
/** If a request crashes a node, the node exits within this time, in ms. */
const EXIT_MS = 5_000;
/** Peers keep the connections of a dead node for 10 s, and ignore a node that is back sooner. */
const DOWN_MS = 12_000;
const RETURN_MS = 60_000;

/** An action and its number. */
interface Numbered {
  readonly n: number;
  readonly action: RequestAction;
}

/**
 * Sends the listed edge-case requests. Without a list, it sends every possible one before it repeats any. A node gets
 * one such request at a time, between two valid requests, so that a crash or hang can be attributed to that request.
 */
export class OddRequestsWorkload implements Workload {
  readonly name: string;
  readonly #options: OddRequestsOptions;
  readonly #outcomes: Outcomes;
  /** The listed requests that are known to crash a node. They are sent in `settle`. */
  readonly #held: Numbered[] = [];
  #forkDigest: string | undefined;
  #reservedBlocks: number | undefined;
  #drawn = 0;
  /** The number of payments that await their answers. */
  #paying = 0;

  constructor(name: string, options: OddRequestsOptions) {
    this.name = name;
    this.#options = options;
    this.#outcomes = new Outcomes(name);
  }

  #routes({ nodeKind }: RunContext): readonly RouteSample[] {
    return routesOf(this.#options, must(nodeKind.chain?.routes?.(), "the routes of the nodes"));
  }

  #routeOf({ nodeKind }: RunContext, { route }: RequestAction): RouteSample {
    return must(
      nodeKind.chain?.routes?.().find((one) => routeName(one) === route),
      route,
    );
  }

  async start(ctx: RunContext): Promise<void> {
    const { actions } = this.#options;
    for (const [n, action] of actions?.entries() ?? []) this.#outcomes.expect(n, action);
    try {
      this.#forkDigest = await forkDigestOf(ctx);
      if (this.#routes(ctx).some(({ spendsNote }) => spendsNote))
        this.#reservedBlocks = (await ctx.nodeKind.chainLedger?.())?.reservedBlocks;
      await (actions ? this.#sendList(ctx, actions) : this.#sendAtRate(ctx));
    } finally {
      this.#outcomes.cut(
        ctx,
        this.#held.map(({ n }) => n),
      );
    }
  }

  #sendList(ctx: RunContext, actions: readonly RequestAction[]): Promise<void> {
    const { clock, plan, signal } = ctx;
    const requests = new Set(actions.map(({ route, field, oddity }) => `${route} ${field} ${oddity}`)).size;
    ctx.events.emit("requests.planned", { routes: this.#routes(ctx).length, requests });
    const material = materialFor(ctx, must(ctx.cluster.nodes()[0], "a node"));
    // Some requests are known to crash a node. Set them aside now, because the run's duration may be over before their
    // turn comes.
    for (const [n, action] of actions.entries()) {
      const route = this.#routeOf(ctx, action);
      if (route.isFatal && findRequest(oddRequestsTo(route, material), action)?.().isFatal)
        this.#held.push({ n, action });
    }
    const queueOf = (action: RequestAction) => nodeOf(action, plan);
    return inOrder(ctx, actions, queueOf, async (action, n) => {
      if (this.#held.some((one) => one.n === n)) return;
      let ready = await this.#prepare(ctx, action);
      // This loop needs no timeout, because the signal aborts when the run's duration is over.
      for (; !ready; ready = await this.#prepare(ctx, action)) await clock.sleep(plan.consensus.slotMs / 2, signal);
      if (ready.request?.isFatal) this.#held.push({ n, action });
      else await this.#send(ctx, { n, action }, ready);
    });
  }

  async #sendAtRate(ctx: RunContext): Promise<void> {
    const { clock, cluster, signal } = ctx;
    const random = ctx.random("order");
    const material = { ...materialFor(ctx, must(cluster.nodes()[0], "a node")), forkDigest: this.#forkDigest };
    const cases = this.#routes(ctx).map((route) => oddRequestsTo(route, material).map((one) => actionOf(route, one)));
    ctx.events.emit("requests.planned", { routes: cases.length, requests: cases.flat().length });
    const spending = this.#routes(ctx).flatMap((route) => (route.spendsNote ? routeName(route) : []));
    // Send the valid payments first. Once the notes may be used up, the run can't tell that a refusal is wrong.
    const isValidPayment = ({ route, oddity }: RequestAction) => oddity === undefined && spending.includes(route);
    /** The routes take turns, so that a short run reaches all. */
    const round = () =>
      cases
        .flatMap((own) => random.shuffle(own).map((one, turn) => ({ one, turn: isValidPayment(one) ? 0 : turn })))
        .map((placed) => ({ ...placed, turn: placed.turn + random.float() }))
        .sort((a, b) => b.turn - a.turn)
        .map(({ one }) => one);
    const left: RequestAction[] = [];
    const busy = new Set<string>();
    const tasks = new TaskSet(signal);
    const from = clock.now();
    const ask = async (node: string, drawn: RequestAction) => {
      const numbered = { n: this.#drawn++, action: { ...drawn, ...timeOf(clock.now() - from), node } };
      const ready = await this.#prepare(ctx, numbered.action);
      if (!ready) left.push(drawn);
      // Skip requests that are known to crash a node. `settle` sends them after all others.
      else if (!ready.request?.isFatal) await this.#send(ctx, numbered, ready);
      busy.delete(node);
    };
    const loop = async () => {
      while (clock.now() < ctx.driveEnds) {
        const free = cluster.running().filter(({ planned }) => !busy.has(planned.name));
        if (left.length === 0) left.push(...round());
        const drawn = free.length > 0 ? left.pop() : undefined;
        const first = drawn && random.pick(free);
        if (first) {
          const others = this.#routeOf(ctx, drawn).isOwnDecision ? [] : counterpartsOf(ctx, first);
          for (const { planned } of [first, ...others].filter((node) => !busy.has(node.planned.name))) {
            busy.add(planned.name);
            tasks.add(ask(planned.name, drawn));
          }
        }
        await clock.sleep(1_000 / this.#options.rate, signal);
      }
    };
    await tasks.within(loop());
  }

  /** Sends the requests that are known to crash a node, after all others. It restarts the node after each crash. */
  async settle(ctx: RunContext): Promise<void> {
    try {
      let isRevived = false;
      for (const one of this.#options.actions ? this.#held : await this.#drawFatal(ctx)) {
        // Wait after a restart, because the answers of a node that has just started aren't judged.
        if (isRevived) await ctx.clock.sleep(GRACES.answers.ms, ctx.signal);
        const ready = await this.#prepare(ctx, one.action);
        if (!ready) this.#outcomes.end(ctx, one.n, "not-started", "its node isn't at work");
        isRevived = ready !== null && (await endsNode(ctx, ready.node, () => this.#send(ctx, one, ready)));
      }
    } finally {
      this.#outcomes.cut(ctx);
    }
  }

  abandon(ctx: RunContext): void {
    this.#outcomes.cut(ctx);
  }

  /** Picks one fatal request for each route that has any, addressed to the last node. */
  async #drawFatal(ctx: RunContext): Promise<Numbered[]> {
    const random = ctx.random("fatal");
    const routes = this.#routes(ctx).filter(({ isFatal }) => isFatal);
    const node = ctx.cluster.running().at(-1);
    const tip = node && routes.length > 0 && (await tipOf(node, ctx.signal));
    if (!node || !tip) return [];
    return routes.flatMap((route) => {
      const fatal = oddRequestsTo(route, { ...materialFor(ctx, node), ...tip }).filter((write) => write().isFatal);
      if (fatal.length === 0) return [];
      const one = { n: this.#drawn++, action: { ...actionOf(route, random.pick(fatal)), node: node.planned.name } };
      this.#outcomes.expect(one.n, one.action);
      return one;
    });
  }

  /** Builds a request that refers to its node's own tip. Returns null if the node is down or doesn't answer. */
  async #prepare(ctx: RunContext, action: RequestAction): Promise<Prepared | null> {
    const node = ctx.cluster.running().find(({ planned }) => planned.name === nodeOf(action, ctx.plan));
    const tip = node && (await tipOf(node, ctx.signal));
    if (!node || !tip) return null;
    const route = this.#routeOf(ctx, action);
    const all = oddRequestsTo(route, { ...materialFor(ctx, node), ...tip, forkDigest: this.#forkDigest });
    return { node, route, tip: tip.tip, request: findRequest(all, action)?.() };
  }

  async #send(ctx: RunContext, { n, action }: Numbered, { node, route, tip, request }: Prepared): Promise<void> {
    if (!request) return this.#outcomes.end(ctx, n, "not-started", "this build has no such field");
    const { clock, events, signal } = ctx;
    const { method, path, body, field, oddity, isMalformed } = request;
    const sentAt = clock.now();
    this.#outcomes.begin(n, action);
    if (route.spendsNote) this.#paying++;
    const answer = await answerTo(node, { method, path, body }, signal);
    const after = await tipOf(node, signal);
    events.emit("request.answered", {
      node: node.planned.name,
      route: action.route,
      field,
      oddity,
      request: `${method} ${path} ${body ?? ""}`.trim().slice(0, QUOTED),
      n,
      method,
      path,
      ...(body !== undefined && { body }),
      sentAt,
      ...answer,
      ...(isMalformed && { isMalformed }),
      ...(answer.status === route.refusesWith && { isRefusal: true }),
      isUpAfter: after !== null,
      ...(after && after.tip !== tip && { asTipMoved: true }),
      ...(route.spendsNote && this.#paying <= notesFreeOn(node, ctx, this.#reservedBlocks) && { hasFreeNote: true }),
      ...(route.claimsReward && !isMalformed && { isClaim: true }),
    });
    if (route.spendsNote) this.#paying--;
    this.#outcomes.end(ctx, n, answer.status === null ? "unknown" : answer.status < 400 ? "done" : "refused");
  }
}

interface Prepared {
  readonly node: RunningNode;
  readonly route: RouteSample;
  /** The node's tip just before the request. */
  readonly tip: string;
  /** Undefined if the route lacks the action's field in this build. */
  readonly request: OddRequest | undefined;
}

function notesFreeOn({ planned }: RunningNode, { nodeKind, plan, recorded }: RunContext, reservedBlocks?: number) {
  // The run that made a snapshot may have used the wallet.
  if (!recorded || plan.snapshot) return 0;
  return freeNotes(recorded, nodeKind.chain?.routes?.() ?? [], planned.name, reservedBlocks);
}

/** Sends a request, and returns true if it crashed the node. A crashed node is started again. */
async function endsNode(ctx: RunContext, node: RunningNode, send: () => Promise<void>): Promise<boolean> {
  const { clock, cluster, signal } = ctx;
  if (!cluster.starts) return false;
  const { name } = node.planned;
  const forbid = cluster.starts.allowExit(name);
  const isRunning = () => cluster.node(name).state === "running";
  try {
    await send();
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

export function materialFor(
  ctx: RunContext,
  node: RequestMaterial["node"],
  ownKey?: RequestMaterial["key"],
): RequestMaterial {
  const { feed, nodeKind, plan } = ctx;
  const head = feed.head();
  let block = feed.block(head.id);
  while (block?.txs.length === 0) block = feed.block(block.parent);
  const unknown = unknownId(ctx.random("unknown"));
  const key = ownKey ?? must(nodeKind.chain?.namedWallets?.(plan), "the named wallets").keyOf(REQUEST_WALLET.name);
  return { node, tip: head.id, slot: head.slot, tx: block?.txs[0] ?? unknown, key, unknown };
}

/** Returns the fork digest from the first node that answers. */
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

export async function answerTo(
  { client }: Pick<RunningNode, "client">,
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
    // A valid answer with all blocks of a chain can exceed the size limit, so only its status is judged.
    if (thrown instanceof LongAnswerError) return { status: thrown.status, said, isTooLong: true as const };
    return { status: null, said, ...(thrown.code === "NR-NODE-TIMEOUT" && { timedOut: true as const }) };
  }
}

/** Executes the calls of the control API. Each call is a step, so it is recorded and judged like any other step. */

import { AsyncLocalStorage } from "node:async_hooks";
import { CodedError } from "../../core/errors.ts";
import type { NodeEnd } from "../../model/backend/cluster.ts";
import type { AnswerOf, BodyOf, CallName, NetworkStatus } from "../../model/control-calls.ts";
import { countsAsFailure } from "../steps/failure.ts";
import { type Steps, toolsOf } from "../steps/steps.ts";
import type { StepTitle, StepTools } from "../steps/tools.ts";
import { Refused } from "../steps/wallets/transaction.ts";
import { ChainCalls } from "./chain.ts";
import { Links } from "./links.ts";
import { Members, refusal } from "./members.ts";
import { Processes } from "./processes.ts";

/** A handler that returns nothing answers with the network's status. */
type Handlers = {
  readonly [Name in CallName]: (
    name: string,
    body: BodyOf<Name>,
    hungUp: AbortSignal,
  ) => Promise<AnswerOf<Name> | void>;
};

export class Controller {
  readonly #tools: StepTools;
  readonly #runId: string;
  readonly #members: Members;
  readonly #processes: Processes;
  readonly #links: Links;
  readonly #handlers: Handlers;
  readonly #inPresentStep = AsyncLocalStorage.snapshot();
  readonly #closed = new AbortController();
  readonly #underWay = new Set<Promise<unknown>>();
  #lastChange: Promise<unknown> = Promise.resolve();

  constructor(steps: Steps, runId: string) {
    this.#tools = toolsOf(steps);
    this.#runId = runId;
    const { cluster } = this.#tools.ctx;
    const changing = this.#toolsFor("changes");
    const members = new Members(changing);
    const processes = new Processes(changing, members);
    const links = new Links(changing, members);
    const chain = new ChainCalls(this.#toolsFor("asks", this.#closed.signal), members);
    [this.#members, this.#processes, this.#links] = [members, processes, links];
    const waiting = (hungUp: AbortSignal) => this.#toolsFor("asks", this.#closed.signal, hungUp);
    const change = (verb: Parameters<Processes["change"]>[0]) => (name: string) =>
      this.#inTurn(() => processes.change(verb, name));
    const lastEnds = new Map<string, NodeEnd>();
    cluster.onEnd((end) => lastEnds.set(end.node, end));
    this.#handlers = {
      status: async () => undefined,
      stop: change("stop"),
      kill: change("kill"),
      start: change("start"),
      restart: change("restart"),
      pause: (name) => this.#inTurn(() => processes.pause(name)),
      resume: (name) => this.#inTurn(() => processes.resume(name)),
      cut: (_, body) => this.#inTurn(() => links.cut(body)),
      slow: (_, body) => this.#inTurn(() => links.slow(body)),
      heal: () => this.#inTurn(() => links.heal()),
      pay: (_, body, hungUp) => chain.pay(waiting(hungUp), body),
      wait: (_, body, hungUp) => chain.wait(waiting(hungUp), body),
      skip: (_, body, hungUp) => chain.skip(waiting(hungUp), body),
      // These calls aren't queued, because a fault on several nodes must hit them together.
      act: (name, body) => processes.act(name, body),
      setLinks: (_, body) => this.#inTurn(() => links.set(body)),
      conditions: async () => ({
        nodes: members.nodes.map((name) => ({ name, state: members.stateOf(name), lastEnd: lastEnds.get(name) })),
        links: [...(cluster.links?.() ?? [])],
      }),
      async observe(name) {
        members.stateOf(name);
        return { process: await cluster.observe(name), packets: await cluster.filtered?.(name) };
      },
    };
  }

  /**
   * Makes a call whose body fits its schema.
   * @param hungUp ends a wait, a skip or an unsent payment. Any other call is completed, so that its effect never depends on the client
   * @throws CodedError NR-CONTROL-*, or the error of a backend
   */
  async call(call: CallName, name: string, body: unknown, hungUp: AbortSignal): Promise<unknown> {
    this.#closed.signal.throwIfAborted();
    const work = this.#inPresentStep(async () => await this.#handlers[call](name, body as never, hungUp));
    this.#underWay.add(work);
    try {
      return (await work) ?? this.#status();
    } catch (thrown) {
      throw this.#tools.ctx.signal.aborted ? ended() : forClient(thrown);
    } finally {
      this.#underWay.delete(work);
    }
  }

  /** Resumes paused nodes, so that they can be judged, but not stopped ones. @param heals true to heal links too */
  async close(heals: boolean): Promise<void> {
    this.#closed.abort(ended());
    await Promise.allSettled(this.#underWay);
    if (this.#tools.ctx.signal.aborted) return;
    const paused = [...this.#members.paused].filter((name) => this.#members.stateOf(name) === "paused");
    // A step records its own failure.
    await Promise.allSettled(paused.map((name) => this.#processes.resume(name)));
    if (heals) await Promise.allSettled([this.#links.heal()]);
  }

  /** Applies changes one at a time in order of arrival, so each one sees the state that the previous one left. */
  #inTurn(change: () => Promise<void>): Promise<NetworkStatus> {
    const done = this.#lastChange.then(change).then(() => this.#status());
    this.#lastChange = done.catch(() => undefined); // The caller gets the error from `done`.
    return done;
  }

  #toolsFor(call: NonNullable<StepTitle["call"]>, ...ends: readonly AbortSignal[]): StepTools {
    const tools = this.#tools;
    const signal = AbortSignal.any([tools.ctx.signal, ...ends]);
    return {
      ...tools,
      ctx: Object.create(tools.ctx, { signal: { value: signal } }),
      // Another call can change anything at any time, so a wait must not give up early.
      ownsNodes: false,
      step: (about, work) => tools.step({ call, ...about }, work),
    };
  }

  #status(): NetworkStatus {
    const { able, ctx } = this.#tools;
    const now = ctx.clock.now();
    return {
      run: this.#runId,
      time: new Date(ctx.wallAtStart + now).toISOString(),
      slot: Math.max(0, Math.floor((now - ctx.chainStart) / ctx.plan.consensus.slotMs)),
      nodes: this.#members.describe(),
      links: this.#links.inForce,
      capabilities: [...able],
    };
  }
}

function ended(): CodedError {
  return refusal("ENDED", "the run is ending, and takes no more calls");
}

function forClient(thrown: unknown): unknown {
  if (!(thrown instanceof CodedError)) return thrown;
  const { code, message, hint } = thrown;
  if (code === "NR-STEP-USE") return refusal("REQUEST", message, hint);
  if (code === "NR-NODE-STATE" || thrown instanceof Refused) return refusal("STATE", message, hint);
  return countsAsFailure(thrown) ? refusal("FAILED", message, hint) : thrown;
}

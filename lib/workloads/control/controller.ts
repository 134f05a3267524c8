/** Executes the calls of the control API. Each call is a step, so it is recorded and judged like any other step. */

import { AsyncLocalStorage } from "node:async_hooks";
import { CodedError } from "../../core/errors.ts";
import { Turns } from "../../core/turns.ts";
import type { NodeEnd } from "../../model/backend/cluster.ts";
import type { AnswerOf, BodyOf, CallName, NetworkStatus } from "../../model/control-calls.ts";
import { slotNow } from "../../model/run-context.ts";
import { countsAsFailure } from "../steps/failure.ts";
import type { StepTitle, StepTools } from "../steps/tools.ts";
import { Refused } from "../steps/wallets/transaction.ts";
import { Links } from "./links.ts";
import { Members, refusal } from "./members.ts";
import { Payments } from "./payments.ts";
import { Processes } from "./processes.ts";
import { Sides } from "./sides.ts";
import { Skipping } from "./skipping.ts";
import { Waits } from "./waits.ts";

/** The handler of each control API call. If a handler returns nothing, the response is the network's status. */
type Handlers = {
  readonly [Name in CallName]: (
    name: string,
    body: BodyOf<Name>,
    hungUp: AbortSignal,
  ) => Promise<AnswerOf<Name> | void>;
};

export interface ControlOptions {
  readonly runId: string;
  /** True if the scenario expects its nodes to diverge, so that calls may split the chain for good. */
  readonly maySplit: boolean;
}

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
  readonly #changes = new Turns();

  constructor(tools: StepTools, { runId, maySplit }: ControlOptions) {
    this.#tools = tools;
    this.#runId = runId;
    const { cluster } = this.#tools.ctx;
    const changing = this.#toolsFor("changes");
    const members = new Members(changing);
    const processes = new Processes(changing, members);
    const sides = new Sides(changing, members, maySplit);
    const links = new Links(changing, members, sides);
    const skipping = new Skipping(changing);
    const waits = new Waits(members, sides, skipping);
    const parts = { members, sides, skipping, waits, links, processes, changes: this.#changes };
    const payments = new Payments(this.#toolsFor("asks", this.#closed.signal), parts);
    [this.#members, this.#processes, this.#links] = [members, processes, links];
    const waiting = (hungUp: AbortSignal) => this.#toolsFor("asks", this.#closed.signal, hungUp);
    const change = (verb: Parameters<Processes["change"]>[0]) => (name: string) =>
      this.#inTurn(() => processes.change(verb, name));
    const heal = async () => {
      using _skipping = skipping.begin();
      await links.heal();
      if (!sides.haveSplit()) return;
      const message = "the links are healed, but the nodes have finalised different blocks, and can never agree again";
      throw refusal("FAILED", message, "Heal sooner, pause the nodes of one side, or raise securityParam.");
    };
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
      partition: (_, { targets }) => this.#inTurn(() => links.partition(targets)),
      cut: (_, { nodes }) => this.#inTurn(() => links.partition(nodes)),
      delay: (_, body) => this.#inTurn(() => links.delay(body)),
      slow: (_, { nodes, ...times }) => this.#inTurn(() => links.delay({ targets: nodes, ...times })),
      heal: () => this.#inTurn(heal),
      pay: (_, body, hungUp) => payments.pay(waiting(hungUp), body),
      reorg: (_, body) => this.#changes.take(() => payments.reorg(body)),
      wait: (_, body, hungUp) => waits.wait(waiting(hungUp), body, payments.find(body.transaction)),
      mine: (_, body, hungUp) => waits.mine(waiting(hungUp), body),
      skip: (_, body, hungUp) => waits.skip(waiting(hungUp), body, payments.find(body.transaction)),
      // Calls of `act` bypass the queue of changes, because a fault on several nodes must hit them at the same time.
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
   * Executes a control API call whose body has already been validated.
   * @param hungUp aborts when the client disconnects, which cancels a wait, a time skip or a payment that isn't sent
   * yet. Any other call is completed, so that its effect never depends on the client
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

  /**
   * Resumes the paused nodes, so that they can be judged. Stopped nodes stay stopped.
   * @param heals true to heal links too
   */
  async close(heals: boolean): Promise<void> {
    this.#closed.abort(ended());
    await Promise.allSettled(this.#underWay);
    if (this.#tools.ctx.signal.aborted) return;
    const paused = [...this.#members.paused].filter((name) => this.#members.stateOf(name) === "paused");
    // Ignore errors here. Each of these calls runs as a step, which records its own failure.
    await Promise.allSettled(paused.map((name) => this.#processes.resume(name)));
    if (heals) await Promise.allSettled([this.#links.heal()]);
  }

  /** Applies changes one at a time in order of arrival, so each one sees the state that the previous one left. */
  #inTurn(change: () => Promise<void>): Promise<NetworkStatus> {
    return this.#changes.take(() => change().then(() => this.#status()));
  }

  #toolsFor(call: NonNullable<StepTitle["call"]>, ...ends: readonly AbortSignal[]): StepTools {
    const tools = this.#tools;
    const signal = AbortSignal.any([tools.ctx.signal, ...ends]);
    return {
      ...tools,
      ctx: Object.create(tools.ctx, { signal: { value: signal } }),
      // Another API call can start a node or send a transaction at any time, so a wait must not give up early just
      // because nothing is happening now.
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
      slot: Math.max(0, slotNow(ctx)),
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

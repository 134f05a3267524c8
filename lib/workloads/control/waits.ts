/** The control calls that let time pass. Each stops before the sides of a split network finalise different blocks. */

import { type Duration, durationMs } from "../../core/duration.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import { Turns } from "../../core/turns.ts";
import { waitFor } from "../../core/wait.ts";
import { type BodyOf, listOf } from "../../model/control-calls.ts";
import { counted, few } from "../../model/evidence/text.ts";
import { epochSlots } from "../../model/node/chain-definition.ts";
import { kindName } from "../../model/traits.ts";
import { MOST_SKIPPED_MS, pollUnitMs } from "../../plan/clock.ts";
import { doneIf } from "../faults/run/processes.ts";
import { type Check, type Condition, checker } from "../steps/check.ts";
import { countsAsFailure } from "../steps/failure.ts";
import { chainWaits } from "../steps/nodes/chain-waits.ts";
import { nodeTime, timeWaits } from "../steps/nodes/time.ts";
import { eachView, nodesText } from "../steps/nodes/views.ts";
import type { Sight } from "../steps/sight.ts";
import type { StepTools } from "../steps/tools.ts";
import { KnownTransaction } from "../steps/wallets/transaction.ts";
import { transactionWaits } from "../steps/wallets/transaction-waits.ts";
import { blocksWith } from "../steps/wallets/under-way.ts";
import { type Members, refusal } from "./members.ts";
import type { Sides } from "./sides.ts";
import type { Skipping } from "./skipping.ts";

/**
 * While the fast clock skips time, a wait checks its condition this many times per polling interval (`pollUnitMs`).
 * More checks would slow the clock down.
 */
const LOOKS_PER_UNIT = 2;
/**
 * A transaction can be invisible for this many polling intervals after a block has included it: it has left the
 * mempools, but the run hasn't read the block yet.
 */
const UNSEEN_UNITS = 2;
/**
 * A network can skip only a limited amount of time. A wait that has used up that amount may go on in real time for this
 * long.
 */
const REAL_REST_MS = 600_000;

/** How a call waits for a condition. */
interface Waiting {
  /** The number of further blocks that the condition needs if all goes well. */
  readonly blocks: number;
  /** Replaces the condition's own `look` function. */
  readonly look?: Condition["look"];
  /**
   * Returns true if the condition can come true just by time passing. If it can't, skipping time would only use up the
   * wait's deadline.
   */
  readonly maySkip?: () => Promise<boolean>;
  /** True if the wait skips no time. */
  readonly realTime?: boolean | undefined;
}

export class Waits {
  readonly #members: Members;
  readonly #sides: Sides;
  readonly #skipping: Skipping;
  readonly #skips = new Turns();

  constructor(members: Members, sides: Sides, skipping: Skipping) {
    this.#members = members;
    this.#sides = sides;
    this.#skipping = skipping;
  }

  /** @param payment the transaction, if a call of `pay` has made it */
  async wait(tools: StepTools, body: BodyOf<"wait">, payment?: KnownTransaction): Promise<void> {
    const { height = 0, transaction, final, within, realTime } = body;
    if ((body.height === undefined) === (transaction === undefined)) {
      throw refusal("REQUEST", "wait needs either a height or a transaction", "Give exactly one of the two.");
    }
    requireChain(tools, "wait");
    const options = within === undefined ? {} : { within: within as Duration };
    const watched = () => this.#members.answering("wait for", listOf(body.on));
    const names = () => watched().map(({ name }) => name);
    const waitWith = (check: Check) => {
      if (transaction === undefined) {
        return chainWaits(tools, names(), check)[final ? "toFinalizeHeight" : "toReachHeight"](height, options);
      }
      const known = payment ?? new KnownTransaction(tools, transaction, nameOf(transaction));
      const waits = transactionWaits(tools, [known], check, true);
      return waits[final ? "toBeFinal" : "toBeIncluded"]({ ...options, on: watched() });
    };
    // Choose the nodes again at each poll, because other API calls may stop and start nodes during the wait.
    const look = async () => {
      let sights: readonly Sight[] = [];
      await waitWith(async (present) => void (sights = await present.look()));
      return sights;
    };
    const lacking = names().map((name) => {
      const { tip = "", height: now = 0 } = this.#sides.chainOf([name]) ?? {};
      const wanted = transaction ? (blocksWith(tools, tip, [transaction]).get(transaction)?.height ?? now + 1) : height;
      return wanted + (final ? tools.ctx.plan.consensus.k : 0) - now;
    });
    const canArrive = transaction && this.#arrival(tools, transaction, names, within === undefined);
    const maySkip = async () => !canArrive || (await canArrive());
    await waitWith((first) => this.until(tools, first, { blocks: Math.max(...lacking), look, maySkip, realTime }));
  }

  async mine(tools: StepTools, { blocks = 1, on }: BodyOf<"mine">): Promise<void> {
    requireChain(tools, "mine");
    const names = () => this.#members.answering("wait for", listOf(on)).map(({ name }) => name);
    // A node that is catching up makes no new blocks, so count from the longest chain that it can reach.
    const heights = new Map<string, number>();
    const heightFor = (name: string) =>
      getOrMake(heights, name, () => (this.#sides.chainOf(this.#sides.around(name))?.height ?? 0) + blocks);
    const nodes = names();
    nodes.forEach(heightFor);
    const look = () =>
      eachView(tools, names(), ({ node, height }) => ({
        holds: height >= heightFor(node),
        seen: `${node} is at height ${height} of ${heightFor(node)}`,
      }));
    const verb = `advance by ${counted(blocks, "block")}`;
    const condition = { subject: nodesText(nodes), verb, nodes, blocks: blocks + 1, options: {}, look };
    await this.until(tools, condition, { blocks });
  }

  async skip(tools: StepTools, body: BodyOf<"skip">, payment?: KnownTransaction): Promise<void> {
    const { on, ...targets } = body;
    if (Object.keys(targets).length !== 1) {
      throw refusal("REQUEST", "skip needs one of duration, epoch and transaction", "Give exactly one of the three.");
    }
    if (on !== undefined && body.transaction === undefined) {
      throw refusal("REQUEST", "only a skip to a transaction waits for certain nodes", "Leave out on.");
    }
    const { fastTime, ctx } = tools;
    if (!fastTime) {
      const hint = "Start it with nomos-run up --clock fast.";
      throw refusal("STATE", "this network keeps real time, so it can't skip any", hint);
    }
    if (body.epoch && !(ctx.nodeKind.chain && ctx.nodeKind.chainSettings?.includes("epoch"))) {
      const message = `${kindName(ctx.nodeKind.name)} nodes have no epochs`;
      throw refusal("STATE", message, "Skip a duration, or run real nodes.");
    }
    // Queue the skips, because concurrent skips would both count the same elapsed time.
    await this.#skips.take(() => this.#skip(tools, body, payment), ctx.signal);
  }

  /** Waits for a condition as a step, and skips that time on a fast clock. */
  async until(tools: StepTools, condition: Condition, waiting: Waiting): Promise<void> {
    const { clock, cluster, plan } = tools.ctx;
    const { subject, verb, nodes, options } = condition;
    const { look: lookAt = condition.look, maySkip = async () => true, realTime } = waiting;
    const sides = this.#sides;
    const occupancy = Math.min(...nodes.map((name) => sides.occupancyOf(sides.around(name))));
    const expectedMs = occupancy > 0 ? (waiting.blocks / occupancy) * plan.consensus.slotMs : 0;
    const withinMs = options?.within === undefined ? Number.POSITIVE_INFINITY : durationMs(options.within);
    const title = `wait for ${subject} to ${verb}`;
    const neededMs = Math.min(expectedMs, withinMs);
    if (tools.fastTime && !realTime) this.#requireLeft(title, neededMs - REAL_REST_MS);
    if (expectedMs > 0) sides.requireTime(title, neededMs);

    const since = clock.now();
    let skipping: Disposable | undefined;
    let isOver = false;
    const setPace = (skips: boolean) => {
      if (!skips) skipping?.[Symbol.dispose]();
      skipping = skips && !isOver ? (skipping ?? this.#skipping.begin()) : undefined;
    };
    const look = async () => {
      const sights = await lookAt();
      if (sights.every(({ holds }) => holds)) return sights;
      sides.watch(since);
      setPace((await maySkip()) && !realTime && this.#skipping.leftMs > 0);
      return sights;
    };
    // The default deadline assumes that all running nodes make blocks, including those that are paused or cut off.
    const all = sides.occupancyOf(cluster.running().map(({ planned }) => planned.name));
    const blocks = Math.ceil(condition.blocks * (occupancy > 0 ? all / occupancy : 1));
    const lookMs = tools.fastTime ? pollUnitMs(plan) / LOOKS_PER_UNIT : tools.lookMs;
    try {
      await checker({ ...tools, lookMs }, true)({ ...condition, blocks, look });
    } finally {
      isOver = true;
      setPace(false);
    }
  }

  /** Returns the running nodes that have a transaction in their chains or mempools. */
  async holdersOf(tools: StepTools, hash: string): Promise<readonly string[]> {
    const known = new KnownTransaction(tools, hash, nameOf(hash));
    const has = async (name: string) =>
      blocksWith(tools, this.#sides.chainOf([name])?.tip ?? "", [hash]).has(hash) ||
      (await known.isPending({ on: { name, isRunning: true } }).catch((thrown: unknown) => {
        // Treat a node that doesn't answer as lacking the transaction. The wait for the transaction reports such a
        // node.
        if (countsAsFailure(thrown)) return false;
        throw thrown;
      }));
    const nodes = this.#sides.groups().flat();
    const answers = await Promise.all(nodes.map(has));
    return nodes.filter((_, i) => answers[i]);
  }

  /**
   * Returns a function that tells whether a transaction can reach all watched nodes.
   * @param refuses true to throw NR-CONTROL-STATE once only nodes out of their reach have had it for a while
   */
  #arrival(tools: StepTools, hash: string, watched: () => readonly string[], refuses: boolean) {
    const { clock, plan } = tools.ctx;
    let known: { readonly groups: string; readonly holders: readonly string[] } | undefined;
    let apartSince: number | undefined;
    return async (): Promise<boolean> => {
      const groups = JSON.stringify(this.#sides.groups());
      const holders = known?.groups === groups ? known.holders : await this.holdersOf(tools, hash);
      const apart = watched().filter((name) => !this.#sides.around(name).some((peer) => holders.includes(peer)));
      known = apart.length === 0 ? { groups, holders } : undefined;
      // Refuse only after the watched nodes have been cut off from the transaction for a while, because another API
      // call may be about to heal the links.
      apartSince = apart.length > 0 && holders.length > 0 ? (apartSince ?? clock.now()) : undefined;
      if (refuses && clock.now() - (apartSince ?? clock.now()) >= UNSEEN_UNITS * plan.consensus.slotMs) {
        const message = `${few(apart)} can't reach a node that has ${nameOf(hash)}`;
        throw refusal("STATE", message, `Heal the network first, or wait only on ${few(holders)}.`);
      }
      return apart.length === 0;
    };
  }

  async #skip(tools: StepTools, body: BodyOf<"skip">, payment?: KnownTransaction): Promise<void> {
    const { chainStart, clock, plan } = tools.ctx;
    const { duration, transaction } = body;
    if (duration !== undefined) return await this.#sleep(tools, `skip ${duration}`, durationMs(duration));
    if (transaction !== undefined) {
      const holders = await this.#requireSeen(tools, transaction);
      const sides = this.#sides.groups();
      const reached = sides.filter((side) => side.some((name) => holders.includes(name)));
      const on = body.on ?? (reached.length < sides.length ? reached.flat() : undefined);
      return await this.wait(tools, { transaction, final: true, ...(on !== undefined && { on }) }, payment);
    }
    const nodes = this.#members.answering("ask").map(({ name }) => name);
    const epoch = (await nodeTime(tools, nodes[0] ?? "").epoch()) + 1;
    const start = chainStart + epoch * epochSlots(plan) * plan.consensus.slotMs;
    await this.#sleep(tools, `skip to epoch ${epoch}`, Math.max(0, start - clock.now()));
    await timeWaits(tools, nodes, checker(tools, true)).toReachEpoch(epoch);
  }

  #requireLeft(title: string, ms: number): void {
    if (ms <= Math.max(0, this.#skipping.leftMs)) return;
    const message = `can't ${title}: a network can skip at most ${MOST_SKIPPED_MS / 3_600_000}h in all`;
    throw refusal("REQUEST", message, "Ask for less, or start another network.");
  }

  async #sleep(tools: StepTools, title: string, ms: number): Promise<void> {
    const { clock, plan, signal } = tools.ctx;
    this.#requireLeft(title, ms);
    this.#sides.requireTime(title, ms);
    await tools.step({ title, nodes: [] }, async () => {
      using _skipping = this.#skipping.begin();
      const since = clock.now();
      for (let left = ms; left > 0; left = since + ms - clock.now()) {
        this.#sides.watch(since);
        // Sleep until the next multiple of the polling interval. The block feed polls at those times too, so this
        // process wakes only once for both.
        const unitMs = pollUnitMs(plan);
        await clock.sleep(Math.min(left, unitMs - (clock.now() % unitMs)), signal);
      }
    });
  }

  /**
   * Requires that a node knows the transaction before time is skipped for it. Skipped time can't be undone, so a
   * mistyped hash or a lost payment must not start a skip.
   */
  async #requireSeen(tools: StepTools, hash: string): Promise<readonly string[]> {
    const { clock, plan, signal } = tools.ctx;
    requireChain(tools, "skip");
    this.#members.answering("ask");
    let holders: readonly string[] = [];
    const look = async () => {
      holders = await this.holdersOf(tools, hash);
      return doneIf(holders.length > 0, "no mempool or chain has it");
    };
    const limit = { timeoutMs: UNSEEN_UNITS * pollUnitMs(plan), intervalMs: tools.lookMs };
    await waitFor({
      clock,
      signal,
      what: `a node to know ${nameOf(hash)}`,
      look,
      code: "NR-CONTROL-UNKNOWN",
      ...limit,
    });
    return holders;
  }
}

export function nameOf(hash: string): string {
  return `transaction ${hash.slice(0, 8)}`;
}

function requireChain({ ctx: { nodeKind } }: StepTools, call: string): void {
  if (nodeKind.chain) return;
  const message = `${call} needs a blockchain, but ${nodeKind.name} nodes have none`;
  throw refusal("STATE", message, "Ask the nodes through their own API.");
}

/** Decides when and at which node operations begin if the option `uneven` is set. */

import type { Random } from "../../../core/random.ts";
import type { RunningNode } from "../../../model/backend/cluster.ts";
import type { RunContext } from "../../../model/run-context.ts";
import { blockIntervalMs } from "../../../plan/forecast.ts";
import { faultHas } from "../../faults/kinds.ts";
import { unevenly } from "../draws.ts";
import type { Operation } from "./action.ts";

/** At most this many wallets wait for finality or a restart, so that the others keep the traffic going. */
const MOST_WAITING = 3;
/** An operation needs about this many blocks to prepare what it uses. */
const PREPARING_BLOCKS = 4;
/** The pause after a group of simultaneous operations is at most this many blocks. */
const LONGEST_GAP_BLOCKS = 8;

const waitsLong = ({ age }: Operation) => age === "final" || age === "restarted";

export class UnevenTurns {
  /** The number of operations that begin at once. */
  readonly together: number;
  readonly #ctx: RunContext;
  readonly #random: Random;
  readonly #names: readonly string[];

  constructor(ctx: RunContext, rate: number) {
    const random = ctx.random("uneven turns");
    this.#ctx = ctx;
    this.#random = random;
    this.together = Math.max(1, Math.min(random.pick([1, 2, 4, 8]), Math.floor(rate * LONGEST_GAP_BLOCKS)));
    this.#names = unevenly(
      ctx.plan.topology.nodes.map(({ name }) => name),
      random,
    );
  }

  /**
   * Chooses the node for an operation. If the run can't bring the operation's inputs to the state that its `age` names,
   * such as surviving a restart, this picks an earlier state.
   * @param nodes the nodes that answer
   * @param running the operations in progress
   */
  place(drawn: Operation, nodes: readonly RunningNode[], running: readonly Operation[]) {
    const among = (names: readonly string[]) =>
      names.flatMap((name) => nodes.find(({ planned }) => planned.name === name) ?? []);
    const node = this.#random.pick(among(this.#names));
    if (!waitsLong(drawn)) return { drawn, node };
    if (running.filter(waitsLong).length >= MOST_WAITING)
      return { drawn: { ...drawn, age: "included" as const }, node };
    if (drawn.age === "final") return { drawn, node };
    const restarting = among(this.#restarting());
    if (restarting.length > 0) return { drawn, node: this.#random.pick(restarting) };
    return { drawn: { ...drawn, age: "included" as const }, node };
  }

  /**
   * Returns the nodes that a fault will soon stop. The fault must be far enough ahead that an operation which begins
   * now can prepare its inputs first.
   */
  #restarting(): string[] {
    const { clock, nodeKind, plan, recorded = [] } = this.#ctx;
    const blockMs = blockIntervalMs(plan, nodeKind);
    const from = clock.now() + PREPARING_BLOCKS * blockMs;
    return recorded
      .filter((event) => event.type === "fault.planned")
      .filter(({ kind }) => faultHas(kind, "hitsProcesses") && !faultHas(kind, "freezes"))
      .filter(({ at }) => from <= at && at <= from + 2 * plan.consensus.k * blockMs)
      .flatMap(({ target }) => target.split(", "));
  }
}

import { must } from "../../core/errors.ts";
import type { Random } from "../../core/random.ts";
import { longestSafePartition } from "../../model/evidence/judgement/partition.ts";
import { bootstrapMs } from "../../model/node/chain-definition.ts";
import { hasOwnPace, type NodeKind } from "../../model/node/node-kind.ts";
import type { Plan } from "../../model/plan.ts";
import { hasSteps } from "../../model/steps.ts";
import { isWorkloadThat } from "../../model/traits.ts";
import { occupancyOf } from "../../plan/forecast.ts";
import type { ResolvedPlan } from "../../plan/resolve.ts";
import { lastsMs, RETURN_MS, sidesLeft } from "../../workloads/faults/checks/cuts.ts";
import { mayLoseQuorum, stopsAll } from "../../workloads/faults/checks/faults.ts";
import { whyUnfit } from "../../workloads/faults/fit.ts";
import { FAULT_KINDS, type FaultName, faultHas, kindOf } from "../../workloads/faults/kinds.ts";
import { firstPrograms, type PlannedFault, stopsNodes } from "../../workloads/faults/schedule.ts";
import { healAllowanceMs } from "../../workloads/faults/span.ts";
import { unevenly } from "../../workloads/traffic/draws.ts";
import { type FixedFault, fixedFault } from "./document.ts";
import { TRIAL_FALSE_ALARM } from "./false-alarms.ts";
import { drawAbsence, drawTargets, losesQuorum } from "./outage.ts";

/**
 * The maximum length of a group of overlapping faults (an episode), in blocks. `BLOCKS_WITHOUT_CHAIN` is the maximum
 * for nodes without a chain.
 */
const LONGEST_BLOCKS = 40;
const BLOCKS_WITHOUT_CHAIN = 5;
/** After each group of overlapping faults, the nodes get at least this many blocks to converge on one chain. */
export const CALM_BLOCKS = 3;
/**
 * A restarted real node needs this long to reconnect to its peers, in ms. A run skips many faults that are due in that
 * time.
 */
export const RECONNECT_MS = 20_000;

/**
 * Draws the faults of one trial, in episodes of up to three overlapping faults. The plan validates each fault only by
 * itself, so a whole episode is kept no longer than a partition that the network can safely recover from.
 */
export class Episodes {
  readonly maxUnavailable: number;
  readonly #plan: Plan;
  readonly #random: Random;
  readonly #kinds: readonly FaultName[];
  /** The node that most faults target, because a bug often needs several faults on the same node. */
  readonly #victim: string;
  readonly #blockSlots: number;
  readonly #safeSlots: number;
  readonly #returnMs: number;
  readonly #isWide: boolean;

  /**
   * Prepares to draw faults.
   * @param isWide true if faults may also take down a majority or all nodes, which a user's own checks may not expect
   */
  constructor(
    kinds: readonly FaultName[],
    { plan, forecast }: ResolvedPlan,
    nodeKind: NodeKind,
    random: Random,
    isWide: boolean,
  ) {
    const { nodes, restMs } = plan.topology;
    const patched = nodes.filter(({ configPatch }) => configPatch !== undefined);
    this.#plan = plan;
    this.#random = random;
    // Use a random subset of the kinds, so that no kind can always hide the effects of another.
    const some = random.shuffle(kinds).slice(0, random.int(1, Math.max(1, kinds.length)));
    this.#kinds = isWide ? unevenly(some, random) : some;
    this.#isWide = isWide;
    this.#victim = random.pick(patched.length > 0 && random.int(0, 1) === 0 ? patched : nodes).name;
    this.#blockSlots = nodeKind.chain ? 1 / forecast.p : 1;
    const safe = nodeKind.chain ? safeSlots(plan, nodeKind) : BLOCKS_WITHOUT_CHAIN;
    this.#safeSlots = Math.max(1, Math.min(safe, Math.round(LONGEST_BLOCKS * this.#blockSlots)));
    this.#returnMs = nodeKind.chain && hasOwnPace(nodeKind) ? RECONNECT_MS : RETURN_MS;
    this.maxUnavailable = restMs === undefined ? Math.max(1, (nodes.length - 1) >> 1) : 1;
  }

  /** Draws the episode that follows the `earlier` faults. It has at most `most` faults, and none if no kind is left. */
  draw(earlier: readonly FixedFault[], most: number): readonly FixedFault[] {
    const random = this.#random;
    const { slotMs } = this.#plan.consensus;
    const from = this.#nextStart(earlier, most);
    const until = from + this.#safeSlots * slotMs;
    // A late join must be a node's first fault. So if a join is possible, half of the draws begin with it.
    const { early = [], later = [] } = Object.groupBy(this.#kinds, (kind) =>
      kindOf({ kind }).joins ? "early" : "later",
    );
    const choices = [earlier.length === 0 ? early : [], later].filter((kinds) => kinds.length > 0);
    if (choices.length === 0) return [];
    const kind = random.pick(random.pick(choices));
    const first = this.#fault(kind, from, until, this.#wideTargets(kind));
    const { joins, turns, takesDown } = kindOf(first);
    if (joins || turns) return [first];
    // Sometimes make an outage last longer than finality takes, so that the node has a lot to catch up on. That is safe
    // only if the other nodes stay connected.
    const isHarmless = takesDown && !sidesLeft(planned(first, this.#plan), this.#plan.topology.nodes);
    if (isHarmless && "forMs" in first && random.int(1, 6) === 1 && this.#leavesQuorum(first)) {
      const longMs = 3 * (until - from);
      return [
        { ...first, forMs: this.#isWide ? Math.max(longMs / 2, drawAbsence(random, this.#plan, longMs)) : longMs },
      ];
    }
    const episode = [first];
    for (let left = Math.min(most, random.int(1, 3)) - 1, at = from; left > 0; left--) {
      at += random.int(1, Math.max(1, Math.floor((until - at) / 2)));
      const next = this.#fault(random.pick(later), at, until);
      if (endOf(next, this.#plan) <= until && this.#fitsBeside(next, episode)) episode.push(next);
    }
    return episode;
  }

  #leavesQuorum(fault: FixedFault): boolean {
    return !losesQuorum(fault, this.#plan) && !stopsAll(fault, this.#plan.topology.nodes);
  }

  #nextStart(earlier: readonly FixedFault[], left: number): number {
    const { consensus, durationMs } = this.#plan;
    const blockMs = this.#blockSlots * consensus.slotMs;
    const calmFrom = Math.max(0, ...earlier.map((fault) => endOf(fault, this.#plan) + this.#returnMs));
    // A long drive has room to spread its faults out.
    const spareMs = hasSteps(this.#plan) ? 0 : (durationMs - calmFrom) / (left + 1);
    const spreadMs = Math.max(spareMs, (earlier.length === 0 ? 10 : 2) * blockMs);
    return Math.round(calmFrom + (earlier.length === 0 ? 1 : CALM_BLOCKS) * blockMs + this.#random.float() * spreadMs);
  }

  /** Returns a minority, a majority or all nodes for one in four eligible episodes. Otherwise returns undefined. */
  #wideTargets(kind: FaultName): string[] | undefined {
    const { takesDown, joins } = FAULT_KINDS[kind];
    if (!this.#isWide || joins || !mayLoseQuorum({ kind }) || this.#random.int(1, 4) > 1) return undefined;
    // Don't erase several disks at once, because shares aren't sent again and a blob could be lost.
    if (faultHas(kind, "erasesState") && this.#plan.workloads.some(isWorkloadThat("sendsBlobs"))) return undefined;
    // Don't stop all nodes if they have a bootstrap period, because each would then wait for the others.
    const canHitAll = takesDown === "stopped" && bootstrapMs(this.#plan) === 0;
    return drawTargets(this.#random, this.#plan, { minority: 1, majority: 2, all: Number(canHitAll) });
  }

  #fault(kind: FaultName, atMs: number, until: number, chosen?: string[]): FixedFault {
    const [random, plan] = [this.#random, this.#plan];
    const { slotMs } = plan.consensus;
    const room = Math.max(1, Math.floor((until - atMs - (stopsNodes({ kind }) ? RETURN_MS : 0)) / slotMs));
    const forMs = slotMs * random.pick([room, random.int(1, room)]);
    const names = random.shuffle(plan.topology.nodes.map(({ name }) => name));
    const size = random.int(1, 4) === 1 ? random.int(1, this.maxUnavailable) : 1;
    const targets = [...new Set(random.int(1, 4) === 1 ? names : [this.#victim, ...names])].slice(0, size).sort();
    const draw = (hit: string[]) => FAULT_KINDS[kind].draw({ random, plan, targets: hit, forMs });
    const options = must(draw(chosen ?? targets) ?? draw([this.#victim]), `options of ${kind}`);
    return fixedFault({ kind, ...options }, atMs);
  }

  /**
   * Returns false if, next to the other faults of its episode, the run would skip this fault or couldn't see its
   * effect.
   */
  #fitsBeside(fault: FixedFault, episode: readonly FixedFault[]): boolean {
    const next = planned(fault, this.#plan);
    const open = episode.map((one) => planned(one, this.#plan));
    const isDown = (one: PlannedFault) =>
      kindOf(one).takesDown &&
      one.at + lastsMs(one) + 500 > next.at &&
      one.targets.some((name) => next.targets.includes(name));
    if (kindOf(fault).turns || open.some(isDown)) return false;
    const network = { open, stopped: new Set<string>(), toJoin: new Set<string>() };
    return whyUnfit(next, network, this.#plan.topology.nodes, { maxUnavailable: this.maxUnavailable }) === null;
  }
}

/** Returns the longest safe partition between two halves of the stake, which is the worst case. */
function safeSlots(plan: Plan, nodeKind: NodeKind): number {
  const halves = plan.topology.nodes.map((node) => ({ ...node, stake: Math.ceil(node.stake / 2) }));
  const half = occupancyOf(halves, plan, nodeKind);
  return longestSafePartition({ sides: [half, half], k: plan.consensus.k, limit: TRIAL_FALSE_ALARM });
}

function planned(options: FixedFault, { topology: { restMs = 0 } }: Plan): PlannedFault {
  const { kind, atMs, targets } = options;
  const named = Array.isArray(targets) ? targets : [];
  return { fault: kind, kind, at: atMs, targets: named, options, restMs: stopsNodes(options) ? restMs : 0 };
}

/** Returns the time at which a fault stops disturbing the network, in ms from the start of the drive. */
export function endOf(fault: FixedFault, plan: Plan): number {
  const one = planned(fault, plan);
  const kind = kindOf(fault);
  const ownMs = lastsMs(one) + (kind.backlogMs?.(fault) ?? 0) + (stopsNodes(fault) ? RETURN_MS : 0);
  const turnMs = ownMs + ("pauseMs" in fault ? fault.pauseMs : 0) + plan.consensus.slotMs;
  const turns = kind.turns?.(fault, one.targets, firstPrograms(plan.topology.nodes)).length ?? 1;
  return fault.atMs + ownMs + (turns - 1) * turnMs;
}

/** Returns the shortest drive in which the nodes can recover from these faults, in ms. */
export function driveFor(faults: readonly FixedFault[], plan: Plan): number {
  const lastMs = Math.max(0, ...faults.map((fault) => endOf(fault, plan)));
  return 1_000 * Math.ceil((lastMs + healAllowanceMs(plan.consensus.slotMs)) / 1_000);
}

/**
 * Tracks the sides into which control API calls have split a network, and how close the sides are to finalising
 * different blocks.
 */

import { formatDuration } from "../../core/duration.ts";
import type { CodedError } from "../../core/errors.ts";
import { binomialAtLeast } from "../../core/statistics/binomial.ts";
import type { LinkCondition } from "../../model/conditions.ts";
import { connectedGroups } from "../../model/evidence/folds/peering.ts";
import { smallestPassing } from "../../model/evidence/judgement/bisect.ts";
import { keepsApart } from "../../model/evidence/judgement/own-split.ts";
import { counted, few, longDuration } from "../../model/evidence/text.ts";
import type { NodeView } from "../../model/feed.ts";
import { occupancyOf } from "../../plan/forecast.ts";
import { linkFaultsOf } from "../faults/run/links.ts";
import type { StepTools } from "../steps/tools.ts";
import { type Members, refusal } from "./members.ts";

/**
 * A call is stopped this fraction of k blocks before a split network would finalise different blocks, so that the
 * caller still has time to heal the links.
 */
const SPARE_SHARE = 0.25;
const MOST_SPARE_BLOCKS = 8;
/** A call is refused up front if it is at least this likely to be stopped early to prevent conflicting final blocks. */
const LIKELY = 0.5;
/** A refusal suggests a shorter skip, which is at most this likely to be stopped early. */
const UNLIKELY = 1e-3;

type Chain = Pick<NodeView, "tip" | "lib" | "height">;

/** One side of a split network: a group of nodes that reach each other, or a single node that is stopped or paused. */
interface Side {
  readonly nodes: readonly string[];
  readonly isUp: boolean;
  /** The number of blocks in this side's chain that the other side's chain lacks. */
  readonly own: number;
}
type Pair = readonly [up: Side, other: Side];

export class Sides {
  readonly #tools: StepTools;
  readonly #members: Members;
  readonly #maySplit: boolean;
  readonly #chains = new Map<string, Chain>();
  #read = 0;

  /** @param maySplit true if the scenario expects its nodes to diverge */
  constructor(tools: StepTools, members: Members, maySplit: boolean) {
    this.#tools = tools;
    this.#members = members;
    this.#maySplit = maySplit;
  }

  /** Returns the groups of running nodes that reach each other. By default, only cuts block a link. */
  groups(blocks = ({ loss }: LinkCondition) => loss === 1): readonly (readonly string[])[] {
    const { cluster, plan } = this.#tools.ctx;
    const up = plan.topology.nodes.filter(({ name }) => this.#members.stateOf(name) === "running");
    const blocked = linkFaultsOf(cluster).inForce().filter(blocks);
    const groups = connectedGroups(up, new Set(blocked.map(({ from, to }) => `${from}>${to}`)));
    return groups.map((group) => group.map(({ name }) => name).sort());
  }

  /** Returns the nodes that a node reaches, and the node itself. */
  around(name: string): readonly string[] {
    return this.groups().find((group) => group.includes(name)) ?? [name];
  }

  /** Returns the chance that these nodes make a block in a slot. */
  occupancyOf(names: readonly string[]): number {
    const { nodeKind, plan } = this.#tools.ctx;
    const nodes = plan.topology.nodes.filter(({ name }) => names.includes(name));
    return occupancyOf(nodes, plan, nodeKind);
  }

  /** Returns the longest chain that one of these nodes has shown. Unlike the feed, this remembers stopped nodes. */
  chainOf(names: readonly string[]): Chain | undefined {
    const { recorded } = this.#tools;
    for (const event of recorded.slice(this.#read))
      if (event.type === "chain.view") this.#chains.set(event.node, event);
    this.#read = recorded.length;
    return names.flatMap((name) => this.#chains.get(name) ?? []).sort((a, b) => b.height - a.height)[0];
  }

  /** Counts the blocks in the longest chain of some nodes that the longest chain of others lacks. */
  ownBlocks(names: readonly string[], others: readonly string[]): number {
    return this.#ownBlocks(this.chainOf(names)?.tip ?? "", this.chainOf(others)?.tip ?? "")[0];
  }

  /**
   * Returns true if the running nodes reach each other, and can all follow the longest chain.
   * @param cutsEnd true if all cuts are about to end
   */
  canAgree(cutsEnd: boolean): boolean {
    const [group, ...others] = this.groups(cutsEnd ? () => false : undefined);
    if (!group || others.length > 0) return false;
    // The running nodes must have the longest chain, because they can't download a longer one from a paused node.
    return (this.chainOf(group)?.height ?? 0) >= (this.chainOf(this.#members.nodes)?.height ?? 0) && !this.haveSplit();
  }

  /** Returns true if two running nodes have final blocks on different branches. */
  haveSplit(): boolean {
    const libs = new Set(this.groups().flatMap((group) => group.flatMap((name) => this.chainOf([name])?.lib ?? [])));
    return [...libs].some((a) => [...libs].some((b) => Math.min(...this.#ownBlocks(a, b)) > 0));
  }

  /**
   * Refuses a call that would probably be stopped early to prevent conflicting final blocks.
   * @param call completes "can't ..."
   * @param ms the time that the call is expected to take
   * @throws CodedError NR-CONTROL-STATE
   */
  requireTime(call: string, ms: number): void {
    const { slotMs } = this.#tools.ctx.plan.consensus;
    const pair = this.#pairs(this.groups()).find((one) => this.#chanceToStop(one, Math.ceil(ms / slotMs)) >= LIKELY);
    if (!pair) return;
    const safe = smallestPassing((slots) => this.#chanceToStop(pair, slots) > UNLIKELY) - 1;
    const shorter = safe > 0 ? ` Up to ${formatDuration(safe * slotMs)} can still pass safely.` : "";
    throw danger(`can't ${call}`, pair, shorter);
  }

  /**
   * Stops a call when the sides are about to finalise different blocks.
   * @param since the time at which the call began
   * @throws CodedError NR-CONTROL-STATE
   */
  watch(since: number): void {
    const { clock, plan } = this.#tools.ctx;
    const groups = this.groups((link) => keepsApart(link, plan.consensus.slotMs));
    const pair = this.#pairs(groups).find((one) => this.#chanceToStop(one, 0) > 0);
    if (!pair) return;
    const [up, other] = pair;
    const state = ` They have ${up.own} and ${counted(other.own, "block")} of their own, and ${plan.consensus.k + 1} are final.`;
    throw danger(`stopped after ${longDuration(clock.now() - since)}`, pair, state);
  }

  /** Returns the chance that both sides are close to finality on their own branches after this many slots. */
  #chanceToStop(pair: Pair, slots: number): number {
    const { k } = this.#tools.ctx.plan.consensus;
    const most = Math.max(1, k - Math.min(MOST_SPARE_BLOCKS, Math.ceil(k * SPARE_SHARE)));
    // A node that is down makes no blocks, so its branch can cause conflicting final blocks only if it is already
    // longer than k.
    const chanceOf = ({ nodes, isUp, own }: Side) =>
      isUp ? binomialAtLeast(slots, this.occupancyOf(nodes), most - own) : Number(own > k);
    return chanceOf(pair[0]) * chanceOf(pair[1]);
  }

  /**
   * Returns the pairs of sides that could still finalise different blocks: each group of connected nodes with every
   * other group, and with every node that is down. Pairs that have already done so are left out.
   */
  #pairs(groups: readonly (readonly string[])[]): readonly Pair[] {
    const { feed, nodeKind, plan } = this.#tools.ctx;
    if (this.#maySplit || !nodeKind.chain) return [];
    const down = this.#members.nodes.filter((name) => this.#members.stateOf(name) !== "running");
    const pairOf = (nodes: readonly string[], others: readonly string[], isUp: boolean): Pair[] => {
      const [mine, theirs] = [this.chainOf(nodes), this.chainOf(others)];
      // Leave out a node that is down and merely behind on the canonical chain. Otherwise every poll of a long time
      // skip would walk the chain back to that node's tip.
      if (!mine || !theirs || (!isUp && feed.isCanonical(mine.tip) && this.#isBehind(theirs, mine))) return [];
      const [own, ownOfOthers] = this.#ownBlocks(mine.tip, theirs.tip);
      if (Math.min(own, ownOfOthers) > plan.consensus.k) return [];
      return [
        [
          { nodes, isUp: true, own },
          { nodes: others, isUp, own: ownOfOthers },
        ],
      ];
    };
    return groups.flatMap((group, i) => [
      ...groups.slice(i + 1).flatMap((others) => pairOf(group, others, true)),
      ...down.flatMap((name) => pairOf(group, [name], false)),
    ]);
  }

  /** Returns true if the first chain's last final block is canonical and no higher than the second chain's tip. */
  #isBehind({ lib }: Chain, { height }: Chain): boolean {
    const { feed } = this.#tools.ctx;
    return feed.isCanonical(lib) && (feed.block(lib)?.height ?? 0) <= height;
  }

  /** Counts the blocks of two chains above the last block that they share. */
  #ownBlocks(tip: string, otherTip: string): readonly [number, number] {
    const { feed } = this.#tools.ctx;
    let [a, b] = [feed.block(tip), feed.block(otherTip)];
    const own: [number, number] = [0, 0];
    while (a && b && a.id !== b.id) {
      if (a.height >= b.height) [a, own[0]] = [feed.block(a.parent), own[0] + 1];
      else [b, own[1]] = [feed.block(b.parent), own[1] + 1];
    }
    return own;
  }
}

function danger(what: string, [up, other]: Pair, more: string): CodedError {
  const [nodes, others] = [few(up.nodes), few(other.nodes)];
  const why = other.isUp
    ? `${others} can't reach ${nodes}, and both sides would finalise their own blocks`
    : `${nodes} would finalise other blocks than ${others} did before it went down`;
  const remedy = other.isUp
    ? "Let the sides reach each other again, or pause the nodes of one side."
    : `Bring ${others} back first.`;
  return refusal("STATE", `${what}: ${why}, which splits the chain for good`, remedy + more);
}

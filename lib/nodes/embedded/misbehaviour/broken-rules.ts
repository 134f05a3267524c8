import type { Block, ChainInfo, HeaderId } from "../../../model/chain/types.ts";
import type { MachineConfig, Snapshot, Step } from "../machine/types.ts";
import { Disguise } from "./disguise.ts";
import type { Misbehaviour, MisbehaviourOf } from "./misbehaviour.ts";

/* Misbehaving nodes that follow the chain and agree on it, but each break one rule of consensus or of the API. */

/** Returns the configuration that a node runs with, after its misbehaviour has changed it. */
export function configOf(config: MachineConfig, misbehave: Misbehaviour): MachineConfig {
  const { chainStart, consensus } = config;
  switch (misbehave.kind) {
    case "misplace-final-block":
      return { ...config, consensus: { ...consensus, k: Math.max(1, consensus.k + misbehave.by) } };
    case "keep-first-branch":
      return { ...config, consensus: { ...consensus, tieBreak: "first-seen" } };
    case "run-ahead":
      return { ...config, chainStart: chainStart - consensus.slotMs };
    case "lead-rarely":
      return { ...config, everyFifthSlot: "leads" };
    case "lose-abandoned-transactions":
      return { ...config, losesAbandoned: true };
    case "trust-blocks":
      return { ...config, trustsBlocks: true };
    case "build-on-old-block":
      return { ...config, everyFifthSlot: "builds-on-parent" };
    default:
      return config;
  }
}

/** Returns the stored state that a node loads, after its misbehaviour has changed it. */
export function snapshotOf(snapshot: Snapshot | null, misbehave: Misbehaviour): Snapshot | null {
  if (misbehave.kind === "stop-leading" && (!misbehave.afterRestart || snapshot?.tip)) {
    // Stop the node from making blocks by claiming that it has already proposed in the highest possible slot. A node
    // never proposes in or before the slot of its last proposal.
    const empty = { blocks: [], tip: null, lib: null, shares: [], sampled: [] };
    return { ...(snapshot ?? empty), lastProposedSlot: Number.MAX_SAFE_INTEGER };
  }
  if (!snapshot || misbehave.kind !== "forget-recent-blocks") return snapshot;
  const end = snapshot.blocks.findIndex(({ id }) => id === snapshot.lib) + 1;
  return { ...snapshot, blocks: snapshot.blocks.slice(0, end), tip: snapshot.lib };
}

/** The number of slots after a restart in which a node reports an earlier final block. */
const FORGETFUL_SLOTS = 3;

/** A node that briefly reports the genesis as its last final block after a restart. */
export class ForgetsFinalBlock extends Disguise<MisbehaviourOf<"forget-final-block">> {
  #untilSlot = 0;

  override start(now: number): Step {
    const step = super.start(now);
    this.#untilSlot = this.slot + FORGETFUL_SLOTS;
    return step;
  }

  override info(): ChainInfo {
    const info = super.info();
    return this.slot < this.#untilSlot ? { ...info, lib: this.config.genesis.id } : info;
  }
}

/** A node that, in every tenth slot, reports its chain without the last two blocks. */
export class StepsBack extends Disguise<MisbehaviourOf<"step-back">> {
  override info(): ChainInfo {
    const info = super.info();
    const [, , id] = super.headers();
    const block = this.active && this.slot % 10 === 0 && id !== undefined && super.block(id);
    return block ? { ...info, tip: block.id, height: info.height - 2, slot: block.header.slot } : info;
  }
}

/** A node that reports slot 0 for the first block from `fromSlot` on, so that the block seems older than its parent. */
export class MisdatesBlock extends Disguise<MisbehaviourOf<"misdate-block">> {
  override info(): ChainInfo {
    const info = super.info();
    return { ...info, slot: this.block(info.tip)?.header.slot ?? info.slot };
  }

  override block(id: HeaderId): Block | null {
    const block = super.block(id);
    const { fromSlot } = this.settings;
    if (!block || block.header.slot < fromSlot) return block;
    return (super.block(block.header.parent)?.header.slot ?? 0) < fromSlot ? inSlot(block, 0) : block;
  }
}

/** A node that leaves the oldest id out of each list of headers. */
export class CutsHeaders extends Disguise<MisbehaviourOf<"cut-headers">> {
  override headers(from?: HeaderId, to?: HeaderId): readonly HeaderId[] {
    return super.headers(from, to).slice(0, this.active ? -1 : undefined);
  }
}

/** A node that serves a block wrongly, or not at all, once it is old. */
abstract class SpoilsOldBlocks<M extends Misbehaviour> extends Disguise<M> {
  protected abstract spoil(block: Block): Block | null;

  override block(id: HeaderId): Block | null {
    const block = super.block(id);
    const final = super.block(super.info().lib);
    const isOld = block && final && block.header.slot < final.header.slot - this.config.consensus.k;
    return isOld && this.active && this.affects(id) ? this.spoil(block) : block;
  }
}

export class LosesOldBlocks extends SpoilsOldBlocks<MisbehaviourOf<"lose-old-blocks">> {
  protected override spoil(): null {
    return null;
  }
}

export class ChangesOldBlocks extends SpoilsOldBlocks<MisbehaviourOf<"change-old-blocks">> {
  protected override spoil(block: Block): Block {
    return inSlot(block, block.header.slot + 1);
  }
}

function inSlot(block: Block, slot: number): Block {
  return { ...block, header: { ...block.header, slot } };
}

/** A node whose stream of final blocks skips or repeats some blocks. */
export class GarblesFinalStream extends Disguise<MisbehaviourOf<"skip-final-blocks" | "repeat-final-blocks">> {
  override timesStreamed(id: HeaderId): number {
    if (!this.active || !this.affects(id)) return 1;
    return this.settings.kind === "skip-final-blocks" ? 0 : 2;
  }
}

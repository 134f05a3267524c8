import type { Block, ChainInfo, HeaderId, NotePublicKey } from "../../../model/chain/types.ts";
import type { Message } from "../machine/types.ts";
import { Disguise } from "./disguise.ts";
import type { MisbehaviourOf } from "./misbehaviour.ts";

/** A node that reports a stale view of its chain. */
export class ServesOldTip extends Disguise<MisbehaviourOf<"serve-old-tip">> {
  override info(): ChainInfo {
    const info = this.machine.info();
    if (!this.active) return info;
    const tip = this.#back(info.tip, info.height, ({ header }) => header.slot > this.slot - this.settings.slots);
    const deepest = tip.height - this.config.consensus.k;
    const lib = this.#back(tip.id, tip.height, (_, height) => height > deepest);
    return { ...info, tip: tip.id, height: tip.height, slot: tip.slot, lib: lib.id };
  }

  /** Walks back from `id` to the first block for which `skip` is false, or else to the genesis block. */
  #back(
    id: HeaderId,
    height: number,
    skip: (block: Block, height: number) => boolean,
  ): { readonly id: HeaderId; readonly height: number; readonly slot: number } {
    let at = id;
    let left = height;
    for (let block = this.machine.block(at); block; block = this.machine.block(at)) {
      if (!skip(block, left)) return { id: at, height: left, slot: block.header.slot };
      at = block.header.parent;
      left--;
    }
    return { id: at, height: left, slot: 0 };
  }

  override headers(from?: HeaderId, to?: HeaderId): readonly HeaderId[] {
    const { tip, lib } = this.info();
    const ids = [from ?? tip];
    for (let block = this.machine.block(from ?? tip); block && block.id !== to && block.id !== lib; ) {
      ids.push(block.header.parent);
      block = this.machine.block(block.header.parent);
    }
    return this.active ? ids : this.machine.headers(from, to);
  }

  override branchTips(): readonly HeaderId[] {
    return this.active ? [this.info().tip] : this.machine.branchTips();
  }

  override balance(pk: NotePublicKey, tip?: HeaderId): bigint | null {
    return this.machine.balance(pk, tip ?? this.info().tip);
  }

  protected override filterMessage(message: Message): Message {
    if (message.type !== "hello") return message;
    const { tip, height } = this.info();
    return { ...message, tip, height };
  }
}

/** A node that reports a wrong height for its tip. */
export class LiesAboutHeight extends Disguise<MisbehaviourOf<"lie-about-height">> {
  override info(): ChainInfo {
    const info = this.machine.info();
    return this.active ? { ...info, height: this.#wrong(info.height) } : info;
  }

  #wrong(height: number): number {
    return Math.max(0, height + this.settings.by);
  }

  protected override filterMessage(message: Message): Message {
    return message.type === "hello" ? { ...message, height: this.#wrong(message.height) } : message;
  }
}

import { bytesToHex } from "../../../core/bytes.ts";
import { deriveBytes } from "../../../core/random.ts";
import { electorateOf, leaderOf, sealBlock } from "../../../model/chain/leadership.ts";
import { type Block, type ChainInfo, type HeaderId, type NotePublicKey, ZERO_ID } from "../../../model/chain/types.ts";
import { signInscription } from "../../../model/chain/wallet.ts";
import type { Message, Output } from "../machine/types.ts";
import { Disguise } from "./disguise.ts";
import type { MisbehaviourOf } from "./misbehaviour.ts";

/** A leader that withholds its blocks. */
export class WithholdsBlocks extends Disguise<MisbehaviourOf<"withhold-blocks">> {
  readonly #key = leaderOf(this.config.identity.leaderSecret).key;
  readonly #withheld = new Set<HeaderId>();

  protected override filterOutputs(outputs: readonly Output[]): readonly Output[] {
    for (const output of outputs) {
      if (output.type === "persist" && output.record.type === "block") this.#withhold(output.record.block);
    }
    return super.filterOutputs(outputs);
  }

  #withhold({ id, header }: Block): void {
    const own = header.leadership.leaderKey === this.#key && header.slot >= this.settings.fromSlot;
    if (!own || !this.affects(id)) return;
    this.#withheld.add(id);
    this.warn(`withholds its block 0x${id} of slot ${header.slot}`);
  }

  /** Returns the message without withheld blocks; null when nothing is left. */
  protected override filterMessage(message: Message): Message | null {
    if (message.type === "block") return this.#withheld.has(message.block.id) ? null : message;
    if (message.type !== "sync-reply") return message;
    const end = message.blocks.findIndex(({ id }) => this.#withheld.has(id));
    return end < 0 ? message : { ...message, blocks: message.blocks.slice(0, end), more: false };
  }
}

/** A leader that signs two blocks for one slot. */
export class Equivocates extends Disguise<MisbehaviourOf<"equivocate">> {
  readonly #leader = leaderOf(this.config.identity.leaderSecret);

  /**
   * Sends a block to half of the neighbours, and a second block for the same slot to the rest. If there is only one
   * neighbour, it gets both.
   */
  protected override filterOutputs(outputs: readonly Output[]): readonly Output[] {
    // Make a second block only for newly proposed blocks. Earlier ones may come back from neighbours and be relayed.
    const proposed = outputs.find((output) => output.type === "persist" && output.record.type === "proposed");
    if (!proposed) return outputs;
    const twins = new Map<HeaderId, Block>();
    const recipients = new Map<HeaderId, number>();
    for (const output of outputs) {
      const block = output.type === "send" && output.message.type === "block" ? output.message.block : null;
      if (!block || block.header.leadership.leaderKey !== this.#leader.key) continue;
      recipients.set(block.id, (recipients.get(block.id) ?? 0) + 1);
      if (!twins.has(block.id) && this.affects(block.id)) twins.set(block.id, this.#twinOf(block));
    }
    let count = 0;
    return outputs.flatMap((output): readonly Output[] => {
      if (output.type !== "send" || output.message.type !== "block") return [output];
      const twin = twins.get(output.message.block.id);
      if (!twin) return [output];
      const other: Output = { ...output, message: { type: "block", block: twin } };
      if (recipients.get(output.message.block.id) === 1) return [output, other];
      return [count++ % 2 === 0 ? output : other];
    });
  }

  /** Creates a second valid block with the same leader, slot and parent. It differs by one extra inscription. */
  #twinOf({ id, header, txs }: Block): Block {
    const channel = bytesToHex(deriveBytes(id, "twin"));
    const message = signInscription({ channel, inscription: new Uint8Array(1), parent: ZERO_ID });
    const electorate = electorateOf(this.config.genesis);
    const twin = sealBlock(this.#leader, electorate, header.parent, header.slot, [...txs.slice(0, 1_000), message]);
    this.warn(`signs a second block for slot ${header.slot}: 0x${id} and 0x${twin.id}`);
    return twin;
  }
}

/** A node that reports a stale view of its chain. */
export class ServesOldTip extends Disguise<MisbehaviourOf<"serve-old-tip">> {
  override info(): ChainInfo {
    const info = super.info();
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
    for (let block = super.block(at); block; block = super.block(at)) {
      if (!skip(block, left)) return { id: at, height: left, slot: block.header.slot };
      at = block.header.parent;
      left--;
    }
    return { id: at, height: left, slot: 0 };
  }

  override headers(from?: HeaderId, to?: HeaderId): readonly HeaderId[] {
    const { tip, lib } = this.info();
    const ids = [from ?? tip];
    for (let block = super.block(from ?? tip); block && block.id !== to && block.id !== lib; ) {
      ids.push(block.header.parent);
      block = super.block(block.header.parent);
    }
    return this.active ? ids : super.headers(from, to);
  }

  override branchTips(): readonly HeaderId[] {
    return this.active ? [this.info().tip] : super.branchTips();
  }

  override balance(pk: NotePublicKey, tip?: HeaderId): bigint | null {
    return super.balance(pk, tip ?? this.info().tip);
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
    const info = super.info();
    return this.active ? { ...info, height: this.#wrong(info.height) } : info;
  }

  #wrong(height: number): number {
    return Math.max(0, height + this.settings.by);
  }

  protected override filterMessage(message: Message): Message {
    return message.type === "hello" ? { ...message, height: this.#wrong(message.height) } : message;
  }
}

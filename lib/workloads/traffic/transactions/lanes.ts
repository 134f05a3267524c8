import { getOrMake } from "../../../core/get-or-make.ts";
import type { Random } from "../../../core/random.ts";
import type { TxHash } from "../../../model/chain/types.ts";
import type { Wallet as KeyedWallet } from "../../../model/chain/wallet.ts";
import type { BlockFeed, HeadChange, SeenBlock } from "../../../model/feed.ts";
import type { SignAhead, Wallet } from "../../../model/sign-ahead.ts";
import type { PlannedStart } from "../open-loop.ts";
import { isOverdue } from "../resend.ts";
import { Lane, type Transfer } from "./lane.ts";
import { REUSE_DEPTH_BLOCKS } from "./load.ts";
import type { Material } from "./material.ts";

/** The lanes of all participating wallets, with their transfers that aren't final yet. */
export class Lanes {
  readonly #lanes: readonly Lane[];
  readonly #finalityDepth: number;
  /** Transfers that are not final yet, by id. */
  readonly #transfers = new Map<TxHash, Transfer>();
  /** Transfers that are not in the canonical chain. */
  readonly #pending = new Set<Transfer>();
  /** Lanes with a transfer in the canonical block at each height, to be updated when that block becomes final. */
  readonly #byHeight = new Map<number, Lane[]>();
  /** Lanes in the order of their last use, oldest first. */
  readonly #queue: Lane[];

  /**
   * @param finalityDepth the chain's security parameter
   * @param ahead provides pre-signed transfers; only usable if all transfers go back to their owners
   */
  constructor(wallets: readonly Wallet[], finalityDepth: number, ahead?: Pick<SignAhead, "take">) {
    this.#lanes = wallets.map((wallet, row) => new Lane(wallet, ahead && ((index) => ahead.take(row, index))));
    this.#queue = [...this.#lanes];
    this.#finalityDepth = finalityDepth;
  }

  /**
   * Chooses a lane for the next transfer: the least recently used one whose last transfer is two blocks deep. Failing
   * that, it takes the lane whose last transfer is deepest, so that late blocks don't cause skipped sends. Returns
   * undefined if every lane has a pending transfer.
   */
  take(headHeight: number): Lane | undefined {
    let best: { readonly lane: Lane; readonly height: number } | undefined;
    for (const lane of this.#queue) {
      const height = lane.height();
      if (height === null) continue;
      if (height < 0 || headHeight - height >= REUSE_DEPTH_BLOCKS) return this.#moveToBack(lane);
      if (!best || height < best.height) best = { lane, height };
    }
    return best && this.#moveToBack(best.lane);
  }

  #moveToBack(lane: Lane): Lane {
    this.#queue.splice(this.#queue.indexOf(lane), 1);
    this.#queue.push(lane);
    return lane;
  }

  /** Signs the lane's next transfer and starts tracking it. */
  open(lane: Lane, start: PlannedStart, to?: KeyedWallet): Transfer {
    const transfer = lane.next(start, to);
    this.#transfers.set(transfer.tx, transfer);
    this.#pending.add(transfer);
    return transfer;
  }

  /** Returns the tracked transfers that a block contains. */
  transfersIn({ txs }: SeenBlock): readonly Transfer[] {
    return txs.map((tx) => this.#transfers.get(tx)).filter((transfer) => transfer !== undefined);
  }

  /** Returns the participating wallets in their original order. */
  wallets(): readonly KeyedWallet[] {
    return this.#lanes.map(({ wallet }) => wallet);
  }

  /** Returns the notes of a random lane, from which an invalid transaction can be made. */
  material(random: Random): Material {
    return random.pick(this.#lanes).material();
  }

  /** Stops tracking a transfer that every node refused. */
  withdraw(transfer: Transfer): void {
    transfer.lane.withdraw(transfer);
    this.#transfers.delete(transfer.tx);
    this.#pending.delete(transfer);
  }

  /** Applies a change of the canonical chain. @returns transfers that are no longer in the chain, oldest first */
  follow(change: HeadChange): readonly Transfer[] {
    const orphaned = new Set(change.removed.flatMap((block) => this.transfersIn(block)));
    for (const transfer of orphaned) this.#place(transfer, null);
    for (const block of change.added) {
      for (const transfer of this.transfersIn(block)) {
        this.#place(transfer, block.height);
        orphaned.delete(transfer);
      }
    }
    const height = change.added.at(-1)?.height;
    if (height !== undefined) this.#forget(height - this.#finalityDepth);
    return [...orphaned].sort((a, b) => a.n - b.n);
  }

  /** Looks up every transfer in the feed, to catch up on chain changes that weren't followed. */
  resync(feed: BlockFeed): void {
    for (const transfer of this.#transfers.values()) {
      const depth = feed.txDepth(transfer.tx);
      this.#place(transfer, depth === undefined ? null : feed.head().height - depth);
    }
  }

  #place(transfer: Transfer, height: number | null): void {
    transfer.height = height;
    if (height === null) {
      this.#pending.add(transfer);
      return;
    }
    this.#pending.delete(transfer);
    getOrMake(this.#byHeight, height, () => []).push(transfer.lane);
  }

  /** Drops final transfers. It visits only the affected lanes, because a slow pass would delay the next sends. */
  #forget(height: number): void {
    for (const [at, lanes] of this.#byHeight) {
      if (at > height) continue;
      this.#byHeight.delete(at);
      for (const lane of lanes) for (const { tx } of lane.forget(height)) this.#transfers.delete(tx);
    }
  }

  /** Returns the transfers that are not in the canonical chain, oldest first. */
  underWay(): readonly Transfer[] {
    return [...this.#pending].sort((a, b) => a.n - b.n);
  }

  /** Returns the transfers that have been pending for so long that their node has probably lost them. */
  overdue(headHeight: number): readonly Transfer[] {
    return this.underWay().filter(
      ({ offering, offeredAt }) => !offering && isOverdue("signed transfer", offeredAt, headHeight),
    );
  }
}

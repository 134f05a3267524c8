import type { Random } from "../../../core/random.ts";
import type { Wallet as KeyedWallet } from "../../../model/chain/wallet.ts";
import type { SignAhead, Wallet } from "../../../model/sign-ahead.ts";
import { submitTo } from "../offer.ts";
import { offerScheduled } from "../scheduled.ts";
import type { WorkloadStage } from "../stage.ts";
import { traceWaiting } from "../tracing.ts";
import { Tracker } from "../tracker.ts";
import { Lane, type Transfer } from "./lane.ts";
import { REUSE_DEPTH_BLOCKS } from "./load.ts";
import type { Material } from "./material.ts";

/** The chains of transfers (lanes) of all participating wallets, with the transfers that aren't final yet. */
export class Lanes {
  readonly #lanes: readonly Lane[];
  readonly tracker: Tracker<Transfer>;
  /** Lanes in the order of their last use, oldest first. */
  readonly #queue: Lane[];

  /**
   * @param finalityDepth the chain's security parameter
   * @param ahead provides pre-signed transfers; only usable if all transfers go back to their owners
   */
  constructor(wallets: readonly Wallet[], finalityDepth: number, ahead?: Pick<SignAhead, "take">) {
    this.#lanes = wallets.map((wallet, row) => new Lane(wallet, ahead && ((index) => ahead.take(row, index))));
    this.#queue = [...this.#lanes];
    this.tracker = new Tracker<Transfer>({
      kind: "signed transfer",
      attempt: (stage, transfer) => this.#offer(stage, transfer),
      depthOf: ({ tx }, feed) => feed.txDepth(tx),
      finalDepth: finalityDepth,
      onFinal: ({ lane }, height) => lane.forget(height),
      resendsAbandoned: true,
      inspect: traceWaiting,
    });
  }

  /**
   * Chooses the chain of transfers (lane) to extend next: the least recently used one whose last transfer is two blocks
   * deep. Failing that, it takes the lane whose last transfer is deepest, so that late blocks don't cause skipped
   * sends. Returns undefined if every lane has a pending transfer.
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

  /** Returns the participating wallets in their original order. */
  wallets(): readonly KeyedWallet[] {
    return this.#lanes.map(({ wallet }) => wallet);
  }

  /** Returns the notes of a random wallet's chain of transfers, from which an invalid transaction can be made. */
  material(random: Random): Material {
    return random.pick(this.#lanes).material();
  }

  async #offer(stage: WorkloadStage, transfer: Transfer): Promise<boolean> {
    const isTaken = await offerScheduled(stage, transfer, {
      nextId: () => transfer.tx,
      submit: (node) => submitTo(node, transfer.signed, stage.ctx.signal),
    });
    if (isTaken || transfer.height !== null) return true;
    transfer.lane.withdraw(transfer);
    this.tracker.remove(transfer);
    return false;
  }
}

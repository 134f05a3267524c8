import type { BlobId, Block, HeaderId, Share } from "../../model/chain/types.ts";
import type { PersistRecord, Snapshot } from "../../nodes/embedded/machine/types.ts";

/** A simulated node's disk, which keeps its contents across restarts. */
export class VirtualDisk {
  /** While this is set, every write fails. */
  isFull = false;
  #lastProposedSlot = -1;
  #tip: HeaderId | null = null;
  #lib: HeaderId | null = null;
  readonly #blocks: Block[] = [];
  readonly #shares: Share[] = [];
  readonly #sampled: BlobId[] = [];

  write(record: PersistRecord): void {
    if (this.isFull) throw new Error("the disk is full");
    switch (record.type) {
      case "proposed":
        this.#lastProposedSlot = record.slot;
        return;
      case "block":
        this.#blocks.push(record.block);
        return;
      case "tip":
        this.#tip = record.tip;
        this.#lib = record.lib;
        return;
      case "share":
        this.#shares.push(record.share);
        return;
      case "sampled":
        this.#sampled.push(record.blob);
    }
  }

  /** Returns a disk with the same contents. */
  copy(): VirtualDisk {
    const copy = new VirtualDisk();
    copy.#lastProposedSlot = this.#lastProposedSlot;
    copy.#tip = this.#tip;
    copy.#lib = this.#lib;
    for (const block of this.#blocks) copy.#blocks.push(block);
    for (const share of this.#shares) copy.#shares.push(share);
    for (const blob of this.#sampled) copy.#sampled.push(blob);
    return copy;
  }

  /** True if nothing was ever written to the disk. */
  get isEmpty(): boolean {
    return this.#lastProposedSlot < 0 && this.#tip === null && this.#blocks.length + this.#shares.length === 0;
  }

  read(): Snapshot {
    return {
      lastProposedSlot: this.#lastProposedSlot,
      blocks: [...this.#blocks],
      tip: this.#tip,
      lib: this.#lib,
      shares: [...this.#shares],
      sampled: [...this.#sampled],
    };
  }
}

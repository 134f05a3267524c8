import { getOrMake } from "../../../core/get-or-make.ts";
import { verifyShare } from "../../../model/chain/blob.ts";
import type { BlobId, Share } from "../../../model/chain/types.ts";
import type { NodeContext } from "./outbox.ts";

/** The shares that this node holds as a member of subnetworks. */
export class Shares {
  readonly #node: NodeContext;
  readonly #byBlob = new Map<BlobId, Map<number, Share>>();

  constructor(node: NodeContext, stored: readonly Share[]) {
    this.#node = node;
    for (const share of stored) this.#insert(share);
  }

  get(blob: BlobId, index: number): Share | null {
    return this.#byBlob.get(blob)?.get(index) ?? null;
  }

  /** Returns a blob's shares, ordered by index. */
  of(blob: BlobId): readonly Share[] {
    return [...(this.#byBlob.get(blob)?.values() ?? [])].sort((a, b) => a.index - b.index);
  }

  /** Stores a share. Returns false if it is invalid or belongs to a subnetwork that this node isn't in. */
  keep(share: Share): boolean {
    if (this.get(share.blob, share.index)) return true;
    const { config, outbox } = this.#node;
    if (!config.da.members[share.index]?.includes(config.identity.name) || !this.isSound(share)) return false;
    this.#insert(share);
    outbox.persist({ type: "share", share });
    return true;
  }

  /** True if a share uses this network's encoding and matches the commitment in its blob's id. */
  isSound(share: Share): boolean {
    const { config } = this.#node;
    const { shares, needed } = share.commitments;
    if (shares !== config.da.shares || needed !== config.da.needed) return false;
    return verifyShare(share).ok;
  }

  #insert(share: Share): void {
    getOrMake(this.#byBlob, share.blob, () => new Map<number, Share>()).set(share.index, share);
  }
}

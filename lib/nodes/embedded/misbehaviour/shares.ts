import type { BlobId, Share } from "../../../model/chain/types.ts";
import type { Input, Message, Output } from "../machine/types.ts";
import { Disguise } from "./disguise.ts";
import type { MisbehaviourOf } from "./misbehaviour.ts";

type ShareKinds = MisbehaviourOf<"lose-shares" | "corrupt-shares" | "withhold-shares">;

/** A node that serves bad shares or none. `spoil` returns what it serves instead of a share. */
abstract class SpoilsShares<M extends ShareKinds> extends Disguise<M> {
  protected abstract spoil(share: Share): Share | null;

  #serve(share: Share | null): Share | null {
    return share && this.active && this.affects(share.blob, share.index) ? this.spoil(share) : share;
  }

  override share(blob: BlobId, index: number): Share | null {
    return this.#serve(super.share(blob, index));
  }

  override shares(blob: BlobId): readonly Share[] {
    return super.shares(blob).flatMap((share) => this.#serve(share) ?? []);
  }

  protected override filterMessage(message: Message): Message {
    return message.type === "sample-reply" ? { ...message, share: this.#serve(message.share) } : message;
  }
}

/** A node that acknowledges shares but doesn't store them. */
export class LosesShares extends SpoilsShares<MisbehaviourOf<"lose-shares">> {
  protected override spoil(): null {
    return null;
  }

  protected override filterOutputs(outputs: readonly Output[]): readonly Output[] {
    const kept = outputs.filter(
      (output) =>
        output.type !== "persist" ||
        output.record.type !== "share" ||
        !this.affects(output.record.share.blob, output.record.share.index),
    );
    return super.filterOutputs(kept);
  }
}

/** A node that serves corrupted shares. */
export class CorruptsShares extends SpoilsShares<MisbehaviourOf<"corrupt-shares">> {
  protected override spoil(share: Share): Share {
    const column = Uint8Array.from(share.column);
    column[0] = (column[0] ?? 0) ^ 1;
    return { ...share, column };
  }
}

/** A node that ignores sample requests and tells clients that it has no shares. */
export class WithholdsShares extends SpoilsShares<MisbehaviourOf<"withhold-shares">> {
  protected override spoil(): null {
    return null;
  }

  protected override filterInput(input: Input): { readonly input: Input | null } {
    const asked = input.type === "message" && input.message.type === "sample-request" ? input.message : null;
    return { input: asked && this.affects(asked.blob, asked.index) ? null : input };
  }
}

import { errorText } from "../../../core/errors.ts";
import { type EncodedBlob, encodeBlob } from "../../../model/chain/blob.ts";
import { REFUSALS } from "../../../model/chain/http/refusal.ts";
import type { BlobId, SignedTx } from "../../../model/chain/types.ts";
import { signBlobOp } from "../../../model/chain/wallet.ts";
import type { NodeContext } from "./outbox.ts";
import type { Shares } from "./shares.ts";
import type { DisperseRequest, Refusal } from "./types.ts";

/** The timeout of a dispersal, in slots. With the default slot time this is 20 s, as in the real executor. */
const DEADLINE_SLOTS = 10;
/** Slots between attempts to reach subnetworks that haven't acknowledged their share. */
const RETRY_SLOTS = 1;
const LOG = "da::dispersal";

/** A blob that is being dispersed. */
interface Dispersal {
  readonly call: number;
  readonly request: DisperseRequest;
  readonly encoded: EncodedBlob;
  /** Subnetworks that haven't acknowledged their share. */
  readonly open: Set<number>;
  readonly deadline: number;
  retry: number;
}

/** Publishes blobs for an executor: encodes them, distributes the shares, and records the blob in its channel. */
export class Disperser {
  readonly #node: NodeContext;
  readonly #shares: Shares;
  readonly #submit: (signed: SignedTx) => Refusal | null;
  readonly #open = new Set<Dispersal>();

  /** @param submit submits the transaction that records a blob, unless the node already has it */
  constructor(node: NodeContext, shares: Shares, submit: (signed: SignedTx) => Refusal | null) {
    this.#node = node;
    this.#shares = shares;
    this.#submit = submit;
  }

  /** The time at which {@link expire} must be called next. */
  get deadline(): number {
    let earliest = Number.POSITIVE_INFINITY;
    for (const { deadline, retry } of this.#open) earliest = Math.min(earliest, deadline, retry);
    return earliest;
  }

  /** Starts dispersing a client's blob. The result follows as a `dispersed` output. */
  start(call: number, request: DisperseRequest): void {
    const { config, outbox } = this.#node;
    const { identity, da, consensus } = config;
    if (identity.role !== "executor")
      return this.#fail(call, "this node is a validator; only executors disperse blobs");
    let encoded: EncodedBlob;
    try {
      encoded = encodeBlob(request.data, da.shares, da.needed);
    } catch (error) {
      return this.#fail(call, errorText(error));
    }
    const deadline = this.#node.now() + DEADLINE_SLOTS * consensus.slotMs;
    const open = new Set(encoded.shares.map((share) => share.index));
    const dispersal = { call, request, encoded, open, deadline, retry: 0 };
    outbox.log("INFO", LOG, `dispersing blob 0x${encoded.blob} of ${request.data.length} bytes`);
    this.#open.add(dispersal);
    this.#send(dispersal);
    this.#settle(dispersal);
  }

  /** Sends each unacknowledged share to all members of its subnetwork. If this node is a member, it keeps the share. */
  #send(dispersal: Dispersal): void {
    const { config, outbox } = this.#node;
    const { identity, da, consensus } = config;
    dispersal.retry = this.#node.now() + RETRY_SLOTS * consensus.slotMs;
    for (const share of dispersal.encoded.shares) {
      if (!dispersal.open.has(share.index)) continue;
      for (const member of da.members[share.index] ?? []) {
        if (member !== identity.name) outbox.send(member, { type: "share", share });
        else if (this.#shares.keep(share)) dispersal.open.delete(share.index);
      }
    }
  }

  /** Handles a subnetwork member's acknowledgement of a share. */
  acknowledged(from: string, blob: BlobId, index: number): void {
    if (!this.#node.config.da.members[index]?.includes(from)) return;
    for (const dispersal of this.#open) {
      if (dispersal.encoded.blob !== blob) continue;
      dispersal.open.delete(index);
      this.#settle(dispersal);
    }
  }

  /** Records the blob in its channel once every subnetwork has its share. */
  #settle(dispersal: Dispersal): void {
    if (dispersal.open.size > 0) return;
    this.#open.delete(dispersal);
    const { outbox } = this.#node;
    const { blob, commitments } = dispersal.encoded;
    const { channel, parent } = dispersal.request;
    const refusal = this.#submit(signBlobOp({ channel, parent, blob, size: commitments.size }));
    if (refusal) return outbox.dispersed(dispersal.call, { refusal });
    outbox.log("INFO", LOG, `dispersed blob 0x${blob}`);
    outbox.dispersed(dispersal.call, { blob });
  }

  /** Retries dispersals and fails those that have timed out. */
  expire(): void {
    const now = this.#node.now();
    for (const dispersal of this.#open) {
      if (now >= dispersal.deadline) this.#giveUp(dispersal);
      else if (now >= dispersal.retry) {
        this.#node.outbox.log("WARN", LOG, `Retrying dispersal of blob 0x${dispersal.encoded.blob}`);
        this.#send(dispersal);
      }
    }
  }

  #giveUp(dispersal: Dispersal): void {
    this.#open.delete(dispersal);
    const missing = [...dispersal.open].join(", ");
    this.#fail(
      dispersal.call,
      `InsufficientSubnetworkConnections: no member of subnetwork ${missing} acknowledged its share`,
    );
  }

  #fail(call: number, reason: string): void {
    this.#node.outbox.log("WARN", LOG, `dispersal failed: ${reason}`);
    this.#node.outbox.dispersed(call, { refusal: { status: REFUSALS.failed.status, reason } });
  }
}

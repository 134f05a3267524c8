import * as v from "valibot";
import { bytesToHex, hexToBytes } from "../../../core/bytes.ts";
import { blobIdSchema, blobIdToJson, bytesSchema, hex32Schema, numbersOf } from "../json.ts";
import { blobId } from "../suite.ts";
import type { BlobId, Commitments, Share } from "../types.ts";
import { type Codec, codec, list, plain, renamed } from "./codec.ts";

/**
 * Blobs and shares in the JSON of the node's HTTP API. The real node commits to rows with KZG commitments; the embedded
 * one uses a Merkle root with three numbers, and a Merkle path as the column proof. A light share also contains the
 * commitments, so the receiver can verify it.
 */

const u16 = v.pipe(v.number(), v.integer(), v.minValue(0), v.maxValue(0xffff));
const u32 = v.pipe(v.number(), v.integer(), v.minValue(0), v.maxValue(0xffff_ffff));

export const blobIdCodec: Codec<BlobId> = codec(blobIdSchema, blobIdToJson);
const hex32Codec = plain(hex32Schema);

/** A share's index: a u16 as two bytes, big-endian. */
const indexCodec: Codec<number> = codec(
  v.pipe(
    bytesSchema(2),
    v.transform(([high = 0, low = 0]) => high * 256 + low),
  ),
  (index) => [index >> 8, index & 0xff],
);

const commitmentsSchema = v.pipe(
  v.object({ rows_commitments: v.tuple([bytesSchema(32)]), shares: u16, needed: u16, size: u32 }),
  v.transform(
    ({ rows_commitments: [root], shares, needed, size }): Commitments => ({
      root: bytesToHex(root),
      shares,
      needed,
      size,
    }),
  ),
);

function commitmentsToJson({ root, shares, needed, size }: Commitments) {
  return { rows_commitments: [numbersOf(hexToBytes(root))], shares, needed, size };
}

export const commitmentsCodec: Codec<Commitments> = codec(commitmentsSchema, commitmentsToJson);

/** A share. Its blob id is computed from the commitments. */
export const shareCodec: Codec<Share> = codec(
  v.pipe(
    v.intersect([
      v.object({ share_idx: indexCodec.schema, column: bytesSchema(), combined_column_proof: v.array(hex32Schema) }),
      commitmentsSchema,
    ]),
    v.transform(
      ({ share_idx, column, combined_column_proof, ...commitments }): Share => ({
        blob: blobId(commitments),
        index: share_idx,
        column,
        path: combined_column_proof,
        commitments,
      }),
    ),
  ),
  ({ index, column, path, commitments }) => ({
    share_idx: indexCodec.encode(index),
    column: numbersOf(column),
    combined_column_proof: path,
    ...commitmentsToJson(commitments),
  }),
);

/** A request for a blob's commitments. The embedded node ignores the session. */
export const commitmentsRequestCodec: Codec<{ readonly blob: BlobId }> = codec(
  v.pipe(
    v.object({ blob_id: blobIdSchema, session: v.optional(v.number()) }),
    v.transform(({ blob_id }) => ({ blob: blob_id })),
  ),
  ({ blob }) => ({ blob_id: blobIdToJson(blob), session: 0 }),
);

export const shareRequestCodec = renamed({
  blob: ["blob_id", blobIdCodec],
  index: ["share_idx", indexCodec],
});

/** A request for a blob's shares. */
export interface SharesRequest {
  readonly blob: BlobId;
  /** Shares that are always returned. */
  readonly requested: readonly number[];
  /** Shares to omit when `returnAvailable` asks for all shares that the node has. */
  readonly filter: readonly number[];
  readonly returnAvailable: boolean;
}

export const sharesRequestCodec = renamed<SharesRequest>({
  blob: ["blob_id", blobIdCodec],
  requested: ["requested_shares", list(indexCodec)],
  filter: ["filter_shares", list(indexCodec)],
  returnAvailable: ["return_available", plain(v.boolean())],
});

/** The request of `POST /disperse-data`. */
export interface DisperseData {
  readonly channel: string;
  readonly parent: string;
  /** The API requires this field but ignores it: the embedded node, like the real one, signs with its own key. */
  readonly signer: string;
  readonly data: Uint8Array;
}

export const disperseCodec = renamed<DisperseData>({
  channel: ["channel_id", hex32Codec],
  parent: ["parent_msg_id", hex32Codec],
  signer: ["signer", hex32Codec],
  data: ["data", codec(bytesSchema(), numbersOf)],
});

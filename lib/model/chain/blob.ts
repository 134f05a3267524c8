import { bytesToHex, concatBytes, hexToBytes } from "../../core/bytes.ts";
import { CodedError } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import { Writer } from "./encoding.ts";
import { depthOf, merklePaths, merkleRoot, rootFromPath } from "./merkle.ts";
import { MAX_COLUMNS, parityColumn, restoreData } from "./reed-solomon.ts";
import { blobId } from "./suite.ts";
import { type BlobId, type Check, type Commitments, type Hex32, invalid, type Share } from "./types.ts";

/**
 * The maximum blob size, 2.8 MiB. Each byte takes 3.57 bytes of JSON, and a node accepts HTTP bodies of up to 10 MiB.
 */
export const MAX_BLOB_BYTES = Math.floor(2.8 * 2 ** 20);

export interface EncodedBlob {
  readonly blob: BlobId;
  readonly commitments: Commitments;
  /** The shares, one per subnetwork, by index. */
  readonly shares: readonly Share[];
}

/**
 * Encodes a blob into `shares` columns, of which any `needed` can recover it. The data columns come first, all of equal
 * length and padded with zeros, then the parity columns. The commitment is the Merkle root of the columns.
 * @throws CodedError NR-CHAIN-BLOB-SIZE or NR-CHAIN-BLOB-LAYOUT
 */
export function encodeBlob(data: Uint8Array, shares: number, needed: number): EncodedBlob {
  if (data.length === 0 || data.length > MAX_BLOB_BYTES) {
    throw new CodedError("NR-CHAIN-BLOB-SIZE", `a blob of ${data.length} bytes can't be dispersed`, {
      hint: `Send between 1 and ${MAX_BLOB_BYTES} bytes.`,
    });
  }
  if (!isLayout(shares, needed)) {
    const message = `a blob can't be encoded into ${shares} shares with ${needed} needed to recover it`;
    throw new CodedError("NR-CHAIN-BLOB-LAYOUT", message, { hint: `Choose 1 <= needed <= shares <= ${MAX_COLUMNS}.` });
  }
  const columns = columnsOf(data, shares, needed);
  const { root, paths } = merklePaths(columns.map(leafOf));
  const commitments: Commitments = { root, shares, needed, size: data.length };
  const blob = blobId(commitments);
  const made = columns.map((column, index) => ({ blob, index, column, path: paths[index] as Hex32[], commitments }));
  for (const share of made) checks.set(share, { ok: true });
  return { blob, commitments, shares: made };
}

/**
 * Caches the result of verifying each share, because the nodes of a simulation and its runner pass the same share
 * objects around.
 */
const checks = new WeakMap<Share, Check>();

/** Checks that a share's column matches its blob id at its index. Cached per object. */
export function verifyShare(share: Share): Check {
  return getOrMake(checks, share, checkShare);
}

function checkShare(share: Share): Check {
  const { commitments, index, column } = share;
  const { shares, needed, size } = commitments;
  if (!isLayout(shares, needed)) return invalid(`${needed} of ${shares} shares is not a valid layout`);
  if (blobId(commitments) !== share.blob) return invalid("the commitments don't match the blob id");
  if (!Number.isInteger(index) || index < 0 || index >= shares) {
    return invalid(`share ${index} of ${shares} does not exist`);
  }
  if (size < 1 || size > MAX_BLOB_BYTES || column.length !== Math.ceil(size / needed)) {
    return invalid(`column ${index} has ${column.length} bytes, which doesn't match a blob of ${size} bytes`);
  }
  if (share.path.length !== depthOf(shares)) return invalid("the column's path has the wrong length");
  const path = share.path.map((node) => hexToBytes(node));
  if (bytesToHex(rootFromPath(leafOf(column, index), index, path)) !== commitments.root) {
    return invalid(`column ${index} doesn't match the blob's commitments`);
  }
  return { ok: true };
}

/**
 * Recovers a blob from its shares. Duplicate shares count once.
 * @throws CodedError NR-CHAIN-SHARES-TOO-FEW if there are fewer than needed, NR-CHAIN-SHARE-INVALID if a share
 *   doesn't verify or belongs to another blob, NR-CHAIN-BLOB-INCONSISTENT if the disperser committed to columns that
 *   are not a valid codeword
 */
export function recoverBlob(shares: readonly Share[]): Uint8Array {
  const first = shares[0];
  if (!first) throw tooFew(0, undefined);
  for (const share of shares) {
    const check = share.blob === first.blob ? verifyShare(share) : invalid("it belongs to another blob");
    if (check.ok) continue;
    throw new CodedError("NR-CHAIN-SHARE-INVALID", `share ${share.index} of the blob: ${check.reason}`, {
      hint: "The node that served this share is faulty. Request it from another member of the subnetwork.",
    });
  }
  const { shares: total, needed, size, root } = first.commitments;
  const byIndex = new Map(shares.map((share) => [share.index, share]));
  if (byIndex.size < needed) throw tooFew(byIndex.size, first);

  const columns = Array.from({ length: total }, (_, index) => byIndex.get(index)?.column);
  const data = concatBytes(...restoreData(columns, needed)).slice(0, size);
  if (bytesToHex(merkleRoot(columnsOf(data, total, needed).map(leafOf))) !== root) {
    throw new CodedError("NR-CHAIN-BLOB-INCONSISTENT", "the columns of the blob are not a valid codeword", {
      hint: "The node that dispersed the blob committed to inconsistent columns, so it can't be recovered.",
    });
  }
  return data;
}

function tooFew(have: number, share: Share | undefined): CodedError {
  const message = share ? `the blob needs ${share.commitments.needed} shares, got ${have}` : "no shares were given";
  return new CodedError("NR-CHAIN-SHARES-TOO-FEW", message, {
    hint: "Ask the members of more subnetworks for their shares.",
  });
}

function isLayout(shares: number, needed: number): boolean {
  return (
    Number.isInteger(needed) && Number.isInteger(shares) && needed >= 1 && needed <= shares && shares <= MAX_COLUMNS
  );
}

/**
 * Splits the data into `needed` columns of equal length, padding the last with zeros, and appends the parity columns.
 */
function columnsOf(data: Uint8Array, shares: number, needed: number): Uint8Array[] {
  const length = Math.ceil(data.length / needed);
  const padded = new Uint8Array(needed * length);
  padded.set(data);
  const columns = Array.from({ length: needed }, (_, j) => padded.subarray(j * length, (j + 1) * length));
  const parity = Array.from({ length: shares - needed }, (_, i) => parityColumn(columns, i));
  return [...columns, ...parity];
}

const LEAF_DOMAIN = new TextEncoder().encode("NOMOS_RUN_COLUMN_V1");

/** Returns the content of a column's leaf in the Merkle tree. */
function leafOf(column: Uint8Array, index: number): Uint8Array {
  return new Writer().bytes(LEAF_DOMAIN).u16(index).bytes(column).written();
}

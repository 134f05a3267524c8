import { bytesToHex, concatBytes, hexToBytes } from "../../core/bytes.ts";
import { CodedError } from "../../core/errors.ts";
import { blake2b256 } from "../../model/chain/blake2b.ts";
import { type KzgPoint, Point } from "../../model/chain/kzg-group.ts";
import { fromLittleEndian } from "../../model/chain/scalars.ts";
import type { BlobId, Share } from "../../model/chain/types.ts";
import type { BlobCode } from "../../model/node/node-chain.ts";
import { CHUNK, ELEMENT } from "./shares.ts";

/*
 * The blob encoding of nodes with two subnetworks. The data is split into chunks, each of which is a BLS12-381 field
 * element. The blob's id is the hash of the KZG commitments to these chunks. Share 0 contains all chunks, and share 1
 * contains only zeros.
 */

/** The size of a coordinate, in bytes. */
const COORDINATE = 48;
/** The offset of the first point in the KZG parameter file. */
const FIRST_POINT = 8;

/** Returns the blob encoding of nodes that use these KZG parameters. */
export function blobCodeOf(kzgFile: Uint8Array): BlobCode {
  const coordinate = (at: number) => BigInt(`0x${bytesToHex(kzgFile.subarray(at, at + COORDINATE))}`);
  const pointAt = (at: number) => Point.fromAffine({ x: coordinate(at), y: coordinate(at + COORDINATE) });
  // The polynomial that evaluates to 1 for share 0 and to 0 for share 1 is (1 + x) / 2.
  const unit = pointAt(FIRST_POINT)
    .add(pointAt(FIRST_POINT + 2 * COORDINATE))
    .multiply(Point.Fn.inv(2n))
    .precompute();
  return {
    isSound: ({ blob, index, column }) =>
      index === 0 ? blobIdOf(column, unit) === blob : column.every((byte) => byte === 0),
    recover,
    idOf: (data) => blobIdOf(columnOf(data), unit),
  };
}

function recover(shares: readonly Share[]): Uint8Array {
  const first = shares.find(({ index }) => index === 0);
  if (first) return dataOf(first.column);
  throw new CodedError("NR-CHAIN-SHARES-TOO-FEW", "no node returned share 0, which contains all of the blob's data", {
    hint: "Request the share again from the members of its subnetwork.",
  });
}

/** Removes the last byte of each element. It is padding, because not every 32-byte number fits into the field. */
function dataOf(column: Uint8Array): Uint8Array {
  return column.filter((_, index) => index % ELEMENT < CHUNK);
}

/** Pads each chunk of the data to an element. */
function columnOf(data: Uint8Array): Uint8Array {
  const column = new Uint8Array(Math.ceil(data.length / CHUNK) * ELEMENT);
  for (let row = 0; row * CHUNK < data.length; row++)
    column.set(data.subarray(row * CHUNK, (row + 1) * CHUNK), row * ELEMENT);
  return column;
}

/** Returns the id of the blob whose first share has this column. */
function blobIdOf(column: Uint8Array, unit: KzgPoint): BlobId {
  const commitments = Array.from({ length: column.length / ELEMENT }, (_, row) => {
    const element = Point.Fn.create(fromLittleEndian(column.subarray(row * ELEMENT, (row + 1) * ELEMENT)));
    return encodePoint(unit.multiplyUnsafe(element));
  });
  return bytesToHex(blake2b256(concatBytes(...commitments)));
}

/** The flag that marks the point at infinity, which has no coordinates. */
const INFINITY = 0x40;

function encodePoint(point: KzgPoint): Uint8Array {
  if (point.is0()) return Uint8Array.of(INFINITY, ...new Uint8Array(2 * COORDINATE - 1));
  const { x, y } = point.toAffine();
  return hexToBytes([x, y].map((value) => value.toString(16).padStart(2 * COORDINATE, "0")).join(""));
}

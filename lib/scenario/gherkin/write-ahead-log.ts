/** RocksDB cuts its log into blocks. Each piece of a record has a header with a checksum, its length and its type. */
const BLOCK_BYTES = 32_768;
const HEADER_BYTES = 7;

/** Returns the value that a write-ahead log of RocksDB last gives to a key; undefined if it has none, or only a part. */
export function lastWritten(log: Buffer, key: string): Buffer | undefined {
  const pieces: Buffer[] = [];
  for (let at = 0; at + HEADER_BYTES <= log.length; ) {
    const room = BLOCK_BYTES - (at % BLOCK_BYTES);
    const end = at + (room < HEADER_BYTES ? room : HEADER_BYTES + log.readUInt16LE(at + 4));
    pieces.push(log.subarray(at + HEADER_BYTES, end));
    at = end;
  }
  const writes = Buffer.concat(pieces);
  // Each key and each value is prefixed with its length as a varint (seven bits per byte).
  const marker = Buffer.concat([Buffer.of(key.length), Buffer.from(key)]);
  const found = writes.lastIndexOf(marker);
  if (found < 0) return undefined;
  let length = 0;
  for (let at = found + marker.length, shift = 0; at < writes.length; at++, shift += 7) {
    const byte = writes.readUInt8(at);
    length += (byte & 0x7f) * 2 ** shift;
    if (byte < 0x80) return at + 1 + length <= writes.length ? writes.subarray(at + 1, at + 1 + length) : undefined;
  }
  return undefined;
}

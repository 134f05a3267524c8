/** Large enough to cover a one-minute outage of the API server. It counts towards the pod's memory limit. */
const MAX_BYTES = 8 * 2 ** 20;

/** A ring buffer of a program's latest output, so that a reader can reconnect without missing any. */
export class RecentOutput {
  readonly #ring: Buffer;
  /** The number of bytes written so far. */
  end = 0;

  constructor(maxBytes = MAX_BYTES) {
    this.#ring = Buffer.allocUnsafe(maxBytes);
  }

  append(bytes: Buffer): void {
    for (let done = 0; done < bytes.length; ) {
      const copied = bytes.copy(this.#ring, this.end % this.#ring.length, done);
      done += copied;
      this.end += copied;
    }
  }

  /** Returns the output from an offset on. A notice replaces any part that the ring buffer has overwritten. */
  from(offset: number): Buffer {
    const size = this.#ring.length;
    const first = Math.max(offset, this.end - size);
    const note = first > offset ? `\n[nomos-run] ${first - offset} bytes of this log weren't fetched in time\n` : "";
    const older = this.#ring.subarray(first % size, (first % size) + this.end - first);
    return Buffer.concat([Buffer.from(note), older, this.#ring.subarray(0, this.end - first - older.length)]);
  }
}

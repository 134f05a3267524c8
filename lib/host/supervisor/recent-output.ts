/** Enough for the minute that an API server may be away. It counts against the pod's memory. */
const MOST_BYTES = 8 * 2 ** 20;

/** The newest output of a program, so that a reader who reconnects continues without a gap. */
export class RecentOutput {
  readonly #ring: Buffer;
  /** The number of bytes written so far. */
  end = 0;

  constructor(mostBytes = MOST_BYTES) {
    this.#ring = Buffer.allocUnsafe(mostBytes);
  }

  append(bytes: Buffer): void {
    for (let done = 0; done < bytes.length; ) {
      const copied = bytes.copy(this.#ring, this.end % this.#ring.length, done);
      done += copied;
      this.end += copied;
    }
  }

  /** Returns everything from an offset on. A note replaces what is no longer there. */
  from(offset: number): Buffer {
    const size = this.#ring.length;
    const first = Math.max(offset, this.end - size);
    const note = first > offset ? `\n[nomos-run] ${first - offset} bytes of this log weren't fetched in time\n` : "";
    const older = this.#ring.subarray(first % size, (first % size) + this.end - first);
    return Buffer.concat([Buffer.from(note), older, this.#ring.subarray(0, this.end - first - older.length)]);
  }
}

/** The size of a frame's header: a little-endian u32 with the length of the type and body, then a u8 with the type. */
export const FRAME_HEAD = 5;

/** The maximum size of a frame's type and body. It fits several full blocks of 1,024 transactions. */
export const MAX_FRAME = 16 * 1024 * 1024;

/** One message between peers. */
export interface Frame {
  readonly type: number;
  readonly body: Uint8Array;
}

export function writeFrame(frame: Frame): Uint8Array {
  const bytes = new Uint8Array(FRAME_HEAD + frame.body.length);
  new DataView(bytes.buffer).setUint32(0, 1 + frame.body.length, true);
  bytes[4] = frame.type;
  bytes.set(frame.body, FRAME_HEAD);
  return bytes;
}

/**
 * Splits a byte stream into frames. Buffers at most one unfinished frame, and rejects an oversized one as soon as its
 * header arrives.
 */
export class FrameReader {
  #chunks: Uint8Array[] = [];
  #buffered = 0;

  /**
   * Returns the frames that `chunk` completes, in order.
   * @throws RangeError for a frame that is empty or over the limit; the stream can't be read after that
   */
  push(chunk: Uint8Array): Frame[] {
    this.#chunks.push(chunk);
    this.#buffered += chunk.length;
    const frames: Frame[] = [];
    for (
      let length = this.#nextLength();
      length !== null && this.#buffered >= 4 + length;
      length = this.#nextLength()
    ) {
      const bytes = this.#take(4 + length);
      frames.push({ type: bytes[4] as number, body: bytes.subarray(FRAME_HEAD) });
    }
    return frames;
  }

  #nextLength(): number | null {
    if (this.#buffered < 4) return null;
    if ((this.#chunks[0] as Uint8Array).length < 4) this.#join();
    const first = this.#chunks[0] as Uint8Array;
    const length = new DataView(first.buffer, first.byteOffset, 4).getUint32(0, true);
    if (length === 0 || length > MAX_FRAME) {
      throw new RangeError(`a frame must have 1 to ${MAX_FRAME} bytes, not ${length}`);
    }
    return length;
  }

  #take(count: number): Uint8Array {
    if ((this.#chunks[0] as Uint8Array).length < count) this.#join();
    const first = this.#chunks[0] as Uint8Array;
    this.#buffered -= count;
    if (first.length === count) this.#chunks.shift();
    else this.#chunks[0] = first.subarray(count);
    return first.subarray(0, count);
  }

  #join(): void {
    this.#chunks = [Buffer.concat(this.#chunks)];
  }
}

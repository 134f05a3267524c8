/** A store for all the output that zx keeps of a command. It moves large output from memory to a file. */

import { randomUUID } from "node:crypto";
import { closeSync, openSync, readSync, unlinkSync, writeSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../files/attempt.ts";

const MEMORY_BYTES = 2 ** 20;
/** Neighbouring chunks in the file are joined up to about this size, so that many small ones need little memory. */
const EXTENT_BYTES = 2 ** 20;
const END_BYTES = 2 ** 14;

type Chunk = Buffer | string;
type Kept = Chunk | Extent;

class Extent {
  readonly file: number;
  readonly start: number;
  readonly length: number;

  constructor(file: number, start: number, length: number) {
    this.file = file;
    this.start = start;
    this.length = length;
  }

  read(): Buffer {
    const bytes = Buffer.alloc(this.length);
    readSync(this.file, bytes, 0, this.length, this.start);
    return bytes;
  }
}

/** A command's result may be read at any later time, so its file stays open for as long as the result exists. */
const openFiles = new FinalizationRegistry<number>((file) => closeSync(file));

export class OutputStore {
  readonly stdout = this.#list();
  readonly stderr = this.#list();
  readonly stdall = this.#list();
  readonly #folder: string;
  #file: number | undefined;
  #inMemory = 0;
  #inFile = 0;
  /** The last chunk, so that it is stored only once: zx adds each chunk to two lists in a row. */
  #last: { readonly chunk: Chunk; readonly kept: Kept } | undefined;

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Returns the end of a command's output if that is too large for memory; otherwise null. */
  static endOfLarge(result: unknown): string | null {
    const store = (result as { _dto?: { store?: unknown } } | null)?._dto?.store;
    if (!(store instanceof OutputStore) || store.#inFile === 0) return null;
    const last = store.stdall.slice(-2).map((chunk) => Buffer.from(chunk));
    return Buffer.concat(last).subarray(-END_BYTES).toString();
  }

  /** Returns an array that reads its chunks back from the file when they are used. */
  #list(): Chunk[] {
    const list: Kept[] = [];
    const push = (chunk: Chunk) => {
      if (this.#last?.chunk !== chunk) this.#last = { chunk, kept: this.#keep(chunk) };
      const [before, next] = [list.at(-1), this.#last.kept];
      const follows = before instanceof Extent && next instanceof Extent && before.start + before.length === next.start;
      if (!follows || before.length >= EXTENT_BYTES) return list.push(next);
      list.pop();
      return list.push(new Extent(before.file, before.start, before.length + next.length));
    };
    return new Proxy(list, {
      get(_, key) {
        const value: unknown = key === "push" ? push : Reflect.get(list, key);
        return value instanceof Extent ? value.read() : value;
      },
    }) as Chunk[];
  }

  #keep(chunk: Chunk): Kept {
    // If the disk is full, keep the chunk in memory.
    const extent = this.#inMemory < MEMORY_BYTES ? null : attempt(() => this.#write(chunk));
    if (!extent) this.#inMemory += chunk.length;
    return extent ?? chunk;
  }

  #write(chunk: Chunk): Extent | null {
    if (this.#file === undefined) {
      const path = join(this.#folder, `.output-${randomUUID()}`);
      this.#file = openSync(path, "wx+", 0o600);
      openFiles.register(this, this.#file);
      unlinkSync(path);
    }
    const bytes = typeof chunk === "string" ? Buffer.from(chunk) : chunk;
    const extent = new Extent(this.#file, this.#inFile, bytes.length);
    if (writeSync(this.#file, bytes, 0, bytes.length, extent.start) < bytes.length) return null;
    this.#inFile += bytes.length;
    return extent;
  }
}

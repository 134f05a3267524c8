import type { OpenResponse } from "../../model/node/node-client.ts";
import { blockIn } from "./same-chain.ts";

/** The oldest lines are dropped once a stream's lines have this many characters. */
const MOST_CHARACTERS = 2 ** 20;

/** The latest lines that one connection to an endless stream has given. */
export class FollowedStream {
  status: number | null = null;
  last = "";
  /** The lines by the block that they are about, oldest first. */
  readonly lines = new Map<string, string>();
  #characters = 0;

  async read({ status, chunks }: OpenResponse): Promise<void> {
    this.status = status;
    let rest = "";
    for await (const chunk of chunks) {
      const parts = chunk.split("\n");
      parts[0] = rest + parts[0];
      rest = parts.pop() ?? "";
      for (const line of parts) this.#add(line);
    }
  }

  #add(line: string): void {
    this.last = line;
    const block = blockIn(line);
    if (block === undefined || this.lines.has(block) || line.length > MOST_CHARACTERS / 2) return;
    this.lines.set(block, line);
    this.#characters += line.length;
    for (const [oldest, { length }] of this.lines) {
      if (this.#characters <= MOST_CHARACTERS) break;
      this.lines.delete(oldest);
      this.#characters -= length;
    }
  }
}

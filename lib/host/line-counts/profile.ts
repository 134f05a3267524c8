import { createHash } from "node:crypto";
import { getOrMake } from "../../core/get-or-make.ts";

/** A function in the text format of llvm-profdata: its name, the hash of its branches, and its counters. */
const RECORD = /^(.+)\n# Func Hash:\n(\d+)\n# Num Counters:\n\d+\n# Counter Values:\n([\d\n]+)/m;

interface Counter {
  readonly signal: string;
  count: bigint;
}

/** The sum of a program's counters over many runs. Summing here saves a second call of llvm-profdata for each run. */
export class Profile {
  /** The counters of each function. The key is the function's name and hash, on separate lines. */
  readonly #functions = new Map<string, readonly Counter[]>();

  /** Adds the coverage profile of a run. Returns an id for each counter that the run incremented. */
  add(text: Buffer): readonly string[] {
    const raised: string[] = [];
    for (const record of recordsIn(text)) {
      const [, name, hash, values] = RECORD.exec(record) ?? [];
      if (name === undefined || values === undefined) continue;
      const counts = values.trim().split("\n");
      const counters = getOrMake(this.#functions, `${name}\n${hash}`, () => {
        const start = signalStart(name);
        return counts.map((_, i) => ({ signal: `${start}${i}`, count: 0n }));
      });
      for (const [i, counter] of counters.entries()) {
        const count = counts[i] ?? "0";
        if (count === "0") continue;
        counter.count += BigInt(count);
        raised.push(counter.signal);
      }
    }
    return raised;
  }

  /** Returns the sum in the text format of llvm-profdata. */
  text(): string {
    const records = [...this.#functions].map(([key, counters]) =>
      [key, counters.length, ...counters.map(({ count }) => count), "\n"].join("\n"),
    );
    return records.join("");
  }
}

/**
 * Returns the prefix of the ids of a function's coverage counters. It is a hash, because Rust's mangled names are long.
 */
export function signalStart(name: string): string {
  return `code ${createHash("sha256").update(name).digest("base64url").slice(0, 8)} `;
}

/** Decodes each record separately, because a substring of one long string would keep that whole string in memory. */
function* recordsIn(text: Buffer): Generator<string> {
  for (let from = 0; from < text.length; ) {
    const found = text.indexOf("\n\n", from);
    const end = found < 0 ? text.length : found;
    yield text.toString("utf8", from, end);
    from = end + 2;
  }
}

/** Reads and writes line coverage in the lcov format. */

import { sep } from "node:path";
import { getOrMake } from "../../core/get-or-make.ts";
import { foldersAbove } from "../files/paths.ts";

/** The line coverage of one build. */
export interface Lcov {
  /** The SHA-256 of the program. */
  readonly build: string;
  /** The execution counts by source path and line number. Lines without code are absent. */
  readonly files: ReadonlyMap<string, ReadonlyMap<number, number>>;
}

/** A range of lines that never ran. Both ends are inclusive. */
export interface Unrun {
  readonly file: string;
  readonly from: number;
  readonly to: number;
  /** The number of lines in the range that have code. */
  readonly lines: number;
}

/** The test name in the lcov header shows that nomos-run wrote the file, and for which build. */
const OWN_START = /^TN:nomos_run_([\da-f]{64})\n/;
/**
 * Counts this high are wrapped negative numbers. LLVM subtracts counters, and a kill can leave them inconsistent.
 */
const WRAPPED = 2 ** 63;

/** Reads a file that `lcovText` wrote; null for any other text, and for one that was cut off. */
export function readOwnLcov(text: string): Lcov | null {
  const [, build] = OWN_START.exec(text) ?? [];
  const isWhole = !text.includes("SF:") || text.endsWith("end_of_record\n");
  return build === undefined || !isWhole ? null : readLcov(text, build);
}

export function readLcov(text: string, build: string): Lcov {
  const files = new Map<string, Map<number, number>>();
  let counts = new Map<number, number>();
  for (const line of text.split("\n")) {
    if (line.startsWith("SF:")) counts = getOrMake(files, line.slice(3), () => new Map());
    const [, number, count] = /^DA:(\d+),(\d+)/.exec(line) ?? [];
    if (count !== undefined) counts.set(Number(number), Number(count) < WRAPPED ? Number(count) : 0);
  }
  return { build, files };
}

/** The symbol of a closure or an async block, in Rust's two manglings. */
const CLOSURE = /\b_RI?NC|\$closure\$/;

/**
 * Returns the names of the functions that contain these lines, judged by their first lines. A generic function has
 * several names. lcov doesn't say where a closure ends, so the enclosing function counts too.
 */
export function functionsAt(text: string, lines: ReadonlyMap<string, readonly number[]>): ReadonlySet<string> {
  const found = new Set<string>();
  for (const record of text.split(/^SF:/m)) {
    const wanted = lines.get(record.slice(0, record.indexOf("\n")));
    if (!wanted) continue;
    const all = [...record.matchAll(/^FN:(\d+),(.+)$/gm)].map(([, from, name = ""]) => ({ from: Number(from), name }));
    for (const some of [all, all.filter(({ name }) => !CLOSURE.test(name))]) {
      const starts = some.map(({ from }) => from).sort((a, b) => a - b);
      const nearest = new Set(wanted.map((line) => starts.findLast((from) => from <= line)));
      for (const { from, name } of some) if (nearest.has(from)) found.add(name);
    }
  }
  return found;
}

export function lcovText({ build, files }: Lcov): string {
  const records = [...files].map(([file, counts]) => {
    const lines = [...counts].map(([line, count]) => `DA:${line},${count}\n`);
    return `SF:${file}\n${lines.join("")}LF:${counts.size}\nLH:${runIn(counts)}\nend_of_record\n`;
  });
  return `TN:nomos_run_${build}\n${records.join("")}`;
}

export function runIn(counts: ReadonlyMap<number, number>): number {
  return [...counts.values()].filter((count) => count > 0).length;
}

/** Returns the common root folder of all source files. */
export function sourceRoot({ files }: Lcov): string {
  const paths = [...files.keys()];
  const hasAll = (folder: string) => paths.every((path) => path.startsWith(`${folder}${sep}`));
  return foldersAbove(paths[0] ?? sep).find(hasAll) ?? sep;
}

/** Returns the sum of two sets of counts. Ignores `other` if it belongs to a different build. */
export function sumOf(own: Lcov, other: Lcov | null): Lcov {
  if (other?.build !== own.build) return own;
  const files = [...own.files].map(([file, counts]) => {
    const more = other.files.get(file);
    const sum = (line: number, count: number) => Math.min(count + (more?.get(line) ?? 0), Number.MAX_SAFE_INTEGER);
    return [file, new Map([...counts].map(([line, count]) => [line, sum(line, count)]))] as const;
  });
  return { build: own.build, files: new Map(files) };
}

/** Returns the parts that never ran, the largest first. */
export function neverRun({ files }: Pick<Lcov, "files">): readonly Unrun[] {
  return [...files].flatMap(([file, counts]) => unrunIn(file, counts)).sort((a, b) => b.lines - a.lines);
}

function unrunIn(file: string, counts: ReadonlyMap<number, number>): readonly Unrun[] {
  const parts: Unrun[] = [];
  let isOpen = false;
  for (const [line, count] of counts) {
    const open = isOpen && count === 0 ? parts.pop() : undefined;
    isOpen = count === 0;
    if (isOpen) parts.push({ file, from: open?.from ?? line, to: line, lines: (open?.lines ?? 0) + 1 });
  }
  return parts;
}

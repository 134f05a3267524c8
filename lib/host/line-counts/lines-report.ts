/** Stores line coverage, and summarises it for the user. */

import { mkdirSync, readFileSync } from "node:fs";
import { dirname, relative } from "node:path";
import { sumBy } from "../../core/statistics/sum.ts";
import { writeFileAtomicallySync } from "../files/atomic-files.ts";
import { attempt, codedErrorOf } from "../files/attempt.ts";
import { isTaken, removeOwnFile, replaceable } from "../files/own-files.ts";
import { ifRegular } from "../run-folder/regular-file.ts";
import { type Lcov, lcovText, neverRun, readOwnLcov, runIn, sourceRoot, type Unrun } from "./lcov.ts";

/** The name of the lcov file, without its extension. */
export const LINES_NAME = "lines";
const MOST_PARTS = 50;

/** The summary of one build's line coverage. */
export interface BuildLines {
  /** The lcov file. */
  readonly file: string;
  /** The number of lines with code, and how many of them ran. */
  readonly lines: number;
  readonly run: number;
  /** The largest ranges that never ran. Their paths are relative to the common root of the sources. */
  readonly neverRun: readonly Unrun[];
}

export interface LinesReport {
  readonly builds: readonly BuildLines[];
  /** The reasons why some counts are missing. */
  readonly problems: readonly string[];
}

export function lcovIn(path: string): Lcov | null {
  return readOwnLcov(ifRegular(path, (file) => readFileSync(file, "utf8")) ?? "");
}

/** Returns the path of a build's lcov file. Each build has its own, because line numbers differ between builds. */
export function lcovPath(stem: string, position: number): string {
  return `${stem}${position === 0 ? "" : `-${position + 1}`}.lcov`;
}

/** Writes an lcov file for each build. A failure is reported but not thrown, because it doesn't affect any verdict. */
export function storeLines(builds: readonly Lcov[], stem: string): LinesReport {
  const stored = builds.map((lcov, position) => {
    const file = lcovPath(stem, position);
    attempt(() => mkdirSync(dirname(file), { recursive: true }));
    const isOwn = (text: string) => readOwnLcov(text) !== null;
    return { lcov, file, error: codedErrorOf(() => writeFileAtomicallySync(replaceable(file, isOwn), lcovText(lcov))) };
  });
  return {
    builds: stored.filter(({ error }) => !error).map(({ lcov, file }) => summaryOf(lcov, file)),
    problems: stored.flatMap(({ error }) => error?.message ?? []),
  };
}

/**
 * Removes old lcov files, starting at the index `from`. They could be mistaken for the counts of this command.
 * @param kept the builds whose earlier counts still hold
 */
export function removeEarlierLines(stem: string, from: number, kept: readonly (string | null)[] = []): void {
  const isStale = (text: string) => {
    const lcov = readOwnLcov(text);
    return lcov !== null && !kept.includes(lcov.build);
  };
  for (let position = from; isTaken(lcovPath(stem, position)); position++)
    removeOwnFile(lcovPath(stem, position), isStale);
}

function summaryOf(lcov: Lcov, file: string): BuildLines {
  const [root, counts] = [sourceRoot(lcov), [...lcov.files.values()]];
  return {
    file,
    lines: sumBy(counts, ({ size }) => size),
    run: sumBy(counts, (one) => runIn(one)),
    neverRun: neverRun(lcov)
      .slice(0, MOST_PARTS)
      .map((part) => ({ ...part, file: relative(root, part.file) })),
  };
}

import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, openSync, readFileSync, rmSync } from "node:fs";
import { join, relative } from "node:path";
import { XMLParser } from "fast-xml-parser";
import { MAIN_PATH_TAG, MARKS } from "../../test/support/marks.ts";

export interface Options {
  /** Path, without its extension, of the files that Node's reporters write: a `.log` and a JUnit `.xml`. */
  readonly reports: string;
  /** The time limit. A test process that takes longer is killed, together with its whole process group. */
  readonly limitMs: number;
  /** True to run at a lower CPU priority. */
  readonly lowPriority?: boolean;
  /** True to print each test and what it writes, instead of keeping that in the log. */
  readonly prints?: boolean;
  /** True to run only the tests that are marked as a main path. */
  readonly onlyMainPaths?: boolean;
}

export interface Results {
  readonly passed: number;
  /** The tests that were skipped for another reason than a mark such as `SLOW`, for example a missing component. */
  readonly skipped: readonly string[];
  /** Failures with their files and reasons. */
  readonly failures: readonly string[];
  /** The time that the tests of each file took, in ms. */
  readonly durations: ReadonlyMap<string, number>;
}

/** An element of Node's JUnit report. A test with subtests is a suite. */
interface Suite {
  readonly testsuite?: readonly Suite[];
  readonly testcase?: readonly Case[];
}

interface Case {
  readonly "@_name": string;
  readonly "@_file": string;
  readonly "@_time": string;
  readonly skipped?: { readonly "@_message": string };
  readonly failure?: { readonly "#text": string };
}

/** How many characters from the end of a log are shown to explain a failure outside any test. */
const KEPT = 4_000;

const LOADER = join(import.meta.dirname, "load-tests.ts");
const LOW_PRIORITY = `--import=${join(import.meta.dirname, "low-priority.ts")}`;
const UNTRACKED_PROMISES = `--import=${join(import.meta.dirname, "untracked-promises.ts")}`;

/** Process groups of tests. A terminal's Ctrl-C doesn't reach them. */
const groups = new Set<number>();

/** Kills the processes of all tests that still run. */
export function killTests(): void {
  for (const group of groups) killGroup(group);
}

/** Runs test files one after the other in one new process, with Node's test runner and reporters. */
export async function runTestFiles(files: readonly string[], options: Options): Promise<Results> {
  const { reports, limitMs, lowPriority = false, prints = false, onlyMainPaths = false } = options;
  const args = [
    "--disable-warning=ExperimentalWarning",
    UNTRACKED_PROMISES,
    ...(lowPriority ? [LOW_PRIORITY] : []),
    ...["--test-reporter=spec", "--test-reporter-destination=stdout"],
    ...["--test-reporter=junit", `--test-reporter-destination=${reports}.xml`],
    ...(onlyMainPaths ? [`--experimental-test-tag-filter=${MAIN_PATH_TAG}`] : []),
    ...(files.length > 1 ? [LOADER] : []),
    ...files,
  ];
  const log = openSync(`${reports}.log`, "w");
  rmSync(`${reports}.xml`, { force: true });
  const output = prints ? "inherit" : log;
  const child = spawn(process.execPath, args, {
    detached: true,
    // Node's test runner sets this variable for its tests, and it changes how a nested test run reports.
    env: { ...process.env, NODE_TEST_CONTEXT: undefined },
    stdio: ["ignore", output, output],
  });
  closeSync(log);
  const group = child.pid ?? 0;
  groups.add(group);
  let late = false;
  const limit = setTimeout(() => {
    late = true;
    killGroup(group);
  }, limitMs);
  const [code, signal] = await once(child, "exit");
  clearTimeout(limit);
  groups.delete(group);

  const cases = readCases(`${reports}.xml`);
  const results = resultsOf(cases);
  const end = late ? `did not end within ${limitMs / 1_000} s` : `ended with ${signal ?? code}`;
  // Check that the report explains the exit. A process that exits in the middle of a test writes none, even with exit
  // code 0.
  const isExplained = code === 0 ? cases.length > 0 : results.failures.length > 0;
  if (!late && isExplained) return results;
  const logEnd = readFileSync(`${reports}.log`, "utf8").slice(-KEPT);
  return { ...results, failures: [...results.failures, `${files.join(" ")} ${end}; its output ends with:\n${logEnd}`] };
}

function readCases(path: string): Case[] {
  if (!existsSync(path)) return [];
  const parser = new XMLParser({
    ignoreAttributes: false,
    isArray: (name) => name === "testsuite" || name === "testcase",
    processEntities: { maxTotalExpansions: Number.POSITIVE_INFINITY },
  });
  const casesOf = (suite: Suite): Case[] => [...(suite.testcase ?? []), ...(suite.testsuite ?? []).flatMap(casesOf)];
  return casesOf(parser.parse(readFileSync(path, "utf8")).testsuites ?? {});
}

function resultsOf(cases: readonly Case[]): Results {
  let passed = 0;
  const skipped: string[] = [];
  const failures: string[] = [];
  const durations = new Map<string, number>();
  for (const { "@_name": name, "@_file": path, "@_time": seconds, ...outcome } of cases) {
    const file = relative("", path);
    durations.set(file, (durations.get(file) ?? 0) + Number(seconds) * 1_000);
    if (MARKS.some((mark) => mark === outcome.skipped?.["@_message"])) continue;
    if (outcome.failure) failures.push(`${name} (${file})\n${outcome.failure["#text"]}`);
    else if (outcome.skipped) skipped.push(`${name}: ${outcome.skipped["@_message"]}`);
    else passed += 1;
  }
  return { passed, skipped, failures, durations };
}

function killGroup(group: number): void {
  try {
    process.kill(-group, "SIGKILL");
  } catch {
    // The process group has already exited.
  }
}

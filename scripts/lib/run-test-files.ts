import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import type { TestReport } from "./send-report.ts";

export interface Options {
  /** A process that takes longer is killed, with all that it started in its process group. */
  readonly limitMs: number;
  /** True to run at a lower CPU priority. */
  readonly lowPriority?: boolean;
  /** True to print each test and what it writes. */
  readonly prints?: boolean;
}

export interface Results {
  readonly passed: number;
  readonly skipped: readonly string[];
  /** Failures with their places and reasons. */
  readonly failures: readonly string[];
}

const REPORTER = join(import.meta.dirname, "report-to-runner.ts");
const ANNOUNCER = join(import.meta.dirname, "announce-tests.ts");
const LOADER = join(import.meta.dirname, "load-tests.ts");
/** The end of what a process wrote to stderr, in characters. It explains a failure outside of tests. */
const KEPT = 4_000;

const LOW_PRIORITY = `--import=${join(import.meta.dirname, "low-priority.ts")}`;

/** Process groups of tests. A terminal's Ctrl-C doesn't reach them. */
const groups = new Set<number>();

/** Kills the processes of all tests that still run. */
export function killTests(): void {
  for (const group of groups) killGroup(group);
}

/** Runs test files one after the other in one new process. */
export async function runTestFiles(files: readonly string[], options: Options): Promise<Results> {
  const { limitMs, lowPriority = false, prints = false } = options;
  const reporters = [REPORTER, ...(prints ? ["spec"] : [])];
  const args = [
    "--disable-warning=ExperimentalWarning",
    ...(lowPriority ? [LOW_PRIORITY] : []),
    `--import=${ANNOUNCER}`,
    ...reporters.flatMap((name) => [`--test-reporter=${name}`, "--test-reporter-destination=stdout"]),
    ...(files.length > 1 ? [LOADER] : []),
    ...files,
  ];
  const child = spawn(process.execPath, args, {
    detached: true,
    // A test runner sets it for its tests, and changes what theirs report.
    env: { ...process.env, NODE_TEST_CONTEXT: undefined },
    stdio: ["ignore", prints ? "inherit" : "ignore", "pipe", "pipe"],
  });
  const ended = once(child, "exit");
  const group = child.pid ?? 0;
  groups.add(group);

  let stderr = "";
  child.stderr?.setEncoding("utf8").on("data", (text: string) => {
    if (prints) process.stderr.write(text);
    stderr = (stderr + text).slice(-KEPT);
  });
  let passed = 0;
  let last = "none";
  const skipped: string[] = [];
  const failures: string[] = [];
  const reports = createInterface({ input: child.stdio[3] as Readable });
  const read = once(reports, "close");
  reports.on("line", (line) => {
    const report = JSON.parse(line) as TestReport;
    if (report.type === "began") last = report.name;
    else if (report.type === "passed") passed += 1;
    else if (report.type === "skipped") skipped.push(`${report.name}: ${report.why}`);
    else failures.push(`${report.name} (${report.at})\n${report.why}`);
  });

  let late = false;
  const limit = setTimeout(() => {
    late = true;
    killGroup(group);
  }, limitMs);
  const [code, signal] = await ended;
  clearTimeout(limit);
  groups.delete(group);
  await read;
  // A leftover process may keep the pipe open.
  child.stderr?.destroy();
  const name = files.join(" ");
  if (late) failures.push(`${name} did not end within ${limitMs / 1_000} s; the last test was: ${last}`);
  else if (code !== 0 && failures.length === 0) failures.push(`${name} ended with ${signal ?? code}\n${stderr}`);
  return { passed, skipped, failures };
}

function killGroup(group: number): void {
  try {
    process.kill(-group, "SIGKILL");
  } catch {
    // The process group has already exited.
  }
}

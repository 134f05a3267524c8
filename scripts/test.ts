import { execFile } from "node:child_process";
import { appendFileSync, existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs, promisify } from "node:util";
import { measureProcessors } from "../lib/host/machine/machine-load.ts";
import { findTool } from "../lib/host/programs/find-tool.ts";
import { hasCluster, withCluster } from "../test/cluster/cluster.ts";
import { GLIBCS } from "../test/needs/glibc/library.ts";
import { ACTIONLINT, ZIZMOR } from "../test/needs/pipelines/actionlint.ts";
import { engineAnswers } from "../test/support/docker-engine.ts";
import { LEFT_OUT_MARKS, type Mark } from "../test/support/marks.ts";
import { FEW, FULL_LENGTH, REPEATS_FILE } from "../test/support/repeats.ts";
import { bundleStandIns } from "./lib/bundle-stand-ins.ts";
import { type Group, type Lane, type Phase, phasesOf, quickPhase } from "./lib/phases.ts";
import { killTests, runTestFiles } from "./lib/run-test-files.ts";
import { hasRoom, workWhileIdle } from "./lib/spare-workers.ts";
import { type Component, FOLDERS, runsPlainly, type TestFile, testFile } from "./lib/test-folders.ts";

/**
 * The limit on runs that are repeated because of trouble on the machine. More repeats may hide a bug that only looks
 * like such trouble.
 */
const MAX_REPEATS = 5;
const RESULTS = resolve("test-results");
const REPEATS = join(RESULTS, "repeats.txt");
/** Shows when each queue of tests ran and how busy the processors were, which reveals where the schedule loses time. */
const LANES = join(RESULTS, "lanes.txt");

const HELP = `scripts/test: runs the static checks, and the tests that need only this machine's processes. Series and fuzzers
run few rounds, and folders of slow tests run only those marked MAIN_PATH. Tests marked SLOW are left out

usage: scripts/test [--quick] [--all] [--thorough] [--only TEXT] [--checks-only]
                    [--require compose,k8s,browser,site,deno,chroot,machine,etcd,prometheus,vitest,pytest,release,pipelines,llvm,glibc]

  --quick          run only the static checks and the short tests, which start no nodes
  --all            run the usual rounds, and all slow tests. --require, --thorough and --only imply it
  --require LIST   also run the tests that need these components, or "all". A missing component or a skipped test is then
                   a failure. Without this flag, these tests are skipped and listed
  --thorough       run series at their full length, and the tests of unusual setups and releases
  --only TEXT      run only test files whose path contains TEXT, and no static checks. Includes tests that need
                   components, if these are installed, and those of --thorough with the usual rounds
  --checks-only    run only the static checks: format, lint, types, unused code

test-results/ gets each file's log and JUnit report, the durations of files and lanes, and the runs that were
repeated because the machine disturbed them. More than ${MAX_REPEATS} repeats are a failure.
The last line is "N passed, N failed".`;

/**
 * The external components that some tests need, keyed by the folder of those tests. Each entry says how to detect the
 * component and how to install it.
 */
const COMPONENTS = {
  compose: { there: engineAnswers, get: "apt-get install docker.io, and start dockerd" },
  k8s: { there: () => hasCluster(), get: "run scripts/ci-provision and the tests as root; see test/cluster/README.md" },
  browser: { there: () => existsSync("/usr/bin/chromium"), get: "apt-get install chromium" },
  site: {
    there: () => existsSync("site/node_modules/.bin/vitepress") && existsSync("/usr/bin/chromium"),
    get: "npm ci --ignore-scripts --prefix site, and apt-get install chromium",
  },
  etcd: { there: () => existsSync("/usr/bin/etcd"), get: "apt-get install etcd-server" },
  prometheus: { there: () => existsSync("/usr/bin/prometheus"), get: "apt-get install prometheus" },
  chroot: {
    there: () => process.getuid?.() === 0 && existsSync("/usr/sbin/chroot"),
    get: "run the tests as root on Linux, with chroot, mount and mknod",
  },
  machine: {
    there: () => process.getuid?.() === 0 && existsSync("/sys/fs/cgroup") && existsSync("/usr/bin/cc"),
    get: "run the tests as root on Linux, with control groups and a C compiler",
  },
  vitest: {
    there: () => existsSync("examples/vitest/node_modules/.bin/vitest"),
    get: "npm ci --ignore-scripts --prefix examples/vitest",
  },
  pytest: { there: () => findTool("pytest", process.env) !== null, get: "apt-get install python3-pytest" },
  release: {
    there: () => existsSync("/usr/bin/qemu-aarch64-static") && existsSync("/usr/bin/aarch64-linux-gnu-strip"),
    get: "scripts/ci-provision; npm has to reach a registry",
  },
  pipelines: {
    there: () => existsSync(ACTIONLINT) && existsSync(ZIZMOR),
    get: "test/needs/pipelines/install, which needs micromamba; and apt-get install curl",
  },
  llvm: {
    there: () => ["clang", "llvm-profdata", "llvm-cov"].every((tool) => existsSync(`/usr/bin/${tool}`)),
    get: "apt-get install clang libclang-rt-dev llvm",
  },
  glibc: {
    there: () => GLIBCS.every(({ loader }) => existsSync(loader)),
    get: "test/needs/glibc/install, which needs Debian and micromamba",
  },
  deno: { there: () => existsSync("node_modules/@deno"), get: "npm ci on Linux x64" },
} as const satisfies Record<Component, { readonly there: () => boolean; readonly get: string }>;
const TESTS_PACKAGE: readonly (Component | null)[] = ["deno", "release"];

const { values } = parseArgs({
  options: {
    require: { type: "string", default: "" },
    only: { type: "string" },
    quick: { type: "boolean", default: false },
    all: { type: "boolean", default: false },
    thorough: { type: "boolean", default: false },
    "checks-only": { type: "boolean", default: false },
    help: { type: "boolean", short: "h", default: false },
  },
});
if (values.help) {
  console.log(HELP);
  process.exit(0);
}

let passed = 0;
/** The time that each test file took, in ms. */
const durations = new Map<string, number>();
/** Failures with their reasons. Repeated at the end, which a truncated log still contains. */
const failures: string[] = [];

function fail(message: string): void {
  failures.push(message);
  console.log(`FAIL ${message}`);
}

const seconds = (ms: number) => `${(ms / 1_000).toFixed(1)} s`;

async function check(name: string, command: string, args: readonly string[]): Promise<void> {
  const started = performance.now();
  try {
    await promisify(execFile)(command, args, { maxBuffer: 2 ** 26 });
  } catch (thrown) {
    const { message, stdout, stderr } = thrown as Error & { stdout: string; stderr: string };
    fail(`${name}: ${message}\n${stdout}${stderr}`);
    return;
  }
  passed += 1;
  console.log(`ok   ${name} (${seconds(performance.now() - started)})`);
}

async function staticChecks(): Promise<void> {
  // Use few type-checker threads: each repeats much of the first one's work, and the other checks need processors too.
  const checkers = String(Math.min(4, Math.ceil(availableParallelism() / 4)));
  const types = (name: string, project: string) =>
    check(name, "node_modules/.bin/tsc", ["-p", project, "--checkers", checkers]);
  await Promise.all([
    check("format", "node_modules/.bin/biome", ["check", "."]),
    check("lint", "node_modules/.bin/oxlint", ["--type-aware", "-f", "unix"]),
    types("types", "."),
    types("types of the page", "lib/report/browser"),
    types("types of the build", "scripts/build"),
    check("unused code", "node_modules/.bin/knip", ["--no-config-hints"]),
  ]);
}

/** The time limit of each process. It allows for pausing and repeating runs that were starved of CPU. */
const LIMIT_MS = values.thorough ? 3_600_000 : 900_000;
/** A low-priority process hardly advances while the tests of processes are busy, which can last half an hour. */
const LOW_PRIORITY_LIMIT_MS = 4 * LIMIT_MS;

async function runPhases(phases: readonly Phase[]): Promise<void> {
  for (const lanes of phases) await Promise.all(lanes.map(runLane));
}

async function runLane({ groups, atOnce, spare = 0 }: Lane): Promise<void> {
  const [first] = groups.flat();
  if (!first) return;
  const [from, load] = [performance.now(), measureProcessors()];
  const [queue, over] = [groups.values(), new AbortController()];
  await Promise.all([
    runGroups(queue, atOnce).finally(() => over.abort()),
    workWhileIdle(queue, { most: spare, over: over.signal, isIdle: hasRoom }, (group) => testGroup(group, false)),
  ]);
  const span = `${seconds(from - started)} to ${seconds(performance.now() - started)}`;
  const busy = `CPU ${load()?.busyPercent ?? "?"} % busy`;
  appendFileSync(LANES, `${span}\t${busy}\t${groups.length} groups, ${atOnce} at a time, from ${first.path}\n`);
}

/** Takes groups from the queue until it is empty. Several calls can share one queue. */
async function runGroups(queue: IterableIterator<Group>, atOnce: number, lowPriority = false): Promise<void> {
  const worker = async () => {
    for (const files of queue) await testGroup(files, lowPriority);
  };
  await Promise.all(Array.from({ length: atOnce }, worker));
}

function leftOutMarks(): Mark[] {
  if (runsMarked) return [];
  return runsAll ? ["thorough"] : ["slow", "thorough"];
}

const hasSlowFolder = ({ folder }: TestFile) => FOLDERS[folder] !== "all";

async function testGroup(group: Group, lowPriority: boolean): Promise<void> {
  const started = performance.now();
  const files = group.map(({ path }) => path);
  const [first = ""] = files;
  const reports = join(RESULTS, first.replace(/^test\/|\.test\.ts$/g, "").replaceAll("/", "-"));
  const prints = values.only !== undefined;
  const onlyMainPaths = !runsAll && group.every(hasSlowFolder);
  const limitMs = lowPriority ? LOW_PRIORITY_LIMIT_MS : LIMIT_MS;
  const options = { reports, limitMs, lowPriority, prints, onlyMainPaths };
  const results = await runTestFiles(files, options);
  const tookMs = performance.now() - started;
  // If files share a process, each file's duration is only the time of its tests.
  for (const [file, ms] of files.length === 1 ? [[first, tookMs] as const] : results.durations) durations.set(file, ms);
  passed += results.passed;
  failures.push(...results.failures);
  for (const skipped of results.skipped) {
    // With --require, a skipped test is a failure.
    if (required.length > 0) fail(skipped);
    else console.log(`left out: ${skipped}`);
  }
  const name = files.length === 1 ? first : `${files.length} files, ${first} to ${files.at(-1)}`;
  console.log(`${results.failures.length === 0 ? "ok  " : "FAIL"} ${name} (${seconds(tookMs)})`);
}

function componentTests(all: readonly TestFile[]): TestFile[] {
  return (Object.keys(COMPONENTS) as Component[]).flatMap((component) => {
    const files = all.filter((file) => file.component === component);
    if (files.length === 0) return [];
    const there = COMPONENTS[component].there();
    if (there && (required.includes(component) || values.only !== undefined)) return files;
    const message = `${files.length} test files need ${component}`;
    if (there) {
      console.log(`left out: ${message}; to run them: scripts/test --require ${component}`);
    } else if (required.includes(component)) {
      fail(`${message}; to get it: ${COMPONENTS[component].get}`);
    } else {
      console.log(`left out: ${message}; to get it: ${COMPONENTS[component].get}`);
    }
    return [];
  });
}

const required =
  values.require === "all" ? Object.keys(COMPONENTS) : values.require.split(",").filter((name) => name !== "");
const unknown = required.filter((name) => !(name in COMPONENTS));
if (unknown.length > 0) {
  console.error(
    `scripts/test: unknown component ${unknown.join(", ")}; there are ${Object.keys(COMPONENTS).join(", ")}`,
  );
  process.exit(64);
}

/** Names the tests that need --all, at the end of the output, where people look. */
function reportLeftOut(files: readonly TestFile[]): void {
  const lines = files.map((file) => `${file.path}${runsPlainly(file) ? ", except its main paths" : ""}\n`);
  writeFileSync(join(RESULTS, "left-out.txt"), lines.join(""));
  console.log(
    `left out: ${files.length} slow test files except their main paths (test-results/left-out.txt), the tests marked SLOW, and most rounds of series and fuzzers; to run them: scripts/test --all`,
  );
}

/** Builds the executable, and the npm package if one of these files tests it. */
async function buildFor(files: readonly TestFile[]): Promise<void> {
  const build = (...flags: string[]) => promisify(execFile)(process.execPath, ["build.mjs", ...flags]);
  await build();
  if (files.some(({ component }) => TESTS_PACKAGE.includes(component))) await build("--npm");
}

/** @param checking the static checks. They need all processors, so only the cluster's start may overlap them */
async function allTests(files: readonly TestFile[], checking: Promise<void>): Promise<void> {
  const processors = availableParallelism();
  const { inCluster, paced, longSlots, computed, fillers, waiting, busy } = phasesOf(files, processors, runsAll);
  const [computedQueue, fillerQueue] = [computed.values(), fillers.values()];
  const filling: Promise<void>[] = [];
  /** Resolves when these workers have run all CPU-bound groups. They then continue with the tests in virtual time. */
  const compute = async (workers: number) => {
    await runGroups(computedQueue, workers, true);
    filling.push(runGroups(fillerQueue, workers, true));
  };
  // Keep one processor free for the real-time tests with short slots. Once those tests have ended, one more worker
  // starts and uses it.
  let computing: Promise<void> | undefined;
  if (inCluster) {
    await withCluster(async () => {
      await checking;
      await runPhases([inCluster.busy]);
      computing = compute(processors - 1);
      await runPhases(inCluster.paced);
    }).catch((thrown) => fail(`the test cluster: ${thrown}`));
  }
  await checking;
  computing ??= compute(processors - 1);
  const pacing = runPhases([paced]).then(() => compute(1));
  await Promise.all([computing, pacing, runPhases([longSlots])]);
  await Promise.all([...filling, runPhases([waiting])]);
  await runPhases(busy);
}

function reportRepeats(): void {
  const repeats = readFileSync(REPEATS, "utf8").split("\n").slice(0, -1);
  for (const repeat of repeats) console.log(`repeated: ${repeat}`);
  console.log(`runs repeated because of the machine: ${repeats.length} (at most ${MAX_REPEATS} allowed)`);
  if (repeats.length > MAX_REPEATS) failures.push(`${repeats.length} runs were repeated; see ${RESULTS}`);
}

function writeDurations(): void {
  const lines = [...durations].toSorted(([, a], [, b]) => b - a).map(([file, ms]) => `${seconds(ms)}\t${file}\n`);
  writeFileSync(join(RESULTS, "durations.txt"), lines.join(""));
}

// Enable Node's compile cache, because every test file is a process that compiles the same sources.
process.env.NODE_COMPILE_CACHE ??= resolve("node_modules/.cache/compile");
const runsAll = values.all || values.thorough || required.length > 0 || values.only !== undefined;
const runsMarked = values.thorough || values.only !== undefined;
process.env[FEW] = runsAll ? "0" : "1";
if (values.thorough) process.env[FULL_LENGTH] = "1";
process.env[LEFT_OUT_MARKS] = leftOutMarks().join(",");
const started = performance.now();
process.once("exit", killTests);
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.once(signal, () => process.exit(130));
const checking = values.only === undefined ? staticChecks() : Promise.resolve();
if (!values["checks-only"]) {
  const paths = globSync("test/**/*.test.ts").filter((path) => path.includes(values.only ?? ""));
  const chosen = paths.toSorted().map(testFile);
  const files = chosen.filter(({ component }) => component === null);
  rmSync(RESULTS, { recursive: true, force: true });
  mkdirSync(RESULTS);
  writeFileSync(REPEATS, "");
  process.env[REPEATS_FILE] = REPEATS;
  if (values.quick) {
    await runPhases([quickPhase(files, availableParallelism())]);
  } else {
    const available = [...files, ...componentTests(chosen)];
    const wanted = available.filter((file) => (runsAll ? runsMarked || file.folder !== "thorough" : runsPlainly(file)));
    await Promise.all([buildFor(wanted), bundleStandIns()]);
    await allTests(wanted, checking);
    if (!runsAll) reportLeftOut(files.filter(hasSlowFolder));
    else if (!runsMarked)
      console.log("left out: the tests of unusual setups and releases; to run them: scripts/soak thorough");
  }
  writeDurations();
  reportRepeats();
}
await checking;
console.log(`took ${seconds(performance.now() - started)}`);
for (const failure of failures) console.log(`FAIL ${failure}`);
console.log(`${passed} passed, ${failures.length} failed`);
process.exitCode = failures.length === 0 && passed > 0 ? 0 : 1;

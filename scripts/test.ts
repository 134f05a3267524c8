import { execFile } from "node:child_process";
import { existsSync, globSync } from "node:fs";
import { availableParallelism } from "node:os";
import { resolve } from "node:path";
import { parseArgs, promisify } from "node:util";
import { hasCluster, withCluster } from "../test/cluster/cluster.ts";
import { engineAnswers } from "../test/support/docker-engine.ts";
import { THOROUGH } from "../test/support/repeats.ts";
import { killTests, runTestFiles } from "./lib/run-test-files.ts";

const HELP = `scripts/test: runs every check and test that needs only this machine's processes

usage: scripts/test [--quick] [--require compose,k8s,browser,deno,chroot,machine,etcd,prometheus,vitest,release]
                    [--thorough] [--only TEXT] [--checks-only]

  --quick          run only the static checks and the short tests, which start no nodes. Takes less than a minute on two
                   processors
  --require LIST   also run the tests that need these components. A missing component or a skipped test is then a failure.
                   Without this flag, these tests are skipped and listed
  --thorough       repeat random experiments, such as kills at random moments, more often
  --only TEXT      run only test files whose path contains TEXT, and no static checks. Includes tests that need
                   components, if these are installed
  --checks-only    run only the static checks: format, lint, types, unused code

The last line is "N passed, N failed".`;

/** Components beyond this machine's processes, by the folder of their tests: how to detect them and how to get them. */
const COMPONENTS = {
  compose: { there: engineAnswers, get: "apt-get install docker.io, and start dockerd" },
  k8s: { there: () => hasCluster(), get: "run scripts/ci-provision and the tests as root; see test/cluster/README.md" },
  browser: { there: () => existsSync("/usr/bin/chromium"), get: "apt-get install chromium" },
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
  release: {
    there: () => existsSync("/usr/bin/qemu-aarch64-static") && existsSync("/usr/bin/aarch64-linux-gnu-strip"),
    get: "scripts/ci-provision; npm has to reach a registry",
  },
  deno: { there: () => existsSync("node_modules/@deno"), get: "npm ci on Linux x64" },
} as const;
type Component = keyof typeof COMPONENTS;
const NEEDS_COMPONENT = /^test\/needs\//;

const { values } = parseArgs({
  options: {
    require: { type: "string", default: "" },
    only: { type: "string" },
    quick: { type: "boolean", default: false },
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
  await Promise.all([
    check("format", "node_modules/.bin/biome", ["check", "."]),
    check("lint", "node_modules/.bin/oxlint", ["--type-aware", "-f", "unix"]),
    check("types", "node_modules/.bin/tsc", ["-p", "."]),
    check("types of the page", "node_modules/.bin/tsc", ["-p", "lib/report/browser"]),
    check("unused code", "node_modules/.bin/knip", ["--no-config-hints"]),
  ]);
}

/** Time for each process. It leaves time to rest and repeat runs that the machine's host starved. */
const LIMIT_MS = 900_000;

/** Test files that run in one process. */
type Group = readonly string[];

const each = (files: readonly string[]): Group[] => files.map((file) => [file]);

/** Runs each group in a process of its own, and this many at the same time. */
async function tests(groups: readonly Group[], concurrency: number, lowPriority = false): Promise<void> {
  const waiting = groups.values();
  const work = async () => {
    for (const files of waiting) await testGroup(files, lowPriority);
  };
  await Promise.all(Array.from({ length: concurrency }, work));
}

async function testGroup(files: Group, lowPriority: boolean): Promise<void> {
  const started = performance.now();
  const results = await runTestFiles(files, { limitMs: LIMIT_MS, lowPriority, prints: values.only !== undefined });
  passed += results.passed;
  failures.push(...results.failures);
  for (const skipped of results.skipped) {
    // With --require, a skipped test is a failure.
    if (required.length > 0) fail(skipped);
    else console.log(`left out: ${skipped}`);
  }
  const name = files.length === 1 ? files[0] : `${files.length} files, ${files[0]} to ${files.at(-1)}`;
  const took = seconds(performance.now() - started);
  console.log(`${results.failures.length === 0 ? "ok  " : "FAIL"} ${name} (${took})`);
}

function componentTests(required: readonly string[]): string[] {
  return (Object.keys(COMPONENTS) as Component[]).flatMap((component) => {
    const files = globSync(`test/needs/${component}/**/*.test.ts`);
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

const required = values.require.split(",").filter((name) => name !== "");
const unknown = required.filter((name) => !(name in COMPONENTS));
if (unknown.length > 0) {
  console.error(
    `scripts/test: unknown component ${unknown.join(", ")}; there are ${Object.keys(COMPONENTS).join(", ")}`,
  );
  process.exit(64);
}

/** Tests that only compute: they run no node in real time and open no socket. */
const COMPUTED = /^test\/(runs\/simulated\/|unit\/(?!.*processes\/))/;
/** Computed tests that take more than two seconds. */
const LONG = /\/(simulated|long)\//;
/** Tests that occupy a port on all addresses. No other test of processes runs beside them. */
const ALONE = /^test\/runs\/alone\//;
/** Tests of whole runs that must keep up with real time. Only low-priority tests and `LONG_SLOTS` run beside them. */
const PACED = /^test\/(runs\/paced|needs\/(machine|chroot|deno|etcd|prometheus|compose\/run))\//;
/** A paced test whose slots are long and mostly idle, so that another one can run beside it. */
const LONG_SLOTS = /\/nomos-nodes\.test\.ts$/;

/** Chromium drops its pending requests when a network address changes, so these can't run beside Docker's tests. */
const BROWSER = /^test\/needs\/browser\//;

/** Tests on Kubernetes that make one run at a time, and neither change the cluster nor measure time. */
const SHARES_CLUSTER = /\/(chaos|helm|load-scenarios|node-kinds|rights|scenarios)\.test\.ts$/;

/** Tests after which the cluster needs minutes to recover. */
const DISRUPTS_CLUSTER = /\/api-server\.test\.ts$/;

/** Splits files into those that match and the others. */
function split(files: readonly string[], pattern: RegExp): [matching: string[], others: string[]] {
  const { yes = [], no = [] } = Object.groupBy(files, (file) => (pattern.test(file) ? "yes" : "no"));
  return [yes, no];
}

const processors = availableParallelism();

/** Divides files into a group for each processor, so that the sources are loaded and optimised only once in each. */
function together(files: readonly string[]): Group[] {
  return Object.values(Object.groupBy(files, (_, index) => index % processors)).map((group) => group ?? []);
}

async function allTests(files: readonly string[], installed: readonly string[]): Promise<void> {
  const [computed, live] = split(files, COMPUTED);
  const [inCluster, onMachine] = split(installed, /^test\/needs\/k8s\//);
  const [pacedComponents, unpacedComponents] = split(onMachine, PACED);
  const [inBrowser, components] = split(unpacedComponents, BROWSER);
  const [paced, unpaced] = split(live, PACED);
  const [alone, processes] = split(unpaced, ALONE);
  const [long, short] = split(computed, LONG);
  const [slowPaced, fastPaced] = split(paced, LONG_SLOTS);
  // A long test that starts last would leave processors idle.
  const computing = tests([...together(long), ...together(short)], processors, true);
  await tests(each(alone), 1);
  // These come first because they leave the most CPU time to the computing tests.
  await Promise.all([tests(each(fastPaced), 1), tests(each(slowPaced), 1)]);
  // At their low priority, they would starve beside the next tests.
  await computing;
  // Most tests of processes spend much of their time waiting.
  await tests(each(processes), 2 * processors + 1);
  await tests(each(inBrowser), processors);
  await tests(each(components), processors + 1);
  await tests(each(pacedComponents), 1);
  if (inCluster.length === 0) return;
  const [sharing, sole] = split(inCluster, SHARES_CLUSTER);
  const [disrupting, gentle] = split(sole, DISRUPTS_CLUSTER);
  await withCluster(async () => {
    await tests(each(sharing), 2);
    await tests(each([...gentle, ...disrupting]), 1);
  }).catch((thrown) => fail(`the test cluster: ${thrown}`));
}

// Every test file is a process that compiles the same sources.
process.env.NODE_COMPILE_CACHE ??= resolve("node_modules/.cache/compile");
if (values.thorough) process.env[THOROUGH] = "1";
const started = performance.now();
const chosen = (files: readonly string[]) => files.filter((file) => file.includes(values.only ?? "")).toSorted();
process.once("exit", killTests);
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.once(signal, () => process.exit(130));
const checking = values.only === undefined ? staticChecks() : Promise.resolve();
if (!values["checks-only"]) {
  const [, files] = split(chosen(globSync("test/**/*.test.ts")), NEEDS_COMPONENT);
  if (values.quick) {
    const [, short] = split(split(files, COMPUTED)[0], LONG);
    await tests(together(short), processors);
  } else {
    await Promise.all([checking, promisify(execFile)(process.execPath, ["build.mjs"])]);
    await allTests(files, chosen(componentTests(required)));
  }
}
await checking;
console.log(`took ${seconds(performance.now() - started)}`);
for (const failure of failures) console.log(`FAIL ${failure}`);
console.log(`${passed} passed, ${failures.length} failed`);
process.exitCode = failures.length === 0 && passed > 0 ? 0 : 1;

/** Decides what `scripts/test` runs without `--all`: of a slow file, only the tests of a feature's main path. */

/** End-to-end tests start whole runs in processes, so all of them count as slow. */
const END_TO_END = /^test\/runs\/(?!simulated\/)/;

/** Other slow files, by folder. Each takes about five CPU seconds or more. */
const SLOW = {
  "runs/simulated": [
    "absurd-events",
    "blobs-at-scale",
    "counted-causes",
    "deciding",
    "faults-foreseen",
    "keep-up",
    "propagation",
    "regressions/regressions",
    "scenarios",
    "slow-networks",
    "steps/hopeless",
  ],
  "unit/cli/processes": ["help"],
  "unit/deployers": ["kubernetes/processes/kubernetes-http2", "processes/local"],
  "unit/docs/processes": ["code", "examples", "tutorial"],
  "unit/host/processes": ["before-exit", "exchanges/gate", "guardian/guardian"],
  "unit/nodes/embedded/processes": ["crash", "process"],
  "unit/nodes/logos/processes": ["builds", "program", "releases"],
  "unit/nodes/real/processes": ["patches"],
  "unit/scripts/processes": ["run-test-files"],
  "unit/search": [
    "compare/suspect",
    "compare/processes/against",
    "explore/processes/findings",
    "explore/processes/pace",
  ],
  "unit/stand-in/processes": ["faults", "network", "releases"],
  "unit/tasks/processes": ["bundle", "circuits", "doctor", "engine", "secrets", "setup"],
  "unit/workloads/faults/processes": ["capture", "local"],
};

/** The tests of main paths, by their file and a part of their title. */
const MAIN_PATHS = {
  "runs/attach/unknown-operations": ["follows foreign nodes"],
  "runs/cli/ci": ["against its baseline", "shards divide a folder"],
  "runs/cli/interrupt": ["Ctrl-C to the process group"],
  "runs/cli/reporters": ["writes plain, JSON, JUnit and GitHub reports"],
  "runs/cli/run": ["passes with exit code 0", "prints text or one JSON document"],
  "runs/cli/suite": ["every output shows skipped tests"],
  "runs/cli/control": ["takes calls"],
  "runs/cli/up-command": ["pays with curl"],
  "runs/cli/up-down": ["leaves a network up"],
  "runs/cli/watch": ["runs again what a change affects"],
  "runs/executable/authoring-kit": ["init writes a scenario", "check reports errors"],
  "runs/executable/built-in-zx": ["zx's helpers work"],
  "runs/executable/bundle": ["bundle packs a scenario"],
  "runs/executable/executable": ["--version and --help", "a node loads less than"],
  "runs/features": ["a folder runs its features"],
  "runs/library/steps": ["steps start and connect processes"],
  "runs/real-nodes/fast-clock": ["share a clock"],
  "runs/real-nodes/doctor": ["meets all assumptions"],
  "runs/real-nodes/real-nodes": ["transfers and inscriptions survive"],
  "runs/recheck": ["gives the same judgement", "match the published schemas"],
  "runs/released/released": ["list, diff and logs read", "why, report and export open"],
  "runs/replay": ["replay repeats"],
  "runs/search": ["explore saves the smallest form"],
  "runs/search-page": ["the record of an earlier version"],
  "runs/selftest/selftest": ["only the case that is named"],
  "runs/services/services": ["services start in order", "a service is cut from one node"],
  "runs/test-peer": ["refuse the whole table"],
  "unit/docs/processes/code": ["in README and docs compiles", "accepts every command line"],
  "unit/search/compare/suspect": ["takes eight runs", "an incompatibility needs two runs"],
  "unit/search/compare/processes/against": ["an error that only the new build logs"],
  "unit/tasks/processes/circuits": ["downloads circuits"],
  "unit/tasks/processes/doctor": ["the local backend works"],
  "unit/tasks/processes/engine": ["runs tasks after their dependencies"],
  "unit/tasks/processes/setup": ["runs tasks before a simulation"],
  "unit/workloads/faults/processes/local": ["no connection crosses a partition"],
};

/** Slow tests of unusual engines and clusters, and of the files of a release. They need `--thorough` or `--only`. */
const THOROUGH_ONLY = {
  "needs/compose": [
    "archive-layouts",
    "engine-elsewhere",
    "filter-netem",
    "image-user",
    "published-host",
    "tools-elsewhere",
    "run/observability-apart",
    "run/ways-to-engine",
  ],
  "needs/k8s": ["many-pods"],
  "needs/release": ["compiled-code", "release"],
};

const fileOf = (name: string) => `test/${name}.test.ts`;

const filesOf = (folders: Readonly<Record<string, readonly string[]>>) =>
  Object.entries(folders).flatMap(([folder, names]) => names.map((name) => fileOf(`${folder}/${name}`)));

export const SLOW_FILES = filesOf(SLOW);
export const THOROUGH_FILES = filesOf(THOROUGH_ONLY);

export const MAIN_PATH_TITLES: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries(MAIN_PATHS).map(([name, titles]) => [fileOf(name), titles]),
);

export function isSlow(file: string): boolean {
  return END_TO_END.test(file) || SLOW_FILES.includes(file);
}

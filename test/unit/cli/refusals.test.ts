import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, describe, it } from "node:test";
import { ask } from "../../support/ask.ts";

/** Files that users might write. Only `ok` and the default plan of `mixed` are valid. */
const FILES: Readonly<Record<string, string>> = {
  "ok.scenario.ts": `import { scenario } from "nomos-run";
const base = scenario("ok").topologyWith((t) => t.networkStar().validators(1)).withRunDuration("60s");
export default base.build();
export const other = base.build();
`,
  "named.scenario.ts": 'export { other } from "./ok.scenario.ts";\n',
  "five.scenario.ts": "export default 5;\n",
  "unbuilt.scenario.ts": 'import { scenario } from "nomos-run";\nexport default scenario("x");\n',
  "syntax.scenario.ts": 'import { scenario } from "nomos-run";\n\nexport default scenario("x"\n',
  "throws.scenario.ts": 'const x: number = 1;\nthrow new TypeError("out of luck");\n',
  "import.scenario.ts": 'import { scenaro } from "nomos-run";\nexport default scenaro;\n',
  "missing.scenario.ts": 'import "./missing.ts";\n',
  "type.scenario.ts": 'import { Scenario } from "nomos-run";\nexport default null as unknown as Scenario;\n',
  "empty.scenario.ts": "",
  "mixed.scenario.ts": `import { scenario } from "nomos-run";
export const bad = scenario("bad").topologyWith((t) => t.validators(1)).withRunDuration("x" as never).build();
export default scenario("good").topologyWith((t) => t.validators(1)).withRunDuration("60s").build();
`,
};

interface Refusal {
  /** Describes the mistake. It completes the test's title, "refuses ...". */
  readonly what: string;
  /** The command line, with spaces between its words. */
  readonly line: string;
  readonly env?: Readonly<Record<string, string>>;
  /** The complete standard error; `DIR` is a placeholder for the working directory. */
  readonly says: string;
  /** Exit code; 64 unless a named file exists but is incomplete. */
  readonly code?: number;
}

const REFUSALS: readonly Refusal[] = [
  // Scenario files that can't be loaded.
  {
    what: "a missing file",
    line: "ok.scenari.ts",
    says: `error NR-HOST-SCENARIO-FILE: there is no file ok.scenari.ts
  Did you mean ok.scenario.ts in DIR?`,
  },
  {
    what: "a folder instead of a scenario file",
    line: "run folder",
    says: `error NR-HOST-SCENARIO-FILE: folder is a folder
  It contains no *.scenario.ts file.`,
  },
  {
    what: "a scenario file without an export",
    line: "empty.scenario.ts",
    says: `error NR-HOST-SCENARIO-EXPORT: empty.scenario.ts has no default export
  It exports nothing. Write: export default scenario("name")...build();`,
  },
  {
    what: "an export that is not a plan",
    line: "five.scenario.ts",
    says: `error NR-HOST-SCENARIO-EXPORT: the default export of five.scenario.ts is a number, not a plan
  A plan is what scenario(...)...build() returns.`,
  },
  {
    what: "a scenario that was exported without calling build()",
    line: "unbuilt.scenario.ts",
    says: `error NR-HOST-SCENARIO-EXPORT: the default export of unbuilt.scenario.ts is a scenario that isn't built, not a plan
  End it with .build().`,
  },
  {
    what: "an invalid plan in a file that also has a valid one",
    line: "mixed.scenario.ts#bad",
    says: `error NR-PLAN-REFUSED: the plan "bad" was refused: 1 problem
  DIR/mixed.scenario.ts:2  NR-CORE-DURATION
    withRunDuration: "x" is not a duration
    Write "90s", "1500ms", "2m", "1h", or a number of milliseconds.`,
  },
  {
    what: "a plan that the file doesn't export",
    line: "ok.scenario.ts#othr",
    says: `error NR-HOST-SCENARIO-EXPORT: ok.scenario.ts has no export named othr
  Did you mean ok.scenario.ts#other?`,
  },
  {
    what: "a file with plans but no default one",
    line: "plan named.scenario.ts",
    says: `error NR-HOST-SCENARIO-EXPORT: named.scenario.ts has no default export
  Choose one of its plans: named.scenario.ts#other.`,
  },
  {
    what: "a truncated scenario file",
    line: "syntax.scenario.ts",
    says: `error NR-HOST-SCENARIO-SYNTAX: Expected ',', got '<eof>'
  at DIR/syntax.scenario.ts:3:1
    3 | export default scenario("x"
      | ^
  Fix the file; an editor with TypeScript support will highlight the error.`,
  },
  {
    what: "a scenario file that throws while loading",
    line: "throws.scenario.ts",
    says: `error NR-HOST-SCENARIO-THREW: the scenario file threw TypeError: out of luck
  at DIR/throws.scenario.ts:2
  The error comes from the file's own code, which runs when it is loaded.`,
  },
  {
    what: "an import of an unknown name",
    line: "import.scenario.ts",
    says: `error NR-HOST-SCENARIO-IMPORT: nomos-run has no export named scenaro
  at DIR/import.scenario.ts:1
  Did you mean scenario? If it is a type, use "import type".`,
  },
  {
    what: "an import of a type as a value",
    line: "type.scenario.ts",
    says: `error NR-HOST-SCENARIO-IMPORT: nomos-run has no export named Scenario
  at DIR/type.scenario.ts:1
  Did you mean scenario? If it is a type, use "import type".`,
  },
  {
    what: "an import of a missing file",
    line: "missing.scenario.ts",
    says: `error NR-HOST-SCENARIO-IMPORT: there is no module "./missing.ts"
  at DIR/missing.scenario.ts:1
  Available in DIR: empty.scenario.ts, five.scenario.ts, import.scenario.ts, mixed.scenario.ts, named.scenario.ts, ok.scenario.ts, syntax.scenario.ts, throws.scenario.ts, type.scenario.ts, unbuilt.scenario.ts.`,
  },
  {
    what: "two scenario files, of which the second is invalid",
    line: "run ok.scenario.ts five.scenario.ts",
    says: `error NR-HOST-SCENARIO-EXPORT: the default export of five.scenario.ts is a number, not a plan
  A plan is what scenario(...)...build() returns.`,
  },
  // Invalid flags and arguments.
  {
    what: "an unknown command",
    line: "plna ok.scenario.ts",
    says: `error NR-CLI-COMMAND: there is no command "plna"
  Did you mean plan? To run a scenario, give its whole file name: plna.scenario.ts.`,
  },
  {
    what: "run without a scenario file",
    line: "run",
    says: `error NR-CLI-ARGUMENT: <...files> is missing
  Usage: nomos-run run <...files>`,
  },
  {
    what: "two scenario files for the plan command",
    line: "plan ok.scenario.ts five.scenario.ts",
    says: `error NR-CLI-ARGUMENT: \`nomos-run plan\` doesn't take "five.scenario.ts"
  Usage: nomos-run plan <file>`,
  },
  {
    what: "an unknown flag",
    line: "ok.scenario.ts --durration 5s",
    says: `error NR-CLI-OPTION: \`nomos-run run\` has no option --durration
  Did you mean --duration? \`nomos-run run --help\` lists all options.`,
  },
  {
    what: "a duration without a unit",
    line: "ok.scenario.ts --duration 90",
    says: `error NR-CLI-VALUE: --duration can't be "90"
  Write a number with its unit: 90s, 1500ms, 2m, 1h.`,
  },
  {
    what: "a negative duration",
    line: "ok.scenario.ts --duration=-5s",
    says: `error NR-CLI-VALUE: --duration can't be "-5s"
  Write a number with its unit: 90s, 1500ms, 2m, 1h.`,
  },
  {
    what: "a flag followed by another flag instead of its value",
    line: "ok.scenario.ts --duration --keep",
    says: `error NR-CLI-OPTION: --duration needs a value
  Write --duration <time>, or --duration=--keep if the value begins with a dash.`,
  },
  {
    what: "a flag without its value",
    line: "ok.scenario.ts --seed",
    says: `error NR-CLI-OPTION: --seed needs a value
  Write --seed <text>.`,
  },
  {
    what: "a flag given twice",
    line: "ok.scenario.ts --seed a --seed b",
    says: `error NR-CLI-OPTION: --seed is given twice
  Give it once.`,
  },
  {
    what: "a value for a flag that takes none",
    line: "ok.scenario.ts --keep=yes",
    says: `error NR-CLI-OPTION: --keep takes no value, but was given "yes"
  Remove the value.`,
  },
  {
    what: "mutually exclusive flags",
    line: "ok.scenario.ts --keep --keep-on-failure",
    says: `error NR-CLI-OPTION: --keep and --keep-on-failure can't be used together
  --keep leaves the nodes up regardless of the verdict.`,
  },
  {
    what: "an unknown reporter",
    line: "ok.scenario.ts --reporter html",
    says: `error NR-CLI-VALUE: --reporter can't be "html"
  Use one of list, tty, plain, json, junit, github, optionally with a file: junit=report.xml.`,
  },
  {
    what: "two reporters on standard output",
    line: "ok.scenario.ts --reporter plain --reporter junit",
    says: `error NR-CLI-OPTION: --reporter plain and --reporter junit both write to standard output
  Write one to a file: --reporter junit=FILE.`,
  },
  {
    what: "GitHub annotations on the same output as JSON",
    line: "ok.scenario.ts --reporter github --reporter json",
    says: `error NR-CLI-OPTION: --reporter github and --reporter json both write to standard output
  Write the document to a file: --reporter json=FILE.`,
  },
  {
    what: "two reporters that write to the same file",
    line: "ok.scenario.ts --reporter junit=out --reporter json=out",
    says: `error NR-CLI-OPTION: two reporters write to DIR/out
  Give each reporter its own file.`,
  },
  {
    what: "a reporter with an empty file name",
    line: "ok.scenario.ts --reporter junit=",
    says: `error NR-CLI-VALUE: --reporter can't be "junit="
  Write --reporter junit=FILE.`,
  },
  {
    what: "the tty reporter redirected to a file",
    line: "ok.scenario.ts --reporter tty=out",
    says: `error NR-CLI-VALUE: --reporter can't be "tty=out"
  The tty reporter needs a terminal; use plain=FILE.`,
  },
  {
    what: "a report that would overwrite an existing file",
    line: "ok.scenario.ts --reporter json=new.ndjson --reporter junit=five.scenario.ts",
    says: `error NR-CLI-VALUE: --reporter junit=five.scenario.ts: the file already exists
  A report replaces only an earlier one of its kind: delete the file, or choose a different name.`,
  },
  {
    what: "--repeat 0",
    line: "ok.scenario.ts --repeat 0",
    says: `error NR-CLI-VALUE: --repeat can't be "0"
  It must be a whole number from 1 to 100000.`,
  },
  {
    what: "a matrix without values",
    line: "ok.scenario.ts --matrix wallets.count",
    says: `error NR-CLI-VALUE: --matrix wallets.count has no equals sign
  Write --matrix path=value; plan --json shows the paths.`,
  },
  {
    what: "a matrix with an empty value",
    line: "ok.scenario.ts --matrix wallets.count=1,,2",
    says: `error NR-CLI-VALUE: --matrix wallets.count=1,,2 has an empty value
  Write --matrix path=value,value.`,
  },
  {
    what: "a matrix with a duplicate value",
    line: "ok.scenario.ts --matrix wallets.count=1,1",
    says: `error NR-CLI-VALUE: --matrix wallets.count=1,1 has the value 1 twice
  To run a plan several times, use --repeat.`,
  },
  {
    what: "a matrix with a duplicate field",
    line: "ok.scenario.ts --matrix wallets.count=1 --matrix wallets.count=2",
    says: `error NR-CLI-OPTION: --matrix wallets.count is given twice
  Give it once with all its values, separated by commas.`,
  },
  {
    what: "a matrix with one invalid combination",
    line: "ok.scenario.ts --matrix wallets.count=0,many",
    says: `error NR-PLAN-REFUSED: the plan "ok" was refused: 1 problem
  --matrix wallets.count=many  NR-PLAN-SET-VALUE
    "wallets.count" can't be "many"
    It must be a number.`,
  },
  {
    what: "an unknown error code",
    line: "explain NR-PLAN-TXRATE",
    says: `error NR-CLI-VALUE: there is no error code, check, rule, event or variable "NR-PLAN-TXRATE"
  Did you mean NR-PLAN-TX-RATE? \`nomos-run explain\` lists names, and \`nomos-run docs\` searches the manual.`,
  },
  {
    what: "a variable that would change the network",
    line: "ok.scenario.ts",
    env: { LOGOS_BLOCKCHAIN_PRUNE_INTERVAL_SECS: "1" },
    says: `error NR-PLAN-REFUSED: the environment was refused: 1 problem
  LOGOS_BLOCKCHAIN_PRUNE_INTERVAL_SECS  NR-PLAN-ENVIRONMENT
    LOGOS_BLOCKCHAIN_PRUNE_INTERVAL_SECS is "1", but has no effect here
    Real nodes get fixed durations; change one with nodeConfigPatch(i, { ... }). Unset the variable.`,
  },
  {
    what: "diff with only one run",
    line: "diff latest",
    says: `error NR-CLI-ARGUMENT: <run> is missing
  Usage: nomos-run diff <run> <run>`,
  },
  {
    what: "a recheck without a run",
    line: "recheck latest",
    says: `error NR-CLI-RUN-UNKNOWN: there is no latest run
  Nothing has run in DIR/.nomos-run yet; use --out to look in a different folder.`,
  },
  {
    what: "a recheck of a folder that is not a run folder",
    line: "recheck ./folder",
    says: `error NR-CLI-RUN-UNKNOWN: ./folder is not the folder of a run
  It has no plan.lock.json and no events.ndjson.`,
  },
  {
    what: "a recheck whose --set has no value",
    line: "recheck latest --set liveness",
    says: `error NR-CLI-VALUE: --set liveness has no equals sign
  Write --set path=value; plan --json shows the paths.`,
  },
  {
    what: "an unknown profile",
    line: "ok.scenario.ts --profile quick",
    says: `error NR-PLAN-REFUSED: the plan "ok" was refused: 1 problem
  --profile  NR-PLAN-PROFILE
    there is no profile "quick"
    Available: default, fast.`,
  },
  {
    what: "an unknown backend",
    line: "ok.scenario.ts --backend lokal",
    says: `error NR-PLAN-REFUSED: the plan "ok" was refused: 1 problem
  --backend  NR-PLAN-UNKNOWN
    there is no backend "lokal"
    Did you mean local? Available: local, compose, k8s, sim.`,
  },
  {
    what: "--set without a value",
    line: "ok.scenario.ts --set wallets.count",
    says: `error NR-CLI-VALUE: --set wallets.count has no equals sign
  Write --set path=value; plan --json shows the paths.`,
  },
  {
    what: "--set with an unknown field",
    line: "ok.scenario.ts --set walets.count=5",
    says: `error NR-PLAN-REFUSED: the plan "ok" was refused: 1 problem
  --set walets.count=5  NR-PLAN-SET-PATH
    "walets.count" is not a field of this plan
    Did you mean wallets.count? plan --json shows all fields.`,
  },
  {
    what: "--set with a word instead of a number",
    line: "ok.scenario.ts --set wallets.count=many",
    says: `error NR-PLAN-REFUSED: the plan "ok" was refused: 1 problem
  --set wallets.count=many  NR-PLAN-SET-VALUE
    "wallets.count" can't be "many"
    It must be a number.`,
  },
  {
    what: "a demo of 0 seconds",
    line: "demo -t 0 local",
    says: `error NR-CLI-VALUE: -t can't be "0"
  It must be a whole number of seconds, at least 1, or have a unit: 90s, 2m.`,
  },
  {
    what: "a demo on an unknown backend",
    line: "demo -t 60 -v 3 -e 2 hots",
    says: `error NR-CLI-VALUE: there is no backend "hots"
  The backends are local, compose, k8s, sim.`,
  },
  {
    what: "a demo with a bundle that doesn't exist",
    line: "demo -t 60 -v 1 -e 1 --bundle missing.tar.gz host",
    says: `error NR-PLAN-REFUSED: the plan "demo" was refused: 1 problem
  --bundle  NR-NODE-MISSING
    the bundle missing.tar.gz doesn't exist or is not a file
    Set NOMOS_BINARIES_TAR to a bundle created by nomos-run task build-bundle, or unset it.`,
  },
  {
    what: "a plan for a program that doesn't exist",
    line: "plan ok.scenario.ts --node-bin ./missing",
    says: `error NR-PLAN-REFUSED: the plan "ok" was refused: 1 problem
  --node-bin  NR-NODE-MISSING
    ./missing doesn't exist
    Set the path to logos-blockchain-node with --node-bin or LOGOS_BLOCKCHAIN_NODE_BIN.`,
  },
  {
    what: "an unknown selftest case",
    line: "selftest equivocate stal",
    says: `error NR-CLI-VALUE: there is no case "stal"
  Did you mean stall? selftest --list shows all cases.`,
  },
  {
    what: "a selftest on an unknown backend",
    line: "selftest --backend simulation",
    says: `error NR-CLI-VALUE: there is no backend "simulation"
  The backends are local, compose, k8s, sim.`,
  },
  {
    what: "a selftest with an unknown profile",
    line: "selftest stall --profile quick",
    says: `error NR-CLI-VALUE: --profile can't be "quick"
  It must be default or fast.`,
  },
  {
    what: "to show the logs of a run that doesn't exist",
    line: "logs latest",
    says: `error NR-CLI-RUN-UNKNOWN: there is no latest run
  Nothing has run in DIR/.nomos-run yet; use --out to look in a different folder.`,
  },
  {
    what: "to clean up a run that has no processes",
    line: "clean no-such-run-at-all",
    env: { DOCKER_HOST: "unix:///no-such-folder/docker.sock" },
    says: "error NR-CLI-RUN-UNKNOWN: no process, container or pod belongs to run no-such-run-at-all",
  },
  // Invalid environment variables.
  {
    what: "a slot time that is not a number",
    line: "ok.scenario.ts",
    env: { CONSENSUS_SLOT_TIME: "fast" },
    says: `error NR-PLAN-REFUSED: the environment was refused: 1 problem
  CONSENSUS_SLOT_TIME  NR-PLAN-ENVIRONMENT
    CONSENSUS_SLOT_TIME is "fast"
    It must be a number of seconds above 0, down to milliseconds, such as 2 or 0.25; unset it for the default.`,
  },
  {
    what: "an active slot coefficient above 1",
    line: "ok.scenario.ts",
    env: { CONSENSUS_ACTIVE_SLOT_COEFF: "1.5" },
    says: `error NR-PLAN-REFUSED: the environment was refused: 1 problem
  CONSENSUS_ACTIVE_SLOT_COEFF  NR-PLAN-ENVIRONMENT
    CONSENSUS_ACTIVE_SLOT_COEFF is "1.5"
    It must be a number above 0 and at most 1; unset it for the default.`,
  },
  {
    what: "conflicting variables together with a second problem",
    line: "ok.scenario.ts",
    env: { NOMOS_RUN_SEED: "1", LOGOS_BLOCKCHAIN_RUN_SEED: "2", CONSENSUS_SECURITY_PARAM: "ten" },
    says: `error NR-PLAN-REFUSED: the environment was refused: 2 problems
  CONSENSUS_SECURITY_PARAM  NR-PLAN-ENVIRONMENT
    CONSENSUS_SECURITY_PARAM is "ten"
    It must be a whole number of at least 1; unset it for the default.
  NOMOS_RUN_SEED  NR-PLAN-ENVIRONMENT
    NOMOS_RUN_SEED is "1", but LOGOS_BLOCKCHAIN_RUN_SEED, which means the same, is "2"
    Unset one of them.`,
  },
  {
    what: "a variable with an unknown backend",
    line: "ok.scenario.ts",
    env: { NOMOS_RUN_DEPLOYER: "docker" },
    says: `error NR-PLAN-REFUSED: the plan "ok" was refused: 1 problem
  NOMOS_RUN_DEPLOYER  NR-PLAN-UNKNOWN
    there is no backend "docker"
    Available: local, compose, k8s, sim.`,
  },
  {
    what: "a fractional number of nodes in the demo",
    line: "demo",
    env: { NOMOS_DEMO_VALIDATORS: "1.5" },
    says: `error NR-PLAN-REFUSED: the environment was refused: 1 problem
  NOMOS_DEMO_VALIDATORS  NR-PLAN-ENVIRONMENT
    NOMOS_DEMO_VALIDATORS is "1.5"
    It must be a whole number of at least 0; unset it for the default.`,
  },
  // Invalid uses of up, attach, task and doctor.
  {
    what: "up with the simulated backend",
    line: "up ok.scenario.ts --backend sim",
    says: `error NR-CLI-OPTION: the simulated nodes of ok can't stay up
  They exist only within a run. Use --backend local.`,
  },
  {
    what: "up with --duration, which it doesn't accept",
    line: "up ok.scenario.ts --duration 60s",
    says: `error NR-CLI-OPTION: \`nomos-run up\` has no option --duration
  \`nomos-run up --help\` lists all options.`,
  },
  {
    what: "attach without --run or --node",
    line: "attach ok.scenario.ts",
    says: `error NR-CLI-OPTION: attach needs either --run or --node
  Give --run RUN for a network left up on this machine, or --node NAME=http://HOST:PORT for each node.`,
  },
  {
    what: "an invalid node address for attach",
    line: "attach ok.scenario.ts --node validator-0=nowhere",
    says: `error NR-CLI-VALUE: the address of validator-0 is not a URL
  Write --node validator-0=http://HOST:PORT.`,
  },
  {
    what: "an address of a node that the plan doesn't have",
    line: "attach ok.scenario.ts --node validator-1=http://127.0.0.1:1",
    says: `error NR-ATTACH-NETWORK: the plan has no node named validator-1
  Did you mean validator-0? Its nodes are validator-0.`,
  },
  {
    what: "attach with both --run and --keys",
    line: "attach ok.scenario.ts --run latest --keys keys.json",
    says: `error NR-CLI-OPTION: --keys and --run can't be used together
  The run that deployed the network determines this setting. Omit the flag.`,
  },
  {
    what: "a flag for running a task without the task's name",
    line: "task --force",
    says: `error NR-CLI-ARGUMENT: --force needs the name of a task
  nomos-run task lists all tasks.`,
  },
  {
    what: "an unknown task",
    line: "task setup-circuit",
    says: `error NR-TASK-UNKNOWN: there is no task setup-circuit
  Did you mean setup-circuits? nomos-run task --list shows all tasks.`,
  },
  {
    what: "a task that no file exports",
    line: "task limits",
    says: `error NR-TASK-UNKNOWN: there is no task limits
  A custom task must be exported, from nomos.tasks.ts or from the scenario file. nomos-run task --list shows all tasks.`,
  },
  {
    what: "a task's option without its value",
    line: "task doctor backend",
    says: `error NR-CLI-ARGUMENT: "backend" is not an option of a task
  Write name=value, such as version=v0.3.1.`,
  },
  {
    what: "an unknown option of a task",
    line: "task doctor backedn=local",
    says: `error NR-TASK-OPTION: task doctor has no option backedn
  Did you mean backend? Options: backend.`,
  },
  {
    what: "an unknown option of a task, written as a flag",
    line: "task doctor --backedn=local",
    says: `error NR-CLI-OPTION: \`nomos-run task\` has no option --backedn
  Did you mean --backend? \`nomos-run task --help\` lists all options.`,
  },
  {
    what: "a task option given both as name=value and as a flag",
    line: "task doctor backend=local --backend=local",
    says: `error NR-CLI-ARGUMENT: backend is given twice
  Give it once.`,
  },
  {
    what: "a flag's value without an equals sign",
    line: "task doctor --backend local",
    says: `error NR-CLI-ARGUMENT: "local" is not an option of a task
  Write a flag's value as --name=value.`,
  },
  {
    what: "an unknown flag of the task command",
    line: "task --lst",
    says: `error NR-CLI-OPTION: \`nomos-run task\` has no option --lst
  Did you mean --list? \`nomos-run task --help\` lists all options.`,
  },
  {
    what: "a value that a task can't use",
    line: "task setup-circuits sha256=abc",
    says: `error NR-TASK-OPTION: task setup-circuits can't use sha256 "abc": it is not 64 hexadecimal digits
  at sha256=abc
  sha256 is: expected SHA-256 of the release archive.`,
  },
  {
    what: "a variable with a value that a task can't use",
    line: "task setup-circuits",
    env: { LOGOS_BLOCKCHAIN_CIRCUITS_PLATFORM: "dos" },
    says: `error NR-TASK-OPTION: task setup-circuits can't use platform "dos": it must be one of linux-x86_64, linux-aarch64, macos-x86_64, macos-aarch64
  at LOGOS_BLOCKCHAIN_CIRCUITS_PLATFORM
  platform is: platform to download the circuits for.`,
  },
  {
    what: "a missing tasks file",
    line: "task doctor --file none.ts",
    says: `error NR-HOST-SCENARIO-FILE: there is no file none.ts
  --file names a scenario file, or a file that exports tasks.`,
  },
  {
    what: "an unknown backend for doctor",
    line: "doctor aws",
    says: `error NR-CLI-ARGUMENT: there is no backend "aws"
  The backends are local, compose, k8s.`,
  },
  {
    what: "a missing keys file",
    line: "attach ok.scenario.ts --node validator-0=http://127.0.0.1:1 --keys nothing.json",
    says: `error NR-ATTACH-KEYS: the keys in DIR/nothing.json can't be used: the file can't be read (ENOENT)
  Write [{ "secret": "64 hex digits", "note": "64 hex digits", "value": "100" }].`,
  },
];

describe("invalid input is refused before anything starts", () => {
  let folder = "";
  before(() => {
    folder = realpathSync(mkdtempSync(join(tmpdir(), "nomos-run-refusals-")));
    mkdirSync(join(folder, "folder"));
    mkdirSync(join(folder, "home"));
    for (const [name, text] of Object.entries(FILES)) writeFileSync(join(folder, name), text);
  });
  after(() => rmSync(folder, { recursive: true }));

  for (const { what, line, env, says, code: status = 64 } of REFUSALS) {
    it(`nomos-run refuses ${what}`, async () => {
      const { code, stdout, stderr } = await ask(line.split(" "), {
        cwd: folder,
        env: { ...env, HOME: join(folder, "home") },
      });
      // Other runs on this machine and the missing Docker Engine don't matter here.
      const said = stderr
        .replace(/^warning: can't list containers: .*\n/, "")
        .replaceAll(folder, "DIR")
        .trimEnd();
      const known = line.startsWith("clean ") ? said.split("\n")[0] : said;
      assert.equal(known, says);
      assert.equal(code, status);
      assert.equal(stdout, "");
      assert.deepEqual(readdirSync(folder).toSorted(), [...Object.keys(FILES), "folder", "home"].toSorted());
      for (const [name, text] of Object.entries(FILES)) assert.equal(readFileSync(join(folder, name), "utf8"), text);
    });
  }
});

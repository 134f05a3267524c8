import type { OddInput } from "./odd-input.ts";

/** Command lines and variables that are refused, with their messages. */
export const LINE_ROWS: readonly OddInput[] = [
  {
    what: "a bare -- without a scenario file",
    line: "--",
    says: `error NR-CLI-ARGUMENT: <...files> is missing
  Usage: nomos-run run <...files>`,
  },
  {
    what: "an unknown short flag",
    line: "-x ok.scenario.ts",
    says: `error NR-CLI-OPTION: \`nomos-run run\` has no option -x
  \`nomos-run run --help\` lists all options.`,
  },
  {
    what: "--repeat without a number",
    line: "ok.scenario.ts --repeat",
    says: `error NR-CLI-OPTION: --repeat needs a value
  Write --repeat <n>.`,
  },
  {
    what: "--repeat in scientific notation",
    line: "ok.scenario.ts --repeat 1e3",
    says: `error NR-CLI-VALUE: --repeat can't be "1e3"
  It must be a whole number from 1 to 100000.`,
  },
  {
    what: "a negative --repeat",
    line: "ok.scenario.ts --repeat=-1",
    says: `error NR-CLI-VALUE: --repeat can't be "-1"
  It must be a whole number from 1 to 100000.`,
  },
  {
    what: "--profile given twice",
    line: "ok.scenario.ts --profile fast --profile default",
    says: `error NR-CLI-OPTION: --profile is given twice
  Give it once.`,
  },
  {
    what: "a duration of 0 s",
    line: "ok.scenario.ts --duration 0s",
    says: `error NR-PLAN-REFUSED: the plan "odd" was refused: 1 problem
  --duration  NR-PLAN-RUN-SHORT
    a run of 0ms has 0 slots of 2s
    Use at least 4s.`,
  },
  {
    what: "a duration that overflows a number",
    line: "ok.scenario.ts --duration 1e9999s",
    says: `error NR-CLI-VALUE: --duration can't be "1e9999s"
  Write a number with its unit: 90s, 1500ms, 2m, 1h.`,
  },
  {
    what: "an infinite duration",
    line: "ok.scenario.ts --duration Infinity",
    says: `error NR-CLI-VALUE: --duration can't be "Infinity"
  Write a number with its unit: 90s, 1500ms, 2m, 1h.`,
  },
  {
    what: "--set without a path",
    line: "ok.scenario.ts --set =5",
    says: `error NR-CLI-VALUE: --set =5 has no path
  Write --set path=value; plan --json shows the paths.`,
  },
  {
    what: "--set on __proto__",
    line: "ok.scenario.ts --set __proto__.x=1",
    says: `error NR-PLAN-REFUSED: the plan "odd" was refused: 1 problem
  --set __proto__.x=1  NR-PLAN-SET-PATH
    "__proto__.x" is not a field of this plan
    plan --json shows all fields.`,
  },
  {
    what: "--set on an object's constructor",
    line: "ok.scenario.ts --set constructor=1",
    says: `error NR-PLAN-REFUSED: the plan "odd" was refused: 1 problem
  --set constructor=1  NR-PLAN-SET-PATH
    "constructor" is not a field of this plan
    plan --json shows all fields.`,
  },
  {
    what: "--set with the value NaN",
    line: "ok.scenario.ts --set durationMs=NaN",
    says: `error NR-PLAN-REFUSED: the plan "odd" was refused: 1 problem
  --set durationMs=NaN  NR-PLAN-SET-VALUE
    "durationMs" can't be "NaN"
    It must be a duration such as "90s", or a number of milliseconds.`,
  },
  {
    what: "--set with an empty value",
    line: "ok.scenario.ts --set durationMs=",
    says: `error NR-PLAN-REFUSED: the plan "odd" was refused: 1 problem
  --set durationMs=  NR-PLAN-SET-VALUE
    "durationMs" can't be ""
    It must be a duration such as "90s", or a number of milliseconds.`,
  },
  {
    what: "a --set value that overflows a number",
    line: "ok.scenario.ts --set topology.nodes.0.stake=1e400",
    says: `error NR-PLAN-REFUSED: the plan "odd" was refused: 1 problem
  --set topology.nodes.0.stake=1e400  NR-PLAN-SET-VALUE
    "topology.nodes.0.stake" can't be "1e400"
    It must be a number.`,
  },
  {
    what: "a matrix without a path",
    line: "ok.scenario.ts --matrix =1",
    says: `error NR-CLI-VALUE: --matrix =1 has no path
  Write --matrix path=value; plan --json shows the paths.`,
  },
  {
    what: "--reporter without a name",
    line: "ok.scenario.ts --reporter",
    says: `error NR-CLI-OPTION: --reporter needs a value
  Write --reporter <name[=file]>.`,
  },
  {
    what: "a report below a file",
    line: "ok.scenario.ts --reporter junit=ok.scenario.ts/no/report.xml",
    says: `error NR-CLI-VALUE: --reporter junit=ok.scenario.ts/no/report.xml: DIR/ok.scenario.ts is a file
  Choose a path in a folder.`,
  },
  {
    what: "a node kind named __proto__",
    line: "ok.scenario.ts --node-kind __proto__",
    says: `error NR-PLAN-REFUSED: the plan "odd" was refused: 1 problem
  --node-kind  NR-PLAN-UNKNOWN
    there is no node kind "__proto__"
    Available: embedded, logos, nomos.`,
  },
  {
    what: "a backend named constructor",
    line: "ok.scenario.ts --backend constructor",
    says: `error NR-PLAN-REFUSED: the plan "odd" was refused: 1 problem
  --backend  NR-PLAN-UNKNOWN
    there is no backend "constructor"
    Available: local, compose, k8s, sim.`,
  },
  {
    what: "a plan named __proto__",
    line: "ok.scenario.ts#__proto__",
    says: `error NR-HOST-SCENARIO-EXPORT: ok.scenario.ts has no export named __proto__
  It exports only its default plan.`,
  },
  {
    what: "a plan with an empty name",
    line: "ok.scenario.ts#",
    says: `error NR-HOST-SCENARIO-EXPORT: ok.scenario.ts# has no plan name after the #
  Write ok.scenario.ts#NAME, or ok.scenario.ts for the default plan.`,
  },
  {
    what: "a folder without scenarios",
    line: "plan locked",
    says: `error NR-HOST-SCENARIO-FILE: locked is a folder
  It contains no *.scenario.ts file.`,
  },
  {
    what: "a file in a folder without scenarios",
    line: "plan locked/x.scenario.ts",
    says: `error NR-HOST-SCENARIO-FILE: there is no file locked/x.scenario.ts
  There is no *.scenario.ts file in DIR/locked.`,
  },
  {
    what: "diff of three runs",
    line: "diff latest latest latest",
    says: `error NR-CLI-ARGUMENT: \`nomos-run diff\` doesn't take "latest"
  Usage: nomos-run diff <run> <run>`,
  },
  {
    what: "an argument to the list command",
    line: "list extra",
    says: `error NR-CLI-ARGUMENT: \`nomos-run list\` doesn't take "extra"
  Usage: nomos-run list`,
  },
  {
    what: "an error code named __proto__",
    line: "explain __proto__",
    says: `error NR-CLI-VALUE: there is no error code, check, rule, event or variable "__proto__"
  \`nomos-run explain\` lists names, and \`nomos-run docs\` searches the manual.`,
  },
  {
    what: "explain with two codes",
    line: "explain NR-PLAN-COUNT NR-PLAN-COUNT",
    says: `error NR-CLI-ARGUMENT: \`nomos-run explain\` doesn't take "NR-PLAN-COUNT"
  Usage: nomos-run explain [name]`,
  },
  {
    what: "an argument to the env command",
    line: "env extra",
    says: `error NR-CLI-ARGUMENT: \`nomos-run env\` doesn't take "extra"
  \`nomos-run explain NAME\` describes one variable.`,
  },
  {
    what: "a variable as an argument to the env command",
    line: "env NOMOS_RUN_OUT=runs",
    says: `error NR-CLI-ARGUMENT: \`nomos-run env\` doesn't take "NOMOS_RUN_OUT=runs"
  \`nomos-run explain NOMOS_RUN_OUT\` describes one variable.`,
  },
  {
    what: "recheck without a run",
    line: "recheck",
    says: `error NR-CLI-ARGUMENT: <run> is missing
  Usage: nomos-run recheck <run>`,
  },
  {
    what: "recheck of a folder that is not a run folder",
    line: "recheck ../..",
    says: `error NR-CLI-RUN-UNKNOWN: ../.. is not the folder of a run
  It has no plan.lock.json and no events.ndjson.`,
  },
  {
    what: "recheck whose --set has no value",
    line: "recheck latest --set expectations.liveness.power",
    says: `error NR-CLI-VALUE: --set expectations.liveness.power has no equals sign
  Write --set path=value; plan --json shows the paths.`,
  },
  {
    what: "two node names for the logs command",
    line: "logs latest validator-0 extra",
    says: `error NR-CLI-ARGUMENT: \`nomos-run logs\` doesn't take "extra"
  Usage: nomos-run logs <run> [node]`,
  },
  {
    what: "a device instead of a scenario file",
    line: "/dev/null",
    says: `error NR-HOST-SCENARIO-FILE: /dev/null is a pipe or a device, but a scenario must be a file
  Save the scenario to a file first, because imports and stack traces need a path.`,
  },
  {
    what: "a file that is neither TypeScript nor JavaScript",
    line: "/etc/ld.so.conf",
    says: `error NR-HOST-SCENARIO-FILE: /etc/ld.so.conf doesn't have a TypeScript or JavaScript extension
  Name a scenario NAME.scenario.ts, or a feature NAME.feature.`,
  },
  {
    what: "--out that names a file",
    line: "list --out ok.scenario.ts",
    says: `error NR-CLI-VALUE: DIR/ok.scenario.ts/runs is not a folder
  --out must name the folder that stores runs, such as .nomos-run.`,
  },
  {
    what: "replay of a folder that is not a run folder",
    line: "replay ./home",
    says: `error NR-CLI-RUN-UNKNOWN: ./home is not the folder of a run
  It has no plan.lock.json and no events.ndjson.`,
  },
  {
    what: "a command named constructor",
    line: "constructor",
    says: `error NR-CLI-COMMAND: there is no command "constructor"
  To run a scenario, give its whole file name: constructor.scenario.ts.`,
  },
  {
    what: "a command named __proto__",
    line: "__proto__",
    says: `error NR-CLI-COMMAND: there is no command "__proto__"
  To run a scenario, give its whole file name: __proto__.scenario.ts.`,
  },
  {
    what: "a negative slot time",
    line: "ok.scenario.ts",
    env: { CONSENSUS_SLOT_TIME: "-1" },
    says: `error NR-PLAN-REFUSED: the environment was refused: 1 problem
  CONSENSUS_SLOT_TIME  NR-PLAN-ENVIRONMENT
    CONSENSUS_SLOT_TIME is "-1"
    It must be a number of seconds above 0, down to milliseconds, such as 2 or 0.25; unset it for the default.`,
  },
  {
    what: "a slot time in hexadecimal",
    line: "ok.scenario.ts",
    env: { CONSENSUS_SLOT_TIME: "0x10" },
    says: `error NR-PLAN-REFUSED: the environment was refused: 1 problem
  CONSENSUS_SLOT_TIME  NR-PLAN-ENVIRONMENT
    CONSENSUS_SLOT_TIME is "0x10"
    It must be a number of seconds above 0, down to milliseconds, such as 2 or 0.25; unset it for the default.`,
  },
  {
    what: "a slot time in scientific notation",
    line: "ok.scenario.ts",
    env: { CONSENSUS_SLOT_TIME: "2e0" },
    says: `error NR-PLAN-REFUSED: the environment was refused: 1 problem
  CONSENSUS_SLOT_TIME  NR-PLAN-ENVIRONMENT
    CONSENSUS_SLOT_TIME is "2e0"
    It must be a number of seconds above 0, down to milliseconds, such as 2 or 0.25; unset it for the default.`,
  },
  {
    what: "a fractional security parameter",
    line: "ok.scenario.ts",
    env: { CONSENSUS_SECURITY_PARAM: "1.5" },
    says: `error NR-PLAN-REFUSED: the environment was refused: 1 problem
  CONSENSUS_SECURITY_PARAM  NR-PLAN-ENVIRONMENT
    CONSENSUS_SECURITY_PARAM is "1.5"
    It must be a whole number of at least 1; unset it for the default.`,
  },
  {
    what: "a variable with an unknown profile",
    line: "ok.scenario.ts",
    env: { NOMOS_RUN_PROFILE: "quick" },
    says: `error NR-PLAN-REFUSED: the environment was refused: 1 problem
  NOMOS_RUN_PROFILE  NR-PLAN-ENVIRONMENT
    NOMOS_RUN_PROFILE is "quick"
    It must be default or fast; unset it for the default.`,
  },
  {
    what: "a variable with an invalid URL",
    line: "ok.scenario.ts",
    env: { NOMOS_METRICS_QUERY_URL: "prometheus" },
    says: `error NR-PLAN-REFUSED: the environment was refused: 1 problem
  NOMOS_METRICS_QUERY_URL  NR-PLAN-ENVIRONMENT
    NOMOS_METRICS_QUERY_URL is "prometheus"
    It must be an http or https URL; unset it for the default.`,
  },
  {
    what: "three invalid variables",
    line: "ok.scenario.ts",
    env: { CONSENSUS_SLOT_TIME: "NaN", CONSENSUS_ACTIVE_SLOT_COEFF: "∞", CONSENSUS_SECURITY_PARAM: "__proto__" },
    says: `error NR-PLAN-REFUSED: the environment was refused: 3 problems
  CONSENSUS_SLOT_TIME  NR-PLAN-ENVIRONMENT
    CONSENSUS_SLOT_TIME is "NaN"
    It must be a number of seconds above 0, down to milliseconds, such as 2 or 0.25; unset it for the default.
  CONSENSUS_ACTIVE_SLOT_COEFF  NR-PLAN-ENVIRONMENT
    CONSENSUS_ACTIVE_SLOT_COEFF is "∞"
    It must be a number above 0 and at most 1; unset it for the default.
  CONSENSUS_SECURITY_PARAM  NR-PLAN-ENVIRONMENT
    CONSENSUS_SECURITY_PARAM is "__proto__"
    It must be a whole number of at least 1; unset it for the default.`,
  },
];

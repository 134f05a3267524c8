import type { ListedCommand } from "./command.ts";

/** The commands by their usage, in the order that help lists them. To start fast, only the one that runs is loaded. */
const BY_USAGE: Readonly<Record<string, Pick<ListedCommand, "summary" | "load" | "formerName">>> = {
  "run [...files]": {
    summary: "Run scenarios and judge the results (the word `run` is optional)",
    load: async () => (await import("./commands/run.ts")).runCommand,
  },
  "plan <file>": {
    summary: "Show what a run would do, without starting anything",
    load: async () => (await import("./commands/plan.ts")).planCommand,
  },
  "demo [backend]": {
    summary: "Run a network under traffic, without a scenario file",
    load: async () => (await import("./commands/demo.ts")).demoCommand,
  },
  "up <file>": {
    summary: "Start a network and leave it up, or run a test command on it",
    load: async () => (await import("./commands/up.ts")).upCommand,
  },
  "ctl <call> [...arguments]": {
    summary: "Stop or start a node of a network that is up, cut links, pay, wait or skip time",
    load: async () => (await import("./commands/ctl.ts")).ctlCommand,
  },
  "down <run>": {
    summary: "Take down a network that was left up",
    load: async () => (await import("./commands/down.ts")).downCommand,
  },
  "attach <file>": {
    summary: "Run a scenario against nodes that are already up",
    load: async () => (await import("./commands/attach.ts")).attachCommand,
  },
  "follow <run>": {
    summary: "Reconnect to an --in-cluster run or search, and download its files",
    load: async () => (await import("./commands/follow.ts")).followCommand,
  },
  ps: {
    summary: "List the runs that have processes, containers or pods",
    load: async () => (await import("./commands/ps.ts")).psCommand,
  },
  "clean [run]": {
    summary: "Remove the processes, containers and pods that finished runs left behind",
    load: async () => (await import("./commands/clean.ts")).cleanCommand,
  },
  "logs <run> [node]": {
    summary: "Show the logs of a run's nodes",
    load: async () => (await import("./commands/logs.ts")).logsCommand,
  },
  list: {
    summary: "List the recorded runs with their verdicts, newest first",
    load: async () => (await import("./commands/list.ts")).listCommand,
  },
  "why <run> [...id]": {
    summary: "Explain a verdict, or show the history of a transaction, blob, block, node or fault",
    load: async () => (await import("./commands/why.ts")).whyCommand,
  },
  "report <run> [other]": {
    summary: "Create the HTML report of a recorded run, or compare two runs side by side",
    load: async () => (await import("./commands/report.ts")).reportCommand,
  },
  "export <run> [table]": {
    summary: "Export a run's tables as CSV or JSON, or a network as files for Helm, kubectl or Compose",
    load: async () => (await import("./commands/export.ts")).exportCommand,
  },
  "recheck <run>": {
    summary: "Judge a recorded run again, offline, optionally with different limits",
    load: async () => (await import("./commands/recheck.ts")).recheckCommand,
  },
  "replay <run>": {
    summary: "Repeat a recorded run with the same seed, traffic and faults",
    load: async () => (await import("./commands/replay.ts")).replayCommand,
  },
  "explore [file]": {
    summary: "Search for bugs with random scenarios, or with variants of yours",
    load: async () => (await import("./commands/explore.ts")).exploreCommand,
  },
  "shrink <run>": {
    summary: "Reduce a failed run to the smallest scenario that still fails",
    load: async () => (await import("./commands/shrink.ts")).shrinkCommand,
  },
  "bisect <file>": {
    summary: "Judge a commit for `git bisect run`",
    load: async () => (await import("./commands/bisect.ts")).bisectCommand,
  },
  "diff <run> <run>": {
    summary: "Compare the metrics of two runs, or of two folders of runs",
    load: async () => (await import("./commands/diff.ts")).diffCommand,
  },
  "summary [...folders]": {
    summary: "Join the runs of several shards into one summary and one exit code",
    load: async () => (await import("./commands/summary.ts")).summaryCommand,
  },
  prune: {
    summary: "Delete old run folders",
    load: async () => (await import("./commands/prune.ts")).pruneCommand,
  },
  "doctor [backend]": {
    summary: "Check what each backend needs on this machine, and how to fix what is missing",
    load: async () => (await import("./commands/doctor.ts")).doctorCommand,
  },
  "task [name] [...options]": {
    summary: "Run a built-in or custom task, such as fetching circuits or building a bundle",
    load: async () => (await import("./commands/task.ts")).taskCommand,
  },
  "init [folder]": {
    summary: "Create a folder with a first scenario and type declarations for editors",
    load: async () => (await import("./commands/init.ts")).initCommand,
  },
  "types [folder]": {
    summary: "Refresh the type declarations that init wrote",
    load: async () => (await import("./commands/types.ts")).typesCommand,
  },
  "check <file>": {
    summary: "Check a scenario file's types; needs a TypeScript compiler",
    load: async () => (await import("./commands/check.ts")).checkCommand,
  },
  "selftest [...cases]": {
    summary: "Show that the checks catch misbehaving nodes and pass healthy networks",
    load: async () => (await import("./commands/selftest.ts")).selftestCommand,
  },
  "bundle <file>": {
    summary: "Pack a scenario and everything it imports into one file",
    load: async () => (await import("./commands/bundle.ts")).bundleCommand,
  },
  env: {
    summary: "Show the variables that configure nomos-run, with their values and sources",
    load: async () => (await import("./commands/env.ts")).envCommand,
  },
  "docs [words...]": {
    summary: "Print, search or copy the manual and its examples",
    load: async () => (await import("./commands/docs.ts")).docsCommand,
  },
  "explain [name]": {
    summary: "Explain an error code, a check, a violation, an event or a variable",
    load: async () => (await import("./commands/explain.ts")).explainCommand,
  },
  "completion <shell>": {
    summary: "Print a completion script: bash, zsh or fish",
    load: async () => (await import("./commands/completion.ts")).completionCommand,
  },
  about: {
    summary: "Show the version of this build",
    load: async () => (await import("./commands/about.ts")).aboutCommand,
  },
  "verify-build [file]": {
    formerName: "upgrade",
    summary: "Check the checksum of another nomos-run, and compare it with this one",
    load: async () => (await import("./commands/verify-build.ts")).verifyBuildCommand,
  },
  node: {
    summary: "Start a single embedded node from a configuration file",
    load: async () => (await import("./commands/node.ts")).nodeCommand,
  },
};

export const COMMANDS: readonly ListedCommand[] = Object.entries(BY_USAGE).map(([usage, command]) => {
  const [name = "", ...parameters] = usage.split(" ");
  return { name, parameters: parameters.join(" "), ...command };
});

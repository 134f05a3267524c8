import { cac } from "cac";
import { didYouMean } from "../plan/nearest.ts";
import { wrapped } from "../plan/shown.ts";
import { COMMON_OPTIONS, type Command, type ListedCommand, type OptionSpec } from "./command.ts";
import type { Output } from "./output.ts";
import { readFlag } from "./read-arguments.ts";

const ABOUT = "A task runner that tests networks of Nomos (Logos blockchain) nodes under traffic and faults.";

/** The commands that most people need, in the order in which they need them. */
const FIRST_COMMANDS = ["init", "demo", "doctor", "run", "plan", "task", "up", "why", "explore", "docs"];

type Groups = readonly (readonly [title: string, names: readonly string[]])[];

/** The other commands, grouped by purpose. The last group also gets every command that no group lists. */
const GROUPS: Groups = [
  ["Write scenarios", ["check", "types", "bundle"]],
  ["Understand a run", ["report", "logs", "list", "explain", "export"]],
  ["Compare runs", ["recheck", "diff", "summary"]],
  ["Narrow a failure", ["replay", "shrink", "bisect"]],
  ["Keep a network up", ["ctl", "attach", "follow", "down", "ps", "clean", "prune"]],
  ["This program", []],
];

/** Flags, grouped by topic. A flag in no group is specific to its command, and is listed first. */
const FLAG_GROUPS: Groups = [
  ["Selection", ["grep", "grep-invert", "tag", "list", "phrases"]],
  ["Project", ["preset", "config", "no-config"]],
  [
    "Scenario",
    ["seed", "duration", "profile", "set", "snapshot", "strict", "fail-on-known-bugs", "retire-bug", "tolerate-bug"],
  ],
  [
    "Nodes",
    [
      "backend",
      "clock",
      "in-cluster",
      "node-kind",
      "node-bin",
      "node-image",
      "node-release",
      "node-source",
      "node-template",
      "node-files",
      "node-env",
    ],
  ],
  [
    "Many runs",
    [
      "repeat",
      "until-failure",
      "max-failures",
      "retries",
      "matrix",
      "jobs",
      "last-failed",
      "shard",
      "times",
      "baseline",
      "tolerance",
    ],
  ],
  ["Output", ["out", "to", "json", "reporter", "quiet", "verbose", "no-report", "ui", "metrics-port"]],
  ["While writing", ["watch", "pause-on-failure"]],
  ["Afterwards", ["keep", "keep-on-failure"]],
  ["Help", ["help", "debug"]],
];

/** Examples for new users; each command's own help has more. */
const FIRST_EXAMPLES: Command["examples"] = [
  ["demo", "start two nodes, send traffic, and check the result"],
  ["first.scenario.ts", "run a scenario; exits with 0 if it passes"],
  ["first.scenario.ts --backend sim", "simulate the scenario in virtual time, within seconds"],
  ["why latest", "explain the verdict of the last run"],
  ["run --help", "show a command's flags and examples"],
];

/** The width of the help in a pipe, and its maximum width on a terminal. */
const MOST_COLUMNS = 100;

interface Section {
  readonly title?: string;
  readonly body: string;
}
type Row = readonly [term: string, meaning: string];

/** Prints the program's help on standard output. It fits one screen, so it only names the rarer commands. */
export function printHelp(commands: readonly ListedCommand[], output: Output): void {
  const columns = columnsOf(output);
  const first = FIRST_COMMANDS.flatMap((name) => commands.filter((command) => command.name === name));
  const named = [...FIRST_COMMANDS, ...GROUPS.flatMap(([, names]) => names)];
  const rest = commands.map(({ name }) => name).filter((name) => !named.includes(name));
  const usual = first.map((command): Row => [usageOf(command), command.summary]);
  const more = GROUPS.map(([title, names]): Row => [title, (names.length > 0 ? names : rest).join(", ")]);
  const options = [...COMMON_OPTIONS, { flags: "--version", summary: "Show the version" }];
  const program = cac("nomos-run").usage("<scenario.ts> [options], or a command:");
  program.help(
    withSections([
      { body: wrapped(ABOUT, columns).join("\n") },
      { title: "Commands", body: table(usual, columns) },
      { title: "More commands", body: table(more, columns) },
      ...flagSections(options, [], columns),
      exampleSection(FIRST_EXAMPLES, columns),
    ]),
  );
  program.outputHelp();
}

/** Prints the help of one command on standard output. */
export function printCommandHelp(command: Command, output: Output): void {
  const columns = columnsOf(output);
  const { summary, options, examples } = command;
  const about = { body: wrapped(`${summary}.`, columns).join("\n") };
  const flags = flagSections([...options, ...COMMON_OPTIONS], FLAG_GROUPS, columns);
  const program = cac("nomos-run");
  program.help(withSections([about, ...flags, exampleSection(examples, columns)]));
  program.command(usageOf(command), summary).outputHelp();
}

/** Keeps cac's usage line, and replaces its tables, which don't wrap. */
function withSections(own: readonly Section[]): (made: Section[]) => Section[] {
  return (made) => [...made.filter(({ title }) => title === "Usage"), ...own];
}

function flagSections(options: readonly OptionSpec[], headings: Groups, columns: number): Section[] {
  const flags = options.map(readFlag);
  const groups = headings.map(([title, names]) => ({
    title,
    members: names.flatMap((name) => flags.filter(({ long, isOwn }) => long === name && !isOwn)),
  }));
  const own = flags.filter((flag) => !groups.some(({ members }) => members.includes(flag)));
  const width = Math.max(...flags.map((flag) => flag.flags.length));
  return [{ title: "Options", members: own }, ...groups]
    .filter(({ members }) => members.length > 0)
    .map(({ title, members }) => {
      const rows = members.map((flag): Row => [flag.flags.padEnd(width), flag.summary]);
      return { title, body: table(rows, columns) };
    });
}

function exampleSection(examples: Command["examples"], columns: number): Section {
  const rows = examples.map(([line, what]): Row => [`nomos-run ${line}`, what]);
  return { title: "Examples", body: table(rows, columns) };
}

/**
 * Formats terms and their descriptions as two columns with word wrapping. If the second column would be too narrow,
 * each description goes below its term.
 */
function table(rows: readonly Row[], columns: number): string {
  const width = Math.max(0, ...rows.map(([term]) => term.length));
  const isStacked = columns - width - 4 < Math.min(45, columns / 2);
  const indent = " ".repeat(isStacked ? 6 : width + 4);
  const lines = rows.flatMap(([term, meaning]) => {
    const [first = "", ...more] = wrapped(meaning, columns - indent.length).map((line) => indent + line);
    return isStacked ? [`  ${term.trimEnd()}`, first, ...more] : [`  ${term}${first.slice(term.length + 2)}`, ...more];
  });
  return lines.join("\n");
}

function usageOf({ name, parameters }: Pick<Command, "name" | "parameters">): string {
  return `${name} ${parameters}`.trimEnd();
}

function columnsOf(output: Output): number {
  return Math.min(MOST_COLUMNS, output.columns());
}

/** Returns the warning for `help WORD` if the word is no command. */
export function unknownTopicWarning(topic: string, commands: readonly ListedCommand[]): string {
  const names = commands.map(({ name }) => name);
  const hint = `${didYouMean(topic, names)}The command docs searches the manual.`;
  return `warning: there is no command ${JSON.stringify(topic)}. ${hint}\n`;
}

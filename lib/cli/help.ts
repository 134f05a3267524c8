import { cac } from "cac";
import { wrapped } from "../plan/shown.ts";
import { COMMON_OPTIONS, type Command, type ListedCommand } from "./command.ts";
import type { Output } from "./output.ts";

/** The commands by the task that they serve. The last group takes those that no other names. */
const GROUPS: readonly (readonly [title: string, names: readonly string[]])[] = [
  ["Get started", ["demo", "init", "doctor"]],
  ["Write and run scenarios", ["run", "plan", "check", "types", "bundle", "task"]],
  ["Understand a run", ["why", "report", "logs", "list", "explain", "export"]],
  ["Repeat and compare runs", ["replay", "recheck", "diff", "summary"]],
  ["Find and narrow failures", ["explore", "shrink", "bisect"]],
  ["Keep a network up, and clean up", ["up", "attach", "follow", "down", "ps", "clean", "prune"]],
  ["This program", []],
];

/** Examples for new users; each command's own help has more. */
const FIRST_EXAMPLES: Command["examples"] = [
  ["demo", "boot two nodes, send traffic, judge them, take them down"],
  ["scenarios/chaos.scenario.ts", "run a scenario; exits with 0 if it passes"],
  ["plan scenarios/chaos.scenario.ts", "show what it would do, without starting anything"],
  ["run chaos.scenario.ts --profile fast --seed 7", "run eight times as fast, with seed 7"],
  ["run --help", "show a command's flags and more examples"],
];

/** Width of the help in a pipe, and at most on a terminal. */
const MOST_COLUMNS = 100;

interface Section {
  readonly title?: string;
  readonly body: string;
}
type Row = readonly [term: string, meaning: string];

/** Prints the program's help on standard output. */
export function printHelp(commands: readonly ListedCommand[], output: Output): void {
  const columns = columnsOf(output);
  const grouped = GROUPS.flatMap(([, names]) => names);
  const rest = commands.map(({ name }) => name).filter((name) => !grouped.includes(name));
  const width = Math.max(...commands.map((command) => usageOf(command).length));
  const groups = GROUPS.map(([title, names]) => {
    const own = (names.length > 0 ? names : rest).flatMap((name) => commands.filter((one) => one.name === name));
    const rows = own.map((command): Row => [usageOf(command).padEnd(width), command.summary]);
    return { title, body: table(rows, columns) };
  });
  const options = [...COMMON_OPTIONS, { flags: "--version", summary: "Show the version" }];
  const program = cac("nomos-run").usage("<scenario.ts> [options], or a command:");
  program.help(withSections([...groups, ...reference({ options, examples: FIRST_EXAMPLES }, columns)]));
  program.outputHelp();
}

/** Prints the help of one command on standard output. */
export function printCommandHelp(command: Command, output: Output): void {
  const columns = columnsOf(output);
  const { summary, options, examples } = command;
  const about = { body: wrapped(`${summary}.`, columns).join("\n") };
  const program = cac("nomos-run");
  program.help(withSections([about, ...reference({ options: [...options, ...COMMON_OPTIONS], examples }, columns)]));
  program.command(usageOf(command), summary).outputHelp();
}

/** Keeps cac's usage line, and replaces its tables, which don't wrap. */
function withSections(own: readonly Section[]): (made: Section[]) => Section[] {
  return (made) => [...made.filter(({ title }) => title === "Usage"), ...own];
}

function reference({ options, examples }: Pick<Command, "options" | "examples">, columns: number): Section[] {
  const flags = options.map(({ flags: written, summary }): Row => [written, summary]);
  const lines = examples.map(([line, what]): Row => [`nomos-run ${line}`, what]);
  return [
    { title: "Options", body: table(flags, columns) },
    { title: "Examples", body: table(lines, columns) },
  ];
}

/** Aligns the meanings, and wraps them at words. If the terms leave them too little room, each goes below its term. */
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

import { COMMON_OPTIONS, type Command, loadCommand, type OptionSpec } from "../../lib/cli/command.ts";
import { COMMANDS } from "../../lib/cli/commands.ts";
import { EXIT } from "../../lib/cli/exit-codes.ts";
import { readFlag } from "../../lib/cli/read-arguments.ts";
import { ENVIRONMENT } from "../../lib/plan/environment.ts";
import { table } from "./marked-tables.ts";

const FORMER_VALUES = [
  ["`--node-kind reference`", "`--node-kind embedded`"],
  ["`demo host`", "`demo local`"],
  ["`doctor kubernetes`", "`doctor k8s`"],
  ["`deployer`, as an option of the library", "`backend`"],
  ["`mapTopology`, `nodes`, `initializeWallet`", "`topologyWith`, `validators`, `withWalletConfig`"],
  ["`knownFault`, `failOnKnownFaults`", "`knownBug`, `failOnKnownBugs`"],
  ["`setups`, `defaultSetup`, `retireFault`, in the project file", "`presets`, `defaultPreset`, `retireBug`"],
];

const LOOK_UP = `## Environment variables

A flag overrides an environment variable, which overrides the scenario file. These commands describe the variables:

    nomos-run env                        # lists each variable with its meaning, its default and its current value
    nomos-run explain NOMOS_LOG_LEVEL    # shows the valid values of one variable

A variable that is empty or \`false\` is turned off. The value \`0\` also turns a variable off, unless 0 is a valid number for that variable.
You can replace the prefix \`NOMOS_\` with \`LOGOS_BLOCKCHAIN_\`. If you set a variable under both prefixes, the two values must be equal.

## Error codes

Every error has a code, which never changes its meaning. An error's message says what happened, where, and what to do. Invalid input ends a
command with exit code ${EXIT.refused} before anything starts, and any other error ends it with exit code ${EXIT.error}.

    nomos-run explain NR-PLAN-TX-RATE    # explains one error code
    nomos-run explain errors             # lists all error codes
`;

/** Flags used by at least this many commands are listed once, among the shared flags. */
const SHARED_FROM = 3;

/** A set of flags that the same commands share. */
interface Group {
  readonly commands: readonly string[];
  readonly options: readonly OptionSpec[];
}

/** Returns `docs/reference/commands.md`: every command and every flag, as `--help` describes them. */
export async function commandsPage(): Promise<string> {
  const commands = await Promise.all(COMMANDS.map(loadCommand));
  const groups = sharedGroups(commands);
  const sections = new Map(commands.map((command) => [command, sectionOf(command, groups)]));
  return [
    "<!-- Made by scripts/generate.ts from lib/cli/commands.ts and lib/cli/commands/. -->",
    "# Commands",
    "",
    "`nomos-run COMMAND --help` lists all flags of one command, with examples. A command's [exit code](../failures.md#verdicts-and-exit-codes) tells its result.",
    "",
    table(
      ["Command", "Meaning"],
      [...sections].map(([command, { length }]) => {
        const shown = `\`${usage(command)}\``;
        return [length > 0 ? `[${shown}](#${command.name})` : shown, plain(command.summary).replaceAll("|", "\\|")];
      }),
    ),
    "",
    "## Shared flags",
    "",
    "Every command takes these flags:",
    "",
    ...flagList(COMMON_OPTIONS),
    "",
    ...groups.flatMap((group) => [
      `The commands ${group.commands.map((name) => `\`${name}\``).join(", ")} take these flags:`,
      "",
      ...flagList(group.options),
      "",
    ]),
    ...[...sections.values()].flat(),
    LOOK_UP,
    "## Former names",
    "",
    "The former names in this table still work. Stored plans and events also keep using former names, such as `deployer`, `reference`, `knownFaults` and a check's `findings`.",
    "",
    table(["Former name", "Name"], [...formerNames(commands), ...FORMER_VALUES]),
    "",
  ].join("\n");
}

function keyOf({ flags, summary }: OptionSpec): string {
  return `${flags}\n${summary}`;
}

function sharedGroups(commands: readonly Command[]): Group[] {
  const uses = commands.flatMap(({ name, options }) => options.map((option) => ({ name, option })));
  const shared = [...Map.groupBy(uses, ({ option }) => keyOf(option)).values()]
    .filter(({ length }) => length >= SHARED_FROM)
    .flatMap((same) => same.slice(0, 1).map(({ option }) => ({ option, names: same.map(({ name }) => name) })));
  return [...Map.groupBy(shared, ({ names }) => `${names}`).values()].map((alike) => ({
    commands: alike[0]?.names ?? [],
    options: alike.map(({ option }) => option),
  }));
}

function formerNames(commands: readonly Command[]): (readonly string[])[] {
  const flags = Map.groupBy(
    commands.flatMap(({ name, options }) => options.map((option) => ({ ...readFlag(option), command: name }))),
    ({ formerName }) => formerName,
  );
  return [
    ...COMMANDS.flatMap(({ name, formerName }) => (formerName ? [[`\`${formerName}\``, `\`${name}\``]] : [])),
    ...[...flags].flatMap(([former, uses]) =>
      former
        ? [[`\`--${former}\``, `\`--${uses[0]?.long}\`, in ${uses.map(({ command }) => command).join(", ")}`]]
        : [],
    ),
    ...ENVIRONMENT.flatMap(({ name, formerName }) => (formerName ? [[`\`${formerName}\``, `\`${name}\``]] : [])),
  ];
}

function usage({ name, parameters }: Command): string {
  return `${name} ${parameters}`.trimEnd();
}

/** Returns a command's section, or nothing if it has no flags of its own. */
function sectionOf({ name, options }: Command, groups: readonly Group[]) {
  const mine = groups.filter(({ commands }) => commands.includes(name)).flatMap((group) => group.options);
  const own = options.filter((option) => !mine.some((other) => keyOf(other) === keyOf(option)));
  if (own.length === 0) return [];
  return [`## ${name}`, "", ...flagList(own), ""];
}

function flagList(options: readonly OptionSpec[]): string[] {
  return options.map(({ flags, summary }) => `- \`${flags}\`: ${plain(summary)}`);
}

/** Escapes the character that would begin a tag of HTML. */
function plain(text: string): string {
  return text.replaceAll("<", "&lt;");
}

import { type Command, loadCommand, type OptionSpec } from "../../lib/cli/command.ts";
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

    nomos-run env                        # lists the variables that configure nomos-run, with their defaults and values
    nomos-run explain NOMOS_LOG_LEVEL    # shows the valid values of one variable

A variable that is empty or \`false\` is turned off. The value \`0\` also turns a variable off, unless 0 is a valid number for that variable.
You can replace the prefix \`NOMOS_\` with \`LOGOS_BLOCKCHAIN_\`. If you set a variable under both prefixes, the two values must be equal.

## Error codes

Every error has a code, which never changes its meaning. An error's message says what happened, where, and what to do. Invalid input ends a
command with exit code ${EXIT.refused} before anything starts, and any other error ends it with exit code ${EXIT.error}.

    nomos-run explain NR-PLAN-TX-RATE    # explains one error code
    nomos-run explain errors             # lists all error codes
`;

/** Returns `docs/reference/commands.md`: every command, and the flags of the two that users call most. */
export async function commandsPage(): Promise<string> {
  const commands = await Promise.all(COMMANDS.map(loadCommand));
  const flagsOf = (wanted: string) => flagList(commands.find(({ name }) => name === wanted)?.options ?? []);
  return [
    "<!-- Made by scripts/generate.ts from lib/cli/commands.ts and lib/cli/commands/. -->",
    "# Commands",
    "",
    "`nomos-run COMMAND --help` lists all flags of one command, with examples. A command's [exit code](../failures.md#verdicts-and-exit-codes) tells its result.",
    "",
    table(
      ["Command", "Meaning"],
      commands.map((command) => [`\`${usage(command)}\``, plain(command.summary).replaceAll("|", "\\|")]),
    ),
    "",
    "## Flags of `run`",
    "",
    ...flagsOf("run"),
    "",
    "## Flags of `explore`",
    "",
    "The command `explore` takes the flags of `run` that choose the nodes, and also these flags:",
    "",
    ...flagsOf("explore").filter((line) => !flagsOf("run").includes(line)),
    "",
    LOOK_UP,
    "## Former names",
    "",
    "The former names in this table still work. Stored plans and events also keep using former names, such as `deployer`, `reference`, `knownFaults` and a check's `findings`.",
    "",
    table(["Former name", "Name"], [...formerNames(commands), ...FORMER_VALUES]),
    "",
  ].join("\n");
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

function flagList(options: readonly OptionSpec[]): string[] {
  return options.map(({ flags, summary }) => `- \`${flags}\`: ${plain(summary)}`);
}

/** Escapes the character that would begin a tag of HTML. */
function plain(text: string): string {
  return text.replaceAll("<", "&lt;");
}

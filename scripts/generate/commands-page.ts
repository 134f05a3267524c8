import { COMMON_OPTIONS, type Command, loadCommand, type OptionSpec } from "../../lib/cli/command.ts";
import { COMMANDS } from "../../lib/cli/commands.ts";
import { readFlag } from "../../lib/cli/read-arguments.ts";
import { ENVIRONMENT } from "../../lib/plan/environment.ts";
import { table } from "./marked-tables.ts";

const FORMER_VALUES = [
  ["`--node-kind reference`", "`--node-kind embedded`"],
  ["`demo host`", "`demo local`"],
  ["`doctor kubernetes`", "`doctor k8s`"],
  ["`deployer`, as an option of the library", "`backend`"],
  ["`mapTopology`, `nodes`, `initializeWallet`", "`topologyWith`, `validators`, `withWalletConfig`"],
];

/** Flags used by at least this many commands are listed once, in a shared table. */
const SHARED_FROM = 3;

/** Returns `docs/reference/commands.md`: every command with its flags and examples, as `--help` shows them. */
export async function commandsPage(): Promise<string> {
  const commands = await Promise.all(COMMANDS.map(loadCommand));
  const uses = Map.groupBy(
    commands.flatMap(({ options }) => options),
    ({ flags, summary }) => `${flags}\n${summary}`,
  );
  const shared = [...uses.values()].filter(({ length }) => length >= SHARED_FROM).flatMap((same) => same.slice(0, 1));
  const isShared = ({ flags, summary }: OptionSpec) =>
    shared.some((option) => option.flags === flags && option.summary === summary);
  return [
    "<!-- Made by scripts/generate.ts from lib/cli/commands.ts and lib/cli/commands/. -->",
    "# Commands",
    "",
    "`nomos-run COMMAND --help` prints the same text. See also [exit codes](verdicts.md#verdicts), [reporters](reporters.md) and",
    "[environment variables](environment.md), which flags override.",
    "",
    "| Command | |",
    "|---|---|",
    ...commands.map((command) => `| [\`${usage(command)}\`](#${command.name}) | ${cell(command.summary)} |`),
    "",
    "## Shared flags",
    "",
    "Every command takes the first two. The others belong to the commands that list them.",
    "",
    ...flagTable([...COMMON_OPTIONS, ...shared]),
    "",
    ...commands.flatMap((command) => sectionOf(command, isShared)),
    "## Former names",
    "",
    "These still work. Stored plans and events keep their values, such as `deployer` and `reference`.",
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

function sectionOf({ name, options, examples }: Command, isShared: (o: OptionSpec) => boolean) {
  const own = options.filter((option) => !isShared(option));
  const others = options.filter(isShared).map(({ flags }) => `\`${flags.split(" ")[0]}\``);
  const width = Math.max(0, ...examples.map(([line]) => line.length));
  return [
    `## ${name}`,
    "",
    ...(own.length > 0 ? [...flagTable(own), ""] : []),
    ...(others.length > 0 ? [`[Shared flags](#shared-flags): ${others.join(", ")}.`, ""] : []),
    ...(examples.length > 0
      ? ["```console", ...examples.map(([line, what]) => `nomos-run ${line.padEnd(width)}  # ${what}`), "```", ""]
      : []),
  ];
}

function flagTable(options: readonly OptionSpec[]): string[] {
  return [
    "| Flag | Meaning |",
    "|---|---|",
    ...options.map(({ flags, summary }) => `| \`${flags}\` | ${cell(summary)} |`),
  ];
}

/** Escapes characters that would end a table cell or be read as HTML. */
function cell(text: string): string {
  return text.replaceAll("|", "\\|").replaceAll("<", "&lt;");
}

import type { ProjectDefaults } from "../scenario/loader/project/config.ts";
import type { Arguments } from "./arguments.ts";
import type { CliContext } from "./context.ts";

export interface OptionSpec {
  /** The flag as help shows it: `--seed <text>`, `-f, --follow`. Angle brackets mean that it takes a value. */
  readonly flags: string;
  readonly summary: string;
  /** True if the flag may be repeated. */
  readonly repeatable?: boolean;
  /** The long name in earlier versions, without dashes. It still works, but only the reference shows it. */
  readonly formerName?: string;
  /**
   * Set if `run` has a flag with the same name but another meaning. Help then doesn't list this flag under that flag's
   * topic.
   */
  readonly isOwn?: true;
  /**
   * Set if a task may have an option with the same name as this switch. A flag with a value then means the task's
   * option.
   */
  readonly isShared?: true;
}

/** A command as the program's help lists it. */
interface CommandSummary {
  readonly name: string;
  /** The positional arguments as the help shows them: `<...files>`, `[run]`. */
  readonly parameters: string;
  readonly summary: string;
}

/** An option of the project file. `programs` covers the files, images and releases of named programs. */
export type ProjectKey = keyof ProjectDefaults | "programs";

/** The part of a command that its own file in `commands/` defines. */
export interface CommandDetail {
  readonly options: readonly OptionSpec[];
  /** True if the command also accepts undeclared flags, such as the options of a task. */
  readonly takesOthers?: boolean;
  /** True if `run` answers `--help` itself when there is an argument, such as the name of a task. */
  readonly explainsArgument?: true;
  /** True if the words after `--` are another program's command line. */
  readonly takesTrailing?: boolean;
  /** Returns the advice for an argument that the command doesn't take. The default is the command's usage. */
  adviceFor?(argument: string): string;
  /** Example command lines, without the program's name, each with a description. */
  readonly examples: readonly (readonly [line: string, what: string])[];
  /**
   * Returns the project file's options that this command uses, besides `env`, `out` and the lists of bugs. By default, a
   * command with `--config` uses all options, and any other command uses only `out` and those lists.
   */
  fromProject?(args: Arguments): readonly ProjectKey[];
  /** May hand the command line to another process before any user code is loaded. Returns its exit code if so. */
  elsewhere?(args: Arguments, argv: readonly string[], context: CliContext): Promise<number> | undefined;
  /** Called instead of `run` if the arguments or the project file are refused. It must not throw. */
  onRefused?(args: Arguments, context: CliContext): void;
  /**
   * Resolves with the exit code; undefined means 0. Throws a CodedError on failure.
   * @param commands every command of the program
   */
  run(args: Arguments, context: CliContext, commands: readonly ListedCommand[]): Promise<number | void>;
}

export interface Command extends CommandSummary, CommandDetail {}

/** A command whose file is not loaded yet. */
export interface ListedCommand extends CommandSummary {
  /** The name in earlier versions, which still works. */
  readonly formerName?: string;
  load(): Promise<CommandDetail>;
}

export async function loadCommand(listed: ListedCommand): Promise<Command> {
  return { ...listed, ...(await listed.load()) };
}

/** Returns the options except those whose long name starts with one of `names`. */
export function without(options: readonly OptionSpec[], ...names: readonly string[]): readonly OptionSpec[] {
  return options.filter(({ flags }) => !names.some((name) => flags.startsWith(`--${name}`)));
}

export const JSON_OPTION: OptionSpec = { flags: "--json", summary: "Print one JSON document" };

export const VERBOSE_OPTION: OptionSpec = {
  flags: "--verbose",
  summary: "Show everything: all events and violations, whole ids, and the raw figures of run.json",
};

export const QUIET_OPTION: OptionSpec = { flags: "-q, --quiet", summary: "Show only results, warnings and errors" };

/** Flags that every command takes. */
export const COMMON_OPTIONS: readonly OptionSpec[] = [
  { flags: "-h, --help", summary: "Show this help" },
  { flags: "--debug", summary: "Show where an error comes from" },
];

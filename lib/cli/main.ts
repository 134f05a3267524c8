import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { setImmediate } from "node:timers/promises";
import { CodedError, must, systemCode } from "../core/errors.ts";
import { jsonOrNull } from "../host/files/attempt.ts";
import { writeError } from "../host/files/disk-errors.ts";
import { watchErrors } from "../host/runtime/caught-errors.ts";
import { permissionError } from "../host/runtime/permission.ts";
import { requireNode } from "../host/runtime/runtime.ts";
import { didYouMean } from "../plan/nearest.ts";
import { renderError, renderOrigin } from "../report/error-text.ts";
import { scenarioError } from "../runner/own-error-text.ts";
import type { Arguments } from "./arguments.ts";
import { type Command, loadCommand } from "./command.ts";
import { COMMANDS } from "./commands.ts";
import { type CliContext, processContext } from "./context.ts";
import { bisectExit, EXIT, errorExit } from "./exit-codes.ts";
import { heedNohup } from "./interrupts.ts";
import { logToErrors } from "./output.ts";
import { keepSecrets } from "./own-secrets.ts";
import { loadingContext, withProject } from "./project/find.ts";
import { readArguments, soundArguments } from "./read-arguments.ts";
import { VERSION_LINE } from "./version.ts";

/** Paths in error messages are truncated to this many characters. */
const MOST_SHOWN = 100;

/** Imported on demand, so that other commands start quickly. */
const help = () => import("./help.ts");

/** Runs a command line and reports errors. Resolves with the exit code. */
export async function main(argv: readonly string[], round?: CliContext["round"]): Promise<number> {
  const exit = (code: number) => (argv[0] === "bisect" ? bisectExit(code) : code);
  try {
    heedNohup();
    return exit(await inContext(argv, { ...processContext(), round }));
  } catch (thrown) {
    // Deno throws here if it lacks permission to access the terminal and the environment.
    const refused = thrown instanceof CodedError ? thrown : permissionError(thrown);
    if (!refused) throw thrown;
    process.stderr.write(renderError(refused, { debug: false }));
    return exit(errorExit(refused));
  }
}

/** Runs a command line with these outputs, variables and working folder. Resolves with the exit code. */
export async function inContext(argv: readonly string[], context: CliContext): Promise<number> {
  const code = await outcome(argv, context);
  const { lost } = context.output;
  // Output lost to a closed terminal is not an error: the run folder has everything.
  if (!lost || (context.output.isTerminal && systemCode(lost) === "EIO")) return code;
  context.errors.write(renderError(writeError("standard output", lost, "file"), { debug: false }));
  await context.errors.drained();
  return code === EXIT.passed ? EXIT.error : code;
}

/** Runs a command line, and prints its error if it has one. */
export async function outcome(argv: readonly string[], context: CliContext): Promise<number> {
  // Turn a scenario's call of `process.exit` into an error. Otherwise the scenario would choose the exit code.
  const ended = context.onExit(
    () =>
      new CodedError("NR-HOST-SCENARIO-EXIT", "the scenario's code, or a package that it uses, ended the program", {
        hint: "Don't call process.exit in workloads, expectations or tasks; throw an error instead.",
      }),
  );
  const debug = argv.find((word) => word === "--debug" || word === "--") === "--debug";
  const caught = new Set<unknown>();
  const stopWatching = debug ? watchErrors((error) => caught.add(error)) : undefined;
  try {
    const code = await dispatch(argv, context);
    // Wait one turn of the event loop, because Node reports uncaught errors only then.
    await setImmediate();
    return code;
  } catch (thrown) {
    const error =
      thrown instanceof CodedError
        ? thrown
        : (permissionError(thrown) ?? longNameError(thrown) ?? scenarioError(thrown) ?? thrown);
    context.errors.write(renderError(error, { debug }));
    return errorExit(error);
  } finally {
    stopWatching?.();
    // Print the stack traces of uncaught errors only now, because they would have garbled the live progress panel.
    for (const error of caught) context.errors.write(renderOrigin(error));
    await Promise.all([context.output.drained(), context.errors.drained()]);
    ended();
  }
}

/**
 * Converts ENAMETOOLONG to a coded error. Any command can get such a name from an argument or a variable.
 */
function longNameError(thrown: unknown): CodedError | undefined {
  if (systemCode(thrown) !== "ENAMETOOLONG") return undefined;
  const { path = "" } = thrown as NodeJS.ErrnoException;
  const shown = path.length <= MOST_SHOWN ? path : `${path.slice(0, MOST_SHOWN)}...`;
  return new CodedError("NR-CLI-VALUE", `the file name ${JSON.stringify(shown)} is too long`, {
    hint: "Most file systems allow 255 bytes for a name; Linux allows 4096 for a whole path.",
    cause: thrown,
  });
}

async function dispatch(argv: readonly string[], context: CliContext): Promise<number> {
  const [word = ""] = argv;
  if (word === "--version") {
    context.output.write(VERSION_LINE);
    return EXIT.passed;
  }
  if (word === "--help" || word === "-h" || word === "help") {
    const [, topic] = argv;
    const about = await commandNamed(topic);
    if (about) (await help()).printCommandHelp(about, context.output);
    else (await help()).printHelp(COMMANDS, context.output);
    if (!about && topic && !topic.startsWith("-") && topic !== "help")
      context.errors.write((await help()).unknownTopicWarning(topic, COMMANDS));
    return EXIT.passed;
  }
  if (word === "") {
    // Not a success: a script that passes an empty variable must not conclude that its test passed.
    (await help()).printHelp(COMMANDS, context.output);
    return EXIT.refused;
  }
  requireNode();
  const { command, rest } = await choose(argv, context.folder);
  const args = await argumentsOf(command, rest, context);
  if (args.has("help") && !(command.explainsArgument && args.positionals.length > 0)) {
    (await help()).printCommandHelp(command, context.output);
    return EXIT.passed;
  }
  const elsewhere = command.elsewhere?.(args, argv, context);
  if (elsewhere) return await elsewhere;
  // Imported on demand, so that other commands start quickly.
  using _level = args.has("quiet") || args.has("verbose") ? (await import("./notes.ts")).useLevel(args) : null;
  using _logs = args.has("json") || args.trailing || printsDocument(args) ? logToErrors() : null;
  const configured = await configure(command, args, context).catch((thrown: unknown) => {
    command.onRefused?.(args, context);
    throw thrown;
  });
  keepFlagSecrets(configured.args, argv);
  // The project file may name the reporter too.
  using _ofProject = printsDocument(configured.args) ? logToErrors() : null;
  try {
    return (await command.run(configured.args, loadingContext(args, context), COMMANDS)) ?? EXIT.passed;
  } catch (thrown) {
    throw configured.placed(thrown);
  }
}

async function configure(command: Command, args: Arguments, context: CliContext): ReturnType<typeof withProject> {
  const configured = await withProject(command, args, context);
  // Imported on demand, so that other commands start quickly.
  if (configured.args.has("node-env"))
    (await import("./planning/node-env-flag.ts")).adoptNodeSecrets(configured.args, context);
  return configured;
}

/** Hides the secrets in URLs and in flags such as `--set path=value`, also in the refusal of such a value. */
function keepFlagSecrets(args: Arguments, argv: readonly string[]): void {
  const settings = ["set", "matrix", "node-env"].flatMap((flag) =>
    args.values(flag).map((written) => {
      const [, name = "", value = written] = /([^.=]*)=(.*)/s.exec(written) ?? [];
      const values = flag === "matrix" ? value.split(",") : [value];
      return { [name]: values.map((one) => (/^["[{]/.test(one) ? (jsonOrNull(one) ?? one) : one)) };
    }),
  );
  const given = [...settings, ...argv.filter((word) => word.includes("://"))];
  if (given.length > 0) keepSecrets((known) => known.withData(given));
}

/** Parses the arguments. If some are invalid, passes the valid ones and the project's defaults to `onRefused`. */
async function argumentsOf(command: Command, argv: readonly string[], context: CliContext): Promise<Arguments> {
  try {
    return readArguments(command, argv);
  } catch (thrown) {
    const args = soundArguments(command, argv);
    if (command.onRefused && !args.has("help")) {
      const configured = await withProject(command, args, context).catch(() => ({ args }));
      command.onRefused(configured.args, context);
    }
    throw thrown;
  }
}

/** Finds the command that the first word names. A file or a flag means `run`. */
async function choose(argv: readonly string[], folder: string): Promise<{ command: Command; rest: readonly string[] }> {
  const [word = "", ...rest] = argv;
  const named = await commandNamed(word);
  if (named) return { command: named, rest };
  const isFile = /[./#]/.test(word) || existsSync(resolve(folder, word));
  if (isFile || word.startsWith("-"))
    return { command: must(await commandNamed("run"), "the command run"), rest: argv };
  const names = COMMANDS.map(({ name }) => name);
  throw new CodedError("NR-CLI-COMMAND", `there is no command ${JSON.stringify(word)}`, {
    hint: `${didYouMean(word, names)}To run a scenario, give its whole file name: ${word}.scenario.ts.`,
  });
}

async function commandNamed(wanted: string | undefined): Promise<Command | undefined> {
  const listed = COMMANDS.find(({ name, formerName = name }) => name === wanted || formerName === wanted);
  return listed && loadCommand(listed);
}

/** Returns true if a reporter writes a document to standard output, which a scenario's prints must not spoil while it loads. */
function printsDocument(args: Arguments): boolean {
  return args.values("reporter").some((text) => /^(?:json|junit)(?:=\/dev\/stdout)?$/.test(text));
}

import { parseArgs } from "node:util";
import { CodedError } from "../core/errors.ts";
import { argumentError, optionError } from "../core/refusals.ts";
import { didYouMean } from "../plan/nearest.ts";
import type { Arguments, OtherFlag } from "./arguments.ts";
import { COMMON_OPTIONS, type Command, type OptionSpec } from "./command.ts";

/**
 * Parses a command's arguments. Values stay text, because `--seed 007` and `--seed 7` are different seeds.
 * @throws CodedError NR-CLI-OPTION or NR-CLI-ARGUMENT for the first argument that the command doesn't accept
 */
export function readArguments(command: Command, argv: readonly string[]): Arguments {
  const { args, mistakes } = parsed(command, argv);
  if (mistakes[0]) throw mistakes[0];
  if (!args.has("help")) checkPositionals(command, args.positionals);
  return args;
}

/** Parses a command's arguments, and leaves out the flags that it doesn't accept. */
export function soundArguments(command: Command, argv: readonly string[]): Arguments {
  // Drop a flag that lacks its value, as in `--seed $UNSET`. Otherwise the next flag would become the value.
  const takers = flagsOf(command).flatMap((flag) => (flag.takes === undefined ? [] : spellings(flag)));
  const words = argv.filter((word, i) => !(takers.includes(word) && /^-./.test(argv[i + 1] ?? "")));
  return parsed(command, words).args;
}

function parsed(command: Command, argv: readonly string[]): { args: Arguments; mistakes: readonly CodedError[] } {
  const flags = flagsOf(command);
  const { tokens } = parseArgs({
    args: [...argv],
    options: Object.fromEntries(
      flags.flatMap(({ long, short, takes, formerName = long }) => {
        const type = takes === undefined ? "boolean" : "string";
        return [
          [formerName, { type }],
          [long, { type, ...(short === undefined ? {} : { short }) }],
        ] as const;
      }),
    ),
    strict: false,
    allowPositionals: true,
    tokens: true,
  });

  const positionals: string[] = [];
  const given = new Map<string, string[]>();
  const others: OtherFlag[] = [];
  const mistakes: CodedError[] = [];
  let trailing: readonly string[] | undefined;
  for (const token of tokens) {
    // Before the file argument, `--` only marks the end of the flags.
    if (token.kind === "option-terminator" && command.takesTrailing && positionals.length > 0) {
      trailing = argv.slice(token.index + 1);
      break;
    }
    if (token.kind === "positional") positionals.push(token.value);
    if (token.kind !== "option") continue;
    const flag = flags.find(({ long, formerName }) => long === token.name || formerName === token.name);
    if (!flag || (flag.isShared && token.inlineValue)) {
      const unknown = (more: readonly string[]) => unknownOption(command, token.rawName, flags, more);
      if (!command.takesOthers || !token.rawName.startsWith("--")) mistakes.push(unknown([]));
      else others.push({ name: token.name, value: token.value ?? "yes", unknown });
      continue;
    }
    const value = valueOf(flag, token);
    const values = given.get(flag.long) ?? [];
    if (typeof value !== "string") mistakes.push(value);
    else if (values.length === 0 || flag.repeatable) given.set(flag.long, [...values, value]);
    else mistakes.push(optionError(`--${flag.long} is given twice`, "Give it once."));
  }
  const args: Arguments = {
    positionals,
    trailing,
    has: (name) => given.has(name),
    value: (name) => given.get(name)?.[0],
    values: (name) => given.get(name) ?? [],
    others,
  };
  return { args, mistakes };
}

/** Returns every flag that a command accepts, including the common ones. */
export function flagsOf({ options }: Command): readonly Flag[] {
  return [...options, ...COMMON_OPTIONS].map(readFlag);
}

/** Returns the ways to write a flag: `--follow`, `-f`. */
export function spellings({ long, short }: Flag): string[] {
  return short === undefined ? [`--${long}`] : [`--${long}`, `-${short}`];
}

function valueOf(
  flag: Flag,
  token: { rawName: string; value?: string | undefined; inlineValue?: boolean | undefined },
): string | CodedError {
  if (flag.takes === undefined) {
    if (token.value === undefined) return "";
    return optionError(
      `${token.rawName} takes no value, but was given ${JSON.stringify(token.value)}`,
      "Remove the value.",
    );
  }
  const { value } = token;
  const isNextFlag = !token.inlineValue && value !== undefined && /^-./.test(value);
  if (value === undefined || value === "" || isNextFlag) {
    const hint = isNextFlag ? `, or ${token.rawName}=${value} if the value begins with a dash` : "";
    return optionError(`${token.rawName} needs a value`, `Write ${token.rawName} <${flag.takes}>${hint}.`);
  }
  return value;
}

function unknownOption(command: Command, written: string, flags: readonly Flag[], more: readonly string[]): CodedError {
  const names = [...flags.flatMap(spellings), ...more.map((name) => `--${name}`)];
  return optionError(
    `\`nomos-run ${command.name}\` has no option ${written}`,
    `${didYouMean(written, names)}\`nomos-run ${command.name} --help\` lists all options.`,
  );
}

function checkPositionals(command: Command, positionals: readonly string[]): void {
  const parameters = command.parameters.split(" ").filter((parameter) => parameter !== "");
  const required = parameters.filter((parameter) => parameter.startsWith("<"));
  const most = parameters.some((parameter) => parameter.includes("...")) ? Number.POSITIVE_INFINITY : parameters.length;
  const usage = `Usage: nomos-run ${command.name} ${command.parameters}`.trimEnd();
  const missing = required[positionals.length];
  if (missing !== undefined) throw argumentError(`${missing} is missing`, usage);
  if (positionals.length > most) {
    const extra = positionals.slice(most).map((each) => JSON.stringify(each));
    const advice = command.adviceFor?.(positionals[most] ?? "") ?? usage;
    throw argumentError(`\`nomos-run ${command.name}\` doesn't take ${extra.join(", ")}`, advice);
  }
}

export interface Flag extends OptionSpec {
  readonly long: string;
  readonly short: string | undefined;
  /** The placeholder for the flag's value in the help; undefined if the flag takes no value. */
  readonly takes: string | undefined;
}

/** Parses a flag's description, such as `-f, --follow` or `--seed <text>`. */
export function readFlag(spec: OptionSpec): Flag {
  return {
    long: /--([\w-]+)/.exec(spec.flags)?.[1] ?? "",
    short: /(?:^|\s)-(\w)\b/.exec(spec.flags)?.[1],
    takes: /<(.+)>/.exec(spec.flags)?.[1],
    ...spec,
  };
}

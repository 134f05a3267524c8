import { quoteWord } from "../../host/programs/command-words.ts";
import { readEnvironment } from "../../plan/environment.ts";
import type { Arguments } from "../arguments.ts";
import type { OptionSpec } from "../command.ts";
import type { CliContext } from "../context.ts";
import { ownSecrets } from "../own-secrets.ts";
import { readFlag } from "../read-arguments.ts";
import { RUN_OPTIONS } from "./run-flags.ts";

/** Formats a flag as arguments. A value that begins with a dash must be joined to it with an equals sign. */
export function flagWords(name: string, value: string): readonly string[] {
  if (value.startsWith("-")) return [`--${name}=${value}`];
  return value === "" ? [`--${name}`] : [`--${name}`, value];
}

/** Returns the user's flags that affect what a run does, followed by the seed that the run used. */
export function decidingWords(args: Arguments, options: readonly OptionSpec[], seed: string): readonly string[] {
  const names = options.filter((option) => !RUN_OPTIONS.includes(option)).map((option) => readFlag(option).long);
  const given = names
    .filter((name) => name !== "seed")
    .flatMap((name) => args.values(name).flatMap((value) => flagWords(name, value)));
  return [...given, ...flagWords("seed", seed)];
}

/** Returns a complete shell command, including the variables that affect what a run does. */
export function commandLine(words: readonly string[], env: CliContext["env"]): string {
  const { seed: _seed, out: _out, keep: _keep, ...from } = readEnvironment(env).from;
  const { hide } = ownSecrets(env);
  const quoted = (word = "") => withVariables(hide(word));
  const variables = Object.values(from).map((name) => `${name}=${quoted(env[name])}`);
  return [...variables, "nomos-run", ...words.map((word) => quoted(word))].join(" ");
}

/** Quotes a word for a shell, which takes the word's secrets from their variables: `key="$API_KEY"`. */
function withVariables(word: string): string {
  const parts = word.split(/\[secret:(\w+)\]/);
  if (parts.length === 1) return onOneLine(word);
  return parts.map((part, i) => (i % 2 === 1 ? `"$${part}"` : part && onOneLine(part))).join("");
}

/** Quotes a word so that it survives in a line of the terminal, which turns a line break or tab into a space. */
function onOneLine(word: string): string {
  return quoteWord(word).replace(/[\n\r\t]+/g, (breaks) => `'$'${JSON.stringify(breaks).slice(1, -1)}''`);
}

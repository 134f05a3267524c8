import { withoutUrlPasswords } from "../../core/redaction.ts";
import { ENVIRONMENT, type Variable, valueInForce } from "../../plan/environment.ts";
import { ORIGINAL_VARIABLES, type OriginalVariable, twinOf } from "../../plan/original-variables.ts";
import { printableJson } from "../../report/printable.ts";
import { shortPath } from "../../report/result-lines.ts";
import { tableText } from "../../report/screen.ts";
import { type CommandDetail, JSON_OPTION } from "../command.ts";
import type { CliContext } from "../context.ts";
import { OTHER_VARIABLES, type OtherVariable } from "../other-variables.ts";
import { PROJECT_OPTIONS } from "../project/find.ts";

export const envCommand: CommandDetail = {
  options: [
    { flags: "--all", summary: "Also show unset variables of the Rust framework that have no effect here" },
    ...PROJECT_OPTIONS,
    JSON_OPTION,
  ],
  adviceFor: (word) => `\`nomos-run explain ${/^[A-Z][A-Z0-9_]+/.exec(word)?.[0] ?? "NAME"}\` describes one variable.`,
  examples: [
    ["env", "show the values in use, and variables that are set but have no effect"],
    ["env --all", "show what happened to each variable of the Rust framework"],
  ],
  async run(args, context) {
    const { env, output } = context;
    const read = [
      ...ENVIRONMENT.map((variable) => readRow(variable, env)),
      ...OTHER_VARIABLES.map((other) => otherRow(other, env)),
    ].map((row) => ({ ...row, at: args.placeOfVariable?.(row.from === "default" ? row.name : row.from) }));
    const unread = ORIGINAL_VARIABLES.flatMap((variable) => unreadRows(variable, env));
    const shown = unread.filter(({ set }) => set || args.has("all"));
    if (args.has("json")) return output.write(`${printableJson({ v: 1, read, notRead: shown }, 2)}\n`);
    const rows = read.map(({ name, value, from, at, meaning }) => [
      name,
      value ?? "-",
      at === undefined ? from : shortPath(at, context.folder),
      meaning,
    ]);
    output.write(tableText([["VARIABLE", "VALUE", "FROM", "MEANING (DEFAULT)"], ...rows]));
    if (shown.length === 0) return;
    const unreadTable = shown.map(({ name, set, fate, advice }) => [name, set ? "yes" : "no", `${fate}: ${advice}`]);
    output.write(`\n${tableText([["NOT READ", "SET", "WHAT BECAME OF IT"], ...unreadTable])}`);
  },
};

interface ReadRow {
  readonly name: string;
  /** The raw value; null if the variable is unset or turned off. */
  readonly value: string | null;
  /** Where the value comes from (the variable, its alias or `default`), or why it is refused. */
  readonly from: string;
  readonly meaning: string;
}

function readRow(variable: Variable, env: CliContext["env"]): ReadRow {
  const { name, meaning } = variable;
  const found = valueInForce(variable, env);
  if (found === null) return { name, value: null, from: "default", meaning };
  const written = env[found.from] ?? "";
  const value = withoutUrlPasswords(written);
  const wrong = value === written ? `must be ${variable.form}` : "contains a password";
  return { name, value, from: "problem" in found ? `refused: ${wrong}` : found.from, meaning };
}

function otherRow({ name, meaning, isSecret }: OtherVariable, env: CliContext["env"]): ReadRow {
  const value = isSecret && env[name] ? "***" : (env[name] ?? "");
  return value === "" ? { name, value: null, from: "default", meaning } : { name, value, from: name, meaning };
}

function unreadRows({ name, fate, advice }: OriginalVariable, env: CliContext["env"]) {
  const twin = twinOf(name);
  const row = (each: string) => ({ name: each, set: (env[each] ?? "") !== "", fate, advice });
  const own = row(name);
  return twin !== undefined && (env[twin] ?? "") !== "" ? [own, row(twin)] : [own];
}

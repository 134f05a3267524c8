import { valueError } from "../../core/refusals.ts";
import { secretVariables } from "../../core/secret-variables.ts";
import type { NodeEnv } from "../../model/plan.ts";
import { readNodeEnv } from "../../plan/topology/node-env.ts";
import type { Arguments } from "../arguments.ts";
import type { OptionSpec } from "../command.ts";
import type { CliContext } from "../context.ts";

export const NODE_ENV_OPTION: OptionSpec = {
  flags: "--node-env <NAME=value>",
  summary: "Give the nodes this environment variable",
  repeatable: true,
};

/** Returns the variables of `--node-env`. @throws CodedError NR-CLI-VALUE */
export function nodeEnvOf(args: Arguments): NodeEnv {
  const read = readNodeEnv("--node-env", Object.fromEntries(args.values("node-env").map(nameAndValue)));
  if ("refusal" in read) throw valueError(read.refusal.message, read.refusal.hint);
  return read.value;
}

/**
 * Adds the secrets of `--node-env` to the command's own environment, from which its workers and a replay take them.
 * @throws CodedError NR-CLI-VALUE
 */
export function adoptNodeSecrets(args: Arguments, { env }: Pick<CliContext, "env">): void {
  for (const [name, value] of Object.entries(secretVariables(nodeEnvOf(args)))) {
    if (env[name] && env[name] !== value) {
      const hint = `A run stores only the name of a secret's variable, so both values must match. Unset ${name}, or give it the same value.`;
      throw valueError(`the secret ${name} has different values in --node-env and in the environment`, hint);
    }
    Object.assign(env, { [name]: value });
  }
}

function nameAndValue(written: string): [string, string] {
  const equals = written.indexOf("=");
  if (equals >= 0) return [written.slice(0, equals), written.slice(equals + 1)];
  throw valueError(`--node-env ${written} has no equals sign`, "Write it as in --node-env RUST_BACKTRACE=full.");
}

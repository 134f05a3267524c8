import { statSync } from "node:fs";
import { resolve } from "node:path";
import { invalidFlag, optionError } from "../../core/refusals.ts";
import { JOB_WORKERS } from "../../deployers/kubernetes/jobs/job-variables.ts";
import { attempt } from "../../host/files/attempt.ts";
import { PROJECT_FILE } from "../../scenario/loader/project/config.ts";
import type { Arguments } from "../arguments.ts";
import type { Command, OptionSpec } from "../command.ts";
import type { CliContext } from "../context.ts";
import { flagsOf } from "../read-arguments.ts";
import type { Configured } from "./apply.ts";
import { nearestProject } from "./place.ts";

/** Commands with these flags take defaults from the project file. `fromProject` can limit which ones. */
export const PROJECT_OPTIONS: readonly OptionSpec[] = [
  { flags: "--preset <name>", summary: "Use this preset of the project file", formerName: "setup" },
  { flags: "--config <file>", summary: `The project file; by default ${PROJECT_FILE} in this folder or above` },
  { flags: "--no-config", summary: "Take no defaults from a project file" },
];

/** The options of the project file that choose the nodes. */
export const NODE_KEYS = ["nodeKind", "nodeBin", "nodeSource", "nodeTemplate", "nodeEnv", "proofs"] as const;
/** The options that refer to parts of a scenario file. */
export const SCENARIO_KEYS = ["programs", "set"] as const;

/** Adds the project file's defaults to the arguments, and its variables to the environment. @throws CodedError */
export async function withProject(command: Command, args: Arguments, context: CliContext): Promise<Configured> {
  const flags = flagsOf(command).map(({ long }) => long);
  const isWanted =
    flags.includes("config") ||
    command.fromProject ||
    flags.includes("retire-bug") ||
    (flags.includes("out") && !args.has("out"));
  // A search in a Kubernetes Job gets the project's values as flags, so it reads no project file.
  const path = isWanted && context.env[JOB_WORKERS] === undefined ? projectFile(args, context) : undefined;
  if (path === undefined) return { args, placed: (thrown) => thrown };
  // Imported on demand, because the loader is slow to load.
  const [{ loadProject }, { applyProject }] = await Promise.all([import("./load.ts"), import("./apply.ts")]);
  return applyProject(await loadProject(path, context), flags, args, context, command.fromProject?.(args));
}

/** Returns the context in which a command with these arguments loads its files. */
export function loadingContext(args: Arguments, context: CliContext): CliContext {
  const given = args.value("config");
  return given === undefined ? context : { ...context, namedProject: resolve(context.folder, given) };
}

function projectFile(args: Arguments, { folder }: CliContext): string | undefined {
  const given = args.value("config");
  if (args.has("no-config")) {
    const other = ["config", "preset"].find(args.has);
    if (other) throw optionError(`--no-config can't be used with --${other}`, "Omit one of the two flags.");
    return undefined;
  }
  if (given !== undefined) {
    if (attempt(() => statSync(resolve(folder, given)))?.isFile()) return resolve(folder, given);
    throw invalidFlag("--config", given, "There is no such file.");
  }
  const found = nearestProject(folder);
  if (found !== undefined || !args.has("preset")) return found;
  throw optionError(`--preset needs a project file, but there is no ${PROJECT_FILE}`, "nomos-run init writes one.");
}

import { statSync } from "node:fs";
import { join, resolve } from "node:path";
import { invalidFlag, optionError } from "../../core/refusals.ts";
import { attempt } from "../../host/files/attempt.ts";
import { foldersAbove } from "../../host/files/paths.ts";
import { PROJECT_FILE } from "../../loader/project/config.ts";
import type { Arguments } from "../arguments.ts";
import type { Command, OptionSpec } from "../command.ts";
import { flagsOf } from "../read-arguments.ts";
import type { World } from "../world.ts";
import type { Configured } from "./apply.ts";

/** The commands with these flags take all their defaults from the project file. Others take only `out` and `retireFault`. */
export const PROJECT_OPTIONS: readonly OptionSpec[] = [
  { flags: "--setup <name>", summary: "Use this set-up of the project file" },
  { flags: "--config <file>", summary: `The project file; by default ${PROJECT_FILE} in this folder or above` },
  { flags: "--no-config", summary: "Take no defaults from a project file" },
];

/** Adds the project file's defaults to the arguments, and its variables to the environment. @throws CodedError */
export async function withProject(command: Command, args: Arguments, world: World): Promise<Configured> {
  const flags = flagsOf(command).map(({ long }) => long);
  const isWanted =
    flags.includes("config") || flags.includes("retire-fault") || (flags.includes("out") && !args.has("out"));
  const path = isWanted ? projectFile(args, world) : undefined;
  if (path === undefined) return { args, placed: (thrown) => thrown };
  // Imported on demand, because the loader is slow to load.
  const [{ loadProject }, { applyProject }] = await Promise.all([import("./load.ts"), import("./apply.ts")]);
  return applyProject(await loadProject(path, world), flags, args, world);
}

/** Returns the world in which a command with these arguments loads its files. */
export function loadingWorld(args: Arguments, world: World): World {
  const given = args.value("config");
  return given === undefined ? world : { ...world, namedProject: resolve(world.folder, given) };
}

function projectFile(args: Arguments, { folder }: World): string | undefined {
  const given = args.value("config");
  if (args.has("no-config")) {
    const other = ["config", "setup"].find(args.has);
    if (other) throw optionError(`--no-config can't be used with --${other}`, "Omit one of the two flags.");
    return undefined;
  }
  if (given !== undefined) {
    if (attempt(() => statSync(resolve(folder, given)))?.isFile()) return resolve(folder, given);
    throw invalidFlag("--config", given, "There is no such file.");
  }
  const found = [folder, ...foldersAbove(folder)]
    .map((place) => join(place, PROJECT_FILE))
    .find((path, i) => {
      const file = attempt(() => statSync(path));
      // The file is code, and anybody can put one into a shared folder such as /tmp.
      return file?.isFile() && (i === 0 || [0, process.getuid?.()].includes(file.uid));
    });
  if (found !== undefined || !args.has("setup")) return found;
  throw optionError(`--setup needs a project file, but there is no ${PROJECT_FILE}`, "nomos-run init writes one.");
}

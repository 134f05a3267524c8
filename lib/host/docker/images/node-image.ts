import { existsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Clock } from "../../../core/clock.ts";
import { CodedError } from "../../../core/errors.ts";
import type { Executable } from "../../../model/node/node-program.ts";
import { BUILD, isSameBuild } from "../../runtime/build-stamp.ts";
import { insideExecutable } from "../../runtime/self.ts";
import type { Engine } from "../engine/engine.ts";
import { BUILD_LABEL, type BuiltImage, buildImage, type ImageRecipe, type NamedRecipe } from "./image.ts";
import { archiveBeside, loadNodeImage } from "./image-archive.ts";
import { filesAt, type RootFile, rootFilesOf } from "./root-files.ts";

/** Name of the embedded node's image; its tag is a digest of its contents. */
export const NODE_IMAGE = "nomos-run-node";
/** Path of this program in the image. */
export const PROGRAM_PATH = "/usr/bin/nomos-run";

export function nodeImageRecipe(files: readonly RootFile[]): ImageRecipe {
  return { files, command: [PROGRAM_PATH] };
}

/**
 * Builds the embedded node's image from this executable and its libraries, or finds the existing one. That only works
 * on Linux with the same architecture as the engine. Otherwise it uses an image of this build that is already in the
 * engine, or else the release's archive next to the executable.
 * @param options.archive an image archive to load in any case
 * @throws CodedError NR-DOCKER-*
 */
export async function buildNodeImage(
  engine: Engine,
  options: {
    readonly clock: Clock;
    readonly name?: string | undefined;
    readonly archive?: string | undefined;
    readonly force?: boolean;
  },
): Promise<BuiltImage> {
  const { clock, name, archive, force = false } = options;
  if (archive !== undefined) return await loadNodeImage(engine, archive, { name, force });
  const recipe = process.arch === processorOf(engine.architecture) ? await ownRecipe(clock) : null;
  if (recipe) return await buildImage(engine, { ...recipe, name: name ?? recipe.name, force });
  const there = name === undefined && !force ? await imageOfThisBuild(engine) : null;
  if (there) return there;
  const beside = archiveBeside(join(programFolder(), archiveName(engine.architecture)));
  if (beside !== null) return await loadNodeImage(engine, beside, { name, force });
  const hint = `Put the release's ${archiveName(engine.architecture)} into ${programFolder()}, or pass its path: nomos-run task build-image archive=FILE.`;
  const message = `can't build a node image for linux/${engine.architecture} from this program on ${process.platform}-${process.arch}`;
  throw new CodedError("NR-DOCKER-PROGRAM", message, { hint });
}

/** Returns the file name of a release's image for a processor. @param architecture Docker's name of the processor */
export function archiveName(architecture: string): string {
  return `nomos-run-image-linux-${processorOf(architecture)}.tar`;
}

/** Returns the recipe for the nomos-run image; null without a Linux executable. A checkout uses the one in `dist`. */
export async function ownRecipe(clock: Clock): Promise<NamedRecipe | null> {
  const file = insideExecutable() ? process.execPath : join(programFolder(), "nomos-run");
  if (process.platform !== "linux" || !existsSync(file)) return null;
  return { ...nodeImageRecipe(await rootFilesOf({ file, path: PROGRAM_PATH }, clock)), name: NODE_IMAGE };
}

/** Returns the recipe for an image that contains a local executable and its C libraries. */
export async function programRecipe({ path: file, extras = {} }: Executable, clock: Clock): Promise<NamedRecipe> {
  const path = `/usr/bin/${basename(file)}`;
  const others = await Promise.all(Object.entries(extras).map(([place, source]) => filesAt(source, place)));
  const name = basename(file)
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, "-");
  return { name: `nomos-run-${name}`, files: await rootFilesOf({ file, path }, clock, others.flat()), command: [path] };
}

/** Converts Docker's name for a processor architecture to Node's. */
export function processorOf(architecture: string): string {
  return architecture === "amd64" ? "x64" : architecture;
}

/** Returns this program's folder; for sources and packages, the folder with the build output. */
export function programFolder(): string {
  return insideExecutable() ? dirname(process.execPath) : fileURLToPath(new URL("../../../../dist", import.meta.url));
}

/** Finds an image of this exact build under any name. */
export async function imageOfThisBuild(engine: Engine): Promise<BuiltImage | null> {
  const filters = { label: [BUILD_LABEL] };
  const images = await engine.does(`look for an image of ${BUILD}`, (docker) => docker.listImages({ filters }));
  const found = images.find(({ Labels, RepoTags }) => isSameBuild(Labels?.[BUILD_LABEL] ?? "") && RepoTags?.[0]);
  return found?.RepoTags?.[0] === undefined ? null : { name: found.RepoTags[0], id: found.Id, skipped: true };
}

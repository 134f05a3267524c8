import { createHash } from "node:crypto";
import { createWriteStream } from "node:fs";
import { Readable } from "node:stream";
import { buffer, text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import type Docker from "dockerode";
import { CodedError, systemCode } from "../../../core/errors.ts";
import { writeError } from "../../files/disk-errors.ts";
import type { Engine } from "../engine/engine.ts";
import { engineError, ifThere } from "../engine/errors.ts";
import { contentOf, digestOf, IMAGE_HOME, IMAGE_USER, type RootFile } from "./root-files.ts";
import { folderEntry, parentFolders, type TarEntry, tarOf } from "./tar-stream.ts";

export interface BuiltImage {
  readonly name: string;
  /** The image's id, in the form `sha256:...`. */
  readonly id: string;
  /** True if the engine already had the image. */
  readonly skipped: boolean;
}

/**
 * Builds an image of exactly these files, or finds the existing one: its tag is a digest of the contents. Downloads
 * nothing and runs no program in the image.
 * @param options.name a name without a tag, or with a fixed tag to use instead of the digest
 * @throws CodedError NR-DOCKER-*
 */
export async function buildImage(engine: Engine, options: BuildOptions): Promise<BuiltImage> {
  const inputs = await inputsOf(options);
  return await foundOrBuilt(engine, options, inputs, async (docker, place) => {
    const changes = instructionsOf(options, inputs);
    const settings = { ...place, changes, platform: `linux/${engine.architecture}` };
    await progressOf(await docker.importImage(Readable.from(tarOf(entriesOf(options))), settings));
  });
}

/** The name of the archive in a build context that contains the image's files. */
export const ROOT_ARCHIVE = "root.tar";

/** Returns the name of the image that `buildImage` would make, and a build context for the same image. */
export async function buildContextOf(options: BuildOptions) {
  const inputs = await inputsOf(options);
  const dockerfile = ["FROM scratch", `ADD ${ROOT_ARCHIVE} /`, ...instructionsOf(options, inputs), ""].join("\n");
  const files = [
    { path: "Dockerfile", content: dockerfile },
    { path: ROOT_ARCHIVE, content: await buffer(Readable.from(tarOf(entriesOf(options)))) },
  ];
  return { name: taggedName(options.name, inputs), files };
}

function instructionsOf(options: BuildOptions, inputs: string): string[] {
  const { Labels, User, WorkingDir, Entrypoint, Env } = configOf(options, inputs);
  return [
    ...Object.entries(Labels).map(([label, value]) => `LABEL ${label}=${JSON.stringify(value)}`),
    `ENTRYPOINT ${JSON.stringify(Entrypoint)}`,
    `USER ${User}`,
    `WORKDIR ${WorkingDir}`,
    ...Env.map((each) => `ENV ${each}`),
  ];
}

/**
 * Builds an image of these files on top of another image in the engine, or finds the existing one. Runs no program in
 * it.
 * @throws CodedError NR-DOCKER-IMAGE if the engine doesn't have the base image, or has it for another processor
 */
export async function buildImageOn(engine: Engine, base: string, options: BuildOptions): Promise<BuiltImage> {
  const baseImage = await neededImage(engine, base);
  if (baseImage.Architecture !== engine.architecture) {
    const message = `the image ${base} is for ${baseImage.Architecture}, but the engine's machine is ${engine.architecture}`;
    throw new CodedError("NR-DOCKER-IMAGE", message, {
      hint: `Pull the image for that architecture: docker pull --platform linux/${engine.architecture} ${base}.`,
    });
  }
  const inputs = await inputsOf({ ...options, labels: { ...options.labels, base: baseImage.Id } });
  return await foundOrBuilt(engine, options, inputs, async (docker, place) => {
    const container = await docker.createContainer({ ...configOf(options, inputs), Image: base });
    try {
      await container.putArchive(Readable.from(tarOf(entriesOf(options))), { path: "/" });
      await container.commit(place);
    } finally {
      await container.remove({ force: true });
    }
  });
}

async function foundOrBuilt(
  engine: Engine,
  options: BuildOptions,
  inputs: string,
  build: (docker: Docker, place: { readonly repo: string; readonly tag: string }) => Promise<void>,
): Promise<BuiltImage> {
  const name = taggedName(options.name, inputs);
  const there = options.force ? null : await imageOfInputs(engine, name, inputs);
  if (there) return there;
  const colon = name.lastIndexOf(":");
  const place = { repo: name.slice(0, colon), tag: name.slice(colon + 1) };
  await engine.does(`build the image ${name}`, (docker) => build(docker, place));
  return await madeImage(engine, name);
}

/** Finds the image with this name if it was built from these inputs. */
export async function imageOfInputs(engine: Engine, name: string, inputs: string): Promise<BuiltImage | null> {
  const there = await imageNamed(engine, name);
  return there?.Config.Labels?.[INPUTS_LABEL] === inputs ? { name, id: there.Id, skipped: true } : null;
}

/** Returns an image that was just built or loaded. */
export async function madeImage(engine: Engine, name: string): Promise<BuiltImage> {
  const made = await imageNamed(engine, name);
  if (made) return { name, id: made.Id, skipped: false };
  throw new CodedError(
    "NR-DOCKER-REFUSED",
    `the image ${name} is missing from the engine right after it was built or loaded`,
  );
}

/**
 * Writes an image to a file, as `docker save` does.
 * @throws CodedError NR-DOCKER-IMAGE if the engine doesn't have the image; NR-HOST-DISK-FULL
 */
export async function saveImage(engine: Engine, name: string, file: string): Promise<void> {
  await neededImage(engine, name);
  const saved = await engine.does(`save the image ${name}`, async (docker) => await docker.getImage(name).get());
  await pipeline(saved, createWriteStream(file)).catch((thrown: unknown) => {
    const isFull = ["ENOSPC", "EDQUOT"].includes(systemCode(thrown) ?? "");
    throw isFull ? writeError(file, thrown, "task") : engineError(`save the image ${name}`, engine.address, thrown);
  });
}

/** Returns the details of an image that the engine must have. @throws CodedError NR-DOCKER-IMAGE */
export async function neededImage(engine: Engine, name: string): Promise<Docker.ImageInspectInfo> {
  const found = await imageNamed(engine, name);
  if (found) return found;
  throw new CodedError("NR-DOCKER-IMAGE", `the engine doesn't have the image ${name}`, {
    hint: `nomos-run doesn't pull images. Fetch it with docker pull ${name}, or load it from a file with docker load -i FILE.`,
  });
}

/** Returns the details of an image; null if the engine doesn't have it. */
export async function imageNamed(engine: Engine, name: string): Promise<Docker.ImageInspectInfo | null> {
  return await engine.does(`inspect the image ${name}`, (docker) => ifThere(docker.getImage(name).inspect()));
}

/**
 * Waits for the end of an engine's progress report, which has one JSON document per line. Rejects if the report
 * contains an error: the engine sends those after the status 200.
 */
export async function progressOf(stream: NodeJS.ReadableStream): Promise<void> {
  for (const line of (await text(stream)).split("\n")) {
    const { error } = line.trim() === "" ? {} : (JSON.parse(line) as { readonly error?: string });
    if (error !== undefined) throw Object.assign(new Error(error), { statusCode: 200, json: { message: error } });
  }
}

/** Image label with the digest of the image's contents. */
export const INPUTS_LABEL = "nomos-run.inputs";

/** This image label records which build of nomos-run the image contains. */
export const BUILD_LABEL = "nomos-run.build";

export interface ImageRecipe {
  readonly files: readonly RootFile[];
  /** Additional folders that the image's user can write to, besides its own and `/tmp`. */
  readonly folders?: readonly string[];
  /** The program and its first arguments; a container's command follows them. */
  readonly command: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** Extra labels. The label with the content digest is always added. */
  readonly labels?: Readonly<Record<string, string>>;
}

export type NamedRecipe = ImageRecipe & { readonly name: string };
type BuildOptions = NamedRecipe & { readonly force?: boolean };

/** Returns the SHA-256 of everything that makes up an image, in hexadecimal. Equal images have equal digests. */
export async function inputsOf({ files, folders = [], command, env = {}, labels = {} }: ImageRecipe): Promise<string> {
  const recipe = [
    ...(await digestOf(files)),
    ...command,
    `user ${IMAGE_USER}`,
    `in ${IMAGE_HOME}`,
    ...folders.map((path) => `folder ${path}`),
    ...Object.entries({ ...env, ...labels }).map(([name, value]) => `${name}=${value}`),
  ];
  return createHash("sha256").update(recipe.join("\n")).digest("hex");
}

/**
 * Returns an image's configuration, with the field names of the Docker image specification.
 * @param inputs the result of {@link inputsOf}
 */
export function configOf({ command, env = {}, labels }: ImageRecipe, inputs: string) {
  return {
    Labels: { ...labels, [INPUTS_LABEL]: inputs },
    User: `${IMAGE_USER}:${IMAGE_USER}`,
    WorkingDir: IMAGE_HOME,
    Entrypoint: [...command],
    Env: Object.entries(env).map(([name, value]) => `${name}=${value}`),
  };
}

/** Returns the name unchanged if it has a tag. Otherwise uses the start of the digest as the tag. */
export function taggedName(name: string, inputs: string): string {
  return name.includes(":", name.lastIndexOf("/") + 1) ? name : `${name}:${inputs.slice(0, 12)}`;
}

/** Yields the image's whole file system, each folder once and before its files. */
export async function* entriesOf({ files, folders = [] }: ImageRecipe): AsyncGenerator<TarEntry> {
  yield folderEntry("tmp/", 0o1777, 0);
  const made = new Set(["tmp"]);
  for (const path of [IMAGE_HOME, ...folders]) {
    yield folderEntry(`${path.slice(1)}/`, 0o755, IMAGE_USER);
    made.add(path.slice(1));
  }
  for (const file of files) {
    for (const path of parentFolders(file.path.slice(1))) {
      if (!made.has(path)) yield folderEntry(`${path}/`, 0o755, 0);
      made.add(path);
    }
    const { size, bytes } = await contentOf(file);
    yield { path: file.path.slice(1), mode: file.mode, owner: 0, size, bytes };
  }
}

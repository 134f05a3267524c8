import { EventEmitter, on } from "node:events";
import { createReadStream, existsSync, readdirSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { PassThrough, Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { list } from "tar";
import { CodedError, errorText } from "../../../core/errors.ts";
import { BUILD, isSameBuild } from "../../runtime/build-stamp.ts";
import type { Engine } from "../engine/engine.ts";
import { BUILD_LABEL, type BuiltImage, INPUTS_LABEL, imageOfInputs, madeImage, progressOf } from "./image.ts";
import { type ArchivedImage, entryName, imagesOf } from "./image-layout.ts";
import { fileEntries, type TarEntry, tarOf } from "./tar-stream.ts";

/** Matches file name suffixes such as `.tar`, ` (1).tar` and `.tar (1).gz`. */
const ARCHIVE_END = /^( ?\(\d+\))?\.tar( ?\(\d+\))?(\.gz|\.zst)?$/;
/** Magic numbers of the compression formats that nomos-run can't unpack. */
const UNSUPPORTED_FORMATS = { bzip2: "425a68", xz: "fd377a585a00" };

/**
 * Loads an archive of the embedded node's image into an engine, unless the engine has that image.
 * @param options.name another name for the image
 * @throws CodedError NR-DOCKER-ARCHIVE if the file isn't an image archive, or its image is for another machine or build;
 *   other NR-DOCKER-*
 */
export async function loadNodeImage(
  engine: Engine,
  path: string,
  options: { readonly name?: string | undefined; readonly force?: boolean },
): Promise<BuiltImage> {
  const image = await imageFor(engine, path);
  const build = image.labels[BUILD_LABEL] ?? "another program";
  if (!isSameBuild(build)) throw refused(`${path} contains ${build}, but this program is ${BUILD}`);
  const name = options.name ?? nameOf(image);
  const there = options.force ? null : await imageOfInputs(engine, name, image.labels[INPUTS_LABEL] ?? "");
  return there ?? (await load(engine, path, image, name));
}

/**
 * Loads the first image in an archive that fits the engine's machine.
 * @throws CodedError NR-DOCKER-ARCHIVE and other NR-DOCKER-*
 */
export async function loadImage(engine: Engine, path: string): Promise<BuiltImage> {
  const image = await imageFor(engine, path);
  return await load(engine, path, image, nameOf(image));
}

/**
 * Finds the newest copy of an archive beside this program. It may be compressed, or have the name that a browser gives
 * a second download.
 * @param path the archive's path in a release, `.../NAME.tar`
 */
export function archiveBeside(path: string): string | null {
  const folder = dirname(path);
  const names = existsSync(folder) ? readdirSync(folder) : [];
  const stem = basename(path, ".tar");
  const own = names.filter((name) => name.startsWith(stem) && ARCHIVE_END.test(name.slice(stem.length)));
  const paths = own.map((name) => join(folder, name));
  return paths.toSorted((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs)[0] ?? null;
}

async function load(engine: Engine, path: string, image: ArchivedImage, name: string): Promise<BuiltImage> {
  await engine.does(`load the image ${name}`, async (docker) => {
    const archive = Readable.from(tarOf(dockerLayout(path, image, name)));
    await progressOf(await docker.loadImage(archive, { quiet: true }));
  });
  return await madeImage(engine, name);
}

/**
 * Yields one image in a layout that every engine can read. Engines before version 25 need a `manifest.json`, and keep
 * only the last image of an archive for several architectures.
 */
async function* dockerLayout(path: string, image: ArchivedImage, name: string): AsyncGenerator<TarEntry> {
  yield* filesOf(path, new Set([image.config, ...image.layers]));
  const manifest = [{ Config: image.config, RepoTags: [name], Layers: image.layers }];
  yield* fileEntries([{ path: "manifest.json", content: JSON.stringify(manifest) }], 0);
}

/** Reads the named files of an archive, each once. */
async function* filesOf(path: string, names: ReadonlySet<string>): AsyncGenerator<TarEntry> {
  const archive = new EventEmitter();
  const over = new AbortController();
  const entries = on(archive, "file", { close: ["end"], signal: over.signal });
  const wanted = new Set(names);
  const read = list({
    file: path,
    strict: true,
    maxDecompressionRatio: Number.POSITIVE_INFINITY,
    onReadEntry: (entry) => {
      const name = entryName(entry.path);
      if (over.signal.aborted || !entry.type.endsWith("File") || !wanted.delete(name)) return;
      // Stream the file with backpressure, so that it is read no faster than the engine accepts it.
      const bytes = entry.pipe(new PassThrough());
      bytes.once("close", () => entry.resume()); // The engine may stop before the end.
      archive.emit("file", { path: name, mode: 0o644, owner: 0, size: entry.size, bytes } satisfies TarEntry);
    },
  }).then(
    () => archive.emit("end"),
    (thrown: unknown) => over.abort(thrown),
  );
  try {
    for await (const [entry] of entries) yield entry as TarEntry;
    await read;
  } catch (thrown) {
    throw over.signal.aborted ? over.signal.reason : thrown;
  } finally {
    over.abort();
  }
}

/** Finds the image in an archive that matches the engine's architecture. */
async function imageFor({ architecture }: Engine, path: string): Promise<ArchivedImage> {
  const images = await imagesOf(path).catch(async (thrown: unknown) => {
    const format = await unsupportedFormat(path);
    const text = errorText(thrown).replace(/^TAR_\w+: /, "");
    const isTruncated = /truncated|unexpected end/i.test(text);
    const why = format ? `it is compressed with ${format}` : isTruncated ? `it is truncated (${text})` : text;
    throw new CodedError("NR-DOCKER-ARCHIVE", `${path} is not an image archive: ${why}`, {
      hint: format
        ? `Decompress it first: ${format} -d FILE.`
        : "Create one with docker save, or use nomos-run-image-linux-x64.tar or -arm64.tar from a release.",
      cause: thrown,
    });
  });
  const image = images.find((each) => each.architecture === architecture);
  if (image) return image;
  const others = [...new Set(images.map((each) => each.architecture))].join(" and ");
  throw refused(`${path} is for ${others}, but the engine's machine is ${architecture}`);
}

async function unsupportedFormat(path: string): Promise<string | null> {
  // The caller reports why the file can't be read.
  const head = await buffer(createReadStream(path, { end: 5 })).catch(() => null);
  return Object.entries(UNSUPPORTED_FORMATS).find(([, magic]) => head?.toString("hex").startsWith(magic))?.[0] ?? null;
}

/** Returns the image's name; an unnamed image is named after its digest. */
function nameOf({ name, config }: ArchivedImage): string {
  return name ?? `nomos-run-loaded:${/[0-9a-f]{12}/.exec(config)?.[0] ?? "latest"}`;
}

function refused(message: string): CodedError {
  return new CodedError("NR-DOCKER-ARCHIVE", message, {
    hint: "Use an image for this version of nomos-run and the engine's architecture. For the embedded node, use nomos-run-image-linux-x64.tar or -arm64.tar from this program's release.",
  });
}

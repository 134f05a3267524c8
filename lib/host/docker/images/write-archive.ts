import { createHash } from "node:crypto";
import { createWriteStream } from "node:fs";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { CodedError } from "../../../core/errors.ts";
import { writeError } from "../../files/disk-errors.ts";
import { configOf, entriesOf, inputsOf, type NamedRecipe, taggedName } from "./image.ts";
import { fileEntries, folderEntry, tarOf } from "./tar-stream.ts";

/**
 * Builds an image without an engine, as an archive for `docker load`, `ctr images import` and similar commands:
 * https://github.com/moby/moby/blob/master/image/spec/v1.2.md. Equal files give equal archives.
 * @param processor the architecture, as in `process.arch`
 * @returns the image's name with its tag
 */
export async function writeImageArchive(
  path: string,
  recipe: NamedRecipe,
  processor: string = process.arch,
): Promise<string> {
  const inputs = await inputsOf(recipe);
  // The layer is too large to buffer, so it is generated twice: once to hash it and once to write it.
  const layer = () => tarOf(entriesOf(recipe));
  const { digest, size } = await measure(layer());
  const config = JSON.stringify({
    architecture: processor === "x64" ? "amd64" : processor,
    os: "linux",
    created: "1970-01-01T00:00:00Z",
    config: configOf(recipe, inputs),
    rootfs: { type: "layers", diff_ids: [`sha256:${digest}`] },
    history: [{ created: "1970-01-01T00:00:00Z", created_by: "nomos-run" }],
  });
  const name = taggedName(recipe.name, inputs);
  const configName = `${createHash("sha256").update(config).digest("hex")}.json`;
  const layerName = `${digest}/layer.tar`;
  const manifest = JSON.stringify([{ Config: configName, RepoTags: [name], Layers: [layerName] }]);
  const documents = [
    { path: "manifest.json", content: manifest },
    { path: configName, content: config },
  ];
  const entries = [
    ...fileEntries(documents, 0),
    folderEntry(`${digest}/`, 0o755, 0),
    { path: layerName, mode: 0o644, owner: 0, size, bytes: layer() },
  ];
  await pipeline(Readable.from(tarOf(entries)), createWriteStream(path)).catch((thrown: unknown) => {
    throw thrown instanceof CodedError ? thrown : writeError(path, thrown, "task");
  });
  return name;
}

async function measure(bytes: AsyncIterable<Uint8Array>) {
  const hash = createHash("sha256");
  let size = 0;
  for await (const chunk of bytes) {
    hash.update(chunk);
    size += chunk.length;
  }
  return { digest: hash.digest("hex"), size };
}

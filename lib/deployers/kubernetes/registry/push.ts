import { createHash } from "node:crypto";
import { createReadStream, rmSync } from "node:fs";
import { mkdtemp, readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { createGzip } from "node:zlib";
import { extract } from "tar";
import { must } from "../../../core/errors.ts";
import { entryName, imagesOf } from "../../../host/docker/images/image-layout.ts";
import { writeImageArchive } from "../../../host/docker/images/write-archive.ts";
import type { ImageVariant } from "./local-image.ts";
import type { Repository } from "./repository.ts";

const OCI = "application/vnd.oci.image";
const MANIFEST = `${OCI}.manifest.v1+json`;
const INDEX = `${OCI}.index.v1+json`;
/** The accepted manifest types. They include Docker's own, which images pushed by Docker have. */
const ACCEPTED = [
  MANIFEST,
  INDEX,
  ...["", ".list"].map((kind) => `application/vnd.docker.distribution.manifest${kind}.v2+json`),
];
const GZIP_MAGIC = "1f8b";

/** @throws CodedError NR-HOST-REGISTRY */
export async function hasTag(repository: Repository, tag: string): Promise<boolean> {
  return await repository.has(`manifests/${tag}`, { accept: ACCEPTED.join(", ") });
}

/**
 * Pushes an image for each processor under one tag. The tag comes last, so it never names an incomplete image.
 * @throws CodedError NR-HOST-REGISTRY
 */
export async function pushImage(repository: Repository, tag: string, variants: readonly ImageVariant[]): Promise<void> {
  const manifests = [];
  for (const variant of variants) {
    const scratch = await mkdtemp(join(tmpdir(), "nomos-run-push-"));
    const blobs = await blobsOf(variant, scratch).finally(() => rmSync(scratch, { recursive: true }));
    const config = await putBlob(repository, `${OCI}.config.v1+json`, blobs.config);
    const layers = [];
    for (const layer of blobs.layers) layers.push(await putBlob(repository, `${OCI}.layer.v1.tar+gzip`, layer));
    const pushed = await putManifest(repository, MANIFEST, { config, layers });
    manifests.push({ ...pushed, platform: { os: "linux", architecture: variant.architecture } });
  }
  await putManifest(repository, INDEX, { manifests }, tag);
}

/** Returns an image's configuration and its compressed layers. */
async function blobsOf(variant: ImageVariant, scratch: string) {
  const file = "archive" in variant ? variant.archive : join(scratch, "image.tar");
  if ("recipe" in variant) await writeImageArchive(file, variant.recipe);
  const image = must(
    (await imagesOf(file)).find(({ architecture }) => architecture === variant.architecture),
    `the image in ${file}`,
  );
  const wanted = [image.config, ...image.layers];
  await extract({ file, cwd: scratch, strict: true, filter: (path) => wanted.includes(entryName(path)) });
  const layers = await Promise.all(image.layers.map((layer) => gzipped(join(scratch, layer))));
  return { config: await readFile(join(scratch, image.config)), layers };
}

async function gzipped(path: string): Promise<Buffer<ArrayBuffer>> {
  if ((await buffer(createReadStream(path, { end: 1 }))).toString("hex") === GZIP_MAGIC) return await readFile(path);
  // Higher compression levels take much longer, and save little on an executable.
  return await pipeline(createReadStream(path), createGzip({ level: 1 }), buffer);
}

function descriptorOf(mediaType: string, bytes: Uint8Array) {
  return { mediaType, digest: `sha256:${createHash("sha256").update(bytes).digest("hex")}`, size: bytes.length };
}

/** Uploads a blob, unless the repository has it. */
async function putBlob(repository: Repository, mediaType: string, body: Buffer<ArrayBuffer>) {
  const descriptor = descriptorOf(mediaType, body);
  const { digest } = descriptor;
  if (await repository.has(`blobs/${digest}`)) return descriptor;
  const location = (await repository.ask("blobs/uploads/", { method: "POST" }, [202])).headers.get("location") ?? "";
  const target = `${location}${location.includes("?") ? "&" : "?"}digest=${digest}`;
  await repository.ask(target, { method: "PUT", headers: { "content-type": "application/octet-stream" }, body }, [201]);
  return descriptor;
}

async function putManifest(repository: Repository, mediaType: string, fields: object, tag?: string) {
  const body = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType, ...fields }));
  const descriptor = descriptorOf(mediaType, body);
  const request = { method: "PUT", headers: { "content-type": mediaType }, body } as const;
  await repository.ask(`manifests/${tag ?? descriptor.digest}`, request, [200, 201]);
  return descriptor;
}

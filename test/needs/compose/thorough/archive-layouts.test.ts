import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { copyFileSync, mkdirSync, readFileSync, symlinkSync, truncateSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import test from "node:test";
import { gzipSync } from "node:zlib";
import { engineAddress } from "../../../../lib/host/docker/engine/address.ts";
import { connectEngine } from "../../../../lib/host/docker/engine/engine.ts";
import { buildImage, imageNamed } from "../../../../lib/host/docker/images/image.ts";
import { archiveBeside, loadImage } from "../../../../lib/host/docker/images/image-archive.ts";
import { rootFilesOf } from "../../../../lib/host/docker/images/root-files.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { isArchive } from "../../../../lib/tasks/option-checks.ts";
import { scratch } from "../../../support/program.ts";

const run = (program: string, ...args: string[]) => execFileSync(program, args, { encoding: "utf8" }).trim();
const docker = (...args: string[]) => run("docker", ...args);
const sha256 = (bytes: Uint8Array) => createHash("sha256").update(bytes).digest("hex");

/** A folder to pack into an archive. */
class Layout {
  readonly folder: string;

  constructor(folder: string) {
    this.folder = folder;
  }

  write(path: string, content: Uint8Array | object): this {
    const file = join(this.folder, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, content instanceof Uint8Array ? content : JSON.stringify(content));
    return this;
  }

  /** Writes content under its digest and returns its descriptor. */
  blob(mediaType: string, content: Uint8Array | object) {
    const bytes = content instanceof Uint8Array ? content : Buffer.from(JSON.stringify(content));
    this.write(`blobs/sha256/${sha256(bytes)}`, bytes);
    return { mediaType, digest: `sha256:${sha256(bytes)}`, size: bytes.length };
  }

  pack(file: string, ...options: string[]): string {
    run("tar", "-C", this.folder, ...options, "-cf", file, ".");
    return file;
  }
}

const OCI = "application/vnd.oci.image";

test("nomos-run loads an image from archives in every supported layout and compression format", async (t) => {
  const cwd = scratch(t);
  const engine = await connectEngine(engineAddress({}), systemClock);
  const { architecture } = engine;
  const tag = `nomos-run-test-${process.pid}`;
  const command = ["/usr/bin/echo", "it is"];
  const built = await buildImage(engine, {
    name: `${tag}:built`,
    files: await rootFilesOf({ file: "/bin/echo", path: "/usr/bin/echo" }, systemClock),
    command,
  });
  docker("save", "-o", join(cwd, "plain.tar"), built.name);
  docker("save", "-o", join(cwd, "nameless.tar"), built.id);
  mkdirSync(join(cwd, "plain"));
  run("tar", "-C", join(cwd, "plain"), "-xf", join(cwd, "plain.tar"));
  const plain = (path: string) => readFileSync(join(cwd, "plain", path));
  const [listed] = JSON.parse(plain("manifest.json").toString());
  const config = JSON.parse(plain(listed.Config).toString());
  const layer = plain(listed.Layers[0]);
  docker("image", "rm", "-f", built.id);
  const layout = (name: string) => new Layout(join(cwd, name));

  // The layout of Docker 25 and newer: blobs instead of named files, with both manifest.json and index.json.
  const newer = layout("newer");
  const blobs = {
    config: newer.blob(`${OCI}.config.v1+json`, config),
    layer: newer.blob(`${OCI}.layer.v1.tar`, layer),
  };
  const path = ({ digest }: { digest: string }) => `blobs/${digest.replace(":", "/")}`;
  const manifest = { schemaVersion: 2, config: blobs.config, layers: [blobs.layer] };
  const named = (name: string) => ({
    "io.containerd.image.name": `docker.io/library/${name}`,
    "org.opencontainers.image.ref.name": name.split(":")[1],
  });
  newer
    .write("oci-layout", { imageLayoutVersion: "1.0.0" })
    .write("index.json", {
      manifests: [{ ...newer.blob(`${OCI}.manifest.v1+json`, manifest), annotations: named("x:1") }],
    })
    .write("manifest.json", [{ Config: path(blobs.config), RepoTags: [`${tag}:newer`], Layers: [path(blobs.layer)] }]);

  // The layout of builders and registries: an index of indexes, an incomplete image for another architecture, a build
  // record.
  const several = layout("several");
  const packed = several.blob(`${OCI}.layer.v1.tar+gzip`, gzipSync(layer));
  const other = { ...config, architecture: architecture === "amd64" ? "arm64" : "amd64" };
  const elsewhere = { mediaType: `${OCI}.layer.v1.tar`, digest: `sha256:${"0".repeat(64)}`, size: 1 };
  const unknown = { architecture: "unknown", os: "unknown", rootfs: {} };
  const manifests = [
    { schemaVersion: 2, config: several.blob(`${OCI}.config.v1+json`, other), layers: [elsewhere] },
    { schemaVersion: 2, config: several.blob(`${OCI}.config.v1+json`, unknown), layers: [] },
    { schemaVersion: 2, config: several.blob(`${OCI}.config.v1+json`, config), layers: [packed] },
  ].map((each) => several.blob(`${OCI}.manifest.v1+json`, each));
  const inner = several.blob(`${OCI}.index.v1+json`, { schemaVersion: 2, manifests });
  several.write("index.json", { manifests: [{ ...inner, annotations: named(`${tag}:several`) }] });

  // Older versions write identical layers once and link to them.
  const twice = layout("twice").write("a/layer.tar", layer);
  mkdirSync(join(twice.folder, "b"));
  symlinkSync("../a/layer.tar", join(twice.folder, "b/layer.tar"));
  const ids = [`sha256:${sha256(layer)}`, `sha256:${sha256(layer)}`];
  twice
    .write("c.json", { ...config, history: [], rootfs: { type: "layers", diff_ids: ids } })
    .write("manifest.json", [{ Config: "c.json", RepoTags: [`${tag}:twice`], Layers: ["a/layer.tar", "b/layer.tar"] }]);

  copyFileSync(join(cwd, "plain.tar"), join(cwd, "copy.tar"));
  run("gzip", join(cwd, "copy.tar"));
  const rows: readonly [archive: string, name: string | RegExp][] = [
    [join(cwd, "plain.tar"), `${tag}:built`],
    [join(cwd, "copy.tar.gz"), `${tag}:built`],
    [join(cwd, "nameless.tar"), /^nomos-run-loaded:[0-9a-f]{12}$/],
    [newer.pack(join(cwd, "newer (1).tar")), `${tag}:newer`],
    [several.pack(join(cwd, "several.tar.zst"), "--zstd"), `${tag}:several`],
    [twice.pack(join(cwd, "twice.tar")), `${tag}:twice`],
  ];
  for (const [archive, name] of rows) {
    const { name: loaded } = await loadImage(engine, archive);
    if (typeof name === "string") assert.equal(loaded, name, archive);
    else assert.match(loaded, name);
    assert.equal(docker("run", "--rm", "--network=none", loaded, "here"), "it is here", archive);
    docker("image", "rm", "-f", loaded);
  }

  // The engine reports errors after the status 200.
  const altered = { ...config, rootfs: { type: "layers", diff_ids: [`sha256:${"1".repeat(64)}`] } };
  const odd = layout("odd").write("c.json", altered).write("l.tar", layer);
  odd.write("manifest.json", [{ Config: "c.json", RepoTags: [`${tag}:odd`], Layers: ["l.tar"] }]);
  await assert.rejects(loadImage(engine, odd.pack(join(cwd, "odd.tar"))), {
    code: "NR-DOCKER-REFUSED",
    message: new RegExp(`^can't load the image ${tag}:odd: invalid diffID for layer 0: expected "sha256:111`),
  });
  assert.equal(await imageNamed(engine, `${tag}:odd`), null);

  run("xz", "-0", join(cwd, "odd.tar"));
  truncateSync(join(cwd, "plain.tar"), 900_000);
  truncateSync(join(cwd, "several.tar.zst"), 300_000);
  truncateSync(join(cwd, "copy.tar.gz"), 300_000);
  const partial = layout("partial").write("c.json", config);
  partial.write("manifest.json", [{ Config: "c.json", RepoTags: null, Layers: ["gone.tar"] }]);
  const refused: readonly [archive: string, why: RegExp][] = [
    [join(cwd, "plain.tar"), /plain\.tar is not an image archive: it is truncated/],
    [join(cwd, "copy.tar.gz"), /copy\.tar\.gz is not an image archive: it is truncated/],
    [join(cwd, "several.tar.zst"), /several\.tar\.zst is not an image archive: it is truncated/],
    [join(cwd, "odd.tar.xz"), /is not an image archive: it is compressed with xz$/],
    [partial.pack(join(cwd, "partial.tar")), /it is incomplete: gone\.tar is missing/],
    [
      layout("root").write("etc/passwd", {}).pack(join(cwd, "root.tar")),
      /it was written by docker export, which saves a container's files/,
    ],
  ];
  for (const [archive, message] of refused) {
    await assert.rejects(loadImage(engine, archive), { code: "NR-DOCKER-ARCHIVE", message }, archive);
  }
});

test("nomos-run recognises an archive by its name, even if a browser has added a suffix such as (1)", (t) => {
  const files = [
    "a.tar",
    "a (1).tar",
    "a.tar (1).gz",
    "a.tar.gz",
    "a.TAR",
    "a.tgz",
    "a.tar.zst",
    "a.tar.1",
    "./image",
    "/x/y",
  ];
  assert.deepEqual(
    files.filter((name) => !isArchive(name)),
    [],
  );
  const images = [
    "prom/prometheus",
    "prom/prometheus:v3.1.0",
    "localhost:5000/a.b/c:1",
    "star:latest",
    "a.tar:1",
    "A B",
  ];
  assert.deepEqual(images.filter(isArchive), []);

  const folder = scratch(t);
  const image = join(folder, "nomos-run-image-linux-x64.tar");
  assert.equal(archiveBeside(join(folder, "none", "a.tar")), null);
  for (const name of ["nomos-run-image-linux-x64.tar.sha256", "nomos-run-image-linux-x64-old.tar"]) {
    writeFileSync(join(folder, name), "");
  }
  assert.equal(archiveBeside(image), null);
  writeFileSync(join(folder, "nomos-run-image-linux-x64 (1).tar"), "");
  assert.equal(archiveBeside(image), join(folder, "nomos-run-image-linux-x64 (1).tar"));
});

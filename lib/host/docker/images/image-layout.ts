import { posix } from "node:path";
import { list } from "tar";

/** Archive entries larger than this are assumed to be layers rather than JSON metadata, and aren't read. */
const MAX_DOCUMENT_BYTES = 2 ** 20;
/** Indexes that are nested deeper than this are treated as a cycle. */
const MAX_DEPTH = 8;

export interface ArchivedImage {
  /** The image's name and tag; null if it is untagged. */
  readonly name: string | null;
  /** Docker's name for the processor architecture, such as `amd64` or `arm64`. */
  readonly architecture: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Path of the image's configuration in the archive. */
  readonly config: string;
  /** Paths of the layers in the archive, the lowest first. */
  readonly layers: readonly string[];
}

interface Contents {
  /** The contents of small files, by name. */
  readonly documents: ReadonlyMap<string, string>;
  readonly files: ReadonlySet<string>;
  /** Link targets by name: `docker save` writes identical layers only once. */
  readonly links: ReadonlyMap<string, string>;
}

/**
 * Lists the images of an archive in either layout: `docker save` writes a `manifest.json`, and the Open Container
 * Initiative's layout has an `index.json`, possibly with an image per architecture. Leaves incomplete images out if
 * there is a complete one. Rejects with the reason if the archive has no usable image.
 */
export async function imagesOf(path: string): Promise<readonly ArchivedImage[]> {
  const contents = await contentsOf(path);
  const images = [...listedByDocker(contents), ...listedByIndex(contents)];
  const lacks = ({ layers }: ArchivedImage) => layers.find((layer) => !contents.files.has(layer));
  const complete = images.filter((image) => lacks(image) === undefined);
  if (complete.length > 0) return complete;
  const [partial] = images;
  if (partial) throw new Error(`it is incomplete: ${lacks(partial)} is missing`);
  const hasRoot = [...contents.files].some((file) => /^(etc|usr|bin)\//.test(file));
  throw new Error(hasRoot ? "it was written by docker export, which saves a container's files" : "it has no image");
}

/** Returns the name of an archive entry without a leading `./` or `/`. */
export function entryName(path: string): string {
  return posix.normalize(path).replace(/^\//, "");
}

async function contentsOf(file: string): Promise<Contents> {
  const texts = new Map<string, Promise<string>>();
  const files = new Set<string>();
  const links = new Map<string, string>();
  await list({
    file,
    strict: true,
    maxDecompressionRatio: Number.POSITIVE_INFINITY,
    onReadEntry: (entry) => {
      const name = entryName(entry.path);
      if (entry.type === "SymbolicLink") links.set(name, posix.join(posix.dirname(name), entry.linkpath ?? ""));
      else if (entry.type === "Link") links.set(name, entryName(entry.linkpath ?? ""));
      else files.add(name);
      if (entry.size === 0 || entry.size > MAX_DOCUMENT_BYTES) return;
      const text = entry.concat().then(String);
      text.catch(() => undefined); // Ignore the error here, because `list` rejects with the same one.
      texts.set(name, text);
    },
  });
  const documents = new Map<string, string>();
  for (const [name, text] of texts) documents.set(name, await text);
  return { documents, files, links };
}

function* listedByDocker(contents: Contents): Generator<ArchivedImage> {
  const images = documentOf(contents, "manifest.json") as
    | readonly { readonly Config: string; readonly RepoTags?: readonly string[] | null; readonly Layers: string[] }[]
    | null;
  for (const { Config, RepoTags, Layers } of images ?? []) {
    yield* imageOf(contents, RepoTags?.[0] ?? null, Config, Layers);
  }
}

/** A reference to another document in an index or manifest of the Open Container Initiative. */
interface Descriptor {
  readonly digest: string;
  readonly annotations?: Readonly<Record<string, string>>;
}

function* listedByIndex(
  contents: Contents,
  at = "index.json",
  named: string | null = null,
  depth = 0,
): Generator<ArchivedImage> {
  const document = documentOf(contents, at) as {
    readonly manifests?: readonly Descriptor[];
    readonly config?: Descriptor;
    readonly layers?: readonly Descriptor[];
  } | null;
  if (document === null || depth > MAX_DEPTH) return;
  const { manifests = [], config, layers = [] } = document;
  if (config) yield* imageOf(contents, named, blob(config), layers.map(blob));
  for (const each of manifests) yield* listedByIndex(contents, blob(each), nameOf(each) ?? named, depth + 1);
}

function blob({ digest }: Descriptor): string {
  return `blobs/${digest.replace(":", "/")}`;
}

/** Returns the image name that containerd, Docker or Podman wrote; null for a bare tag. */
function nameOf({ annotations = {} }: Descriptor): string | null {
  const written = annotations["io.containerd.image.name"] ?? annotations["org.opencontainers.image.ref.name"] ?? "";
  return /[/:]/.test(written) ? written.replace(/^docker\.io\/(library\/)?/, "") : null;
}

/** Yields nothing if there is no image configuration: archives also contain signatures and build records. */
function* imageOf(
  contents: Contents,
  name: string | null,
  config: string,
  layers: readonly string[],
): Generator<ArchivedImage> {
  const document = documentOf(contents, config) as {
    readonly architecture?: string;
    readonly config?: { readonly Labels?: Readonly<Record<string, string>> | null };
  } | null;
  if (!document?.architecture || document.architecture === "unknown") return;
  yield {
    name,
    architecture: document.architecture,
    labels: document.config?.Labels ?? {},
    config: fileOf(contents, config),
    layers: layers.map((layer) => fileOf(contents, layer)),
  };
}

function documentOf(contents: Contents, name: string): unknown {
  return JSON.parse(contents.documents.get(fileOf(contents, name)) ?? "null");
}

function fileOf({ links }: Contents, written: string): string {
  const name = entryName(written);
  return links.get(name) ?? name;
}

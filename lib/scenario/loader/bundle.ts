import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname, join, relative, resolve, sep } from "node:path";
import { CodedError } from "../../core/errors.ts";
import { packTar, unpackTar } from "../../host/files/archive.ts";
import { attempt, jsonOrNull } from "../../host/files/attempt.ts";
import { foldersAbove } from "../../host/files/paths.ts";
import { isPrivateFolder } from "../../host/files/private-folder.ts";
import { temporaryFolder } from "../../host/files/temporary-folder.ts";
import { firstNotPlainUtf8 } from "../../host/files/text-file.ts";
import { esbuildBinaries } from "./esbuild-binary.ts";
import { isScript } from "./formats.ts";
import { commonFolder, settingsAbove } from "./layout.ts";

const MANIFEST = "nomos-bundle.json";

interface Manifest {
  readonly v: 1;
  /** Path of the scenario file in the archive. */
  readonly scenario: string;
  /** SHA-256 of every file, by its path. */
  readonly files: Readonly<Record<string, string>>;
}

interface ScenarioFiles {
  readonly path: string;
  /** The files that were read to load the scenario. It may import more at run time. */
  readonly files: readonly string[];
  readonly cacheFolder: string | null;
}

interface PackOptions extends ScenarioFiles {
  /** Generated files that exist only in the archive: their texts by path. */
  readonly pointers: ReadonlyMap<string, string>;
  readonly assets: readonly string[];
  readonly out: string;
  /** Sees the folder whose files will be packed. It may refuse them by throwing. */
  readonly check?: (folder: string) => void;
}

/**
 * Returns the paths of all that a scenario needs, including packages and the settings of their folders.
 * @throws CodedError NR-HOST-BUNDLE
 */
export function neededFiles(options: ScenarioFiles, assets: readonly string[] = []): readonly string[] {
  // Resolve symbolic links first, because imports are relative to the real file.
  const path = realpathSync(options.path);
  // A feature file has no imports, so follow those of the file with its step definitions.
  const script = [path, ...options.files].find(isScript);
  const imported = [...new Set([...options.files, ...(script ? importsOf({ ...options, path: script }) : [])])];
  const root = commonFolder([...imported, ...assets]);
  return [...new Set([...imported, ...imported.flatMap((one) => settingsAbove(one, root)), ...assets])];
}

/** Returns the folder into which the archive of a scenario file was unpacked; undefined if it comes from none. */
export function bundleFolderOf(path: string): string | undefined {
  return foldersAbove(path).find((folder) => existsSync(join(folder, MANIFEST)));
}

/**
 * Packs a scenario file, everything that it imports, including packages, and other files into one archive.
 * @returns the packed paths, relative to the archive's root
 * @throws CodedError NR-HOST-BUNDLE
 */
export async function packScenario(options: PackOptions): Promise<readonly string[]> {
  const path = realpathSync(options.path);
  const needed = neededFiles(options, options.assets);
  const root = commonFolder(needed);
  using temporary = temporaryFolder("nomos-run-bundle-");
  const staging = temporary.path;
  const places = [...new Set([...needed, ...options.pointers.keys()])].map((path) => relative(root, path)).sort();
  for (const place of places) {
    mkdirSync(dirname(join(staging, place)), { recursive: true });
    const text = options.pointers.get(join(root, place));
    if (text === undefined) cpSync(join(root, place), join(staging, place), { recursive: true, dereference: true });
    else writeFileSync(join(staging, place), text);
  }
  options.check?.(staging);
  const files = Object.fromEntries(
    places
      .filter((place) => statSync(join(staging, place)).isFile())
      .map((place) => [place, sha256(join(staging, place))]),
  );
  const manifest: Manifest = { v: 1, scenario: relative(root, path), files };
  writeFileSync(join(staging, MANIFEST), `${JSON.stringify(manifest, null, 2)}\n`);
  await packTar(options.out, staging, [MANIFEST, ...places]);
  return places;
}

/**
 * Unpacks a packed scenario into a folder of `cacheFolder` named after the archive's digest, unless an intact copy
 * is already there.
 * @returns the path of its scenario file
 * @throws CodedError NR-HOST-BUNDLE, NR-HOST-ARCHIVE
 */
export async function openBundle(archive: string, cacheFolder: string | null): Promise<string> {
  const bundles = cacheFolder === null ? null : join(cacheFolder, "bundles");
  if (bundles === null || !isPrivateFolder(bundles)) {
    throw new CodedError("NR-HOST-BUNDLE", `${archive} can't be unpacked: there is no private cache folder`, {
      hint: "Set XDG_CACHE_HOME to a folder that only you can write to.",
    });
  }
  const folder = join(bundles, sha256(archive));
  const known = existsSync(folder) ? intactScenario(folder) : null;
  if (known !== null) return known;
  using fresh = temporaryFolder(".unpack-", bundles);
  await unpackTar(archive, fresh.path);
  if (intactScenario(fresh.path) === null) {
    throw new CodedError("NR-HOST-BUNDLE", `${archive} is not a packed scenario, or is incomplete`, {
      hint: "Create the archive again with: nomos-run bundle FILE",
    });
  }
  rmSync(folder, { recursive: true, force: true });
  // Tolerate an existing folder, because another process may just have unpacked the same archive.
  attempt(() => renameSync(fresh.path, folder), ["ENOTEMPTY", "EEXIST"]);
  return intactScenario(folder) ?? folder;
}

/** Returns the path of the scenario in an unpacked bundle; null if a file is missing or has changed. */
function intactScenario(folder: string): string | null {
  const manifest = readManifest(join(folder, MANIFEST));
  if (manifest === null) return null;
  const isIntact = Object.entries(manifest.files).every(([place, digest]) => {
    const path = join(folder, place);
    return path.startsWith(`${folder}${sep}`) && existsSync(path) && sha256(path) === digest;
  });
  return isIntact && manifest.scenario in manifest.files ? join(folder, manifest.scenario) : null;
}

function readManifest(path: string): Manifest | null {
  if (!existsSync(path)) return null;
  const { v, scenario, files } = (jsonOrNull(readFileSync(path, "utf8")) ?? {}) as Partial<Manifest>;
  return v === 1 && typeof scenario === "string" && files ? { v, scenario, files } : null;
}

/** Asks esbuild for the absolute paths of a file and everything that it imports. */
function importsOf({ path, files, cacheFolder }: ScenarioFiles): string[] {
  using scratch = temporaryFolder("nomos-run-graph-");
  const metafile = join(scratch.path, "graph.json");
  const args = [path, "--bundle", "--platform=node", "--format=esm", "--external:nomos-run", `--metafile=${metafile}`];
  args.push(
    `--outfile=${join(scratch.path, "out.mjs")}`,
    "--external:zx",
    "--log-level=error",
    "--color=false",
    "--loader:.feature=text",
  );
  const problems: string[] = [];
  for (const esbuild of esbuildBinaries(cacheFolder)) {
    const { status, stderr, error } = spawnSync(esbuild, args, { cwd: dirname(path), encoding: "utf8" });
    if (status === 0) {
      const { inputs } = JSON.parse(readFileSync(metafile, "utf8")) as { inputs: Record<string, unknown> };
      return Object.keys(inputs).map((input) => resolve(dirname(path), input));
    }
    problems.push(error?.message ?? stderr.trim());
  }
  const encoding = firstNotPlainUtf8(files);
  if (encoding) throw encoding;
  throw new CodedError("NR-HOST-BUNDLE", `the imports of ${path} can't be resolved: ${problems.join("; ")}`, {
    hint: "Run nomos-run plan to see what is wrong with the file.",
  });
}

function sha256(path: string): string {
  return createHash("sha256").update(readFileSync(path)).digest("hex");
}

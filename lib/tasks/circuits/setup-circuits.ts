import { chmod, copyFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { CodedError } from "../../core/errors.ts";
import type { TaskContext, TaskGiven } from "../../model/task.ts";
import { task } from "../../plan/task.ts";
import { checkSha256, checkUrl, matching, oneOf } from "../option-checks.ts";
import { defaultPlatform, PLATFORMS, type Platform } from "../platform.ts";
import { localFile, type ReleaseFile, releaseOptions, remoteData, remoteFile, shownFolder } from "../releases.ts";

/** The last release with KZG parameters that the Rust testing framework used. */
const VERSION = "v0.3.1";
/** The node revision that matches this release. Its test folder contains the KZG parameters. */
const NODE_REV = "ad104981ca79da20183550b5aced9e49773fb6d5";
const RELEASES = "https://github.com/logos-blockchain/logos-blockchain-circuits/releases/download";
const NODE_FILES = "https://raw.githubusercontent.com/logos-blockchain/logos-blockchain";
const KZG_FILE = "kzgrs_test_params";

/** The platforms whose release is used if this platform has none. Their provers need emulation or don't run at all. */
const FALLBACKS: Readonly<Record<Platform, readonly Platform[]>> = {
  "linux-x86_64": [],
  "linux-aarch64": ["linux-x86_64"],
  "macos-aarch64": [],
  "macos-x86_64": ["macos-aarch64", "linux-x86_64"],
};

/** Provides the proving circuits and KZG parameters of real nodes. */
export const setupCircuits = task("setup-circuits", {
  description: "Download the proving circuits and KZG parameters that real nodes need",
  options: {
    version: {
      summary: "release of the circuits, such as v0.3.1",
      default: VERSION,
      variable: "NOMOS_CIRCUITS_VERSION",
      check: matching(/^v?\d+(\.\d+)*([.-]\w+)*$/, "is not a version such as v0.3.1"),
    },
    dir: { summary: "folder to create", default: "~/.nomos-circuits", variable: "NOMOS_CIRCUITS" },
    platform: {
      summary: "platform to download the circuits for",
      default: defaultPlatform(),
      variable: "NOMOS_CIRCUITS_PLATFORM",
      check: oneOf(PLATFORMS),
    },
    ...releaseOptions(RELEASES),
    kzg: { summary: "path of a local KZG parameter file, or none to skip it", check: matching(/./s, "is empty") },
    "kzg-url": {
      summary: "base URL of the node's repository files, without the revision and path",
      default: NODE_FILES,
      check: checkUrl,
    },
    "kzg-rev": {
      summary: "node revision to download the KZG parameters from",
      default: NODE_REV,
      variable: "NOMOS_NODE_REV",
      check: matching(/^[\w.-]+$/, "is not a revision"),
    },
    "kzg-sha256": { summary: "expected SHA-256 of the KZG parameters", check: checkSha256 },
  },
  inputs: ({ options: { archive, kzg } }) =>
    [archive, kzg === "none" ? undefined : kzg].filter((path) => path !== undefined),
  outputs: ({ options }) => ({ circuits: options["dir"] as string }),
  steps: (given) => {
    const { archive, kzg } = given.options;
    const unpack = archive ? `unpack ${archive}` : `download and unpack ${archiveUrl(given, platformOf(given))}`;
    return kzg === "none" ? [unpack] : [unpack, `take the KZG parameters from ${kzg ?? kzgUrl(given)}`];
  },
  timeout: "1h",
  recipe: "1",
  async run(ctx) {
    const { out, options } = ctx;
    const circuits = out["circuits"] as string;
    const archive = await archiveOf(ctx);
    await ctx.unpack(archive.path, circuits, { strip: 1 });
    await checkCircuits(circuits, archive.from);
    const kzg = await kzgOf(ctx, join(circuits, KZG_FILE));
    await writeFile(join(circuits, "VERSION"), `${options["version"]}\n`);
    const sources = {
      version: options["version"],
      platform: archive.platform,
      archive: archive.from,
      archiveSha256: archive.sha256,
      kzg,
    };
    await writeFile(join(circuits, "sources.json"), `${JSON.stringify(sources, null, 2)}\n`);
    ctx.note(`to use these circuits with real nodes, set NOMOS_CIRCUITS=${shownFolder(ctx)}`);
  },
});

function platformOf({ options }: TaskGiven): Platform {
  return options["platform"] as Platform;
}

function archiveUrl({ options }: TaskGiven, platform: Platform): string {
  const { url, version } = options;
  return `${url?.replace(/\/+$/, "")}/${version}/nomos-circuits-${version}-${platform}.tar.gz`;
}

function kzgUrl({ options }: TaskGiven): string {
  return `${options["kzg-url"]?.replace(/\/+$/, "")}/${options["kzg-rev"]}/tests/kzgrs/${KZG_FILE}`;
}

/** Returns the local archive, or downloads the release for the platform or the first of its fallbacks that has one. */
async function archiveOf(ctx: TaskContext): Promise<ReleaseFile & { platform: Platform }> {
  const { archive, sha256 } = ctx.options;
  const wanted = platformOf(ctx);
  if (archive !== undefined) return { ...(await localFile(ctx, archive, sha256)), platform: wanted };
  let notFound: unknown;
  for (const platform of [wanted, ...FALLBACKS[wanted]]) {
    try {
      const file = await remoteFile(ctx, archiveUrl(ctx, platform), join(ctx.scratch, "archive.tar.gz"), sha256);
      if (platform !== wanted) {
        ctx.note(`there is no release for ${wanted}; using ${platform}, whose programs may not run on this machine`);
      }
      return { ...file, platform };
    } catch (thrown) {
      if (!(thrown instanceof CodedError && thrown.code === "NR-HOST-DOWNLOAD-MISSING")) throw thrown;
      notFound = thrown;
    }
  }
  throw notFound;
}

/** Puts the KZG parameters at `path`. Returns their source and SHA-256, or null if they are turned off. */
async function kzgOf(ctx: TaskContext, path: string): Promise<Omit<ReleaseFile, "path"> | null> {
  const { kzg, "kzg-sha256": expected } = ctx.options;
  if (kzg === "none") return null;
  const { from, sha256 } =
    kzg === undefined ? await remoteData(ctx, kzgUrl(ctx), path, expected) : await localFile(ctx, kzg, expected);
  if (kzg !== undefined) {
    await copyFile(from, path);
    await chmod(path, 0o644);
  }
  return { from, sha256 };
}

/** Checks that a release contains the witness generator, without which a node can't start. */
async function checkCircuits(folder: string, from: string): Promise<void> {
  const path = join(folder, "zksign", "witness_generator");
  const there = await stat(path).catch(() => null);
  if (there?.isFile() && (there.mode & 0o100) > 0) return;
  const message = `${from} contains no circuits: zksign/witness_generator is ${there ? "not a program" : "missing"}`;
  throw new CodedError("NR-TASK-BUNDLE", message, { hint: "Check the version and URL. Nothing was installed." });
}

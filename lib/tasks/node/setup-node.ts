import { chmod, stat } from "node:fs/promises";
import { join } from "node:path";
import { CodedError } from "../../core/errors.ts";
import type { TaskGiven } from "../../model/task.ts";
import { task } from "../../plan/task.ts";
import { matching, oneOf } from "../option-checks.ts";
import { defaultPlatform } from "../platform.ts";
import { localFile, releaseOptions, remoteFile, shownFolder } from "../releases.ts";

const RELEASES = "https://github.com/logos-blockchain/logos-blockchain/releases/download";
const PROGRAM = "logos-blockchain-node";
/** The platforms for which the node is released. */
const PLATFORMS = ["linux-x86_64", "linux-aarch64", "macos-aarch64"];
/** The releases that nomos-run has been tested with. The others are known only from their sources, or not at all. */
const TESTED = ["0.2.0", "0.2.1", "0.2.2", "0.4.4"];

/** Installs the binary that real nodes run. */
export const setupNode = task("setup-node", {
  description: "Download logos-blockchain-node, the binary that real nodes run",
  options: {
    version: {
      summary: `release of the node; only ${TESTED.join(", ")} are tested`,
      default: "0.4.4",
      check: matching(/^\d+\.\d+\.\d+(-[\w.]+)?$/, "is not a version such as 0.4.4"),
    },
    dir: { summary: "folder to create", default: `~/.${PROGRAM}` },
    platform: {
      summary: "platform to download the node for",
      default: defaultPlatform(),
      check: oneOf(PLATFORMS),
    },
    ...releaseOptions(RELEASES),
  },
  inputs: ({ options: { archive } }) => (archive === undefined ? [] : [archive]),
  outputs: ({ options }) => ({ folder: options["dir"] as string }),
  steps: (given) => [`unpack ${given.options["archive"] ?? archiveUrl(given)}`],
  timeout: "30m",
  recipe: "1",
  async run(ctx) {
    const { archive, sha256, version = "" } = ctx.options;
    // Don't warn about the version if a local archive is given, because that may contain any version.
    if (archive === undefined && !TESTED.includes(version)) {
      ctx.note(
        `version ${version} is untested: nomos-run was tested with ${TESTED.join(", ")}; check this one with nomos-run doctor --node-bin FILE`,
      );
    }
    const folder = ctx.out["folder"] as string;
    const { path } =
      archive === undefined
        ? await remoteFile(ctx, archiveUrl(ctx), join(ctx.scratch, "archive.tar.gz"), sha256)
        : await localFile(ctx, archive, sha256);
    await ctx.unpack(path, folder);
    await checkProgram(join(folder, PROGRAM), path);
    ctx.note(`to run scenarios on this node, set LOGOS_BLOCKCHAIN_NODE_BIN=${shownFolder(ctx)}/${PROGRAM}`);
  },
});

function archiveUrl({ options: { url, version, platform } }: TaskGiven): string {
  return `${url?.replace(/\/+$/, "")}/${version}/${PROGRAM}-${platform}-${version}.tar.gz`;
}

async function checkProgram(path: string, archive: string): Promise<void> {
  const there = await stat(path).catch(() => null);
  if (there?.isFile()) return await chmod(path, 0o755);
  throw new CodedError("NR-TASK-BUNDLE", `${archive} doesn't contain ${PROGRAM}`, {
    hint: "Check the version and URL. Nothing was installed.",
  });
}

import { resolve } from "node:path";
import { checkedDigest } from "../host/files/file-digest.ts";
import type { TaskContext, TaskGiven } from "../model/task.ts";
import { checkSha256, checkUrl } from "./option-checks.ts";

/** Hosts that may receive GITHUB_TOKEN. */
const GITHUB = new Set(["github.com", "raw.githubusercontent.com"]);

/** Returns the task options that select the source of a release. */
export function releaseOptions(defaultUrl: string) {
  return {
    url: { summary: "base URL of the releases, without version and file name", default: defaultUrl, check: checkUrl },
    archive: { summary: "path of a local release archive (tar.gz) to use instead of downloading" },
    sha256: { summary: "expected SHA-256 of the release archive", check: checkSha256 },
  };
}

/** A file whose SHA-256 has been computed, and verified if one was expected. */
export interface ReleaseFile {
  readonly path: string;
  /** The path or URL that the file came from. */
  readonly from: string;
  readonly sha256: string;
}

export async function localFile({ folder }: TaskGiven, written: string, expected?: string): Promise<ReleaseFile> {
  const path = resolve(folder, written);
  return { path, from: path, sha256: await checkedDigest(path, expected) };
}

/** Downloads a file. Sends GITHUB_TOKEN to GitHub, which raises its rate limit. */
export async function remoteFile(ctx: TaskContext, url: string, path: string, sha256?: string): Promise<ReleaseFile> {
  const { GITHUB_TOKEN: token = "" } = ctx.env;
  const headers = token !== "" && GITHUB.has(new URL(url).hostname) ? { authorization: `Bearer ${token}` } : {};
  return { path, from: url, sha256: await ctx.download(url, path, { sha256, headers }) };
}

/** Returns the option `dir` for a message: an absolute path, unless it starts with `~/`. */
export function shownFolder({ folder, options }: TaskGiven): string {
  return resolve(folder, options["dir"] as string).replace(/^.*\/~\//, "~/");
}

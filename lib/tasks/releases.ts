import { readFile } from "node:fs/promises";
import { basename, join, resolve } from "node:path";
import * as v from "valibot";
import type { ErrorCode } from "../core/error-codes.ts";
import { CodedError } from "../core/errors.ts";
import { jsonOrNull } from "../host/files/attempt.ts";
import { RefusedDownload } from "../host/files/download.ts";
import { checkedDigest, verifyDigest } from "../host/files/file-digest.ts";
import type { TaskContext, TaskGiven } from "../model/task.ts";
import { checkSha256, checkUrl } from "./option-checks.ts";

/** Origins that may receive GITHUB_TOKEN. */
const GITHUB = new Set(["https://github.com", "https://api.github.com", "https://raw.githubusercontent.com"]);
/** The HTTP statuses with which GitHub rejects a token that has expired or lacks a permission. */
const BAD_TOKEN = new Set([401, 403, 404]);
const NO_ANSWER = new Set<ErrorCode>(["NR-HOST-DOWNLOAD", "NR-HOST-DOWNLOAD-MISSING"]);

const RELEASE_FILE = /^\/([^/]+\/[^/]+)\/releases\/download\/([^/]+)\/([^/]+)$/;
const RELEASE = v.object({ assets: v.array(v.object({ name: v.string(), digest: v.nullish(v.string()) })) });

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

type Downloader = Pick<TaskContext, "env" | "download" | "note" | "scratch">;

/**
 * Downloads a file that has programs, and verifies its SHA-256. If none is given, a file of a GitHub release is verified
 * against the SHA-256 that GitHub lists.
 * @throws CodedError NR-HOST-CHECKSUM, also if there is no checksum
 */
export async function remoteFile(ctx: Downloader, url: string, path: string, sha256?: string): Promise<ReleaseFile> {
  const file = await remoteData(ctx, url, path, sha256);
  if (sha256 === undefined) verifyDigest(url, file.sha256, await listedDigest(ctx, url));
  return file;
}

/** Downloads a file that is never run, and verifies its SHA-256 if one is given. */
export async function remoteData(ctx: Downloader, url: string, path: string, sha256?: string): Promise<ReleaseFile> {
  return { path, from: url, sha256: await withToken(ctx, url, path, sha256) };
}

/** Sends GITHUB_TOKEN to GitHub, which raises the rate limit. GitHub rejects an expired token even for public files. */
async function withToken(ctx: Downloader, url: string, path: string, sha256?: string): Promise<string> {
  const { GITHUB_TOKEN: token = "" } = ctx.env;
  if (token === "" || !GITHUB.has(new URL(url).origin)) return await ctx.download(url, path, { sha256 });
  try {
    return await ctx.download(url, path, { sha256, headers: { authorization: `Bearer ${token}` } });
  } catch (thrown) {
    if (!(thrown instanceof RefusedDownload && BAD_TOKEN.has(thrown.status))) throw thrown;
    const digest = await ctx.download(url, path, { sha256 });
    ctx.note(
      `GitHub answered ${thrown.status} with GITHUB_TOKEN, but sent the file without it; the token may have expired`,
    );
    return digest;
  }
}

/** Asks GitHub's API for the SHA-256 of a release's file. */
async function listedDigest(ctx: Downloader, url: string): Promise<string> {
  const { origin, pathname } = new URL(url);
  const unverified = (why: string) =>
    new CodedError("NR-HOST-CHECKSUM", `${basename(pathname)} can't be verified, because ${why}`, {
      hint: "Give the archive's SHA-256 with the option sha256. If GitHub limits your requests, set GITHUB_TOKEN.",
    });
  const [, repository, tag, file] = RELEASE_FILE.exec(pathname) ?? [];
  if (file === undefined) throw unverified("it doesn't come from a release on GitHub");
  // Assume that any other host with such release URLs is a GitHub Enterprise server.
  const api = origin === "https://github.com" ? "https://api.github.com" : `${origin}/api/v3`;
  const path = join(ctx.scratch, "release.json");
  await withToken(ctx, `${api}/repos/${repository}/releases/tags/${tag}`, path).catch((thrown: unknown) => {
    throw thrown instanceof CodedError && NO_ANSWER.has(thrown.code) ? unverified(thrown.message) : thrown;
  });
  const release = v.safeParse(RELEASE, jsonOrNull(await readFile(path, "utf8")));
  const asset = release.success ? release.output.assets.find(({ name }) => name === file) : undefined;
  const [, listed] = /^sha256:([\da-f]{64})$/i.exec(asset?.digest ?? "") ?? [];
  if (listed === undefined) throw unverified("the release lists no SHA-256 for it");
  return listed;
}

/** Returns the option `dir` for a message: an absolute path, unless it starts with `~/`. */
export function shownFolder({ folder, options }: TaskGiven): string {
  return resolve(folder, options["dir"] as string).replace(/^.*\/~\//, "~/");
}

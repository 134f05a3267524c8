import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { parseEnv } from "node:util";
import { CodedError } from "../../core/errors.ts";
import { ifExists } from "../../host/files/paths.ts";

/** The name of a bundle's metadata file, as in the Rust framework. */
export const META_FILE = "nomos-bundle-meta.env";
/** The top-level folder in a bundle's archive, as in the Rust framework. */
export const TAR_FOLDER = "artifacts";

/** A bundle's metadata, stored as `key=value` lines. The first five keys come from the Rust framework. */
export interface BundleMeta {
  readonly nomos_node_path: string;
  readonly nomos_node_rev: string;
  readonly nomos_node_git_head: string;
  readonly platform: string;
  readonly features: string;
  readonly profile: string;
  /** `yes` if the checkout had uncommitted changes, else `no`. */
  readonly dirty: string;
}

export function metaText(meta: BundleMeta): string {
  return Object.entries(meta)
    .map(([key, value]) => `${key}=${value}\n`)
    .join("");
}

/** Reads the metadata of an unpacked bundle. @throws CodedError NR-TASK-BUNDLE if the folder has none */
export async function metaIn(folder: string, tar: string): Promise<Partial<BundleMeta>> {
  const text = await ifExists(readFile(join(folder, META_FILE), "utf8"));
  if (text !== null) return parseEnv(text);
  throw new CodedError("NR-TASK-BUNDLE", `${tar} is not a bundle: it has no ${TAR_FOLDER}/${META_FILE}`, {
    hint: "Create one with: nomos-run task build-bundle path=CHECKOUT",
  });
}

/** Returns the node revision of an unpacked bundle; empty if it records none. @throws CodedError NR-TASK-BUNDLE */
export async function revisionIn(folder: string, tar: string): Promise<string> {
  const meta = await metaIn(folder, tar);
  return meta.nomos_node_git_head || meta.nomos_node_rev || "";
}

/** Returns true if two commit hashes match. Either one may be abbreviated. */
function sameRevision(a: string, b: string): boolean {
  const shorter = Math.min(a.length, b.length);
  return shorter >= 7 && a.slice(0, shorter) === b.slice(0, shorter);
}

/** Checks that a checkout or bundle has the requested revision. @throws CodedError NR-TASK-BUNDLE */
export function checkRevision(asked: string | undefined, has: string, of: string, hint: string): void {
  if (asked === undefined || sameRevision(asked, has)) return;
  const message = `${of} has ${has === "" ? "no recorded node revision" : `node revision ${has}`}, not the requested ${asked}`;
  throw new CodedError("NR-TASK-BUNDLE", message, { hint });
}

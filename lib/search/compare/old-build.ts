/** Reads the value of `--against`. */

import { statSync } from "node:fs";
import { resolve } from "node:path";
import { invalidFlag } from "../../core/refusals.ts";
import { attempt } from "../../host/files/attempt.ts";
import type { Source } from "../../plan/written.ts";

/** The name of the old build among the programs of a plan. */
export const OLD_NAME = "old";

const RELEASE = /^v?(\d+\.\d+\.\d+(?:-[\w.]+)?)$/;
/** An image name must have a tag or digest. Otherwise a misspelt path would be taken for an image. */
const IMAGE = /^[a-z\d][\w.:/-]*(?::\w[\w.-]*|@sha256:[\da-f]{64})$/;

/**
 * Parses the value of `--against`. An existing path wins over a release or an image.
 * @throws CodedError NR-CLI-VALUE
 */
export function oldBuildNamed(written: string, folder: string): Source {
  const path = resolve(folder, written);
  const found = written === "" ? null : attempt(() => statSync(path));
  if (found) return { type: found.isDirectory() ? "checkout" : "file", name: path };
  const [, version] = RELEASE.exec(written) ?? [];
  if (version) return { type: "release", name: version };
  if (IMAGE.test(written)) return { type: "image", name: written };
  const hint =
    "No such file or folder exists. Name an executable, a built checkout, a release, or an image with its tag.";
  throw invalidFlag("--against", written, hint);
}

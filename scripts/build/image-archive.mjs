import { BUILD_LABEL } from "../../lib/host/docker/images/image.ts";
import { NODE_IMAGE, nodeImageRecipe, PROGRAM_PATH } from "../../lib/host/docker/images/node-image.ts";
import { rootFiles } from "../../lib/host/docker/images/root-files.ts";
import { writeImageArchive } from "../../lib/host/docker/images/write-archive.ts";
import { librariesOf } from "./c-libraries.mjs";

/**
 * Builds the archive of the embedded node's image for a release.
 * @param {object} options
 * @param {string} options.path path of the new archive
 * @param {import("./targets.mjs").Target} options.target
 * @param {string} options.executable the program, for the target
 * @param {string} options.build the program's own description of its build
 */
export async function makeImageArchive({ path, target, executable, build }) {
  const program = { path: PROGRAM_PATH, mode: 0o755, content: { file: executable } };
  const files = rootFiles([program, ...librariesOf({ file: executable, target })]);
  const recipe = { ...nodeImageRecipe(files), labels: { [BUILD_LABEL]: build } };
  await writeImageArchive(path, { ...recipe, name: NODE_IMAGE }, target.arch);
}

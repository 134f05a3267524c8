/**
 * A feature that is copied into a run folder or a bundle loses its `--config` flag. So if that flag named the project
 * file, a pointer file beside the feature's copy holds the relative path to the project file's copy.
 */

import { readFileSync, realpathSync } from "node:fs";
import { dirname, relative, resolve } from "node:path";
import { attempt } from "../../../host/files/attempt.ts";

export function pointerOf(feature: string): string {
  return `${feature}.project`;
}

/** Returns the project file that is named in the pointer file beside a copied feature; undefined if there is none. */
export function pointedProject(feature: string): string | undefined {
  const path = attempt(() => readFileSync(pointerOf(feature), "utf8"))?.trim();
  return path ? resolve(dirname(feature), path) : undefined;
}

/** Returns the pointer files that tell copies of these features where their project file is, as texts by path. */
export function pointersFor(files: readonly string[], namedProject: string | undefined): ReadonlyMap<string, string> {
  const pointers = new Map<string, string>();
  for (const feature of files.filter((file) => file.endsWith(".feature"))) {
    const project = pointedProject(feature) ?? namedProject;
    const real = project && attempt(() => realpathSync(project));
    if (real && files.includes(real)) pointers.set(pointerOf(feature), `${relative(dirname(feature), real)}\n`);
  }
  return pointers;
}

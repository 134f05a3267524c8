/**
 * The files of a search in its Job. They have the same layout as on the user's machine, so that the imports, commands
 * and paths in a finding work in both places.
 */

import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import * as v from "valibot";
import { valueError } from "../../../core/refusals.ts";
import { attempt } from "../../../host/files/attempt.ts";
import type { RenderedFile } from "../../../model/node/node-program.ts";
import { bundleFolderOf, neededFiles } from "../../../scenario/loader/bundle.ts";
import { folderContent } from "../../../scenario/loader/folder.ts";
import { commonFolder } from "../../../scenario/loader/layout.ts";
import { EARLIER_FILES } from "../../../search/runs/migration.ts";
import { TABLE_FILE } from "../../../search/runs/table-file.ts";
import type { CliContext } from "../../context.ts";
import type { LoadedPlan } from "../../planning/load-plans.ts";
import { cacheFolder } from "../../setup/cache-folder.ts";

/** The names in the home folder of the Job: the copy of the user's folders, its layout, and the result of the search. */
export const TREE = "files";
export const LAYOUT_FILE = "search.json";
export const RESULT_FILE = "result.json";

export const LayoutSchema = v.object({
  /** The working folder in the Job, relative to its home. */
  folder: v.string(),
  /** The folders of the findings and of the runs, relative to the working folder. */
  saved: v.string(),
  out: v.string(),
});
export type Layout = v.InferOutput<typeof LayoutSchema>;

/** The scenario of a trial that ended with an error. */
export const ERROR_FILE = /^trial-[\d-]+\.scenario\.ts$/;

interface Places {
  readonly loaded: LoadedPlan | null;
  readonly saved: string;
  readonly out: string;
}

/** Collects the scenario, the findings of earlier searches, and all that they import. @throws CodedError NR-HOST-*, NR-CLI-VALUE */
export function jobFolder({ loaded, ...given }: Places, context: CliContext) {
  const [folder, saved, out] = [real(context.folder), real(given.saved), real(given.out)];
  const cache = cacheFolder(context.env);
  const scenarios = existsSync(saved) ? folderContent(saved).files.map((file) => join(saved, file)) : [];
  const gone = scenarios.find((path) => !isFile(path));
  if (gone) throw valueError(`the saved scenario ${gone} is a link that leads nowhere`, "Mend the link, or remove it.");
  const pages = namesIn(saved).filter(
    (name) => name.endsWith(".md") || ["coverage.json", TABLE_FILE, ...Object.values(EARLIER_FILES)].includes(name),
  );
  const findings = [...scenarios, ...pages.map((name) => join(saved, name))].filter(isFile);
  const bundle = loaded && bundleFolderOf(loaded.path);
  const sources = [
    ...findings,
    // A saved file that doesn't load is reported when the search runs it.
    ...scenarios.flatMap((path) => attempt(() => neededFiles({ path, files: [], cacheFolder: cache })) ?? []),
    ...(loaded ? neededFiles({ path: loaded.path, files: loaded.files, cacheFolder: cache }) : []),
    ...(bundle ? readdirSync(bundle, { recursive: true, encoding: "utf8" }).map((path) => join(bundle, path)) : []),
  ].filter(isFile);
  // Send empty files for the names that exist locally, so that the Job doesn't reuse those names. Only simulated runs
  // need this, because other run ids are unique.
  const taken = [
    ...namesIn(join(out, "runs")).flatMap((name) => (name.startsWith("sim") ? join(out, "runs", name) : [])),
    ...namesIn(out).flatMap((name) => (ERROR_FILE.test(name) ? join(out, name) : [])),
  ];
  const root = commonFolder([...[folder, saved, out].map((one) => join(one, "any")), ...sources]);
  const inJob = (path: string) => join(TREE, relative(root, path));
  const near = (path: string) => relative(folder, path).replace(/^(?=-|$)/, "./");
  const layout: Layout = { folder: inJob(folder), saved: near(saved), out: near(out) };
  const files: RenderedFile[] = [
    ...taken.map((path) => ({ path: inJob(path), content: "" })),
    ...[...new Set(sources)].map((path) => ({ path: inJob(path), content: readFileSync(path) })),
    { path: LAYOUT_FILE, content: JSON.stringify(layout) },
    // The runner lists the tree, so it must exist.
    { path: join(TREE, ".keep"), content: "" },
  ];
  const target = loaded && near(real(loaded.path)) + (loaded.name === "default" ? "" : `#${loaded.name}`);
  return { layout, files, target, findings: findings.map((path) => relative(saved, path)) };
}

/** Resolves the links in a path whose end may not exist yet. */
function real(path: string): string {
  return attempt(() => realpathSync(path)) ?? join(real(dirname(path)), basename(path));
}

function namesIn(folder: string): readonly string[] {
  return attempt(() => readdirSync(folder)) ?? [];
}

function isFile(path: string): boolean {
  return attempt(() => statSync(path))?.isFile() ?? false;
}

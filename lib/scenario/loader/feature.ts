import { readFileSync, realpathSync, statSync } from "node:fs";
import { join } from "node:path";
import { CodedError } from "../../core/errors.ts";
import { attempt } from "../../host/files/attempt.ts";
import { foldersAbove } from "../../host/files/paths.ts";
import { decodeText, LINE_BREAK } from "../../host/files/text-file.ts";
import { Glossary } from "../gherkin/glossary.ts";
import type { Phrases } from "../gherkin/own-phrases.ts";
import { featurePlans, isForeign } from "../gherkin/plans.ts";
import type { Exports } from "./exported-plans.ts";
import type { ScenarioModules } from "./modules.ts";
import type { Opening } from "./opening.ts";
import { PROJECT_FILE } from "./project/config.ts";
import { pointedProject, pointerOf } from "./project/pointer.ts";

/** Returns the plans of a feature file by name. If the file has only one plan, that plan is the default export. */
export async function openFeature(opening: Opening): Promise<Exports> {
  const { path, modules } = opening;
  const text = modules.read(realpathSync(path));
  const plans = featurePlans(path, text, await glossaryFor(opening));
  return plans.size === 1 ? { default: [...plans.values()][0] } : Object.fromEntries(plans);
}

export async function whyForeign(opening: Opening): Promise<string | null> {
  const bytes = attempt(() => readFileSync(opening.path));
  // Ignore a file that can't be read, because opening it later reports why.
  if (bytes === null) return null;
  const text = anyText(bytes, opening.path).replaceAll(LINE_BREAK, "\n");
  const glossary = await glossaryFor({ ...opening, modules: opening.otherModules() });
  return isForeign(opening.path, text, glossary) ? "none of its sentences matches a phrase" : null;
}

/**
 * Decodes a file leniently, because another tool's feature file may have an encoding that scenario files can't have.
 */
function anyText(bytes: Buffer, path: string): string {
  try {
    return decodeText(bytes, path);
  } catch (thrown) {
    if (thrown instanceof CodedError) return bytes.toString("latin1");
    throw thrown;
  }
}

/** Loads the step definitions from the project file that the user named, or else from the nearest project file. */
async function glossaryFor({ path, namedProject, modules, importScript, otherModules }: Opening): Promise<Glossary> {
  const feature = attempt(() => realpathSync(path)) ?? path;
  const pointed = isTrusted(pointerOf(feature), feature) ? pointedProject(feature) : undefined;
  const nearest = foldersAbove(feature)
    .map((folder) => join(folder, PROJECT_FILE))
    .find((file) => isTrusted(file, feature));
  const projects = [pointed ?? namedProject, nearest].filter((file) => file !== undefined);
  for (const project of projects) {
    const phrasesIn = async (into: ScenarioModules) =>
      ((await importScript(project, into))["default"] as { phrases?: Phrases } | undefined)?.phrases;
    // Test for step definitions with a separate loader, so that a project file without any doesn't affect the digest.
    if ((await phrasesIn(otherModules())) !== undefined) return new Glossary((await phrasesIn(modules)) || {}, project);
  }
  return new Glossary({}, projects[0] ?? `${PROJECT_FILE}, in the feature's folder or above`);
}

/** Returns true if root, this user or the feature's owner owns the file. Anybody could plant code in /tmp. */
function isTrusted(file: string, feature: string): boolean {
  const found = attempt(() => statSync(file));
  const owners = [0, process.getuid?.(), attempt(() => statSync(feature))?.uid];
  return !!found?.isFile() && owners.includes(found.uid);
}

/** Returns the Cucumber expressions of all step definitions by subject, with those of the project file first. */
export async function phrasesFor(opening: Opening): Promise<Readonly<Record<string, readonly string[]>>> {
  return (await glossaryFor(opening)).subjects();
}

/** Finds the tests of `--last-failed` again, although their files may have changed. */

import { resolve } from "node:path";
import { attempt } from "../../host/files/attempt.ts";
import { printable } from "../../report/printable.ts";
import { hasLastingName, mostAlike } from "../../scenario/suite/identity.ts";
import { candidateOf } from "../../scenario/suite/test.ts";
import type { Origin, OwedRun } from "../../suites/last-call.ts";
import type { Arguments } from "../arguments.ts";
import type { CliContext } from "../context.ts";
import { notesTo } from "../notes.ts";
import { loadTarget } from "../planning/load-plans.ts";
import { noTestsError } from "../planning/select-tests.ts";
import { projectFolder } from "../project/place.ts";

/** Changes to the previous command's folder, because relative paths in its flags and tests start there. */
export function enterFolderOf([first]: readonly OwedRun[], args: Arguments, context: CliContext): CliContext {
  if (!first?.origin || first.again.includes("--no-config")) return context;
  const folder = resolve(projectFolder(args, context.folder), first.origin.folder);
  if (folder === context.folder) return context;
  if (attempt(() => process.chdir(folder)) === null)
    throw noTestsError(`the previous command ran in ${folder}, which is gone`, "Name the tests to run.");
  notesTo(context.errors).info(printable(`running in ${folder}, as the previous command did`));
  return { ...context, folder };
}

/**
 * Returns the arguments that select a recorded test now. If several tests match, all of them are selected.
 * @param target the argument that selected it then
 * @throws CodedError NR-CLI-NO-TESTS if it is gone
 */
export async function targetsNow(target: string, origin: Origin, context: CliContext): Promise<readonly string[]> {
  const { file } = origin;
  const load = (written: string) => loadTarget(written, true, context, () => undefined);
  // Listing a file fails if its default export isn't a plan. Its other tests can still be loaded by name.
  const loaded = await load(file).catch(() => load(target));
  const tests = loaded.map(({ plan, name }) => ({ file, name, title: candidateOf(plan, file, name, []).test.title }));
  const titled = tests.filter(({ title }) => title === origin.title);
  const isUnchanged = loaded[0]?.digest === origin.digest && titled.some(({ name }) => name === origin.name);
  const { twins = 1 } = origin;
  // Reuse the recorded name only if its title is unique: a list of tests built from data can change order in an
  // unchanged file.
  if (isUnchanged && (twins === 1 || file.endsWith(".feature"))) return [target];
  const named = tests.filter(({ name }) => name === origin.name && hasLastingName(origin));
  // Match by title only if the file still has as many tests with this title. Otherwise the failed test may be gone, and
  // only tests that passed would match.
  const alike = titled.length >= twins ? mostAlike(origin, titled, (test) => test) : [];
  const found = new Set([...named, ...alike]);
  if (found.size > 0) return [...found].map(({ name }) => (name === origin.name ? target : `${file}#${name}`));
  const message = `${file} has changed, and no longer has the failed test ${JSON.stringify(origin.title)}`;
  throw noTestsError(message, "Run the file or its folder instead.");
}

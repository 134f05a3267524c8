import { scryptSync } from "node:crypto";
import { dirname } from "node:path";
import { digestOf } from "../core/canonical-json.ts";
import { getOrMake } from "../core/get-or-make.ts";
import { isSecretName } from "../core/secret-variables.ts";
import type { Task } from "../model/task.ts";
import { isInPackage, lateImports, readWithImports } from "../scenario/loader/imports.ts";
import { digestOfSources, loadedWithImports } from "../scenario/loader/loaded-files.ts";

/**
 * Matches any word in a task's code as a possible variable name. Code can read a variable in many ways, such as
 * `$NAME`, `const { NAME } = env` or `printenv NAME`.
 */
const WORD = /\b_*[A-Za-z]\w*/g;

/**
 * The source files of each task as they were first seen. A running task may import more files, but counting those would
 * give a different digest than the next process computes.
 */
const firstSeen = new Map<string, ReadonlyMap<string, string>>();

function textsOf(file: string, definedIn: readonly string[]): ReadonlyMap<string, string> {
  const loaded = loadedWithImports(definedIn);
  // If nomos-run is used as a library, another loader has loaded the file, so read its imports from its text.
  return new Map([...readWithImports(loaded.size === 0 ? [file] : lateImports(loaded)), ...loaded]);
}

/** Hashes a secret with a slow function, because the digests are stored and must be hard to reverse by guessing. */
export function slowDigest(secret: string, salt: string): string {
  return scryptSync(secret, salt, 16).toString("hex");
}

/** Returns a digest of the files that define a task, of their imports, and of the variables that they name. */
export function codeDigest(task: Task, env: Readonly<Record<string, string | undefined>>): string {
  const [file] = task.definedIn;
  if (file === undefined) return task.recipe;
  const texts = getOrMake(firstSeen, task.definedIn.join("\0"), () => textsOf(file, task.definedIn));
  const own = [...texts].flatMap(([path, text]) => (isInPackage(path) ? [] : [text]));
  const ofOptions = Object.values(task.options).map(({ variable }) => variable);
  const code = [task.recipe, ...own].join("\n").replaceAll(/\\[nrt0]/g, " ");
  const words = new Set(code.match(WORD));
  // A variable such as `app.mode` isn't a single word, so search for it as a substring.
  const isNamed = (name: string) => words.has(name) || (/\W/.test(name) && code.includes(name));
  const variables = Object.keys(env).filter(
    (name) => isNamed(name) && typeof env[name] === "string" && !ofOptions.includes(name),
  );
  const files = digestOfSources(texts, dirname(file));
  const valueOf = (name: string) => (isSecretName(name) ? slowDigest(env[name] ?? "", files) : env[name]);
  return digestOf({
    recipe: task.recipe,
    files,
    variables: Object.fromEntries(variables.map((name) => [name, valueOf(name)])),
  });
}

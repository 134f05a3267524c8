import { dirname } from "node:path";
import { digestOf } from "../core/canonical-json.ts";
import { isSecretName } from "../core/secret-variables.ts";
import type { Task } from "../model/task.ts";
import { isInPackage } from "../scenario/loader/imports.ts";
import { digestOfSources, loadedText, loadedWithImports } from "../scenario/loader/loaded-files.ts";

/** Matches a variable as a shell or a script reads it: `$NAME`, `${NAME}`, `env.NAME` or `env["NAME"]`. */
const VARIABLE = /(?:\$\{?|\benv\??\.|\benv\[["'`])([A-Za-z]\w*)/g;

/** A running task may import further files, which the next process wouldn't find when it decides. */
const firstSeen = new WeakMap<Task, ReadonlyMap<string, string>>();

/** Returns a digest of the files that define a task, of their imports, and of the variables that they name. */
export function codeDigest(task: Task, env: Readonly<Record<string, string | undefined>>): string {
  const [file] = task.definedIn;
  if (file === undefined) return task.recipe;
  // Under the library, another loader has loaded the file, so its imports are unknown.
  const texts = firstSeen.get(task) ?? new Map([[file, loadedText(file) ?? ""], ...loadedWithImports(task.definedIn)]);
  firstSeen.set(task, texts);
  const own = [...texts].flatMap(([path, text]) => (isInPackage(path) ? [] : [text]));
  const ofOptions = Object.values(task.options).map(({ variable }) => variable);
  const variables = [...[task.recipe, ...own].join("\n").matchAll(VARIABLE)]
    .map(([, name = ""]) => name)
    .filter((name) => typeof env[name] === "string" && !isSecretName(name) && !ofOptions.includes(name));
  return digestOf({
    recipe: task.recipe,
    files: digestOfSources(texts, dirname(file)),
    variables: Object.fromEntries(variables.map((name) => [name, env[name]])),
  });
}

import { readText } from "../../host/files/text-file.ts";
import { RefusedPlan } from "../../plan/written.ts";
import { mistakesIn } from "../../scenario/loader/project/check.ts";
import { FORMER_KEYS, type ProjectConfig, withCurrentKeys } from "../../scenario/loader/project/config.ts";
import { keysIn, lineOf, repeatedKeys } from "../../scenario/loader/project/key-lines.ts";
import type { CliContext } from "../context.ts";
import { loadProjectExports } from "../planning/load-plans.ts";

export interface Project {
  /** The absolute path of its file. */
  readonly path: string;
  readonly config: ProjectConfig;
  /** Returns `file:line` of a path of keys. */
  placeOf(keys: readonly string[]): string;
}

/** @throws RefusedPlan with all mistakes and their lines; CodedError NR-HOST-SCENARIO-* */
export async function loadProject(path: string, context: CliContext): Promise<Project> {
  const config = (await loadProjectExports(path, context))["default"];
  const keys = keysIn(readText(path).replace(/\r\n?/g, "\n"));
  const at = (line: number | undefined) => (line === undefined ? path : `${path}:${line}`);
  const current = (inner: readonly string[]) => inner.map((key) => FORMER_KEYS.get(key) ?? key);
  const renamed = keys.map((key) => ({ ...key, path: current(key.path) }));
  const placeOf = (inner: readonly string[]) => at(lineOf(renamed, current(inner)));
  // Skip `phrases`: they are functions, and words in their code can look like repeated keys.
  const twice = repeatedKeys(keys).filter((key) => key.path[0] !== "phrases" && isIn(config, key.path));
  const problems = [
    ...mistakesIn(config).map(({ path: inner, ...mistake }) => ({ ...mistake, at: placeOf(inner) })),
    ...twice.map((key) => ({ message: `${key.path.join(".")} is given twice`, hint: "Keep one.", at: at(key.line) })),
  ].map((problem) => ({ ...problem, code: "NR-CLI-PROJECT" as const }));
  if (problems.length > 0) throw new RefusedPlan("the project file", problems);
  return { path, config: withCurrentKeys(config as ProjectConfig), placeOf };
}

function isIn(value: unknown, [key, ...rest]: readonly string[]): boolean {
  if (key === undefined) return true;
  return typeof value === "object" && value !== null && key in value && isIn(Reflect.get(value, key), rest);
}

import { accessSync, constants, statSync } from "node:fs";
import { delimiter, join } from "node:path";
import { attempt } from "../files/attempt.ts";

/** Returns the path of a program, searched for in `env.PATH`; null if it isn't found. */
export function findTool(name: string, env: Readonly<Record<string, string | undefined>>): string | null {
  if (name.includes("/")) return isExecutable(name) ? name : null;
  const folders = (env["PATH"] ?? "").split(delimiter).filter((folder) => folder !== "");
  return folders.map((folder) => join(folder, name)).find(isExecutable) ?? null;
}

/** Returns the path of bash, falling back to sh; null if neither is installed. */
export function findShell(env: Readonly<Record<string, string | undefined>>): string | null {
  return findTool("bash", env) ?? findTool("sh", env) ?? findTool("/bin/sh", env);
}

function isExecutable(path: string): boolean {
  const isProgram = attempt(() => {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  });
  return isProgram ?? false;
}

import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { writeDeclarations } from "../../lib/scenario/loader/declarations.ts";
import { COMPILER_OPTIONS } from "../../lib/scenario/loader/project/starter.ts";

const ROOT = join(import.meta.dirname, "../..");

/** Checks the TypeScript files of a folder against the declarations that users get. */
export async function typeCheck(folder: string): Promise<{ readonly status: number | null; readonly stdout: string }> {
  await writeDeclarations(folder);
  const { typeRoots, paths } = COMPILER_OPTIONS;
  const compilerOptions = { typeRoots, paths, noUnusedLocals: false, declaration: false };
  const config = { extends: join(ROOT, "tsconfig.json"), compilerOptions, include: ["*.ts"] };
  writeFileSync(join(folder, "tsconfig.json"), JSON.stringify(config));
  writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
  return spawnSync(join(ROOT, "node_modules/.bin/tsc"), ["--pretty", "false"], { cwd: folder, encoding: "utf8" });
}

import { spawnSync } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { CodedError } from "../../core/errors.ts";
import { foldersAbove } from "../../host/files/paths.ts";
import { temporaryFolder } from "../../host/files/temporary-folder.ts";
import { findTool } from "../../host/programs/find-tool.ts";
import { writeDeclarations } from "./declarations.ts";

/** A compiler that takes longer than this is assumed to hang. */
const TIMEOUT_MS = 300_000;
const MAX_OUTPUT_BYTES = 64 * 2 ** 20;

export interface TypeCheckOptions {
  /** Absolute path of the file. */
  readonly path: string;
  /** Working directory of the compiler, which prints paths relative to it. */
  readonly folder: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Options to use if there is no tsconfig.json. Their paths are relative to a folder with declarations. */
  readonly compilerOptions: Readonly<Record<string, unknown>>;
  /** True if the output may have colours. */
  readonly pretty: boolean;
}

export interface TypeCheckResult {
  /** The tsconfig.json that was used; null if there is none. */
  readonly tsconfig: string | null;
  readonly passed: boolean;
  /** The output of the compiler. */
  readonly text: string;
}

/** Returns the error that `nomos-run check` reports when no compiler is installed. */
export function noCompiler(): CodedError {
  return new CodedError("NR-HOST-COMPILER", "there is no TypeScript compiler to check types with", {
    hint: "Install one next to the scenario: npm install typescript. `nomos-run plan` checks everything except types.",
  });
}

/**
 * Checks the types of a scenario and everything that it imports.
 * @throws CodedError NR-HOST-COMPILER if the compiler can't be run
 */
export async function checkTypes(compiler: string, options: TypeCheckOptions): Promise<TypeCheckResult> {
  const { path, folder, env, pretty } = options;
  const tsconfig = foldersAbove(path)
    .map((each) => join(each, "tsconfig.json"))
    .find((each) => existsSync(each));
  using scratch = temporaryFolder("nomos-run-check-");
  if (tsconfig === undefined) await writeDeclarations(scratch.path);
  const settings = tsconfig === undefined ? { compilerOptions: options.compilerOptions } : { extends: tsconfig };
  const project = join(scratch.path, "tsconfig.json");
  writeFileSync(project, JSON.stringify({ ...settings, files: [path], include: [] }));
  const args = ["--project", project, "--noEmit", "--pretty", String(pretty)];
  const { status, stdout, stderr, error } = spawnSync(compiler, args, {
    cwd: folder,
    env: { ...env },
    encoding: "utf8",
    timeout: TIMEOUT_MS,
    maxBuffer: MAX_OUTPUT_BYTES,
  });
  if (error || status === null || status > 2) {
    throw new CodedError("NR-HOST-COMPILER", `${compiler} can't be run: ${error?.message ?? stderr.trim()}`, {
      hint: "Install another compiler next to the scenario: npm install typescript.",
      cause: error,
    });
  }
  return { tsconfig: tsconfig ?? null, passed: status === 0, text: `${stdout}${stderr}` };
}

/** Finds the nearest TypeScript compiler: in a `node_modules` beside the file or above it, then in `PATH`. */
export function findCompiler(folder: string, env: TypeCheckOptions["env"]): string | null {
  // TypeScript 7 is a native binary; older versions are scripts that need Node.
  const native = `@typescript/typescript-${process.platform}-${process.arch}/lib/tsc`;
  const names = findTool("node", env) === null ? [native] : [native, ".bin/tsc"];
  const beside = [folder, ...foldersAbove(folder)].flatMap((each) =>
    names.map((name) => join(each, "node_modules", name)),
  );
  return beside.find((path) => existsSync(path)) ?? findTool("tsc", env);
}

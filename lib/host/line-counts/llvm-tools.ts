/**
 * Finds and runs LLVM's tools. Each version reads only some profile formats, so the installed ones are tried in turn.
 */

import { readdirSync } from "node:fs";
import { delimiter, join } from "node:path";
import { attempt } from "../files/attempt.ts";
import { systemClock } from "../machine/system-clock.ts";
import { askTool } from "../programs/ask-tool.ts";
import { findTool } from "../programs/find-tool.ts";

type Tool = "llvm-profdata" | "llvm-cov";

export interface ToolPlace {
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Aborting this signal kills the tool. */
  readonly signal?: AbortSignal | undefined;
}

/** The environment variables that name the tools. cargo-llvm-cov reads the same ones. */
const VARIABLES = { "llvm-profdata": "LLVM_PROFDATA", "llvm-cov": "LLVM_COV" } as const;
const TIMEOUT_MS = 600_000;
const MOST_CHARACTERS = 2 ** 28;

/** Returns the output of the first version of a tool that succeeds, or says why none did. */
export async function runLlvmTool(
  tool: Tool,
  args: readonly string[],
  { env, signal }: ToolPlace,
): Promise<{ readonly output: string } | { readonly problem: string }> {
  const hint = `Install it in the version of the build's compiler (rustup component add llvm-tools), or name it with ${VARIABLES[tool]}`;
  const limits = { clock: systemClock, timeoutMs: TIMEOUT_MS, mostCharacters: MOST_CHARACTERS, signal };
  let first: string | undefined;
  for (const path of versionsOf(tool, env)) {
    const answer = await askTool(path, args, { env, ...limits });
    if (!answer) return { problem: `${path} ${signal?.aborted ? "was interrupted" : "took longer than ten minutes"}` };
    if (answer.code === 0) return { output: answer.stdout };
    first ??= `${path} failed: ${reasonIn(answer.stderr)}`;
  }
  return { problem: `${first ?? `${tool} is missing`}. ${hint}` };
}

/** Extracts the reason from a tool's error output. It drops the file name, which differs from run to run. */
function reasonIn(stderr: string): string {
  const [line = ""] = stderr.trim().split("\n");
  return line.replace(/^(warning|error): (\S*\/\S*: )?/, "") || "it gave no reason";
}

function versionsOf(tool: Tool, env: ToolPlace["env"]): readonly string[] {
  const named = env[VARIABLES[tool]];
  if (named) return [named];
  const below = (folder: string) => (attempt(() => readdirSync(folder)) ?? []).map((name) => join(folder, name));
  // Search rustup's folder directly. `rustc --print sysroot` shows only one toolchain, and may download it first.
  const ofRustup = below(join(env["RUSTUP_HOME"] || join(env["HOME"] ?? "/", ".rustup"), "toolchains"))
    .flatMap((toolchain) => below(join(toolchain, "lib/rustlib")))
    .map((target) => join(target, "bin", tool));
  // Distributions put the version into the name, as in llvm-cov-19.
  const onPath = (env["PATH"] ?? "")
    .split(delimiter)
    .flatMap(below)
    .filter((path) => path.replace(/-\d+$/, "").endsWith(`/${tool}`));
  return [...ofRustup, ...onPath].filter((path) => findTool(path, env) !== null);
}

/** Distinguishes mistakes that must stop a bisection from errors that may affect only the current commit. */
import { spawnSync } from "node:child_process";
import { CodedError } from "../../core/errors.ts";
import { invalidFlag } from "../../core/refusals.ts";
import type { Plan } from "../../model/plan.ts";
import { nearestOrAll } from "../../plan/nearest.ts";
import { RefusedPlan } from "../../plan/written.ts";
import { readTarget } from "../../scenario/loader/loader.ts";
import type { CliContext } from "../context.ts";

/** @throws CodedError NR-CLI-VALUE if no failure of this plan can have the name */
export function checkExpectation({ expectations, workloads }: Plan, wanted: string | undefined): void {
  const names = [...new Set([...expectations, ...workloads].map(({ name }) => name))];
  if (wanted === undefined || names.includes(wanted)) return;
  throw invalidFlag("--expectation", wanted, `The plan has no such expectation. ${nearestOrAll(wanted, names)}`);
}

/** Returns true if an error from loading or planning a file would occur on every commit. */
export function isIncurable(thrown: unknown, file: string, context: CliContext): boolean {
  if (!(thrown instanceof CodedError)) return false;
  if (thrown.code.startsWith("NR-CLI-")) return true;
  const problems = thrown instanceof RefusedPlan ? thrown.problems : [thrown];
  // Errors of the node's program or of the scenario's code may depend on the commit, so they don't stop the bisection.
  const lasting = problems.filter(({ code }) => !code.startsWith("NR-NODE-") && code !== "NR-HOST-SCENARIO-THREW");
  const isOfCall = thrown instanceof RefusedPlan && thrown.problems.some(({ at = "" }) => /^--(?!node-)/.test(at));
  return lasting.length > 0 && (isOfCall || !isInHistory(readTarget(file, context.folder).path, context));
}

/** Returns true if a commit of the repository that is being bisected has this file. */
function isInHistory(path: string, { folder, env }: CliContext): boolean {
  const args = ["log", "--all", "--max-count=1", "--format=%h", "--", path];
  const { status, stdout } = spawnSync("git", args, { cwd: folder, env, encoding: "utf8", timeout: GIT_MS });
  return status === 0 && stdout.trim() !== "";
}

const GIT_MS = 30_000;

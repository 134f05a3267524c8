import { digestOf } from "../core/canonical-json.ts";
import { CodedError } from "../core/errors.ts";
import type { Task } from "../model/task.ts";
import { isSecret } from "../plan/task.ts";
import { contentDigest, inputDigest } from "./digest.ts";
import { type Build, isForeignLink, isRealFolder, readRecord } from "./outputs.ts";
import type { PreparedTask } from "./prepare.ts";

/** The result of checking whether a task's outputs are up to date. */
export interface Freshness {
  readonly fresh: boolean;
  /** The reason for running or skipping the task. */
  readonly why: string;
  /** Digest of everything that affects the result. */
  readonly inputs: string;
  /** Records of the builds that produced the existing outputs. */
  readonly makings: readonly Build[];
}

/**
 * Compares inputs and outputs with those of the task's last run.
 * @throws CodedError NR-TASK-INPUT; NR-TASK-ALTERED and NR-TASK-FOREIGN if a run would overwrite something that the
 *   task didn't make
 */
export async function freshnessOf(
  { task, given, inputs, outputs }: PreparedTask,
  force: boolean,
  signal: AbortSignal,
): Promise<Freshness> {
  const files: string[] = [];
  for (const path of inputs.files) files.push(await inputDigest(path, signal));
  // The order of the input files matters, but their paths don't.
  const digest = digestOf({
    task: task.name,
    recipe: task.recipe,
    options: Object.fromEntries(
      Object.entries(given.options).filter(([name, value]) => affectsOutputs(task, name, value)),
    ),
    values: inputs.values,
    files,
  });
  const stale = (why: string, makings: readonly Build[] = []) => ({ fresh: false, why, inputs: digest, makings });
  if (Object.keys(outputs).length === 0) return stale("it has no outputs, so it always runs");

  const known = await readRecord(task.name, outputs);
  const present: Record<string, string> = {};
  for (const [name, path] of Object.entries(outputs)) {
    const found = await contentDigest(path, signal);
    const isOurs = known.some((build) => build.outputs[name] === found);
    if (!isOurs && (await isRealFolder(path))) throw foreign(task.name, path);
    if (found === null && !force && (await isForeignLink(path))) throw foreign(task.name, path);
    if (found === null) continue;
    present[name] = found;
    if (!isOurs && !force) throw known.length === 0 ? foreign(task.name, path) : altered(task.name, path);
  }
  const makings = known.filter((build) => Object.keys(present).some((name) => build.outputs[name] === present[name]));
  if (force) return stale("--force was given", makings);
  const missing = Object.keys(outputs).filter((name) => present[name] === undefined);
  if (missing.length > 0) return stale(`${missing.map((name) => outputs[name]).join(" and ")} is missing`, makings);
  const complete = makings.filter((build) =>
    Object.keys(outputs).every((name) => build.outputs[name] === present[name]),
  );
  if (complete.length === 0) return stale("it was interrupted while replacing its outputs", makings);
  if (!complete.some((build) => build.inputs === digest)) return stale("its inputs have changed", makings);
  return { fresh: true, why: "its outputs are up to date", inputs: digest, makings };
}

/** Returns true if an option affects the outputs. Secrets don't, and they are never recorded. */
function affectsOutputs({ options }: Task, name: string, value: string | undefined): boolean {
  return value !== undefined && !isSecret(name, options[name] ?? { summary: "" });
}

function foreign(task: string, path: string): CodedError {
  return new CodedError("NR-TASK-FOREIGN", `${path} already exists, but task ${task} didn't create it`, {
    hint: "Move it out of the way, or give the task another output path. Nothing was changed.",
  });
}

function altered(task: string, path: string): CodedError {
  return new CodedError("NR-TASK-ALTERED", `${path} has changed since task ${task} created it`, {
    hint: `Back up any changes that you want to keep, then rebuild it with: nomos-run task ${task} --force`,
  });
}

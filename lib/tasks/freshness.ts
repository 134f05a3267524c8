import { existsSync, realpathSync } from "node:fs";
import { basename, relative, resolve } from "node:path";
import { digestOf } from "../core/canonical-json.ts";
import { CodedError, systemCode } from "../core/errors.ts";
import { attempt } from "../host/files/attempt.ts";
import { isInside, physicalPath } from "../host/files/paths.ts";
import { findTool } from "../host/programs/find-tool.ts";
import { isSecret } from "../plan/task.ts";
import { contentDigest, linkDigest } from "./digest.ts";
import { type InputFiles, readInputFiles, touchedBetween } from "./input-files.ts";
import { type Build, hasAliases, isForeignLink, isRealFolder, type Origin, readRecord } from "./outputs.ts";
import type { PreparedTask } from "./prepare.ts";
import { slowDigest } from "./task-code.ts";
import type { TaskRunner } from "./task-context.ts";

/** The result of checking whether a task's outputs are up to date. */
export interface Freshness {
  readonly fresh: boolean;
  /** The reason for running or skipping the task. */
  readonly why: string;
  /** The reason in the past tense, for a task that has already run. Absent if the wording is the same. */
  readonly whyItRan?: string;
  readonly inputs: Fingerprint;
  /** Records of the builds that produced the existing outputs. */
  readonly makings: readonly Build[];
}

interface Fingerprint {
  /** Digest of everything that affects the result. */
  readonly digest: string;
  /** The paths that the task's `inputs` option lists. */
  readonly listed: readonly string[];
  readonly files: InputFiles;
}

async function fingerprint(prepared: PreparedTask, { env, signal }: TaskRunner): Promise<Fingerprint> {
  const { task, given, code, tools } = prepared;
  const { files: paths, values } = prepared.inputs();
  const files = await readInputFiles(paths, prepared, signal);
  const contents: (string | null)[] = files.stamps.size === 0 ? [] : [files.digest];
  for (const tool of tools) {
    // Include the tool's path, because the same script in another installation starts different programs.
    const path = physicalFile(resolve(findTool(tool, env) ?? tool));
    const project = physicalFile(given.folder);
    contents.push(isInside(path, project) ? relative(project, path) : path);
    const content = await contentDigest(path, signal).catch((error: unknown) => {
      // Tolerate an unreadable tool: some systems let users run sudo, but not read its file.
      if (systemCode(error) === "EACCES") return null;
      throw error;
    });
    contents.push(content);
  }
  const digest = digestOf({
    task: task.name,
    recipe: code,
    options: countedOptions(prepared),
    values,
    files: contents,
  });
  return { digest, listed: paths, files };
}

function physicalFile(path: string): string {
  return attempt(() => realpathSync.native(path)) ?? path;
}

/** Returns the paths that a task's outputs may depend on, but that its fingerprint doesn't include. */
export function placesOf({ given: { folder }, outputs }: PreparedTask, { files }: Fingerprint): Origin["places"] {
  // Identify the project by the first output, because a task that writes elsewhere may be called from any folder.
  const own = physicalPath(Object.values(outputs)[0] ?? folder);
  const versions = [...files.versions].map((path): [string, string[]] => [path, [basename(path)]]);
  return new Map([[own, [folder, physicalFile(folder)]], ...versions]);
}

/** Names an input that has changed since the task began, even if the change was undone; null if there is none. */
export async function changedInput(
  prepared: PreparedTask,
  runner: TaskRunner,
  before: Fingerprint,
): Promise<string | null> {
  try {
    const after = await fingerprint(prepared, runner);
    return touchedBetween(before.files, after.files) ?? (after.digest === before.digest ? null : "an input");
  } catch (error) {
    if (runner.signal.aborted || !(error instanceof CodedError)) throw error;
    return "an input";
  }
}

/**
 * Returns the recorded builds, and the digests of the outputs that exist.
 * @throws CodedError NR-TASK-ALTERED and NR-TASK-FOREIGN if a run would overwrite something that the task didn't make
 */
export async function checkOutputs({ task, outputs, asked }: PreparedTask, runner: TaskRunner) {
  const { signal } = runner;
  const force = runner.force && asked;
  const known = await readRecord(task.name, outputs);
  const present: Record<string, string> = {};
  for (const [name, path] of Object.entries(outputs)) {
    const isKnown = (digest: string | null) => known.some((build) => build.outputs[name] === digest);
    const link = linkDigest(path);
    if (isKnown(link) && !existsSync(path)) continue;
    const found = isKnown(link) ? link : await contentDigest(path, signal);
    const isOurs = isKnown(found);
    if (!isOurs && (await isRealFolder(path))) throw foreign(task.name, path);
    if (found === null && !force && (await isForeignLink(path))) throw foreign(task.name, path);
    if (found === null) continue;
    present[name] = found;
    if (!isOurs && !force) throw known.length === 0 ? foreign(task.name, path) : altered(task.name, path);
  }
  return { known, present };
}

/**
 * Compares inputs and outputs with those of the task's last run.
 * @throws CodedError NR-TASK-INPUT, and those of {@link checkOutputs}
 */
export async function freshnessOf(prepared: PreparedTask, runner: TaskRunner): Promise<Freshness> {
  const { outputs } = prepared;
  const force = runner.force && prepared.asked;
  const inputs = await fingerprint(prepared, runner);
  const stale = (why: string, makings: readonly Build[] = []) => ({ fresh: false, why, inputs, makings });
  if (Object.keys(outputs).length === 0) return stale("it has no outputs, so it always runs");

  const { known, present } = await checkOutputs(prepared, runner);
  const makings = known.filter((build) => Object.keys(present).some((name) => build.outputs[name] === present[name]));
  if (force) return stale("--force was given", makings);
  const missing = Object.keys(outputs).filter((name) => present[name] === undefined);
  if (missing.length > 0) {
    const paths = missing.map((name) => outputs[name]).join(" and ");
    const [is, was] = missing.length === 1 ? ["is", "was"] : ["are", "were"];
    return { ...stale(`${paths} ${is} missing`, makings), whyItRan: `it ran because ${paths} ${was} missing` };
  }
  const complete = makings.filter((build) =>
    Object.keys(outputs).every((name) => build.outputs[name] === present[name]),
  );
  if (complete.length === 0) return stale("it was interrupted while replacing its outputs", makings);
  const same = complete.find((build) => build.inputs === inputs.digest);
  if (!same) return stale("its inputs have changed", makings);
  const { untrackedNeed } = prepared;
  if (untrackedNeed) return stale(`it needs ${untrackedNeed}, which has neither inputs nor outputs`, makings);
  const places = placesOf(prepared, inputs);
  if (!hasAliases(same, outputs) || !same.places.every((path) => places.has(path)))
    return stale("a path that its outputs mention has changed", makings);
  return { fresh: true, why: "its outputs are up to date", inputs, makings };
}

/**
 * Returns the options that affect a task's outputs, which excludes those that are declared secret. An option whose name
 * only looks secret is included, because `token` may mean a currency.
 */
export function countedOptions({ task, given, code }: PreparedTask): Readonly<Record<string, string>> {
  const counted: Record<string, string> = {};
  for (const [name, value] of Object.entries(given.options)) {
    const option = task.options[name] ?? { summary: "" };
    if (value !== undefined && !option.secret) counted[name] = isSecret(name, option) ? slowDigest(value, code) : value;
  }
  return counted;
}

function foreign(task: string, path: string): CodedError {
  return new CodedError("NR-TASK-FOREIGN", `${path} already exists, but task ${task} didn't create it`, {
    hint: "Move it out of the way, or give the task another output path. Nothing was changed.",
  });
}

function altered(task: string, path: string): CodedError {
  return new CodedError("NR-TASK-ALTERED", `${path} has changed since task ${task} created it`, {
    hint: `Back up your changes, for example with cp -RL, then rebuild it with: nomos-run task ${task} --force`,
  });
}

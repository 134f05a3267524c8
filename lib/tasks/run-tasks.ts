import { once } from "node:events";
import { existsSync } from "node:fs";
import { relative } from "node:path";
import { digestOf } from "../core/canonical-json.ts";
import type { Clock } from "../core/clock.ts";
import { formatDuration } from "../core/duration.ts";
import { CodedError, errorText } from "../core/errors.ts";
import { isInside } from "../host/files/paths.ts";
import { names } from "../model/evidence/text.ts";
import type { Task, TaskEvent, TaskInputs, TaskOutcome } from "../model/task.ts";
import { changedInput, checkOutputs, countedOptions, type Freshness, freshnessOf, placesOf } from "./freshness.ts";
import { watchInputs } from "./input-watch.ts";
import { isAbandoned, withLock } from "./lock.ts";
import { commit, type Staging, stage, taskFile } from "./outputs.ts";
import { type AskedTask, checkTools, hiddenError, inOrder, type PreparedTask, prepareTask } from "./prepare.ts";
import type { TaskRunner } from "./task-context.ts";
import { openTaskContext } from "./task-context.ts";

/** How long a cancelled task may take to stop before it is abandoned. */
const END_MS = 8_000;

/** A dry run's prediction of whether a task would run, and why. */
export interface TaskOutlook {
  readonly prepared: PreparedTask;
  readonly runs: boolean;
  readonly why: string;
}

/**
 * Predicts what {@link runTasks} would do now. A task counts as stale if an earlier task would rebuild its inputs.
 * @throws CodedError like {@link runTasks} before it starts a task
 */
export async function taskOutlooks(asked: readonly AskedTask[], runner: TaskRunner): Promise<readonly TaskOutlook[]> {
  const outlooks: TaskOutlook[] = [];
  for (const prepared of prepareAll(asked, runner)) {
    const earlier = outlooks.filter(({ runs }) => runs).map((outlook) => outlook.prepared);
    const pending = earlier.flatMap(({ outputs }) => Object.values(outputs));
    if (prepared.inputs().files.some((file) => pending.some((path) => isInside(path, file) || isInside(file, path)))) {
      const awaited = prepared.task.needs.filter((need) => earlier.some(({ task }) => task.name === need));
      outlooks.push({
        prepared,
        runs: true,
        why: `${awaited.join(" and ") || "another task"} has to produce its inputs first`,
      });
      continue;
    }
    const { fresh, why } = await freshnessOf(prepared, runner);
    outlooks.push({ prepared, runs: !fresh, why });
  }
  return outlooks;
}

/**
 * Runs tasks and their dependencies in order, skipping those that are up to date. Checks all options, tools and
 * names before the first task starts. Rejects with the first failure.
 * @throws CodedError NR-TASK-*, NR-HOST-*; the signal's reason if it aborts
 */
export async function runTasks(asked: readonly AskedTask[], runner: TaskRunner): Promise<void> {
  const tasks = prepareAll(asked, runner);
  const hide = <T>(value: T) => tasks.reduce((left, task) => task.hide(left), value);
  const open = { ...runner, report: (event: TaskEvent) => runner.report(hide(event)) };
  try {
    for (const prepared of tasks) await runOne(prepared, open);
  } catch (thrown) {
    throw hiddenError(thrown, hide);
  }
}

function prepareAll(asked: readonly AskedTask[], runner: TaskRunner): readonly PreparedTask[] {
  const prepared = inOrder(asked, runner.known).map((request) => prepareTask(request, runner));
  for (const each of prepared) checkTools(each, runner);
  return prepared.map((each) => {
    const needs = new Set(each.task.needs);
    for (const need of needs) for (const further of runner.known.get(need)?.needs ?? []) needs.add(further);
    const needed = prepared.filter(({ task }) => needs.has(task.name));
    const inputs = () => {
      const all = [each.inputs(), ...needed.map(resultOf)];
      const values = Object.fromEntries(all.flatMap((part) => Object.entries(part.values)));
      return { files: [...new Set(all.flatMap(({ files }) => files))], values };
    };
    return { ...each, inputs, untrackedNeed: needed.find(isUntracked)?.task.name };
  });
}

function isUntracked({ inputs, outputs }: PreparedTask): boolean {
  if (Object.keys(outputs).length > 0) return false;
  const { files, values } = inputs();
  return files.length + Object.keys(values).length === 0;
}

/** Returns the inputs that a task adds to its dependents: its outputs, or its own inputs if it has no outputs. */
function resultOf(needed: PreparedTask): TaskInputs {
  const made = Object.values(needed.outputs);
  if (made.length > 0) return { files: made, values: {} };
  const { files, values } = needed.inputs();
  const digest = digestOf({ code: needed.code, options: countedOptions(needed), values });
  return { files: files.filter((file) => existsSync(file)), values: { [`task ${needed.task.name}`]: digest } };
}

async function runOne(prepared: PreparedTask, runner: TaskRunner): Promise<void> {
  const { task, outputs, given } = prepared;
  const { clock, signal } = runner;
  const startedAt = clock.now();
  const options = Object.entries(given.options).filter(([, value]) => value !== undefined);
  runner.report({ type: "started", task: task.name, options: Object.fromEntries(options) as Record<string, string> });
  const ended = (outcome: TaskOutcome, why: string) =>
    runner.report({ type: "ended", task: task.name, outcome, why, ms: Math.round(clock.now() - startedAt), outputs });
  try {
    signal.throwIfAborted();
    const { fresh, why } = await within(task, runner, (inner) => make(prepared, { ...runner, signal: inner }));
    ended(fresh ? "skipped" : "done", why);
  } catch (thrown) {
    const error = signal.aborted ? signal.reason : failure(thrown, task.name);
    ended(signal.aborted ? "cancelled" : "failed", errorText(error));
    throw error;
  }
}

/** Aborts `work` at the task's deadline, and then still waits for it to clean up. */
async function within<T>(
  { name, timeoutMs }: Task,
  { clock, signal }: TaskRunner,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const late = new AbortController();
  const over = new AbortController();
  const deadline = clock.sleep(timeoutMs, over.signal).then(
    () => late.abort(new CodedError("NR-CORE-DEADLINE", `task ${name} took longer than ${formatDuration(timeoutMs)}`)),
    () => undefined,
  );
  try {
    return await work(AbortSignal.any([signal, late.signal]));
  } finally {
    over.abort("the task has ended");
    await deadline;
  }
}

type Made = Pick<Freshness, "fresh" | "why">;

/** Runs the task unless it is up to date. */
async function make(prepared: PreparedTask, runner: TaskRunner): Promise<Made> {
  const { task, outputs } = prepared;
  const { clock, signal } = runner;
  const progress = (text: string) =>
    runner.report({ type: "progress", task: task.name, text, done: null, total: null });
  const note = (text: string) => runner.report({ type: "note", task: task.name, text });
  const skipped = (found: Freshness) => {
    const { leftOut, stamps } = found.inputs.files;
    const folders = [...leftOut.keys()]
      .filter((path) => !stamps.has(path))
      .map((path) => relative(runner.folder, path));
    if (folders.length > 0) note(`generated folders count only if the inputs list them: ${names(folders)}`);
    return found;
  };
  const staged = async (work: (staging: Staging) => Promise<Made>) => {
    const staging = await stage(task.name, outputs);
    try {
      return await work(staging);
    } finally {
      await staging.remove();
    }
  };
  if (Object.keys(outputs).length === 0) {
    return await staged(async (staging) => {
      await execute(prepared, runner, staging);
      return { fresh: false, why: "it has no outputs, so it always runs" };
    });
  }
  progress("checking its outputs");
  const path = taskFile(outputs, "lock");
  const before = await freshnessOf(prepared, runner);
  if (before.fresh && !(await isAbandoned(path))) return skipped(before);
  const onWait = (owner: string) => progress(`waiting for pid ${owner}, which is running the same task`);
  return await withLock({ path, clock, timeoutMs: task.timeoutMs, signal, onWait }, () =>
    staged(async (staging) => {
      // Check again, because another process may have built the outputs while this one waited for the lock.
      const now = await freshnessOf(prepared, runner);
      if (now.fresh) return skipped(now);
      const ended = new AbortController();
      const watched = watchInputs(prepared, now.inputs.listed, clock, ended.signal);
      await execute(prepared, runner, staging).finally(() => ended.abort());
      progress("moving the outputs into place");
      const changed = (await watched) ?? (await changedInput(prepared, runner, now.inputs));
      if (changed !== null) note(`${changed} changed while the task ran, so it will run again next time`);
      const inputs = changed === null ? now.inputs.digest : "unknown";
      const origin = { inputs, places: placesOf(prepared, now.inputs), makings: now.makings };
      // Check the old outputs again before replacing them, because the user may have edited one while the task ran.
      await checkOutputs(prepared, runner);
      await commit(prepared, staging, origin, signal, note);
      return { fresh: false, why: now.whyItRan ?? now.why };
    }),
  );
}

/** Runs the task's own code, then kills any processes that it left running. */
async function execute(prepared: PreparedTask, runner: TaskRunner, staging: Staging): Promise<void> {
  const { context, close, explain, lend } = openTaskContext(prepared, runner, staging);
  const { signal, clock } = runner;
  try {
    const work = lend(() => prepared.task.run(context));
    await Promise.race([work, abandoned(signal, clock)]);
    // Wait a moment so that unhandled rejections surface. A failed `$.sync` of zx doesn't throw, but leaves such a
    // rejection.
    await clock.sleep(1);
    signal.throwIfAborted();
  } catch (thrown) {
    throw signal.aborted ? signal.reason : explain(thrown);
  } finally {
    await close();
  }
}

/** Rejects some time after an abort, in case the task's code ignores its signal. */
async function abandoned(signal: AbortSignal, clock: Clock): Promise<never> {
  if (!signal.aborted) await once(signal, "abort");
  await clock.sleep(END_MS);
  throw signal.reason;
}

function failure(thrown: unknown, task: string): CodedError {
  if (thrown instanceof CodedError) {
    // Add the task's name, because a command's error names only the command, and a run may have several tasks.
    const { code, message, hint, quoted, cause } = thrown;
    if (code !== "NR-HOST-COMMAND") return thrown;
    return new CodedError(code, `task ${task}: ${message}`, { ...(hint && { hint }), quoted, cause });
  }
  return new CodedError("NR-TASK-FAILED", `task ${task} failed: ${errorText(thrown)}`, {
    hint: "Use --debug to see the stack trace.",
    cause: thrown,
  });
}

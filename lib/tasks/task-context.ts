import type { Clock } from "../core/clock.ts";
import { packTar, unpackTar } from "../host/files/archive.ts";
import { download } from "../host/files/download.ts";
import { makeFolder } from "../host/files/paths.ts";
import { identify, sweepProcesses } from "../host/processes/processes.ts";
import { markVariables } from "../host/processes/run-marks.ts";
import { type OpenShell, openShell } from "../host/programs/shell.ts";
import type { Task, TaskContext, TaskEvent } from "../model/task.ts";
import { proxiedFetch } from "../nodes/client/proxied-fetch.ts";
import type { Staging } from "./outputs.ts";
import type { TaskPlace } from "./prepare.ts";
import { type PreparedTask, secretsOf } from "./prepare.ts";

interface OpenContext extends Pick<OpenShell, "lend"> {
  readonly context: TaskContext;
  /** Kills everything that the task's commands left running. */
  close(): Promise<void>;
  /** Adds the failed command to an error. */
  explain(thrown: unknown): unknown;
}

/** Creates the context that is passed to a task's `run` function. */
export function openTaskContext(prepared: PreparedTask, runner: TaskRunner, { out, scratch }: Staging): OpenContext {
  const { given } = prepared;
  const task = prepared.task.name;
  const { clock, signal, runId, report } = runner;
  const runnerIdentity = identify(process.pid);
  const label = `task:${task}`;
  const secretEnv = secretVariables(secretsOf(prepared.task, given));
  // These environment variables let other commands find the task's processes if this process is killed.
  const marks = markVariables({
    runId,
    role: "runner",
    node: label,
    ...(runnerIdentity && { runner: runnerIdentity }),
  });
  const env = { ...runner.env, ...secretEnv, ...marks };
  const shell = openShell({
    folder: given.folder,
    env,
    clock,
    signal,
    marks,
    secrets: secretEnv,
    scratch,
    onLine: (text, from) => report({ type: "output", task, text: from === "command" ? `$ ${text}` : text }),
  });
  const progress: TaskContext["progress"] = (text, done, total) =>
    report({ type: "progress", task, text, done: done ?? null, total: total ?? null });
  const note = (text: string) => report({ type: "note", task, text });
  return {
    lend: shell.lend,
    explain: (thrown) => shell.explain(thrown) ?? thrown,
    async close() {
      await shell.close();
      // Also kill any commands that escaped from their process groups.
      await sweepProcesses({ runId, clock, except: (found) => found.role !== "runner" || found.node !== label });
    },
    context: {
      ...given,
      $: shell.$,
      out,
      scratch,
      env,
      forced: runner.force && prepared.asked,
      clock,
      signal,
      progress,
      note,
      async download(url, path, { sha256, headers } = {}) {
        // Show only the file name, because the URL's query may contain a signature.
        const name = URL.parse(url)?.pathname.split("/").at(-1) || "a file";
        progress(`downloading ${name}`, 0, null);
        const fetched = await download({
          url,
          path,
          sha256,
          ...(headers && { headers }),
          fetch: proxiedFetch(env),
          clock,
          signal,
          onProgress: (done, total) => progress(`downloading ${name}`, done, total),
          onRetry: (why) => note(`downloading ${name}: ${why}`),
        });
        return fetched.sha256;
      },
      async unpack(tar, folder, { strip = 0 } = {}) {
        await makeFolder(folder);
        let entries = 0;
        await unpackTar(tar, folder, { strip, onEntry: () => progress("unpacking", ++entries, null), writer: "task" });
      },
      async pack(tar, folder, names) {
        progress("packing", undefined, null);
        await packTar(tar, folder, names, "task");
      },
    },
  };
}

/** Returns variables that pass secrets to commands, since every user of the machine can read a command's arguments. */
function secretVariables(secrets: readonly string[]): Readonly<Record<string, string>> {
  return Object.fromEntries(secrets.map((secret, i) => [`NOMOS_RUN_SECRET_${i + 1}`, secret]));
}

/** The settings for running tasks. */
export interface TaskRunner extends TaskPlace {
  /** All tasks by name, including those that others may need. */
  readonly known: ReadonlyMap<string, Task>;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Id that marks the tasks' processes as part of a run. */
  readonly runId: string;
  /** True to run the requested tasks even if they are up to date. Doesn't apply to their dependencies. */
  readonly force: boolean;
  report(event: TaskEvent): void;
}

import { spawn } from "node:child_process";
import { once } from "node:events";
import { basename, join } from "node:path";
import { createInterface } from "node:readline";
import { CodedError } from "../../core/errors.ts";
import { selfCommand } from "../../host/runtime/self.ts";
import type { RunReport } from "../../runner/record/run-report.ts";
import { importedBy, ROOTS } from "../../scenario/loader/loaded-files.ts";
import type { Outcome } from "../../suites/prepared-run.ts";
import { variablesOf } from "../planning/file-variables.ts";
import { IS_CHILD } from "../planning/idle-variables.ts";
import type { Call } from "./call.ts";

const KEEP_FLAGS = { always: ["--keep"], "on-failure": ["--keep-on-failure"], "on-success": [], never: [] };
const RESULT = '{"type":"result"';
const FILES = '{"type":"job"';

interface JobFiles {
  /** The name of the run's folder. The run id is not enough, because simulations of equal plans share an id. */
  readonly name: string;
  /** The user's files that the job has loaded. */
  readonly imported: readonly string[];
}

/**
 * Executes one run in a child process, because runs that share an event loop would disturb each other's timing.
 * @param words the arguments that describe the run
 * @throws CodedError NR-RUN-JOB if the process ends without a verdict
 */
export async function runAsJob(
  words: readonly string[],
  { settings, interrupts, context }: Call,
): Promise<Outcome & Pick<JobFiles, "imported">> {
  const { out, keep, page } = settings;
  const flags = ["--out", out, "--reporter", "json", ...KEEP_FLAGS[keep], ...(page ? [] : ["--no-report"])];
  const { command, args } = selfCommand([...words, ...flags, ...(settings.debug ? ["--debug"] : [])]);
  // The child gets a separate session, so it receives only the signals that this process forwards.
  const job = spawn(command, args, {
    cwd: context.folder,
    env: { ...variablesOf(context).inherited(), [IS_CHILD]: "1" },
    detached: true,
    stdio: ["ignore", "pipe", "inherit"],
  });
  const over = new AbortController();
  for (const signal of [interrupts.first, interrupts.second])
    signal.addEventListener("abort", () => job.kill("SIGINT"), { signal: over.signal });
  let result = "";
  let files = "";
  createInterface({ input: job.stdout }).on("line", (line) => {
    // Look for the marker anywhere in a line, because a scenario's own code may print to the same output.
    if (line.includes(RESULT)) result = line.slice(line.indexOf(RESULT));
    else if (line.includes(FILES)) files = line.slice(line.indexOf(FILES));
  });
  const [code, signal] = await once(job, "close").finally(() => over.abort());
  if (!result.endsWith("}") || !files.endsWith("}")) {
    const how = signal ?? `exit code ${code}`;
    throw new CodedError("NR-RUN-JOB", `nomos-run ${words.join(" ")} ended without a verdict: ${how}`, {
      hint: "Run that command alone. If the machine ran out of memory, use fewer --jobs.",
    });
  }
  const { type: _, ...report } = JSON.parse(result) as RunReport & { readonly type: string };
  const { name, imported } = JSON.parse(files) as JobFiles;
  return { report, folder: join(out, "runs", name), imported };
}

/** In a child process, sends the parent the run's folder name and imported files, which the report lacks. */
export function tellParent(folder: string, { env, output }: Call["context"]): void {
  if (env[IS_CHILD] === undefined) return;
  const files: JobFiles = { name: basename(folder), imported: importedBy(ROOTS) };
  output.write(`${JSON.stringify({ type: "job", ...files })}\n`);
}

import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { optionError } from "../../core/refusals.ts";
import { hiddenVariables } from "../../core/secrets.ts";
import { orAbort } from "../../core/wait.ts";
import { checkSettings } from "../../deployers/kubernetes/deployment.ts";
import { type RunnerJob, startRunnerJob } from "../../deployers/kubernetes/jobs/runner-job.ts";
import { JOB_OUT, type RunningJob } from "../../deployers/kubernetes/jobs/running-job.ts";
import { Tenancy, type TenancyOptions } from "../../deployers/kubernetes/tenancy.ts";
import { systemClock, wallNow } from "../../host/machine/system-clock.ts";
import { createRunFolder, newRunId } from "../../host/run-folder/run-folder.ts";
import type { EventSink, RunEvent } from "../../model/events/events.ts";
import type { Plan } from "../../model/plan.ts";
import { nodeKindHas } from "../../model/traits.ts";
import { ENVIRONMENT, readEnvironment } from "../../plan/environment.ts";
import { printable } from "../../report/printable.ts";
import type { StartOptions } from "../../runner/start.ts";
import { RunInventory } from "../../runner/teardown/inventory.ts";
import { endGuardian, startGuardianIn } from "../../runner/teardown/part-from-guardian.ts";
import { packScenario } from "../../scenario/loader/bundle.ts";
import { readTarget } from "../../scenario/loader/loader.ts";
import type { Outcome, PreparedRun } from "../../suites/prepared-run.ts";
import type { CliContext } from "../context.ts";
import { notesTo } from "../notes.ts";
import { ownSecrets } from "../own-secrets.ts";
import { ARCHIVE, loadPlan } from "../planning/load-plans.ts";
import { cacheFolder } from "../setup/cache-folder.ts";
import type { Call } from "./call.ts";
import { checkRemoved, followJob } from "./follow-job.ts";
import type { RunSettings } from "./run-flags.ts";

const BUNDLE = "packed.scenario.tgz";
const HOUR_MS = 3_600_000;
/** A terminal that closes sends SIGHUP, which must not end a long run. */
export const INTERRUPTING = ["SIGINT", "SIGTERM"] as const;
/** Variables that only make sense on this machine, and so aren't passed to the runner's pod. */
const LOCAL_ONLY = [
  "out",
  "keep",
  "keepPods",
  "context",
  "deniedContexts",
  "printEndpoints",
  "tracesUrl",
  "nodeBinary",
  "validatorBinary",
];

/** Refuses flags and plans that need the runner to be on this machine. @throws CodedError NR-CLI-OPTION */
export function checkInCluster(
  runs: readonly PreparedRun[],
  { keep, ui }: RunSettings,
  jobs: number | "auto",
  { env }: CliContext,
): void {
  const flag = keep !== "never" ? "--keep" : ui ? "--ui" : jobs !== "auto" && jobs > 1 ? "--jobs" : null;
  if (flag) throw optionError(`--in-cluster can't be used with ${flag}`, "Omit one of the two flags.");
  for (const { resolved } of runs) checkNodes(resolved.plan, env);
  const other = runs.find(({ resolved }) => !resolved.plan.kubernetes)?.resolved.plan;
  if (other)
    throw optionError(
      `--in-cluster needs the backend k8s, but ${other.name} uses ${other.deployer}`,
      "Add --backend k8s.",
    );
}

/** Refuses nodes that need this machine. @throws CodedError NR-CLI-OPTION */
export function checkNodes({ nodeKind, nodeSource, nodeFiles, programs = [] }: Plan, env: CliContext["env"]): void {
  if (nodeKindHas(nodeKind, "needsProver")) {
    const message = "--in-cluster can't run nomos nodes, which need this machine's prover";
    throw optionError(message, "Leave out --in-cluster.");
  }
  const folder = nodeSource ?? nodeFiles;
  if (folder !== undefined)
    throw optionError(`--in-cluster can't use ${folder}, which is on this machine`, "Leave out --in-cluster.");
  const local = programs.find(({ source }) => source && source.type !== "image");
  if (local) {
    const message = `--in-cluster can't use the program ${local.name}, which is on this machine`;
    throw optionError(message, "Give it as an image, or leave out --in-cluster.");
  }
  const hasImages = programs.length > 0 && programs.every(({ source }) => source);
  if (nodeKindHas(nodeKind, "isReal") && !hasImages && readEnvironment(env).values.nodeImage === undefined) {
    const message = "--in-cluster can't use a node binary from this machine";
    throw optionError(message, "Set LOGOS_BLOCKCHAIN_NODE_IMAGE instead.");
  }
}

/**
 * Executes one run with its runner in the cluster. This process reports the events and then receives the run folder.
 * @throws CodedError NR-K8S-*, NR-RUN-JOB, NR-RUN-DETACHED
 */
export async function runInCluster(
  { resolved: { plan }, again }: PreparedRun,
  { settings, interrupts, context }: Call,
  onStart: StartOptions["onStart"],
): Promise<Outcome> {
  checkSettings(context.env);
  const [, target = "", ...words] = again;
  // Drop the flags for the project file, which the Job lacks. The other flags and the variables carry its values.
  const isOfProject = (word = "") => ["--config", "--preset", "--setup"].includes(word);
  const flags = words.filter((word, i) => !isOfProject(word.split("=")[0]) && !isOfProject(words[i - 1]));
  const { content, name } = await packed(target, context);
  const { runId, path: folder } = await createRunFolder({ root: settings.out, nextId: () => newRunId(wallNow()) });
  let listener: ReturnType<typeof onStart> | undefined;
  const onEvent = (event: RunEvent) => {
    listener ??= onStart({ runId, folder });
    listener(event);
  };
  const runner = {
    args: ["run", name, ...flags, "--reporter", "json", ...(settings.page ? [] : ["--no-report"]), "--out", JOB_OUT],
    files: [{ path: BUNDLE, content }],
    deadlineMs: HOUR_MS + 2 * plan.durationMs,
  };
  const job = await launchJob({ runId, folder, plan }, runner, { interrupts, context });
  const report = await followJob(job, { folder, context, interrupts, interruptsOn: INTERRUPTING, onEvent });
  return { report, folder };
}

/** Starts a runner in the cluster, with this machine's variables. @throws CodedError NR-K8S-* */
export async function launchJob(
  run: Pick<TenancyOptions, "runId" | "folder" | "plan">,
  launch: Omit<RunnerJob, "env" | "onTakeOver">,
  { interrupts, context: { env, errors } }: Pick<Call, "interrupts" | "context">,
): Promise<RunningJob> {
  const guardian = await startGuardianIn(run.folder, run.runId);
  // The Job records the run's events; the ones emitted here are only printed.
  const events: EventSink = {
    emit: (_type, data) => "text" in data && notesTo(errors).info(`kubernetes: ${printable(data.text)}`),
  };
  const options = { ...run, clock: systemClock, spawner: guardian, inventory: new RunInventory(events), events, env };
  let parted: Promise<void> | undefined;
  const dismissGuardian = () => (parted ??= endGuardian(guardian));
  const runner: RunnerJob = {
    ...launch,
    // Pass on the variables of the secrets in the arguments, because the Job's runner can hide only secrets that it
    // knows.
    env: { ...jobVariables(env), ...secretsAmong(launch.args, env) },
    // Dismiss the guardian now. If the cluster is on this machine, the guardian would otherwise kill the runner too.
    onTakeOver: dismissGuardian,
  };
  const start = async () => {
    try {
      return await startJob({ ...options, part: "runner" }, runner, interrupts.first);
    } finally {
      await dismissGuardian();
    }
  };
  // Stop waiting after a second signal. The background clean-up process (the guardian) then removes the run.
  const job = await orAbort(start(), interrupts.second);
  notesTo(errors).info(`if this command is cut off, continue with: nomos-run follow ${run.runId}`);
  return job;
}

/** Starts the Job and leaves it running. If the Job doesn't start, removes everything that was created for it. */
async function startJob(options: TenancyOptions, runner: RunnerJob, interrupt: AbortSignal) {
  const tenancy = await orAbort(Tenancy.connect(options), interrupt);
  try {
    return await orAbort(startRunnerJob(tenancy, runner), interrupt);
  } catch (thrown) {
    checkRemoved((await tenancy.sweep()).map(({ id }) => id));
    throw thrown;
  } finally {
    tenancy.leave();
  }
}

function jobVariables(env: CliContext["env"]): Record<string, string> {
  const { from } = readEnvironment(env);
  const passed = ENVIRONMENT.filter(({ key }) => from[key] !== undefined && !LOCAL_ONLY.includes(key));
  return Object.fromEntries(passed.map(({ key, name }) => [name, env[from[key] ?? name] ?? ""]));
}

/**
 * Packs a scenario unless it is already an archive. Returns the archive, and the name that the Job uses for the plan.
 */
async function packed(target: string, context: CliContext): Promise<{ content: Uint8Array; name: string }> {
  const written = readTarget(target, context.folder);
  const name = written.name === undefined ? BUNDLE : `${BUNDLE}#${written.name}`;
  if (ARCHIVE.test(written.path)) return { content: await readFile(written.path), name };
  const { path, files, pointers } = await loadPlan(target, context);
  const scratch = await mkdtemp(join(tmpdir(), "nomos-run-job-"));
  try {
    await packScenario({
      path,
      files,
      pointers,
      assets: [],
      out: join(scratch, BUNDLE),
      cacheFolder: cacheFolder(context.env),
    });
    return { content: await readFile(join(scratch, BUNDLE)), name };
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** Returns the secret variables whose values are in these arguments. */
function secretsAmong(args: readonly string[], env: CliContext["env"]): Readonly<Record<string, string>> {
  const { hide, variables } = ownSecrets(env);
  return Object.fromEntries(hiddenVariables(hide(args)).map((name) => [name, variables[name] ?? ""]));
}

import { existsSync } from "node:fs";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CodedError } from "../core/errors.ts";
import { hiddenVariables, Secrets } from "../core/secrets.ts";
import { orAbort } from "../core/wait.ts";
import { checkSettings } from "../deployers/kubernetes/deployment.ts";
import { runRunnerJob } from "../deployers/kubernetes/runner-job.ts";
import { Tenancy } from "../deployers/kubernetes/tenancy.ts";
import { type Guardian } from "../host/guardian/client.ts";
import { systemClock, wallNow } from "../host/machine/system-clock.ts";
import { createRunFolder, newRunId } from "../host/run-folder/run-folder.ts";
import { packScenario } from "../host/scenario-files/bundle.ts";
import { readTarget } from "../host/scenario-files/loader.ts";
import type { EventSink } from "../model/events.ts";
import { ENVIRONMENT, readEnvironment } from "../plan/environment.ts";
import { printable, printableOutput } from "../report/printable.ts";
import { InventoryBook } from "../run/inventory.ts";
import { endGuardian, startGuardianIn } from "../run/part-from-guardian.ts";
import type { StartOptions } from "../run/start.ts";
import { cacheFolder } from "./cache-folder.ts";
import { ARCHIVE, loadPlan } from "./load-plans.ts";
import { notesTo } from "./notes.ts";
import { readRunDocuments } from "./recorded-run.ts";
import { optionError } from "./refusals.ts";
import type { Call, Outcome, PreparedRun } from "./run-all.ts";
import type { RunSettings } from "./run-flags.ts";
import type { World } from "./world.ts";

const BUNDLE = "packed.scenario.tgz";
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
  jobs: number,
  { env }: World,
): void {
  const flag = keep !== "never" ? "--keep" : ui ? "--ui" : jobs > 1 ? "--jobs" : null;
  if (flag) throw optionError(`--in-cluster can't be used with ${flag}`, "Omit one of the two flags.");
  const kinds = new Set(runs.map(({ resolved }) => resolved.plan.nodeKind));
  if (kinds.has("nomos")) {
    const message = "--in-cluster can't run nomos nodes, which need this machine's prover";
    throw optionError(message, "Leave out --in-cluster.");
  }
  if (kinds.has("logos") && readEnvironment(env).values.nodeImage === undefined) {
    const message = "--in-cluster can't use a node binary from this machine";
    throw optionError(message, "Set LOGOS_BLOCKCHAIN_NODE_IMAGE instead.");
  }
  const other = runs.find(({ resolved }) => !resolved.plan.kubernetes)?.resolved.plan;
  if (other)
    throw optionError(
      `--in-cluster needs the backend k8s, but ${other.name} uses ${other.deployer}`,
      "Add --deployer k8s.",
    );
}

/**
 * Executes one run with its runner in the cluster. This process reports the events and then receives the run folder.
 * @throws CodedError NR-K8S-*, NR-RUN-JOB
 */
export async function runInCluster(
  { resolved: { plan }, again }: PreparedRun,
  { settings, interrupts, world }: Call,
  onStart: StartOptions["onStart"],
): Promise<Outcome> {
  const { env, errors } = world;
  checkSettings(env);
  const [, target = "", ...flags] = again;
  const { content, name } = await packed(target, world);
  const { runId, path: folder } = await createRunFolder({ root: settings.out, nextId: () => newRunId(wallNow()) });
  const guardian = await startGuardianIn(folder, runId);
  // The Job records the run's events; the ones emitted here are only printed.
  const events: EventSink = {
    emit: (_type, data) => "text" in data && notesTo(errors).info(`kubernetes: ${printable(data.text)}`),
  };
  let listener: ReturnType<typeof onStart> | undefined;
  const onLine = (line: string) => {
    if (line.startsWith('{"v":1,') && line.endsWith("}")) {
      listener ??= onStart({ runId, folder });
      listener(JSON.parse(line));
    } else if (!line.startsWith('{"type":"result"')) errors.write(`${printableOutput(line)}\n`);
  };

  let tenancy: Tenancy | undefined;
  const work = async () => {
    try {
      tenancy = await Tenancy.connect({
        runId,
        plan,
        folder,
        clock: systemClock,
        spawner: guardian,
        inventory: new InventoryBook(events),
        events,
        env,
        part: "runner",
      });
      const args = ["run", name, ...flags, "--reporter", "json", ...(settings.page ? [] : ["--no-report"])];
      return await runRunnerJob(tenancy, {
        args,
        files: [{ path: BUNDLE, content }],
        // The runner in the Job can hide only the secrets that it knows.
        env: { ...jobVariables(env), ...secretsAmong(flags, env) },
        folder,
        interrupt: interrupts.first,
        onLine,
      });
    } finally {
      await removeJob(tenancy, guardian);
    }
  };
  // After a second signal, the guardian removes the run.
  const exit = await orAbort(work(), interrupts.second);
  if (existsSync(join(folder, "run.json"))) return { report: readRunDocuments(folder).report, folder };
  const how = exit.outOfMemory ? "out of memory" : (exit.signal ?? `exit code ${exit.code}`);
  throw new CodedError("NR-RUN-JOB", `the runner in the cluster ended without a verdict: ${how}`, {
    hint: "The Job receives only the scenario file and its imports. Pack other files with nomos-run bundle --asset.",
  });
}

async function removeJob(tenancy: Tenancy | undefined, guardian: Guardian): Promise<void> {
  const left = (await tenancy?.sweep().finally(() => tenancy.leave())) ?? [];
  await endGuardian(guardian);
  if (left.length === 0) return;
  throw new CodedError("NR-RUN-LEFTOVER", `the teardown failed to remove ${left.map(({ id }) => id).join(", ")}`, {
    hint: "Remove the leftovers with: nomos-run clean",
  });
}

function jobVariables(env: World["env"]): Record<string, string> {
  const { from } = readEnvironment(env);
  const passed = ENVIRONMENT.filter(({ key }) => from[key] !== undefined && !LOCAL_ONLY.includes(key));
  return Object.fromEntries(passed.map(({ key, name }) => [name, env[from[key] ?? name] ?? ""]));
}

/**
 * Packs a scenario unless it is already an archive. Returns the archive, and the name that the Job uses for the plan.
 */
async function packed(target: string, world: World): Promise<{ content: Uint8Array; name: string }> {
  const written = readTarget(target, world.folder);
  const name = written.name === undefined ? BUNDLE : `${BUNDLE}#${written.name}`;
  if (ARCHIVE.test(written.path)) return { content: await readFile(written.path), name };
  const { path, files } = await loadPlan(target, world);
  const scratch = await mkdtemp(join(tmpdir(), "nomos-run-job-"));
  try {
    await packScenario({ path, files, assets: [], out: join(scratch, BUNDLE), cacheFolder: cacheFolder(world.env) });
    return { content: await readFile(join(scratch, BUNDLE)), name };
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** Returns the secret variables whose values are in these arguments. */
function secretsAmong(args: readonly string[], env: World["env"]): Readonly<Record<string, string>> {
  const used = hiddenVariables(new Secrets(env).hide(args));
  return Object.fromEntries(used.map((name) => [name, env[name] ?? ""]));
}

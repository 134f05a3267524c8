import { createHash } from "node:crypto";
import { join } from "node:path";
import type { Clock } from "../core/clock.ts";
import { must } from "../core/errors.ts";
import type { Secrets } from "../core/secrets.ts";
import { RunCounts, type WantsCounts } from "../host/line-counts/run-counts.ts";
import { watchMachine } from "../host/machine/machine-watch.ts";
import { memoryLimit } from "../host/machine/memory-limit.ts";
import { systemClock, wallNow } from "../host/machine/system-clock.ts";
import { markVariables } from "../host/processes/run-marks.ts";
import { proxyExceptions } from "../host/programs/no-proxy.ts";
import { openShell } from "../host/programs/shell.ts";
import { hideSecretsIn } from "../host/run-folder/hide-secrets.ts";
import { openLineWriter } from "../host/run-folder/line-writer.ts";
import { createRunFolder, newRunId, reserveSpace } from "../host/run-folder/run-folder.ts";
import { freeSpareBlocks } from "../host/run-folder/spare-blocks.ts";
import { recordFiles, writtenDigest } from "../host/run-folder/written-files.ts";
import { BUILD } from "../host/runtime/build-stamp.ts";
import { startSigningAhead } from "../host/sign-ahead/sign-ahead.ts";
import type { Deployer } from "../model/backend/deployer.ts";
import type { RunEvent } from "../model/events/events.ts";
import type { FoundProgram } from "../model/node/node-program.ts";
import type { Plan } from "../model/plan.ts";
import type { Registry } from "../model/registry.ts";
import { lockPlan, withoutSecretsIn } from "../plan/lock.ts";
import type { ResolvedPlan } from "../plan/resolve.ts";
import { withinMemory } from "../plan/runner-memory.ts";
import { taskSecrets } from "../plan/task.ts";
import { withCustomNodeKind } from "../plan/topology/custom-node-kind.ts";
import { type KeptSources, writeSources } from "../scenario/loader/kept-sources.ts";
import type { TaskPlace } from "../tasks/prepare.ts";
import { executeRun } from "./execute.ts";
import { prepareEarly } from "./node-program.ts";
import { FullDisk } from "./record/full-disk.ts";
import type { RunReport } from "./record/run-report.ts";
import type { Unfinished } from "./record/unfinished.ts";
import type { RunOptions } from "./run.ts";
import { startGuardianIn } from "./teardown/part-from-guardian.ts";
import { prometheusFetch } from "./telemetry/prometheus-login.ts";

/** The registry of everything that a plan can refer to, and the backends that implement it. */
export interface Parts {
  readonly registry: Registry;
  readonly deployers: ReadonlyMap<string, Deployer>;
  /** The environment variables, which may set the runner's memory limit. */
  readonly env: TaskPlace["env"];
  /** Returns the secrets of the environment, and of the scenario files that were loaded. */
  secrets(): Secrets;
  /** Returns the working directory and the environment for tasks and for the shell commands of custom code. */
  place(): TaskPlace;
  /** Shows a warning that comes too late for the event stream. Never rejects. */
  warn?(text: string): Promise<void>;
  /** Writes the HTML report of a finished run. Never rejects. */
  writePage?(record: RunRecord): Promise<void>;
}

/** Everything that a run has recorded. */
export interface RunRecord {
  /** Absolute path of the run folder. */
  readonly folder: string;
  readonly plan: Plan;
  /** The command line that repeats the run; absent if it was started through the library. */
  readonly command?: string | undefined;
  readonly events: readonly RunEvent[];
  /** The run's report; null while the run is in progress and shown on a live page. */
  readonly report: RunReport | Unfinished | null;
  /** Hides secrets in what the nodes have logged. */
  readonly hide?: Secrets["hide"] | undefined;
}

/** What is known about a run before its first event. */
export interface RunPlace {
  readonly runId: string;
  /** Absolute path of the run folder. */
  readonly folder: string;
  /** The nodes' program; undefined if it is found only later, in an image or after a task. */
  readonly program?: FoundProgram | undefined;
  readonly hide?: Secrets["hide"] | undefined;
}

export interface StartOptions
  extends Pick<
    RunOptions,
    | "act"
    | "endsAt"
    | "interrupt"
    | "isControlled"
    | "judgesCutOff"
    | "keep"
    | "observer"
    | "onPause"
    | "secrets"
    | "snapshotTo"
  > {
  readonly parts: Parts;
  /** The run's id. If omitted, a new one is generated. */
  readonly runId?: string | undefined;
  readonly resolved: ResolvedPlan;
  readonly scenarioDigest: string | null;
  /** File that defined the plan; absent if there was none. */
  readonly scenario?: string | undefined;
  /** The command line that repeats the run. */
  readonly command?: string | undefined;
  readonly sources?: KeptSources | undefined;
  /** True to write the HTML report. By default it is written only if `act` doesn't replace the run's usual stages. */
  readonly page?: boolean | undefined;
  /** True if the runner stays in the background to keep the network running. `ps` then lists the run as kept. */
  readonly isHeld?: boolean;
  /** True if nobody reads the folder before the run has ended. */
  readonly isUnwatched?: boolean;
  /** Chooses the programs whose line coverage the run keeps; none by default. */
  readonly wantsCounts?: WantsCounts;
  /** Absolute path of the folder that run folders are made in. */
  readonly out: string;
  /**
   * Called before a run's tasks. The returned object receives the tasks' notes, which a simulation can't record as
   * events, and is disposed afterwards.
   */
  onSetup?(): Disposable & { note(text: string): void };
  /** Called before the run's first event. Returns a listener for its events. */
  onStart(run: RunPlace): (event: RunEvent) => void;
}

export interface StartedRun {
  readonly runId: string;
  /** Absolute path of the run folder. */
  readonly folder: string;
  /** This promise never rejects: failures become the verdict. */
  readonly report: Promise<RunReport>;
}

/**
 * Creates the run's folder and starts the run.
 * @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE when its evidence can't be written
 * @throws RefusedPlan if the nodes' program rejects the plan
 */
export async function startRun(options: StartOptions): Promise<StartedRun> {
  const { parts, scenarioDigest, scenario, command, sources, interrupt, keep, act, secrets } = options;
  // Skip the memory check if the network is only deployed, because it then doesn't run for the plan's duration.
  const resolved = act
    ? options.resolved
    : withinMemory(options.resolved, parts.registry, () => memoryLimit(parts.env));
  const { plan, customs } = resolved;
  const inFiles = await parts.registry.nodeKinds.get(plan.nodeKind)?.secretsOf?.(plan);
  const { setup, ...data } = plan;
  const ofUser = [...Object.entries(inFiles ?? {}), ...taskSecrets(customs.tasks.values(), parts.env)];
  let hidden = parts.secrets().with(ofUser).withData(data);
  const hide: Secrets["hide"] = (value) => hidden.hide(value);
  let guardian: Awaited<ReturnType<typeof startGuardianIn>> | undefined;
  // Secrets can't be redacted from the nodes' files while the nodes run, so ask the guardian process to do that if they
  // outlive this process. A failed request means that the guardian has died, which is reported elsewhere.
  const hideAtEnd = async ({ isEmpty, variables }: Secrets) => {
    if (!isEmpty) await guardian?.atEnd(["hide-secrets", path, ...Object.keys(variables)], variables).catch(() => null);
  };
  const { plan: recordedPlan, digest } = withoutSecretsIn(resolved, hidden);
  const registry = withCustomNodeKind(parts.registry, customs);
  const deployer = must(parts.deployers.get(plan.deployer), `backend ${plan.deployer}`);
  deployer.checkSettings?.();
  const nodeKind = must(registry.nodeKinds.get(plan.nodeKind), `node kind ${plan.nodeKind}`);
  const { prepared, program } = await prepareEarly(resolved, nodeKind, deployer, interrupt);
  if (plan.clock) await (await import("./fast-time.ts")).checkFastClock({ prepared, program });
  const simulated = deployer.simulate ? simulatedRunId(digest, scenarioDigest) : null;
  const fixedId = simulated ?? options.runId;
  const nextId = fixedId === undefined ? () => newRunId(wallNow()) : counted(fixedId);
  const folder = await createRunFolder({ root: options.out, nextId });
  const { path } = folder;
  const runId = simulated ?? folder.runId;
  const fullDisk = new FullDisk(simulated !== null);
  const writeJson = (name: string, value: unknown) => folder.writeJson(name, value).catch(fullDisk.survive);
  await writeJson(
    "plan.lock.json",
    lockPlan(recordedPlan, {
      build: BUILD,
      scenarioDigest,
      scenario,
      command: hide(command),
      variables: sources?.variables,
      sources: sources?.scenario,
      sourceDigests: sources && [...sources.files].map(([name, text]) => writtenDigest(name, text)),
      madeAt: new Date(wallNow()).toISOString(),
    }),
  );
  if (sources) await writeSources(path, sources).catch(fullDisk.survive);
  const writer = await openLineWriter(join(path, "events.ndjson"), {
    atOnce: simulated !== null || plan.clock === "fast",
    buffered: options.isUnwatched,
  }).catch(fullDisk.survive);
  const events = fullDisk.lines(writer);
  // A search reads the report of a simulated trial from memory.
  const freeReserve = simulated && options.isUnwatched ? () => undefined : reserveSpace(path);
  const recorded: RunEvent[] = [];
  const counts = new RunCounts(plan, path, options.wantsCounts ?? (() => false));
  const ending = executeRun({
    ...resolved,
    digest,
    runId,
    registry,
    nodeKind,
    prepared,
    deployer,
    build: BUILD,
    folder: { path, events, freeReserve, writeJson },
    clock: startRunClock(systemClock),
    wallAtStart: wallNow(),
    startGuardian: async () => {
      guardian = await startGuardianIn(path, runId, options.isHeld);
      if (options.isControlled) await guardian.atEnd(["forget-control", path], {}).catch(() => undefined);
      await hideAtEnd(hidden);
      return guardian;
    },
    listeners: [options.onStart({ runId, folder: path, program, hide }), (event) => void recorded.push(event)],
    interrupt,
    keep,
    act,
    isControlled: options.isControlled,
    onPause: options.onPause,
    endsAt: options.endsAt,
    judgesCutOff: options.judgesCutOff,
    observer: options.observer,
    snapshotTo: options.snapshotTo,
    counts,
    secrets,
    hide,
    async keepSecretsOf(given) {
      const before = hidden;
      hidden = hidden.withData(given);
      if (hidden !== before) await hideAtEnd(hidden);
    },
    place: () => parts.place(),
    shell: (signal, hosts) => {
      const { folder: cwd, env } = parts.place();
      const marked = { ...env, ...proxyExceptions(hosts, env), ...markVariables({ runId, role: "runner" }) };
      return openShell({ folder: cwd, env: marked, clock: systemClock, signal }).$;
    },
    watchMachine: (options) => watchMachine({ ...options, folder: path, ignoresTime: plan.clock === "fast" }),
    ...(plan.observability?.metricsQueryUrl && { fetch: prometheusFetch(parts.place().env) }),
    signAhead: startSigningAhead,
    ...(setup && {
      setup: async (events, signal) => {
        // Imported on demand: most runs have no tasks, and the download and archive code is slow to load.
        const { runSetup } = await import("./setup.ts");
        const known = new Map([...registry.tasks(), ...customs.tasks]);
        using watcher = options.onSetup?.();
        await runSetup(setup, { ...parts.place(), known, runId, signal }, events, (text) => watcher?.note(hide(text)));
      },
    }),
  });
  const report = ending.then(async (ended) => {
    if (fullDisk.warning) await parts.warn?.(fullDisk.warning);
    await counts.collect(parts);
    if (!ended.kept) for (const warning of hideSecretsIn(path, hidden)) await parts.warn?.(warning);
    if (!ended.kept && !simulated) freeSpareBlocks(path);
    if (!ended.kept && !options.isUnwatched) await recordFiles(path);
    // By default, write no HTML report for a network that was only deployed, because it has no verdict to explain.
    if (options.page ?? !act)
      await parts.writePage?.({ folder: path, plan: recordedPlan, command, events: recorded, report: ended, hide });
    return ended;
  });
  return { runId, folder: path, report };
}

/**
 * Returns the id of a simulated run. The seed, scenario and program fully determine such a run, so identical runs share
 * an id. The id appears in the event stream, so it must not contain the time of day.
 */
function simulatedRunId(planDigest: string, scenarioDigest: string | null): string {
  const digest = createHash("sha256")
    .update(`${planDigest} ${scenarioDigest ?? ""}`)
    .digest("hex");
  return `sim-${digest.slice(0, 12)}`;
}

/**
 * Returns a function that yields the id, then the id with `-2`, `-3` and so on, so that no existing run folder is
 * overwritten.
 */
function counted(id: string): () => string {
  let count = 0;
  return () => (++count === 1 ? id : `${id}-${count}`);
}

/**
 * Returns the run's clock: the same clock, but 0 at the start of the run. A clock that already shows 0 is returned
 * unchanged.
 */
export function startRunClock(clock: Clock): Clock {
  const origin = clock.now();
  if (origin === 0) return clock;
  return { now: () => clock.now() - origin, sleep: (ms, signal) => clock.sleep(ms, signal) };
}

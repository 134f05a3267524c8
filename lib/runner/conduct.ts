import { CodedError, errorText } from "../core/errors.ts";
import { waitFor } from "../core/wait.ts";
import type { Cluster } from "../model/backend/cluster.ts";
import { introduced, lastLines } from "../model/evidence/log-quote.ts";
import type { PreparedNodes } from "../model/node/node-program.ts";
import { hasLoad, hasSteps } from "../model/steps.ts";
import { linkFaultsOf } from "../workloads/faults/run/links.ts";
import { hasCode } from "./coded.ts";
import { type EarlyEnd, untilEarlyEnd, watchForCertainFailure } from "./early-end.ts";
import { pauseAfterFailure } from "./pause.ts";
import { fitToProofs } from "./proof-time.ts";
import type { Conducted } from "./record/judged.ts";
import { readBackOnceStarted, withReadBack } from "./record/read-back.ts";
import type { Network, Run } from "./run.ts";
import { restartServices, startServices } from "./services/start.ts";
import { withUnspentNotes } from "./snapshots/origin.ts";
import { snapshotStore } from "./snapshots/store.ts";
import { deploy, reserve } from "./stages/deploy.ts";
import { drive } from "./stages/drive.ts";
import { judge, judgeCutOff } from "./stages/judge.ts";
import { settle } from "./stages/settle.ts";
import { endGuardian } from "./teardown/part-from-guardian.ts";
import { openWindow, probedWorkloads, type Window } from "./window.ts";

/** Boots a network, and waits until all nodes share a first block, unless steps are to start them. */
export async function boot(run: Run): Promise<Network> {
  const prepared = (await preflight(run)) ?? (await tasks(run));
  const network = await deploy(run, await reserve(run, prepared));
  if (run.plan.topology.startedBySteps) {
    readBackOnceStarted(run, network);
    return network;
  }
  await ready(run, network);
  await baseline(run, network);
  readBackOnceStarted(run, network);
  await startServices(run, network);
  return run.plan.snapshot ? await withUnspentNotes(run, network) : network;
}

/** Runs every stage up to the judgement. Throws if a stage fails in a way that prevents judging. */
export async function conduct(run: Run): Promise<Conducted> {
  const { plan } = run;
  if (plan.topology.startedBySteps && !hasSteps(plan)) {
    throw new CodedError("NR-STEP-USE", "steps are to start the nodes, but the scenario has none", {
      hint: "Add .steps(...), or remove startedBySteps().",
      at: run.sources.at("topology.startedBySteps"),
    });
  }
  const network = await boot(run);
  await fitToProofs(run, network);
  const window = openWindow(run, network, plan.durationMs, await probedWorkloads(run, network));
  const judged = await driveAndJudge(run, network, window).catch(async (thrown: unknown) => {
    const isCutOff = run.judgesCutOff && hasCode(run.signal.reason, "NR-CORE-INTERRUPTED");
    const failed = isCutOff && (await judgeCutOff(run, network, window));
    if (!failed) throw thrown;
    return failed;
  });
  if (judged.verdict === "passed" || judged.verdict === "inconclusive") await saveLastState(run, network);
  return judged;
}

async function driveAndJudge(run: Run, network: Network, window: Window): Promise<Conducted> {
  const { forecast, plan } = run;
  const early = watchForCertainFailure(run, network, window);
  await drive(run, network, window, early);
  await pauseAfterFailure(run, network);
  if (hasLoad(plan) || !hasSteps(plan)) await heal(run, network, early);
  await settle(run, network, window, forecast.settleSlots * plan.consensus.slotMs, early);
  return await judge(run, network, window);
}

async function saveLastState(run: Run, network: Network): Promise<void> {
  const { cluster } = network;
  if (run.snapshotTo === undefined || !cluster.states || cluster.running().length > 0) return;
  const nodes = run.plan.topology.nodes.map(({ name }) => name);
  await snapshotStore(run, network).save("end", nodes, run.snapshotTo);
}

/**
 * Waits until the nodes have formed a network. Blockchain nodes must agree on a first block.
 * @throws CodedError NR-RUN-NODE-DIED as soon as all nodes have exited
 */
async function baseline(run: Run, network: Network): Promise<void> {
  const { cluster, health } = network;
  const died = new AbortController();
  const unsubscribe = cluster.onEnd(({ node, why }) => {
    if (cluster.running().length === 0) died.abort(diedError(cluster, node, why));
  });
  try {
    await run.stages.run("baseline", (signal, ms) =>
      withReadBack(run, network, AbortSignal.any([signal, died.signal]), (inner) => health.baseline(ms, inner)),
    );
  } finally {
    unsubscribe();
  }
}

/**
 * Ends every active fault: restores links, and resumes or starts the nodes that the run paused or stopped. Then waits
 * until the nodes are healthy again. Nodes that crashed or froze by themselves stay as they are, and so do those that
 * steps left down.
 */
async function heal(run: Run, network: Network, early: EarlyEnd): Promise<void> {
  const { cluster, dead, health, leftDown } = network;
  await run.stages.runForEvidence("heal", async (signal, timeoutMs) => {
    linkFaultsOf(cluster).forget();
    await cluster.control.release(signal);
    if (early.signal.aborted) return;
    const down = new Set([...leftDown, ...dead]);
    const stopped = cluster.nodes().filter((node) => node.state === "stopped" && !down.has(node.planned.name));
    await Promise.all(stopped.map((node) => cluster.control.start(node.planned.name, signal)));
    await restartServices(run, network, signal);
    await untilEarlyEnd(early, signal, (inner) => health.healed(down, timeoutMs, inner));
  });
}

/**
 * Starts the guardian if the run has processes. Also checks that the nodes can run here, unless a setup task may still
 * install what they need.
 */
async function preflight(run: Run): Promise<PreparedNodes | null> {
  const { deployer, setup, stages } = run;
  return await stages.run("preflight", async (signal) => {
    // Start the guardian process first, because checking an image creates containers that it must be able to clean up.
    if (!deployer.attaches && !deployer.simulate) await guard(run);
    return setup ? null : await prepareHere(run, signal);
  });
}

async function guard(run: Run): Promise<void> {
  const starting = run.startGuardian();
  // Register the guardian's shutdown before awaiting its start, so that an interrupted run still ends it. A failed
  // start is reported by the stage, not by the teardown.
  run.teardown.push("the guardian", () => starting.then(endGuardian, () => undefined));
  const guardian = await starting;
  void guardian.died.then((error) => run.broken.abort(error));
  run.guardian = guardian;
}

/** Runs the plan's tasks before the network is created, then checks that the nodes can run here. */
async function tasks(run: Run): Promise<PreparedNodes | null> {
  const { recorder, setup, stages, teardown } = run;
  if (!setup) return null;
  return await stages.run("tasks", async (signal) => {
    const work = setup(recorder, signal);
    // Make the teardown wait for the tasks. An interrupted stage isn't awaited, but its commands must end before the
    // guardian process does.
    teardown.push("the tasks", async () => void (await Promise.allSettled([work])));
    await work;
    return await prepareHere(run, signal);
  });
}

/** Finds the nodes' program on this machine. Returns null if the deployment prepares the nodes itself. */
async function prepareHere(run: Run, signal: AbortSignal): Promise<PreparedNodes | null> {
  const { deployer, guardian, nodeKind, plan, runId, teardown } = run;
  if (deployer.attaches || deployer.hasPods) return null;
  const checks = guardian && (await deployer.openImageChecks?.(runId, guardian));
  signal.throwIfAborted();
  if (checks) teardown.pushWork("the checks of images", () => checks.close());
  return await nodeKind.program.prepare({ plan, runId, ...(checks && { runInImage: checks.runInImage }) });
}

/**
 * Waits until all nodes are ready, except those that join late.
 * @throws CodedError NR-RUN-NODE-DIED as soon as a node exits; NR-RUN-READY on timeout, with the node's last state
 */
async function ready({ clock, recorder, stages }: Run, { cluster, health }: Network): Promise<void> {
  await stages.run("ready", async (signal, timeoutMs) => {
    const died = new AbortController();
    const endOf = (node: string, why = "it never started") => died.abort(diedError(cluster, node, why));
    const unsubscribe = cluster.onEnd(({ node, why }) => endOf(node, why));
    const initial = cluster.nodes().filter(({ planned }) => !planned.joinsLate);
    for (const node of initial) if (node.state === "stopped") endOf(node.planned.name, node.why);
    const inner = AbortSignal.any([signal, died.signal]);
    const becomesReady = (name: string) =>
      waitFor({
        clock,
        what: `${name} to be ready`,
        timeoutMs,
        intervalMs: health.lookMs,
        signal: inner,
        code: "NR-RUN-READY",
        look: async () => {
          const node = cluster.node(name);
          if (node.state === "stopped") return { done: false, seen: "the node is stopped" };
          const look = await health.ready(node, inner);
          if (look.done) recorder.emit("node.ready", { node: name, start: node.start, peers: look.value });
          return look;
        },
      }).catch((thrown: unknown) => {
        throw hasCode(thrown, "NR-RUN-READY") ? lateError(cluster, name, thrown) : thrown;
      });
    try {
      await Promise.all(initial.map(({ planned }) => becomesReady(planned.name)));
    } finally {
      unsubscribe();
    }
  });
}

function diedError(cluster: Cluster, node: string, why: string): CodedError {
  const quoted = lastLines(cluster, node, /\S/);
  const lines = introduced("; its log ends with", quoted);
  return new CodedError("NR-RUN-NODE-DIED", `${node} ended before the network was ready: ${why}${lines}`, {
    hint: logHint(node),
    quoted,
  });
}

/** Adds the errors from the node's log, which may explain why it isn't ready. */
function lateError(cluster: Cluster, node: string, timeout: unknown): CodedError {
  const quoted = lastLines(cluster, node, /\b(ERROR|panicked)\b/);
  const lines = introduced("; the last errors in its log", quoted);
  return new CodedError("NR-RUN-READY", `${errorText(timeout)}${lines}`, { hint: logHint(node), quoted });
}

function logHint(node: string): string {
  return `Its log is logs/${node}.log in the run folder.`;
}

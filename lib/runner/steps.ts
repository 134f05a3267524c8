import { must } from "../core/errors.ts";
import { nodeFolder } from "../deployers/managed/node-files.ts";
import { CAPABILITIES } from "../model/backend/capability.ts";
import { isSteps, STEPS } from "../model/steps.ts";
import { runsIn } from "../model/traits.ts";
import type { Workload } from "../model/workload.ts";
import { needsPreparing, supportOf } from "../plan/checks/capabilities.ts";
import { noFastClock } from "../plan/clock.ts";
import { StepFailure } from "../workloads/steps/failure.ts";
import { StepRunner, type StepsFunction } from "../workloads/steps/steps.ts";
import type { StepHost } from "../workloads/steps/tools.ts";
import { digestOfCalls } from "./check-identity.ts";
import { openCommands } from "./command-file.ts";
import { contextFor } from "./context.ts";
import { withLastLooks } from "./last-looks.ts";
import { userPlaces } from "./own-error-text.ts";
import { watchOwnWork } from "./own-work.ts";
import { withRecordedControl } from "./recorded-control.ts";
import type { Network, Run } from "./run.ts";
import { snapshotStore } from "./snapshots/store.ts";

/**
 * How often a step checks the condition that it waits for. The nodes are polled every 100 ms, so a wait ends within 250
 * ms of a change.
 */
const LOOK_MS = 50;
/** The number of polls per slot in a simulated wait. More polls would only cost real time. */
const SIMULATED_LOOKS = 10;
/** The number of stack frames to capture. The user's call can be deeper than the ten that an error has by default. */
const FRAMES = 30;

/** Runs a function of steps, and returns its result. */
export type RunSteps = <Result>(steps: StepsFunction<object, Result>) => Promise<Result>;

/** Returns the function that runs steps on a run's network. */
export function stepRunner(run: Run, network: Network, driveEnds: number, signal: AbortSignal): RunSteps {
  const { tracked } = run;
  const runner = new StepRunner(stepHost(run, network, driveEnds, signal));
  return (steps) => (tracked ? tracked("a step", () => runner.run(steps)) : runner.run(steps));
}

export function stepHost(run: Run, network: Network, driveEnds: number, signal: AbortSignal): StepHost {
  const { deployer, folder, outside, plan, recorder } = run;
  // The steps have sole control of the nodes only in a scenario. A program that uses the library can also act on the
  // network directly.
  const ownsNodes = Number.isFinite(driveEnds) && network.cluster.starts !== undefined && !mayControl(run);
  const recording = (caller: { readonly inStep?: true }) =>
    withLastLooks(run, { ...network, cluster: withRecordedControl(run, network.cluster, { by: STEPS, ...caller }) });
  return {
    control: recording({ inStep: true }).control,
    lentCluster: recording({}),
    ctx: contextFor(run, { ...network, cluster: withLastLooks(run, network) }, driveEnds, STEPS, signal, true),
    bound: network.access,
    folder: folder.path,
    recorded: recorder.events,
    leftDown: network.leftDown,
    dead: network.dead,
    needs: network.needs,
    able: CAPABILITIES.filter((capability) => {
      const { backend, nodeKind } = supportOf(capability, deployer, run.nodeKind);
      const isReady = network.needs.includes(capability) || !needsPreparing(capability, deployer, run.nodeKind);
      return backend && nodeKind && isReady;
    }),
    fastTime: run.realTime?.fastTime,
    ownsNodes,
    ...(ownsNodes && !deployer.simulate && { watchOwnWork }),
    lookMs: deployer.simulate ? plan.consensus.slotMs / SIMULATED_LOOKS : LOOK_MS,
    outside: outside ?? ((work) => work()),
    folderOf: (node) => (runsIn(deployer.name, "processes") ? nodeFolder(folder.path, node) : undefined),
    ...(!deployer.simulate && {
      openCommands(name: string) {
        if (plan.clock) throw noFastClock("the steps wait for a person");
        network.commandFiles.add(name);
        return openCommands(name);
      },
    }),
    snapshots: () => snapshotStore(run, network),
    callsOf: (error) => userPlaces(error?.stack ?? presentStack()),
    digestOfCalls,
  };
}

/** Returns true if a workload that runs alongside the steps may start and stop nodes. */
function mayControl({ plan, registry }: Run): boolean {
  const others = plan.workloads.filter((component) => !isSteps(component));
  return others.some(({ custom, kind }) => custom || registry.workloads.get(kind)?.controlsNodes !== undefined);
}

function presentStack(): string {
  const limit = Error.stackTraceLimit;
  Error.stackTraceLimit = FRAMES;
  const { stack = "" } = new Error("the present call");
  Error.stackTraceLimit = limit;
  return stack;
}

/** Creates the workload that runs a scenario's steps. The expectation `steps` judges a step that fails. */
export function stepsWorkload(run: Run, network: Network): Workload {
  const steps = must(run.customs.steps, "the scenario's steps") as StepsFunction;
  return {
    name: STEPS,
    async start({ driveEnds, signal }) {
      try {
        await stepRunner(run, network, driveEnds, signal)(steps);
      } catch (thrown) {
        if (!(thrown instanceof StepFailure)) throw thrown;
      }
    },
  };
}

import { errorText } from "../core/errors.ts";
import type { Expectation } from "../model/expectation.ts";
import type { RunContext } from "../model/run-context.ts";
import type { Workload } from "../model/workload.ts";
import { makeExpectations, makeWorkloads, type PlannedExpectation } from "./components.ts";
import { contextFor } from "./context.ts";
import { currentSlot, type Network, type Run } from "./run.ts";

/** The judged part of a run, from the first common block to the end of the settle stage. */
export interface Window {
  /** End of the drive on the run's clock. */
  readonly driveEnds: number;
  readonly workloads: readonly Workload[];
  readonly expectations: readonly PlannedExpectation[];
  /** The expectations, and the run's extra observer if it has one. */
  readonly observers: readonly Omit<Expectation, "judge">[];
  /** Returns the context of a workload or expectation. */
  context(component: string, signal: AbortSignal): RunContext;
  /** Lets a workload whose drive has ended resend what gets lost. Otherwise the stage `heal` would count as latency. */
  resend(workload: Workload): void;
  /** Ends all resending, so that the workloads can settle. */
  stopResending(): Promise<void>;
}

/** Creates the plan's workloads, and lets the built-in ones probe the nodes if these are running. */
export async function probedWorkloads(run: Run, network: Network): Promise<readonly Workload[]> {
  const { clock, customs, plan, registry, signal } = run;
  const workloads = makeWorkloads(plan, registry, customs);
  if (plan.topology.startedBySteps) return workloads;
  for (const workload of workloads.filter(({ name }) => !customs.workloads.has(name))) {
    await workload.probe?.(contextFor(run, network, clock.now(), workload.name, signal));
  }
  return workloads;
}

/** Opens the window. Its expectations observe in the background until the network is taken down. */
export function openWindow(
  run: Run,
  network: Network,
  driveMs: number,
  workloads = makeWorkloads(run.plan, run.registry, run.customs),
): Window {
  const { clock, customs, plan, recorder, registry, teardown } = run;
  recorder.emit("window.opened", {
    slot: Math.max(0, currentSlot(run, network)) + 1,
    height: network.feed.head().height,
  });
  const driveEnds = clock.now() + driveMs;
  const context = (component: string, signal: AbortSignal) => contextFor(run, network, driveEnds, component, signal);
  const expectations = makeExpectations(plan, registry, customs);
  const observers = [...expectations.map(({ expectation }) => expectation), ...(run.observer ? [run.observer] : [])];
  teardown.background("the observers", async (over) => {
    const signal = AbortSignal.any([over, run.signal]);
    await Promise.all(observers.map((observer) => observe(observer, context(observer.name, signal))));
  });
  for (const { expectation, lookBeforeStop } of expectations) {
    if (lookBeforeStop)
      network.lastLooks.push({
        observer: expectation.name,
        look: (node, stop, signal) => lookBeforeStop(context(expectation.name, signal), node, stop),
      });
  }
  const settling = new AbortController();
  const resending: Promise<void>[] = [];
  const stopResending = async () => {
    settling.abort();
    await Promise.all(resending);
  };
  teardown.pushWork("the resending", stopResending);
  const resend = (workload: Workload) => {
    if (customs.workloads.has(workload.name)) return;
    resending.push(resendIn(workload, context(workload.name, AbortSignal.any([settling.signal, run.signal]))));
  };
  return { driveEnds, workloads, expectations, observers, context, resend, stopResending };
}

async function resendIn(workload: Workload, context: RunContext): Promise<void> {
  try {
    await workload.resend?.(context);
  } catch (thrown) {
    if (context.signal.aborted) return;
    context.events.emit("warning", { text: `workload ${workload.name} stopped resending: ${errorText(thrown)}` });
  }
}

/**
 * Observes until the signal aborts. If the observer fails, its expectation lacks evidence, but the run is still judged.
 */
async function observe(expectation: Omit<Expectation, "judge">, context: RunContext): Promise<void> {
  try {
    await expectation.observe?.(context);
  } catch (thrown) {
    if (context.signal.aborted) return;
    context.events.emit("warning", {
      text: `expectation ${expectation.name} stopped observing: ${errorText(thrown)}`,
      gaveUp: true,
      observer: expectation.name,
    });
  }
}

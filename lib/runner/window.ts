import { CodedError, errorText } from "../core/errors.ts";
import { withDeadline } from "../core/wait.ts";
import type { Expectation } from "../model/expectation.ts";
import type { RunContext } from "../model/run-context.ts";
import type { Workload } from "../model/workload.ts";
import { WorkloadWithFaults } from "../workloads/steps/workload-faults.ts";
import { makeExpectations, makeWorkloads, type PlannedExpectation } from "./components.ts";
import { contextFor } from "./context.ts";
import { currentSlot, type Network, type Run } from "./run.ts";
import { stepHost } from "./steps.ts";

/** The time that a custom observer gets to finish its last pause or request. */
const END_OBSERVING_MS = 30_000;

/** The judged part of a run, from the first common block to the end of the settle stage. */
export interface Window {
  /** The time at which the workloads stop, on the run's clock. */
  readonly driveEnds: number;
  readonly workloads: readonly Workload[];
  readonly expectations: readonly PlannedExpectation[];
  /** The expectations, and the run's extra observer if it has one. */
  readonly observers: readonly Omit<Expectation, "judge">[];
  /** Returns the context of a workload or expectation. */
  context(component: string, signal: AbortSignal): RunContext;
  /**
   * Lets a workload resend lost transactions after it has stopped sending new ones. Otherwise the time spent in the
   * stage `heal` would count as their latency.
   */
  resend(workload: Workload): void;
  /** Ends all resending, so that the workloads can settle. */
  stopResending(): Promise<void>;
  /** Ends the observers of custom expectations, and waits for what they record last. */
  endObserving(): Promise<void>;
}

function workloadsOf(run: Run, network: Network): readonly Workload[] {
  const hostFor = ({ driveEnds, signal }: RunContext) => stepHost(run, network, driveEnds, signal);
  return makeWorkloads(run.plan, run.registry, run.customs).map((workload) =>
    run.customs.workloads.has(workload.name) ? new WorkloadWithFaults(workload, hostFor) : workload,
  );
}

/** Creates the plan's workloads, and lets the built-in ones probe the nodes if these are running. */
export async function probedWorkloads(run: Run, network: Network): Promise<readonly Workload[]> {
  const { clock, customs, plan, signal } = run;
  const workloads = workloadsOf(run, network);
  if (plan.topology.startedBySteps) return workloads;
  for (const workload of workloads.filter(({ name }) => !customs.workloads.has(name))) {
    await workload.probe?.(contextFor(run, network, clock.now(), workload.name, signal));
  }
  return workloads;
}

/**
 * Starts the period that the checks examine. The expectations observe in the background until the network is taken
 * down.
 */
export function openWindow(run: Run, network: Network, driveMs: number, workloads = workloadsOf(run, network)): Window {
  const { clock, customs, plan, recorder, registry, teardown } = run;
  recorder.emit("window.opened", {
    slot: Math.max(0, currentSlot(run, network)) + 1,
    height: network.feed.head().height,
  });
  const driveEnds = clock.now() + driveMs;
  const context = (component: string, signal: AbortSignal) => contextFor(run, network, driveEnds, component, signal);
  const expectations = makeExpectations(plan, registry, customs);
  const observers = [...expectations.map(({ expectation }) => expectation), ...(run.observer ? [run.observer] : [])];
  const settled = new AbortController();
  const ownObservers = new Map<string, Promise<void>>();
  // Lets the teardown skip an observer that hangs. Waiting for it again would time out, and that error would replace
  // the verdict.
  const abandoned = Promise.withResolvers<void>();
  teardown.background("the observers", async (over) => {
    const ended = AbortSignal.any([over, run.signal]);
    await Promise.all(
      observers.map((observer) => {
        const isOwn = expectations.some(({ custom, expectation }) => custom && expectation === observer);
        const signal = isOwn ? AbortSignal.any([ended, settled.signal]) : ended;
        const observing = observe(observer, context(observer.name, signal), ended);
        if (isOwn && observer.observe) ownObservers.set(observer.name, observing);
        return isOwn ? Promise.race([observing, abandoned.promise]) : observing;
      }),
    );
  });
  const endObserving = async () => {
    settled.abort();
    const limit = { clock, what: "the observer", timeoutMs: END_OBSERVING_MS, signal: run.signal };
    await Promise.all(
      [...ownObservers].map(([name, observing]) =>
        withDeadline(limit, () => observing).catch(() => {
          run.signal.throwIfAborted();
          const text = `expectation ${name} didn't return from observe in time`;
          recorder.emit("warning", { text, gaveUp: true, observer: name });
        }),
      ),
    );
    abandoned.resolve();
  };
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
  return { driveEnds, workloads, expectations, observers, context, resend, stopResending, endObserving };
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
 * @param ended aborts when further evidence would be ignored
 */
async function observe(
  expectation: Omit<Expectation, "judge">,
  context: RunContext,
  ended: AbortSignal,
): Promise<void> {
  try {
    await expectation.observe?.(context);
  } catch (thrown) {
    if (ended.aborted || (context.signal.aborted && mayFollowAbort(thrown))) return;
    context.events.emit("warning", {
      text: `expectation ${expectation.name} stopped observing: ${errorText(thrown)}`,
      gaveUp: true,
      observer: expectation.name,
    });
  }
}

/** Returns true for the errors with which an abort ends a wait, a request or a command. */
function mayFollowAbort(thrown: unknown): boolean {
  if (!(thrown instanceof Error)) return false;
  return (
    thrown.name === "AbortError" || thrown instanceof CodedError || "exitCode" in thrown || mayFollowAbort(thrown.cause)
  );
}

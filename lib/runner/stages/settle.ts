import { errorText } from "../../core/errors.ts";
import { withDeadline } from "../../core/wait.ts";
import { hasOwnPace } from "../../model/node/node-kind.ts";
import type { RunContext } from "../../model/run-context.ts";
import { slotsToJudge } from "../../plan/checks/window.ts";
import { pollUnitMs } from "../../plan/clock.ts";
import { knownExpectations } from "../../plan/components.ts";
import { type EarlyEnd, untilEarlyEnd } from "../early-end.ts";
import { currentSlot, type Network, type Run } from "../run.ts";
import type { Window } from "../window.ts";
import { watchSuspects } from "./watch-suspects.ts";

/**
 * Waits until the blocks made during the workloads are final, and until no workload has anything in flight. Then lets
 * expectations collect evidence from the running nodes, and ends the period that the checks examine.
 */
export async function settle(
  run: Run,
  network: Network,
  window: Window,
  plannedMs: number,
  early?: EarlyEnd,
): Promise<void> {
  const { recorder, signal, stages } = run;
  let waitingFor = "the workloads, so no expectation collected its evidence";
  const uncollected = new Set(window.observers.filter((observer) => observer.collect !== undefined));
  const work = async (inner: AbortSignal, timeoutMs: number) => {
    await window.stopResending();
    await untilEarlyEnd(early, inner, (waiting) =>
      Promise.all([untilFinal(run, network, plannedMs, waiting), settleWorkloads(run, window, timeoutMs, waiting)]),
    );
    early?.stop();
    if (early?.signal.aborted) for (const one of window.workloads) one.abandon?.(window.context(one.name, inner));
    waitingFor = "the expectations to collect their evidence";
    await Promise.all(
      [...uncollected].map(async (observer) => {
        await collect(run, observer, window.context(observer.name, inner));
        // An expectation whose `collect` returned only because it timed out still counts as unfinished.
        if (!inner.aborted) uncollected.delete(observer);
      }),
    );
  };
  await stages.runForEvidence("settle", work, () => waitingFor);
  for (const { name } of uncollected)
    recorder.emit("warning", { text: `expectation ${name} had no time to collect its evidence`, observer: name });
  early?.stop();
  if (!early?.signal.aborted) await watchSuspects(run, network, plannedMs > 0);
  await window.endObserving();
  const slot = currentSlot(run, network) - 1;
  await network.health.catchUp(signal);
  recorder.emit("window.closed", { slot, height: network.feed.head().height });
}

/**
 * Waits until the last block made during the workloads is almost certainly final. Real nodes make blocks so unevenly
 * that this wait is far longer than most runs need. So for real nodes, the wait ends once every node reports that block
 * as final.
 */
async function untilFinal(run: Run, { feed }: Network, plannedMs: number, signal: AbortSignal): Promise<void> {
  const { clock, forecast, nodeKind, plan, registry } = run;
  const countsSlots = knownExpectations(plan, registry).some(({ kind }) => kind.observing?.countsSlots);
  if (!hasOwnPace(nodeKind) || countsSlots) return await clock.sleep(plannedMs, signal);
  const { slotMs } = plan.consensus;
  const until = clock.now() + plannedMs;
  const { height } = feed.head();
  const spareSlots = Math.max(0, forecast.windowSlots - slotsToJudge(plan, forecast, registry));
  const earliest = until - spareSlots * slotMs;
  const isFinal = () => feed.views().every(({ lib }) => (feed.block(lib)?.height ?? 0) >= height);
  while (clock.now() < until && !(clock.now() >= earliest && isFinal())) {
    await clock.sleep(Math.min(pollUnitMs(plan) / 2, until - clock.now()), signal);
  }
}

/** @param customMs time limit for a custom workload, in ms; built-in ones may use the whole stage */
async function settleWorkloads(
  { clock, customs, recorder }: Run,
  window: Window,
  customMs: number,
  signal: AbortSignal,
): Promise<void> {
  const { context, workloads } = window;
  await Promise.all(
    workloads.map(async (workload) => {
      const { name } = workload;
      const work = async (inner: AbortSignal) => workload.settle?.(context(name, inner));
      const custom = customs.workloads.has(name);
      try {
        if (custom) await withDeadline({ clock, what: "settle", timeoutMs: customMs, signal }, work);
        else await work(signal);
      } catch (thrown) {
        signal.throwIfAborted();
        const why = errorText(thrown);
        // For a built-in workload, a warning is enough: its pending items are in the events, so expectations can judge
        // them.
        if (custom) recorder.emit("workload.unsettled", { workload: name, why });
        else recorder.emit("warning", { text: `workload ${name} did not settle: ${why}`, gaveUp: true });
      }
    }),
  );
}

async function collect({ recorder }: Run, observer: Window["observers"][number], context: RunContext): Promise<void> {
  try {
    await observer.collect?.(context);
  } catch (thrown) {
    context.signal.throwIfAborted();
    recorder.emit("warning", {
      text: `expectation ${observer.name} failed to collect its evidence: ${errorText(thrown)}`,
      gaveUp: true,
      observer: observer.name,
    });
  }
}

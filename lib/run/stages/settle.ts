import { errorText } from "../../core/errors.ts";
import { withDeadline } from "../../core/wait.ts";
import { currentSlot, type Network, type Run } from "../run.ts";
import type { Window } from "../window.ts";

/**
 * Waits at least `leastMs`, and until every workload has settled what it sent. Then lets expectations collect evidence
 * that needs running nodes, and closes the window.
 */
export async function settle(run: Run, network: Network, window: Window, leastMs: number): Promise<void> {
  const { recorder, signal, stages } = run;
  await stages.runForEvidence("settle", async (inner, timeoutMs) => {
    await Promise.all([run.clock.sleep(leastMs, inner), settleWorkloads(run, window, timeoutMs, inner)]);
    await collect(run, window, inner);
  });
  const slot = currentSlot(run, network) - 1;
  await network.health.catchUp(signal);
  recorder.emit("window.closed", { slot, height: network.feed.head().height });
}

/** @param customMs time limit for a custom workload, in ms; others have the whole stage */
async function settleWorkloads(
  { clock, customs, recorder }: Run,
  { context, workloads }: Window,
  customMs: number,
  signal: AbortSignal,
): Promise<void> {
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
        // The evidence shows what a built-in workload left open, and expectations can judge that.
        if (custom) recorder.emit("workload.unsettled", { workload: name, why });
        else recorder.emit("warning", { text: `workload ${name} did not settle: ${why}` });
      }
    }),
  );
}

async function collect({ recorder }: Run, { context, expectations }: Window, signal: AbortSignal): Promise<void> {
  await Promise.all(
    expectations.map(async ({ expectation }) => {
      const { name } = expectation;
      try {
        await expectation.collect?.(context(name, signal));
      } catch (thrown) {
        signal.throwIfAborted();
        recorder.emit("warning", { text: `expectation ${name} could not collect: ${errorText(thrown)}` });
      }
    }),
  );
}

import type { RunEvent } from "../../model/events/events.ts";
import { names } from "../../model/evidence/text.ts";
import type { Evidence, Suspicion } from "../../model/expectation.ts";
import { lotteryOf } from "../../model/node/node-kind.ts";
import { hasSteps } from "../../model/steps.ts";
import { knownExpectations } from "../../plan/components.ts";
import { currentSlot, type Network, type Run } from "../run.ts";

/**
 * The minimum interval between two checks for suspect nodes, in ms. Each check reads all events, so they are also a few
 * slots apart.
 */
const LOOK_MS = 2_000;
const LOOK_SLOTS = 2;

/**
 * Extends the run while an expectation suspects that a node has broken, until the node recovers or fails the check.
 * Otherwise a node that breaks shortly before the end would pass. Healthy runs hardly ever wait here.
 * @param awaitsFinality false if the run judges only what has happened so far. It then goes on only after steps that passed.
 */
export async function watchSuspects(run: Run, network: Network, awaitsFinality: boolean): Promise<void> {
  const { clock, plan, recorder, signal, stages } = run;
  // Don't wait if the stage `heal` timed out, because that stage has already watched the nodes for longer.
  if (stages.timings.some(({ stage, outcome }) => stage === "heal" && outcome === "late")) return;
  const hasFailed = recorder.events.some((event) => event.type === "step.ended" && event.outcome === "failed");
  if (!awaitsFinality && (!hasSteps(plan) || hasFailed)) return;
  // A node that the steps have left down never starts again, so waiting for it is pointless.
  const canBeDecided = ({ nodes, alsoAfterSteps }: Suspicion) =>
    awaitsFinality || (alsoAfterSteps && nodes.some((node) => network.cluster.node(node).state === "running"));
  const began = clock.now();
  const named = new Set<string>();
  for (;;) {
    const open = suspicions(run, network).filter((one) => canBeDecided(one) && clock.now() - began < one.forMs);
    if (open.length === 0) return;
    const fresh = open.flatMap(({ nodes }) => nodes).filter((node) => !named.has(node));
    if (fresh.length > 0) {
      recorder.emit("warning", {
        text: `the run goes on for a while, because ${names(fresh)} may have stopped working`,
      });
    }
    for (const node of fresh) named.add(node);
    await clock.sleep(Math.max(LOOK_MS, LOOK_SLOTS * plan.consensus.slotMs), signal);
  }
}

/** Asks the expectations which nodes they would suspect of failing if the run ended now. */
function suspicions(run: Run, network: Network): readonly Suspicion[] {
  if (run.nodeKind.service) return [];
  const evidence = evidenceSoFar(run, network);
  return knownExpectations(run.plan, run.registry).flatMap(
    ({ kind, options }) => kind.observing?.suspects?.(evidence, options) ?? [],
  );
}

/** Returns the evidence as the checks would see it if the run ended now. */
export function evidenceSoFar(run: Run, network: Network): Evidence {
  const { clock, nodeKind, plan, recorder } = run;
  const closed: RunEvent = {
    v: 1,
    seq: (recorder.events.at(-1)?.seq ?? 0) + 1,
    t: clock.now(),
    type: "window.closed",
    slot: currentSlot(run, network) - 1,
    height: network.feed.head().height,
  };
  const events = [...recorder.events, closed];
  const { knownFaults } = nodeKind;
  return { plan, events, occupancy: lotteryOf(nodeKind, plan), knownFaults, judgementOf: () => undefined };
}

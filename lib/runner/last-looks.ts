import { errorText } from "../core/errors.ts";
import { withDeadline } from "../core/wait.ts";
import type { Cluster } from "../model/backend/cluster.ts";
import type { StopKind } from "../model/expectation.ts";
import { hasCode } from "./coded.ts";
import { overriding } from "./own-listeners.ts";
import type { Network, Run } from "./run.ts";

/**
 * The maximum time that a kill or stop is delayed so that checks can inspect the node first. Before a stop, the
 * inspection may also wait some slots for a second answer.
 */
const LOOK_MS = { kill: 1_000, stop: 5_000 } as const;
const STOP_SLOTS = 2;

/** Wraps the cluster for a scripted test, so that the expectations can inspect a node before a step stops it. */
export function withLastLooks({ clock, plan, recorder, signal: over }: Run, { cluster, lastLooks }: Network): Cluster {
  const looking = new Set<Promise<unknown>>();
  const look = async (name: string, stop: StopKind, signal: AbortSignal) => {
    const node = cluster.running().find(({ planned }) => planned.name === name);
    const paused = recorder.events.findLast((event) => event.type === "node.paused" && event.node === name);
    if (!node || (paused?.type === "node.paused" && paused.paused)) return;
    const timeoutMs = LOOK_MS[stop] + (stop === "stop" ? STOP_SLOTS * plan.consensus.slotMs : 0);
    const limit = { clock, what: "the look", timeoutMs, signal };
    await Promise.all(
      lastLooks.map(async (lastLook) => {
        try {
          await withDeadline(limit, (inner) => lastLook.look(node, stop, inner));
        } catch (thrown) {
          // Don't warn about a timeout here, because other expectations report a node that doesn't answer.
          if (signal.aborted || hasCode(thrown, "NR-CORE-DEADLINE")) return;
          const text = `the look at ${name} before its ${stop} failed: ${errorText(thrown)}`;
          recorder.emit("warning", { text, gaveUp: true, observer: lastLook.observer });
        }
      }),
    );
  };
  const after = (stop: StopKind) => async (name: string, signal?: AbortSignal) => {
    const own = look(name, stop, signal ?? over).finally(() => looking.delete(own));
    looking.add(own);
    // Wait for the inspections of all nodes, so that nodes which are stopped together still go down at the same time.
    while (looking.size > 0) await Promise.all(looking);
    await cluster.control[stop](name, signal);
  };
  return overriding(cluster, { control: { ...cluster.control, stop: after("stop"), kill: after("kill") } });
}

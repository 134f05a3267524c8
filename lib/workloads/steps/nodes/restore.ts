import { waitFor } from "../../../core/wait.ts";
import { shown } from "../../../plan/shown.ts";
import { wrongUse } from "../failure.ts";
import type { StepTools } from "../tools.ts";
import { viewOf } from "./views.ts";

/** A node answers within seconds, but a busy machine or a long stored chain can slow it down. */
const ANSWER_MS = 60_000;

/** The state of one node in a snapshot. */
export interface SavedState {
  /** The name of the snapshot. */
  readonly snapshot: string;
  /** The name of the node that the state was saved from. */
  readonly node: string;
  /** The last height that the node reported. The saved state may contain one or two more blocks. */
  readonly height: number;
}

export interface Restorable {
  /**
   * Replaces the node's state with a saved state. A running node is stopped first, and started again afterwards.
   * @example await node.restore(snapshot.of(other));
   */
  restore(state: SavedState): Promise<void>;
}

const restorers = new WeakMap<object, (node: string) => Promise<void>>();

/** @param restore gives the state to a stopped node */
export function savedState(state: SavedState, restore: (node: string) => Promise<void>): SavedState {
  restorers.set(state, restore);
  return state;
}

export function restorable(tools: StepTools, name: string): Restorable {
  return {
    restore(state) {
      const restore = restorers.get(state);
      if (!restore) {
        throw wrongUse(`restore needs the saved state of a node, not ${shown(state)}`, "Pass snapshot.of(node).");
      }
      const whose = state.node === name ? "its state" : `the state of ${state.node}`;
      return tools.step({ title: `restore ${name} to ${whose} in ${state.snapshot}`, nodes: [name] }, () =>
        whileStopped(tools, [name], () => restore(name)),
      );
    },
  };
}

/** Stops the running nodes during `work`, because a copy of an open database may be inconsistent. */
export async function whileStopped<T>(tools: StepTools, nodes: readonly string[], work: () => Promise<T>): Promise<T> {
  const { cluster, signal } = tools.ctx;
  const running = nodes.filter((name) => cluster.node(name).state === "running");
  await Promise.all(running.map((name) => tools.control.stop(name, signal)));
  const result = await work();
  await Promise.all(running.map((name) => startAgain(tools, name)));
  return result;
}

async function startAgain(tools: StepTools, name: string): Promise<void> {
  const { clock, cluster, signal } = tools.ctx;
  await cluster.control.start(name, signal);
  await waitFor({
    clock,
    what: `${name} to answer again`,
    timeoutMs: ANSWER_MS,
    intervalMs: tools.lookMs,
    signal,
    look: () => {
      const view = viewOf(tools, name);
      return "holds" in view ? { done: false, seen: view.seen } : { done: true, value: undefined };
    },
  });
}

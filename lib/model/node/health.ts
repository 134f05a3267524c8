import type { Look, WaitOptions } from "../../core/wait.ts";
import type { RunningNode } from "../backend/cluster.ts";

/** A condition to poll for. Its result briefly describes what was observed. */
export type Wait = Pick<WaitOptions<string>, "what" | "timeoutMs" | "intervalMs" | "look">;

/** Returns a condition that holds once these nodes have recovered. `backlogMs` extends the usual timeout. */
export type Recovery = (nodes: readonly string[], backlogMs: number, signal: AbortSignal) => Wait;

/** Checks whether nodes are healthy, based on their chain or, if they have none, on their kind's health checks. */
export interface Health {
  /** The interval for polling a starting node, in ms. */
  readonly lookMs: number;
  /** Polls every node until the signal aborts, and records when each becomes reachable or unreachable. */
  follow(signal: AbortSignal): Promise<void>;
  /** Polls every running node one last time, so that the recorded events are up to date. */
  catchUp(signal: AbortSignal): Promise<void>;
  /** Checks whether a started node is ready. The result is the number of peers that it needed. */
  ready(node: RunningNode, signal: AbortSignal): Promise<Look<number>>;
  /** Waits until the ready nodes work together as a network. */
  baseline(timeoutMs: number, signal: AbortSignal): Promise<void>;
  /** Waits until every node works again after all faults have ended, except those that died. */
  healed(dead: ReadonlySet<string>, timeoutMs: number, signal: AbortSignal): Promise<void>;
  /** Records the nodes' progress when a fault ends. They must advance past that point to count as recovered. */
  recovery(): Recovery;
  /** Queries a node and summarises its response. Rejects if the node doesn't respond. */
  answer(node: RunningNode, signal: AbortSignal): Promise<string>;
}

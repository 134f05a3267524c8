import * as v from "valibot";

/** How to stop a kind's nodes, and how a healthy one then ends. */
export interface Stopping {
  readonly signal: "SIGTERM" | "SIGINT";
  /** The time between the signal and SIGKILL, in ms. */
  readonly graceMs: number;
  /**
   * The exit code of a clean stop. A stop also counts as clean if the node exits with code 0, or if the signal itself
   * ends the process.
   */
  readonly code: number;
}

export const USUAL_STOPPING: Stopping = { signal: "SIGTERM", graceMs: 5_000, code: 0 };

const int = v.pipe(v.number(), v.integer());

export const loggedPanic = v.object({
  location: v.optional(v.string()),
  message: v.string(),
  /** The two sides of a failed assertion. */
  values: v.optional(v.string()),
});

export const nodeStop = v.object({
  node: v.string(),
  start: int,
  /** The signal that asked the node to stop. */
  asked: v.string(),
  ms: v.number(),
  /** `crashed` if the node ended by itself, but not as a healthy node of its kind does. */
  outcome: v.picklist(["clean", "crashed", "killed"]),
  code: v.nullable(int),
  signal: v.nullable(v.string()),
  /** Set if the node still reported its chain at the end of its grace period, so it hadn't begun to stop. */
  wasServing: v.optional(v.literal(true)),
  /** Set if its log ends with a panic. A `logos` node has the same exit code with and without one. */
  panic: v.optional(loggedPanic),
  /** The stop's other panics. Each may be another bug, because the threads of a stopping node fail independently. */
  laterPanics: v.optional(v.array(loggedPanic)),
});

/** What a backend saw of a stop. */
export type NodeStop = Omit<v.InferOutput<typeof nodeStop>, "node" | "start" | "panic">;

/** Returns all panics of a stop, in the order of the log. */
export function panicsOf({ panic, laterPanics = [] }: v.InferOutput<typeof nodeStop>) {
  return panic ? [panic, ...laterPanics] : [];
}

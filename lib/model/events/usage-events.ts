import * as v from "valibot";

const id = v.string();
const int = v.pipe(v.number(), v.integer());

/** The events that measure the processes of nodes. */
export const USAGE_EVENTS = {
  /** Resource use of the node's process since its start. `cpuSeconds` counts from the node's latest start. */
  "node.usage": v.object({
    node: id,
    start: int,
    cpuSeconds: v.number(),
    residentBytes: v.number(),
    privateBytes: v.number(),
    /** Its highest resident memory so far, if the backend can tell. */
    peakBytes: v.optional(v.number()),
    /** The size of its state, if the backend can measure that. */
    diskBytes: v.optional(v.number()),
    /** Its open files and its threads, if the backend can count them. */
    openFiles: v.optional(int),
    threads: v.optional(int),
  }),
};

import * as v from "valibot";

const id = v.string();
const ms = v.number();
const int = v.pipe(v.number(), v.integer());

/** When a node logged an error. `often` means ten times or more between one start and the next. */
export const MOMENTS = ["start", "fault", "calm", "stop", "often"] as const;
export type Moment = (typeof MOMENTS)[number];

/** What the run found in the nodes' logs. */
export const LOG_EVENTS = {
  /**
   * Result of searching a node's log after its last stop. `rule` is the rule's position in the plan; `first`
   * has the first matching lines.
   */
  "log.searched": v.object({
    node: id,
    rule: int,
    lines: int,
    matches: int,
    first: v.array(v.object({ line: int, text: v.string() })),
    /** Set when the log had already lost its oldest lines. */
    cut: v.optional(v.literal(true)),
  }),
  /** The logs of all nodes were searched for errors. `logs` counts those that have any line. */
  "log.read": v.object({
    logs: int,
    lines: int,
    errors: int,
    /** Groups of errors that differ only in numbers and ids, with their first lines. At most 100 new and 100 known. */
    groups: v.array(
      v.object({
        module: v.string(),
        template: v.string(),
        message: v.string(),
        at: ms,
        lastAt: v.optional(ms),
        counts: v.record(id, int),
        usual: v.optional(v.string()),
        /**
         * For an error that healthy nodes log too: how many such lines each node logged during the judged period while
         * no fault could explain them.
         */
        calmCounts: v.optional(v.record(id, int)),
        /** Set if each line reports the end of a service while its node kept running. */
        endsService: v.optional(v.literal(true)),
        /** Set if the nodes' kind lists this error as the proof of a bug. */
        isGrave: v.optional(v.literal(true)),
        /** Set if each line reports a missing transaction that was already in the node's own chain. */
        lacksOwnTx: v.optional(v.literal(true)),
      }),
    ),
    /**
     * The beginnings of the error messages, grouped by the program that logged them. Set only if the scenario declares
     * named programs.
     */
    wordings: v.optional(
      v.array(
        v.object({
          program: id,
          module: v.string(),
          stem: v.string(),
          isGrave: v.optional(v.literal(true)),
          /** Set if the whole message matches an error that nomos-run knows. */
          isKnown: v.optional(v.literal(true)),
          moments: v.optional(v.array(v.picklist(MOMENTS))),
        }),
      ),
    ),
    /** The nodes whose logs had already lost their oldest lines. */
    cut: v.array(id),
    /** The logs that could not be read to their end. */
    unread: v.optional(v.array(v.object({ node: id, why: v.string() }))),
  }),
  /** A node's log has this panic `count` times. `at` and `lastAt` are its first and last time, if its line has one. */
  "log.panicked": v.object({
    node: id,
    location: v.optional(v.string()),
    message: v.string(),
    /** The two sides of a failed assertion, at the first of these panics. */
    values: v.optional(v.string()),
    /** Set if `count` includes panics at the same source location whose messages weren't kept. */
    hasOtherMessages: v.optional(v.literal(true)),
    at: v.optional(ms),
    lastAt: v.optional(ms),
    /** Set if the node's disk was full at the time of the panic, but its log mentions no failed write. */
    withoutFailedWrite: v.optional(v.literal(true)),
    count: int,
  }),
} as const;

import * as v from "valibot";
import { DOWNLOAD_DEFECTS, WAYS } from "../peer.ts";

const id = v.string();
const way = v.picklist(WAYS);

/** The events of the test peer. `EVENT_SCHEMAS` includes them. */
export const PEER_EVENTS = {
  /**
   * The test peer has connected to `node`. It isolates the node `source`, so that it can get valid blocks from there
   * that `node` hasn't seen.
   */
  "peer.joined": v.object({ node: id, source: v.optional(id) }),
  /**
   * The test peer has offered a valid block, to prove that the node receives its messages. `isLast` is true for the
   * block that it offers after all its test cases.
   */
  "peer.proved": v.object({
    node: id,
    by: way,
    block: id,
    isTaken: v.boolean(),
    isLast: v.boolean(),
    since: v.number(),
  }),
  /**
   * A case of the test peer has ended. `said` completes a sentence about the node, or says why the case didn't run. The
   * `outcome` is `passed`, `untested`, or the name of a violation.
   */
  "peer.tried": v.object({
    n: v.optional(v.pipe(v.number(), v.integer())),
    node: id,
    case: v.string(),
    by: way,
    outcome: v.picklist([
      "passed",
      "untested",
      "inapplicable",
      "invalid-block-taken",
      "true-block-refused",
      "rule-skipped",
      "limit-ignored",
      "download-wrong",
    ]),
    /** The node's mistake, if the outcome is `download-wrong`. */
    defect: v.optional(v.picklist(DOWNLOAD_DEFECTS)),
    said: v.string(),
    /** The invalid block, if the case has one. A damaged copy has the same id as the original block. */
    block: v.optional(id),
    isCopy: v.optional(v.literal(true)),
    /** Set if only the node's log can show which rule rejected the block. */
    isFromLog: v.optional(v.literal(true)),
    since: v.number(),
  }),
  /** The resident memory of a node grew by this many bytes during the test peer's cases. */
  "peer.measured": v.object({ node: id, grownBytes: v.number() }),
  /** The test peer has finished its cases for `node`. `taken` lists the invalid blocks that nodes have accepted. */
  "peer.left": v.object({
    node: id,
    taken: v.array(v.object({ node: id, block: id })),
    /** The reason why the test peer couldn't check whether the node still accepts valid blocks. */
    doubt: v.optional(v.string()),
  }),
} as const;

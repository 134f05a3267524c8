import * as v from "valibot";

/** The first slot in which the node misbehaves; 0 means from the start. */
const fromSlot = v.optional(v.pipe(v.number(), v.integer(), v.minValue(0)), 0);
/** The percentage of blocks, transactions, shares or pauses that are affected. */
const percent = v.optional(v.pipe(v.number(), v.gtValue(0), v.maxValue(100)), 100);
const whole = v.pipe(v.number(), v.integer(), v.minValue(1));
const by = v.pipe(
  v.number(),
  v.integer(),
  v.check((value) => value !== 0, "must not be 0"),
);

/** The `misbehave` field of an embedded node's configuration: a kind of misbehaviour and its options. */
export const MisbehaviourSchema = v.variant("kind", [
  /** The node produces blocks and builds on them, but sends them to nobody. */
  v.strictObject({ kind: v.literal("withhold-blocks"), percent, fromSlot }),
  /** The node follows the chain, but makes no blocks: from its first start, or once it starts from a stored chain. */
  v.strictObject({ kind: v.literal("stop-leading"), afterRestart: v.optional(v.boolean(), false) }),
  /** The node accepts transactions from clients and neighbours, but drops them. */
  v.strictObject({ kind: v.literal("drop-transactions"), percent, fromSlot }),
  /** The node keeps transactions and includes them in its own blocks, but sends them to nobody. */
  v.strictObject({ kind: v.literal("withhold-transactions"), percent, fromSlot }),
  /** The node accepts transactions from clients, but none from its neighbours. */
  v.strictObject({ kind: v.literal("ignore-gossiped-transactions"), fromSlot }),
  /** The node doesn't return the transactions of abandoned blocks to its mempool. */
  v.strictObject({ kind: v.literal("lose-abandoned-transactions") }),
  /** The node signs two blocks for a slot that it leads. Some neighbours get one, the rest get the other. */
  v.strictObject({ kind: v.literal("equivocate"), percent, fromSlot }),
  /** The node reports its chain to clients and neighbours as it was `slots` slots ago. */
  v.strictObject({ kind: v.literal("serve-old-tip"), slots: whole, fromSlot }),
  /** The node reports its tip's height plus `by`, which may be negative. */
  v.strictObject({ kind: v.literal("lie-about-height"), by, fromSlot }),
  /** The node loads only its final blocks when it restarts. */
  v.strictObject({ kind: v.literal("forget-recent-blocks") }),
  /** The node reports the genesis as its last final block for three slots after each start. */
  v.strictObject({ kind: v.literal("forget-final-block") }),
  /** The node finalises a block when k plus `by` blocks are on top of it. */
  v.strictObject({ kind: v.literal("misplace-final-block"), by }),
  /** In every tenth slot, the node reports its chain without the last two blocks. */
  v.strictObject({ kind: v.literal("step-back"), fromSlot }),
  /** The node keeps the branch that it saw first, whatever the rule for ties. */
  v.strictObject({ kind: v.literal("keep-first-branch") }),
  /** The node enters the lottery only in every fifth slot. */
  v.strictObject({ kind: v.literal("lead-rarely") }),
  /** The node builds on the parent of its tip in every fifth slot. */
  v.strictObject({ kind: v.literal("build-on-old-block") }),
  /** The node answers each request for the status of transactions with an error. */
  v.strictObject({ kind: v.literal("fail-statuses"), fromSlot }),
  /** The node answers each request for a balance with an error that names its tip. */
  v.strictObject({ kind: v.literal("fail-balances"), fromSlot }),
  /** The node begins each slot one slot too soon. */
  v.strictObject({ kind: v.literal("run-ahead") }),
  /** The node reports slot 0 for the first block from `fromSlot` on. */
  v.strictObject({ kind: v.literal("misdate-block"), fromSlot }),
  /** The node leaves the oldest id out of each list of headers. */
  v.strictObject({ kind: v.literal("cut-headers"), fromSlot }),
  /** The node doesn't serve blocks that are more than k slots older than its last final one. */
  v.strictObject({ kind: v.literal("lose-old-blocks"), percent, fromSlot }),
  /** The node reports a wrong slot for blocks that are more than k slots older than its last final one. */
  v.strictObject({ kind: v.literal("change-old-blocks"), percent, fromSlot }),
  /** The node leaves blocks out of its stream of final blocks. */
  v.strictObject({ kind: v.literal("skip-final-blocks"), percent, fromSlot }),
  /** The node sends blocks twice in its stream of final blocks. */
  v.strictObject({ kind: v.literal("repeat-final-blocks"), percent, fromSlot }),
  /** The node does nothing for `slots` slots, but still responds to chain queries. */
  v.strictObject({ kind: v.literal("doze"), slots: whole, fromSlot }),
  /** The node accepts, relays and proposes transactions with spent inputs, and accepts blocks that contain them. */
  v.strictObject({ kind: v.literal("accept-double-spends") }),
  /** The node accepts and proposes blocks that have the same payment twice. */
  v.strictObject({ kind: v.literal("include-twice") }),
  /** The node adds 1 to a leader note with every payment. */
  v.strictObject({ kind: v.literal("mint-value") }),
  /** The node reports a balance that is 1 too high for every key that has received a note. */
  v.strictObject({ kind: v.literal("miscount-balances"), fromSlot }),
  /** The node lists and counts notes that are spent. */
  v.strictObject({ kind: v.literal("keep-spent-notes"), fromSlot }),
  /** The node lists the transactions of its chain as pending until they are final. */
  v.strictObject({ kind: v.literal("keep-included"), fromSlot }),
  /** The node doesn't know the status of transactions from before its last start. */
  v.strictObject({ kind: v.literal("forget-statuses") }),
  /** The node reports the last but one message of a channel as its tip. */
  v.strictObject({ kind: v.literal("lag-channel-tips"), fromSlot }),
  /** The node doesn't know the status of the transactions in its mempool. */
  v.strictObject({ kind: v.literal("hide-pending"), fromSlot }),
  /** The node counts one more transaction than its mempool has. */
  v.strictObject({ kind: v.literal("miscount-pending"), fromSlot }),
  /**
   * The node answers queries for notes and balances from its tip instead of the requested block. With `slots`, it
   * does so only for blocks that are at least that much older.
   */
  v.strictObject({ kind: v.literal("ignore-named-block"), slots: v.optional(whole), fromSlot }),
  /** The node acknowledges shares but doesn't keep them. */
  v.strictObject({ kind: v.literal("lose-shares"), percent, fromSlot }),
  /** The node serves shares with one byte changed. */
  v.strictObject({ kind: v.literal("corrupt-shares"), percent, fromSlot }),
  /** The node keeps shares but doesn't serve them. */
  v.strictObject({ kind: v.literal("withhold-shares"), percent, fromSlot }),
  /** The node stops working, but still responds to chain queries. */
  v.strictObject({ kind: v.literal("stall"), fromSlot }),
  /** The node logs the panic of a task, and keeps running. */
  v.strictObject({ kind: v.literal("panic-in-task"), fromSlot }),
  /** The node logs an error in every tenth slot, and keeps running. */
  v.strictObject({ kind: v.literal("keep-logging-errors"), fromSlot }),
  /** The node keeps running when it is asked to stop. */
  v.strictObject({ kind: v.literal("hang-at-stop") }),
  /** The node exits with an error when it is asked to stop. */
  v.strictObject({ kind: v.literal("crash-at-stop") }),
  /** The node ignores its peers after a pause. */
  v.strictObject({ kind: v.literal("ban-peers-after-pause"), percent }),
  /** The node doesn't store the chain that it downloads after a wipe, and so can't start again. */
  v.strictObject({ kind: v.literal("skip-storing-download") }),
  /** The node imports no more blocks once it has been restarted, paused and cut off. */
  v.strictObject({ kind: v.literal("leak-import-workers") }),
  /** The node accepts blocks without checking their root, signature, proof and transactions' signatures. */
  v.strictObject({ kind: v.literal("trust-blocks") }),
]);

export type Misbehaviour = v.InferOutput<typeof MisbehaviourSchema>;
export type MisbehaviourOf<K extends Misbehaviour["kind"]> = Extract<Misbehaviour, { readonly kind: K }>;

export const MISBEHAVIOURS: readonly Misbehaviour["kind"][] = MisbehaviourSchema.options.map(
  ({ entries }) => entries.kind.literal,
);

/** Returns the first problem in a `misbehave` value, with the affected field; null if the value is valid. */
export function misbehaviourDefect(value: unknown): { readonly field: string; readonly message: string } | null {
  const result = v.safeParse(MisbehaviourSchema, value, { abortEarly: true });
  if (result.success) return null;
  const [issue] = result.issues;
  const field = v.getDotPath(issue) ?? "";
  return { field, message: field === "kind" ? `unknown misbehaviour ${issue.received}` : issue.message };
}

/** Returns what a node does when it is asked to stop. The host of the state machine implements that behaviour. */
export function atStop(misbehave: Misbehaviour | undefined): "ends" | "hangs" | "crashes" {
  return misbehave?.kind === "hang-at-stop" ? "hangs" : misbehave?.kind === "crash-at-stop" ? "crashes" : "ends";
}

/** Formats a misbehaviour for display, for example `withhold-blocks (percent 100, fromSlot 8)`. */
export function misbehaviourText({ kind, ...settings }: Misbehaviour): string {
  const fields = Object.entries(settings).map(([field, value]) => `${field} ${value}`);
  return fields.length === 0 ? kind : `${kind} (${fields.join(", ")})`;
}

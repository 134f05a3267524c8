import * as v from "valibot";

/** The first slot in which the node misbehaves; 0 means from the start. */
const fromSlot = v.optional(v.pipe(v.number(), v.integer(), v.minValue(0)), 0);
/** The percentage of blocks, transactions, shares or pauses that are affected. */
const percent = v.optional(v.pipe(v.number(), v.gtValue(0), v.maxValue(100)), 100);
const whole = v.pipe(v.number(), v.integer(), v.minValue(1));

/** The `misbehave` field of an embedded node's configuration: a kind of misbehaviour and its options. */
export const MisbehaviourSchema = v.variant("kind", [
  /** Produces blocks and builds on them, but sends them to nobody. */
  v.strictObject({ kind: v.literal("withhold-blocks"), percent, fromSlot }),
  /** Follows the chain, but makes no blocks: from its first start, or once it starts from a stored chain. */
  v.strictObject({ kind: v.literal("stop-leading"), afterRestart: v.optional(v.boolean(), false) }),
  /** Accepts transactions from clients and neighbours, but drops them. */
  v.strictObject({ kind: v.literal("drop-transactions"), percent, fromSlot }),
  /** Signs two blocks for a slot that it leads. Some neighbours get one, the rest get the other. */
  v.strictObject({ kind: v.literal("equivocate"), percent, fromSlot }),
  /** Reports its chain to clients and neighbours as it was `slots` slots ago. */
  v.strictObject({ kind: v.literal("serve-old-tip"), slots: whole, fromSlot }),
  /** Reports its tip's height plus `by`, which may be negative. */
  v.strictObject({
    kind: v.literal("lie-about-height"),
    by: v.pipe(
      v.number(),
      v.integer(),
      v.check((by) => by !== 0, "must not be 0"),
    ),
    fromSlot,
  }),
  /** Accepts, relays and proposes transactions with spent inputs, and accepts blocks that contain them. */
  v.strictObject({ kind: v.literal("accept-double-spends") }),
  /** Acknowledges shares but doesn't keep them. */
  v.strictObject({ kind: v.literal("lose-shares"), percent, fromSlot }),
  /** Serves shares with one byte changed. */
  v.strictObject({ kind: v.literal("corrupt-shares"), percent, fromSlot }),
  /** Keeps shares but doesn't serve them. */
  v.strictObject({ kind: v.literal("withhold-shares"), percent, fromSlot }),
  /** Stops working, but still responds to chain queries. */
  v.strictObject({ kind: v.literal("stall"), fromSlot }),
  /** Ignores its peers after a pause. */
  v.strictObject({ kind: v.literal("ban-peers-after-pause"), percent }),
  /** Doesn't store the chain that it downloads after a wipe, and so can't start again. */
  v.strictObject({ kind: v.literal("skip-storing-download") }),
  /** Imports no more blocks once it has been restarted, paused and cut off. */
  v.strictObject({ kind: v.literal("leak-import-workers") }),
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

/** Formats a misbehaviour for display, for example `withhold-blocks (percent 100, fromSlot 8)`. */
export function misbehaviourText({ kind, ...settings }: Misbehaviour): string {
  const fields = Object.entries(settings).map(([field, value]) => `${field} ${value}`);
  return fields.length === 0 ? kind : `${kind} (${fields.join(", ")})`;
}

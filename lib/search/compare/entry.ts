/** One bug or difference in the outcome of a comparison. */
import * as v from "valibot";
import { WORST_FIRST } from "../triage/harm.ts";

/** The states of an entry. If shards disagree, the one listed first wins. `unconfirmed` means too few runs showed it. */
export const STATES = [
  "accepted",
  "new",
  "in both",
  "undecided",
  "open lead",
  "fixed",
  "differs",
  "unconfirmed",
] as const;
export type State = (typeof STATES)[number];

/** The ways in which two builds work together. Each is the name of an entry. */
export const WAYS = [
  "mixed network",
  "upgrade",
  "rollback",
  "mixed network across epochs",
  "upgrade with Blend",
] as const;
export type Way = (typeof WAYS)[number];

export const EntrySchema = v.object({
  state: v.picklist(STATES),
  /** The name that `--accept` takes for this entry. */
  name: v.string(),
  /** Says what the node did wrong. Absent in results of 1.0, and for a difference that is no bug. */
  title: v.optional(v.string()),
  harm: v.optional(v.picklist(WORST_FIRST)),
  /** How many of the new build's runs have shown it, and how many of the old build's runs haven't and have. */
  counts: v.optional(
    v.object({ hits: v.number(), repeats: v.number(), controls: v.number(), shared: v.optional(v.number()) }),
  ),
  /** The name of the main entry, if this entry is only one of its symptoms. */
  symptomOf: v.optional(v.string()),
  /** The route whose answer differs, such as `GET /network/info`. */
  route: v.optional(v.string()),
  /** A description, if the name isn't enough. */
  what: v.optional(v.string()),
  /** A sentence about the runs that support the state. */
  evidence: v.optional(v.string()),
  /** The reason that a node logged for its exit after an upgrade or a rollback, or for refusing a block. */
  said: v.optional(v.string()),
  /** The build of the node that refused the block. */
  saidBy: v.optional(v.picklist(["old", "new"])),
  /** The path of the finding's page or run folder. */
  path: v.optional(v.string()),
  /** The page that describes the bug. Absent in results of 1.0. */
  page: v.optional(v.string()),
  /**
   * Set if the state `in both` rests on weak evidence: the list of known bugs, a saved scenario, or a failure that was
   * measured only in this shard's scenarios. When the results of shards are merged, another shard's entry overrules this one.
   */
  isWeak: v.optional(v.boolean()),
  /** Set if an attacker could exploit the bug, or if that isn't ruled out yet. */
  isPrivate: v.optional(v.boolean()),
});
export type Entry = v.InferOutput<typeof EntrySchema>;

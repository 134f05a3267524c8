import * as v from "valibot";
import type { Metric, Violation } from "../verdict.ts";

const condition = v.union([
  v.string(),
  v.number(),
  v.boolean(),
  v.null(),
  /** Source and flags of a regular expression that the field's text must match. */
  v.strictObject({ pattern: v.string(), flags: v.optional(v.string()) }),
  v.strictObject({ atLeast: v.optional(v.number()), atMost: v.optional(v.number()) }),
]);
/** A condition on one field of a finding: an exact value, a pattern for a text, or a range for a number. */
export type FieldCondition = v.InferOutput<typeof condition>;

export const KnownFaultSchema = v.object({
  id: v.string(),
  /** Says in one line what the node does wrong. */
  title: v.string(),
  /** The expectation that finds it, and the kind of its finding. */
  expectation: v.string(),
  kind: v.string(),
  /** Conditions on the finding's fields, or on its `node`. All must hold, and a field that is missing fails. */
  where: v.record(v.string(), condition),
  /** The upstream issue that tracks this bug. */
  upstream: v.optional(v.string()),
});

/** A fault of a node that is already known, and how to tell its findings from those of new faults. */
export interface KnownFault extends v.InferOutput<typeof KnownFaultSchema> {
  /**
   * The releases and commits in which the bug was confirmed. Only the built-in list of known bugs has this field, and a
   * user's entry doesn't.
   */
  readonly confirmedIn?: readonly string[];
  /**
   * Alternative sets of conditions, of which at least one must hold in addition to `where`. Only the built-in list of
   * known bugs can use this field.
   */
  readonly anyOf?: readonly KnownFault["where"][];
  /** The first release without the bug. From that release on, the same finding counts as a new bug. */
  readonly fixedIn?: string;
  /** Set if only old releases have the bug. The same finding in a build from source then counts as a new bug. */
  readonly onlyInReleases?: true;
}

/** The result of each known bug's probe for one build. A bug that has no probe is missing. */
export const ProbesSchema = v.record(v.string(), v.picklist(["present", "absent", "undecided"]));
export type Probes = v.InferOutput<typeof ProbesSchema>;

/** In a list of tolerated bugs, this name stands for every known bug. */
export const ALL_BUGS = "all";

/** An entry in a node kind's built-in list of known bugs. */
export type BuildFault = KnownFault & Required<Pick<KnownFault, "confirmedIn">>;

/** Returns true if a finding meets every condition of a known bug. */
export function recognises({ kind, where, anyOf = [{}] }: KnownFault, finding: Violation): boolean {
  if (kind !== finding.kind) return false;
  const fields: Readonly<Record<string, Metric | undefined>> = { node: finding.node, ...finding.fields };
  const holds = (conditions: KnownFault["where"]) =>
    Object.entries(conditions).every(
      ([name, condition]) => Object.hasOwn(fields, name) && meets(fields[name], condition),
    );
  return holds(where) && anyOf.some(holds);
}

function meets(value: Metric | undefined, condition: FieldCondition): boolean {
  if (condition === null || typeof condition !== "object") return value === condition;
  if ("pattern" in condition) {
    return typeof value === "string" && new RegExp(condition.pattern, condition.flags).test(value);
  }
  const { atLeast = -Infinity, atMost = Infinity } = condition;
  return typeof value === "number" && value >= atLeast && value <= atMost;
}

import { leavesOf } from "../core/canonical-json.ts";

/** A place where two documents differ. */
export interface Difference {
  /** Dotted path to the field. List elements are identified by name, or by index if they have no name. */
  readonly path: string;
  /** Undefined if the document has nothing at this path. */
  readonly before: unknown;
  readonly after: unknown;
}

/** Returns every field in which two JSON documents differ, in the order of the first document, then of the second. */
export function documentDifferences(before: unknown, after: unknown): Difference[] {
  const a = new Map(leavesOf(before));
  const b = new Map(leavesOf(after));
  return [...new Set([...a.keys(), ...b.keys()])]
    .filter((path) => a.get(path) !== b.get(path))
    .map((path) => ({ path, before: a.get(path), after: b.get(path) }));
}

/** Formats one side of a difference for a table. Long values are cut; `--json` shows them in full. */
export function cellOf(value: unknown): string {
  if (value === undefined) return "-";
  const text = typeof value === "string" ? value : JSON.stringify(value);
  return text.length <= 48 ? text : `${text.slice(0, 47)}…`;
}

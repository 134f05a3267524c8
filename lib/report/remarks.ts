import { standingOf } from "../model/standing.ts";
import type { KnownOccurrence } from "../model/verdict.ts";
import type { JudgedExpectation } from "../runner/record/judged.ts";

/** Something that the reader should see, whatever the verdict is. */
export interface Remark {
  readonly kind: "known" | "warning";
  /** The expectation that found it. */
  readonly expectation: string;
  readonly text: string;
}

/** Returns a remark for each known bug that occurred, and then one for each warning. */
export function remarksOf(expectations: readonly JudgedExpectation[]): readonly Remark[] {
  return [
    ...expectations.flatMap(({ expectation, known = [] }) =>
      known.map((fault): Remark => ({ kind: "known", expectation, text: knownText(fault) })),
    ),
    ...expectations.flatMap(({ expectation, warnings = [] }) =>
      warnings.map(({ text }): Remark => ({ kind: "warning", expectation, text })),
    ),
  ];
}

/** The remarks of a run, and its checks that examined nothing. */
export type Caveats = readonly (Omit<Remark, "kind"> & { readonly kind: Remark["kind"] | "not judged" })[];

export function caveatsOf(expectations: readonly JudgedExpectation[]): Caveats {
  const unjudged = expectations.filter((one) => standingOf(one) === "not judged");
  return [
    ...remarksOf(expectations),
    ...unjudged.map(({ expectation, summary }) => ({ kind: "not judged", expectation, text: summary }) as const),
  ];
}

/** Formats a remark with its kind as a prefix, for outputs that have no separate field for the kind. */
export function remarkText({ kind, text }: Remark): string {
  return `${kind === "known" ? "known bug" : "warning:"} ${text}`;
}

/** The short facts come first, because a terminal cuts the end of a line. */
function knownText({ id, title, upstream, count, unconfirmed }: KnownOccurrence): string {
  const facts = [count === 1 ? "once" : `${count} times`, ...(unconfirmed ? ["not confirmed for this build"] : [])];
  return `${id} (${facts.join(", ")}): ${title}${upstream === undefined ? "" : `; ${upstream}`}`;
}

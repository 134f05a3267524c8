import type { Detail, Judgement } from "./verdict.ts";

/** Prepends lines to the findings of a judgement, and records their kind in its details. */
export function withFirst(judgement: Judgement, kind: "machine" | "cause", texts: readonly string[]): Judgement {
  if (texts.length === 0) return judgement;
  const details = [...texts.map((text) => ({ kind, text })), ...(judgement.details ?? [])];
  return { ...judgement, findings: [...texts, ...judgement.findings], details };
}

/**
 * Returns the findings of a judgement, each with its kind. A finding without a detail counts as `summarised` if the
 * summary quotes it, because custom checks and stored runs have no other way to mark that.
 * @param added the lines that the run itself adds. Used for records of earlier versions, which have no details
 */
export function findingsOf(
  { summary, findings, details }: Pick<Judgement, "summary" | "findings" | "details">,
  added: Partial<Record<"machine" | "cause", readonly string[]>>,
): readonly (Detail | { readonly kind: "own" | "summarised"; readonly text: string })[] {
  const known =
    details ?? (["machine", "cause"] as const).flatMap((kind) => (added[kind] ?? []).map((text) => ({ kind, text })));
  return findings.map(
    (text) => known.find((one) => one.text === text) ?? { kind: summary.includes(text) ? "summarised" : "own", text },
  );
}

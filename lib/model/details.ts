import type { Detail, Judgement } from "./verdict.ts";

/** Puts lines at the start of a judgement's `findings`, and records in its `details` which kind of line they are. */
export function withFirst(judgement: Judgement, kind: "machine" | "cause", texts: readonly string[]): Judgement {
  if (texts.length === 0) return judgement;
  const details = [...texts.map((text) => ({ kind, text })), ...(judgement.details ?? [])];
  return { ...judgement, findings: [...texts, ...judgement.findings], details };
}

/**
 * Returns the lines in a judgement's `findings`, each with its kind from `details`. A line that `details` doesn't list
 * counts as `summarised` if the summary quotes it, because custom checks and stored runs have no other way to mark
 * that.
 * @param added the lines that the runner added to the check's own. Needed for runs of earlier versions, which have no
 * `details`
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

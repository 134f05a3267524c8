import type { Detail, Judgement } from "./verdict.ts";

/** Puts lines before the findings of a judgement, and records what they are. */
export function withFirst(judgement: Judgement, kind: "machine" | "cause", texts: readonly string[]): Judgement {
  if (texts.length === 0) return judgement;
  const details = [...texts.map((text) => ({ kind, text })), ...(judgement.details ?? [])];
  return { ...judgement, findings: [...texts, ...judgement.findings], details };
}

/**
 * Returns the findings of a judgement, each with its kind.
 * @param added the lines that the run adds today. Records of earlier versions have no details, so these stand in
 */
export function findingsOf(
  { findings, details }: Pick<Judgement, "findings" | "details">,
  added: Partial<Record<"machine" | "cause", readonly string[]>>,
): readonly (Detail | { readonly kind: "own"; readonly text: string })[] {
  const known =
    details ?? (["machine", "cause"] as const).flatMap((kind) => (added[kind] ?? []).map((text) => ({ kind, text })));
  return findings.map((text) => known.find((one) => one.text === text) ?? { kind: "own", text });
}

import type { Evidence } from "../../model/expectation.ts";
import type { Judgement, Violation } from "../../model/verdict.ts";
import { listed } from "./judgements.ts";
import { KnownFaults } from "./known-faults.ts";
import { violated } from "./lateness.ts";

/** What a check of rules has examined and found. */
export interface Examined {
  /**
   * Says what was examined, such as `86 blocks on 5 nodes were replayed`. This text is the summary if no rule is
   * broken.
   */
  readonly facts: string;
  readonly figures: Judgement["figures"];
  /** The violations, worst first. Include every kind that a node shows, or a known bug could hide a new one. */
  readonly violations: readonly Violation[];
  readonly warnings?: readonly Violation[];
}

/**
 * Returns a judgement that fails if any rule is broken. Known bugs are only counted, unless the plan fails on them or
 * has retired them.
 */
export function judgeViolations(evidence: Evidence, examined: Examined): Judgement {
  const { facts, figures } = examined;
  const faults = new KnownFaults(evidence);
  const ofKnown: Violation[] = [];
  const isNew = (finding: Violation) => {
    const fault = faults.take(finding);
    if (fault && faults.isRetired(fault))
      ofKnown.push({ ...finding, text: `retired bug ${fault.id} is back: ${finding.text}` });
    else if (fault && evidence.plan.failOnKnownFaults)
      ofKnown.push({ ...finding, text: `known bug ${fault.id}: ${finding.text}` });
    return !fault;
  };
  const fresh = examined.violations.filter(isNew);
  const warnings = examined.warnings?.filter(isNew) ?? [];
  const violations = [...fresh, ...ofKnown];
  const known = faults.occurred;
  const rest = { figures, limits: {}, ...(warnings.length > 0 && { warnings }), ...(known.length > 0 && { known }) };
  const [worst] = violations;
  if (!worst) return { outcome: "passed", summary: facts, findings: [], ...rest };
  return {
    outcome: "failed",
    summary: violations.length === 1 ? worst.text : `${worst.text}, and ${violations.length - 1} more`,
    findings: listed(violations.slice(1).map(({ text }) => text)),
    ...violated(evidence, violations),
    ...rest,
  };
}

/** Keeps the first finding of each cause, with a count. New findings are never merged with those of a known bug. */
export function merged(
  evidence: Evidence,
  findings: readonly Violation[],
  causeOf: (finding: Violation) => string,
): Violation[] {
  const faults = new KnownFaults(evidence);
  const groups = Map.groupBy(findings, (one) => `${faults.take(one)?.id} ${causeOf(one)}`);
  return [...groups.values()].flatMap(([first, ...more]) =>
    first ? { ...first, ...(more.length > 0 && { count: more.length + 1 }) } : [],
  );
}

/** Returns a function that lists the kinds of a judgement's violations, each with its value of `field`, if any. */
export function kindsBy(field?: string): (judgement: Judgement) => string[] {
  return ({ violations = [] }) => [
    ...new Set(violations.map(({ kind, fields }) => `${kind} ${(field && fields[field]) ?? ""}`.trim())),
  ];
}

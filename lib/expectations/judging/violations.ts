import type { Evidence } from "../../model/expectation.ts";
import type { Judgement, Violation } from "../../model/verdict.ts";
import { listed } from "./judgements.ts";
import { KnownFaults, type Match } from "./known-faults.ts";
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
  const newAmong = (findings: readonly Violation[] = []) =>
    findings.flatMap((finding) => {
      const match = faults.take(finding);
      const left = applyKnownBug(finding, match, evidence);
      // Only a bug that the user asked to fail on turns a warning into a failure.
      if (!left || !match || (match.standing !== "retired" && !evidence.plan.failOnKnownFaults)) return left ?? [];
      ofKnown.push(left);
      return [];
    });
  const fresh = newAmong(examined.violations);
  const warnings = newAmong(examined.warnings);
  const violations = [...fresh, ...ofKnown];
  const known = faults.occurred;
  const rest = { figures, limits: {}, ...(warnings.length > 0 && { warnings }), ...(known.length > 0 && { known }) };
  if (violations.length === 0) return { outcome: "passed", summary: facts, findings: [], ...rest };
  return {
    outcome: "failed",
    summary: summaryOf(violations),
    findings: listed(violations.slice(1).map(({ text }) => text)),
    ...violated(evidence, violations),
    ...rest,
  };
}

/** Returns undefined if a known bug excuses a violation. Otherwise returns the violation, which names its match. */
function applyKnownBug(violation: Violation, match: Match | undefined, { plan }: Evidence): Violation | undefined {
  if (!match) return violation;
  const { id } = match.fault;
  const named = (words: string) => ({ ...violation, text: `${words}: ${violation.text}` });
  if (match.standing === "retired") return named(`retired bug ${id} is back`);
  const advice = `add tolerateBug: ["${id}"] to the project file`;
  if (match.standing === "absent")
    return named(
      `looks like known bug ${id}, but this build passed its probe (if it has a part of the bug, ${advice})`,
    );
  if (match.standing === "unconfirmed") return named(`looks like known bug ${id} (if this build has it, ${advice})`);
  return plan.failOnKnownFaults ? named(`known bug ${id}`) : undefined;
}

/** The evidence for a check that writes its own summary. */
export interface Judging extends Evidence {
  /** Records a violation. Returns true if it must fail the check, and false if a known bug excuses it. */
  fails(violation: Violation): boolean;
}

/**
 * Adds the recorded violations and known bugs to a check's judgement. If `fails` returns false, the check must go on as
 * if that violation hadn't happened, so that it still finds its other failures and its doubts.
 */
export function withViolations<Options>(judge: (evidence: Judging, options: Options) => Judgement) {
  return (evidence: Evidence, options: Options): Judgement => {
    const faults = new KnownFaults(evidence);
    const failing: Violation[] = [];
    const excused: Violation[] = [];
    const fails = (violation: Violation) => {
      const left = applyKnownBug(violation, faults.take(violation), evidence);
      (left ? failing : excused).push(left ?? violation);
      return left !== undefined;
    };
    const judgement = judge({ ...evidence, fails }, options);
    const known = [...faults.occurred, ...(judgement.known ?? [])];
    // The usual summary of a pass would deny what the known bugs did.
    const isOnlyKnown = excused.length > 0 && judgement.outcome === "passed" && !judgement.notJudged;
    return {
      ...judgement,
      ...(isOnlyKnown && { summary: `only known bugs broke the rule: ${summaryOf(excused)}` }),
      ...violated(evidence, [...failing, ...(judgement.violations ?? [])]),
      ...(known.length > 0 && { known }),
    };
  };
}

function summaryOf([worst, ...more]: readonly Violation[]): string {
  return more.length === 0 ? `${worst?.text}` : `${worst?.text}, and ${more.length} more`;
}

/** Keeps the first finding of each cause, with a count. New findings are never merged with those of a known bug. */
export function merged(
  evidence: Evidence,
  findings: readonly Violation[],
  causeOf: (finding: Violation) => string,
): Violation[] {
  const faults = new KnownFaults(evidence);
  const groups = Map.groupBy(findings, (one) => `${faults.keyOf(one)} ${causeOf(one)}`);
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

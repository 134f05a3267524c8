import type { Evidence } from "../model/expectation.ts";
import type { Finding, Judgement } from "../model/verdict.ts";
import { listed, MAX_FINDINGS } from "./findings.ts";

/** What a check of rules has examined and found. */
export interface Examined {
  /** Says what was examined, such as `86 blocks on 5 nodes were replayed`. It is the summary if no rule is broken. */
  readonly facts: string;
  readonly figures: Judgement["figures"];
  /** The worst first. */
  readonly violations: readonly Finding[];
  readonly warnings?: readonly Finding[];
}

/** Returns the judgement of a check that fails exactly if a rule is broken. */
export function judgeViolations(_evidence: Evidence, examined: Examined): Judgement {
  const { facts, figures, violations, warnings = [] } = examined;
  const rest = { figures, limits: {}, ...(warnings.length > 0 && { warnings }) };
  const [worst] = violations;
  if (!worst) return { outcome: "passed", summary: facts, findings: [], ...rest };
  return {
    outcome: "failed",
    summary: violations.length === 1 ? worst.text : `${worst.text}, and ${violations.length - 1} more`,
    findings: listed(violations.slice(1).map(({ text }) => text)),
    violations: violations.slice(0, MAX_FINDINGS),
    ...rest,
  };
}

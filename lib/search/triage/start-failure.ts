/** A network that doesn't form is an error of a run. In a search whose other networks form, it shows a bug of the nodes. */

import type { ErrorCode } from "../../core/error-codes.ts";
import type { RunEvent } from "../../model/events/events.ts";
import { foldMachineTrouble } from "../../model/evidence/folds/machine-trouble.ts";
import { fingerprint } from "../../model/evidence/text.ts";
import type { RunReport } from "../../runner/run-report.ts";
import { isDecided, type Trial } from "../trial.ts";
import { type Failure, identityOf } from "./failure.ts";

const START = "start";

const FINDINGS: Readonly<Record<string, string>> = {
  "NR-RUN-NODE-DIED": "a node ends",
  "NR-RUN-READY": "a node doesn't get ready",
  "NR-RUN-BASELINE": "no common block",
  "NR-RUN-DIVERGED": "no common block",
} satisfies Partial<Record<ErrorCode, string>>;

/** Returns the failure of a run whose nodes didn't form a network; null if anything else may be at fault. */
export function startFailure(
  { verdict, errors: [error] }: Pick<RunReport, "verdict" | "errors">,
  events: readonly RunEvent[],
): Failure | null {
  const finding = error && FINDINGS[error.code];
  if (verdict !== "error" || !finding || events.some(({ type }) => type === "window.opened")) return null;
  const exit = events.filter((event) => event.type === "node.ended").find(({ expected }) => !expected);
  if (!exit && foldMachineTrouble(events).length > 0) return null;
  const failure = { expectation: START, finding, summary: error.message };
  const bug = exit ? `a node ends at its start: ${fingerprint(exit.why)}` : identityOf(failure);
  const trace = { bug, role: "crash", node: exit?.node, atMs: exit?.t } as const;
  return { ...failure, trace };
}

export function isOfStart({ expectation, trace }: Failure): boolean {
  return expectation === START && trace?.role === "crash";
}

export function failedToStart({ failures }: Trial): boolean {
  return failures.some(isOfStart);
}

/** Returns a trial that failed to start as the error that it is if no network of these nodes starts. */
export function asStartError(trial: Trial): Trial {
  return { ...trial, verdict: "error", failures: [] };
}

export function hasStarted(trial: Trial): boolean {
  return trial.run !== undefined && (isDecided(trial) || trial.verdict === "inconclusive") && !failedToStart(trial);
}

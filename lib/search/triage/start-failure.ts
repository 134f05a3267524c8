/** A network that doesn't form is an error of a run. In a search whose other networks form, it shows a bug of the nodes. */

import type { ErrorCode } from "../../core/error-codes.ts";
import { quoted } from "../../expectations/titles.ts";
import type { RunEvent } from "../../model/events/events.ts";
import { foldMachineTrouble } from "../../model/evidence/folds/machine-trouble.ts";
import { fingerprint } from "../../model/evidence/text.ts";
import type { RunReport } from "../../runner/record/run-report.ts";
import { isDecided, type Trial } from "../trial.ts";
import type { Failure } from "./failure.ts";

const START = "start";

type Named = readonly [finding: string, title: string];

const NO_COMMON_BLOCK: Named = ["no common block", "the nodes find no common block at their start"];
const FINDINGS: Readonly<Record<string, Named>> = {
  "NR-RUN-NODE-DIED": ["a node ends", "a node ends at its start"],
  "NR-RUN-READY": ["a node doesn't get ready", "a node doesn't get ready at its start"],
  "NR-RUN-BASELINE": NO_COMMON_BLOCK,
  "NR-RUN-DIVERGED": NO_COMMON_BLOCK,
} satisfies Partial<Record<ErrorCode, Named>>;

/** Returns the failure of a run whose nodes didn't form a network; null if anything else may be at fault. */
export function startFailure(
  { verdict, errors: [error] }: Pick<RunReport, "verdict" | "errors">,
  events: readonly RunEvent[],
): Failure | null {
  const named = error && FINDINGS[error.code];
  if (verdict !== "error" || !named || events.some(({ type }) => type === "window.opened")) return null;
  const exit = events.filter((event) => event.type === "node.ended").find(({ expected }) => !expected);
  if (!exit && foldMachineTrouble(events).length > 0) return null;
  const [finding, symptom] = named;
  const failure = { expectation: START, finding, summary: error.message };
  const identity = { kind: "exit", atStart: exit && fingerprint(exit.why) } as const;
  const title = exit ? `a node ends at its start with ${quoted(exit.why)}` : symptom;
  return { ...failure, identity, trace: { title, node: exit?.node, atMs: exit?.t } };
}

export function isOfStart({ expectation, identity }: Failure): boolean {
  return expectation === START && identity?.kind === "exit";
}

export function failedToStart({ failures }: Trial): boolean {
  return failures.some(isOfStart);
}

/** Turns a trial that failed to start into an error. This applies if no network of these nodes starts. */
export function asStartError(trial: Trial): Trial {
  return { ...trial, verdict: "error", failures: [] };
}

export function hasStarted(trial: Trial): boolean {
  return trial.run !== undefined && (isDecided(trial) || trial.verdict === "inconclusive") && !failedToStart(trial);
}

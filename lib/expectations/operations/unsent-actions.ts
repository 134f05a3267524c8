import { listedActions } from "../../model/actions.ts";
import { counted } from "../../model/evidence/text.ts";
import type { Evidence } from "../../model/expectation.ts";
import type { Judgement } from "../../model/verdict.ts";

/** This share of a list's actions may stay unsent. A list recorded from a faster run may not fit into the drive. */
const MOST_UNSENT = 0.2;

/** Warns about the actions of a workload's list that weren't sent. If they are many, a pass becomes inconclusive. */
export function withUnsent(judgement: Judgement, { events, plan }: Evidence, workload: string): Judgement {
  const listed = listedActions(plan.workloads.find(({ name }) => name === workload)?.options ?? {}) ?? [];
  const unsent = events
    .filter((event) => event.type === "action.ended")
    .filter((one) => one.workload === workload && listed.length > 0)
    // An action with a start time may still be running when the drive ends. That doesn't count as unsent.
    .filter(({ outcome, isCut, action }) => outcome === "not-started" || (isCut && action.atMs === undefined));
  const [first] = unsent;
  if (!first) return judgement;
  const doubt = `${unsent.length} of ${counted(listed.length, "listed action")} didn't start or finish`;
  const text = `${doubt}; the first is action ${first.n + 1}: ${first.why}`;
  const warnings = [...(judgement.warnings ?? []), { kind: "unsent-actions", text, fields: { action: first.n } }];
  if (judgement.outcome !== "passed" || unsent.length <= MOST_UNSENT * listed.length) return { ...judgement, warnings };
  return { ...judgement, warnings, outcome: "inconclusive", doubt, summary: `${text}; ${judgement.summary}` };
}

/** Says the main cause of a failure in one short sentence. `why` has the labels, the ids and the other causes. */

import { sumBy } from "../../core/statistics/sum.ts";
import { counted, seconds } from "../../model/evidence/text.ts";
import type { Plan } from "../../model/plan.ts";
import { kindNamed } from "../../workloads/faults/kinds.ts";
import { faultsOf } from "./blame.ts";
import { causeText, effectText } from "./cause-text.ts";
import { harmText, tallyText } from "./culprit-text.ts";
import type { Tally } from "./culprits.ts";
import type { FaultHistory, History } from "./history.ts";
import { few } from "./words.ts";

const WAITERS: Readonly<Partial<Record<Tally["topic"], string>>> = {
  "slow-transactions": "transaction",
  "slow-blobs": "blob",
};

/** Returns undefined for a tally that has nothing to count. */
export function mainCauseText(tally: Tally, history: History, { topology }: Plan): string | undefined {
  const [first, ...others] = tally.culprits;
  const harm = first && harmText(first.count, tally, history);
  // The text for a stall or an unachievable limit is already short.
  if (!first || harm === undefined || tally.healthyMs !== null) return tallyText(tally, history)[0];
  const waiter = WAITERS[tally.topic];
  const victims = waiter ? `${counted(first.count, waiter)} waited` : harm;
  const rest = sumBy(others, ({ count }) => count);
  // Mention the other causes if they did at least as much harm, because the sentence would mislead otherwise.
  const more = rest >= first.count ? `; ${rest} more had other causes` : "";
  const [fault] = faultsOf(first, history);
  if (!fault) return `${victims} ${causeText(first, history)}${more}`;
  const lasted = seconds(fault.harm.until - (fault.inForce?.from ?? fault.harm.until));
  const kind = kindNamed(fault.kind);
  if (!kind?.takesDown || !hitsBystanders(fault)) return `${victims} ${effectText(fault, lasted)}${more}`;
  const network = topology.layout === "star" ? "star" : "network";
  return `${kind.doing(few(fault.targets))} split the ${network} for ${lasted}, and ${victims}${more}`;
}

function hitsBystanders({ harm, targets }: FaultHistory): boolean {
  return harm.nodes.some((node) => !targets.includes(node));
}

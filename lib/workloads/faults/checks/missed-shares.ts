import { formatDuration } from "../../../core/duration.ts";
import { overlap, type Span } from "../../../model/evidence/span.ts";
import { names } from "../../../model/evidence/text.ts";
import type { Plan } from "../../../model/plan.ts";
import type { ValidationError } from "../../../model/validation-error.ts";
import { kindOf } from "../kinds.ts";
import { type PlannedFault, stopsNodes } from "../schedule.ts";
import { lastsMs, RETURN_MS } from "./cuts.ts";

/**
 * Warns if wipes may destroy a blob that was sent during an earlier fault. A dispersal ends when one holder of each
 * share has answered, so a holder that was out of reach never gets its copy.
 */
export function missedShares(
  schedule: readonly PlannedFault[],
  wipes: readonly PlannedFault[],
  plan: Plan,
): ValidationError[] {
  const { da } = plan;
  if (!da || wipes.length === 0) return [];
  for (const fault of schedule) {
    const span = spanOf(fault);
    const wiped = new Set(wipes.filter(({ at }) => at > span.from).flatMap(({ targets }) => targets));
    if (wiped.size === 0 || outOfReach(fault, plan).length === 0) continue;
    const together = schedule.filter((other) => overlap(spanOf(other), span));
    const without = new Set([...wiped, ...together.flatMap((one) => outOfReach(one, plan))]);
    const isLost = (holders: readonly string[]) =>
      holders.some((name) => wiped.has(name)) && holders.every((name) => without.has(name));
    const left = da.shares - da.members.filter(isLost).length;
    if (left >= da.needed) continue;
    const message =
      `blobs may be lost: the ${fault.kind} at ${formatDuration(fault.at)} keeps shares from some holders, and wiping ` +
      `${names([...wiped].toSorted())} may then leave ${left} of ${da.shares} shares, but each blob needs ${da.needed}`;
    const hint = 'Wipe earlier or fewer nodes, or allow the loss: expect("data-availability", { minReadPercent: 50 }).';
    return [{ code: "NR-PLAN-IMPOSSIBLE", path: "", message, hint }];
  }
  return [];
}

function spanOf(fault: PlannedFault): Span {
  return { from: kindOf(fault).joins ? 0 : fault.at, to: fault.at + lastsMs(fault) + RETURN_MS };
}

/** Returns the nodes that may miss an executor's messages. A paused node still gets them later. */
function outOfReach(fault: PlannedFault, { topology: { nodes } }: Plan): readonly string[] {
  const { options, targets } = fault;
  const { links, joins } = kindOf(fault);
  if (joins || stopsNodes(fault)) return targets;
  if (!options || !links?.effect(options).loss) return [];
  const executors = new Set(nodes.filter(({ role }) => role === "executor").map(({ name }) => name));
  return links.pairs(options, targets, nodes).flatMap(([from, to]) => (executors.has(from) ? [to] : []));
}

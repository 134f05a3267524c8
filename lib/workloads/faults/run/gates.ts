import { sum } from "../../../core/statistics/sum.ts";
import type { Look } from "../../../core/wait.ts";
import type { LinkCondition } from "../../../model/conditions.ts";
import { counted } from "../../../model/evidence/text.ts";
import type { RunContext } from "../../../model/run-context.ts";
import { doneIf, TIMER_MS } from "./processes.ts";

/**
 * Verifies a fault of services or custom nodes from the relay's packet counts. We don't know which of them talk to each
 * other, so one link with traffic is enough.
 */
export async function lookAtGates(
  { cluster }: RunContext,
  conditions: readonly LinkCondition[],
): Promise<Look<string>> {
  const senders = [...new Set(conditions.map(({ from }) => from))];
  const counts = new Map(await Promise.all(senders.map(async (one) => [one, await cluster.gated?.(one)] as const)));
  const hit = conditions.flatMap(({ from, to, loss, delayMs, bandwidthKbit }) => {
    const own = (counts.get(from) ?? []).filter(({ peer }) => peer === to);
    const packets = own.reduce((sum, { dropped, held, line }) => {
      if (loss > 0) return sum + (line ? 0 : dropped);
      if (bandwidthKbit !== undefined) return sum + (line ? line.waited + dropped : 0);
      return sum + (held && held.shortestMs >= delayMs - TIMER_MS ? held.packets : 0);
    }, 0);
    return packets > 0 ? [packets] : [];
  });
  if (hit.length === 0) return doneIf(false, "the relay has held up no packet, so the affected links were idle");
  const packets = sum(hit);
  return doneIf(true, `the relay held up ${counted(packets, "packet")} on ${counted(hit.length, "link")}`);
}

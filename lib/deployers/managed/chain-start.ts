import { wallNow } from "../../host/machine/system-clock.ts";
import type { NodeKind } from "../../model/node-kind.ts";

/** Returns a time for slot 0 at least `ms` from now, rounded up to the precision that the nodes support. */
export function chainStartAfter(ms: number, { chain }: NodeKind): number {
  const slotStepMs = chain?.slotStepMs ?? 1;
  return Math.ceil((wallNow() + ms) / slotStepMs) * slotStepMs;
}

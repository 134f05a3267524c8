import type { RunEvent } from "../../events/events.ts";
import { type FaultLife, foldFaults } from "./faults.ts";

/** A planned switch of nodes to another program: one step of an upgrade or of its rollback. */
export interface PlannedChange extends FaultLife {
  readonly program: string;
}

/** Returns the planned program changes that were never observed. Skips optional rounds that never began. */
export function foldUnfinishedUpgrades(events: readonly RunEvent[]): readonly PlannedChange[] {
  const planned = new Map(events.flatMap((event) => (event.type === "fault.planned" ? [[event.fault, event]] : [])));
  const faults = foldFaults(events);
  const begun = new Set(
    faults.flatMap(({ fault, startedAt }) => (startedAt === null ? [] : planned.get(fault)?.round)),
  );
  return faults.flatMap((life) => {
    const { program, round } = planned.get(life.fault) ?? {};
    const isDue = round === undefined || begun.has(round);
    return program !== undefined && isDue && life.effectiveAt === null ? [{ ...life, program }] : [];
  });
}

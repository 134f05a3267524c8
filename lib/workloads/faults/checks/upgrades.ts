import { formatDuration } from "../../../core/duration.ts";
import type { Plan } from "../../../model/plan.ts";
import type { ValidationError } from "../../../model/validation-error.ts";
import { whyNoChange } from "../fit.ts";
import type { PlannedChaos } from "../foresee.ts";
import { kindOf } from "../kinds.ts";
import type { FaultOptions } from "../options.ts";
import { firstPrograms, install, type PlannedFault } from "../schedule.ts";

/**
 * Finds the first upgrade or rollback that wouldn't change any node's program. Only the first is reported, because the
 * later ones depend on it.
 */
export function checkUpgrades({ options, schedule }: PlannedChaos, { topology }: Plan): ValidationError[] {
  const programs = firstPrograms(topology.nodes);
  for (const fault of schedule) {
    const entry = fault.options;
    if (!entry || !kindOf(entry).installs) continue;
    const why =
      fault.targets.length === 0
        ? "no node that runs another program can be stopped"
        : (whyNoChange(fault, programs) ?? whyNoRollback(entry, schedule));
    if (why !== null) {
      const message = `the upgrade at ${formatDuration(fault.at)} can't happen: ${why}`;
      const hint = "Choose other nodes or another program. By default, nodes start with the scenario's first program.";
      return [{ code: "NR-PLAN-PROGRAM", path: `options.faults.${options.faults.indexOf(entry)}`, message, hint }];
    }
    install(fault, programs);
  }
  return [];
}

/**
 * Returns an error text if a fault rolls back a node that it doesn't upgrade; otherwise null. This can happen even with
 * `all()`, which leaves out nodes that join later or already run the new program.
 */
function whyNoRollback(entry: FaultOptions, schedule: readonly PlannedFault[]): string | null {
  const named = "rollback" in entry && Array.isArray(entry.rollback) ? entry.rollback : [];
  const left = named.find(
    (name) => !schedule.some(({ options, targets }) => options === entry && targets.includes(name)),
  );
  return left === undefined ? null : `it is to roll ${left} back, but doesn't upgrade that node`;
}

/** Records in a plan which checks the user asked for. Only the others may stay "not judged" in a run that passes. */

import type { Plan, PlannedComponent } from "../model/plan.ts";
import type { Registry } from "../model/registry.ts";

type Checks = Registry["expectations"];

/** Marks a check that the user has named, unless its kind already shows that, or it never passes without evidence. */
export function asRequested(check: PlannedComponent, kinds: Checks): PlannedComponent {
  const needsMark = !isRequested(check, kinds) && kinds.get(check.kind)?.results?.toJudge !== undefined;
  return needsMark ? { ...check, requested: true } : check;
}

export function isRequested({ kind, custom, requested }: PlannedComponent, kinds: Checks): boolean {
  return custom || requested === true || kinds.get(kind)?.comes === "on-request";
}

/** Marks the checks whose options `--set` has changed. */
export function withSetChecks(after: Plan, before: Plan, kinds: Checks): Plan {
  const isSet = (check: PlannedComponent, i: number) =>
    JSON.stringify(check) !== JSON.stringify(before.expectations[i]);
  const expectations = after.expectations.map((check, i) => (isSet(check, i) ? asRequested(check, kinds) : check));
  return { ...after, expectations };
}

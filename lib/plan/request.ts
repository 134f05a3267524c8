/** Records in a plan which checks and limits the user asked for. Only the others get the benefit of a doubt. */

import type { Plan, PlannedComponent } from "../model/plan.ts";
import type { Registry } from "../model/registry.ts";
import type { Sources } from "./sources.ts";
import type { WrittenComponent } from "./written.ts";

type Checks = Registry["expectations"];

/**
 * Marks the checks that the scenario names or that `--set` changes. A mark is left out where the plan shows the request
 * without it, so that most plans keep their digest.
 */
export function withRequest(
  plan: Plan,
  kinds: Checks,
  sources: Sources,
  named: readonly Pick<WrittenComponent, "name" | "options">[] = [],
): Plan {
  const expectations = plan.expectations.map((check) => {
    const kind = check.custom ? undefined : kinds.get(check.kind);
    const own = named.find(({ name }) => name === check.name);
    const written = Object.keys(check.options).filter(
      (option) =>
        own?.options[option] !== undefined || sources.overrideOf(`expectations.${check.name}.options.${option}`),
    );
    const isNamed = own !== undefined || written.length > 0;
    const needsMark = isNamed && !isRequested(check, kinds) && kind?.results?.toJudge !== undefined;
    const strict = written.find((option) => option === kind?.planning?.lenientDefault);
    return { ...check, ...(needsMark && { requested: true as const }), ...(strict && { written: strict }) };
  });
  return { ...plan, expectations };
}

export function isRequested({ kind, custom, requested }: PlannedComponent, kinds: Checks): boolean {
  return custom || requested === true || kinds.get(kind)?.comes === "on-request";
}

/** Returns true if the user wrote the limit of this check whose default is lenient. */
export function hasWrittenLimit({ expectations }: Plan, kind: string): boolean {
  return expectations.some((check) => check.kind === kind && check.written !== undefined);
}

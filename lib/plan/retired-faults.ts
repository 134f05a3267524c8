import type { Plan } from "../model/plan.ts";
import type { Registry } from "../model/registry.ts";
import { available } from "./nearest.ts";
import type { Problem } from "./problem.ts";
import { shown } from "./shown.ts";

/**
 * Marks the named known bugs as fixed, so that they fail the run if they occur. A bug of another node kind is ignored
 * without an error, because a project lists its fixed bugs once for all scenarios.
 */
export function withRetiredFaults(
  plan: Plan,
  names: readonly string[],
  { nodeKinds }: Registry,
): { readonly plan: Plan; readonly problems: readonly Problem[] } {
  if (names.length === 0) return { plan, problems: [] };
  const own = [plan, nodeKinds.get(plan.nodeKind)].flatMap((one) => one?.knownFaults?.map(({ id }) => id) ?? []);
  const all = [plan, ...nodeKinds.values()].flatMap((one) => one.knownFaults?.map(({ id }) => id) ?? []);
  const problems = [...new Set(names)]
    .filter((name) => !all.includes(name))
    .map((name): Problem => {
      const message = `there is no known bug ${shown(name)} to retire`;
      const hint = `${available(name, all)} To retire a bug that only some scenarios list, delete the knownBug() call in those scenarios.`;
      return { code: "NR-PLAN-KNOWN-FAULT", message, hint, at: `--retire-bug ${name}` };
    });
  const retiredFaults = own.filter((id) => names.includes(id) || plan.retiredFaults?.includes(id));
  return { plan: retiredFaults.length > 0 ? { ...plan, retiredFaults } : plan, problems };
}

import { ALL_BUGS } from "../model/node/known-fault.ts";
import type { Plan } from "../model/plan.ts";
import type { Registry } from "../model/registry.ts";
import type { Settings } from "./inputs.ts";
import { available } from "./nearest.ts";
import type { Problem } from "./problem.ts";
import { shown } from "./shown.ts";

/**
 * Adds the known bugs that the user has retired or tolerates. A bug of another node kind is ignored without an error,
 * because a project lists its bugs once for all scenarios.
 */
export function withListedFaults(
  plan: Plan,
  { retiredFaults = [], toleratedFaults = [] }: Pick<Settings, "retiredFaults" | "toleratedFaults">,
  { nodeKinds }: Registry,
): { readonly plan: Plan; readonly problems: readonly Problem[] } {
  if (retiredFaults.length + toleratedFaults.length === 0) return { plan, problems: [] };
  const idsOf = (...owners: ({ readonly knownFaults?: readonly { id: string }[] | undefined } | undefined)[]) =>
    owners.flatMap((one) => one?.knownFaults?.map(({ id }) => id) ?? []);
  const all = idsOf(plan, ...nodeKinds.values());
  const unknown = (verb: string, names: readonly string[], advice: string) =>
    [...new Set(names)]
      .filter((name) => !all.includes(name))
      .map((name): Problem => {
        const message = `there is no known bug ${shown(name)} to ${verb}`;
        const hint = `${available(name, all)} To ${verb} ${advice}.`;
        return { code: "NR-PLAN-KNOWN-FAULT", message, hint, at: `--${verb}-bug ${name}` };
      });
  const named = toleratedFaults.filter((name) => name !== ALL_BUGS);
  const problems = [
    ...unknown(
      "retire",
      retiredFaults,
      "a bug that only some scenarios list, delete the knownBug() call in those scenarios",
    ),
    ...unknown("tolerate", named, "a bug of your own, call knownBug() in the scenario"),
  ];
  const ofKind = idsOf(nodeKinds.get(plan.nodeKind));
  const retired = [...idsOf(plan), ...ofKind].filter(
    (id) => retiredFaults.includes(id) || plan.retiredFaults?.includes(id),
  );
  const tolerated = (ofKind.length > 0 ? [ALL_BUGS, ...ofKind] : []).filter(
    (id) => toleratedFaults.includes(id) || plan.toleratedFaults?.includes(id),
  );
  const lists = {
    ...(retired.length > 0 && { retiredFaults: retired }),
    ...(tolerated.length > 0 && { toleratedFaults: tolerated }),
  };
  return { plan: { ...plan, ...lists }, problems };
}

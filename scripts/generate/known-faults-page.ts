import { builtIn } from "../../lib/cli/registry.ts";
import type { BuildFault, FieldCondition } from "../../lib/model/node/known-fault.ts";
import { pageWithTables, table } from "./marked-tables.ts";

/** Returns `docs/reference/known-faults.md` with the known bugs of each kind of node. */
export function knownFaultsPage() {
  const rows = [...builtIn().registry.nodeKinds.values()].flatMap(({ name, knownFaults = [] }) =>
    knownFaults.map((fault) => [
      `\`${fault.id}\``,
      fault.title,
      recognition(fault),
      builds(name, fault),
      fault.upstream ?? "",
    ]),
  );
  return pageWithTables("docs/reference/known-faults.md", {
    "known-faults": () => table(["Name", "Bug", "Violation", "Confirmed in", "Upstream"], rows),
  });
}

function recognition({ expectation, kind, where, anyOf }: BuildFault): string {
  const listed = (conditions: BuildFault["where"]) =>
    Object.entries(conditions)
      .map(([field, condition]) => `\`${field}\` ${conditionText(condition)}`)
      .join(", ");
  const cases = anyOf ? `, and one of these: ${anyOf.map(listed).join("; ")}` : "";
  return `\`${kind}\` of [\`${expectation}\`](expectations.md#${expectation}): ${listed(where)}${cases}`;
}

function conditionText(condition: FieldCondition): string {
  const code = (text: unknown) => `\`${String(text).replaceAll("|", "\\|")}\``;
  if (condition === null || typeof condition !== "object") return `is ${code(condition)}`;
  if ("pattern" in condition) return `matches ${code(condition.pattern)}`;
  const { atLeast, atMost } = condition;
  const bounds = [atLeast !== undefined && `at least ${atLeast}`, atMost !== undefined && `at most ${atMost}`];
  return `is ${bounds.filter(Boolean).join(" and ")}`;
}

function builds(nodeKind: string, { confirmedIn, fixedIn, onlyInReleases }: BuildFault): string {
  return `\`${nodeKind}\` ${confirmedIn.join(", ")}${fixedIn === undefined ? "" : `; fixed in ${fixedIn}`}${onlyInReleases ? ", and new in any build from source" : ""}`;
}

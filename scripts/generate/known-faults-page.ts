import { builtIn } from "../../lib/cli/registry.ts";
import type { BuildFault } from "../../lib/model/node/known-fault.ts";
import { pageWithTables, table } from "./marked-tables.ts";

/** Returns `docs/reference/known-faults.md` with the known bugs of each kind of node. */
export function knownFaultsPage() {
  const rows = [...builtIn().registry.nodeKinds.values()].flatMap(({ name, knownFaults = [] }) =>
    knownFaults.map((fault) => [
      `\`${fault.id}\``,
      fault.title,
      violation(fault),
      builds(name, fault),
      fault.upstream ?? "",
    ]),
  );
  return pageWithTables("docs/reference/known-faults.md", {
    "known-faults": () => table(["Name", "Bug", "Violation", "Confirmed in", "Upstream"], rows),
  });
}

function violation({ expectation, kind }: BuildFault): string {
  return `\`${kind}\` of [\`${expectation}\`](expectations.md#${expectation})`;
}

function builds(nodeKind: string, { confirmedIn, fixedIn, onlyInReleases }: BuildFault): string {
  return `\`${nodeKind}\` ${confirmedIn.join(", ")}${fixedIn === undefined ? "" : `; fixed in ${fixedIn}`}${onlyInReleases ? ". In a build from source, this bug counts as new" : ""}`;
}

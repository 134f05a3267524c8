import { PROBED_BUGS } from "../../lib/cli/node-doctor/probe-cache.ts";
import { builtIn } from "../../lib/cli/registry.ts";
import type { BuildFault } from "../../lib/model/node/known-fault.ts";
import { pageWithTables, table } from "./marked-tables.ts";

/** Returns `docs/known-faults.md` with the known bugs of real nodes. */
export function knownFaultsPage() {
  const rows = [...builtIn().registry.nodeKinds.values()]
    .flatMap(({ knownFaults = [] }) => knownFaults)
    .map((fault) => [
      `\`${fault.id}\``,
      fault.title,
      `\`${fault.expectation}\``,
      hasProbe(fault) ? "yes" : "",
      builds(fault),
      fault.upstream ?? "",
    ]);
  return pageWithTables("docs/known-faults.md", {
    "known-faults": () => table(["Name", "Bug", "Check", "Probe", "Confirmed in", "Upstream"], rows),
  });
}

const hasProbe = ({ id }: BuildFault) => PROBED_BUGS.some((name) => name === id);

function builds({ confirmedIn, fixedIn, onlyInReleases }: BuildFault): string {
  const fix = fixedIn === undefined ? "" : `; fixed in ${fixedIn}`;
  return `${confirmedIn.join(", ")}${fix}${onlyInReleases ? ". In a build from source, this bug counts as new" : ""}`;
}

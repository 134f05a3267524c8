/** The checks that a command makes before its first run. */

import { availableParallelism } from "node:os";
import { optionError } from "../../core/refusals.ts";
import { printable } from "../../report/printable.ts";
import type { Parts } from "../../runner/start.ts";
import { Capacity, demandOf } from "../../suites/capacity.ts";
import type { PreparedRun } from "../../suites/prepared-run.ts";
import { isCi } from "../ci.ts";
import type { CliContext } from "../context.ts";
import { notes } from "../notes.ts";
import { variablesOf } from "../planning/file-variables.ts";
import { IS_CHILD } from "../planning/idle-variables.ts";
import type { Batch } from "./batch.ts";
import type { RunSettings } from "./run-flags.ts";

/** @throws RefusedPlan if Prometheus refuses a query or the login */
export async function askPrometheus(
  prepared: readonly PreparedRun[],
  { inCluster }: RunSettings,
  { env }: CliContext,
): Promise<void> {
  const asking = prepared.filter(({ resolved }) => resolved.plan.observability?.metricsQueryUrl);
  // A runner in the cluster checks the queries itself. For a child of `--jobs`, the parent has checked them.
  if (asking.length === 0 || inCluster || env[IS_CHILD] !== undefined) return;
  const { checkQueries } = await import("../../runner/telemetry/check-queries.ts");
  // Check each file's queries with that file's variables, because it may have loaded its own Prometheus login.
  for (const runs of Map.groupBy(asking, ({ variables }) => JSON.stringify(variables?.changes)).values()) {
    if (runs[0]?.variables) variablesOf({ env }).enter(runs[0].variables);
    const plans = runs.map(({ resolved }) => resolved);
    for (const warning of await checkQueries(plans, env)) notes.warn(printable(warning));
  }
}

/** @throws CodedError NR-CLI-OPTION */
export function jobsFor(
  asked: Batch["jobs"],
  prepared: readonly PreparedRun[],
  planned: number,
  { ui, metrics, inCluster, pauses }: RunSettings,
): { readonly jobs: number; readonly capacity?: Capacity } {
  if (asked === "auto") {
    if (ui || metrics || inCluster || pauses || planned <= 1) return { jobs: 1 };
    const capacity = new Capacity();
    const most = prepared.reduce(
      (max, { resolved, proofMs }) => Math.max(max, capacity.most(demandOf(resolved.plan, proofMs))),
      1,
    );
    return { jobs: Math.min(most, planned), capacity };
  }
  const wanted = Math.min(asked, planned);
  if (wanted <= 1) return { jobs: 1 };
  if (ui || metrics || pauses) {
    const flag = ui ? "--ui" : pauses ? "--pause-on-failure" : "--metrics-port";
    throw optionError(`${flag} shows one run at a time`, `Leave out --jobs or ${flag}.`);
  }
  const most = availableParallelism();
  if (wanted > most) notes.warn(`--jobs was reduced to ${most}, the number of CPUs on this machine`);
  return { jobs: Math.min(wanted, most) };
}

/** Refuses to keep or pause a network whose clock stops when its run ends. @throws CodedError NR-CLI-OPTION */
export function checkKeeping(
  prepared: readonly PreparedRun[],
  { keep, pauses }: RunSettings,
  { deployers }: Parts,
): void {
  for (const { resolved } of prepared) {
    const { name, deployer, clock } = resolved.plan;
    if (clock && (keep !== "never" || pauses))
      throw optionError(`the nodes of ${name} can't wait for a person on the fast clock`, "Leave out --clock fast.");
    if (keep === "never" || !deployers.get(deployer)?.simulate) continue;
    throw optionError(
      `the simulated nodes of ${name} can't be kept`,
      "They exist only within the run. Omit --keep, or use --backend local.",
    );
  }
}

/** Refuses a pause that nobody could end. @throws CodedError NR-CLI-OPTION */
export function checkPause({ pauses, inCluster }: RunSettings, { env }: CliContext): void {
  if (!pauses || !(inCluster || isCi(env))) return;
  throw optionError(
    `--pause-on-failure waits for a person, so it can't be used ${inCluster ? "with --in-cluster" : "in CI"}`,
    inCluster
      ? "Leave out one of them."
      : "Leave it out, or unset the variable CI. --keep-on-failure leaves the nodes up.",
  );
}

import { requireNode } from "../host/runtime/runtime.ts";
import type { WrittenPlan } from "../plan/written.ts";
import type { FinishedRun } from "../runner/library/deploy.ts";
import type { DeployedCluster } from "../runner/library/deployed-cluster.ts";
import type { LibraryOptions } from "../runner/library/options.ts";
import type { Parts } from "../runner/start.ts";

/**
 * Boots a plan's network and returns a handle to its nodes, faults, chain and wallets. `deploy` doesn't start the
 * plan's workloads. A separate watchdog process removes the network when your process ends for any reason.
 * @example
 * await using cluster = await deploy(plan, { profile: "fast" });
 * await cluster.waitForHeight(10, { within: "30s" });
 * @throws CodedError NR-LIB-*, NR-PLAN-REFUSED, NR-HOST-NODE before anything starts; later, whatever made the boot fail
 */
export async function deploy<Wallets extends object = object>(
  plan: WrittenPlan<Wallets>,
  options: LibraryOptions = {},
): Promise<DeployedCluster<Wallets>> {
  requireNode();
  const { deployPlan } = await import("../runner/library/deploy.ts");
  const warn = (text: string) => process.emitWarning(text, { code: "NR-LIB-VERDICT" });
  return (await deployPlan(await parts(), plan, options, warn)) as DeployedCluster<Wallets>;
}

/**
 * Starts a plan's network, runs its workloads and checks, and takes the network down. Failures during the run become
 * the verdict.
 * @example
 * const { verdict, why } = await run(plan, { seed: "7" });
 * @throws CodedError NR-LIB-*, NR-PLAN-REFUSED, NR-HOST-NODE before anything starts
 */
export async function run(plan: WrittenPlan, options: LibraryOptions = {}): Promise<FinishedRun> {
  requireNode();
  const { runPlan } = await import("../runner/library/deploy.ts");
  return await runPlan(await parts(), plan, options);
}

/** Loads backends and expectations on first use: most scenario files import this module only to describe a plan. */
async function parts(): Promise<Parts> {
  const { builtIn } = await import("./registry.ts");
  return builtIn();
}

import { once } from "node:events";
import type { Deployer } from "../model/backend/deployer.ts";
import type { NodeKind } from "../model/node/node-kind.ts";
import type { FoundProgram, PreparedNodes } from "../model/node/node-program.ts";
import type { ResolvedPlan } from "../plan/resolve.ts";
import { checkPrepared } from "../plan/topology/check-program.ts";

export interface EarlyProgram {
  /**
   * Resolves with the prepared node program. Rejects if the program can't run, which the run reports in its first
   * stage.
   */
  readonly prepared?: Promise<PreparedNodes> | undefined;
  readonly program?: FoundProgram | undefined;
}

/**
 * Finds the nodes' program before the run begins, so that the run's first line of output can name it. Skips a program
 * that is in an image, or that a task may still install.
 * @throws RefusedPlan if the program rejects the plan
 */
export async function prepareEarly(
  resolved: ResolvedPlan,
  { program }: NodeKind,
  deployer: Deployer,
  interrupt: AbortSignal,
): Promise<EarlyProgram> {
  const { plan } = resolved;
  const source = program.source?.(plan);
  if (!source || deployer.attaches || interrupt.aborted) return {};
  if (source.type === "image" || (plan.setup && source.type !== "embedded")) return {};
  const prepared = program.prepare({ plan, runId: "" });
  const settled = new AbortController();
  const interrupted = once(interrupt, "abort", { signal: settled.signal });
  const nodes = await Promise.race([prepared, interrupted.then(() => null)]).catch(() => null);
  settled.abort();
  if (nodes) checkPrepared(resolved, nodes);
  return { prepared, program: nodes?.found };
}

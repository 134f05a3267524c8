import { once } from "node:events";
import type { Deployer } from "../model/backend/deployer.ts";
import type { NodeKind } from "../model/node/node-kind.ts";
import type { FoundProgram, PreparedNodes } from "../model/node/node-program.ts";
import type { ResolvedPlan } from "../plan/resolve.ts";
import { checkPrepared } from "../plan/topology/check-program.ts";

export interface EarlyProgram {
  /** Rejects if the program can't run. The run reports that in its first stage. */
  readonly prepared?: Promise<PreparedNodes> | undefined;
  readonly program?: FoundProgram | undefined;
}

/**
 * Finds the nodes' program before the run begins, so that its first line can name it. Leaves a program for later if it
 * is in an image, or if a task may still install it.
 * @throws RefusedPlan if the program objects to the plan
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

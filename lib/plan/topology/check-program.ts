import { CodedError } from "../../core/errors.ts";
import type { NodeKind } from "../../model/node/node-kind.ts";
import type { FoundProgram, PreparedNodes } from "../../model/node/node-program.ts";
import type { Plan } from "../../model/plan.ts";
import { kindName } from "../../model/traits.ts";
import { checkBuilds } from "../checks/programs.ts";
import type { Problem } from "../problem.ts";
import type { ResolvedPlan } from "../resolve.ts";
import { shown } from "../shown.ts";
import { checkSnapshotProofs, checkSnapshotVersion } from "../snapshot.ts";
import { RefusedPlan } from "../written.ts";

type Located = Pick<ResolvedPlan, "plan" | "sources">;

/**
 * Attributes the errors and warnings that the nodes' program reports about a plan to the lines that caused them.
 * @returns the warnings
 * @throws RefusedPlan if the program reports an error
 */
export function checkPrepared(
  { plan, sources }: Located,
  { found, programs, validationErrors: own = [], warnings = [] }: PreparedNodes,
): Problem[] {
  const validationErrors = [
    ...own,
    ...checkBuilds(plan, programs),
    ...checkSnapshotVersion(plan, found),
    ...checkSnapshotProofs(plan, found),
  ];
  if (validationErrors.length > 0)
    throw refusal(
      plan,
      validationErrors.map((one) => sources.locate(one)),
    );
  return warnings.map((one) => sources.locate(one));
}

/**
 * Lets the node program that the user named validate a plan. Does nothing if there is none, or if a task may still
 * install it, so that a plan can be read on a machine without nodes.
 * @throws RefusedPlan if the program can't run, or rejects the plan
 */
export async function withNamedProgram(
  resolved: ResolvedPlan,
  { program }: NodeKind,
): Promise<ResolvedPlan & { readonly found?: FoundProgram | undefined }> {
  const { plan, sources } = resolved;
  if (plan.setup || program.source?.(plan).type !== "file") return resolved;
  const prepared = await program.prepare({ plan, runId: "plan" }).catch((thrown: unknown) => {
    if (!(thrown instanceof CodedError) || thrown instanceof RefusedPlan) throw thrown;
    if (thrown.code === "NR-CORE-INTERRUPTED") throw thrown;
    const { code, message, hint = "Name another program." } = thrown;
    throw refusal(plan, [sources.locate({ code, path: "nodeKind", message, hint })]);
  });
  const warnings = [...resolved.warnings, ...checkPrepared(resolved, prepared)];
  return { ...resolved, warnings, found: prepared.found };
}

function refusal({ name }: Plan, problems: readonly Problem[]): RefusedPlan {
  return new RefusedPlan(`the plan ${shown(name)}`, problems);
}

/** Names the nodes of a run, such as `logos nodes, /usr/bin/logos-blockchain-node 0.3.6`. */
export function nodesText(kind: string, found: FoundProgram | undefined): string {
  if (!found) return `${kindName(kind)} nodes`;
  const untried = found.isUntried ? " (an untried version)" : "";
  return `${kindText(kind, found)}, ${found.program} ${found.version}${untried}`;
}

/** Names the kind of a run's nodes, such as `logos nodes with dev proofs`. */
export function kindText(kind: string, found: FoundProgram | undefined): string {
  return `${kindName(kind)} nodes${found?.proofs ? " with dev proofs" : ""}`;
}

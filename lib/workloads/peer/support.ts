import type { NodeKind } from "../../model/node/node-kind.ts";
import type { Plan } from "../../model/plan.ts";
import { kindName, runsIn } from "../../model/traits.ts";
import type { ValidationError } from "../../model/validation-error.ts";

/** Returns why a plan can't have a test peer, or null if it can. */
export function whyNoPeer(plan: Plan, { chain }: Pick<NodeKind, "chain">): Omit<ValidationError, "path"> | null {
  const rules = chain?.peer?.(plan);
  if (!rules) {
    const message = `the test peer doesn't speak the protocol of ${kindName(plan.nodeKind)} nodes`;
    return { code: "NR-PLAN-NODE-KIND", message, hint: "Use embedded or logos nodes." };
  }
  if (!runsIn(plan.deployer, "processes") && !runsIn(plan.deployer, "virtual time")) {
    const message = `the backend ${plan.deployer} has no test peer`;
    return { code: "NR-PLAN-CAPABILITY", message, hint: "Use --backend local, or sim for embedded nodes." };
  }
  const lack = rules.lacks();
  if (lack === null) return null;
  const hint = "Install nomos-run with its optional dependencies, or use its executable. On Linux, both need glibc.";
  return { code: "NR-PLAN-CAPABILITY", message: `the test peer can't reach these nodes, because ${lack}`, hint };
}

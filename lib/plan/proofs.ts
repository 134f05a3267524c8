/** The proofs that a plan asks for. */

import type { Plan } from "../model/plan.ts";
import { nodeKindHas, runsIn } from "../model/traits.ts";
import type { Inputs } from "./inputs.ts";

/** Returns true if the run starts nodes that can have either kind of proofs. */
export function choosesProofs({ nodeKind, customNodeKind, deployer }: Plan): boolean {
  return !customNodeKind && nodeKindHas(nodeKind, "hasDevProofs") && !runsIn(deployer, "a foreign network");
}

export function withProofs(given: Plan, proofs: Plan["proofs"]): Plan {
  const { proofs: _, ...plan } = given;
  return proofs && choosesProofs(plan) ? { ...plan, proofs } : plan;
}

/** Sets the proofs of a plan. The variable and the choice of a search come last, because they are only wishes. */
export function withAskedProofs(plan: Plan, { document, settings, environment, sources }: Inputs): Plan {
  if (settings.proofs) sources.override("proofs", "--proofs");
  const asked = settings.proofs ?? document.proofs;
  if (asked || plan.snapshot) return withProofs(plan, asked ?? plan.snapshot?.proofs);
  const variable = environment.from.devProofs;
  if (variable) sources.override("proofs", variable);
  return withProofs(plan, (settings.wantsDevProofs ?? variable) ? "dev if possible" : undefined);
}

export function wantsDevProofs({ proofs }: Plan): boolean {
  return proofs !== undefined && proofs !== "real";
}

/** Decides whether a plan uses real proofs or cheap development proofs. */

import type { FoundProgram } from "../model/node/node-program.ts";
import type { Plan } from "../model/plan.ts";
import { nodeKindHas, runsIn } from "../model/traits.ts";
import type { Inputs } from "./inputs.ts";

/** Returns true if the run starts nodes that support both real proofs and cheap development proofs. */
export function choosesProofs({ nodeKind, customNodeKind, deployer }: Plan): boolean {
  return !customNodeKind && nodeKindHas(nodeKind, "hasDevProofs") && !runsIn(deployer, "a foreign network");
}

export function withProofs(given: Plan, proofs: Plan["proofs"]): Plan {
  const { proofs: _, ...plan } = given;
  return proofs && choosesProofs(plan) ? { ...plan, proofs } : plan;
}

/**
 * Chooses between real and development proofs. The environment variable and a search's choice have the lowest
 * precedence.
 */
export function withAskedProofs(plan: Plan, { document, settings, environment, sources }: Inputs): Plan {
  // The scenario overrides the flag, because the flag may come from the project file or be meant for a whole suite.
  const asked = document.proofs ?? settings.proofs;
  if (asked && !document.proofs) sources.override("proofs", "--proofs");
  if (asked || plan.snapshot) return withProofs(plan, asked ?? plan.snapshot?.proofs);
  const variable = environment.values.devProofs ? environment.from.devProofs : undefined;
  if (variable) sources.override("proofs", variable);
  return withProofs(plan, (settings.wantsDevProofs ?? variable) ? "dev if possible" : undefined);
}

/**
 * Returns a recorded plan with the kind of proofs that its run actually used. That differs from the planned kind if the
 * node's executable couldn't be patched for development proofs, or if the user supplied a patched one.
 */
export function withProofsOfRun(plan: Plan, found: FoundProgram | undefined): Plan {
  const hadDev = found?.proofs === "dev";
  return !found || hadDev === wantsDevProofs(plan) ? plan : withProofs(plan, hadDev ? "dev" : "real");
}

export function wantsDevProofs({ proofs }: Plan): boolean {
  return proofs !== undefined && proofs !== "real";
}

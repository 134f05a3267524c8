import { hiddenVariables } from "../../core/secrets.ts";
import type { Plan } from "../../model/plan.ts";
import type { PlanLock } from "../../plan/lock.ts";
import type { CliContext } from "../context.ts";
import { notesTo } from "../notes.ts";
import { keepSecrets, ownSecrets } from "../own-secrets.ts";

/**
 * Returns a recorded plan with its secrets, and says which variables they come from.
 * @throws CodedError NR-PLAN-ENVIRONMENT if one of them is not set
 */
export function revealedPlan({ plan }: Pick<PlanLock, "plan">, { env, errors }: CliContext): Plan {
  const revealed = ownSecrets(env).reveal(plan, "the run's plan");
  keepSecrets((known) => known.withNamedBy(plan));
  if (revealed !== plan) notesTo(errors).info(`the run's plan takes secrets from ${hiddenVariables(plan).join(", ")}`);
  return revealed;
}

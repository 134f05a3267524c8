import type { Plan } from "../../model/plan.ts";
import type { ValidationError } from "../../model/validation-error.ts";

/** Named wallets that belong to one workload, so that no other traffic spends their notes. */
type OwnWallets = NonNullable<Plan["wallets"]["named"]>;

/** Returns a plan's wallets plus those that a workload needs. */
export function withOwnWallets(wallets: Plan["wallets"], own: OwnWallets): Plan["wallets"] {
  const { named = [] } = wallets;
  return { ...wallets, named: [...named, ...own.filter((wallet) => !named.some(({ name }) => name === wallet.name))] };
}

/**
 * Returns a validation error if a workload's wallets are missing, which only a change of the finished plan can cause.
 */
export function missingWallets(
  { wallets: { named = [] } }: Plan,
  own: OwnWallets,
  workload: string,
): ValidationError[] {
  const lacking = own.find((wallet) => !named.some(({ name, notes }) => name === wallet.name && notes.length > 0));
  if (!lacking) return [];
  const message = `the workload ${workload} needs a note in its wallet ${lacking.name}`;
  return [{ code: "NR-PLAN-FUNDS", path: "", message, hint: "Leave that wallet to the workload, which adds it." }];
}

/** Returns the error for using a workload that may harm nodes in a run that attaches to an existing network. */
export function onlyOwnNodes(workload: string): ValidationError[] {
  const message = `the workload ${workload} can crash or overload a node, so it only goes to nodes that the run starts`;
  const hint = "Let the scenario start its own nodes, with nomos-run run, or remove the workload.";
  return [{ code: "NR-ATTACH-WRITES", path: "", message, hint }];
}

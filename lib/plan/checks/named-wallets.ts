import { sum } from "../../core/statistics/sum.ts";
import { namedValues } from "../../model/plan-wallets.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import { MAX_NAMED_NOTES } from "../bounds.ts";
import { metric } from "../shown.ts";
import type { CheckContext } from "./context.ts";

/** Checks that the nodes can have named wallets, and that their notes fit into any genesis. */
export function checkNamedWallets({ plan: { wallets, nodeKind: kind }, nodeKind }: CheckContext): ValidationError[] {
  const [first] = wallets.named ?? [];
  if (!first) return [];
  if (!nodeKind.chain?.namedWallets) {
    const message = `the plan names the wallet ${first.name}, but steps can't use wallets on ${kind} nodes`;
    const hint = "Use embedded or logos nodes, or remove the calls to wallet(...).";
    return [{ code: "NR-PLAN-NODE-KIND", path: `wallets.named.${first.name}`, message, hint }];
  }
  const values = namedValues(wallets);
  const validationError = (message: string, hint: string): ValidationError[] => [
    { code: "NR-PLAN-FUNDS", path: "wallets.named", message, hint },
  ];
  if (values.length > MAX_NAMED_NOTES) {
    const message = `the named wallets have ${metric(values.length)} notes, but the limit is ${metric(MAX_NAMED_NOTES)}`;
    return validationError(message, "Give them fewer notes, and split those in a step.");
  }
  if (Number.isSafeInteger(sum(values))) return [];
  return validationError(
    "the named wallets hold 2^53 units or more, so their sums wouldn't be exact",
    "Use smaller notes.",
  );
}

import type { ChainLimits } from "../../model/operations.ts";
import type { RunContext } from "../../model/run-context.ts";
import { deckOf } from "../draws.ts";
import { drawSizes, type Operation } from "./action.ts";
import type { Flaw } from "./flaws.ts";
import type { OperationKind } from "./kinds.ts";

/** There are many flaws, so `wrong` has this many turns for each turn of another kind. */
const WRONG_TURNS = 4;

/**
 * Returns a function that draws the operations of a rate, one after the other. They follow from the seed alone. The run
 * only adds when each begins, with which free wallet, and at which node that answers.
 */
export function drawOperations(
  { random }: Pick<RunContext, "random">,
  { kinds, flaws }: { readonly kinds: readonly OperationKind[]; readonly flaws: readonly Flaw[] },
  limits: ChainLimits,
): () => Operation {
  const turns = kinds.flatMap((kind) => Array<OperationKind>(kind === "wrong" ? WRONG_TURNS : 1).fill(kind));
  const nextKind = deckOf(turns, random("kinds"));
  const nextFlaw = deckOf(flaws, random("flaws"));
  const sizes = random("sizes");
  let seed = 0;
  return () => {
    const kind = nextKind();
    return { kind, ...(kind === "wrong" && { flaw: nextFlaw() }), ...drawSizes(kind, limits, sizes), seed: ++seed };
  };
}

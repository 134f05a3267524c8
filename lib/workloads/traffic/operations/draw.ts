import type { ChainLimits } from "../../../model/operations.ts";
import type { RunContext } from "../../../model/run-context.ts";
import { byWeight, deckOf, unevenly, type Weights } from "../draws.ts";
import { drawSizes, type Operation } from "./action.ts";
import type { Age } from "./action-run.ts";
import { FLAW_KINDS, type Flaw } from "./flaws.ts";
import { KINDS, type OperationKind } from "./kinds.ts";

/**
 * The operation `wrong`, which sends invalid transactions, is drawn this many times as often as any other kind, because
 * there are many ways to be invalid.
 */
const WRONG_TURNS = 4;

/**
 * The base weights for drawing an operation's `age`, the state that its inputs must reach before it uses them. `final`
 * and `restarted` are rare, because they keep a wallet busy for a long time.
 */
const USUAL_AGES: Weights<Age> = { pending: 2, included: 2, final: 1, restarted: 2 };

/**
 * Returns a generator of random operations, which depend only on the seed. The run adds each one's start time, a free
 * wallet and a responsive node.
 */
export function drawOperations(
  { random }: Pick<RunContext, "random">,
  { kinds, flaws }: { readonly kinds: readonly OperationKind[]; readonly flaws: readonly Flaw[] },
  limits: ChainLimits,
  isUneven = false,
): () => Operation {
  const chance = random("weights");
  const weighted = isUneven ? unevenly(kinds, chance) : kinds;
  const turns = weighted.flatMap((kind) => Array<OperationKind>(kind === "wrong" ? WRONG_TURNS : 1).fill(kind));
  const ages = unevenly(byWeight(USUAL_AGES), chance);
  const nextKind = deckOf(turns, random("kinds"));
  // All flaws get equal weights, because a run is too short to try any of them often.
  const nextFlaw = deckOf(flaws, random("flaws"));
  const sizes = random("sizes");
  const oneIn = (count: number) => isUneven && chance.int(1, count) === 1;
  let seed = 0;
  return () => {
    const kind = nextKind();
    const flaw = kind === "wrong" && nextFlaw();
    // Send the invalid transaction after its valid copy only if nodes must refuse it at once. The valid copy spends the
    // same note, so the invalid one's absence from the chain would prove nothing.
    const isAfter = flaw && oneIn(4) && FLAW_KINDS[flaw].mustRefuse;
    return {
      kind,
      ...(flaw && { flaw, ...(isAfter && { order: "after" as const }) }),
      ...drawSizes(kind, limits, sizes, oneIn(3)),
      ...(isUneven && !KINDS[kind].isBurst && { age: chance.pick(ages) }),
      seed: ++seed,
    };
  };
}

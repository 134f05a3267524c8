import { errorText } from "../../../core/errors.ts";
import type { Assumption, Bench } from "./bench.ts";
import { OF_CHAIN } from "./chain.ts";
import { OF_PROCESS } from "./process.ts";
import { OF_TRANSACTIONS } from "./transactions.ts";

/** Each stands after those that it needs. The stand-in of the tests must meet them all too. */
const ASSUMPTIONS = [...OF_CHAIN, ...OF_TRANSACTIONS, ...OF_PROCESS];

export type Tried = Pick<Assumption, "name" | "usedBy"> &
  (
    | { readonly outcome: "holds" }
    | { readonly outcome: "differs"; readonly how: string }
    /** `because` names the assumption that differs. */
    | { readonly outcome: "untried"; readonly because: string }
  );

/** Tries all assumptions, side by side where they allow that. Rejects only if the signal aborts. */
export async function tryAll(bench: Bench, onTried: (tried: Tried, total: number) => void): Promise<Tried[]> {
  const results = new Map<string, Promise<Tried>>();
  const tryOne = async (assumption: Assumption): Promise<Tried> => {
    const { name, usedBy, needs, disturbs } = assumption;
    if (disturbs) await Promise.all([...results.values()]);
    for (const need of needs) {
      const before = await results.get(need.name);
      if (before?.outcome === "differs") return { name, usedBy, outcome: "untried", because: before.name };
      if (before?.outcome === "untried") return { ...before, name, usedBy };
    }
    try {
      await assumption.try(bench);
      return { name, usedBy, outcome: "holds" };
    } catch (thrown) {
      bench.signal.throwIfAborted();
      return { name, usedBy, outcome: "differs", how: errorText(thrown) };
    }
  };
  for (const assumption of ASSUMPTIONS) {
    const result = tryOne(assumption).then((tried) => {
      onTried(tried, ASSUMPTIONS.length);
      return tried;
    });
    results.set(assumption.name, result);
  }
  return await Promise.all(results.values());
}

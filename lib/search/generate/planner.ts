import type { NodeKind } from "../../model/node/node-kind.ts";
import type { ResolvedPlan } from "../../plan/resolve.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import { RefusedPlan } from "../../plan/written.ts";

/** Resolves the documents of a search, all with the same backend, nodes and custom code. */
export interface Planner {
  /** @throws RefusedPlan */
  resolve(document: WrittenDocument, options?: { readonly lengthens: boolean }): ResolvedPlan;
  kindOf(resolved: ResolvedPlan): NodeKind;
}

/**
 * Applies the ordinary checks to a changed scenario. A new warning refuses it too, because warnings name plans that
 * healthy nodes can fail.
 * @param before the plan of the unchanged scenario
 */
export function checked(resolve: () => ResolvedPlan, before: ResolvedPlan): ResolvedPlan | RefusedPlan {
  try {
    const resolved = resolve();
    const fresh = resolved.warnings.filter(({ code }) => !before.warnings.some((known) => known.code === code));
    return fresh.length === 0 ? resolved : new RefusedPlan("the changed plan", fresh);
  } catch (thrown) {
    if (thrown instanceof RefusedPlan) return thrown;
    throw thrown;
  }
}

/**
 * Resolves a scenario, or returns null if it is refused. Even a schedule that ran can be refused once its targets are
 * fixed.
 */
export function resolvedIfValid(document: WrittenDocument, planner: Planner): ResolvedPlan | null {
  try {
    return planner.resolve(document);
  } catch (thrown) {
    if (thrown instanceof RefusedPlan) return null;
    throw thrown;
  }
}

/** Finds and removes the parts of a scenario that give a healthy node a reason to log errors. */
import * as v from "valibot";
import { hasSteps } from "../../model/steps.ts";
import type { WrittenComponent, WrittenDocument } from "../../plan/written.ts";
import { actionsOf, type Listed, withActions } from "../generate/actions.ts";
import { faultsOf, withFaults } from "../generate/document.ts";

export type Provocation = "faults" | "wrong input" | "own code" | null;

/** Returns true for an action with invalid input. That includes the kind `rivals`, which spends one note twice. */
const isWrong = ({ action: { route, kind } }: Listed) => route !== undefined || kind === "wrong" || kind === "rivals";

export function provocationIn(document: WrittenDocument): Provocation {
  // A rerun can't remove the effects of the user's own steps or workloads.
  if (hasSteps(document) || document.workloads.some(({ custom }) => custom)) return "own code";
  if (faultsOf(document).length > 0) return "faults";
  return hasWrongInput(document) ? "wrong input" : null;
}

export function hasWrongInput(document: WrittenDocument): boolean {
  return actionsOf(document).some(isWrong) || document.workloads.some(sendsInvalid);
}

function sendsInvalid({ custom, options: { invalid } }: WrittenComponent): boolean {
  return !custom && v.is(v.object({ percent: v.pipe(v.number(), v.gtValue(0)) }), invalid);
}

export function unprovoked(document: WrittenDocument): WrittenDocument {
  const valid = actionsOf(document).filter((one) => !isWrong(one));
  const workloads = document.workloads.map((one) => {
    const { invalid: _invalid, ...options } = one.options;
    return sendsInvalid(one) ? { ...one, options } : one;
  });
  return withActions(withFaults({ ...document, workloads }, []), valid);
}

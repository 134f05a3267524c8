import { STEPS } from "../../model/steps.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import { idleGenerator } from "../../plan/arguments.ts";
import { available } from "../../plan/nearest.ts";
import { asText, shown } from "../../plan/shown.ts";
import { FAULT_KINDS, type FaultMethod, type FaultName, faultMethod } from "../../workloads/faults/kinds.ts";
import type { Draft } from "./draft.ts";
import type { Site } from "./part.ts";

/**
 * Sets a scenario's steps. They are stored as a custom workload, because their code exists only in the scenario file.
 */
export function setSteps(draft: Draft, steps: unknown, at: Site): void {
  const part = draft.part(`workloads.${STEPS}`, at);
  if (typeof steps !== "function") {
    return part.refuse(
      `steps needs a function, not ${shown(steps)}`,
      "Write .steps(async ({ nodes, expect }) => { ... }).",
    );
  }
  const generator = idleGenerator("the function of steps", steps);
  if (generator) return part.refuse(generator.message, generator.hint);
  if (draft.steps) {
    return part.refuse("the scenario already has steps", "Put all steps into one function.", "NR-PLAN-DUPLICATE");
  }
  part.wrote();
  draft.steps = steps as NonNullable<Draft["steps"]>;
  draft.document.workloads.push({ kind: STEPS, name: STEPS, options: {}, custom: true });
}

/** Records the faults that steps may inject. */
export function allowFaults(draft: Draft, methods: readonly FaultMethod[], at: Site): void {
  const part = draft.part("allowed", at);
  const kinds = new Map((Object.keys(FAULT_KINDS) as FaultName[]).map((kind) => [faultMethod(kind), kind]));
  for (const method of methods) {
    const kind = kinds.get(method);
    if (!kind)
      return part.refuse(
        `allowFaults: there is no fault ${shown(method)}`,
        available(asText(method), [...kinds.keys()]),
      );
    draft.document.allowed = [...new Set([...(draft.document.allowed ?? []), ...FAULT_KINDS[kind].needs])];
  }
  part.wrote();
}

/** Rejects a scenario with steps that disables the check `steps`, because its run would pass even if a step failed. */
export function checkStepsJudged({ document, steps }: Draft): ValidationError[] {
  if (!steps) return [];
  const code = "NR-PLAN-EXPECTATION";
  if (document.without.includes(STEPS)) {
    const message = "the expectation steps can't be switched off, because it reports the steps that fail";
    return [{ code, path: `without.${STEPS}`, message, hint: "Remove the call to without." }];
  }
  if (!document.expectations.some(({ name, custom }) => custom && name === STEPS)) return [];
  const message = "a scenario with steps can't have a custom expectation named steps";
  return [{ code, path: `expectations.${STEPS}`, message, hint: "Give it another name, such as my-steps." }];
}

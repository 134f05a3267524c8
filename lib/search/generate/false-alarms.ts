import * as v from "valibot";
import { BUILT_IN_EXPECTATIONS } from "../../expectations/built-in.ts";
import type { Plan } from "../../model/plan.ts";
import { isExpectationThat } from "../../model/traits.ts";
import type { ResolvedPlan } from "../../plan/resolve.ts";
import type { WrittenComponent, WrittenDocument } from "../../plan/written.ts";

/** The highest probability that a whole search reports healthy nodes by chance. */
export const SEARCH_FALSE_ALARM = 0.01;
/** The false-alarm probability of one statistical test in a trial. It is low enough for a few 100,000 trials. */
export const TRIAL_FALSE_ALARM = 1e-9;
/** The false-alarm probability of one statistical test in an ordinary run. */
const USUAL = 1e-6;

function isStatistical({ kind, custom }: Pick<WrittenComponent, "kind" | "custom">): boolean {
  return !custom && BUILT_IN_EXPECTATIONS.get(kind)?.options.entries["falseAlarm"] !== undefined;
}

/**
 * Lowers the false-alarm probability of a scenario's statistical checks, because a search runs them very many times.
 */
export function withRareFalseAlarms(document: WrittenDocument, plan: Plan): WrittenDocument {
  const strict = plan.expectations.filter(isStatistical).map(({ kind, name, options }) => {
    const written = document.expectations.find((one) => one.name === name)?.options;
    const falseAlarm = Math.min(TRIAL_FALSE_ALARM, Number(options["falseAlarm"] ?? USUAL));
    return { kind, name, options: { ...written, falseAlarm }, custom: false };
  });
  return { ...document, expectations: [...strict, ...document.expectations.filter((one) => !isStatistical(one))] };
}

/** Returns an upper bound on the probability that healthy nodes fail a plan's statistical tests, or disagree by chance. */
export function falseAlarmOf({ plan, forecast }: ResolvedPlan, faults: number): number {
  const each = plan.expectations.map(({ kind, custom, options }) => {
    const check = custom ? undefined : BUILT_IN_EXPECTATIONS.get(kind);
    return check?.planning?.falseAlarm?.(v.parse(check.options, options), plan) ?? 0;
  });
  const conflict = plan.expectations.some(isExpectationThat("forbidsForks")) ? forecast.naturalConflict : 0;
  return each.reduce((sum, one) => sum + one, conflict + faults * TRIAL_FALSE_ALARM);
}

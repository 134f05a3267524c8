import * as v from "valibot";
import { JudgementSchema } from "../model/events/judgement-schema.ts";
import type { Judgement } from "../model/verdict.ts";
import { shown } from "../plan/shown.ts";

const EXAMPLE = '{ outcome: "passed", summary: "all reads were answered" }';
const METRIC = "a number, a text, true, false or null";

/** Describes the valid values of each field. For a list or a record, the second text describes its entries. */
const FORMS: Readonly<Record<string, readonly [whole: string, entry?: string]>> = {
  outcome: ['"passed", "failed" or "inconclusive"'],
  summary: ["a text"],
  figures: ["an object", METRIC],
  limits: ["an object", METRIC],
  findings: ["a list of texts", "a text"],
};

/**
 * Completes what an expectation's `judge` has returned, or says what is wrong with it. The result is a copy, so custom
 * code may reuse the same object for several judgements.
 */
export function readJudgement(returned: unknown): Judgement | { readonly mistake: string } {
  if (returned instanceof Promise) {
    // Ignore the promise's result. Nobody awaits it, and an unhandled rejection would end the run.
    returned.catch(() => undefined);
    return { mistake: "judge returned a promise, but it can't be async. Ask the nodes in observe or collect" };
  }
  if (typeof returned !== "object" || returned === null || Array.isArray(returned))
    return { mistake: `judge returned ${shown(returned)}, but must return an object such as ${EXAMPLE}` };
  const { outcome, summary, figures, limits, findings } = returned as Partial<Judgement>;
  const whole = {
    ...returned,
    outcome,
    summary,
    figures: figures ?? {},
    limits: limits ?? {},
    findings: findings ?? [],
  };
  const { success, output, issues } = v.safeParse(JudgementSchema, whole);
  if (success && output.outcome === "passed" && output.violations?.length)
    return { mistake: 'it lists violations, but its outcome is "passed". Let it fail, or list them as warnings' };
  if (success) return output;
  const [issue] = issues;
  const [field = "", ...within] = issue.path?.map(({ key }) => String(key)) ?? [];
  const form = FORMS[field]?.[within.length];
  const found = issue.input === undefined ? "is missing" : `is ${shown(issue.input)}`;
  const rule = form ? `must be ${form}` : "must have the form that `nomos-run docs extending` gives";
  return { mistake: `its ${[field, ...within].join(".")} ${found}, but ${rule}` };
}

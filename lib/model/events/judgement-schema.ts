import * as v from "valibot";
import type { Detail, KnownOccurrence, Violation } from "../verdict.ts";

const id = v.string();
const ms = v.number();
const int = v.pipe(v.number(), v.integer());
export const figures = v.record(v.string(), v.union([v.string(), v.number(), v.boolean(), v.null()]));
const finding = v.object({
  kind: v.string(),
  text: v.string(),
  title: v.optional(v.string()),
  node: v.optional(v.string()),
  atMs: v.optional(ms),
  lateSinceMs: v.optional(ms),
  lateByMs: v.optional(ms),
  count: v.optional(int),
  fields: figures,
});
const knownOccurrence = v.object({
  id,
  title: v.string(),
  upstream: v.optional(v.string()),
  count: int,
  unconfirmed: v.optional(v.literal(true)),
});
const findings: v.GenericSchema<readonly Violation[]> = v.array(finding);
const occurrences: v.GenericSchema<readonly KnownOccurrence[]> = v.array(knownOccurrence);
const details: v.GenericSchema<readonly Detail[]> = v.array(
  v.union([
    v.object({ kind: v.picklist(["machine", "cause"]), text: v.string() }),
    v.object({ kind: v.picklist(["result", "samples"]), text: v.string(), figure: v.string(), said: v.string() }),
  ]),
);
const causes: v.GenericSchema<readonly string[]> = v.array(v.string());
const judgement = {
  outcome: v.picklist(["passed", "failed", "inconclusive"]),
  summary: v.string(),
  doubt: v.optional(v.string()),
  figures,
  limits: figures,
  findings: v.array(v.string()),
  details: v.optional(details),
  causes: v.optional(causes),
  notJudged: v.optional(v.literal(true)),
  cases: v.optional(v.record(v.string(), int)),
  violations: v.optional(findings),
  warnings: v.optional(findings),
  known: v.optional(occurrences),
};

/** Schema of the value that an expectation's `judge` returns. */
export const JudgementSchema = v.object(judgement);

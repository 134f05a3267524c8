import * as v from "valibot";
import { formatDuration } from "../core/duration.ts";
import { errorText } from "../core/errors.ts";
import { atTime, duration } from "../evidence/text.ts";
import type { EventData, EventOf } from "../model/events.ts";
import type { Prometheus } from "../model/prometheus.ts";
import type { Outcome } from "../model/verdict.ts";
import type { Objection } from "../model/workload.ts";
import { notNegative } from "../plan/bounds.ts";
import type { BuiltInExpectation } from "./built-in.ts";
import { inWindow, listed, worstOutcome } from "./findings.ts";
import { comparisonMargins } from "./margins.ts";
import { COMPARISONS, keepsTo, worstValue } from "./threshold.ts";

const rule = v.strictObject({
  query: v.pipe(v.string(), v.minLength(1)),
  op: v.picklist(COMPARISONS),
  limit: v.pipe(v.number(), v.finite()),
  forMs: notNegative,
});
type Rule = v.InferOutput<typeof rule>;

/** Limits on the results of PromQL queries. */
const schema = v.strictObject({ rules: v.optional(v.array(rule), []) });

const INTERVAL_MS = 1_000;
/** Maximum number of series in a query result. Each one is recorded every second. */
const MAX_SERIES = 1_000;

/** Expects that no series of a query violates its limit for too long, like a Prometheus alerting rule. */
export const promql: BuiltInExpectation<typeof schema> = {
  kind: "promql",
  options: schema,
  comes: "on-request",
  isReplaceable: true,
  needsChain: false,
  dependsOnPace: true,
  isMachineTime: () => true,
  figures: ({ rules }) => rules.map(({ query }) => query),
  margins: comparisonMargins,
  describe: ({ rules }) => rules.map(ruleText),

  object({ rules }, { deployer, observability }) {
    const refuse = (message: string, hint: string): Objection[] => [
      { code: "NR-PLAN-EXPECTATION", path: "", message, hint },
    ];
    if (rules.length === 0)
      return refuse("promql has no query", 'Call expectPromql("up", "==", 1), or remove the expectation.');
    if (deployer === "sim")
      return refuse(
        "Prometheus can't follow the virtual time of a simulation",
        "Use expectThreshold, or another backend.",
      );
    if (observability?.metricsQueryUrl) return [];
    return refuse("promql needs the URL of a Prometheus", "Set NOMOS_METRICS_QUERY_URL, or call withMetricsQueryUrl.");
  },

  async observe({ clock, events, signal, telemetry: { prometheus } }, { rules }) {
    const queries = [...new Set(rules.map(({ query }) => query))];
    while (prometheus) {
      const answers = await Promise.all(queries.map((query) => answerTo(query, prometheus)));
      signal.throwIfAborted();
      for (const answer of answers) events.emit("promql.answered", answer);
      await clock.sleep(INTERVAL_MS, signal);
    }
  },

  judge: inWindow(({ events }, { closedSeq }, { rules }) => {
    const answers = events.filter((event) => event.type === "promql.answered").filter(({ seq }) => seq <= closedSeq);
    const checked = rules.map((one) => ({ ...one, ...check(one, answers) }));
    const outcome = worstOutcome(checked);
    const decisive = checked.filter((one) => one.outcome === outcome);
    return {
      outcome,
      summary: decisive.map((one) => `${ruleText(one)}: ${one.texts[0]}`).join("; "),
      figures: Object.fromEntries(checked.map(({ query, worst }) => [query, worst])),
      limits: Object.fromEntries(rules.map(({ query, op, limit }) => [`${query} ${op}`, limit])),
      findings: outcome === "passed" ? [] : listed(decisive.flatMap(({ texts }) => texts)),
    };
  }),
};

async function answerTo(query: string, prometheus: Prometheus): Promise<EventData<"promql.answered">> {
  try {
    const samples = (await prometheus.query(query)).filter(({ value }) => !Number.isNaN(value));
    if (samples.length > MAX_SERIES)
      return { query, values: {}, error: `it returned ${samples.length} series; the limit is ${MAX_SERIES}` };
    const values = samples.map(({ labels: { __name__: name = "", ...labels }, value }) => [
      `${name}{${Object.entries(labels)
        .map(([label, text]) => `${label}=${JSON.stringify(text)}`)
        .join()}}`,
      // JSON has no infinity.
      Math.max(-Number.MAX_VALUE, Math.min(Number.MAX_VALUE, value)),
    ]);
    return { query, values: Object.fromEntries(values), error: null };
  } catch (thrown) {
    return { query, values: {}, error: errorText(thrown) };
  }
}

function check(
  { query, op, limit, forMs }: Rule,
  allAnswers: readonly EventOf<"promql.answered">[],
): { readonly outcome: Outcome; readonly worst: number | null; readonly texts: readonly string[] } {
  const answers = allAnswers.filter((answer) => answer.query === query);
  const broken = new Map<string, string>();
  let beyondSince = new Map<string, number>();
  for (const { t, values } of answers.filter(({ error }) => error === null)) {
    const beyond = Object.entries(values).filter(([, value]) => !keepsTo(value, op, limit));
    beyondSince = new Map(beyond.map(([series]) => [series, beyondSince.get(series) ?? t]));
    for (const [series, since] of beyondSince) {
      const after = t > since ? `, after ${duration(t - since)} beyond the limit` : "";
      if (t - since >= forMs && !broken.has(series))
        broken.set(series, `${series} was ${values[series]} ${atTime(t)}${after}`);
    }
  }
  const useful = answers.filter(({ values }) => Object.keys(values).length > 0);
  const all = useful.flatMap(({ values }) => Object.values(values));
  const worst = worstValue(all, op);
  const inconclusive = (why: string) => ({ outcome: "inconclusive" as const, worst, texts: [why] });
  if (broken.size > 0) return { outcome: "failed", worst, texts: [...broken.values()] };
  if (2 * useful.length <= answers.length) {
    const why = answers.findLast(({ error }) => error !== null)?.error ?? "no series matched";
    return inconclusive(`only ${useful.length} of ${answers.length} queries returned a value: ${why}`);
  }
  const seenMs = (useful.at(-1)?.t ?? 0) - (useful[0]?.t ?? 0);
  if (seenMs < forMs) return inconclusive(`it was observed for only ${duration(seenMs)}`);
  return { outcome: "passed", worst, texts: [`it was ${worst} at worst`] };
}

function ruleText({ query, op, limit, forMs }: Rule): string {
  return `${query} ${op} ${limit}${forMs === 0 ? "" : `, except for less than ${formatDuration(forMs)} at a time`}`;
}

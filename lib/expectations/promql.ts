/**
 * Decides whether the results of Prometheus keep the scenario's limits:
 *
 * 1. A rule fails if complete answers show a series beyond its limit for `forMs`.
 * 2. A rule is inconclusive if only incomplete answers show that, or if the answers were missing or empty for too much
 *    of the run, or if an excess may have lasted for `forMs` between the answers.
 * 3. The check's outcome is the worst outcome of its rules.
 */

import * as v from "valibot";
import { formatDuration } from "../core/duration.ts";
import { errorText } from "../core/errors.ts";
import type { EventData, EventOf } from "../model/events/events.ts";
import { foldQueryCoverage, QUERY_INTERVAL_MS } from "../model/evidence/folds/query-coverage.ts";
import type { Window } from "../model/evidence/folds/window.ts";
import { atTime, duration, seconds } from "../model/evidence/text.ts";
import type { Plan } from "../model/plan.ts";
import type { PrometheusAnswer, PrometheusSample } from "../model/prometheus.ts";
import type { RunContext } from "../model/run-context.ts";
import { runsIn } from "../model/traits.ts";
import type { ValidationError } from "../model/validation-error.ts";
import type { Outcome, Violation } from "../model/verdict.ts";
import { notNegative, percent } from "../plan/bounds.ts";
import { inWindow, listed, summarise, worstOutcome } from "./judging/judgements.ts";
import { violation } from "./judging/lateness.ts";
import { COMPARISONS, keepsTo } from "./judging/limits.ts";
import { comparisonMargins } from "./judging/margins.ts";
import { worstValue } from "./judging/threshold.ts";
import { type Judging, withViolations } from "./judging/violations.ts";
import type { BuiltInExpectation } from "./kind.ts";
import { PROMQL_RULES } from "./promql.rules.ts";

const rule = v.strictObject({
  query: v.pipe(v.string(), v.minLength(1)),
  op: v.picklist(COMPARISONS),
  limit: v.pipe(v.number(), v.finite()),
  forMs: notNegative,
});
type Rule = v.InferOutput<typeof rule>;

/** Limits on the results of PromQL queries. */
const schema = v.strictObject({
  rules: v.optional(v.array(rule), []),
  /** The share of the time that may pass without a complete answer, in percent. */
  maxBlindPercent: v.optional(percent, 10),
  /** True to judge series whose newest sample is from before the run. */
  olderSamples: v.optional(v.boolean(), false),
});
type Options = v.InferOutput<typeof schema>;

/** Maximum number of series in a query result. Each one is recorded every second. */
const MAX_SERIES = 1_000;

/** Expects that no series of a query violates its limit for too long, like a Prometheus alerting rule. */
export const promql: BuiltInExpectation<typeof schema> = {
  kind: "promql",
  rule: "results of your Prometheus are within your limits",
  rules: PROMQL_RULES,
  options: schema,
  comes: "on-request",
  needsChain: false,
  dependsOnPace: true,
  traits: ["runsQueries"],

  planning: {
    describe: ({ rules }) => rules.map(ruleText),

    object({ rules }, { deployer, observability }) {
      const refuse = (message: string, hint: string): ValidationError[] => [
        { code: "NR-PLAN-EXPECTATION", path: "", message, hint },
      ];
      if (rules.length === 0)
        return refuse("promql has no query", 'Call expectPromql("up", "==", 1), or remove the expectation.');
      if (runsIn(deployer, "virtual time"))
        return refuse(
          "Prometheus can't follow the virtual time of a simulation",
          "Use expectThreshold, or another backend.",
        );
      if (observability?.metricsQueryUrl) return [];
      return refuse(
        "promql needs the URL of a Prometheus",
        "Set NOMOS_METRICS_QUERY_URL, or call withMetricsQueryUrl.",
      );
    },

    formerly: { maxBlindPercent: 100, olderSamples: true },
    isMachineTime: () => true,
    whyFixed: ([option]) =>
      option === "olderSamples"
        ? {
            message: "older samples were left out during the run",
            hint: "Set olderSamples in the scenario, and run it again.",
          }
        : null,
  },

  observing: {
    async observe(ctx, { rules, olderSamples }) {
      // Each query has its own loop, so that one that hangs doesn't hold up the others.
      await Promise.all([...new Set(rules.map(({ query }) => query))].map((query) => follow(query, olderSamples, ctx)));
    },
  },

  judge: withViolations(
    inWindow(({ events, fails }, window, options) => {
      const { rules } = options;
      const answers = events
        .filter((event) => event.type === "promql.answered")
        .filter(({ seq }) => seq <= window.closedSeq);
      const checked = rules.map((one) => ({ ...one, ...check(one, answers, window, options, fails) }));
      const outcome = worstOutcome(checked);
      const decisive = checked.filter((one) => one.outcome === outcome);
      return {
        ...summarise(
          outcome,
          decisive.map((one) => `${ruleText(one)}: ${one.texts[0]}`),
        ),
        figures: Object.fromEntries(checked.map(({ query, worst }) => [query, worst])),
        // A rule that allows an excess for some time has no margin, because its worst value doesn't say how near it came
        // to failing.
        limits: Object.fromEntries(
          checked.map(({ query, op, limit, forMs, outcome: own }) => [
            `${query} ${op}${forMs > 0 && own !== "failed" ? " (lasting)" : ""}`,
            limit,
          ]),
        ),
        findings: outcome === "passed" ? [] : listed(decisive.flatMap(({ texts }) => texts)),
      };
    }),
  ),

  results: {
    figures: ({ rules }) => rules.map(({ query }) => query),
    margins: comparisonMargins,
  },
};

/** Returns the queries of a plan, each with its path in the plan. */
export function queriesOf({ expectations }: Plan): readonly { readonly query: string; readonly path: string }[] {
  return expectations
    .filter(({ kind, custom }) => kind === "promql" && !custom)
    .flatMap(({ name, options }) =>
      v
        .parse(schema, options)
        .rules.map(({ query }, i) => ({ query, path: `expectations.${name}.options.rules.${i}` })),
    );
}

async function follow(query: string, olderSamples: boolean, ctx: RunContext): Promise<void> {
  const { clock, events, signal } = ctx;
  const { prometheus } = ctx.telemetry;
  let hasWarned = false;
  while (prometheus) {
    const answer = await prometheus.answer(query, { olderSamples }).then(recorded, (thrown: unknown) => ({
      values: {},
      error: errorText(thrown),
    }));
    signal.throwIfAborted();
    events.emit("promql.answered", { query, ...answer });
    if (answer.error !== null && !hasWarned) events.emit("warning", { text: `promql ${query}: ${answer.error}` });
    hasWarned ||= answer.error !== null;
    await clock.sleep(QUERY_INTERVAL_MS, signal);
  }
}

function recorded({ samples, warnings, stale }: PrometheusAnswer): Omit<EventData<"promql.answered">, "query"> {
  const series = Map.groupBy(
    samples.filter(({ value }) => !Number.isNaN(value)),
    seriesName,
  );
  if (series.size > MAX_SERIES)
    return { values: {}, error: `it returned ${series.size} series; the limit is ${MAX_SERIES}` };
  const values = [...series].flatMap(([name, own]): [string, number][] => {
    // Clamp the values to finite numbers, because JSON can't represent infinity.
    const numbers = own.map(({ value }) => Math.max(-Number.MAX_VALUE, Math.min(Number.MAX_VALUE, value)));
    const [lowest, highest] = [worstValue(numbers, ">") ?? 0, worstValue(numbers, "<") ?? 0];
    if (numbers.length === 1) return [[name, lowest]];
    // If any sample of a range breaks a limit, then its minimum or its maximum does.
    return [
      [`${name} at its lowest`, lowest],
      [`${name} at its highest`, highest],
    ];
  });
  const error = warnings.length === 0 ? null : `the answer was incomplete: ${warnings.slice(0, 3).join("; ")}`;
  return { values: Object.fromEntries(values), error, ...(stale > 0 && { stale }) };
}

function seriesName({ labels: { __name__: name = "", ...labels } }: PrometheusSample): string {
  return `${name}{${Object.entries(labels)
    .map(([label, text]) => `${label}=${JSON.stringify(text)}`)
    .join()}}`;
}

type Answer = EventOf<"promql.answered">;

function check(
  checked: Rule,
  allAnswers: readonly Answer[],
  window: Window,
  { maxBlindPercent }: Options,
  fails: Judging["fails"],
): { readonly outcome: Outcome; readonly worst: number | null; readonly texts: readonly string[] } {
  const answers = allAnswers.filter(({ query }) => query === checked.query);
  const useful = answers.filter(({ values }) => Object.keys(values).length > 0);
  const worst = worstValue(
    useful.flatMap(({ values }) => Object.values(values)),
    checked.op,
  );
  const inconclusive = (why: string) => ({ outcome: "inconclusive" as const, worst, texts: [why] });
  const complete = answers.filter(({ error }) => error === null);
  const broken = violations(checked, complete);
  const failing = broken.filter((one) => fails(one));
  if (failing.length > 0) return { outcome: "failed", worst, texts: failing.map(({ text }) => text) };
  // A series that a known bug excuses raises no doubt either.
  const excused = new Set(broken.map(({ fields }) => fields["series"]));
  const withoutExcused = (one: Answer) => ({
    ...one,
    values: Object.fromEntries(Object.entries(one.values).filter(([series]) => !excused.has(series))),
  });

  const error = answers.findLast((answer) => answer.error !== null)?.error ?? "its last query got no answer";
  // An incomplete answer gives only a suspicion, not a failure, because missing data can make a value too low or too
  // high.
  const [suspected] = violations(
    checked,
    answers.filter((answer) => answer.error === null || Object.keys(answer.values).length > 0).map(withoutExcused),
  );
  if (suspected !== undefined) return inconclusive(`${suspected.text}, but ${error}`);
  const { wholeMs, blindMs, answeredMs, valuedMs } = foldQueryCoverage(answers, window);
  if (Math.floor((100 * blindMs) / wholeMs) > maxBlindPercent) {
    const hint = useful.length === 0 ? "" : " (--set expectations.promql.options.maxBlindPercent=100 allows that)";
    return inconclusive(`there was no complete answer for ${seconds(blindMs)} of ${seconds(wholeMs)}: ${error}${hint}`);
  }
  if (2 * valuedMs <= answeredMs) {
    const why = complete.length === 0 ? error : whyEmpty(checked, complete);
    return inconclusive(`it had a value for only ${seconds(valuedMs)} of ${seconds(wholeMs)}: ${why}`);
  }
  const seenMs = (useful.at(-1)?.t ?? 0) - (useful[0]?.t ?? 0);
  if (seenMs < checked.forMs) return inconclusive(`it was observed for only ${duration(seenMs)}`);
  const mostMs = longestBeyondMs(checked, complete.map(withoutExcused), window);
  if (mostMs > 0 && mostMs >= checked.forMs) {
    const why = `it was ${worst} at worst, and may have stayed beyond the limit for up to ${duration(mostMs)} between two queries`;
    return inconclusive(`${why}; a longer time in the option for would decide`);
  }
  return { outcome: "passed", worst, texts: [`it was ${worst} at worst`] };
}

/** Describes each series that stayed beyond the limit for too long. */
function violations({ query, op, limit, forMs }: Rule, answers: readonly Answer[]): Violation[] {
  const broken = new Map<string, string>();
  let beyondSince = new Map<string, number>();
  // Skip answers that had only stale samples, because they don't show whether a series came back within its limit.
  for (const { t, values } of answers.filter((one) => !one.stale || Object.keys(one.values).length > 0)) {
    const beyond = Object.entries(values).filter(([, value]) => !keepsTo(value, op, limit));
    beyondSince = new Map(beyond.map(([series]) => [series, beyondSince.get(series) ?? t]));
    for (const [series, since] of beyondSince) {
      const after = t > since ? `, after ${duration(t - since)} beyond the limit` : "";
      if (t - since >= forMs && !broken.has(series))
        broken.set(series, `${series} was ${values[series]} ${atTime(t)}${after}`);
    }
  }
  return [...broken].map(([series, text]) => {
    const value = worstValue(
      answers.flatMap(({ values }) => values[series] ?? []),
      op,
    );
    return violation("series-beyond-limit", text, {}, { query, series, value });
  });
}

/** Returns the longest time from the last answer before a series went beyond the limit to the first one after it. */
function longestBeyondMs({ op, limit }: Rule, answers: readonly Answer[], window: Window): number {
  let [mostMs, before] = [0, window.openedAt];
  let since = new Map<string, number>();
  for (const { t, values } of [...answers, { t: window.closedAt, values: {} }]) {
    for (const from of since.values()) mostMs = Math.max(mostMs, t - from);
    const beyond = Object.entries<number>(values).filter(([, value]) => !keepsTo(value, op, limit));
    since = new Map(beyond.map(([series]) => [series, since.get(series) ?? before]));
    before = t;
  }
  return mostMs;
}

function whyEmpty({ query }: Rule, answers: readonly Answer[]): string {
  if (answers.some(({ stale }) => stale !== undefined))
    return "its values came from samples from before the run (--set expectations.promql.options.olderSamples=true allows that)";
  const job = /\bjob\s*=~?\s*["'`](?:validator|executor)/.test(query)
    ? '; real nodes push as job="$RUN_ID/NODE", unless NOMOS_METRICS_PLAIN_NAMES is set'
    : "";
  return `no series matched, or none was a number${job}`;
}

function ruleText({ query, op, limit, forMs }: Rule): string {
  return `${query} ${op} ${limit}${forMs === 0 ? "" : `, except for less than ${formatDuration(forMs)} at a time`}`;
}

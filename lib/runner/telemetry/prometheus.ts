import * as v from "valibot";
import type { Clock } from "../../core/clock.ts";
import { CodedError, errorText } from "../../core/errors.ts";
import { withDeadline } from "../../core/wait.ts";
import type { Prometheus, PrometheusAnswer } from "../../model/prometheus.ts";
import { freshQuery } from "../../model/telemetry/fresh-query.ts";
import { QueryError, type QueryResult, readResult, type Series } from "./prometheus-api.ts";

const ANSWER_MS = 5_000;
/** Prometheus's default lookback: a query sees samples of up to this age. */
const LOOKBACK_MS = 300_000;

const formattedSchema = v.pipe(v.string(), v.parseJson(), v.object({ data: v.string() }));

interface Access {
  readonly fetch: typeof fetch;
  /** The run's clock: 0 at its start. */
  readonly clock: Clock;
  readonly runId: string;
  /** Cancels all queries. */
  readonly signal: AbortSignal;
}

/** Returns a client for one run. */
export function prometheusAt(baseUrl: string, by: Access): Prometheus {
  const get = (route: string, parameters: Readonly<Record<string, string>>, signal: AbortSignal) => {
    const url = new URL(baseUrl);
    url.pathname = url.pathname.replace(/\/*$/, `/api/v1/${route}`);
    for (const [name, value] of Object.entries(parameters)) url.searchParams.set(name, value);
    return by.fetch(url, { signal });
  };

  /** Caches formatted queries. Entries are null if the server lacks this route, as Prometheus before 2.38 does. */
  const formats = new Map<string, string | null>();
  const formatted = async (query: string, signal: AbortSignal) => {
    if (formats.has(query)) return formats.get(query) ?? null;
    const response = await get("format_query", { query }, signal);
    if (response.status >= 502 || response.status === 429) await readResult(response);
    const answer = v.safeParse(formattedSchema, response.bodyUsed ? "" : await response.text());
    const text = answer.success ? answer.output.data : null;
    formats.set(query, text);
    return text;
  };

  /**
   * A result doesn't show the age of its samples. So this repeats the query for the same moment, using only the series
   * that have a sample from this run. The second result can't replace the first, because it lacks series until every
   * target has been scraped once.
   */
  const freshOf = async (query: string, result: QueryResult, signal: AbortSignal): Promise<PrometheusAnswer> => {
    const { series, serverTime, isRange } = result;
    const ageMs = by.clock.now();
    const answerOf = (kept: readonly Series[], warnings = result.warnings) => ({
      samples: kept.flatMap(({ samples }) => samples),
      warnings,
      stale: series.length - kept.length,
    });
    // A range query needs no second query, because its samples carry their real timestamps.
    const recent = series.filter(({ samples }) => !samples.every(({ time }) => time < serverTime - ageMs));
    const time = recent[0]?.samples[0]?.time;
    const text = isRange || time === undefined ? null : await formatted(query, signal);
    if (time === undefined || text === null) return answerOf(recent);
    const parameters = { query: freshQuery(text, Math.min(ageMs, LOOKBACK_MS)), time: (time / 1_000).toFixed(3) };
    const fresh = await readResult(await get("query", parameters, signal));
    const values = new Map(fresh.series.map(({ key, samples }) => [key, samples[0]?.value]));
    const known = new Map(recent.map(({ key, samples }) => [key, samples[0]?.value]));
    // Discard the whole result if samples from before this run changed a value or hid a series.
    const isMixed = [...values].some(([key, value]) => !isClose(value, known.get(key)));
    const kept = isMixed ? [] : recent.filter(({ key }) => values.has(key));
    return answerOf(kept, [...new Set([...result.warnings, ...fresh.warnings])]);
  };

  const ask = <T>(promql: string, use: (result: QueryResult, query: string, signal: AbortSignal) => T | Promise<T>) =>
    withDeadline({ ...by, what: "its answer", timeoutMs: ANSWER_MS }, async (signal) => {
      const query = promql.replaceAll("$RUN_ID", by.runId);
      return await use(await readResult(await get("query", { query }, signal)), query, signal);
    }).catch((cause: unknown) => {
      by.signal.throwIfAborted();
      // Report the error's `cause`, where `fetch` puts the real reason.
      const why = errorText((cause instanceof TypeError && cause.cause) || cause);
      throw new CodedError("NR-RUN-PROMETHEUS", `Prometheus at ${baseUrl} gave no result: ${why}`, {
        hint: "Try the query in its web interface.",
        cause,
      });
    });

  return {
    baseUrl,
    query: (promql) => ask(promql, ({ series }) => series.flatMap(({ samples }) => samples)),
    answer: (promql, { olderSamples } = {}) =>
      ask(promql, (result, query, signal) => {
        const { series, unreadable, warnings } = result;
        if (unreadable !== null) throw new QueryError(`a number is needed, but it returned ${unreadable}`, "query");
        const all = { samples: series.flatMap(({ samples }) => samples), warnings, stale: 0 };
        return olderSamples ? all : freshOf(query, result, signal);
      }),
  };
}

/**
 * Compares with a tolerance, because sums differ in their last digits if the server adds the terms in another order.
 */
function isClose(a: number | undefined, b: number | undefined): boolean {
  if (a === undefined || b === undefined) return false;
  return Object.is(a, b) || Math.abs(a - b) <= 1e-9 * Math.min(Math.abs(a), Math.abs(b));
}

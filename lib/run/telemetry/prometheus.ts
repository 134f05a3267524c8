import * as v from "valibot";
import type { Clock } from "../../core/clock.ts";
import { CodedError, errorText } from "../../core/errors.ts";
import { withDeadline } from "../../core/wait.ts";
import type { Prometheus, PrometheusSample } from "../../model/prometheus.ts";

const ANSWER_MS = 5_000;

const point = v.tuple([v.number(), v.string()]);
const series = v.object({
  metric: v.record(v.string(), v.string()),
  value: v.optional(point),
  values: v.optional(v.array(point), []),
});
const answerSchema = v.union([
  v.object({ error: v.string() }),
  v.object({
    data: v.object({
      result: v.union([
        v.array(series),
        v.pipe(
          point,
          v.transform((value) => [{ metric: {}, value, values: [] }]),
        ),
      ]),
    }),
  }),
]);

/** Returns a client whose queries are cancelled when the signal aborts. */
export function prometheusAt(
  baseUrl: string,
  by: { fetch: typeof fetch; clock: Clock; signal: AbortSignal },
): Prometheus {
  const ask = async (query: string, signal: AbortSignal): Promise<readonly PrometheusSample[]> => {
    const url = new URL(baseUrl);
    url.pathname = url.pathname.replace(/\/*$/, "/api/v1/query");
    url.searchParams.set("query", query);
    const response = await by.fetch(url, { signal });
    const answer = v.safeParse(v.pipe(v.string(), v.parseJson(), answerSchema), await response.text());
    if (!answer.success) throw new Error(`its response has the status ${response.status} and no result`);
    if ("error" in answer.output) throw new Error(answer.output.error);
    return answer.output.data.result.flatMap(({ metric, value, values }) =>
      (value ? [value] : values).map(([seconds, text]) => ({
        labels: metric,
        time: 1_000 * seconds,
        value: Number(text.replace("Inf", "Infinity")),
      })),
    );
  };
  return {
    baseUrl,
    query: (promql) =>
      withDeadline({ ...by, what: "its answer", timeoutMs: ANSWER_MS }, (signal) => ask(promql, signal)).catch(
        (cause: unknown) => {
          by.signal.throwIfAborted();
          // `fetch` hides the reason in its error's cause.
          const why = errorText((cause instanceof TypeError && cause.cause) || cause);
          throw new CodedError("NR-RUN-PROMETHEUS", `Prometheus at ${baseUrl} gave no result: ${why}`, {
            hint: "Try the query in its web interface.",
            cause,
          });
        },
      ),
  };
}

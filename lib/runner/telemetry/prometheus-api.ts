import * as v from "valibot";
import type { PrometheusSample } from "../../model/prometheus.ts";

/** The error for a query whose response has no usable result. */
export class QueryError extends Error {
  /** The part of the request that is wrong, so that a retry can't help; null if a retry may help. */
  readonly wrong: "query" | "login" | "address" | null;

  constructor(message: string, wrong: QueryError["wrong"]) {
    super(message);
    this.wrong = wrong;
  }
}

export interface Series {
  /** Identifies the series by its labels. */
  readonly key: string;
  readonly samples: readonly PrometheusSample[];
}

export interface QueryResult {
  readonly series: readonly Series[];
  readonly warnings: readonly string[];
  readonly isRange: boolean;
  /** Describes any values in the result that aren't numbers; null if there are none. */
  readonly unreadable: string | null;
  /** The server's time in ms since 1970, rounded down to a second; NaN if it sent none. */
  readonly serverTime: number;
}

const point = v.tuple([v.number(), v.string()]);
const seriesSchema = v.object({
  metric: v.record(v.string(), v.string()),
  value: v.optional(point),
  values: v.optional(v.array(point), []),
  histogram: v.optional(v.unknown()),
  histograms: v.optional(v.unknown()),
});
const resultSchema = v.object({
  data: v.object({
    resultType: v.optional(v.string()),
    result: v.union([
      v.array(seriesSchema),
      v.pipe(
        point,
        v.transform((value): v.InferOutput<typeof seriesSchema>[] => [{ metric: {}, value, values: [] }]),
      ),
    ]),
  }),
  /** Prometheus, Thanos and Mimir report a partial result here, by naming the data stores that didn't answer. */
  warnings: v.nullish(v.array(v.string()), []),
  /** VictoriaMetrics reports a partial result with this flag instead of a warning. */
  isPartial: v.optional(v.boolean()),
});
const errorSchema = v.object({ error: v.string(), errorType: v.optional(v.string()) });

const MOST_CHARACTERS = 300;
/** The prefix of style hints, which some versions of Prometheus list among the warnings. They are ignored. */
const REMARK = "PromQL info:";

/** Reads the response to an instant query. @throws QueryError */
export async function readResult(response: Response): Promise<QueryResult> {
  const text = await response.text();
  const refusal = v.safeParse(v.pipe(v.string(), v.parseJson(), errorSchema), text);
  const answer = v.safeParse(v.pipe(v.string(), v.parseJson(), resultSchema), text);
  if (refusal.success) throw refused(response.status, refusal.output.error, refusal.output.errorType);
  if (!answer.success) throw refused(response.status, shortened(text) || "no result");
  const { data, warnings, isPartial } = answer.output;
  const series = data.result.map(({ metric, value, values }) => ({
    key: JSON.stringify(Object.entries(metric).sort(([a], [b]) => (a < b ? -1 : 1))),
    samples: (value ? [value] : values).map(([seconds, number]) => ({
      labels: metric,
      time: 1_000 * seconds,
      value: Number(number.replace("Inf", "Infinity")),
    })),
  }));
  const reasons = warnings.filter((warning) => !warning.startsWith(REMARK)).map(shortened);
  const hasHistogram = data.result.some(({ histogram, histograms }) => (histogram ?? histograms) !== undefined);
  const histogram = hasHistogram
    ? "a native histogram; use histogram_quantile, histogram_count or histogram_sum"
    : null;
  return {
    series,
    warnings: isPartial && reasons.length === 0 ? ["the server marked it as partial"] : reasons,
    isRange: data.resultType === "matrix",
    unreadable: data.resultType === "string" ? "a string" : histogram,
    serverTime: Date.parse(response.headers.get("date") ?? ""),
  };
}

function refused(status: number, reason: string, type?: string): QueryError {
  const message = status === 200 && type !== undefined ? reason : `status ${status}: ${reason}`;
  if (status === 401 || status === 403) return new QueryError(message, "login");
  if (status === 404 || status === 405 || (status >= 300 && status < 400)) return new QueryError(message, "address");
  // VictoriaMetrics answers a syntax error with 422, which Prometheus uses for errors that depend on the data.
  const isWrong = status === 400 || type === "bad_data" || (status === 422 && type !== "execution");
  if (isWrong) return new QueryError(message, "query");
  // A successful response in another format means that the address is wrong, or leads to a login form.
  return new QueryError(message, status === 200 && type === undefined ? "address" : null);
}

/** Reduces a plain answer or a proxy's page to one short line. */
function shortened(text: string): string {
  const line = text
    .slice(0, 20 * MOST_CHARACTERS)
    .replace(/^\s*<[^]*/, (page) => page.replace(/<[^>]*>/g, " "))
    .replace(/\s+/g, " ")
    .trim();
  return line.length > MOST_CHARACTERS ? `${line.slice(0, MOST_CHARACTERS)}...` : line;
}

import { errorText } from "../../core/errors.ts";
import { queriesOf } from "../../expectations/promql.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import type { Problem } from "../../plan/problem.ts";
import type { ResolvedPlan } from "../../plan/resolve.ts";
import { allRefused, RefusedPlan } from "../../plan/written.ts";
import { prometheusAt } from "./prometheus.ts";
import { QueryError } from "./prometheus-api.ts";
import { HEADERS_VARIABLE, prometheusFetch } from "./prometheus-login.ts";

const HINTS = {
  query: "Correct the query; try it in the server's web interface.",
  login: `Give the login in ${HEADERS_VARIABLE}, such as Authorization=Bearer TOKEN or X-Scope-OrgID=TENANT.`,
  address: "The URL must be the one that /api/v1/query is appended to.",
};

/**
 * Asks each PromQL query of these plans once, before anything starts.
 * @returns warnings about a server that didn't answer, but may do so during the run
 * @throws RefusedPlan if the server refuses a query or the login; CodedError NR-PLAN-ENVIRONMENT
 */
export async function checkQueries(
  plans: readonly Pick<ResolvedPlan, "plan" | "sources">[],
  env: Parameters<typeof prometheusFetch>[0],
): Promise<readonly string[]> {
  const by = { fetch: prometheusFetch(env), clock: systemClock, runId: "none", signal: new AbortController().signal };
  // Send each distinct query only once, because the plans of a test matrix share their queries.
  const asked = new Map<string, Promise<unknown>>();
  const failureOf = (url: string, query: string) => {
    const key = `${url} ${query}`;
    const ask = () => prometheusAt(url, by).answer(query, { olderSamples: true });
    if (!asked.has(key))
      asked.set(
        key,
        ask().then(
          () => null,
          (thrown: unknown) => thrown,
        ),
      );
    return asked.get(key);
  };
  const warnings = new Set<string>();
  const refusals: RefusedPlan[] = [];
  for (const { plan, sources } of plans) {
    const url = plan.observability?.metricsQueryUrl;
    if (url === undefined) continue;
    const queries = queriesOf(plan);
    const failures = await Promise.all(queries.map(async ({ query }) => await failureOf(url, query)));
    const problems = queries.flatMap(({ query, path }, i): Problem[] => {
      const failure = failures[i];
      if (!(failure instanceof Error)) return [];
      const wrong = failure.cause instanceof QueryError ? failure.cause.wrong : null;
      const message = `${query}: ${errorText(failure)}`;
      if (wrong) return [sources.locate({ code: "NR-PLAN-EXPECTATION", path, message, hint: HINTS[wrong] })];
      // Don't warn about an unreachable server if the plan has setup tasks, because one of them may start it.
      if (!plan.setup) warnings.add(`${message}; the run will be inconclusive unless that changes`);
      return [];
    });
    if (problems.length > 0) refusals.push(new RefusedPlan(`the plan ${JSON.stringify(plan.name)}`, problems));
  }
  if (refusals.length > 0) throw allRefused(refusals);
  return [...warnings];
}

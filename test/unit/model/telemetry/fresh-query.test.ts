import assert from "node:assert/strict";
import test from "node:test";
import { freshQuery } from "../../../../lib/model/telemetry/fresh-query.ts";

const only = (selector: string, expression = selector) =>
  `(${expression} and last_over_time(${selector}[1500ms] @ end()))`;

for (const [query, expected] of [
  ["up", only("up")],
  ['a:b{job="x}\\"y"} > bool 1e+06', `${only('a:b{job="x}\\"y"}')} > bool 1e+06`],
  ['{__name__=~"a|b"}', only('{__name__=~"a|b"}')],
  [
    "sum by (node, job) (a) / on (node) group_left (x) b",
    `sum by (node, job) (${only("a")}) / on (node) group_left (x) ${only("b")}`,
  ],
  ["sum(rate(a[5m])) or vector(0)", `sum(${only("a", "rate(a[5m])")}) or vector(0)`],
  ["quantile_over_time(0.5, (a[1m]))", only("a", "quantile_over_time(0.5, (a[1m]))")],
  ["max_over_time(a[5m:1s])", `max_over_time(${only("a")}[5m:1s])`],
  ['label_replace(a, "b", "c(", "d", "e")', `label_replace(${only("a")}, "b", "c(", "d", "e")`],
  ["a - a offset 5m", `${only("a")} - a offset 5m`],
  ["rate(a[1m] @ 100.000)", "rate(a[1m] @ 100.000)"],
  ["absent_over_time(a[1m])", "absent_over_time(a[1m])"],
  ["time() < +Inf", "time() < +Inf"],
] as const) {
  test(`the PromQL query ${query} is rewritten to use only series with fresh samples`, () =>
    assert.equal(freshQuery(query, 1_500.7), expected));
}

import { sumBy } from "../../../../core/statistics/sum.ts";
import type { MetricFamily } from "../../../../model/telemetry/exposition.ts";
import type { NodeParts } from "./node-parts.ts";

/** Returns all metrics for `/metrics`. They use the real node's names where it has an equivalent. */
export function metricFamilies(node: NodeParts): readonly MetricFamily[] {
  const { connections, pending } = node.connections();
  const answers = [...node.answered].sort(([a], [b]) => a - b);
  const countFrom = (lowest: number) => sumBy(answers, ([status, count]) => (status >= lowest ? count : 0));
  return [
    ...Object.entries(node.machine.metrics()).map(([name, value]) => single(name, value)),
    single("network_connections", connections),
    single("network_connections_pending", pending),
    single("http_requests_total", countFrom(0)),
    single("http_requests_failed_total", countFrom(400)),
    {
      name: "http_responses_total",
      type: "counter",
      samples: answers.map(([status, value]) => ({ labels: { status: String(status) }, value })),
    },
  ];
}

/** Creates a family with one sample. By convention, names that end in `_total` are counters. */
function single(name: string, value: number): MetricFamily {
  return { name, type: name.endsWith("_total") ? "counter" : "gauge", samples: [{ value }] };
}

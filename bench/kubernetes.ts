/**
 * Measures the Kubernetes backend, and prints one JSON object. It runs all parts, or the named ones:
 *
 *   watch     what 1,000 nodes with simulated supervisors cost the runner. It needs no cluster
 *   ready     how soon a run knows that its pods are ready
 *   requests  what 30 idle nodes cost the API server. --baseline compares that with another nomos-run executable
 *
 * usage: node bench/kubernetes.ts [PART ...] [--seconds 300] [--rounds 5] [--baseline FILE]
 */

import { parseArgs } from "node:util";
import { withCluster } from "../test/cluster/cluster.ts";

const PARTS = ["watch", "ready", "requests"];
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seconds: { type: "string", default: "300" },
    rounds: { type: "string", default: "5" },
    baseline: { type: "string" },
  },
});
const parts = positionals.length > 0 ? positionals : PARTS;
if (!parts.every((part) => PARTS.includes(part))) throw new Error(`the parts are ${PARTS.join(", ")}`);

const metrics: Record<string, object> = {};
if (parts.includes("watch")) {
  const { measureWatch } = await import("./kubernetes/watch.ts");
  metrics["watch"] = await measureWatch(Number(values.seconds));
}
if (parts.some((part) => part !== "watch")) {
  await withCluster(async () => {
    if (parts.includes("ready")) {
      const { measureReady } = await import("./kubernetes/ready.ts");
      metrics["ready"] = await measureReady(Number(values.rounds));
    }
    if (parts.includes("requests")) {
      const { measureRequests } = await import("./kubernetes/requests.ts");
      metrics["requests"] = await measureRequests(values.baseline);
    }
  });
}
console.log(JSON.stringify(metrics));
process.exit();

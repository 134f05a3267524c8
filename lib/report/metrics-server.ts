import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { Counter, collectDefaultMetrics, exponentialBuckets, Gauge, Histogram, Registry } from "prom-client";
import type { Clock } from "../core/clock.ts";
import { CodedError, errorText } from "../core/errors.ts";
import { VERDICTS_WORST_FIRST } from "../model/verdict.ts";
import { LastScrape } from "./last-scrape.ts";
import { type Outlet, SILENT } from "./reporter.ts";

/**
 * Serves this program's own metrics for Prometheus.
 * @param note gets the reason why the command doesn't end at once
 * @throws CodedError NR-CLI-VALUE if it can't listen at the address
 */
export async function serveMetrics(
  host: string,
  port: number,
  clock: Clock,
  note: (text: string) => void,
): Promise<Outlet & { readonly url: string }> {
  const registry = new Registry();
  const about = (name: string, help: string, ...labelNames: string[]) => ({
    name: `nomos_run_${name}`,
    help,
    labelNames,
    registers: [registry],
  });
  const events = new Counter(about("events_total", "Recorded events", "type"));
  const verdicts = new Counter(about("verdicts_total", "Finished runs", "verdict"));
  // Export each counter with 0 first, because Prometheus's `increase` would otherwise miss its first increment.
  for (const verdict of VERDICTS_WORST_FIRST) verdicts.labels(verdict).inc(0);
  const inclusion = new Histogram({
    ...about("inclusion_seconds", "Time until a transaction is first seen in a block"),
    buckets: exponentialBuckets(0.125, 2, 11),
  });
  const gauges = {
    info: new Gauge(about("info", "The current run", "run", "scenario")),
    stage: new Gauge(about("stage", "1 for the current stage", "stage")),
    up: new Gauge(about("node_up", "1 while a node answers", "node")),
    height: new Gauge(about("node_height", "Height of a node's chain", "node")),
    final: new Gauge(about("node_final_height", "Height of a node's last final block", "node")),
  };
  // The default metrics use Node APIs that Deno lacks.
  if (process.versions["deno"] === undefined) collectDefaultMetrics({ register: registry });

  const lastScrape = new LastScrape(clock);
  const server = createServer(({ url = "" }, response) => {
    if (url.split("?")[0] !== "/metrics") return void response.writeHead(404).end("The metrics are at /metrics.\n");
    response.once("close", lastScrape.begin());
    registry.metrics().then(
      (text) => response.writeHead(200, { "content-type": registry.contentType }).end(text),
      (thrown: unknown) => response.writeHead(500).end(errorText(thrown)),
    );
  });
  const shownHost = host.includes(":") ? `[${host}]` : host;
  await once(server.listen(port, host), "listening").catch((cause: unknown) => {
    throw new CodedError("NR-CLI-VALUE", `--metrics-port can't use ${shownHost}:${port}: ${errorText(cause)}`, {
      hint: "Choose a free port, or 0 for any.",
      cause,
    });
  });

  return {
    url: `http://${shownHost}:${(server.address() as AddressInfo).port}/metrics`,
    open({ runId, plan }) {
      for (const gauge of Object.values(gauges)) gauge.reset();
      gauges.info.labels(runId, plan.name).set(1);
      const due = new Map<string, number>();
      return {
        ...SILENT,
        event(event) {
          events.labels(event.type).inc();
          if (event.type === "stage.started" || event.type === "stage.ended")
            gauges.stage.labels(event.stage).set(Number(event.type === "stage.started"));
          if (event.type === "node.answered" || event.type === "node.ended")
            gauges.up.labels(event.node).set(Number(event.type === "node.answered"));
          if (event.type === "node.reachable") gauges.up.labels(event.node).set(Number(event.reachable));
          if (event.type === "chain.view") gauges.height.labels(event.node).set(event.height);
          if (event.type === "chain.view" && event.libHeight !== null)
            gauges.final.labels(event.node).set(event.libHeight);
          if (event.type === "tx.submitted") due.set(event.tx, event.intended);
          if (event.type === "tx.accepted" && event.made !== undefined)
            due.set(event.made, due.get(event.tx) ?? event.t);
          for (const tx of event.type === "block.seen" ? event.txs : []) {
            const intended = due.get(tx);
            if (intended !== undefined) inclusion.observe((event.t - intended) / 1_000);
            due.delete(tx);
          }
        },
        end({ verdict }) {
          verdicts.labels(verdict).inc();
          lastScrape.want(verdict !== "interrupted");
        },
      };
    },
    async close() {
      await lastScrape.wait(note);
      server.close().closeAllConnections();
    },
  };
}

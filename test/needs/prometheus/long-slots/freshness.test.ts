import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import test from "node:test";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { startRunClock } from "../../../../lib/runner/start.ts";
import { prometheusAt } from "../../../../lib/runner/telemetry/prometheus.ts";
import { eventually } from "../../../support/eventually.ts";
import { freePort } from "../../../support/free-port.ts";
import { scratch, start } from "../../../support/program.ts";

test("a Prometheus query ignores samples from before the run", async (t) => {
  const cwd = scratch(t);
  // A sample with its own timestamp stays visible for five minutes, as a pushed one does.
  const before = Date.now() - 30_000;
  let scrapes = 0;
  const target = createServer((_, response) => {
    const lines = [
      `earlier 0 ${before}`,
      `height{run="old"} 9 ${before}`,
      'height{run="new"} 2',
      `spike ${30 * (scrapes++ % 2)}`,
    ];
    response.end(`${lines.join("\n")}\n`);
  });
  t.after(() => target.close().closeAllConnections());
  await once(target.listen(0, "127.0.0.1"), "listening");
  const targets = [`127.0.0.1:${(target.address() as AddressInfo).port}`];
  const job = { job_name: "nodes", scrape_interval: "1s", static_configs: [{ targets }] };
  writeFileSync(join(cwd, "prometheus.yml"), JSON.stringify({ scrape_configs: [job] }));
  const address = `127.0.0.1:${await freePort()}`;
  const flags = ["--config.file=prometheus.yml", "--storage.tsdb.path=data", `--web.listen-address=${address}`];
  const server = start(t, flags, { cwd, program: ["/usr/bin/prometheus"] });
  const by = { fetch, clock: startRunClock(systemClock), runId: "new", signal: t.signal };
  const prometheus = prometheusAt(`http://${address}`, by);
  const valuesOf = async (query: string, olderSamples = false) =>
    (await prometheus.answer(query, { olderSamples })).samples.map(({ value }) => value);

  try {
    await eventually("three scrapes", async () => assert.ok((await valuesOf("spike[5m]")).length >= 3));
    const stale = [
      "earlier",
      "earlier[5m]",
      "max(earlier) # a comment with up in it",
      "sum without(job)(earlier{job='nodes'}) + 1",
      "max_over_time(earlier[5m])",
      "max_over_time(earlier[5m:1s])",
      "scalar(earlier)",
      "max(height)",
      "max(earlier) or vector(1)",
    ];
    for (const query of stale) {
      assert.equal((await valuesOf(query, true)).length, 1, query);
      assert.deepEqual(await prometheus.answer(query), { samples: [], warnings: [], stale: 1 }, query);
    }
    const fresh = {
      height: 2,
      "min(height)": 2,
      'max(height{run="$RUN_ID"})': 2,
      "sum by (run) (height) * on (run) group_left () height{run=`new`}": 4,
      "max_over_time(spike[5m])": 30,
      "max_over_time(height[5m:1s])": 2,
      'count({__name__=~"up|spike"})': 2,
      "absent(unknown)": 1,
      "absent_over_time(unknown[1m])": 1,
      "6 * 7": 42,
    };
    for (const [query, value] of Object.entries(fresh)) assert.deepEqual(await valuesOf(query), [value], query);
    await assert.rejects(prometheus.answer("max(up"), /status 400: .*parse error/);
  } finally {
    server.child.kill("SIGKILL");
    await server.finished;
  }
});

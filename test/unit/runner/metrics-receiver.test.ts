import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { gzipSync } from "node:zlib";
import { ValueType } from "@opentelemetry/api";
import { OTLPMetricExporter } from "@opentelemetry/exporter-metrics-otlp-proto";
import { MeterProvider, PeriodicExportingMetricReader } from "@opentelemetry/sdk-metrics";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { TeardownStack } from "../../../lib/runner/teardown/teardown.ts";
import { receiveMetrics } from "../../../lib/runner/telemetry/metrics-receiver.ts";

async function receiver(t: TestContext) {
  const teardown = new TeardownStack(systemClock);
  t.after(() => teardown.run(30_000));
  const events: object[] = [];
  const urlOf = await receiveMetrics("127.0.0.1", { emit: (type, data) => events.push({ type, ...data }) }, teardown);
  assert.ok(urlOf);
  return { events, url: urlOf("validator-1"), teardown };
}

test("the metrics receiver records the counters, gauges and histograms that the OpenTelemetry SDK pushes", async (t) => {
  const { events, url } = await receiver(t);
  const provider = new MeterProvider({
    readers: [new PeriodicExportingMetricReader({ exporter: new OTLPMetricExporter({ url }) })],
  });
  const meter = provider.getMeter("node");
  const blocks = meter.createCounter("blocks.received", { valueType: ValueType.INT });
  blocks.add(2, { "from.peer": 'a "b"' });
  blocks.add(3, { "from.peer": 7 });
  meter.createGauge("drift").record(-0.5);
  for (const ms of [10, 15]) meter.createHistogram("apply_ms").record(ms);
  await provider.shutdown();
  assert.deepEqual(events, [
    {
      type: "node.metrics",
      node: "validator-1",
      values: {
        blocks_received: 5,
        'blocks_received{from_peer="a \\"b\\""}': 2,
        'blocks_received{from_peer="7"}': 3,
        drift: -0.5,
        apply_ms_count: 2,
        apply_ms_sum: 25,
      },
    },
  ]);
});

test("the metrics receiver rejects invalid OTLP and pushes from other runs, and closes on teardown", async (t) => {
  const { events, url, teardown } = await receiver(t);
  const post = async (to: string | URL, body: string) => (await fetch(to, { method: "POST", body })).status;
  assert.equal(await post(url, "not protobuf"), 400);
  assert.equal(await post(new URL("/other/validator-1/v1/metrics", url), ""), 404);
  assert.deepEqual(events, []);
  await teardown.run(30_000);
  await assert.rejects(post(url, ""));
});

/** Encodes a request with one gauge, whose only point has these bytes. */
function gauge(...point: number[]): Buffer<ArrayBuffer> {
  const field = (number: number, ...bytes: number[]) => [(number << 3) | 2, bytes.length, ...bytes];
  const metric = [...field(1, ...Buffer.from("height")), ...field(5, ...field(1, ...point))];
  return Buffer.from(field(1, ...field(2, ...field(2, ...metric))));
}
const SEVEN = [(6 << 3) | 1, 7, 0, 0, 0, 0, 0, 0, 0];
const NO_RECORDED_VALUE = [8 << 3, 1];

test("the metrics receiver unpacks gzip up to its size limit, and names the encodings that it lacks", async (t) => {
  const { events, url } = await receiver(t);
  const post = async (body: Buffer<ArrayBuffer>, headers: Record<string, string>) =>
    (await fetch(url, { method: "POST", body, headers })).status;
  const zipped = { "content-encoding": "gzip" };
  assert.equal(await post(gzipSync(gauge(...SEVEN)), zipped), 200);
  assert.equal(await post(gauge(...SEVEN), zipped), 400);
  // Empty resources are valid, so only the size is wrong.
  assert.equal(await post(gzipSync(Buffer.alloc(5 * 2 ** 20, "0a00", "hex")), zipped), 400);
  assert.equal(await post(gauge(...SEVEN), { "content-encoding": "zstd" }), 415);
  assert.equal(await post(Buffer.from("{}"), { "content-type": "application/json" }), 415);
  assert.equal((await fetch(url)).status, 405);
  assert.deepEqual(events, [{ type: "node.metrics", node: "validator-1", values: { height: 7 } }]);
});

test("the metrics receiver records no zero for a point without a value", async (t) => {
  const { events, url } = await receiver(t);
  const points = [[], NO_RECORDED_VALUE, [...SEVEN, ...NO_RECORDED_VALUE]];
  for (const point of points) await fetch(url, { method: "POST", body: gauge(...point) });
  assert.deepEqual(
    events,
    points.map(() => ({ type: "node.metrics", node: "validator-1", values: {} })),
  );
});

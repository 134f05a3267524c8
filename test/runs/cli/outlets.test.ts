import assert from "node:assert/strict";
import { once } from "node:events";
import { copyFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { createServer as createHttp2Server } from "node:http2";
import type { AddressInfo, Server } from "node:net";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import test, { type TestContext } from "node:test";
import protobuf from "protobufjs";
import { EXECUTABLE, latestRun, nomosRun, readReport, scratch } from "../../support/program.ts";

const TRACES = protobuf
  .parse(`syntax = "proto3";
message Request { Resource resource = 1; } message Resource { Scope scope = 2; } message Scope { repeated Span spans = 2; }
message Span { bytes id = 2; bytes parent = 4; string name = 5; }`)
  .root.lookupType("Request");

async function run(t: TestContext, env: Record<string, string>, ...flags: string[]) {
  const cwd = scratch(t);
  // Outside the checkout, the program finds no package that its build left out.
  const program = join(cwd, "nomos-run");
  copyFileSync(EXECUTABLE, program);
  const source =
    'import { scenario } from "nomos-run"; export default scenario("seen").topologyWith((t) => t.validators(1)).withRunDuration("20s").build();';
  writeFileSync(join(cwd, "seen.scenario.ts"), source);
  return {
    cwd,
    ...(await nomosRun(t, ["seen.scenario.ts", "--deployer", "sim", "--seed", "1", "--no-report", ...flags], {
      cwd,
      env,
      program: [program],
    })),
  };
}

async function portOf(t: TestContext, server: Server): Promise<number> {
  t.after(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

/** A server for each protocol, with the request path that it expects. */
const RECEIVERS: Readonly<
  Record<string, readonly [string, (take: (path: unknown, message: Buffer) => void, answer?: Buffer) => Server]>
> = {
  "http/protobuf": [
    "/v1/traces",
    (take, answer) =>
      createServer((request, response) => {
        void buffer(request).then((body) => {
          take(request.url, body);
          response.end(answer);
        });
      }),
  ],
  grpc: [
    "/opentelemetry.proto.collector.trace.v1.TraceService/Export",
    (take, answer = Buffer.alloc(0)) =>
      createHttp2Server((request, response) => {
        void buffer(request).then((body) => {
          // Each gRPC message starts with a header of five bytes.
          take(request.url, body.subarray(5));
          response.addTrailers({ "grpc-status": "0" });
          response
            .writeHead(200, { "content-type": "application/grpc" })
            .end(Buffer.of(0, 0, 0, 0, answer.length, ...answer));
        });
      }),
  ],
};

for (const [protocol, [path, serve]] of Object.entries(RECEIVERS)) {
  test(`a run sends an OpenTelemetry span for each stage over ${protocol}`, async (t) => {
    const received = new Map<unknown, Buffer>();
    const port = await portOf(
      t,
      serve((to, message) => received.set(to, message)),
    );
    const { cwd, code, stderr } = await run(t, {
      NOMOS_OTLP_ENDPOINT: `http://127.0.0.1:${port}`,
      OTEL_EXPORTER_OTLP_PROTOCOL: protocol,
    });
    assert.deepEqual([code, stderr, [...received.keys()]], [0, "", [path]]);
    const spans: { id: string; parent: string; name: string }[] = TRACES.decode(received.get(path) as Buffer).toJSON()
      .resource.scope.spans;
    const root = spans.find(({ name }) => name === "seen");
    assert.deepEqual(
      spans.filter(({ parent }) => parent === root?.id).map(({ name }) => name),
      readReport(latestRun(cwd)).stages.map(({ stage }) => stage),
    );
  });

  test(`a run warns about spans that the OpenTelemetry collector rejects over ${protocol}`, async (t) => {
    const partialSuccess = Buffer.of(10, 11, 8, 3, 18, 7, ...Buffer.from("too old"));
    const port = await portOf(
      t,
      serve(() => undefined, partialSuccess),
    );
    const { code, stderr } = await run(t, {
      NOMOS_OTLP_ENDPOINT: `http://127.0.0.1:${port}`,
      OTEL_EXPORTER_OTLP_PROTOCOL: "http/json",
      OTEL_EXPORTER_OTLP_TRACES_PROTOCOL: protocol,
    });
    assert.equal(code, 0);
    assert.match(stderr, /rejected 3 of a trace's spans: too old/);
  });
}

test("nomos-run sends no traces if OpenTelemetry is turned off, or its protocol is unknown", async (t) => {
  let requests = 0;
  const server = createServer((_request, response) => response.end(String(++requests)));
  const NOMOS_OTLP_ENDPOINT = `http://127.0.0.1:${await portOf(t, server)}`;
  for (const [env, warning] of [
    [{ OTEL_SDK_DISABLED: "TRUE" }, /^$/],
    [{ OTEL_TRACES_EXPORTER: "none" }, /^$/],
    [
      { OTEL_EXPORTER_OTLP_PROTOCOL: "http/json" },
      /disabled: OTEL_EXPORTER_OTLP_PROTOCOL must be grpc or http\/protobuf/,
    ],
  ] as const) {
    const { code, stderr } = await run(t, { NOMOS_OTLP_ENDPOINT, ...env });
    assert.deepEqual([code, requests], [0, 0]);
    assert.match(stderr, warning);
  }
});

test("the metrics server accepts an IPv6 address", async (t) => {
  const hasIpv6 = Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === "::1"));
  const { code, stderr } = await run(t, {}, "--metrics-port", "[::1]:0");
  assert.equal(code, hasIpv6 ? 0 : 64);
  assert.match(stderr, hasIpv6 ? /metrics are at http:\/\/\[::1\]:\d+\/metrics/ : /can't use \[::1\]:0/);
});

test("nomos-run warns when traces and metrics can't be delivered, and prints the endpoints", async (t) => {
  const url = `http://127.0.0.1:${await portOf(
    t,
    createServer((_request, response) => response.writeHead(400).end()),
  )}`;
  const { code, stdout, stderr } = await run(t, {
    NOMOS_OTLP_ENDPOINT: url,
    NOMOS_METRICS_OTLP_INGEST_URL: url,
    NOMOS_GRAFANA_URL: url,
    TESTNET_PRINT_ENDPOINTS: "1",
  });
  assert.equal(code, 0);
  assert.match(stderr, /the trace of sim-\w+ didn't reach http/);
  assert.match(stdout, /embedded nodes push no metrics/);
  assert.ok(
    stdout.includes(`\nTESTNET_ENDPOINTS prometheus=<disabled> grafana=${url}\nTESTNET_PPROF validator_0=http://`),
  );
});

test("the run command refuses a metrics port that is in use or out of range", async (t) => {
  for (const port of [String(await portOf(t, createServer())), "70000"]) {
    const { code, stderr } = await run(t, {}, "--metrics-port", port);
    assert.equal(code, 64);
    assert.match(stderr, /--metrics-port can't/);
  }
});

import assert from "node:assert/strict";
import test from "node:test";
import { must } from "../../../lib/core/errors.ts";
import { machineConfig as logosConfig } from "../../../lib/nodes/logos/files/config.ts";
import { dialectsOf } from "../../../lib/nodes/logos/generations/releases.ts";
import { machineConfig as nomosConfig } from "../../../lib/nodes/nomos/config.ts";
import { tracingOf, tracingOfNode } from "../../../lib/nodes/real/tracing.ts";
import { readEnvironment } from "../../../lib/plan/environment.ts";

const NODE = { name: "validator-1", host: "127.0.0.2", apiPort: 1, testingPort: 2, peerPort: 3 };
const TRACES = "http://127.0.0.1:4317";
const METRICS = "http://127.0.0.1:9090/api/v1/otlp/v1/metrics";
const read = (env: Record<string, string>) =>
  tracingOf(readEnvironment(env), { observability: { metricsOtlpIngestUrl: METRICS } });

test("nomos-run writes log filters and OTLP endpoints in the format of each node generation", () => {
  const tracing = read({ NOMOS_LOG_FILTER: "libp2p=warn, chain::leader = Debug,", NOMOS_OTLP_ENDPOINT: TRACES });
  const filters = { libp2p: "WARN", "chain::leader": "DEBUG" };
  const traces = { endpoint: TRACES, service_name: NODE.name, sample_ratio: 0.5 };
  assert.deepEqual(nomosConfig(NODE, null, tracing), {
    tracing: {
      level: "DEBUG",
      filter: { "!EnvFilter": { filters } },
      tracing: { "!Otlp": traces },
      metrics: { "!Otlp": { endpoint: METRICS, host_identifier: NODE.name } },
    },
  });
  const dialect = must(dialectsOf("0.3.1")?.[0], "a dialect");
  assert.deepEqual(logosConfig(NODE, null, tracing, { dialect, metricsForm: "variant" }), {
    tracing: {
      level: "DEBUG",
      filter: { "!Env": { filters } },
      tracing: { "!Otlp": { ...traces, protocol: "Grpc" } },
      metrics: { "!Otlp": { endpoint: METRICS, service_name: NODE.name, protocol: "Http" } },
    },
  });
});

test("a node sends traces by the protocol that the port or the user chooses, if its release can", () => {
  const sent = (url: string, protocol?: string, version = "0.3.1") => {
    const tracing = tracingOf(readEnvironment({ NOMOS_OTLP_ENDPOINT: url }), {}, protocol);
    const dialect = must(dialectsOf(version)?.[0], "a dialect");
    const config = JSON.stringify(logosConfig(NODE, null, tracing, { dialect, metricsForm: null }));
    const { endpoint, protocol: written } = JSON.parse(config).tracing.tracing["!Otlp"];
    return [endpoint, written];
  };
  assert.deepEqual(sent("http://127.0.0.1:4318"), ["http://127.0.0.1:4318/v1/traces", "Http"]);
  assert.deepEqual(sent("http://127.0.0.1/otlp/v1/traces"), ["http://127.0.0.1/otlp/v1/traces", "Http"]);
  assert.deepEqual(sent(TRACES, "http/protobuf"), [`${TRACES}/v1/traces`, "Http"]);
  assert.deepEqual(sent("http://127.0.0.1:5000", "grpc"), ["http://127.0.0.1:5000", "Grpc"]);
  assert.deepEqual(sent("http://127.0.0.1:5000", undefined, "0.2.0"), ["http://127.0.0.1:5000", undefined]);
});

test("metrics that go to the user's server have the run's id in their service name", () => {
  const dialect = must(dialectsOf("0.3.1")?.[0], "a dialect");
  const namesOf = (env: Record<string, string>) => {
    const tracing = tracingOfNode(read(env), NODE.name, "run-7", null);
    const configs = [
      logosConfig(NODE, null, tracing, { dialect, metricsForm: "mapping" }),
      nomosConfig(NODE, null, tracing),
    ];
    return configs.map((config) => /"(?:service_name|host_identifier)":"([^"]*)"/.exec(JSON.stringify(config))?.[1]);
  };
  assert.deepEqual(namesOf({}), ["run-7/validator-1", "run-7/validator-1"]);
  assert.deepEqual(namesOf({ NOMOS_METRICS_PLAIN_NAMES: "1" }), ["validator-1", "validator-1"]);
});

test("environment variables override the defaults and the plan", () => {
  const { level, metricsUrl, env } = read({
    LOGOS_BLOCKCHAIN_LOG_LEVEL: "warn",
    NOMOS_LOG_FILTER: "chain=trace",
    NOMOS_OTLP_METRICS_ENDPOINT: TRACES,
    OTEL_METRIC_EXPORT_INTERVAL: "2000",
  });
  assert.deepEqual(
    [level, metricsUrl, env],
    ["WARN", TRACES, { OTEL_METRIC_EXPORT_INTERVAL: "2000", NO_COLOR: "1", RUST_BACKTRACE: "1" }],
  );
});

for (const [name, value] of Object.entries({
  NOMOS_LOG_LEVEL: "loud",
  NOMOS_LOG_FILTER: "libp2p",
  NOMOS_OTLP_ENDPOINT: "http://user:canary@127.0.0.1",
  NOMOS_OTLP_METRICS_ENDPOINT: "localhost:9090",
  OTEL_METRIC_EXPORT_INTERVAL: "5s",
})) {
  test(`planning rejects a malformed ${name}, but only for real nodes`, () => {
    const environment = readEnvironment({ [name]: value });
    const message = new RegExp(`^${name} is "(?!.*canary)`);
    assert.throws(() => tracingOf(environment, {}), { code: "NR-PLAN-ENVIRONMENT", message });
  });
}

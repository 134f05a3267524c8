import assert from "node:assert/strict";
import test from "node:test";
import { must } from "../../../../lib/core/errors.ts";
import type { ValidationError } from "../../../../lib/model/validation-error.ts";
import { type MetricsForm } from "../../../../lib/nodes/logos/dialect.ts";
import { dialectsOf } from "../../../../lib/nodes/logos/generations/releases.ts";
import { releaseLimits } from "../../../../lib/nodes/logos/release-limits.ts";
import { tracingOf } from "../../../../lib/nodes/real/tracing.ts";
import { readEnvironment } from "../../../../lib/plan/environment.ts";
import { scenario } from "../../../../lib/scenario/builder/scenario.ts";
import { plannedForRealNodes } from "./planned.ts";

const URL = "http://127.0.0.1:4318/v1/metrics";
const LACK = "logos-blockchain-node 0.2.0 accepts no known setting for pushing metrics over HTTP";
const plain = () =>
  scenario("limits")
    .topologyWith((t) => t.networkFull().validators(1))
    .withRunDuration("3m");
const demanding = () =>
  plain()
    .inscriptionsWith((messages) => messages.rate(1))
    .expectThreshold("max(resources.residentMiB) < 900")
    .expectThreshold("max(mempool_transactions_pending) <= 100")
    .withMetricsOtlpIngestUrl(URL);

function limitsOf(written: ReturnType<typeof plain>, version: string, metricsForm: MetricsForm | null, env = {}) {
  const plan = plannedForRealNodes(written.build());
  const program = { path: "/node", version, dialect: must(dialectsOf(version)?.[0], "a dialect"), metricsForm };
  const { validationErrors, warnings } = releaseLimits(plan, program, tracingOf(readEnvironment(env), plan));
  const shown = ({ path, message, hint }: ValidationError) => `${path}: ${message} | ${hint}`;
  return { validationErrors: validationErrors.map(shown), warnings: warnings.map(shown) };
}

test("a program that pushes metrics and pays for inscriptions can run a plan that needs both", () => {
  assert.deepEqual(limitsOf(demanding(), "0.3.6", "mapping"), { validationErrors: [], warnings: [] });
});

test("a program that can't push metrics causes only a warning if the plan needs none", () => {
  assert.deepEqual(limitsOf(plain(), "0.2.0", null), {
    validationErrors: [],
    warnings: [`nodeKind: ${LACK}, so the run records none | To get the nodes' metrics, use release 0.2.1 or later.`],
  });
});

test("a plan with mining is refused for a release that can't mine", () => {
  const mining = () => plain().chainWith({ mining: {} });
  assert.match(limitsOf(mining(), "0.2.2", "variant").validationErrors.join(), /0\.2\.2 can't mine rewards/);
  assert.deepEqual(limitsOf(mining(), "0.3.0", "variant").validationErrors, []);
});

test("each part of a plan that needs what the release lacks is refused", () => {
  assert.deepEqual(limitsOf(demanding(), "0.2.0", null), {
    validationErrors: [
      `expectations.thresholds.options.limits.1: the threshold on max(mempool_transactions_pending) needs the nodes' metrics, but ${LACK} | Remove the threshold, or use release 0.2.1 or later.`,
      `observability.metricsOtlpIngestUrl: the nodes should push their metrics to ${URL}, but ${LACK} | Remove the URL, or use release 0.2.1 or later.`,
    ],
    warnings: [],
  });
  const { validationErrors } = limitsOf(plain(), "0.2.0", null, { NOMOS_OTLP_METRICS_ENDPOINT: URL });
  assert.match(validationErrors.join(), /\| Unset NOMOS_OTLP_METRICS_ENDPOINT, or /);
});

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { must } from "../../../../lib/core/errors.ts";
import { loopbackCandidates } from "../../../../lib/deployers/local/addresses.ts";
import type { Binding } from "../../../../lib/model/backend/binding.ts";
import type { Plan } from "../../../../lib/model/plan.ts";
import { type MetricsForm } from "../../../../lib/nodes/logos/dialect.ts";
import { machineConfig, type ProgramForms } from "../../../../lib/nodes/logos/files/config.ts";
import { filesOf } from "../../../../lib/nodes/logos/files/files.ts";
import { dialectsOf } from "../../../../lib/nodes/logos/generations/releases.ts";
import { tracingOf } from "../../../../lib/nodes/real/tracing.ts";
import { readEnvironment } from "../../../../lib/plan/environment.ts";
import { scenario } from "../../../../lib/scenario/builder/scenario.ts";
import { begin } from "../../../stand-in/command/begin.ts";
import { scratch } from "../../../support/program.ts";
import { plannedForRealNodes } from "./planned.ts";

function bindingOf(plan: Plan): Binding {
  const names = plan.topology.nodes.map(({ name }) => name);
  const [candidate] = loopbackCandidates("files", names);
  return {
    runId: "20261221-120000-files-a1b2c3",
    chainStartMs: 1_800_000_000_000,
    nodes: [...must(candidate, "addresses").nodes],
  };
}

const RELEASES = ["0.2.0", "0.2.2", "0.0.0", "0.3.0", "0.3.2", "0.3.3", "0.3.7", "0.4.4"];

/** Runs the stand-in's `--check-config` on a folder, as the given release. */
function check(folder: string, release: string): unknown {
  const args = [join(folder, "user.yaml"), "--deployment", join(folder, "deployment.yaml"), "--check-config"];
  process.env["STAND_IN_VERSION"] = release;
  try {
    return begin(args, {});
  } finally {
    delete process.env["STAND_IN_VERSION"];
  }
}

for (const count of [1, 3, 10]) {
  test(`every release accepts the configuration files of a ${count}-node network`, (t) => {
    const folder = scratch(t);
    const written = scenario("files")
      .topologyWith((topology) => topology.networkFull().validators(count))
      .wallets(12)
      .withRunDuration("3m");
    const plan = plannedForRealNodes(written.build());
    const binding = bindingOf(plan);
    for (const release of RELEASES) {
      const dialect = must(dialectsOf(release)?.[0], `the dialect of ${release}`);
      for (const { name } of plan.topology.nodes) {
        for (const { path, content } of filesOf(plan, binding, dialect, name))
          writeFileSync(join(folder, path), content);
        assert.deepEqual(check(folder, release), { code: 0, output: "Configs are valid! ✅" });
      }
    }
  });
}

const dialectOf = (release: string) => must(dialectsOf(release)?.[0], `the dialect of ${release}`);
const VALID = /^Configs are valid/;
const UNKNOWN =
  /^Error: Unrecognized fields in value: \["tracing\.metrics\.endpoint", ?"tracing\.metrics\.service_name"/;
const FORMS: [release: string, filesOf: string, metricsForm: MetricsForm | null, answer: RegExp][] = [
  ["0.2.0", "0.2.0", null, VALID],
  ["0.2.0", "0.2.0", "variant", /missing field `host_identifier`/],
  ["0.2.0", "0.2.2", null, /Unrecognized fields in value: \["tracing\.tracing\.protocol"\]/],
  ["0.2.2", "0.2.2", "variant", VALID],
  ["0.2.2", "0.2.0", null, /missing field `protocol`/],
  ["0.2.2", "0.0.0", null, /missing field `block_root`/],
  ["0.3.0", "0.3.0", "variant", VALID],
  ["0.3.0", "0.0.0", null, /missing field `eras`/],
  ["0.3.2", "0.3.3", null, /expected a decimal point/],
  ["0.3.3", "0.3.2", null, /time unit needed/],
  ["0.4.4", "0.4.4", "mapping", VALID],
  ["0.4.4", "0.3.7", null, /expected a Value::Tagged enum/],
  ["0.3.1", "0.3.1", "variant", VALID],
  ["0.3.1", "0.3.1", "mapping", /invalid type: map, expected a Value::Tagged enum/],
  ["0.3.2", "0.3.2", "mapping", VALID],
  ["0.3.2", "0.3.2", "variant", UNKNOWN],
];

for (const [release, written, metricsForm, answer] of FORMS) {
  const what = `the files of ${written} with traces and ${metricsForm ? `metrics as a ${metricsForm}` : "no metrics"}`;
  test(`release ${release} ${answer === VALID ? "accepts" : "refuses"} ${what}`, (t) => {
    const folder = scratch(t);
    const plan = plannedForRealNodes(
      scenario("files")
        .topologyWith((topology) => topology.networkFull().validators(1))
        .withRunDuration("3m")
        .build(),
    );
    const binding = bindingOf(plan);
    const node = must(binding.nodes[0], "a node");
    const url = "http://127.0.0.1:4317";
    const tracing = tracingOf(readEnvironment({ NOMOS_OTLP_ENDPOINT: url, NOMOS_OTLP_METRICS_ENDPOINT: url }), plan);
    const forms: ProgramForms = { dialect: dialectOf(written), metricsForm };
    const patch = machineConfig(node, null, tracing, forms);
    for (const { path, content } of filesOf(plan, binding, dialectOf(written), node.name, patch))
      writeFileSync(join(folder, path), content);
    assert.match((check(folder, release) as { output: string }).output, answer);
  });
}

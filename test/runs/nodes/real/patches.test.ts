import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import test from "node:test";
import type { NodeKind } from "../../../../lib/model/node/node-kind.ts";
import type { Json } from "../../../../lib/model/plan.ts";
import { createLogosKind } from "../../../../lib/nodes/logos/kind.ts";
import { createNomosKind } from "../../../../lib/nodes/nomos/kind.ts";
import { scratch } from "../../../support/program.ts";
import { planOf } from "../../../support/recording.ts";

const STAND_INS = resolve(import.meta.dirname, "../../../stand-in");

/** Gives each validator one of the patches, and returns `path: message` of each validation error. */
async function validationErrorsOf({ program }: NodeKind, patches: readonly Json[]): Promise<string[]> {
  const plan = planOf({ validators: patches.length, executors: 0 });
  const nodes = plan.topology.nodes.map((node, i) => ({ ...node, configPatch: patches[i] ?? {} }));
  const prepared = await program.prepare({ runId: "test", plan: { ...plan, topology: { ...plan.topology, nodes } } });
  return (prepared.validationErrors ?? []).map(({ path, message }) => `${path}: ${message}`);
}

test("a patch that the logos program refuses is traced to its node and key", async () => {
  const fine = { tracing: { level: "DEBUG" } };
  const found = await validationErrorsOf(createLogosKind({}, join(STAND_INS, "logos-blockchain-node")), [
    fine,
    { api: { backend: { max_body_sise: 1_000 } } },
    { ...fine, cryptarchia: { service: { bootstrap: { prolonged_bootstrap_period: "5s" } } } },
    { blend: { common: { minimum_network_size: 2 } } },
  ]);
  const refused = (index: number, key: string, why: string) =>
    `topology.configPatch.${index}: nodeConfigPatch(${index}, ...) for validator-${index}: ${key}: logos-blockchain-node refuses it: ${why}`;
  assert.deepEqual(found, [
    refused(1, "api.backend.max_body_sise", 'Unrecognized fields in value: ["api.backend.max_body_sise"]'),
    refused(
      2,
      "cryptarchia.service.bootstrap.prolonged_bootstrap_period",
      'invalid value: string "5s", expected a decimal point',
    ),
    refused(3, "blend.common", 'Unrecognized fields in value: ["blend.common"]'),
  ]);
});

test("a patch that the nomos program refuses is reported for every node that has the patch, without the line number in the generated file", async (t) => {
  const path = join(scratch(t), "nomos-node");
  const script = `#!/bin/sh
[ "$1" = --version ] && echo nomos-node 0.1.0 && exit
line=$(/bin/grep -n LOUD config.yaml) || exit 0
echo "Error: tracing.level: invalid log level at line \${line%%:*} column 3" >&2
exit 1
`;
  writeFileSync(path, script, { mode: 0o755 });
  const wrong = { http: { backend_settings: { timeout: 5 } }, tracing: { level: "LOUD" } };
  const kind = createNomosKind({ NOMOS_CIRCUITS: join(STAND_INS, "nomos/circuits") }, path);
  assert.deepEqual(
    await validationErrorsOf(kind, [wrong, { tracing: { level: "DEBUG" } }, wrong]),
    [0, 2].map(
      (i) =>
        `topology.configPatch.${i}: nodeConfigPatch(${i}, ...) for validator-${i}: tracing.level: nomos-node refuses it: invalid log level`,
    ),
  );
});

import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import test from "node:test";
import { SLOW } from "../support/marks.ts";
import { importScenario } from "../support/scenario-file.ts";
import { simulate } from "../support/simulate.ts";

/** Scenarios with custom nodes, which can run only as real processes. */
const OWN_NODES = ["custom-node-kind"];

const scenarios = globSync(join(resolve(import.meta.dirname, "../.."), "scenarios/*.scenario.ts"))
  .toSorted()
  .filter((path) => !OWN_NODES.some((name) => basename(path).startsWith(name)));

for (const path of scenarios) {
  test(`${basename(path)} passes unchanged in a simulation`, SLOW, async () => {
    const { default: plan } = await importScenario(path);
    const { report } = await simulate(plan, { seed: "scenarios" });
    assert.equal(report.verdict, "passed", `${report.why} ${JSON.stringify(report.errors)}`);
  });
}

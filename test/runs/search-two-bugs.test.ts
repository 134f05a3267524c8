import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { nomosRun, scratch } from "../support/program.ts";

const SOURCE = `import { scenario } from "nomos-run";
export default scenario("two").topologyWith((t) => t.validators(2))
  .withExpectation({ name: "own", dependsOnPace: false, judge({ plan }) {
    const kinds = plan.topology.nodes.length === 1 ? ["alone"] : process.env.KINDS.split(" ");
    return { outcome: "failed", summary: "broken", violations: kinds.map((kind) => ({ kind, text: kind, fields: {} })) };
  } })
  .withRunDuration("10s").exploreWith({ nodes: 2, faultCount: 0 }).build();`;

test("a search reports a second bug that appeared only while it shrank the first", async (t) => {
  const options = { cwd: scratch(t), env: { KINDS: "alpha" } };
  writeFileSync(join(options.cwd, "two.scenario.ts"), SOURCE);
  const { stdout } = await nomosRun(
    t,
    ["explore", "two.scenario.ts", "--trials", "1", "--seed", "1", "--jobs", "1"],
    options,
  );
  assert.match(stdout, /1 finding.*shrinking +also met own: alone\n/s);
});

test("shrink --expectation selects one of two bugs of the same check by the name that a search would give it", async (t) => {
  const options = { cwd: scratch(t), env: { KINDS: "alpha beta" } };
  writeFileSync(join(options.cwd, "two.scenario.ts"), SOURCE);
  await nomosRun(t, ["run", "two.scenario.ts", "--backend", "sim", "--seed", "1"], options);
  const shrink = (name: string) =>
    nomosRun(t, ["shrink", "latest", "--expectation", name, "--budget", "0s", "--json"], options);
  assert.match((await shrink("own: gamma")).stderr, /These have failed: own: alpha, own: beta\./);
  assert.equal(JSON.parse((await shrink("own: beta")).stdout).trace.bug, "own: beta");
});

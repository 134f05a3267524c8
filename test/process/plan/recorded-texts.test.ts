import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { nomosRun, scratch } from "../../support/program.ts";

const SCENARIO = `import { scenario } from "nomos-run";
const deep = {};
let inner = deep;
for (let i = 0; i < 100_000; i++) inner = inner.a = {};
const judge = () => ({ outcome: "passed", summary: "", figures: {}, limits: {}, findings: [] });
const plan = (name, options) => scenario(name).topologyWith((t) => t.validators(1)).withGrafanaUrl("http://grafana")
  .withRunDuration("30s").withExpectation({ name: "own", options, judge }).build();
export const url = plan("url", { from: "http://me:canary@mirror/x" });
export const nested = plan("nested", deep);
export const wild = plan("wild", { text: "\\u009b31m\\u202e ##[error]forged" });
`;

test("the plan command refuses passwords and deep nesting in a plan, and escapes control characters in its output", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "a.scenario.ts"), SCENARIO);
  const said = async (...args: string[]) => {
    const { stdout, stderr } = await nomosRun(t, ["plan", ...args], { cwd });
    assert.ok(!(stdout + stderr).includes("canary"), stdout + stderr);
    return stdout + stderr;
  };
  const url = await said("a.scenario.ts#url", "--set", "observability.grafanaUrl=http://me:canary@grafana");
  assert.match(url, /NR-PLAN-URL\n +expectations\.own\.options\.from is a URL with a password/);
  assert.match(url, /--set observability\.grafanaUrl=http:\/\/\*\*\*@grafana {2}NR-PLAN-URL\n/);
  assert.match(await said("a.scenario.ts#nested"), /NR-PLAN-JSON\n.* is more than 500 levels deep\n/);
  for (const how of [[], ["--json"]]) {
    const wild = await said("a.scenario.ts#wild", ...how);
    assert.match(wild, /forged/);
    assert.doesNotMatch(wild, /[\u0080-\u009f\u202e]|##\[/);
  }
});

import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { nomosRun, scenario, scratch } from "../../support/program.ts";

/** Keeps a network of one container up while `work` runs. */
export async function withNetwork(
  t: TestContext,
  env: Record<string, string>,
  work: (network: { cwd: string; runId: string; api: string }) => Promise<void>,
): Promise<void> {
  const cwd = scratch(t);
  const flags = ["--set", "nodes=1", "--backend", "compose", "--profile", "fast", "--json"];
  const up = await nomosRun(t, ["up", scenario("smoke"), ...flags], { cwd, env });
  assert.equal(up.code, 0, up.stdout + up.stderr);
  const { run: runId, nodes } = JSON.parse(up.stdout);
  const failure = await work({ cwd, runId, api: nodes[0].api }).catch((error: unknown) => error);
  const down = await nomosRun(t, ["down", "latest"], { cwd, env });
  assert.ifError(failure);
  assert.equal(down.code, 0, down.stdout + down.stderr);
}

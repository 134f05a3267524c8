import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { basename } from "node:path";
import test from "node:test";
import { waitFor } from "../../../../lib/core/wait.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { awaitEvent, latestRun, nomosRun, readReport, scenario, scratch, start } from "../../../support/program.ts";
import { nothingLeft, SOON_GONE_MS } from "../engine-fixture.ts";
import { contextOf, deafProxy, secureEngine, sshServer } from "../ways-to-engine.ts";

const ONE_NODE = [scenario("smoke"), "--set", "nodes=1", "--deployer", "compose", "--profile", "fast"];

/** Checks that nothing is left of a run or of its connection to the engine. */
async function allGone(cwd: string, temporary: string, env: Record<string, string>): Promise<void> {
  await nothingLeft(basename(latestRun(cwd)), 60_000, env);
  await waitFor({
    clock: systemClock,
    what: "sockets to the engine to be removed",
    timeoutMs: 60_000,
    intervalMs: 50,
    look: () => {
      const left = readdirSync(temporary).filter((name) => name.startsWith("nomos-run-ssh-"));
      return left.length === 0 ? { done: true, value: undefined } : { done: false, seen: left.join(", ") };
    },
  });
}

for (const [how, signal] of [
  ["is interrupted with Ctrl-C", "SIGINT"],
  ["is killed", "SIGKILL"],
] as const) {
  test(`a run over ssh leaves nothing behind when it ${how}`, async (t) => {
    const { url, env } = await sshServer(t);
    const [cwd, temporary] = [scratch(t), scratch(t)];
    const fixture = { ...env, DOCKER_HOST: url, TMPDIR: temporary };
    const run = start(t, ONE_NODE, { cwd, env: fixture, ownGroup: true });
    await awaitEvent(cwd, "a node", (event) => event.type === "node.started");
    // Like a terminal, signals the whole foreground group.
    process.kill(signal === "SIGINT" ? -run.pid : run.pid, signal);
    const { code, stderr } = await run.finished;
    if (signal === "SIGINT") assert.equal(code, 130, stderr);
    await allGone(cwd, temporary, env);
  });
}

test("down reaches a TLS engine without the original context, and ignores proxies", async (t) => {
  const proxy = await deafProxy(t);
  const context = contextOf(t, await secureEngine(t));
  const cwd = scratch(t);
  const env = { ...proxy.env, ...context, DOCKER_CLIENT_TIMEOUT: "60" };
  const args = ["up", ...ONE_NODE];
  const up = await nomosRun(t, args, { cwd, env });
  assert.equal(up.code, 0, up.stdout + up.stderr);
  // Deprecation warnings from dependencies must not reach the user.
  assert.doesNotMatch(up.stderr, /Deprecation|DEP0/);
  const down = await nomosRun(t, ["down", "latest"], { cwd, env: { ...proxy.env, DOCKER_HOST: "unix:///nowhere" } });
  assert.equal(down.code, 0, down.stdout + down.stderr);
  await nothingLeft(readReport(latestRun(cwd)).runId, SOON_GONE_MS);
  assert.equal(proxy.asked(), 0);
});

import assert from "node:assert/strict";
import test from "node:test";
import { createComposeDeployer } from "../../../../lib/deployers/compose/compose.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { standInPlan } from "../../../process/deployers/stand-in/kind.ts";
import { listenAt, openTransport, startOn } from "../../../process/deployers/start-on.ts";
import { sshServer, virtualEngine } from "../ways-to-engine.ts";

/** Enough nodes to exceed sshd's limits for concurrent logins and for sessions per connection. */
const NODES = 12;

test(`the compose backend runs and removes ${NODES} nodes on a remote Docker Engine with one ssh login for the runner and one for its tunnel`, async (t) => {
  const { url, env, logins } = await sshServer(t);
  // Put the test's ssh first on this process's PATH too.
  Object.assign(process.env, env);
  const deployer = createComposeDeployer({ env: { ...process.env, DOCKER_HOST: url }, openTransport });
  await using run = await startOn(deployer, standInPlan(NODES));
  const { cluster } = run;
  assert.equal(cluster.running().length, NODES);
  await Promise.all(["validator-3", "validator-11"].map((name) => cluster.control.restart(name)));
  assert.equal(cluster.running().filter(({ start }) => start === 2).length, 2);
  assert.deepEqual(await run.sweep(), []);
  assert.deepEqual(await run.left(), []);
  assert.equal(logins(), 2);
});

test("a restarting node waits until Docker in a virtual machine has released its port", async (t) => {
  const env = { DOCKER_HOST: await virtualEngine(t) };
  await using run = await startOn(createComposeDeployer({ env, openTransport }), standInPlan(1));
  const { control } = run.cluster;
  await control.stop("validator-0");
  const forwarder = await listenAt(run.cluster.node("validator-0").bound);
  const started = control.start("validator-0");
  const began = systemClock.now();
  // Keep the port in use for 6 s, which is longer than a Docker Engine outside a virtual machine ever does.
  await systemClock.sleep(6_000);
  await forwarder[Symbol.asyncDispose]();
  await started;
  assert.ok(systemClock.now() - began >= 6_000);
  assert.equal(run.cluster.running().length, 1);
});

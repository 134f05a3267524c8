import assert from "node:assert/strict";
import test from "node:test";
import { AS_ROOT, assertLoopback, listeners, statusOf } from "../../../support/listening.ts";
import { withNetwork } from "../closed-network.ts";
import { OwnEngine } from "../second-engine.ts";
import { sshServer } from "../ways-to-engine.ts";

test("a run reaches its nodes on a machine to which only ssh leads, and opens no port there", AS_ROOT, async (t) => {
  const engine = new OwnEngine(t);
  await engine.start();
  const { url, env } = await sshServer(t);
  await withNetwork(t, { ...env, DOCKER_HOST: url + engine.url.slice("unix://".length) }, async ({ api }) => {
    assert.equal(await statusOf(`${api}/cryptarchia/info`), 200);
    const there = (await listeners(engine.inside)).map(({ socket }) => socket);
    assertLoopback(there, 2);
  });
});

import assert from "node:assert/strict";
import test from "node:test";
import { waitFor } from "../../../lib/core/wait.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { AS_ROOT, assertLoopback, listeners, STRANGER, socketsOfRun, statusOf } from "../../support/listening.ts";
import { withNetwork } from "./closed-network.ts";
import { docker, projectOf } from "./engine-fixture.ts";
import { plainEngine } from "./ways-to-engine.ts";

/** Lists the sockets of this machine that have one of the ports that a run's node has published. */
async function publishedSockets(runId: string): Promise<string[]> {
  const [id = ""] = (await docker("ps", "-qf", `label=nomos-run.run=${runId}`, "-f", "label=nomos-run.node")).split(
    "\n",
  );
  const ports: readonly string[] = (await docker("port", id)).match(/:\d+$/gm) ?? [];
  return (await listeners())
    .map(({ socket }) => socket)
    .filter((socket) => ports.some((port) => socket.endsWith(port)));
}

test("a run on a local Docker Engine listens only on loopback", AS_ROOT, async (t) => {
  await withNetwork(t, {}, async ({ cwd, runId }) => {
    assertLoopback([...(await socketsOfRun(cwd)), ...(await publishedSockets(runId))], 2);
  });
});

test(
  "a run on a remote Docker Engine listens only on loopback, and its tunnel refuses other users",
  AS_ROOT,
  async (t) => {
    await withNetwork(t, { DOCKER_HOST: await plainEngine(t) }, async ({ cwd, runId, api }) => {
      const own = await socketsOfRun(cwd);
      assert.ok(own.includes(`tcp ${new URL(api).host}`), "the tunnel serves the node's API");
      assertLoopback([...own, ...(await publishedSockets(runId))], 4);
      const url = `${api}/cryptarchia/info`;
      assert.deepEqual([await statusOf(url), await statusOf(url, undefined, STRANGER)], [200, 0]);

      await docker("kill", `${projectOf(runId)}_tunnel`);
      await waitFor({
        clock: systemClock,
        what: "the tunnel to open again",
        timeoutMs: 60_000,
        intervalMs: 100,
        look: async () =>
          (await statusOf(url)) === 200 ? { done: true, value: null } : { done: false, seen: "closed" },
      });
    });
  },
);

// This test overloads the engine on purpose, so it is in the folder whose tests run one at a time.
import assert from "node:assert/strict";
import test from "node:test";
import { createComposeDeployer } from "../../../../lib/deployers/compose/compose.ts";
import type { NodeEnd } from "../../../../lib/model/backend/cluster.ts";
import { standInPlan } from "../../../process/deployers/stand-in/kind.ts";
import { openTransport, startOn } from "../../../process/deployers/start-on.ts";
import { eventually } from "../../../support/eventually.ts";

const deployer = createComposeDeployer({ env: {}, openTransport });

test("the compose backend reports every node that runs out of memory, even if a busy engine learns of it only after the exit", async () => {
  const plan = standInPlan(10);
  await using run = await startOn(deployer, { ...plan, topology: { ...plan.topology, limits: { memoryMiB: 100 } } });
  const { cluster } = run;
  const ends: NodeEnd[] = [];
  cluster.onEnd((end) => ends.push(end));
  const exhaust = async ({ name }: { name: string }) => {
    const { reach } = cluster.node(name).bound;
    for (let start = 1; start <= 4; start++) {
      if (start > 1) await cluster.control.start(name);
      await eventually(`the exit of ${name}`, async () => {
        await fetch(`http://${reach?.host}:${reach?.apiPort}`, { method: "POST" }).catch(() => undefined);
        assert.equal(cluster.node(name).state, "stopped");
      });
    }
  };
  await Promise.all(plan.topology.nodes.map(exhaust));
  assert.deepEqual(
    ends.map(({ why }) => why),
    Array(40).fill("SIGKILL, out of memory: its container's limit is 100 MiB"),
  );
});

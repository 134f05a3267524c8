// This test overloads the engine on purpose, so it is in the folder whose tests run one at a time.
import assert from "node:assert/strict";
import test from "node:test";
import { createComposeDeployer } from "../../../../lib/deployers/compose/compose.ts";
import type { NodeEnd } from "../../../../lib/model/backend/cluster.ts";
import { eventually } from "../../../support/eventually.ts";
import { repeats } from "../../../support/repeats.ts";
import { standInPlan } from "../../../unit/deployers/processes/stand-in/kind.ts";
import { openTransport, startOn } from "../../../unit/deployers/processes/start-on.ts";

const NODES = 10;
/** A busy engine learns late of about one in ten kills. */
const STARTS = repeats({ usual: 2, thorough: 4 });

const deployer = createComposeDeployer({ env: {}, openTransport });

test("reports every node that runs out of memory, even if a busy engine learns of it only after the exit", async () => {
  const plan = standInPlan(NODES);
  await using run = await startOn(deployer, { ...plan, topology: { ...plan.topology, limits: { memoryMiB: 100 } } });
  const { cluster } = run;
  const ends: NodeEnd[] = [];
  cluster.onEnd((end) => ends.push(end));
  const exhaust = async ({ name }: { name: string }) => {
    const { reach } = cluster.node(name).bound;
    for (let start = 1; start <= STARTS; start++) {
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
    Array(NODES * STARTS).fill("SIGKILL, out of memory: its container's limit is 100 MiB"),
  );
});

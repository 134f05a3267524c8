import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:net";
import test from "node:test";
import { waitFor } from "../../../lib/core/wait.ts";
import { loopbackCandidates, portCandidates } from "../../../lib/deployers/local/addresses.ts";
import { createLocalDeployer, type LocalDeployerOptions } from "../../../lib/deployers/local/local.ts";
import { reserveAddresses } from "../../../lib/deployers/local/reserve.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import type { Plan } from "../../../lib/model/plan.ts";
import type { BackendUnderTest } from "../../process/deployers/backend-under-test.ts";
import { conformance } from "../../process/deployers/conformance.ts";
import { standInPlan } from "../../process/deployers/stand-in/kind.ts";
import { listenAt, openTransport, type Reserved, startOn } from "../../process/deployers/start-on.ts";

const startLocal = (plan: Plan, candidates: NonNullable<LocalDeployerOptions["candidates"]>, reserved?: Reserved) =>
  startOn(createLocalDeployer({ openTransport, candidates }), plan, reserved);

function local(name: string, candidates: NonNullable<LocalDeployerOptions["candidates"]>): BackendUnderTest {
  return {
    name,
    start: (plan) => startLocal(plan, candidates),

    async crash(node) {
      process.kill(Number(node.handle.replace("pid ", "")), "SIGKILL");
    },

    sharedPorts: {
      take: (cluster, node) => listenAt(cluster.node(node).bound),

      taken: ({ planned, bound }) => ({
        code: "NR-LOCAL-PORT-TAKEN",
        text: new RegExp(`${planned.name} can't start: ${bound.host}:${bound.apiPort}, held by pid \\d+ \\(`),
      }),
    },
  };
}

conformance({ ...local("local backend with an address per node", loopbackCandidates), commandLine: { flags: [] } });
conformance(local("local backend with one shared address", portCandidates));

test("a run's address reservation isn't reported as a leftover if the next run takes the addresses immediately", async () => {
  const [only = assert.fail()] = loopbackCandidates(`successor-${process.pid}`, ["validator-0"]);
  await using run = await startLocal(standInPlan(1), () => [only]);
  assert.ok((await run.left()).some(({ kind }) => kind === "socket"));
  await run.sweep();
  const next = await reserveAddresses([only], new AbortController().signal);
  const left = await run.left();
  await next.release();
  assert.deepEqual(left, []);
});

test("the local backend names the process that holds a node's port if the node's first start fails", async () => {
  const thief = createServer();
  await using run = await startLocal(standInPlan(2), loopbackCandidates, async ({ nodes: [, node] }) => {
    thief.listen({ host: node?.host ?? "", port: node?.peerPort ?? 0 });
    await once(thief, "listening");
  });
  try {
    const why = await waitFor({
      clock: systemClock,
      what: "validator-1 to end",
      timeoutMs: 20_000,
      intervalMs: 10,
      look: () => {
        const node = run.cluster.node("validator-1");
        return node.state === "stopped"
          ? { done: true, value: node.why ?? "" }
          : { done: false, seen: "it is running" };
      },
    });
    assert.match(
      why,
      new RegExp(`^NR-LOCAL-PORT-TAKEN: 127\\.\\d+\\.\\d+\\.3:18\\d82, held by pid ${process.pid} \\(`),
    );
  } finally {
    thief.close();
  }
});

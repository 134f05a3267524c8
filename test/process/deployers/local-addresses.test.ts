import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:net";
import test from "node:test";
import { CodedError } from "../../../lib/core/errors.ts";
import { loopbackCandidates, MOST_NODES_IN_BLOCK, portCandidates } from "../../../lib/deployers/local/addresses.ts";
import { createLocalDeployer } from "../../../lib/deployers/local/local.ts";
import { reserveAddresses } from "../../../lib/deployers/local/reserve.ts";
import { resolve } from "../../../lib/plan/resolve.ts";
import { RefusedPlan } from "../../../lib/plan/written.ts";
import { scenario } from "../../../lib/scenario/builder/scenario.ts";
import { registryOf } from "../../support/simulate.ts";

const names = (count: number) => Array.from({ length: count }, (_, i) => `validator-${i}`);
const never = new AbortController().signal;
/** Returns a run id that is unique to this process, so that no other process takes the run's addresses. */
const own = (runId: string) => `${runId}-${process.pid}`;

async function listen(port: number, host?: string) {
  const server = createServer().listen({ port, ...(host === undefined ? {} : { host }) });
  await once(server, "listening");
  return {
    async [Symbol.asyncDispose]() {
      server.close();
      await once(server, "close");
    },
  };
}

for (const [what, candidates] of [
  ["loopback addresses", loopbackCandidates],
  ["ports", portCandidates],
] as const) {
  test(`a run id always maps to the same ${what}, without duplicates or ephemeral ports`, () => {
    const [first] = candidates("run-a", names(120));
    const [again] = candidates("run-a", names(120));
    assert.deepEqual(first, again);
    assert.ok(first);
    const sockets = first.nodes.flatMap(({ host, apiPort, testingPort, peerPort }) =>
      [apiPort, testingPort, peerPort].map((port) => `${host}:${port}`),
    );
    const locks = first.locks.map(({ host, port }) => `${host}:${port}`);
    assert.equal(new Set([...sockets, ...locks]).size, 3 * 120 + first.locks.length);
    for (const socket of [...sockets, ...locks]) assert.ok(Number(socket.split(":")[1]) < 32_768, socket);
  });

  test(`the local backend gives twenty simultaneous runs with the same id different ${what}`, async () => {
    const held = await Promise.all(
      Array.from({ length: 20 }, () => reserveAddresses(candidates("same", names(5)), never)),
    );
    const taken = held.flatMap(({ nodes }) => nodes.map(({ host, apiPort }) => `${host}:${apiPort}`));
    assert.equal(new Set(taken).size, 100);
    await Promise.all(held.map((reservation) => reservation.release()));
  });
}

test("released addresses can be reserved again immediately", async () => {
  const first = await reserveAddresses(loopbackCandidates(own("again"), names(3)), never);
  await first.release();
  const second = await reserveAddresses(loopbackCandidates(own("again"), names(3)), never);
  assert.deepEqual(second.nodes, first.nodes);
  await second.release();
});

test("the local backend names the process that holds an address if no free addresses are left", async () => {
  const [only] = loopbackCandidates(own("crowded"), names(1));
  assert.ok(only);
  const { host, testingPort } = only.nodes[0] ?? assert.fail();
  await using _thief = await listen(testingPort, host);
  await assert.rejects(reserveAddresses([only], never), (error) => {
    assert.ok(error instanceof CodedError);
    assert.equal(error.code, "NR-LOCAL-ADDRESSES");
    const holder = `${host}:${testingPort}, held by pid ${process.pid} \\(.+\\)`;
    assert.match(error.message, new RegExp(`^all 1 sets of addresses are taken; the last was ${holder}$`));
    return true;
  });
});

test("the local backend refuses more nodes than there are addresses", () => {
  assert.equal([...loopbackCandidates("large", names(MOST_NODES_IN_BLOCK))][0]?.nodes.length, 4_093);
  for (const [candidates, most] of [
    [loopbackCandidates, 4_093],
    [portCandidates, 4_158],
  ] as const) {
    assert.throws(
      () => [...candidates("large", names(4_200))],
      (error) => error instanceof CodedError && error.code === "NR-LOCAL-NODES" && error.message.includes(String(most)),
    );
  }
});

test("planning refuses a network with more nodes than the machine has addresses for", () => {
  const local = createLocalDeployer({ openTransport: () => assert.fail("nothing is started") });
  const planned = (validators: number) =>
    resolve(
      scenario("large")
        .topologyWith((t) => t.networkStar().validators(validators))
        .build(),
      { drawnSeed: "large" },
      registryOf([local]),
    );
  assert.equal(local.mostNodes, 4_093);
  assert.equal(planned(4_093).plan.topology.nodes.length, 4_093);
  assert.throws(
    () => planned(5_000),
    (thrown) => {
      assert.ok(thrown instanceof RefusedPlan);
      const [problem] = thrown.problems;
      assert.equal(problem?.code, "NR-PLAN-TOO-MANY-NODES");
      assert.equal(
        `${problem.message} | ${problem.hint}`,
        "the network has 5000 nodes, but the backend local has only 4093 addresses on this machine | Remove 907 of them, or use --backend sim.",
      );
      return true;
    },
  );
});

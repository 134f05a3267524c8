import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { setTimeout } from "node:timers/promises";
import { deploy, scenario } from "../../../lib/index.ts";
import { MAIN_PATH } from "../../support/marks.ts";
import { scratch } from "../../support/program.ts";

const plan = scenario("library-steps")
  .topologyWith((t) => t.validators(3).networkFull())
  .wallets(2)
  .build();

test("simulated time stands still between a program's library calls, so the same calls produce the same events", async (t) => {
  const drive = async (idleMs: number) => {
    await using cluster = await deploy(plan, { deployer: "sim", seed: "held", out: scratch(t) });
    const height = await cluster.steps(async ({ nodes, expect }) => {
      await expect(nodes).toReachHeight(15);
      return nodes[0].chain().height;
    });
    await setTimeout(idleMs);
    assert.equal((await cluster.running[0]?.client.info())?.height, height);
    const [from, to] = cluster.wallets;
    assert.ok(from && to);
    await cluster.control.restart("validator-2");
    const { tx } = await cluster.transfer({ from, to, value: 1n });
    await cluster.waitForTransaction(tx, { within: "1m" });
    assert.equal((await cluster.close()).verdict, "passed");
    return readFileSync(join(cluster.folder, "events.ndjson"), "utf8");
  };
  assert.ok((await drive(0)) === (await drive(200)));
});

test("a failed step rejects with its line and the run folder, and fails the run", async (t) => {
  await using cluster = await deploy(plan, { deployer: "sim", out: scratch(t) });
  const steps = cluster.steps(({ nodes: [a], expect }) => expect(a).toHavePeers(3));
  await assert.rejects(steps, (error: Error & { code: string }) => {
    assert.equal(error.code, "NR-STEP-FAILED");
    assert.match(error.message, /^the step at .*steps\.test\.ts:\d+ failed: .* last seen: validator-0 has 2 peers\n/);
    return error.message.includes(cluster.folder);
  });
  assert.equal((await cluster.close()).verdict, "failed");
});

test("a simulated network from deploy() ends as interrupted if its abort signal fires while it waits for the next call", async (t) => {
  const abort = new AbortController();
  const cluster = await deploy(plan, { deployer: "sim", out: scratch(t), signal: abort.signal });
  abort.abort();
  assert.equal((await cluster.close()).verdict, "interrupted");
});

test("a program's steps start and connect processes", MAIN_PATH, async (t) => {
  const apart = scenario("apart")
    .topologyWith((topology) => topology.validators(2).securityParam(100).startedBySteps())
    .build();
  await using cluster = await deploy(apart, { out: scratch(t) });
  assert.equal(cluster.running.length, 0);
  await cluster.steps(async ({ nodes: [a, b], expect }) => {
    await a.start();
    await b.start({ peers: [a] });
    await expect([a, b]).toHavePeers(1, { within: "90s" });
  });
  assert.equal(cluster.running.length, 2);
});

test("an app pays over HTTP, with the URLs and named wallets of the cluster", async (t) => {
  const named = scenario("app")
    .topologyWith((topology) => topology.validators(1))
    .wallet("alice", { notes: [100] })
    .wallet("bob");
  await using cluster = await deploy(named.build(), { profile: "fast", out: scratch(t) });
  const { alice, bob } = cluster.namedWallets;
  assert.deepEqual([alice?.funds, bob?.funds], [100, 0]);
  const keys = { funding_public_keys: [alice?.publicKey], change_public_key: alice?.publicKey };
  const answer = await fetch(`${cluster.node("validator-0").apiUrl}/wallet/transactions/transfer-funds`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ ...keys, recipient_public_key: bob?.publicKey, amount: 10 }),
  });
  assert.equal(answer.status, 200);
  await cluster.steps(({ wallets, expect }) => expect(wallets.bob).toHaveBalance(10));
  assert.notEqual((await cluster.close()).verdict, "failed");
});

import assert from "node:assert/strict";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { temporaryFolder } from "../../../lib/host/files/temporary-folder.ts";
import type { StepsFunction } from "../../../lib/workloads/steps/steps.ts";
import { simulate } from "../../support/simulate.ts";
import { assertPassed, mesh, simulateSteps, wrongUseIn } from "../../support/steps.ts";

const shallow = () => mesh().topologyWith((t) => t.securityParam(3));

test("a node starts alone with the chain of another node's saved state", async () => {
  const run = await simulateSteps(
    async ({ nodes: [a, b], expect, snapshots }) => {
      await a.start();
      await expect(a).toReachHeight(6);
      const { tip, height } = a.chain();
      await a.stop();
      const saved = await snapshots.save("six");
      expect(saved.of(a).height).toBe(height);
      await b.restore(saved.of(a));
      await b.start({ peers: [] });
      expect(b.chain().blocks[height]?.id).toBe(tip);
    },
    mesh().topologyWith((t) => t.startedBySteps()),
  );
  assertPassed(run);
  const [saved, restored] = run.events.filter(({ type }) => type === "snapshot.saved" || type === "node.restored");
  assert.partialDeepStrictEqual(saved, { name: "six", path: "snapshots/six", nodes: ["validator-0"] });
  assert.partialDeepStrictEqual(restored, { node: "validator-1", snapshot: "six", of: "validator-0", height: 6 });
  // Check the log too: with running peers, only the log would reveal that the node had dropped its restored state and
  // synced again.
  const logged = run.events.filter((event) => event.type === "chain.logged").find(({ node }) => node === "validator-1");
  assert.deepEqual(logged?.loads, [{ height: 6 }]);
});

test("running nodes are stopped for a snapshot or a restore, and run again afterwards", async () => {
  const run = await simulateSteps(async ({ nodes: [a, b, c], expect, snapshots }) => {
    await c.stop();
    const saved = await snapshots.save("early", { nodes: [a, c] });
    expect([a, b, c].map(({ isRunning }) => isRunning)).toEqual([true, true, false]);
    await expect([a, b]).toAdvance(15);
    await b.restore(saved.of(a));
    await expect([a, b]).toShareTip({ minHeight: 15 });
  });
  assertPassed(run);
  const starts = run.events.flatMap((event) => (event.type === "node.started" && event.start > 1 ? event.node : []));
  assert.deepEqual(starts, ["validator-0", "validator-1"]);
});

test("no node is blamed when the whole network is restored to a state before its final blocks", async () => {
  const rewind: StepsFunction = async ({ nodes, expect, snapshots }) => {
    const [a] = nodes;
    const saved = await snapshots.save("early");
    await expect(nodes).toAdvance(30);
    const abandoned = a.chain().blocks[20]?.id;
    await Promise.all(nodes.map((node) => node.stop()));
    await Promise.all(nodes.map((node) => node.restore(saved.of(a))));
    await Promise.all(nodes.map((node) => node.start()));
    await expect(nodes).toReachHeight(35);
    expect(a.chain().blocks[20]?.id).not.toBe(abandoned);
  };
  const run = await simulateSteps(rewind, shallow());
  assertPassed(run);
  assert.ok(run.stream === (await simulateSteps(rewind, shallow())).stream, "concurrent restores repeat exactly");
});

test("restoring a snapshot doesn't hide a chain conflict with a node that kept running", async () => {
  const { report } = await simulateSteps(
    async ({ nodes: [a, b], ctx, expect, snapshots }) => {
      const saved = await snapshots.save("early");
      await expect([a, b]).toAdvance(10);
      await b.stop();
      await b.restore(saved.of(b));
      const cut = { delayMs: 0, jitterMs: 0, loss: 1 };
      await ctx.cluster.control.setLinks([
        { from: a.name, to: b.name, ...cut },
        { from: b.name, to: a.name, ...cut },
      ]);
      await b.start();
      await expect(b).toAdvance(10);
    },
    shallow()
      .topologyWith((t) => t.validators(2))
      .allowFaults("partition"),
  );
  assert.match(report.why, /^agreement: your partition.* split the chain for good/);
});

test("a leader that is restored from a snapshot within a slot isn't blamed for signing a second block in that slot", async () => {
  const run = await simulateSteps(
    async ({ nodes: [a], expect, snapshots }) => {
      const saved = await snapshots.save("early");
      await expect(a).toAdvance(3);
      await a.restore(saved.of(a));
      await expect(a).toAdvance(1);
    },
    mesh().topologyWith((t) => t.validators(1).slotDuration("10s").activeSlotCoeff(1)),
  );
  assertPassed(run);
  const slots = run.events.flatMap((event) => (event.type === "block.seen" ? event.slot : []));
  assert.ok(new Set(slots).size < slots.length, "the node signed twice for one slot");
});

test("a snapshot replaces an older one at its path, but no other files", async () => {
  using folder = temporaryFolder("nomos-run-snapshot-");
  const to = join(folder.path, "deep", "saved");
  assertPassed(await simulateSteps(({ snapshots }) => snapshots.save("all", { to })));
  assertPassed(await simulateSteps(({ nodes: [a], snapshots }) => snapshots.save("one", { nodes: a, to })));
  assert.deepEqual(readdirSync(to).sort(), ["snapshot.json", "validator-0.tgz"]);

  // The last two names overwrite the snapshot's own files with the user's content.
  for (const name of ["notes.txt", "backup-1.tgz", "validator-1.tgz", "validator-0.tgz", "snapshot.json"]) {
    writeFileSync(join(to, name), "mine");
    const { message } = wrongUseIn(await simulateSteps(({ snapshots }) => snapshots.save("all", { to })));
    assert.ok(message.endsWith(`saved: the folder has other files, such as ${name}`), message);
    assert.equal(readFileSync(join(to, name), "utf8"), "mine");
    rmSync(join(to, name));
  }
});

test("a run leaves its snapshots in its folder, and no unpacked state", async () => {
  using folder = temporaryFolder("nomos-run-snapshot-");
  mkdirSync(join(folder.path, "logs"));
  const plan = mesh().steps(async ({ nodes: [a], snapshots }) => a.restore((await snapshots.save("kept")).of(a)));
  assertPassed(await simulate(plan.build(), { seed: "1", folder: folder.path }));
  assert.deepEqual(readdirSync(folder.path).sort(), ["logs", "snapshots"]);
  assert.ok(existsSync(join(folder.path, "snapshots/kept/validator-2.tgz")));
});

test("misusing snapshots in a step gives an error that says what to write instead", async () => {
  const cases: [StepsFunction, RegExp][] = [
    [({ snapshots }) => snapshots.save("../out"), /"\.\.\/out" can't be the name of a snapshot .* \{ to: "PATH" \}/],
    [({ snapshots }) => snapshots.save("x", { path: "y" } as object), /no option "path" Its options are nodes and to/],
    [({ snapshots }) => snapshots.save("x", { to: import.meta.filename }), /it is not a folder/],
    [({ snapshots }) => snapshots.save("x").then(() => snapshots.save("x")), /has already saved the snapshot x/],
    [({ snapshots }) => snapshots.save("x", { nodes: [] }), /there is nothing to save/],
    [({ snapshots }) => snapshots.open(), /needs a path, unless the run started from a snapshot/],
    [async ({ nodes: [a], snapshots }) => a.restore((await snapshots.save("x")) as never), /Pass snapshot\.of\(node\)/],
    [
      async ({ nodes: [a, b], snapshots }) => (await snapshots.save("x", { nodes: a })).of(b),
      /the snapshot x has no state of validator-1 It has those of validator-0\./,
    ],
  ];
  for (const [steps, text] of cases) {
    const { message, hint } = wrongUseIn(await simulateSteps(steps));
    assert.match(`${message} ${hint}`, text);
  }
});

test("a snapshot of an older version warns that the restored chain isn't checked", async () => {
  using folder = temporaryFolder("nomos-run-test-");
  const to = join(folder.path, "saved");
  const saving = await simulateSteps(async ({ nodes, expect, snapshots }) => {
    await expect(nodes).toReachHeight(3);
    await snapshots.save("three", { to });
  });
  assertPassed(saving);
  const warnings = async () => {
    const { events } = await simulateSteps(({ nodes, expect }) => expect(nodes).toAdvance(1), mesh().fromSnapshot(to));
    return events.flatMap((event) => (event.type === "warning" ? event.text : [])).join("\n");
  };
  assert.equal(await warnings(), "");
  const path = join(to, "snapshot.json");
  const older = JSON.parse(readFileSync(path, "utf8"), (key, value) => (key === "stored" ? undefined : value));
  writeFileSync(path, JSON.stringify(older));
  assert.match(await warnings(), /can't check that validator-0 loads/);
});

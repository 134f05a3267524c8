import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { parse } from "yaml";
import { LOGOS_NODE, WITH_RACES } from "../support/logos-node.ts";
import { latestRun, nomosRun, readEvents, readReport, scratch } from "../support/program.ts";
import { undisturbed } from "../support/undisturbed.ts";

/** Runs a scenario on processes. `rest` follows the call of `scenario`. */
function run(t: TestContext, cwd: string, rest: string, ...flags: string[]) {
  const source = `import { nodeKind, scenario } from "nomos-run";\nexport default scenario("starts")${rest}.build();\n`;
  writeFileSync(join(cwd, "starts.scenario.ts"), source);
  return nomosRun(t, ["starts.scenario.ts", "--seed", "starts", ...WITH_RACES, ...flags], { cwd });
}

const EMBEDDED = `
  .topologyWith((t) => t.validators(3).startedBySteps().slotDuration("500ms").securityParam(200))
  .steps(async ({ nodes: [a, b, c], expect }) => {
    await expect(a).toRefuseToStart({ patch: { colour: "red" }, saying: /NR-NODE-CONFIG.*colour/ });
    await Promise.all([a.start(), c.start()]);
    await b.start({ peers: [a] });
    await expect([a, b]).toHavePeers(1);
    await expect(c).not.toHavePeers(1);
    await c.connect(b);
    await expect([a, b, c]).toShareTip();
    await expect([a, c]).not.toHavePeers(2);
    await b.restart({ peers: [] });
    await expect([b, c]).toHavePeers(1);
    await expect(a).not.toHavePeers(1);
  })`;

const BEHIND_RELAYS = `
  .topologyWith((t) => t.validators(3).startedBySteps().activeSlotCoeff(0.8).securityParam(100))
  .allowFaults("partition")
  .steps(async ({ nodes: [a, b, c], expect, faults, ctx }) => {
    await expect(a).toRefuseToStart({ args: ["--colour"], saying: "--colour" });
    await Promise.all([a.start(), c.start()]);
    await b.start({ downloadFrom: a });
    await c.connect(b);
    await expect([a, b, c]).toShareTip();
    await faults.partition({ targets: a }, () => expect([a, c]).not.toHavePeers(2));
    ctx.events.emit("observation", { by: "steps", data: { source: a.peerId, feeKey: b.feeKey } });
  })`;

/** The node prints its arguments. It exits if it has none, and otherwise runs until it is stopped. */
const CUSTOM = `
  .topologyWith((t) => t.nodes(2).startedBySteps())
  .withNodeKind(nodeKind({
    name: "shell",
    capabilities: ["node.join"],
    render: () => ({
      files: [],
      program: "/bin/sh",
      args: ["-c", 'echo "given $#: $1"; [ $# = 1 ] && exec /bin/sleep 600', "sh"],
      env: {},
    }),
    connect: () => null,
    lacks: async (_client, { index }) => (index === 0 ? null : "it has no quorum"),
  }))
  .steps(async ({ nodes: [a, b], expect }) => {
    await expect(b).toRefuseToStart({ saying: "given 0" });
    await a.start({ args: ["two words"] });
    await expect(a).toLog("given 1: two words");
    await b.start({ peers: [a] });
  })`;

describe("steps that start processes", { concurrency: 2 }, () => {
  it("embedded nodes have only the links that steps chose", (t) =>
    undisturbed(t, async (cwd) => {
      const { code, stdout, stderr } = await run(t, cwd, EMBEDDED);
      assert.equal(code, 0, stdout + stderr);
    }));

  it("logos nodes download the chain from the peers that the steps chose, and a partition is verified only on the links that the steps created", (t) =>
    undisturbed(t, async (cwd) => {
      const { code, stdout, stderr } = await run(t, cwd, BEHIND_RELAYS, "--node-bin", LOGOS_NODE);
      assert.equal(code, 0, stdout + stderr);
      const events = readEvents(latestRun(cwd));
      assert.match(events.find((event) => event.type === "fault.effective")?.seen ?? "", /relays over 2 links$/);
      const file = readFileSync(join(latestRun(cwd), "nodes/validator-1/user.yaml"), "utf8");
      const { cryptarchia, network } = parse(file, { logLevel: "silent" });
      assert.equal(network.backend.initial_peers.length, 1);
      assert.deepEqual(events.find((event) => event.type === "observation")?.data, {
        source: cryptarchia.network.bootstrap.ibd.peers.join(),
        feeKey: cryptarchia.leader.wallet.funding_pk,
      });
    }));

  it("a step can start a custom node with arguments, but the peers option is refused", async (t) => {
    const cwd = scratch(t);
    const { stdout, stderr } = await run(t, cwd, CUSTOM);
    assert.equal(readReport(latestRun(cwd)).why, "shell nodes can't start with peers", stdout + stderr);
  });
});

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { writeStandIn } from "../../support/planted-builds.ts";
import { latestRun, nomosRun, readEvents, readReport, scratch } from "../../support/program.ts";
import { undisturbed } from "../../support/undisturbed.ts";
import { STEADY_CLOCK } from "./steady-clock.ts";

const SCENARIO = `import { scenario } from "nomos-run";
export default scenario("versions")
  .topologyWith((t) => t.networkFull().validators(2).activeSlotCoeff(0.9).securityParam(30))
  .chainWith({ blend: {} })
  .wallet("alice", { notes: [10_000] })
  .steps(async ({ nodes, wallets: { alice }, expect }) => {
    await expect(await alice.pay(alice, 500, { fee: "exact" })).toBeIncluded();
    await expect(nodes).toAdvance(1);
  })
  .build();
`;

const RESTORE = `import { scenario } from "nomos-run";
export default scenario("restore")
  .topologyWith((t) => t.networkFull().validators(2).activeSlotCoeff(0.9).securityParam(100))
  .steps(async ({ nodes: [, b], expect, sleep, snapshots }) => {
    await expect(b).toReachHeight(5);
    // A node has two seconds to store a block, and one that began late gets all five at once.
    await sleep("3s");
    await b.stop();
    await b.restore((await snapshots.save("early", { nodes: [b] })).of(b));
    await b.start();
    await expect(b).toReachHeight(5);
  })
  .build();
`;

const LOAD = `import { scenario } from "nomos-run";
export default scenario("load")
  .topologyWith((t) => t.networkFull().validators(2).activeSlotCoeff(0.9).securityParam(12).stake(0, 1_000_000))
  .wallets(60)
  .transactionsWith((txs) => txs.rate(10))
  .steps(({ nodes, expect }) => expect(nodes).toAdvance(6))
  .build();
`;

function prepared(cwd: string, env: Readonly<Record<string, string>>, source = SCENARIO): string[] {
  writeFileSync(join(cwd, "versions.scenario.ts"), source);
  return ["versions.scenario.ts", "--node-bin", writeStandIn(join(cwd, "node"), env)];
}

describe("versions of real nodes", { concurrency: 3 }, () => {
  it("a run fails and names the node if that node discards its restored state", async (t) => {
    const cwd = scratch(t);
    const args = prepared(cwd, { STAND_IN_VERSION: "0.3.6", STAND_IN_CHANGE: "forgets-state" }, RESTORE);
    const { code, stdout } = await nomosRun(t, args, { cwd });
    assert.equal(code, 1, stdout);
    const judged = readReport(latestRun(cwd)).expectations.find(({ kind }) => kind === "chain-rules");
    assert.match(
      judged?.summary ?? "",
      /^validator-1 lost its state when it started from the snapshot early .* height 0,/,
    );
    const isTimed = readEvents(latestRun(cwd)).some(({ type }) => type === "proof.timed");
    assert.ok(isTimed, "a run without traffic times a proof too, because a leader's proof can hold up its exit");
  });

  it("an unknown node version that behaves like a known one runs, and is reported as untried", (t) =>
    undisturbed(t, async (cwd) => {
      const args = [...prepared(cwd, { STAND_IN_VERSION: "0.4.7" }), ...STEADY_CLOCK];
      const { code, stdout, stderr } = await nomosRun(t, args, { cwd });
      assert.equal(code, 0, stdout + stderr);
      assert.match(stdout, /tested +logos nodes,\s+\S+\s+0\.4\.7\s+\(an\s+untried\s+version\)/);
      assert.equal(readReport(latestRun(cwd)).nodeProgram?.isUntried, true);
    }));

  it("the transaction rate is adjusted to how long a proof takes, and the verdict says so", async (t) => {
    const cwd = scratch(t);
    const args = [...prepared(cwd, { STAND_IN_PROOF_MS: "400" }, LOAD), ...STEADY_CLOCK];
    const { stdout } = await nomosRun(t, args, { cwd });
    assert.match(stdout, /fitted +transactions\.rate from 10 to [\d.]+: a proof takes \d+ms, so the planned load/);
    const [first, second] = readEvents(latestRun(cwd)).filter((event) => event.type === "tx.planned");
    // The plan asks for a transaction every 0.1 s, but the two nodes can only prove one every 0.4 s.
    assert.ok(first && second && second.intended - first.intended >= 400, stdout);
  });

  it("a node response in an unknown format gives an error that names the route, field and version", async (t) => {
    const cwd = scratch(t);
    const env = { STAND_IN_VERSION: "0.4.7", STAND_IN_CHANGE: "field /mantle/gas-prices storage_gas_price" };
    const { code, stdout } = await nomosRun(t, prepared(cwd, env), { cwd });
    assert.equal(code, 3, stdout);
    const { verdict, errors, expectations } = readReport(latestRun(cwd));
    assert.deepEqual([verdict, errors[0]?.code], ["error", "NR-NODE-FORM"]);
    assert.match(
      errors[0]?.message ?? "",
      /0\.4\.7 answers GET \/mantle\/gas-prices in an unknown form: the field storage_gas_price is missing/,
    );
    assert.deepEqual(
      expectations.filter(({ outcome }) => outcome === "failed"),
      [],
    );
  });
});

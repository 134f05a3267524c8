import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { LOGOS_NODE, WITH_RACES } from "../../support/logos-node.ts";
import { latestRun, nomosRun, readReport } from "../../support/program.ts";
import { undisturbed } from "../../support/undisturbed.ts";
import { STEADY_CLOCK } from "./steady-clock.ts";

const SCENARIO = `import { scenario } from "nomos-run";
export default scenario("fees")
  .topologyWith((t) => t.validators(1).activeSlotCoeff(0.9).securityParam(100))
  .wallet("many", { notes: { count: 40, value: 1_000 } })
  .wallet("alice", { notes: [10_000] })
  .wallet("miser", { notes: [10_000] })
  .wallet("bob")
  .steps(async ({ nodes: [node], wallets: { many, alice, miser, bob }, expect }) => {
    const short = await miser.pay(bob, 1, { fee: { shortBy: 1 } });
    const joined = await many.join({ fee: "exact" });
    const paid = await alice.pay(bob, 10, { feePayer: node.wallet, fee: "exact" });
    const written = await node.wallet.inscribe("text", { fee: "exact" });
    await expect([joined, paid, written]).toBeIncluded();
    await expect(many).toHaveNotes([40_000 - joined.fee]);
    await expect(alice).toHaveBalance(9_990);
    await expect(node.wallet).toHaveBalance(2e9 - paid.fee - written.fee);
    await expect(short).not.toBePending();
    await expect(bob).toHaveNotes([10]);
  })
  .build();
`;

test("logos nodes include the transactions of wallets for the exact fee, and not for less", (t) =>
  undisturbed(t, async (cwd) => {
    writeFileSync(join(cwd, "fees.scenario.ts"), SCENARIO);
    const args = ["fees.scenario.ts", "--node-bin", LOGOS_NODE, ...STEADY_CLOCK];
    const { code, stdout, stderr } = await nomosRun(t, args, { cwd });
    assert.equal(code, 0, stdout + stderr);
  }));

const WAITS = `import { setTimeout } from "node:timers/promises";
import { scenario } from "nomos-run";
export default scenario("waits")
  .topologyWith((t) => t.validators(1).activeSlotCoeff(0.9).securityParam(4))
  .wallet("alice", { notes: [10_000] })
  .wallet("bob")
  .steps(async ({ nodes: [node], wallets: { alice, bob }, expect, ctx }) => {
    // The run's clock may be slower than real time, and it decides when a wait gives up.
    const end = ctx.clock.now() + 8_000;
    const payLate = async () => {
      while (ctx.clock.now() < end) await setTimeout(1_000);
      await alice.pay(bob, 10);
    };
    await Promise.all([expect(bob).toHaveBalance(10), payLate()]);
    await expect(node).toFinalizeHeight(1);
    await node.restart();
    await expect(node).toBeOnline();
    expect((await node.get("/cryptarchia/info")).phase, "the phase").toBe("Following");
    await bob.pay(alice, 5);
  })
  .build();
`;

test("a waiting step on logos nodes keeps waiting during a real timer or a download, but fails if a wallet can't pay its fee", (t) =>
  undisturbed(t, async (cwd) => {
    writeFileSync(join(cwd, "waits.scenario.ts"), WAITS);
    const args = ["waits.scenario.ts", "--node-bin", LOGOS_NODE, ...WITH_RACES, ...STEADY_CLOCK];
    const { code, stdout, stderr } = await nomosRun(t, args, { cwd });
    assert.equal(code, 1, stdout + stderr);
    assert.match(
      readReport(latestRun(cwd)).why,
      /bob has 10 units and needs [\d,]+ units; no transaction or other step/,
    );
  }));

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { setImmediate } from "node:timers/promises";
import { type DeployedCluster, deploy, type Outcome, run, scenario } from "../../../lib/index.ts";
import { scratch } from "../../support/program.ts";

const judgedAs = (outcome: Outcome) =>
  scenario("judged")
    .topologyWith((t) => t.validators(1))
    .withExpectation({
      name: "mine",
      dependsOnPace: false,
      judge: () => ({ outcome, summary: "as told", figures: {}, limits: {}, findings: [] }),
    })
    .build();

describe("the end of an await using scope", { concurrency: 2 }, () => {
  const unread: Record<string, (cluster: DeployedCluster) => Promise<unknown> | null> = {
    "never closed the network": () => null,
    "read only the inventory": async (cluster) => (await cluster.close()).inventory,
  };
  for (const [what, body] of Object.entries(unread)) {
    it(`a cluster declared with await using throws its failed verdict at the end of the scope if the test ${what}`, async (t) => {
      let folder = "";
      const warnings: string[] = [];
      const onWarning = ({ message }: Error) => void warnings.push(message);
      process.on("warning", onWarning);
      t.after(() => process.off("warning", onWarning));
      const scope = async () => {
        await using cluster = await deploy(judgedAs("failed"), { out: scratch(t), profile: "fast" });
        folder = cluster.folder;
        await body(cluster);
      };
      await assert.rejects(scope, (error: Error & { code: string }) => {
        assert.equal(error.code, "NR-LIB-VERDICT");
        assert.match(error.message, /^the run judged failed: mine: as told\n/);
        assert.ok(error.message.includes(`Run folder: ${folder}\n`));
        return true;
      });
      assert.ok(existsSync(join(folder, "report.html")));
      await setImmediate();
      assert.ok(warnings.some((text) => text.endsWith(folder)));
    });
  }

  it("a cluster declared with await using throws nothing at the end of the scope if the test has already read the failed verdict", async (t) => {
    await using cluster = await deploy(judgedAs("failed"), { out: scratch(t), profile: "fast" });
    const namesFolder = ({ message }: Error) => message.endsWith(`Run folder: ${cluster.folder}`);
    await assert.rejects(cluster.waitForHeight(10_000, { within: "1ms" }), namesFolder);
    await assert.rejects(cluster.control.start("validator-0"), namesFolder);
    assert.equal((await cluster.close()).verdict, "failed");
  });

  it("a cluster declared with await using throws if a check of the scenario is inconclusive, but not for a default check", async (t) => {
    const cluster = await deploy(judgedAs("inconclusive"), { out: scratch(t), profile: "fast" });
    await assert.rejects(
      async () => await cluster[Symbol.asyncDispose](),
      /the run judged is inconclusive: .*mine: as told/,
    );
    const short = await deploy(judgedAs("passed"), { out: scratch(t), profile: "fast" });
    await short[Symbol.asyncDispose]();
    assert.deepEqual((await short.close()).decidedBy, ["agreement"]);
  });
});

it("run() names the folder that contains the report", async (t) => {
  const { verdict, folder } = await run(judgedAs("failed"), { out: scratch(t), deployer: "sim" });
  assert.equal(verdict, "failed");
  assert.ok(existsSync(join(folder, "report.html")));
});

import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, it } from "node:test";
import { builtFile } from "../../../lib/host/runtime/self.ts";
import { foldFaults } from "../../../lib/model/evidence/folds/faults.ts";
import { foldSteps } from "../../../lib/model/evidence/folds/steps.ts";
import { markedProcesses } from "../../support/chain-fixture.ts";
import { held, network, withCommand } from "../../support/controlled-network.ts";
import { LOGOS_NODE } from "../../support/logos-node.ts";
import { latestRun, nomosRun, readEvents, scratch } from "../../support/program.ts";

const skip = !builtFile(`clock-keeper-linux-${process.arch}`) && "needs Linux and a C compiler";

describe("calls of the control API", { concurrency: 2 }, () => {
  it("the control API refuses to slow a node whose links are all cut", async (t) => {
    const { folder, post } = await held(t, network("", 3));
    const slow = async (node: string) => (await post("/links/slow", { nodes: [node], delay: "50ms" })).status;
    assert.equal((await post("/links/cut", { nodes: ["validator-2"] })).status, 200);
    assert.equal(await slow("validator-2"), 409);
    assert.equal(foldFaults(readEvents(folder)).length, 1);
    assert.equal(await slow("validator-0"), 200);
  });

  it("the control API's /skip refuses to wait for a payment that only a killed node had, and the blocked wallet's error names that payment", {
    skip,
  }, async (t) => {
    const { ctl, post } = await held(t, network("", 3), "--clock", "fast");
    await post("/links/cut", { nodes: ["validator-2"] });
    const transaction = (await ctl("pay alice bob 7 --via validator-2")).stdout.trim();
    await post("/nodes/validator-2/kill");
    assert.match((await ctl("pay alice bob 8")).stderr, new RegExp(transaction));
    assert.equal((await post("/skip", { transaction })).status, 404);
  });

  it("the control API can control a service, and the run fails if the service doesn't come back", async (t) => {
    const cwd = scratch(t);
    const args = JSON.stringify(["-c", 'test -e "$0" && exit 3; echo hello; exec sleep 999', join(cwd, "broken")]);
    const service = `.service("app", { program: "sh", args: ${args}, ready: { log: "hello" } })`;
    const verbs = ["pause", "resume", "stop", "start", "kill"];
    const line = `${verbs.map((verb) => `ctl ${verb} app`).join("; ")}; touch broken; ctl start app || true`;
    const { code, stderr } = await withCommand(t, cwd, line, network(service, 1)).finished;
    assert.equal(code, 1, stderr);
    assert.deepEqual(
      foldSteps(readEvents(latestRun(cwd))).map(({ title, ended }) => `${title}: ${ended?.outcome}`),
      ["run sh: passed", ...verbs.map((verb) => `${verb} app: passed`), "start app: failed"],
    );
  });

  it("ctl skips logos nodes to the next epoch, and cuts their links even if the scenario enables no faults", {
    skip,
  }, async (t) => {
    const epochSlots = 30;
    const scenario = network(".chainWith({ epoch: { stakeStabilization: 1, nonceBuffer: 1, nonceStabilization: 1 } })")
      .replace('"500ms"', '"5s"')
      .replace("securityParam(100)", "securityParam(5)");
    const { cwd, run, ctl, status } = await held(t, scenario, "--clock", "fast", "--node-bin", LOGOS_NODE);
    const epoch = async () => Math.floor((await status()).slot / epochSlots);
    const before = await epoch();
    assert.equal((await ctl("skip epoch")).stderr, "");
    assert.equal(await epoch(), before + 1);
    assert.equal((await ctl("cut validator-1")).stderr, "");
    assert.equal((await nomosRun(t, ["down", run], { cwd })).code, 0);
    assert.deepEqual(markedProcesses(run), []);
  });
});

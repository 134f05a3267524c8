import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import process from "node:process";
import test, { describe } from "node:test";
import { engineAddress } from "../../../../lib/host/docker/engine/address.ts";
import { connectEngine } from "../../../../lib/host/docker/engine/engine.ts";
import { buildImage } from "../../../../lib/host/docker/images/image.ts";
import { filesAt, type RootFile } from "../../../../lib/host/docker/images/root-files.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { eventually } from "../../../support/eventually.ts";
import { WITH_RACES } from "../../../support/logos-node.ts";
import { THOROUGH } from "../../../support/marks.ts";
import { awaitEvent, latestRun, nomosRun, readEvents, readReport, scratch, start } from "../../../support/program.ts";
import { quickLogosProgram, STAND_IN, standInProgram, standInRecipe } from "../../../support/stand-in-image.ts";
import { undisturbed } from "../../../support/undisturbed.ts";
import { nothingLeft, SOON_GONE_MS, thingsInEngine } from "../engine-fixture.ts";

async function standInImage(own: readonly RootFile[]): Promise<string> {
  const engine = await connectEngine(engineAddress(process.env), systemClock);
  return (await buildImage(engine, await standInRecipe(own))).name;
}

const SCENARIO = `import { scenario } from "nomos-run";
export default scenario("contained").topologyWith((t) => t.networkFull().validators(3))
  .inscriptionsWith((messages) => messages.rate(1)).enableNodeControl()
  .chaosWith((chaos) => chaos.restart({ at: "5s", targets: "validator-1" })).withRunDuration("18s").build();
`;

const DELAYED = `import { scenario } from "nomos-run";
export default scenario("delayed").topologyWith((t) => t.networkStar().validators(3).securityParam(16)).enableNodeControl()
  .chaosWith((chaos) => chaos.delay({ at: "1s", for: "4s", delay: "300ms" })
    .clockOffset({ at: "6s", for: "5s", offset: "3s", targets: "validator-1" })).withRunDuration("22s").build();
`;

const DECEMBER = `import { scenario } from "nomos-run";
export default scenario("december").topologyWith((t) => t.networkFull().validators(2).executors(1))
  .daWith((da) => da.channelRate(4).blobRate(0.5)).enableNodeControl()
  .chaosWith((chaos) => chaos.restart({ at: "4s", targets: "validator-0" })).withRunDuration("36s").build();
`;

// These runs mostly wait for finality, so two can run at the same time. The longest one starts first.
describe("real nodes in containers", { concurrency: 2 }, () => {
  test("the compose backend runs nomos nodes (December 2025) from a test image, and restarts one", THOROUGH, (t) =>
    undisturbed(t, async (cwd) => {
      const circuits = join(STAND_IN, "nomos/circuits");
      const named = (name: string) => standInProgram(name, "nomos/main.ts", `process.argv.splice(2, 0, "${name}");`);
      const kzg = await filesAt(join(circuits, "kzgrs_test_params"), "/opt/nomos/kzg-params/kzgrs_test_params");
      const image = await standInImage([await named("nomos-node"), await named("nomos-executor"), ...kzg]);
      const env = { NOMOS_TESTNET_IMAGE: image, NOMOS_CIRCUITS: circuits, NOMOS_LOG_LEVEL: "debug" };
      writeFileSync(join(cwd, "december.scenario.ts"), DECEMBER);
      const args = ["december.scenario.ts", "--deployer", "compose", "--node-kind", "nomos", "--seed", "december"];
      const { code, stdout, stderr } = await nomosRun(t, args, { cwd, env });
      assert.equal(code, 0, stdout + stderr);
      const events = readEvents(latestRun(cwd));
      assert.ok(events.some((event) => event.type === "fault.healed"));
      assert.ok(events.some((event) => event.type === "blob.read" && event.ok));
      const config = readFileSync(join(latestRun(cwd), "nodes/executor-0/config.yaml"), "utf8");
      assert.match(config, /"ntp_server": "198\.19\.\d+\.1:\d+"/);
      assert.match(config, /"level": "DEBUG"/);
      await nothingLeft(readReport(latestRun(cwd)).runId, SOON_GONE_MS);
    }),
  );

  test("the compose backend runs real nodes in containers, and restarts one", (t) =>
    undisturbed(t, async (cwd) => {
      const env = {
        LOGOS_BLOCKCHAIN_NODE_IMAGE: await standInImage([await quickLogosProgram()]),
      };
      writeFileSync(join(cwd, "contained.scenario.ts"), SCENARIO);
      const args = ["contained.scenario.ts", "--deployer", "compose", "--set", "consensus.f=0.5", ...WITH_RACES];
      const { code, stdout, stderr } = await nomosRun(t, args, { cwd, env });
      assert.equal(code, 0, stdout + stderr);
      const { runId, inventory } = readReport(latestRun(cwd));
      assert.deepEqual(inventory.removed, inventory.created);
      const restarts = readEvents(latestRun(cwd)).filter((event) => event.type === "node.ended");
      // SIGKILL would mean that the node ignored the request to shut down.
      assert.equal(restarts[0]?.why, "exit code 1, as asked");
      await nothingLeft(runId, SOON_GONE_MS);
    }));

  test("relays delay a star of real nodes in containers, and shift a clock", (t) =>
    undisturbed(t, async (cwd) => {
      const env = { LOGOS_BLOCKCHAIN_NODE_IMAGE: await standInImage([await quickLogosProgram()]) };
      writeFileSync(join(cwd, "delayed.scenario.ts"), DELAYED);
      const args = ["delayed.scenario.ts", "--deployer", "compose", "--set", "consensus.f=0.5", "--verbose"];
      const { code, stdout, stderr } = await nomosRun(t, args, { cwd, env });
      assert.equal(code, 0, stdout + stderr);
      assert.match(stdout, /took effect: relays held \d+ packets? on \d links? for at least \d+ ms/);
      assert.match(stdout, /took effect: validator-1 reports slot/);
      const { runId, inventory } = readReport(latestRun(cwd));
      assert.deepEqual(inventory.removed, inventory.created);
      await nothingLeft(runId, SOON_GONE_MS);
    }));

  for (const signal of ["SIGINT", "SIGKILL"] as const) {
    test(`${signal} during the check of an image leaves no container`, async (t) => {
      const slow = "await new Promise((resolve) => setTimeout(resolve, 3_000));";
      const image = await standInImage([await standInProgram("logos-blockchain-node", "main.ts", slow)]);
      const cwd = scratch(t);
      writeFileSync(join(cwd, "contained.scenario.ts"), SCENARIO);
      const args = ["contained.scenario.ts", "--deployer", "compose", "--set", "consensus.f=0.5"];
      const run = start(t, args, { cwd, env: { LOGOS_BLOCKCHAIN_NODE_IMAGE: image } });
      await awaitEvent(cwd, "the run", ({ type }) => type === "run.started");
      const runId = basename(latestRun(cwd));
      await eventually("a check", async () => assert.match((await thingsInEngine(runId)).join(), /_ask_/));
      run.child.kill(signal);
      await run.finished;
      await nothingLeft(runId, 30_000);
    });
  }
});

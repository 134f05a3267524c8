import assert from "node:assert/strict";
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { standInCheckout } from "../../support/checkout.ts";
import { latestRun, nomosRun, readReport, scratch } from "../../support/program.ts";

const SCENARIO = `import { scenario } from "nomos-run";
export default scenario("unknown")
  .topologyWith((t) => t.networkFull().validators(1).activeSlotCoeff(0.9).securityParam(3))
  .steps(async ({ nodes, expect }) => await expect(nodes).toReachHeight(2))
  .build();
`;

test("an unknown node version runs from its checkout, and then from the files of that run", async (t) => {
  const [cwd, files, checkout] = [scratch(t), scratch(t), standInCheckout(t)];
  writeFileSync(join(cwd, "unknown.scenario.ts"), SCENARIO);
  const run = async (...flags: string[]) => {
    const { stdout, stderr } = await nomosRun(t, ["unknown.scenario.ts", ...flags], { cwd });
    assert.equal(readReport(latestRun(cwd)).verdict, "passed", stdout + stderr);
    return JSON.parse(readFileSync(join(latestRun(cwd), "binding.json"), "utf8"));
  };
  const first = await run("--node-source", checkout);
  const node = join(latestRun(cwd), "nodes/validator-0");
  copyFileSync(join(node, "deployment.yaml"), join(files, "deployment.yaml"));
  copyFileSync(join(node, "user.yaml"), join(files, "node-1.yaml"));
  const second = await run("--node-files", files, "--node-bin", join(checkout, "target/debug/logos-blockchain-node"));
  assert.notEqual(second.runId, first.runId);
  assert.equal(second.chainStartMs, first.chainStartMs);
  const left = readFileSync(join(latestRun(cwd), "nodes/validator-0/user.yaml"), "utf8");
  assert.match(left, /!Zk "\[secret:/);
  assert.doesNotMatch(left, /!(Zk|Ed25519) "\w/);
});

test("--node-template is refused if it is missing, or if no genesis tool would read it", async (t) => {
  const [cwd, checkout] = [scratch(t), standInCheckout(t)];
  writeFileSync(join(cwd, "a.scenario.ts"), SCENARIO);
  for (const [says, ...flags] of [
    [/Give --node-source a built checkout/],
    [/Remove it or --node-files/, "--node-source", checkout, "--node-files", cwd],
    [/mine\.yaml doesn't exist/, "--node-source", checkout],
  ] as const) {
    const { code, stderr } = await nomosRun(t, ["plan", "a.scenario.ts", "--node-template", "mine.yaml", ...flags], {
      cwd,
    });
    assert.notEqual(code, 0);
    assert.match(stderr, says);
  }
});

test("the project file's nodeTemplate applies to a node checkout, and is ignored for embedded nodes", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "a.scenario.ts"), SCENARIO);
  writeFileSync(join(cwd, "nomos.config.ts"), 'export default { nodeTemplate: "mine.yaml" };');
  const search = await nomosRun(t, ["explore", "--node-source", standInCheckout(t), "--trials", "1"], { cwd });
  assert.match(search.stderr, /mine\.yaml doesn't exist/);
  const embedded = await nomosRun(t, ["plan", "a.scenario.ts"], { cwd });
  assert.equal(embedded.code, 0, embedded.stderr);
});

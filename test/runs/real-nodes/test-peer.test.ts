import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { writeStandIn } from "../../support/planted-builds.ts";
import { latestRun, nomosRun, readReport, scratch } from "../../support/program.ts";
import { variants } from "../../support/repeats.ts";
import { STEADY_CLOCK } from "./steady-clock.ts";

const SCENARIO = `import { scenario } from "nomos-run";
export default scenario("table")
  .topologyWith((t) => t.validators(2).stake(1, 19_000).slotDuration("1s").activeSlotCoeff(0.6).securityParam(20))
  .chainWith({ epoch: { stakeStabilization: 99, nonceBuffer: 99, nonceStabilization: 99 } })
  .testPeerWith((peer) => peer)
  .withRunDuration("120s")
  .build();`;
const WITHOUT_VERSION = "offers tested; unknown-version doesn't apply to this build";

for (const [version, summary] of variants({
  usual: [
    ["0.3.6", `51 of 51 ${WITHOUT_VERSION}`],
    // Release 0.4 checks the proof first, which hides a wrong root and a false uncle. It drops some blocks without a word.
    ["0.4.4", `42 of 42 ${WITHOUT_VERSION}`],
  ],
  thorough: [["0.0.0", "53 of 53 offers tested"]],
})) {
  test(`the test peer learns the protocol names and the block format of release ${version}, and tests every case`, async (t) => {
    const cwd = scratch(t);
    writeFileSync(join(cwd, "table.scenario.ts"), SCENARIO);
    const node = writeStandIn(join(cwd, "node"), { STAND_IN_VERSION: String(version), STAND_IN_PAUSE_FACTOR: "0.05" });
    const args = ["run", "table.scenario.ts", "--node-bin", node, "--seed", "1", ...STEADY_CLOCK];
    const { code, stdout, stderr } = await nomosRun(t, args, { cwd });
    assert.equal(code, 0, stdout + stderr);
    assert.equal(readReport(latestRun(cwd)).expectations.find(({ kind }) => kind === "test-peer")?.summary, summary);
  });
}

test("the known bug that serves the last final block twice doesn't hide a download that lacks its first block", async (t) => {
  const cwd = scratch(t);
  const cases = '(peer) => peer.send("request-final-blocks").send("request-whole-chain")';
  const source = SCENARIO.replace("(peer) => peer", cases).replace("securityParam(20)", "securityParam(6)");
  writeFileSync(join(cwd, "table.scenario.ts"), source.replace("120s", "45s"));
  const node = writeStandIn(join(cwd, "node"), { STAND_IN_CHANGE: "skips-after-final" });
  const args = ["run", "table.scenario.ts", "--node-bin", node, "--seed", "1", ...STEADY_CLOCK];
  const { stdout, stderr } = await nomosRun(t, args, { cwd });
  const judged = readReport(latestRun(cwd)).expectations.find(({ kind }) => kind === "test-peer");
  assert.deepEqual(
    [judged?.violations?.map(({ fields }) => [fields["case"], fields["defect"]]), judged?.known?.map(({ id }) => id)],
    [[["request-final-blocks", "omitted"]], ["final-block-served-twice"]],
    stdout + stderr,
  );
});

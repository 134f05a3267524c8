import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { Outcome } from "../../../lib/search/compare/outcome.ts";
import { writeStandIn } from "../../support/planted-builds.ts";
import { latestRun, nomosRun, readReport, scratch } from "../../support/program.ts";
import { STEADY_CLOCK } from "./steady-clock.ts";

/**
 * The scenario's requests trigger a known bug, whose status 500 the nodes also log as an error. Its empty setup task
 * makes the search skip its slow initial check of the node build.
 */
const SCENARIO = `import { scenario, task } from "nomos-run";
export default scenario("words")
  .topologyWith((t) => t.validators(2).activeSlotCoeff(0.5).securityParam(8))
  .setup(task("nothing", { description: "does nothing", run: async () => {} }))
  .oddRequestsWith((requests) => requests.routes(["GET /cryptarchia/headers", "POST /channel/deposit"]))
  .withRunDuration("10s")
  .exploreWith({ nodes: 2, faultCount: 0 })
  .build();
`;

test("a comparison with the unchanged build passes for a build that rewords every log message and error text", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "words.scenario.ts"), SCENARIO);
  const quick = { STAND_IN_PAUSE_FACTOR: "0.05" };
  writeStandIn(join(cwd, "old"), quick);
  writeStandIn(join(cwd, "mine"), { ...quick, STAND_IN_CHANGE: "words" });
  // Use the second shard, because only the first one runs the slow tests of upgrades and speed.
  const extent = ["--trials", "2", "--shard", "2/2"];
  const flags = ["--node-bin", "./mine", "--against", "./old", "--seed", "1", ...extent, ...STEADY_CLOCK];
  const { code, stdout, stderr } = await nomosRun(t, ["explore", "words.scenario.ts", ...flags, "--json"], { cwd });
  assert.equal(code, 0, stdout + stderr);
  const { entries }: Outcome = JSON.parse(stdout).comparison;
  const named = (wanted: string) => entries.flatMap(({ state, name }) => (state === wanted ? name : []));
  assert.deepEqual(named("differs"), ["wording"], stdout);
  assert.ok(named("in both").includes("known bug refusals-are-500"), stdout);
  assert.ok(!entries.some(({ name }) => name.startsWith("finding the answer")), stdout);
});

const REQUESTS = `import { scenario } from "nomos-run";
export default scenario("requests")
  .topologyWith((t) => t.validators(1).activeSlotCoeff(0.5).securityParam(8))
  .oddRequestsWith((requests) => requests.routes(["POST /mempool/add/tx"]))
  .withRunDuration("20s")
  .build();
`;

test("on 0.4, status 500 for a transaction of another fork is a known bug, whatever its message", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "requests.scenario.ts"), REQUESTS);
  const node = writeStandIn(join(cwd, "node"), { STAND_IN_PAUSE_FACTOR: "0.05", STAND_IN_VERSION: "0.4.4" });
  const args = ["run", "requests.scenario.ts", "--node-bin", node, "--seed", "1", ...STEADY_CLOCK];
  const { code, stdout, stderr } = await nomosRun(t, args, { cwd });
  assert.equal(code, 0, stdout + stderr);
  const judged = readReport(latestRun(cwd)).expectations.find(({ kind }) => kind === "odd-requests");
  assert.deepEqual(
    judged?.known?.map(({ id }) => id),
    ["refusals-are-500"],
    stdout,
  );
});

const PEER = `import { scenario } from "nomos-run";
export default scenario("peer")
  .topologyWith((t) => t.validators(2).stake(1, 19_000).activeSlotCoeff(0.6).securityParam(20))
  .without("agreement")
  .testPeerWith((peer) => peer.send("slot-of-parent").send("uncle-with-false-proof").send("false-leader-proof"))
  .withRunDuration("40s")
  .build();
`;

for (const [change, outcome] of [
  ["words", "passed"],
  ["late-log", "inconclusive"],
] as const) {
  test(`the test-peer check blames no node whose log output is altered by the planted change ${change}`, async (t) => {
    const cwd = scratch(t);
    writeFileSync(join(cwd, "peer.scenario.ts"), PEER);
    const node = writeStandIn(join(cwd, "node"), { STAND_IN_PAUSE_FACTOR: "0.05", STAND_IN_CHANGE: change });
    const args = ["run", "peer.scenario.ts", "--node-bin", node, "--seed", "1", ...STEADY_CLOCK];
    const { stdout, stderr } = await nomosRun(t, args, { cwd });
    const judged = readReport(latestRun(cwd)).expectations.find(({ kind }) => kind === "test-peer");
    assert.deepEqual([judged?.outcome, judged?.figures["offers"]], [outcome, 3], stdout + stderr);
  });
}

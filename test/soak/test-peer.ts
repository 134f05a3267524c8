import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { must } from "../../lib/core/errors.ts";
import { latestRun, nomosRun, readEvents, scratch } from "../support/program.ts";

const NODE = must(process.env["NOMOS_RUN_TEST_NODE"], "the variable NOMOS_RUN_TEST_NODE");
const RUNS = 5;
const MOST_MS = 120_000;

// Use a larger uncle window: with the usual window of one block, every invalid uncle on the chain would also break a
// second rule.
const SCENARIO = `import { scenario } from "nomos-run";
export default scenario("table")
  .topologyWith((t) => t.validators(2).stake(1, 19_000).slotDuration("1s").activeSlotCoeff(0.6).securityParam(20))
  .chainWith({ settings: { uncleWindow: 12 } })
  .testPeerWith((peer) => peer)
  .withRunDuration("150s")
  .build();`;

test(`the test peer offers a real node all cases within two minutes, with the same result ${RUNS} times`, async (t) => {
  const results: string[][] = [];
  for (let seed = 1; seed <= RUNS; seed++) {
    const cwd = scratch(t);
    writeFileSync(join(cwd, "table.scenario.ts"), SCENARIO);
    const args = ["run", "table.scenario.ts", "--node-bin", NODE, "--clock", "fast", "--seed", String(seed)];
    const { stdout } = await nomosRun(t, args, { cwd });
    const events = readEvents(latestRun(cwd));
    const tried = events.filter((event) => event.type === "peer.tried");
    const ms = must(tried.at(-1), `a case in ${stdout}`).t - must(tried[0], "a case").since;
    const others = tried.filter(({ outcome }) => outcome !== "passed");
    t.diagnostic(
      `seed ${seed}: ${Math.round(ms / 1_000)} s, ${tried.length - others.length} of ${tried.length} passed`,
    );
    assert.deepEqual(
      others.filter(({ outcome }) => outcome === "untested"),
      [],
    );
    assert.ok(
      events.some((event) => event.type === "peer.left" && !event.doubt),
      "the peer got to the table's end",
    );
    assert.ok(ms <= MOST_MS, `the table took ${ms} ms`);
    results.push(tried.map(({ case: name, by, outcome }) => `${name} ${by} ${outcome}`));
  }
  for (const result of results) assert.deepEqual(result, results[0]);
});

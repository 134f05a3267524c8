import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { doctor } from "../../support/doctor.ts";
import { MAIN_PATH } from "../../support/marks.ts";
import { writeStandIn } from "../../support/planted-builds.ts";
import { latestRun, nomosRun, readEvents, readReport } from "../../support/program.ts";
import { variants } from "../../support/repeats.ts";
import { undisturbed } from "../../support/undisturbed.ts";
import { STEADY_CLOCK } from "./steady-clock.ts";

const SCENARIO = `import { scenario } from "nomos-run";
export default scenario("novelties")
  .topologyWith((t) => t.networkFull().validators(2).activeSlotCoeff(0.6).securityParam(12))
  .chainWith({ blend: {} })
  .wallets(12)
  .transactionsWith((txs) => txs.rate(0.5))
  .inscriptionsWith((messages) => messages.rate(0.2))
  .withRunDuration("40s")
  .build();
`;

const changedBy = (seed: string) => ({ STAND_IN_VERSION: "0.4.4", STAND_IN_CHANGE: `novelties ${seed}` });

describe("a release that adds fields and values to its answers", { concurrency: 2 }, () => {
  // Seed 1 adds a service, and each of the others adds another kind of event to every block without events.
  for (const seed of variants({ usual: ["1", "11"], thorough: ["2", "3", "5", "13"] })) {
    it(
      `a run with traffic passes and warns of unknown values, with the changes of seed ${seed}`,
      seed === "1" ? MAIN_PATH : {},
      (t) =>
        undisturbed(t, async (cwd) => {
          writeFileSync(join(cwd, "novelties.scenario.ts"), SCENARIO);
          const node = writeStandIn(join(cwd, "node"), changedBy(seed));
          const args = ["novelties.scenario.ts", "--node-bin", node, "--seed", seed, ...STEADY_CLOCK];
          const { code, stdout, stderr } = await nomosRun(t, args, { cwd });
          assert.equal(code, 0, stdout + stderr);
          const unread = readEvents(latestRun(cwd)).flatMap((event) =>
            event.type === "answer.unread" ? event.route : [],
          );
          assert.ok(unread.includes("GET /cryptarchia/info"), unread.join());
          const rules = readReport(latestRun(cwd)).expectations.find(({ kind }) => kind === "chain-rules");
          const warned = rules?.warnings?.filter(({ kind }) => kind === "unknown-value");
          assert.deepEqual(
            warned?.map(({ fields }) => fields["route"]),
            unread,
            stdout,
          );
          assert.match(stdout, /with\s+a\s+value\s+that\s+nomos-run\s+doesn't\s+know/);
        }),
    );
  }

  it("doctor reports unknown values, and no new field", async (t) => {
    const { code, differing } = await doctor(t, changedBy("1"));
    const shown = JSON.stringify(differing, null, 2);
    assert.equal(code, 3, shown);
    assert.match(differing.find(({ name }) => name === "GET /cryptarchia/info")?.how ?? "", /state|phase/, shown);
    assert.doesNotMatch(shown, /novel_field/);
  });
});

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { latestRun, nomosRun, readEvents, readReport, scratch } from "../../../support/program.ts";
import { undisturbed } from "../../../support/undisturbed.ts";
import { nothingLeft, SOON_GONE_MS } from "../engine-fixture.ts";

/** This scenario gives its nodes tight resource limits, and throttles their links for a while. */
const SCENARIO = `import { scenario } from "nomos-run";

export default scenario("little")
  .topologyWith((t) => t.networkFull().validators(4).limits({ memory: "192MiB", cpus: 1 }))
  .wallets(30)
  .transactionsWith((txs) => txs.rate(3).users(30))
  .enableNodeControl()
  .chaosWith((chaos) => chaos.bandwidth({ at: "10s", for: "60s", rate: "64kbit", targets: "validator-1" }))
  .expectConsensusLiveness()
  .withRunDuration("120s")
  .build();
`;

function written(folder: string): string {
  const file = join(folder, "little.scenario.ts");
  writeFileSync(file, SCENARIO);
  return file;
}

test("a run passes with low bandwidth and tight container limits", (t) =>
  undisturbed(t, async (cwd) => {
    const args = [written(cwd), "--deployer", "compose", "--profile", "fast", "--seed", "little"];
    const { code, stdout, stderr } = await nomosRun(t, args, { cwd });
    assert.equal(code, 0, stdout + stderr);
    const folder = latestRun(cwd);
    const { runId, inventory } = readReport(folder);
    const seen = readEvents(folder).flatMap((event) => (event.type === "fault.effective" ? [event.seen] : []));
    assert.equal(seen.length, 1);
    assert.match(
      seen[0] ?? "",
      /^\d+ packets crossed 6 rate-limited links, which carried [\d.]+ kB; they were queued \d+ times$/,
    );
    t.diagnostic(seen[0] ?? "");
    assert.equal(inventory.created, inventory.removed);
    await nothingLeft(runId, SOON_GONE_MS);
  }));

test("a run with a CPU limit above the Docker host's capacity fails before creating anything", async (t) => {
  const cwd = scratch(t);
  const args = [written(cwd), "--deployer", "compose", "--profile", "fast", "--set", "topology.limits.cpus=4000"];
  const { code, stdout, stderr } = await nomosRun(t, args, { cwd });
  assert.equal(code, 3, stdout + stderr);
  const { errors, inventory } = readReport(latestRun(cwd));
  assert.equal(errors[0]?.code, "NR-DOCKER-LIMITS", JSON.stringify(errors));
  assert.match(errors[0]?.message ?? "", /^each node's limit is 4000 CPUs, but the Docker Engine at \S+ has only \d+$/);
  assert.equal(inventory.created, 0);
});

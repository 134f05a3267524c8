import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { Shrunk } from "../../lib/search/explore/shrinking.ts";
import { latestRun, nomosRun, readReport, scratch } from "../support/program.ts";
import { childSeconds, writeBuggy } from "../support/search.ts";

async function shrinkLatest(t: TestContext, cwd: string) {
  const before = childSeconds();
  const { code, stdout, stderr } = await nomosRun(t, ["shrink", "latest", "--json", "--budget", "30m"], { cwd });
  assert.equal(code, 0, stdout + stderr);
  const shrunk = JSON.parse(stdout) as Shrunk & { file: string; expectation: string };
  const seconds = Math.round(childSeconds() - before);
  t.diagnostic(`${seconds} s of CPU time: ${JSON.stringify(shrunk)}`);
  return { ...shrunk, seconds };
}

/** The faults that each bug needs, by their index in a list of twenty faults. */
const NEEDED: Readonly<Record<string, Readonly<Record<number, string>>>> = {
  "ban-peers-after-pause": { 19: "pause" },
  "skip-storing-download": { 6: "wipe", 19: "kill" },
  "leak-import-workers": { 3: "kill", 11: "pause", 19: "partition" },
};

for (const [kind, needed] of Object.entries(NEEDED)) {
  test(`20 faults shrink to those that ${kind} needs, within 60 s on two cores`, async (t) => {
    const cwd = scratch(t);
    const faults = Array.from({ length: 20 }, (_, i) => {
      const method = needed[i] ?? ["kill", "partition", "stop"][i % 3];
      return `.${method}({ at: "${10_137 + 22_311 * i}ms", for: "8s", targets: "validator-${needed[i] ? 4 : i % 4}" })`;
    });
    const traffic = ".wallets(20).transactionsWith((txs) => txs.rate(1))";
    const file = writeBuggy(cwd, { kind }, 5, `${traffic}.chaosWith((c) => c${faults.join("")}).withRunDuration("8m")`);
    assert.equal((await nomosRun(t, [file, "--deployer", "sim", "--seed", "1"], { cwd })).code, 1);
    const shrunk = await shrinkLatest(t, cwd);
    assert.equal(shrunk.from.faults.length, 20);
    assert.ok(shrunk.to.faults.length <= Object.keys(needed).length + 1);
    assert.ok(shrunk.seconds <= 120);
    assert.equal((await nomosRun(t, [shrunk.file, "--deployer", "sim"], { cwd })).code, 1);
    assert.ok(readReport(latestRun(cwd)).decidedBy?.includes(shrunk.expectation));
  });
}

test("shrinking doesn't lose a failure on local processes that occurs only in every second run", async (t) => {
  const cwd = scratch(t);
  const calls = `
  .topologyWith((t) => t.slotDuration("500ms"))
  .chaosWith((chaos) => chaos
    .restart({ at: "1s", targets: "validator-0" })
    .pause({ at: "6s", for: "2s", targets: "validator-2" })
    .delay({ at: "9s", for: "2s", delay: "50ms", targets: "validator-1" }))
  .expectLog({ mustNot: /bans all its peers/, nodes: ["validator-2"] })
  .withRunDuration("18s")`;
  const file = writeBuggy(cwd, { kind: "ban-peers-after-pause", percent: 50 }, 3, calls);
  const first = await nomosRun(t, [file, "--repeat", "20", "--until-failure"], { cwd });
  assert.equal(first.code, 1, first.stdout + first.stderr);
  const { to, rate } = await shrinkLatest(t, cwd);
  assert.deepEqual(to.faults, ["pause"]);
  assert.ok(rate.failed > 0);
});

for (const seed of ["s2", "s3", "s4"]) {
  test(`a failure that follows only one pause in five shrinks to a single pause, with the seed ${seed}`, async (t) => {
    const cwd = scratch(t);
    const calls = `
  .chaosWith((chaos) => chaos.pause({ at: "10s", every: "25s", for: "8s", targets: "validator-1" }))
  .withRunDuration("240s")`;
    const file = writeBuggy(cwd, { kind: "ban-peers-after-pause", percent: 20 }, 4, calls);
    assert.equal((await nomosRun(t, [file, "--backend", "sim", "--seed", seed], { cwd })).code, 1);
    const { to } = await shrinkLatest(t, cwd);
    assert.deepEqual(to.faults, ["pause"]);
    assert.ok(Number(to.durationMs) <= 40_000);
  });
}

import assert from "node:assert/strict";
import { copyFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { checkedDigest } from "../../../lib/host/files/file-digest.ts";
import { WITH_RACES } from "../../support/logos-node.ts";
import { assertNamed, writeBuild } from "../../support/planted-builds.ts";
import { EXECUTABLE, latestRun, nomosRun, readEvents, scratch } from "../../support/program.ts";
import { variants } from "../../support/repeats.ts";
import { undisturbed } from "../../support/undisturbed.ts";
import { STEADY_CLOCK } from "./steady-clock.ts";

/** The old node has nearly all the stake, so that few blocks have a rival and the run is short. */
function writeScenario(cwd: string, more = ""): string {
  writeFileSync(
    join(cwd, "two.scenario.ts"),
    `import { scenario } from "nomos-run";
export default scenario("two").program("old").program("new")
  .topologyWith((t) => t.validators(2).stake(0, 100_000).activeSlotCoeff(0.9).securityParam(30))
  .expect("compatibility", { rejoin: "1s", maxMissed: 3 })
  .steps(async ({ nodes: [a, b], expect }) => {
    await b.upgrade("new");
    await expect(a).toReachHeight((await a.chain()).height + 14);
    ${more}
  }).build();`,
  );
  return "two.scenario.ts";
}

const named = (old: string, next: string) => ["--node-bin", `old=${old}`, "--node-bin", `new=${next}`];

describe("an upgrade of processes", { concurrency: 2 }, () => {
  for (const build of variants<"refuses-state" | "refuses-blocks">({
    usual: ["refuses-state"],
    thorough: ["refuses-blocks"],
  })) {
    it(`an upgrade to the build ${build} fails, and names both versions`, (t) =>
      undisturbed(t, async (cwd) => {
        const args = [writeScenario(cwd), ...named(writeBuild(cwd, "old"), writeBuild(cwd, build))];
        const { stdout, stderr } = await nomosRun(t, [...args, ...WITH_RACES, ...STEADY_CLOCK], { cwd });
        assertNamed(cwd, build, stdout + stderr);
      }));
  }

  it("an upgrade to a copy of the same bytes is refused before anything starts", async (t) => {
    const cwd = scratch(t);
    copyFileSync(EXECUTABLE, join(cwd, "copy"));
    const { code, stdout, stderr } = await nomosRun(t, [writeScenario(cwd), ...named(EXECUTABLE, "./copy")], { cwd });
    assert.equal(code, 64, stdout + stderr);
    assert.match(stderr, /old and new don't differ: both run the same bytes/);
  });

  it("an upgrade to another nomos-run executable and back records the checksum of each start", (t) =>
    undisturbed(t, async (cwd) => {
      const other = writeOtherRunner(cwd);
      const args = [writeScenario(cwd, 'await b.upgrade("old");'), "--profile", "fast", "--node-bin", `new=${other}`];
      const { code, stdout, stderr } = await nomosRun(t, args, { cwd });
      assert.equal(code, 0, stdout + stderr);
      const starts = readEvents(latestRun(cwd)).filter((event) => event.type === "node.started");
      const [old, next] = await Promise.all([EXECUTABLE, other].map((path) => checkedDigest(path)));
      assert.deepEqual(
        starts.map(({ program }) => program?.sha256),
        [old, old, next, old],
      );
      const logs = await nomosRun(t, ["logs", "latest", "validator-1"], { cwd });
      assert.equal(logs.stdout.match(/the other executable/g)?.length, 1);
    }));
});

function writeOtherRunner(cwd: string): string {
  const path = join(cwd, "other");
  writeFileSync(path, `#!/bin/sh\necho the other executable >&2\nexec "${EXECUTABLE}" "$@"\n`, { mode: 0o755 });
  return path;
}

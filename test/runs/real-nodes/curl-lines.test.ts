import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { THOROUGH } from "../../support/marks.ts";
import { writeStandIn } from "../../support/planted-builds.ts";
import { EXECUTABLE, latestRun, nomosRun, readEvents, scratch } from "../../support/program.ts";
import { writeBuggy } from "../../support/search.ts";

const skip = spawnSync("sh", ["-c", "command -v jq && command -v curl"]).status !== 0 && "needs jq and curl";

/** Writes the page of the latest run, and executes its commands. */
async function repeatByHand(t: TestContext, cwd: string) {
  const flags = ["--expectation", "operations", "--budget", "0s", "--to", "found/small.scenario.ts"];
  const shrunk = await nomosRun(t, ["shrink", "latest", ...flags], { cwd });
  assert.match(shrunk.stdout, /small\.md/, shrunk.stderr);
  const page = readFileSync(join(cwd, "found/small.md"), "utf8");
  const lines = /```sh\n(UP=.*?)\n```/s.exec(page)?.[1] ?? assert.fail(page);
  const env = { PATH: `${dirname(EXECUTABLE)}:${process.env["PATH"]}` };
  const script = `trap 'nomos-run down latest >/dev/null 2>&1' EXIT\n${lines}`;
  const { stdout, stderr } = await nomosRun(t, ["-c", script], { cwd, env, program: ["sh"] });
  const count = (pattern: RegExp, text = stdout) => text.match(pattern)?.length ?? 0;
  const sent = count(/^curl /gm, lines);
  assert.deepEqual([count(/\(200\)$/gm), count(/^it is in block /gm)], [sent, sent], lines + stdout + stderr);
  return lines;
}

describe("the commands on a finding's page get a wrong transaction into the chain of a new network", {
  skip,
  concurrency: 2,
}, () => {
  it(
    "the curl commands reproduce a failure that depends on an earlier probe and a large message",
    THOROUGH,
    async (t) => {
      const cwd = scratch(t);
      const source = `import { scenario } from "nomos-run";
export default scenario("proofs")
  .topologyWith((t) => t.validators(1).activeSlotCoeff(0.9).securityParam(3))
  .operationsWith((o) => o.send("large-message", { bytes: 300_000, wallet: 6 }).send("wrong", { flaw: "wrong-owner", wallet: 6 }))
  .withRunDuration("12s")
  .build();`;
      writeFileSync(join(cwd, "proofs.scenario.ts"), source);
      const node = writeStandIn(join(cwd, "node"), { STAND_IN_CHANGE: "accepts-any-proof" });
      const run = await nomosRun(t, ["proofs.scenario.ts", "--node-bin", node], { cwd });
      assert.equal(run.code, 1, run.stdout + run.stderr);
      const sent = readEvents(latestRun(cwd)).filter(({ type }) => type === "operation.sent");
      assert.ok(JSON.stringify(sent).length < 30_000, "the events hold the large message in a short form");
      assert.match(
        await repeatByHand(t, cwd),
        /: .the wallet.*s probe.*\nincluded 0 .*--data-binary @found\/small\.body-\w+\.json\nincluded 0 .*: .wrong transaction/s,
      );
    },
  );

  it("the curl commands reproduce a failure that a simulation has found", async (t) => {
    const cwd = scratch(t);
    const send = '.operationsWith((o) => o.send("wrong", { flaw: "spent-input" })).withRunDuration("40s").seed("1")';
    const file = writeBuggy(cwd, { kind: "accept-double-spends" }, 1, send);
    await nomosRun(t, [file, "--backend", "sim", "--profile", "fast"], { cwd });
    assert.match(await repeatByHand(t, cwd), /: .valid transaction: a payment.*: .wrong transaction/s);
  });
});

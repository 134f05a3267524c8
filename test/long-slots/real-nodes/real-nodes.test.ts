import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import type { RunEvent } from "../../../lib/model/events/events.ts";
import { LOGOS_NODE, REAL_NODE, WITH_RACES } from "../../support/logos-node.ts";
import { MAIN_PATH } from "../../support/marks.ts";
import { latestRun, nomosRun, readEvents, readReport, scenario, scratch } from "../../support/program.ts";
import { undisturbed } from "../../support/undisturbed.ts";

/**
 * Writes a script that runs these shell lines when it is started as a node. It answers `--version` and `--check-config`
 * as the newest release does.
 */
function program(folder: string, asNode: string): string {
  const path = join(folder, "node");
  const questions = `case "$*" in *--version*|*--check-config*) exec ${LOGOS_NODE} "$@";; esac`;
  writeFileSync(path, `#!/bin/sh\nexport STAND_IN_VERSION=0.3.6\n${questions}\n${asNode}\n`, { mode: 0o755 });
  return path;
}

/** Shortens the minute for which the stand-in's peers ignore a restarted node, which is too long for this run. */
const QUICK = `STAND_IN_PAUSE_FACTOR=0.05 exec ${LOGOS_NODE} "$@"`;
/**
 * Real nodes ignore a peer for a minute after its restart, and no setting shortens that. So they need a larger k, which
 * makes finality take longer.
 */
const K = REAL_NODE === undefined ? 9 : 40;
const SCENARIO = `import { scenario } from "nomos-run";
export default scenario("real")
  .topologyWith((t) => t.networkFull().validators(3).activeSlotCoeff(0.5).securityParam(${K}))
  .wallets(12)
  .transactionsWith((txs) => txs.rate(1))
  .inscriptionsWith((messages) => messages.rate(1))
  .enableNodeControl()
  .chaosWith((c) => c.restart({ at: "2s", targets: "validator-0" }).kill({ at: "14s", for: "2s", targets: "validator-1" }))
  .expectThreshold("increase(consensus_tip_height) > 0")
  .withRunDuration("28s")
  .build();
`;

const count = (events: readonly RunEvent[], type: RunEvent["type"]) =>
  events.filter((event) => event.type === type).length;

describe("real nodes", { concurrency: 3 }, () => {
  it("transfers and inscriptions survive a restart and a SIGKILL, whatever the runner's environment", MAIN_PATH, (t) =>
    undisturbed(t, async (cwd) => {
      writeFileSync(join(cwd, "real.scenario.ts"), SCENARIO);
      const env = {
        LOGOS_BLOCKCHAIN_NODE_BIN: program(cwd, QUICK),
        // If the node inherited these variables, it would neither log its phases nor answer at its address.
        LOG_LEVEL: "ERROR",
        HTTP_HOST: "127.0.0.1:1",
      };
      const { code, stdout, stderr } = await nomosRun(t, ["real.scenario.ts", "--seed", "real", ...WITH_RACES], {
        cwd,
        env,
      });
      assert.equal(code, 0, stdout + stderr);
      const folder = latestRun(cwd);
      const { nodeKind, verdict, expectations } = readReport(folder);
      assert.deepEqual([nodeKind, verdict], ["logos", "passed"]);
      assert.ok(expectations.every(({ outcome }) => outcome === "passed"));
      const events = readEvents(folder);
      assert.deepEqual([count(events, "fault.healed"), count(events, "node.started")], [2, 5]);
      for (const workload of ["transactions", "inscriptions"]) {
        const sent = events.filter((event) => event.type === "tx.submitted" && event.workload === workload);
        assert.ok(sent.length >= 5, `${sent.length} ${workload}`);
      }
      assert.match(readFileSync(join(folder, "logs/validator-2.log"), "utf8"), / INFO .* entering Following phase/);
    }),
  );

  it("the error for a node that crashes on startup quotes the end of its log", async (t) => {
    const cwd = scratch(t);
    writeFileSync(join(cwd, "real.scenario.ts"), SCENARIO);
    const binary = program(cwd, 'echo starting; echo "thread main panicked" >&2; exit 101');
    const { code, stdout } = await nomosRun(t, ["real.scenario.ts", "--node-bin", binary], { cwd });
    assert.equal(code, 3, stdout);
    assert.match(
      stdout,
      /error NR-RUN-NODE-DIED in ready: (validator-\d) ended before the network was ready: exit code 101, not by us; its\s+log\s+ends with:\n {6}starting\n {6}thread main panicked\n {4}Its log is logs\/\1\.log in the run folder\.\n/,
    );
  });

  it("with --strict, a scenario with blobs is refused, and the hint names an alternative", async (t) => {
    const cwd = scratch(t);
    const env = { LOGOS_BLOCKCHAIN_NODE_BIN: LOGOS_NODE };
    // With --strict, a run that is too short is refused instead of lengthened. A long duration avoids that extra error.
    const args = [scenario("data-availability"), "--strict", "--duration", "10m"];
    const { code, stderr } = await nomosRun(t, args, { cwd, env });
    assert.equal(code, 64);
    const texts = stderr.split("\n").filter((line) => line.startsWith("    "));
    assert.deepEqual(texts, [
      "    the plan has 2 executors, but logos nodes can only be validators",
      "    Use validators(5) without executors and inscriptionsWith(...) for the blobs, or --node-kind embedded.",
      "    logos nodes don't store blobs",
      "    Use inscriptionsWith(...) to write data to channels, or --node-kind embedded.",
    ]);
    const planned = await nomosRun(t, ["plan", scenario("data-availability"), "--node-kind", "reference"], {
      cwd,
      env,
    });
    assert.equal(planned.code, 0, planned.stderr);
  });
});

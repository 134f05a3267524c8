import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import test from "node:test";
import { create } from "tar";
import { latestRun, nomosRun, readEvents, readReport } from "../support/program.ts";
import { undisturbed } from "../support/undisturbed.ts";

const STAND_IN = resolve(import.meta.dirname, "../stand-in/nomos");
const SCENARIO = `import { scenario } from "nomos-run";
export default scenario("december").topologyWith((t) => t.networkFull().validators(2).executors(1))
  .wallets(300).daWith((da) => da.channelRate(5).blobRate(0.5))
  .transactionsWith((txs) => txs.rate(1).users(3)).inscriptionsWith((messages) => messages.rate(0.5)).enableNodeControl()
  .chaosWith((chaos) => chaos.restart({ at: "8s", targets: "validator-0" })).withRunDuration("40s").build();
`;

test("a bundle runs December 2025 nodes through a restart, and a lost blob is sent again with new bytes", (t) =>
  undisturbed(t, async (cwd) => {
    writeFileSync(join(cwd, "december.scenario.ts"), SCENARIO);
    for (const program of ["nomos-node", "nomos-executor"]) {
      const path = join(cwd, "artifacts", program);
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, `#!/bin/sh\nSTAND_IN_LOSES_FIRST_BLOB=1 exec '${join(STAND_IN, program)}' "$@"\n`, {
        mode: 0o755,
      });
    }
    writeFileSync(join(cwd, "artifacts/nomos-bundle-meta.env"), "nomos_node_rev=3f623e0c9d15\n");
    await create({ file: join(cwd, "bundle.tar.gz"), cwd, gzip: true }, ["artifacts"]);
    const env = { NOMOS_BINARIES_TAR: "bundle.tar.gz", NOMOS_CIRCUITS: join(STAND_IN, "circuits") };
    const { code, stdout, stderr } = await nomosRun(t, ["december.scenario.ts"], { cwd, env });
    assert.equal(code, 0, stdout + stderr);
    const events = readEvents(latestRun(cwd));
    assert.ok(events.some((event) => event.type === "tx.accepted"));
    assert.ok(events.some((event) => event.type === "fault.healed"));
    assert.ok(events.some((event) => event.type === "blob.read" && event.ok));
    const attempts = events.flatMap((event) => (event.type === "blob.dispersed" && event.n === 0 ? [event.blob] : []));
    assert.ok(new Set(attempts).size > 1, "the first blob wasn't sent again");
    const { nodeProgram, fitted } = readReport(latestRun(cwd));
    assert.match(nodeProgram?.program ?? "", /\/nomos-node$/);
    assert.deepEqual(
      fitted?.slice(0, 1).map(({ path, from, to }) => [path, from, to]),
      [["workloads.transactions.options.users", 3, 12]],
    );
    assert.match(stdout, /^\[ +[\d.]+s\] nomos nodes, nomos-node \S+; run /);
    assert.match(
      stdout,
      /\n {2}tested +nomos nodes, \S+\/nomos-node \S+\n {2}fitted +transactions\.users from 3 to 12: /,
    );
  }));

import assert from "node:assert/strict";
import { existsSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { describe, test } from "node:test";
import { markedProcesses } from "../support/chain-fixture.ts";
import { eventually } from "../support/eventually.ts";
import { latestRun, scratch, start } from "../support/program.ts";

const BEGUN = 'writeFileSync("stuck", "")';
const CASES = [
  [
    "a check that loops for ever",
    "SIGTERM",
    143,
    "local",
    `withExpectation({ name: "loop", judge() { ${BEGUN}; for (;;); } })`,
  ],
  [
    "a workload that only awaits promises",
    "SIGINT",
    130,
    "local",
    `withWorkload({ name: "loop", async start() { ${BEGUN}; for (;;) await 0; } })`,
  ],
  [
    "a call that never returns",
    "SIGTERM",
    "SIGKILL",
    "sim",
    `withWorkload({ name: "read", async start() { execSync("mkfifo pipe"); ${BEGUN}; writeFileSync("pipe", ""); } })`,
  ],
] as const;

describe("a stuck runner", { concurrency: true }, () => {
  for (const [name, sent, end, backend, call] of CASES) {
    test(`${sent} ends ${name}, and leaves nothing behind`, { timeout: 120_000 }, async (t) => {
      const cwd = scratch(t);
      const source = `import { execSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { scenario } from "nomos-run";
export default scenario("stuck").topologyWith((t) => t.validators(1).securityParam(2)).withRunDuration("20s").${call}.build();`;
      writeFileSync(join(cwd, "a.scenario.ts"), source);
      const { child, finished } = start(t, ["a.scenario.ts", "--profile", "fast", "--backend", backend], { cwd });
      await eventually("the loop", () => assert.ok(existsSync(join(cwd, "stuck"))));
      child.kill(sent);
      const { code, signal, stderr } = await finished;
      assert.equal(code ?? signal, end, stderr);
      assert.match(stderr, /NR-CLI-STUCK/);
      await eventually("the removal", () => assert.deepEqual(markedProcesses(basename(latestRun(cwd))), []));
    });
  }
});

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { nomosRun, scratch } from "../support/program.ts";
import { writeBuggy } from "../support/search.ts";

test("a known bug that the project has retired fails runs, shards, rechecks and searches", async (t) => {
  const cwd = scratch(t);
  const known = '{ title: "metrics", expectation: "log-errors", kind: "panic", where: { message: /queue of/ } }';
  const calls = `.knownBug("queue", ${known}).withRunDuration("30s").exploreWith({ nodes: 3, faultCount: 0 })`;
  const scenario = [writeBuggy(cwd, { kind: "panic-in-task" }, 3, calls), "--backend", "sim", "--seed", "1"];
  const retire = (name: string) =>
    writeFileSync(join(cwd, "nomos.config.ts"), `export default { retireBug: ["${name}"] };`);
  const ends = async (args: string[], exit: number, says: RegExp) => {
    const { code, stdout, stderr } = await nomosRun(t, args, { cwd });
    assert.equal(code, exit, stdout + stderr);
    assert.match(stdout + stderr, says);
  };
  const commands = [
    ["recheck", "latest"],
    ["run", ...scenario, "--shard", "1/1", "--retire-bug", "rival-blocks"],
    ["explore", ...scenario, "--trials", "1", "--jobs", "1", "--shrink-budget", "0s", "--out", "searched", "--verbose"],
  ];
  await ends(["run", ...scenario], 0, /1 known bug/);
  retire("qeueu");
  for (const args of commands)
    await ends(args, 64, /^(?=.*NR-PLAN-KNOWN-FAULT)(?=.*nomos\.config\.ts:1).*Did you mean queue/s);
  retire("queue");
  for (const args of commands) await ends(args, 1, /retired bug queue is back/);
});

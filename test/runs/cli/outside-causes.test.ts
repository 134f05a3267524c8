import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { markedProcesses } from "../../support/chain-fixture.ts";
import { awaitEvent, latestRun, nomosRun, readReport, scenario, scratch, start } from "../../support/program.ts";

const FAST = ["--profile", "fast", "--seed", "judged-right"];

test("the runner fails a run, and names the node, if a node is killed by hand", async (t) => {
  const cwd = scratch(t);
  const run = start(t, [scenario("smoke"), ...FAST, "--set", "consensus.k=10"], { cwd });
  const started = await awaitEvent(
    cwd,
    "a node",
    (event) => event.type === "node.started" && event.node === "validator-1",
  );
  await awaitEvent(cwd, "the drive", (event) => event.type === "stage.started" && event.stage === "drive");
  assert.ok(started.type === "node.started");
  process.kill(Number(/\d+/.exec(started.handle)?.[0]), "SIGKILL");
  const { code, stdout } = await run.finished;
  assert.equal(code, 1, stdout);
  const report = readReport(latestRun(cwd));
  assert.equal(report.verdict, "failed");
  const exit = report.expectations.find(({ kind }) => kind === "no-unexpected-exit");
  assert.equal(exit?.outcome, "failed");
  assert.match(exit?.findings.join() ?? "", /validator-1/);
  assert.equal(report.inventory.created, report.inventory.removed);
});

test("a run ends with an error, and removes everything, if the disk of the run folder is full", async (t) => {
  const cwd = scratch(t);
  const small = join(cwd, "small");
  mkdirSync(small);
  execFileSync("mount", ["-t", "tmpfs", "-o", "size=1200k", "tmpfs", small]);
  try {
    const { code, stdout, stderr } = await nomosRun(t, [scenario("transactions"), ...FAST, "--out", small], { cwd });
    assert.equal(code, 3, stdout + stderr);
    assert.match(stdout + stderr, /NR-HOST-DISK-FULL/);
    const [id] = readdirSync(join(small, "runs"));
    assert.deepEqual(markedProcesses(id), []);
  } finally {
    execFileSync("umount", [small]);
  }
});

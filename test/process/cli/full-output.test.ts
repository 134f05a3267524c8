import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { closeSync, existsSync, openSync } from "node:fs";
import { describe, it, type TestContext } from "node:test";
import { SLOW } from "../../support/marks.ts";
import { EXECUTABLE, latestRun, readReport, scenario, scratch } from "../../support/program.ts";

/** Runs the executable with its standard output on a full disk. */
function onFullDisk(t: TestContext, args: readonly string[]) {
  const cwd = scratch(t);
  const full = openSync("/dev/full", "w");
  t.after(() => closeSync(full));
  const { status, stderr } = spawnSync(EXECUTABLE, args, { cwd, stdio: ["ignore", full, "pipe"], encoding: "utf8" });
  return { cwd, status, stderr };
}

const DISK_FULL =
  /error NR-HOST-DISK-FULL: the disk is full: standard output can't be written \(ENOSPC\)\n {2}Free some space, or choose another path\.\n$/;

describe("standard output on a full disk", {
  skip: !existsSync("/dev/full") && "has no /dev/full",
}, () => {
  for (const args of [["list"], ["plan", scenario("smoke")], ["--help"]]) {
    it(`${args[0]} fails with NR-HOST-DISK-FULL if its output is on a full disk`, (t) => {
      const { status, stderr } = onFullDisk(t, args);
      assert.match(stderr, DISK_FULL);
      assert.equal(status, 3);
    });
  }

  it("a run finishes even if its output is on a full disk", SLOW, (t) => {
    const { cwd, status, stderr } = onFullDisk(t, ["run", scenario("smoke"), "--deployer", "sim"]);
    assert.match(stderr, DISK_FULL);
    assert.equal(status, 3);
    assert.equal(readReport(latestRun(cwd)).verdict, "passed");
  });
});

import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "node:test";
import { waitFor } from "../../../lib/core/wait.ts";
import { systemClock, wallNow } from "../../../lib/host/machine/system-clock.ts";
import { birthMark, bornWith, readBirthMark } from "../../../lib/host/processes/birth-mark.ts";
import { processesOf, sweepProcesses } from "../../../lib/host/processes/processes.ts";
import { newRunId } from "../../../lib/host/run-folder/run-folder.ts";
import { composeRunId, readRunId } from "../../../lib/host/run-folder/run-id.ts";

const onLinux = { skip: process.platform !== "linux" && "only Linux has these limits" };

test("nomos-run parses a run id, and rejects any other string", () => {
  for (const parts of [
    { wallMs: 1, suffix: 0 },
    { wallMs: Date.UTC(2026, 10, 23, 14, 33, 52, 123), suffix: 2 ** 30 - 1 },
  ]) {
    assert.deepEqual(readRunId(composeRunId(parts)), parts);
  }
  const id = newRunId(wallNow());
  assert.equal(composeRunId(readRunId(id) ?? { wallMs: 0, suffix: 0 }), id);
  for (const other of ["", "sim-1f2e3d4c5b6a", `${id}-2`, "20261341-143352123-k3f9x2", "20261123-143352123-k3l9x2"]) {
    assert.equal(readRunId(other), null, other);
    assert.equal(birthMark(other), null, other);
  }
});

test(
  "a process's run id can be read from its resource limits, where the runner encodes it, and unrelated limits are ignored",
  onLinux,
  () => {
    const runId = newRunId(wallNow());
    const limitsOf = (id: string, command: string, ...args: string[]) => {
      const [shell = "", ...rest] = bornWith(birthMark(id) ?? { soft: 0n, hard: 0n }, command, args);
      return spawnSync(shell, rest, { encoding: "utf8", env: { PATH: "/usr/bin:/bin" } }).stdout;
    };
    assert.equal(readBirthMark(limitsOf(runId, "cat", "/proc/self/limits")), runId);
    assert.equal(readBirthMark(limitsOf(runId, "env", "-i", "/bin/cat", "/proc/self/limits")), runId);
    // A run that is started inside another run must tag its processes with its own id, even without the right to raise a
    // resource limit.
    const [shell = "", ...args] = bornWith(birthMark(newRunId(wallNow() + 1)) ?? { soft: 0n, hard: 0n }, "/bin/cat", [
      "/proc/self/limits",
    ]);
    assert.notEqual(readBirthMark(limitsOf(runId, shell, ...args)), runId);
    assert.equal(readBirthMark(spawnSync("cat", ["/proc/self/limits"], { encoding: "utf8" }).stdout), null);
    for (const [soft, hard] of [
      ["unlimited", "unlimited"],
      ["5", "5"],
      ["2305843009213693952", "unlimited"],
      ["2305843009213693952", "4611686018427387904"],
    ]) {
      assert.equal(readBirthMark(`Max file locks            ${soft}            ${hard}            locks\n`), null);
    }
  },
);

test(
  "cleanup finds a run's process even after the process changes its environment, session, parent, folder and open files",
  onLinux,
  async (t) => {
    const runId = newRunId(wallNow());
    const root = mkdtempSync(join(tmpdir(), "nomos-run-birth-"));
    t.after(async () => {
      await sweepProcesses({ runId, clock: systemClock });
      rmSync(root, { recursive: true });
    });
    const home = join(root, runId, "nodes", "validator-3");
    mkdirSync(home, { recursive: true });
    const hide = "cd /; exec setsid env -i /bin/sh -c '/bin/sleep 600 & exit' </dev/null >/dev/null 2>&1";
    const script = `(${hide}) & exec env -i /bin/sleep 601`;
    const [shell = "", ...args] = bornWith(birthMark(runId) ?? { soft: 0n, hard: 0n }, "/bin/sh", ["-c", script]);
    spawn(shell, args, { cwd: home, detached: true, stdio: "ignore" }).unref();
    const found = await waitFor({
      clock: systemClock,
      what: "both processes to be found and their shells to end",
      timeoutMs: 30_000,
      intervalMs: 20,
      look: () => {
        const seen = processesOf(runId)
          .map(({ role, node, command }) => `${role} ${node} ${command}`)
          .toSorted();
        // Until the shells exit, these commands appear in their arguments too.
        return seen.length === 2 && seen.every((line) => /^node \S+ \/bin\/sleep \d+$/.test(line))
          ? { done: true, value: seen }
          : { done: false, seen: seen.join("; ") };
      },
    });
    assert.deepEqual(found, ["node undefined /bin/sleep 600", "node validator-3 /bin/sleep 601"]);
    const { removed, left } = await sweepProcesses({ runId, clock: systemClock });
    assert.deepEqual([removed.length, left], [2, []]);
  },
);

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { availableParallelism, tmpdir } from "node:os";
import test from "node:test";
import { waitFor } from "../../../lib/core/wait.ts";
import { measureProcessors } from "../../../lib/host/machine/machine-load.ts";
import { watchMachine } from "../../../lib/host/machine/machine-watch.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { SLOW } from "../../support/marks.ts";

test("the load monitor reports load as the share of CPU time spent working", async () => {
  const begun = systemClock.now();
  const load = measureProcessors();
  // Burn one second of CPU time, however long that takes.
  const burn =
    "for (let used = 0; used < 1e6; ) { const { user, system } = process.cpuUsage(); used = user + system; }";
  await once(spawn(process.execPath, ["-e", burn], { stdio: "ignore" }), "exit");
  if (process.platform !== "linux") return assert.equal(load(), null);
  const { cores, busyPercent, stolenPercent } = load() ?? assert.fail("no load on Linux");
  const busyMs = ((busyPercent + stolenPercent) / 100) * cores * (systemClock.now() - begun);
  assert.ok(cores >= availableParallelism());
  assert.ok(busyMs >= 700, `${busyMs} ms: ${busyPercent} % busy, ${stolenPercent} % stolen`);
  assert.ok(busyPercent + stolenPercent <= 100.1, `${busyPercent} % busy, ${stolenPercent} % stolen`);
});

test("the load monitor reads each process once a second, however many nodes run in containers", async (t) => {
  if (process.platform !== "linux") return t.skip("only Linux has control groups");
  const read = t.mock.method(fs, "readFileSync");
  syncBuiltinESMExports();
  t.after(() => {
    read.mock.restore();
    syncBuiltinESMExports();
  });
  const begun = systemClock.now();
  const watch = watchMachine({ events: { emit: () => undefined }, folder: tmpdir(), onBroken: assert.ifError });
  t.after(() => watch.stop());
  for (let seq = 0; seq < 8; seq++) {
    const id = `0123456789a${seq}`;
    const place = { handle: `container ${id}`, process: { kind: "container", id } } as const;
    watch.see({ v: 1, seq, t: 0, type: "node.started", node: `validator-${seq}`, start: 1, ...place, by: "run" });
  }
  const reads = () => read.mock.calls.filter(({ arguments: [path] }) => path === `/proc/${process.pid}/cgroup`).length;
  while (reads() === 0) await systemClock.sleep(50);
  const seconds = (systemClock.now() - begun) / 1_000;
  // Timers can fire a fraction of a millisecond early.
  assert.ok(reads() <= seconds + 0.001, `${reads()} reads in ${seconds} s`);
});

test("the load monitor detects that a node is starved of CPU even if its main thread is idle", SLOW, async (t) => {
  if (process.platform !== "linux") return t.skip("only Linux tells how long threads wait");
  // Real nodes do their work in other threads. This one runs two busy threads per core.
  const program = `const { Worker } = require("node:worker_threads");
for (let i = 0; i < ${2 * availableParallelism()}; i++) new Worker("for (;;);", { eval: true });`;
  const node = spawn(process.execPath, ["-e", program], { stdio: "ignore" });
  t.after(() => node.kill("SIGKILL"));
  const seen: string[] = [];
  const events = { emit: (type: string) => void seen.push(type) };
  const watch = watchMachine({ events, folder: tmpdir(), onBroken: assert.ifError });
  t.after(() => watch.stop());
  const place = { handle: `pid ${node.pid}`, process: { kind: "pid", id: String(node.pid) } } as const;
  watch.see({ v: 1, seq: 0, t: 0, type: "node.started", node: "validator-0", start: 1, ...place, by: "run" });
  await waitFor({
    clock: systemClock,
    what: "the node's wait to be recorded",
    timeoutMs: 30_000,
    intervalMs: 100,
    look: () =>
      seen.includes("machine.waits") ? { done: true, value: undefined } : { done: false, seen: seen.join(", ") },
  });
});

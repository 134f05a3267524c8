import assert from "node:assert/strict";
import test from "node:test";
import type { MarkedProcess, ProcessTable } from "../../../lib/host/processes/process-table.ts";
import { sweepProcesses } from "../../../lib/host/processes/processes.ts";

test("cleanup kills the guardian's backup process first, so that the backup can't start a new guardian", async (t) => {
  const look = (pid: number) => ({ pid, startTicks: 1, parent: 1, paused: false });
  const running = new Map<number, MarkedProcess>(
    (["guardian", "node", "deputy"] as const).map((role, i) => {
      const pid = 2 ** 30 + i;
      return [pid, { ...look(pid), runId: "a", role, command: role }];
    }),
  );
  const table: ProcessTable = { look: (pid) => running.get(pid) ?? null, marked: () => [...running.values()] };
  const killed: (string | undefined)[] = [];
  t.mock.method(process, "kill", (pid: number) => {
    killed.push(running.get(pid)?.role);
    running.delete(pid);
    return true;
  });
  const clock = { now: () => 0, sleep: async () => undefined };
  const { left } = await sweepProcesses({ runId: "a", clock, table });
  assert.deepEqual([killed, left], [["deputy", "guardian", "node"], []]);
});

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import test from "node:test";

/** Keeps the compiler threads busy and fills the heap. Without `finishCompiling`, about one in four such processes hangs. */
const PROGRAM = `
import { finishCompiling } from "${import.meta.resolve("../../../lib/host/runtime/before-exit.ts")}";
import { keepHeapLean } from "${import.meta.resolve("../../../lib/host/runtime/lean-heap.ts")}";
keepHeapLean();
const hot = Array.from({ length: 60 }, (_, i) => new Function("x", "o", "x = (x * 3 + o.a) | 0;".repeat(300) + "return x + " + i));
for (let round = 0; round < 620; round++) for (const call of hot) call(round, { a: 1 });
globalThis.kept = [new Array(2e5 * process.argv[1]).fill(0), new ArrayBuffer(8e6 * process.argv[1])];
finishCompiling();
process.exit(7);
`;

test("the process exits even if the heap is full while V8 is compiling", () => {
  for (let size = 1; size <= 12; size++) {
    const args = ["--input-type=module", "-e", PROGRAM, String(size)];
    assert.equal(spawnSync(process.execPath, args, { timeout: 60_000, killSignal: "SIGKILL" }).status, 7);
  }
});

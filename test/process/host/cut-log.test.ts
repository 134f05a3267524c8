import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import test from "node:test";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { cutNote } from "../../../lib/model/logs/log-limit.ts";
import { cutLog } from "../../../lib/runner/guardian/log-watch.ts";

const MIB = 2 ** 20;
const MOST = 16 * MIB;
/** Logs below this size are not truncated. */
const BEGIN_AT = 6 * MIB;

function scratch(t: TestContext, below: string): string {
  const folder = mkdtempSync(join(below, "nomos-run-cut-"));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/**
 * Writes numbered lines as fast as it can, as a node would. While the log is longer than `mostBytes`, it waits until
 * the log is truncated.
 */
function flood(path: string, lines: number, mostBytes = Number.MAX_SAFE_INTEGER) {
  const log = openSync(path, "a");
  const script = `const { fstatSync, writeSync } = require("node:fs");
const still = new Int32Array(new SharedArrayBuffer(4));
for (let n = 0; n < ${lines}; n += 50) {
  while (fstatSync(1).size > ${mostBytes}) Atomics.wait(still, 0, 0, 5);
  let text = "";
  for (let i = n; i < n + 50; i++) text += "line " + i + " of a server that never stops to complain\\n";
  writeSync(1, text);
}`;
  const writer = spawn(process.execPath, ["-e", script], { stdio: ["ignore", log, "inherit"] });
  closeSync(log);
  return once(writer, "exit");
}

/** Returns the line numbers that follow the truncation notice, which must be the log's first line. */
function numbersIn(path: string): number[] {
  const [note = "", ...lines] = readFileSync(path, "utf8").trimEnd().split("\n");
  assert.equal(note.trimEnd(), cutNote(MOST));
  return lines.map((line) => Number(/^line (\d+) of a server that never stops to complain$/.exec(line)?.[1]));
}

const LINES = 1_500_000;

test("log truncation keeps a fast-growing log below its size limit without losing lines from the middle", async (t) => {
  const path = join(scratch(t, tmpdir()), "node.log");
  let isOver = false;
  const writing = flood(path, LINES, MOST).then(() => {
    isOver = true;
  });
  let cuts = 0;
  while (!isOver) {
    if (await cutLog(path, MOST)) cuts++;
    await systemClock.sleep(5);
  }
  await writing;
  await cutLog(path, MOST);
  assert.ok(cuts >= 2, `only ${cuts} cuts`);
  assert.ok(statSync(path).size <= BEGIN_AT);
  const numbers = numbersIn(path);
  assert.ok(numbers.length > 20_000, `${numbers.length} lines`);
  assert.equal(numbers.at(-1), LINES - 1);
  for (const [i, number] of numbers.entries()) assert.equal(number, (numbers[0] ?? 0) + i);
});

// An in-memory file system can't remove a range from a file.
const MEMORY = "/dev/shm";
test("log truncation keeps the newest lines of a log on an in-memory file system", {
  skip: !existsSync(MEMORY),
}, async (t) => {
  const path = join(scratch(t, MEMORY), "node.log");
  await flood(path, 300_000);
  assert.equal(await cutLog(path, MOST), true);
  assert.ok(statSync(path).size <= MOST / 4 + 1_000);
  assert.equal(numbersIn(path).at(-1), 299_999);
  appendFileSync(path, "line 300000 of a server that never stops to complain\n");
  assert.deepEqual(numbersIn(path).slice(-2), [299_999, 300_000]);
});

test("log truncation leaves a short or missing log alone, and truncates a log that has no newlines", async (t) => {
  const path = join(scratch(t, tmpdir()), "node.log");
  assert.equal(await cutLog(path, MOST), false);
  appendFileSync(path, "x".repeat(BEGIN_AT));
  assert.equal(await cutLog(path, MOST), false);
  appendFileSync(path, "y");
  assert.equal(await cutLog(path, MOST), true);
  const text = readFileSync(path, "latin1");
  assert.ok(text.length <= MOST / 4 + MIB);
  assert.ok(text.startsWith(cutNote(MOST)) && text.endsWith("xy"));
});

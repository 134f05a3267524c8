import assert from "node:assert/strict";
import { appendFileSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { byTime, LogReader, logNames } from "../../../lib/host/run-folder/node-logs.ts";
import { scratch } from "../../support/program.ts";

function append(folder: string, node: string, text: string): void {
  mkdirSync(join(folder, "logs"), { recursive: true });
  appendFileSync(join(folder, "logs", `${node}.log`), text);
}

test("the log reader merges logs by timestamp, and keeps lines without a timestamp in place", (t) => {
  const folder = scratch(t);
  append(folder, "a", "2026-01-01T00:00:01.000200Z 3\n  at 4\n2026-01-01T00:00:03Z 6");
  append(folder, "b", "\x1b[2m2026-01-01T00:00:01.000100Z\x1b[0m 2\n");
  append(folder, "c", 'no time 1\n{"ts":"2026-01-01T01:00:02+0100"} 5\n');
  const lines = byTime(logNames(folder).map((node) => new LogReader(folder, node).lines(true)));
  assert.equal(Array.from(lines, ({ node, text }) => node + text.at(-1)).join(), "c1,b2,a3,a4,c5,a6");
});

test("the log reader reads only complete lines from the end of a growing log", (t) => {
  const folder = scratch(t);
  append(folder, "a", "first\nsecond\nthi");
  const reader = new LogReader(folder, "a");
  const texts = () => Array.from(reader.lines(false), ({ text }) => text);
  assert.equal(reader.keepLast(13), true);
  assert.deepEqual(texts(), ["second"]);
  append(folder, "a", "rd\n");
  assert.deepEqual(texts(), ["third"]);
});

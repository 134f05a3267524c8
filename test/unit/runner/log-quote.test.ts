import assert from "node:assert/strict";
import test from "node:test";
import { quoteLog } from "../../../lib/model/evidence/log-quote.ts";

const LINES = [
  "1 INFO starting",
  "2 ERROR Failed to bind to address",
  "",
  "3 INFO ready",
  "4 INFO on",
  "5 INFO on",
  "6 INFO on",
];
const cluster = { log: () => LINES };

test("the runner quotes the last lines of a node's log, optionally filtered by a pattern", () => {
  const end = ["; its log ends with:", "2 ERROR Failed to bind to address", ...LINES.slice(3)].join("\n    ");
  assert.equal(quoteLog(cluster, "validator-0", "; its log ends with"), end);
  assert.equal(
    quoteLog(cluster, "validator-0", "; errors", /ERROR/),
    "; errors:\n    2 ERROR Failed to bind to address",
  );
});

test("the runner quotes nothing if a node has no log, and truncates long lines", () => {
  assert.equal(quoteLog({}, "validator-0", "; its log ends with"), "");
  assert.equal(quoteLog({ log: () => [] }, "validator-0", "; its log ends with"), "");
  const long = { log: () => ["x".repeat(5_000)] };
  assert.equal(quoteLog(long, "validator-0", "; log"), `; log:\n    ${"x".repeat(300)}...`);
});

test("the runner finds and quotes lines without their colour codes", () => {
  const coloured = { log: () => ["\u001b[31mERROR\u001b[0m no port\r"] };
  assert.equal(quoteLog(coloured, "validator-0", "; errors", /\bERROR\b/), "; errors:\n    ERROR no port");
});

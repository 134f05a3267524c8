import assert from "node:assert/strict";
import { test } from "node:test";
import { type Operation, operationInWords } from "../../../../lib/workloads/traffic/operations/action.ts";

test("the reproduction step for an invalid transaction names the deposit that prepares it", () => {
  const words = (details: Partial<Operation>) => operationInWords({ kind: "wrong", ...details });
  assert.match(words({ flaw: "spend-deposit" }), /^open a channel, deposit a note, and send/);
  assert.match(words({ flaw: "too-few-signatures", in: "withdraw" }), /^open a channel, deposit a note, and send/);
  assert.doesNotMatch(words({ flaw: "too-few-signatures", in: "configure" }), /deposit/);
});

import assert from "node:assert/strict";
import test from "node:test";
import { quoteLog } from "../../../lib/model/evidence/log-quote.ts";

test("a node's repeated error is quoted once, so that the repeats don't hide an earlier error", () => {
  const cause = "2026-12-26T12:00:00.000001Z ERROR api: Failed to bind";
  const repeats = Array.from({ length: 9 }, (_, i) => `2026-12-26T12:00:0${i}.500000Z ERROR network: no peers`);
  const quote = quoteLog({ log: () => [cause, ...repeats] }, "validator-0", "errors", /ERROR/);
  assert.equal(quote, ["errors:", cause, repeats.at(-1)].join("\n    "));
});

import assert from "node:assert/strict";
import test from "node:test";
import { redactor } from "../../../lib/core/redaction.ts";

test("the redactor removes URL passwords from values that contain none of its secrets", () => {
  const redact = redactor([new Uint8Array(32).fill(7)]);
  assert.deepEqual(redact({ text: "http://me:canary@mirror/x" }), { text: "http://***@mirror/x" });
});

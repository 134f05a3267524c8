import assert from "node:assert/strict";
import test from "node:test";
import { redactor, textRedactor } from "../../../lib/core/redaction.ts";
import { formsOf } from "../../../lib/core/secret-matcher.ts";
import { Secrets } from "../../../lib/core/secrets.ts";

test("the redactor removes URL passwords from values that contain none of its secrets", () => {
  const redact = redactor([new Uint8Array(32).fill(7)]);
  assert.deepEqual(redact({ text: "http://me:canary@mirror/x" }), { text: "http://***@mirror/x" });
});

test("a secret is hidden in the same encodings, wherever it comes from", () => {
  const secret = `it's <a> "Canary" & 0123456789`;
  for (const [encoding, form] of formsOf(secret)) {
    assert.equal(textRedactor([secret])(`(${form})`), "([redacted])", encoding);
    assert.match(new Secrets({ TOKEN: secret }).hide(`(${form})`), /^\(\[secret:TOKEN(:\w+)?\]\)$/, encoding);
  }
  const key = Uint8Array.from({ length: 32 }, (_, i) => 7 * i + 3);
  for (const [encoding, form] of formsOf(key))
    assert.deepEqual(redactor([key])([`(${form})`]), ["([redacted])"], encoding);
  const hex = Buffer.from(key).toString("hex");
  assert.deepEqual(redactor([key])({ list: [...key], key, url: new URL(`http://node/${hex}`) }), {
    list: ["[redacted]"],
    key: { 0: "[redacted]" },
    url: "http://node/[redacted]",
  });
});

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { taskPages } from "./extract.ts";

test("the manual has at most 24 pages and 30,000 words, because rules belong in the reference", () => {
  const texts = taskPages().map((page) => readFileSync(join(import.meta.dirname, "../../..", page), "utf8"));
  const words = texts.join(" ").split(/\s+/).length;
  assert.ok(texts.length > 0 && texts.length <= 24, `it has ${texts.length} pages`);
  assert.ok(words <= 30_000, `it has ${words} words`);
});

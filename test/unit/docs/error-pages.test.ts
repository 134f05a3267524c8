import assert from "node:assert/strict";
import test from "node:test";
import { ERROR_PAGES } from "../../../lib/core/error-pages.ts";

test("error pages consist of complete sentences", () => {
  for (const [code, text] of Object.entries(ERROR_PAGES)) assert.match(text, /^[A-Za-z][^]*\.$/, code);
});

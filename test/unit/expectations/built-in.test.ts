import assert from "node:assert/strict";
import { globSync } from "node:fs";
import test from "node:test";
import { pathToFileURL } from "node:url";
import { BUILT_IN_EXPECTATIONS } from "../../../lib/expectations/built-in.ts";

test("every built-in check is registered under its kind", async () => {
  for (const [name, { kind }] of BUILT_IN_EXPECTATIONS) assert.equal(kind, name);
  // These checks are created by functions, so no file exports them.
  const exported = new Set<unknown>(["promptness", "thresholds"]);
  for (const file of globSync("lib/expectations/*.ts")) {
    for (const value of Object.values((await import(pathToFileURL(file).href)) as object)) {
      if (value instanceof Object && "kind" in value && "options" in value) exported.add(value.kind);
    }
  }
  assert.deepEqual(new Set(BUILT_IN_EXPECTATIONS.keys()), exported);
});

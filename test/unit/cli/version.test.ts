import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import test from "node:test";
import { VERSION } from "../../../lib/host/runtime/build-stamp.ts";

test("the program's version matches package.json", () => {
  const manifest = readFileSync(new URL("../../../package.json", import.meta.url), "utf8");
  assert.equal((JSON.parse(manifest) as { version: string }).version, VERSION);
});

test("the changelog has a section for the program's version, which becomes the notes of its release", () => {
  const changelog = readFileSync(new URL("../../../CHANGELOG.md", import.meta.url), "utf8");
  assert.ok(changelog.includes(`\n## ${VERSION}\n`));
});

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { freeSpareBlocks } from "../../../lib/host/run-folder/spare-blocks.ts";
import { scratch } from "../../support/program.ts";

test("disk space that a node only preallocated is freed, and the file keeps its content", {
  skip: process.platform !== "linux",
}, (t) => {
  const folder = scratch(t);
  const journal = join(folder, "nodes/a/journal");
  mkdirSync(join(folder, "nodes/a"), { recursive: true });
  writeFileSync(journal, "blocks");
  execFileSync("fallocate", ["--keep-size", "--length", "8M", journal]);
  assert.ok(statSync(journal).blocks > 8_000);
  freeSpareBlocks(folder);
  assert.ok(statSync(journal).blocks < 1_000);
  assert.equal(readFileSync(journal, "utf8"), "blocks");
});

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { withFileLock } from "../../../../lib/host/files/file-lock.ts";
import { Memory } from "../../../../lib/search/store/memory.ts";
import { scratch } from "../../../support/program.ts";

test("searches that share a folder lose none of each other's records", async (t) => {
  const folder = scratch(t);
  const source = `import { Memory } from "${import.meta.resolve("../../../../lib/search/store/memory.ts")}";
const memory = new Memory(process.argv[1], "nodes", "build");
for (let i = 0; i < 500; i++) memory.addTrial(["transfers"], false);`;
  const search = () => promisify(execFile)(process.execPath, ["--input-type=module", "-e", source, folder]);
  await Promise.all([search(), search()]);
  assert.equal(new Memory(folder, "nodes", "build").earlier.trials, 1_000);
  assert.deepEqual(readdirSync(folder), ["coverage.json"]);
});

test("a search takes over the lock that a killed search has left", (t) => {
  const folder = scratch(t);
  mkdirSync(join(folder, ".coverage.json.lock"));
  assert.equal(
    withFileLock(join(folder, "coverage.json"), () => "written", 20),
    "written",
  );
  assert.deepEqual(readdirSync(folder), []);
});

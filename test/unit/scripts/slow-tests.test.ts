import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { isSlow, MAIN_PATH_TITLES, SLOW_FILES, THOROUGH_FILES } from "../../../scripts/lib/slow-tests.ts";

const ROOT = join(import.meta.dirname, "../../..");

test("the files and titles in scripts/lib/slow-tests.ts exist, so that renaming can't drop a main path", () => {
  for (const file of [...SLOW_FILES, ...THOROUGH_FILES]) assert.ok(existsSync(join(ROOT, file)), `${file} is missing`);
  for (const [file, titles] of MAIN_PATH_TITLES) {
    assert.ok(isSlow(file), `${file} isn't slow, so all of its tests should run`);
    const source = readFileSync(join(ROOT, file), "utf8");
    for (const title of titles) assert.ok(source.includes(title), `${file} has no test "${title}"`);
  }
});

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { commandLine } from "../../../lib/cli/running/again.ts";

test("a printed command stays on one line, and a shell reads its argument back unchanged", () => {
  const value = "B=x\n\ty'\"z";
  const line = commandLine([value], {});
  assert.doesNotMatch(line, /[\n\t]/);
  assert.equal(execFileSync("bash", ["-c", line.replace("nomos-run", "printf %s")], { encoding: "utf8" }), value);
});

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { test } from "node:test";
import { temporaryFolder } from "../../../../lib/host/files/temporary-folder.ts";
import { freePath, namedInHeading } from "../../../../lib/search/store/failure-file.ts";
import type { Failure } from "../../../../lib/search/triage/failure.ts";
import { bugOf } from "../../../../lib/search/triage/identity.ts";

const hide = (text: string) => text.replace("hunter2", "***");

function ofKind(kind: string): Failure {
  return {
    expectation: "mine",
    finding: "",
    summary: "",
    identity: { kind: "rule", variant: { by: "custom rule", rule: kind } },
  };
}

test("a renamed finding file still represents only the bug that its header comment names", () => {
  using folder = temporaryFolder("nomos-run-test-");
  const path = join(folder.path, "issue-1.scenario.ts");
  const named = (heading: string) => {
    writeFileSync(path, `// ${heading}\r\n// nomos-run run mine.scenario.ts\r\n`);
    return namedInHeading(path, [ofKind("alpha"), ofKind("beta"), ofKind("hunter2")], hide).map(bugOf);
  };
  assert.deepEqual(named("Fails mine: alpha:"), ["mine: alpha"]);
  assert.deepEqual(named("Fails mine: ***:"), ["mine: hunter2"]);
  // Earlier versions named only the check.
  assert.deepEqual(named("Fails mine:"), ["mine: alpha", "mine: beta", "mine: hunter2"]);
});

test("a finding's report never gets the same file name as the index of findings", () => {
  using folder = temporaryFolder("nomos-run-test-");
  const names = ["index", "Index"].map((check) => basename(freePath(folder.path, check)));
  assert.deepEqual(names, ["index-2.scenario.ts", "Index-2.scenario.ts"]);
});

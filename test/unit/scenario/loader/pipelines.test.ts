import assert from "node:assert/strict";
import test from "node:test";
import { PIPELINES } from "../../../../lib/scenario/loader/project/pipelines.ts";

/** The first major version of each action that is made for Node 24. GitHub has removed Node 20 from its runners. */
const FOR_NODE_24: Readonly<Record<string, number>> = {
  "actions/checkout": 5,
  "actions/setup-node": 5,
  "actions/cache/restore": 5,
  "actions/cache/save": 5,
  "actions/upload-artifact": 6,
  "actions/download-artifact": 7,
  "mikepenz/action-junit-report": 6,
};

test("the workflow for GitHub uses no action that is made for Node 20", () => {
  const uses = [...(PIPELINES.get("github")?.text(".") ?? "").matchAll(/uses: (\S+)@v(\d+)/g)];
  assert.ok(uses.length > 0);
  for (const [line, action = "", major] of uses) assert.ok(Number(major) >= (FOR_NODE_24[action] ?? Infinity), line);
});

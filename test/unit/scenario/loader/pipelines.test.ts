import assert from "node:assert/strict";
import test from "node:test";
import { parse } from "yaml";
import { pipelineText } from "../../../../lib/scenario/loader/project/pipelines.ts";

const USUAL = { scenarios: ".", isNode: false, isIncluded: false };

/** The first major version of each action that is made for Node 24. GitHub has removed Node 20 from its runners. */
const FOR_NODE_24: Readonly<Record<string, number>> = {
  "actions/checkout": 5,
  "actions/setup-node": 5,
  "actions/cache": 5,
  "actions/cache/restore": 5,
  "actions/cache/save": 5,
  "actions/upload-artifact": 6,
  "actions/download-artifact": 7,
  "mikepenz/action-junit-report": 6,
};

test("the workflow for GitHub pins each action to a commit, and uses none that is made for Node 20", () => {
  const uses = pipelineText("github.yml", USUAL).match(/uses: .*/g) ?? [];
  assert.ok(uses.length > 0);
  for (const line of uses) {
    const [, action = "", major] = /uses: (\S+)@[\da-f]{40} # v(\d+)/.exec(line) ?? [];
    assert.ok(Number(major) >= (FOR_NODE_24[action] ?? Infinity), line);
  }
});

test("every CI job that starts nodes uses the project file in a subfolder", () => {
  for (const template of ["github.yml", "gitlab.yml"]) {
    const calls = pipelineText(template, { ...USUAL, scenarios: "net" }).match(/nomos-run (run|explore) .*/g) ?? [];
    assert.equal(calls.length, 3);
    for (const call of calls) assert.match(call, / --config net\/nomos\.config\.ts/);
  }
});

test("on GitLab, the job that compares builds never starts a pipeline of its own", () => {
  // With workflow rules, jobs without rules are part of a merge request's pipeline too.
  const whole = parse(pipelineText("gitlab.yml", USUAL));
  assert.deepEqual(whole.workflow.rules[0], { if: '$CI_PIPELINE_SOURCE == "merge_request_event"' });
  for (const job of [".nomos-run", "nomos-run:scenarios", "nomos-run:summary"]) assert.ok(!whole[job].rules, job);

  // An included file must not change when the user's own jobs run.
  const text = pipelineText("gitlab.yml", { ...USUAL, isIncluded: true });
  const included = parse(text);
  const [needed] = included["nomos-run:compare"].needs;
  assert.deepEqual([included.workflow, included[needed].rules], [undefined, undefined]);
  assert.deepEqual(parse(text.match(/(?<=^# {3}).*/gm)?.join("\n") ?? ""), { workflow: whole.workflow });
});

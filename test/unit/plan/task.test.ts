import assert from "node:assert/strict";
import test from "node:test";
import { checkNodeIndices } from "../../../lib/plan/checks/network.ts";
import { shown } from "../../../lib/plan/shown.ts";
import { type TaskDefinition, task } from "../../../lib/plan/task.ts";

const given = { folder: "/", options: {} };
const own = (parts: object) =>
  task("own", { description: "x", run: async () => undefined, ...parts } as TaskDefinition);

test("an invalid task property is reported with its line, even if a function computes it", () => {
  for (const [parts, said] of [
    [{ outputs: null }, undefined],
    [{ outputs: { a: "" } }, 'outputs.a is ""'],
    [{ outputs: "x" }, 'outputs is "x"'],
    [{ inputs: "x" }, 'inputs is "x"'],
    [{ values: 5 }, "values is 5"],
    [{ needs: { tools: "tar" } }, 'tools is "tar"'],
    [{ needs: { tasks: "doctor" } }, 'tasks is "doctor"'],
    [{ needs: ["doctor"] }, `needs is ${shown(["doctor"])}`],
    [{ needs: { task: ["doctor"] } }, "needs.task is unknown"],
    [{ outputs: ["a"] }, `outputs is ${shown(["a"])}`],
    [{ options: { a: { summary: "x", defualt: "y" } } }, "options.a.defualt is unknown"],
    [{ options: { a: null } }, "options.a is null"],
    [{ options: { a: { summary: "x", check: true } } }, "options.a.check is true"],
  ] as const) {
    const expected = { code: "NR-PLAN-VALUE", message: `task("own"): ${said ?? "outputs is null"}` };
    assert.throws(() => own(parts), { ...expected, at: /task\.test\.ts:\d+$/ }, JSON.stringify(parts));
  }
  assert.throws(() => own({ outputs: () => null }).outputs(given), { message: 'task("own"): outputs is null' });
  assert.throws(() => own({ steps: () => [5] }).steps(given), { message: 'task("own"): steps.0 is 5' });
  assert.deepEqual(own({ inputs: () => ["a"] }).inputs(given), { files: ["a"], values: {} });
});

test("the hint for an invalid node index explains how validators and executors are numbered", () => {
  const hint = (validators: number, executors: number) =>
    checkNodeIndices({ layout: "star", validators, executors, stakes: { 9: 1 }, configPatches: {}, limits: {} })[0]
      ?.hint;
  assert.equal(hint(0, 2), "The network has only executors: count them from 0.");
  assert.equal(hint(1, 2), "Count validators first (0), then executors.");
  assert.equal(hint(2, 0), "Count validators first (0 to 1), then executors.");
});

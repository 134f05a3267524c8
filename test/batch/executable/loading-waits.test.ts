import assert from "node:assert/strict";
import test from "node:test";
import { HEAD, projectFolder } from "../../support/project-folder.ts";

const PLAIN = `${HEAD}export default stepped("plain", async (s) => s.expect(1).toBe(1));`;

test("a file whose top-level await can never finish is refused, and the error names that line", async (t) => {
  const { say } = projectFolder(t, {
    "a.scenario.ts": `import "./fine.ts";\nimport "./helper.ts";\n${PLAIN}`,
    "fine.ts": "await 1;",
    "helper.ts": "\nawait new Promise(() => {});",
    "tasks/nomos.tasks.ts": "await new Promise(() => {});",
  });
  const [plan, task] = await Promise.all([say("plan a.scenario.ts"), say("task", { below: "tasks" })]);
  assert.match(plan, /^exit 64\n[^]*NR-HOST-SCENARIO-STUCK: loading a\.scenario\.ts waits for something that can no/);
  assert.match(plan, /helper\.ts:2\b/);
  assert.match(task, /^exit 64\n[^]*NR-HOST-SCENARIO-STUCK[^]*nomos\.tasks\.ts:1\b/);
});

test("the loader names a file that takes long to load, even if the file blocks the process", async (t) => {
  const { say } = projectFolder(t, {
    "timer.scenario.ts": `await new Promise((done) => setTimeout(done, 9_000));\n${PLAIN}`,
    "blocks.scenario.ts": `Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 9_000);\n${PLAIN}`,
  });
  const named = async (command: string, name: string) =>
    assert.match(
      await say(`${command} ${name} --backend sim`),
      new RegExp(`^exit 0\\nwarning: ${name} is still loading after 5s`),
    );
  await Promise.all([named("plan", "timer.scenario.ts"), named("run", "blocks.scenario.ts")]);
});

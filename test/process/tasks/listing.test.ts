import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { BUILT_IN_TASKS } from "../../../lib/tasks/built-in.ts";
import { ask } from "../../support/ask.ts";
import { scratch } from "../../support/program.ts";

const TASKS = `import { task } from "nomos-run";
export const zip = task("zip", { description: "Packs it", options: { level: { summary: "how hard", default: "9" } }, run() {} });`;

test("the task command prints one line per task with the user's tasks first, and --help shows a task's options", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "nomos.tasks.ts"), TASKS);
  const { code, stdout } = await ask(["task"], { cwd });
  assert.equal(code, 0);
  assert.match(stdout, /^Your tasks:\n {2}zip +Packs it\n\nBuilt-in tasks:\n/);
  assert.deepEqual(stdout.match(/(?<=^ {2})\S+/gm), ["zip", ...BUILT_IN_TASKS.keys()]);
  assert.equal((await ask(["task", "--list"], { cwd })).stdout, stdout);
  const help = async (name: string) => await ask(["task", name, "--help"], { cwd });
  assert.match((await help("zip")).stdout, /^zip: Packs it {2}\(nomos\.tasks\.ts\)\n[^]*^ {2}level +how hard \(9\)$/m);
  assert.match((await help("setup-node")).stdout, /release of the node.*0\.4\.4 are tested \(0\.4\.4\)/);
  assert.match((await help("zipp")).stderr, /NR-TASK-UNKNOWN[^]*Did you mean zip\?/);
});

test("a task's help and the JSON list hide a secret option's default, and the help omits an empty default", async (t) => {
  const cwd = scratch(t);
  const options = 'token: { summary: "to log in", default: "hunter2" }, level: { summary: "how hard", default: "" }';
  writeFileSync(join(cwd, "nomos.tasks.ts"), TASKS.replace(/level: .*?}/, options));
  const { stdout } = await ask(["task", "zip", "--help"], { cwd });
  assert.match(stdout, /^ {2}token +to log in \(\[secret\]\)\n {2}level +how hard$/m);
  assert.doesNotMatch((await ask(["task", "--json"], { cwd })).stdout, /hunter2/);
});

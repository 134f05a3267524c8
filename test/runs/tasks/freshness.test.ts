import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import fc from "fast-check";
import { attempt } from "../../../lib/host/files/attempt.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import type { Task, TaskEvent } from "../../../lib/model/task.ts";
import { type TaskDefinition, task } from "../../../lib/plan/task.ts";
import { runTasks } from "../../../lib/tasks/run-tasks.ts";
import { codeDigest } from "../../../lib/tasks/task-code.ts";
import { MAIN_PATH } from "../../support/marks.ts";
import { scratch } from "../../support/program.ts";

const sh = (cwd: string, line: string) => execFileSync("sh", ["-ec", line], { cwd, encoding: "utf8" });

function project(t: TestContext, setup: string): string {
  const folder = scratch(t);
  sh(folder, setup);
  return folder;
}

/** Runs tasks, and returns the outcome of the last one and all notes. */
async function run(folder: string, tasks: readonly Task[], force = false) {
  const events: TaskEvent[] = [];
  await runTasks(
    tasks.map((asked) => ({ task: asked, options: {} })),
    {
      folder,
      force,
      env: { PATH: process.env.PATH },
      variables: {},
      known: new Map(tasks.map((known) => [known.name, known])),
      clock: systemClock,
      signal: new AbortController().signal,
      runId: `task-freshness-${process.pid}`,
      report: (event) => events.push(event),
    },
  );
  const notes = events.flatMap((event) => (event.type === "note" ? [event.text] : [])).join("\n");
  return { outcome: events.findLast((event) => event.type === "ended")?.outcome, notes };
}

/** Returns a task whose script finds its outputs and its scratch folder in variables. */
function script(line: string, parts: Partial<TaskDefinition> = {}, name = "script"): Task {
  return task<string, string>(name, {
    outputs: { made: "made" },
    ...parts,
    run: async ({ $, out, env, scratch }) => void (await $({ env: { ...env, ...out, scratch } })`sh -ec ${line}`),
  });
}

const PATHS = ["src/a", "src/b", "src/target", "src/target/a", "src/linked", "other/a", "other/b"];
const EDITS = {
  write: (path: string, other: string) => {
    fs.writeFileSync(path, other.slice(-1));
    fs.utimesSync(path, 1, 1);
  },
  rename: (path: string, other: string) => fs.renameSync(path, other),
  link: (path: string, other: string) => fs.symlinkSync(other, path),
  hardLink: (path: string, other: string) => fs.linkSync(other, path),
  remove: (path: string) => fs.rmSync(path, { recursive: true }),
  folder: (path: string) => fs.mkdirSync(path),
  protect: (path: string) => fs.chmodSync(path, fs.statSync(path).mode ^ 0o040),
};

/** Describes everything that a program can read at a path. The depth limit stops cycles of links. */
function listing(path: string, depth = 3): unknown {
  const entry = attempt(() => fs.statSync(path));
  const link = attempt(() => fs.readlinkSync(path));
  if (entry?.isFile()) return [path, link, entry.mode, fs.readFileSync(path, "utf8")];
  const names = entry && depth > 0 ? fs.readdirSync(path).sort() : null;
  return [path, link, names?.map((name) => listing(join(path, name), depth - 1))];
}

test("a task's output equals the output of a forced run, after random edits before and during the task", async (t) => {
  const path = fc.constantFrom(...PATHS);
  const edit = fc.tuple(fc.constantFrom(...(Object.keys(EDITS) as (keyof typeof EDITS)[])), path, path);
  const edits = fc.array(edit, { maxLength: 3 });
  const round = fc.record({ before: edits, during: edits, undo: fc.constantFrom("never", "during", "after") });
  const property = fc.asyncProperty(
    fc.boolean(),
    fc.array(round, { minLength: 3, maxLength: 3 }),
    async (lists, rounds) => {
      const folder = project(
        t,
        "mkdir -p src/target other; echo 1 | tee src/a src/target/a other/a; ln -s ../other src/linked",
      );
      const at = (name: string) => join(folder, name);
      const apply = (some: (typeof rounds)[number]["before"]) => {
        for (const [kind, from, to] of some) attempt(() => EDITS[kind](at(from), at(to)));
      };
      const restore = () => sh(folder, "rm -r src other; mv saved/* .");
      const inputs = () => (lists ? PATHS : ["src"]).map(at).filter((file) => fs.existsSync(file));
      let meanwhile: (typeof rounds)[number] | undefined;
      const list = task("list", {
        inputs,
        outputs: { made: "made" },
        async run({ out }) {
          apply(meanwhile?.during ?? []);
          fs.writeFileSync(out.made, JSON.stringify(inputs().map((file) => listing(file))));
          if (meanwhile?.undo === "during") restore();
        },
      });
      const check = async () => {
        await run(folder, [list]);
        const made = fs.readFileSync(at("made"), "utf8");
        await run(folder, [list], true);
        assert.equal(made, fs.readFileSync(at("made"), "utf8"));
        assert.equal((await run(folder, [list])).outcome, "skipped");
      };
      for (const current of rounds) {
        sh(folder, "rm -rf saved; mkdir saved; cp -a src other saved");
        meanwhile = current;
        await run(folder, [list], true);
        meanwhile = undefined;
        if (current.undo === "after") restore();
        await check();
        apply(current.before);
        await check();
      }
    },
  );
  await fc.assert(property, { seed: 1, numRuns: 12, endOnFailure: true });
});

for (const [what, line] of [
  ["is edited and restored with its old time", "cp -p src/a old; echo 2 > src/a; cp -p old src/a"],
  ["appears and disappears", "touch src/b; rm src/b"],
  ["is moved away and back", "mv src away; mv away src"],
] as const) {
  test(`a task runs again if an input ${what} while it runs`, async (t) => {
    const folder = project(t, "mkdir src; echo 1 > src/a");
    const tasks = [script(`sleep 0.02; ${line}; touch $made`, { inputs: ["src"] })];
    assert.match((await run(folder, tasks)).notes, /src\S* changed while the task ran/);
    assert.equal((await run(folder, tasks)).outcome, "done");
  });
}

test(
  "a task's own outputs don't count as its inputs, and the note about a skipped task names the generated folders that it ignored",
  MAIN_PATH,
  async (t) => {
    const matches = ({ folder }: { folder: string }) => sh(folder, "find -L app -type f | sort").trim().split("\n");
    for (const inputs of [["."], ["linked"], matches]) {
      const folder = project(t, "mkdir app; touch app/Cargo.toml; ln -s app linked");
      const outputs = { made: "app/deep/dist", note: "app/note" };
      const tasks = [script("mkdir -p $made app/target; echo $$ | tee $made/a $note", { inputs, outputs })];
      await run(folder, tasks);
      const { outcome, notes } = await run(folder, tasks);
      assert.equal(outcome, "skipped");
      if (inputs !== matches) assert.match(notes, /app\/target/);
    }
  },
);

test("a task's input glob matches the files that an earlier task has just written", async (t) => {
  const folder = project(t, "mkdir src");
  const tasks = [
    script("mktemp src/XXXXXX", { outputs: {} }, "first"),
    script("ls src > $made", { inputs: () => fs.globSync("src/*", { cwd: folder }) }),
  ];
  await run(folder, tasks);
  assert.equal((await run(folder, tasks.slice(1))).outcome, "skipped");
  assert.equal((await run(folder, tasks)).outcome, "done");
});

test("links in outputs work at their final place, and a link into the scratch folder is refused", async (t) => {
  const folder = project(t, "echo 3 > source");
  const line = `mkdir $made; cd $made; echo 1 > a; echo 2 > $other; ln -s $made/a b; ln -s $other c
ln -s ../source d; ln -s ../../../source e; ln -s $made/b $top`;
  const tasks = [script(line, { outputs: { made: "made", other: "deep/other", top: "top" } })];
  await run(folder, tasks);
  assert.equal(sh(folder, "cat made/* top"), "1\n1\n2\n3\n3\n1\n");
  assert.equal((await run(folder, tasks)).outcome, "skipped");
  await assert.rejects(run(scratch(t), [script("touch $scratch/a; ln -s $scratch/a $made")]), {
    code: "NR-TASK-OUTPUT",
  });
});

test("a path inside a task's output file stays valid after a failed build, after a rebuild and after the project is moved", async (t) => {
  const root = project(t, "mkdir first");
  const [first, second] = [join(root, "first"), join(root, "second")];
  const tasks = [script("mkdir $made; echo 1 > $made/a; echo cat $made/a > $made/show")];
  await run(first, tasks);
  await assert.rejects(run(first, [script("false")], true));
  assert.equal(sh(first, "sh made/show"), "1\n");
  assert.equal((await run(first, tasks)).outcome, "skipped");
  const count = fs.readdirSync(first).length;
  await run(first, tasks, true);
  assert.equal(sh(first, "sh made/show"), "1\n");
  fs.renameSync(first, second);
  await run(second, tasks);
  assert.deepEqual([sh(second, "sh made/show"), fs.readdirSync(second).length], ["1\n", count]);
});

test("two runs in one process build an output once", async (t) => {
  const folder = scratch(t);
  const tasks = [script("echo 1 >> $made; echo 1 >> ran")];
  await Promise.all([run(folder, tasks), run(folder, tasks)]);
  assert.equal(sh(folder, "cat made ran"), "1\n1\n");
});

for (const [what, line] of [
  ["a file briefly matches its pattern", "touch src/b; sleep 0.5; rm src/b"],
  [
    "a file in a new folder briefly matches its pattern",
    "mkdir src/in; sleep 0.3; touch src/in/b; sleep 1; rm -r src/in",
  ],
  ["the folder of its listed files is exchanged for a moment", "mv src away; cp -r away src; rm -r src; mv away src"],
] as const) {
  test(`a task runs again if ${what} while it runs`, async (t) => {
    const folder = project(t, "mkdir src; touch src/a");
    const inputs = () => fs.globSync("src/**/[ab]", { cwd: folder });
    const tasks = [script(`touch $made src/other; rm src/other; [ -e once ] || { ${line}; }; touch once`, { inputs })];
    assert.match((await run(folder, tasks)).notes, /src\S* changed while the task ran/);
    assert.deepEqual(await run(folder, tasks), { outcome: "done", notes: "" });
    assert.equal((await run(folder, tasks)).outcome, "skipped");
  });
}

test("a user's file is an input even if it is named like a task's record, lock or temporary folder", async (t) => {
  const paths = ["src/.lint.task.json", "src/.lint.task.lock", "src/.talk.2026-01.part/a"];
  const folder = join(project(t, "mkdir -p .outer.12-345-1.part/src/.talk.2026-01.part"), ".outer.12-345-1.part");
  const tasks = [script("touch $made", { inputs: ["src"] })];
  await run(folder, tasks);
  for (const path of paths) {
    fs.writeFileSync(join(folder, path), "{}");
    assert.equal((await run(folder, tasks)).outcome, "done", path);
  }
});

test("a task runs again if the inputs of a needed task without outputs have changed", async (t) => {
  const folder = project(t, "echo 1 > source");
  const tasks = [
    script("cp source generated", { inputs: ["source", "absent"], outputs: {} }, "generate"),
    script("cp generated $made", { needs: { tasks: ["generate"] } }),
  ];
  await run(folder, tasks);
  assert.equal((await run(folder, tasks)).outcome, "skipped");
  sh(folder, "echo 2 > source");
  await run(folder, tasks);
  assert.equal(sh(folder, "cat made"), "2\n");
});

test("a task's output that refers to another task's folder by its resolved path still works after that other task runs again", async (t) => {
  const folder = scratch(t);
  const first = script("mkdir $made; echo 1 > $made/a", {}, "first");
  const needs = { tasks: ["first"] };
  const tasks = [
    first,
    script("ln -s $(realpath made/a) $link", { needs, outputs: { link: "link" } }, "link"),
    script("echo cat $(realpath made/a) > $show", { needs, outputs: { show: "show" } }, "show"),
  ];
  await run(folder, tasks);
  await run(folder, [first], true);
  await run(folder, tasks);
  assert.equal(sh(folder, "cat link; sh show"), "1\n1\n");
  assert.equal((await run(folder, tasks)).outcome, "skipped");
});

test("a task notices changes to an input that is listed by the real path of another task's folder", async (t) => {
  const folder = project(t, "echo 1 > source");
  const tasks = [
    script("mkdir $made; cp source $made", { inputs: ["source"], outputs: { made: "first" } }, "first"),
    script("cp first/source $made", { inputs: () => [fs.realpathSync(join(folder, "first"))] }),
  ];
  await run(folder, tasks);
  assert.equal((await run(folder, tasks)).outcome, "skipped");
  sh(folder, "echo 2 > source");
  await run(folder, tasks);
  assert.equal(sh(folder, "cat made"), "2\n");
});

test("a build keeps the user's hidden copies of its output, whatever their names", async (t) => {
  const copies = ".made.2026-01-15 .made.20260115-143000-1 .made.2026-1015-1 .made.2026-1015-1.part";
  const files = ".made.1.20261015 ..made.task.json.1.20261015";
  const folder = project(t, `mkdir ${copies}; touch ${files}`);
  for (const force of [false, true]) await run(folder, [script("mkdir $made")], force);
  sh(folder, `rmdir ${copies}; rm ${files}`);
});

test("a task deletes the hidden output folder that an earlier version of nomos-run built, but not the user's copy of that folder", async (t) => {
  const folder = scratch(t);
  const tasks = [script("mkdir $made; echo built > $made/a")];
  await run(folder, tasks);
  const record = join(folder, ".made.task.json");
  fs.writeFileSync(record, JSON.stringify({ ...JSON.parse(fs.readFileSync(record, "utf8")), hidden: undefined }));
  const old = fs.readlinkSync(join(folder, "made"));
  sh(folder, "cp -RL made .made.2026-1015-1");
  await run(folder, tasks, true);
  assert.ok(!fs.existsSync(join(folder, old)));
  assert.equal(sh(folder, "cat made/a .made.2026-1015-1/a"), "built\nbuilt\n");
});

test("a build keeps an output folder that the user has renamed or copied, until that copy is deleted", async (t) => {
  const folder = scratch(t);
  const tasks = [script("mkdir $made; echo built > $made/a")];
  await run(folder, tasks);
  const count = fs.readdirSync(folder).length;
  for (const backUp of ["cp -R", "mv"]) {
    sh(folder, `echo edited > made/a; ${backUp} made backup`);
    await run(folder, tasks, true);
    assert.equal(sh(folder, "cat made/a backup/a; rm backup"), "built\nedited\n");
  }
  await run(folder, tasks, true);
  assert.equal(fs.readdirSync(folder).length, count);
});

test("a task doesn't overwrite what was written to its output's path while it ran", async (t) => {
  const folder = scratch(t);
  const tasks = [script("echo built > $made; [ -e quiet ] || echo mine > made")];
  await assert.rejects(run(folder, tasks), { code: "NR-TASK-FOREIGN" });
  assert.equal(sh(folder, "cat made; rm made; touch quiet"), "mine\n");
  await run(folder, tasks);
  sh(folder, "rm made quiet");
  await assert.rejects(run(folder, tasks), { code: "NR-TASK-ALTERED" });
  assert.equal(sh(folder, "cat made"), "mine\n");
  assert.equal((await run(folder, tasks, true)).outcome, "done");
});

test("a node_modules folder that is listed as an input includes its nested node_modules", async (t) => {
  const inner = "app/node_modules/a/node_modules";
  const folder = project(t, `mkdir -p ${inner}; touch app/package.json ${inner}/../package.json ${inner}/b`);
  const tasks = [script("touch $made", { inputs: ["app", "app/node_modules"] })];
  await run(folder, tasks);
  sh(folder, `echo 2 > ${inner}/b`);
  assert.equal((await run(folder, tasks)).outcome, "done");
  assert.deepEqual(await run(folder, tasks), { outcome: "skipped", notes: "" });
});

test("a copy of a project runs a task again only if its output mentions the project's folder", async (t) => {
  const root = project(t, "mkdir first; echo 1 > first/source");
  const [first, second] = [join(root, "first"), join(root, "second")];
  const plain = script("cp source $plain", { outputs: { plain: "plain" } }, "plain");
  const tasks = [
    plain,
    script("echo cat $PWD/source > $show", { outputs: { show: "show" } }, "show"),
    script("mkdir $made; ln -s $PWD/source $made/link"),
  ];
  await run(first, tasks);
  sh(root, "cp -a first second; echo 2 > first/source");
  assert.equal((await run(second, [plain])).outcome, "skipped");
  await run(second, tasks);
  assert.equal(sh(second, "sh show; cat made/link"), "1\n1\n");
});

test("an output that is a link to an input doesn't count as altered when that input changes", async (t) => {
  const folder = project(t, "echo 1 > source");
  const tasks = [script("ln -s $PWD/source $made", { inputs: ["source"] })];
  await run(folder, tasks);
  sh(folder, "echo 2 > source");
  assert.equal((await run(folder, tasks)).outcome, "done");
  sh(folder, "echo 3 > other; ln -sf other made");
  await assert.rejects(run(folder, tasks), { code: "NR-TASK-ALTERED" });
});

test("with nomos-run as a library, a task runs again after a change to a file that its module imports", async (t) => {
  const folder = project(t, "echo 'export default 1' > word.mjs");
  const lib = join(import.meta.dirname, "../../../lib");
  fs.writeFileSync(
    join(folder, "digest.mjs"),
    `import "./word.mjs";
import { task } from "${lib}/plan/task.ts";
import { codeDigest } from "${lib}/tasks/task-code.ts";
console.log(codeDigest(task("a", { run() {} }), {}));`,
  );
  const digest = () => execFileSync(process.execPath, ["digest.mjs"], { cwd: folder, encoding: "utf8" });
  const before = digest();
  sh(folder, "echo 'export default 2' > word.mjs");
  assert.notEqual(digest(), before);
});

for (const [what, setup, change, parts] of [
  ["a folder's permissions", "mkdir -p src/in", "chmod 700 src/in", { inputs: ["src"] }],
  ["a file behind a link and ..", "mkdir -p a/b; ln -s a/b link; touch f a/f", "echo > a/f", { inputs: ["link/../f"] }],
] as const) {
  test(`a task runs again after a change to ${what}`, async (t) => {
    const folder = project(t, setup);
    const tasks = [script("touch $made", parts)];
    await run(folder, tasks);
    sh(folder, change);
    assert.equal((await run(folder, tasks)).outcome, "done");
  });
}

test("a task runs again if its tool is the same script in another installation", async (t) => {
  const folder = project(t, "mkdir old new; touch old/tool; chmod +x old/tool; cp old/tool new; ln -s old current");
  const tasks = [script("touch $made", { needs: { tools: [join(folder, "current/tool")] } })];
  await run(folder, tasks);
  sh(folder, "ln -sfn new current");
  assert.equal((await run(folder, tasks)).outcome, "done");
});

test("a task always runs if it needs one that declares neither inputs nor outputs", async (t) => {
  const folder = scratch(t);
  const tasks = [script("true", { outputs: {} }, "unknown"), script("touch $made", { needs: { tasks: ["unknown"] } })];
  await run(folder, tasks);
  assert.equal((await run(folder, tasks)).outcome, "done");
});

test("a variable with a secret-like name still affects a task's digest, unless it supplies the value of a secret option", () => {
  const digests = (parts: Partial<TaskDefinition>) =>
    new Set(["a", "b"].map((GAS_TOKEN) => codeDigest(script("true", parts), { GAS_TOKEN }))).size;
  const options = { token: { summary: "a token", variable: "GAS_TOKEN" } };
  assert.deepEqual([digests({}), digests({ options })], [2, 1]);
});

test("a task runs again when an option changes, even if the option is named like a secret", async (t) => {
  const folder = project(t, "true");
  const outcomes = [];
  for (const token of ["USDC", "USDC", "WETH"]) {
    const options = { token: { summary: "the token to pay with", default: token } };
    outcomes.push((await run(folder, [script("echo > $made", { options })])).outcome);
  }
  assert.deepEqual(outcomes, ["done", "skipped", "done"]);
});

test("a variable affects a task's digest even if its name follows an escape sequence in the task's code", () => {
  const [, name = ""] = "printenv\tAFTER_TAB".split("\t");
  const digests = ["a", "b"].map((value) => codeDigest(script("true"), { [name]: value }));
  assert.notEqual(digests[0], digests[1]);
});

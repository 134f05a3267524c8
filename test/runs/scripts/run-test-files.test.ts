import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import test, { describe, type TestContext } from "node:test";
import { type Options, runTestFiles } from "../../../scripts/lib/run-test-files.ts";
import { LEFT_OUT_MARKS } from "../../support/marks.ts";
import { scratch } from "../../support/program.ts";

function fileWith(t: TestContext, text: string): string {
  const file = join(scratch(t), "a.test.mjs");
  writeFileSync(file, `import test from "node:test";\n${text}`);
  return file;
}

function run(t: TestContext, files: readonly string[], options: Partial<Options> = {}) {
  return runTestFiles(files, { reports: join(scratch(t), "report"), limitMs: 50_000, ...options });
}

const ENDLESS = {
  "a timer that nothing clears": 'test("last", () => void setInterval(() => undefined, 1_000));',
  "a test that waits forever, and ignores SIGTERM":
    'process.on("SIGTERM", () => undefined); test("last", () => new Promise(() => setInterval(() => undefined, 1_000)));',
  "a test that blocks the event loop": 'test("last", () => { for (;;); });',
  "a child process that never exits":
    'import { spawnSync } from "node:child_process"; test("last", () => void spawnSync("sleep", ["600"]));',
};

describe("the time limit", { concurrency: true, timeout: 120_000 }, () => {
  for (const [what, text] of Object.entries(ENDLESS)) {
    test(`the test runner kills a test file with ${what}`, async (t) => {
      const file = fileWith(t, text);
      const { failures } = await run(t, [file], { limitMs: 5_000 });
      assert.equal(failures.length, 1);
      assert.ok(failures[0]?.startsWith(`${file} did not end within 5 s`), failures[0]);
    });
  }
});

test("the test runner finishes even if a leftover process keeps its output open", { timeout: 60_000 }, async (t) => {
  const file = fileWith(
    t,
    `import { spawn } from "node:child_process";
const stdio = ["ignore", "ignore", "inherit"];
test("good", () => spawn("sleep", ["60"], { detached: true, stdio }).unref());`,
  );
  const { passed, failures } = await run(t, [file]);
  assert.deepEqual([passed, failures], [1, []]);
});

test("the test runner reports each test, and keeps its diagnostics in the log", { timeout: 60_000 }, async (t) => {
  const mixed = fileWith(
    t,
    `test.describe("suite", () => {
  test("good", (t) => t.diagnostic("took 5 MB"));
  test("left <out>", { skip: "no need" }, () => undefined);
  test("bad", () => { throw new Error("broken"); });
});`,
  );
  const reports = join(scratch(t), "report");
  const { passed, skipped, failures } = await run(t, [mixed], { reports });
  assert.deepEqual([passed, skipped, failures.length], [1, ["left <out>: no need"], 1]);
  assert.match(failures[0] ?? "", /^bad \(.*a\.test\.mjs\)\n.*Error: broken.*a\.test\.mjs:5/s);
  assert.match(readFileSync(`${reports}.log`, "utf8"), /took 5 MB/);
});

test("the test runner reports the duration of each file that shares a process", { timeout: 60_000 }, async (t) => {
  const slow = fileWith(t, 'test("slow", () => new Promise((done) => setTimeout(done, 310)));');
  const quick = fileWith(t, 'test("quick", () => undefined);');
  const { passed, durations } = await run(t, [slow, quick]);
  assert.deepEqual(
    [passed, [...durations.keys()].toSorted()],
    [2, [slow, quick].map((file) => relative("", file)).toSorted()],
  );
  assert.ok((durations.get(relative("", slow)) ?? 0) >= 300);
});

const LATE = 'import { setTimeout as sleep } from "node:timers/promises";';
const HIDDEN: Readonly<Record<string, readonly [text: string, shown: RegExp]>> = {
  "an error outside of tests": ['test("good", () => undefined); nowhere();', /nowhere is not defined/],
  "an exit code": [
    'test("good", () => undefined); process.on("exit", () => { process.exitCode = 7; });',
    /ended with 7/,
  ],
  "an exit in the middle of a test": [
    'test("leaves", () => process.exit(0)); test("never runs", () => undefined);',
    /ended with 0/,
  ],
  "an error after subtests that passed": [
    'test("parent", async (t) => { await t.test("child", () => undefined); throw new Error("lost"); });',
    /Error: lost/,
  ],
  "an uncaught exception": [
    `${LATE} test("bad", async () => { setImmediate(() => { throw new Error("lost"); }); await sleep(100); });`,
    /Error: lost/,
  ],
  "an uncaught exception after a wait": [
    `${LATE} test("bad", async () => { await sleep(1); setImmediate(() => { throw new Error("lost"); }); await sleep(100); });`,
    /Error: lost/,
  ],
  "an unhandled rejection": [
    `${LATE} test("bad", async () => { Promise.reject(new Error("lost")); await sleep(100); });`,
    /Error: lost/,
  ],
};

for (const [what, [text, shown]] of Object.entries(HIDDEN)) {
  test(`${what} is a failure, alone and in a shared process`, { timeout: 60_000 }, async (t) => {
    for (const others of [[], [fileWith(t, 'test("other", () => undefined);')]]) {
      assert.match((await run(t, [fileWith(t, text), ...others])).failures.join("\n"), shown);
    }
  });
}

test("a file that can't be loaded fails the files that share its process", { timeout: 60_000 }, async (t) => {
  const good = fileWith(t, 'test("good", () => undefined);');
  for (const broken of ["nowhere();", 'import "./nowhere.mjs";']) {
    const { failures } = await run(t, [good, fileWith(t, broken)]);
    assert.match(failures.join("\n"), /nowhere/);
  }
});

test("the test runner doesn't track promises", { timeout: 60_000 }, async (t) => {
  const file = fileWith(
    t,
    `import { executionAsyncResource } from "node:async_hooks";
test("untracked", async (t) => {
  await null;
  t.assert.ok(!(executionAsyncResource() instanceof Promise));
});`,
  );
  const { passed, failures } = await run(t, [file]);
  assert.deepEqual([passed, failures], [1, []]);
});

test("the test runner lowers the priority of a test's process and of its session on request", {
  timeout: 60_000,
}, async (t) => {
  const file = fileWith(
    t,
    `import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { getPriority } from "node:os";
test("nice", () => {
  assert.equal(getPriority(), 10);
  const canSet = process.getuid() === 0 && existsSync("/proc/self/autogroup");
  if (canSet) assert.match(readFileSync("/proc/self/autogroup", "utf8"), / nice 10$/m);
});`,
  );
  const { passed, failures } = await run(t, [file], { lowPriority: true });
  assert.deepEqual([passed, failures], [1, []]);
});

const MARKS = JSON.stringify(new URL("../../support/marks.ts", import.meta.url).href);

test("onlyMainPaths runs the tests marked MAIN_PATH, and fails a file without any", { timeout: 60_000 }, async (t) => {
  const marked = `import { MAIN_PATH } from ${MARKS}; test("a", MAIN_PATH, () => undefined);`;
  const other = 'test("b", () => undefined);';
  const { passed, skipped, failures } = await run(t, [fileWith(t, marked + other)], { onlyMainPaths: true });
  assert.deepEqual([passed, skipped, failures], [1, [], []]);
  assert.equal((await run(t, [fileWith(t, other)], { onlyMainPaths: true })).failures.length, 1);
});

test("a test that is excluded by a mark such as THOROUGH counts as neither passed nor skipped", {
  timeout: 60_000,
}, async (t) => {
  const file = fileWith(
    t,
    `process.env.${LEFT_OUT_MARKS} = "thorough";
    const { SLOW, THOROUGH } = await import(${MARKS});
    test("a", SLOW, () => undefined);
    test("b", THOROUGH, () => { throw new Error("b ran"); });
    test("c", { skip: "there is no curl" }, () => undefined);`,
  );
  const { passed, skipped, failures } = await run(t, [file]);
  assert.deepEqual([passed, skipped, failures], [1, ["c: there is no curl"], []]);
});

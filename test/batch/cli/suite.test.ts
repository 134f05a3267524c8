import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import test, { type TestContext } from "node:test";
import { must } from "../../../lib/core/errors.ts";
import { ask } from "../../support/ask.ts";
import { MAIN_PATH } from "../../support/marks.ts";
import { EXECUTABLE, latestRun, nomosRun, readReport, scratch } from "../../support/program.ts";

const HEAD = `import { appendFileSync, readFileSync } from "node:fs";
import { scenario } from "nomos-run";
const judged = (title, outcomeOf) => scenario(title).topologyWith((t) => t.validators(1)).withRunDuration("16s")
  .withExpectation({ name: "own", judge: ({ plan }) => ({ outcome: outcomeOf(plan), summary: "as told", figures: {}, limits: {}, findings: [] }) });
/** Gives the next outcome in each run. */
const inTurn = (file, ...outcomes) => () => (appendFileSync(file, "x"), outcomes[readFileSync(file).length - 1]);
`;

function project(t: TestContext, tests: string, config = "{ backend: 'sim' }") {
  const cwd = scratch(t);
  mkdirSync(join(cwd, "tests"));
  writeFileSync(join(cwd, "tests/a.scenario.ts"), HEAD + tests);
  writeFileSync(join(cwd, "nomos.config.ts"), `export default ${config};`);
  return {
    cwd,
    run: (...flags: string[]) => nomosRun(t, ["run", ...flags], { cwd }),
    read: (name: string) => readFileSync(join(cwd, name), "utf8"),
  };
}

test("every output shows skipped tests and expected failures, and escapes test titles", MAIN_PATH, async (t) => {
  const { cwd, run, read } = project(
    t,
    `export const a = judged("<b>pays</b> & \\u001b[31m::error::", () => "passed").tag("@smoke").build();
export const b = judged("known bug", () => "failed").fail("it forgets", { backend: "sim" }).build();
export const c = judged("edge nodes", () => "passed").needs("blend").build();`,
  );
  const reporters = ["junit=junit.xml", "json=all.json", "github=github.txt"].flatMap((name) => ["--reporter", name]);
  const { code, stdout, stderr } = await run(...reporters);
  assert.equal(code, 0, stdout + stderr);
  assert.match(stdout, /^ {2}passed {3}<b>pays<\/b> & \\x1b\[31m::error:: {2}tests\/a\.scenario\.ts:7 /);
  assert.match(stdout, /^ {2}failed as expected {2}known bug .* it forgets$/m);
  assert.match(stdout, /^ {2}skipped {2}edge nodes .*\s+it needs Blend, but the nodes are embedded$/m);
  assert.match(stdout, /\n1 passed, 1 failed as expected, 1 skipped\n$/);
  assert.match(read("junit.xml"), /<testsuites [^>]*failures="0" errors="0"/);
  assert.match(
    read("junit.xml"),
    /<skipped message="failed as expected: it forgets.*<skipped message="it needs Blend/s,
  );
  assert.match(
    read("github.txt"),
    /^::notice title=known bug%3A failed as expected.*\n::notice title=Skipped::edge nodes/m,
  );
  assert.doesNotMatch(read("github.txt"), /^::error/m);
  const last = JSON.parse(read("all.json").trimEnd().split("\n").at(-1) ?? "");
  assert.deepEqual(
    [last.verdict, last.runs[1].marked.state, last.skipped[0].title],
    ["passed", "failed as expected", "edge nodes"],
  );
  assert.match(read(".nomos-run/summary.html"), /&#60;b&#62;pays.*>skipped<\/strong><\/span> <span><b>edge nodes/s);
  const joined = await ask(["summary"], { cwd });
  assert.deepEqual([joined.code, joined.stdout.split("\n").at(-2)], [0, "1 passed, 1 failed as expected, 1 skipped"]);
});

test("an unexpected pass of a test marked to fail is a failure, and counts towards --max-failures", async (t) => {
  const { run, read } = project(
    t,
    `export const b = judged("mended", () => "passed").fail("it forgets").build();
export const a = judged("later", () => "passed").build();`,
  );
  const { code, stdout } = await run("--max-failures", "1", "--reporter", "junit=junit.xml");
  assert.equal(code, 1);
  assert.match(stdout, /^1\) mended .*\n {2}passed, but it is marked to fail: it forgets/m);
  assert.match(stdout, /\n1 passed unexpectedly, 1 not run\n$/);
  assert.match(read("junit.xml"), /<failure type="failed" message="passed, but it is marked to fail/);
});

test("an unexpected pass isn't shown as a plain pass, and prune --passed keeps it", async (t) => {
  const { cwd, run } = project(t, `export const b = judged("mended", () => "passed").fail("it forgets").build();`);
  const { code, stdout } = await run("--reporter", "plain");
  const pruned = await ask(["prune", "--keep", "0", "--passed"], { cwd });
  assert.match(pruned.stdout, /^0 runs deleted, 1 kept/);
  assert.equal(code, 1);
  assert.match(stdout, /^PASSED UNEXPECTEDLY {2}mended, /m);
});

test("list, recheck, replay and bisect treat a test marked to fail as the run command does", async (t) => {
  for (const [outcome, state, code] of [
    ["failed", "failed as expected", 0],
    ["passed", "passed unexpectedly", 1],
  ] as const) {
    const marked = `judged("known bug", () => "${outcome}").fail("it forgets", { expectation: "own" })`;
    const { cwd, run } = project(t, `export default ${marked}.build();`);
    assert.equal((await run()).code, code);
    assert.match((await ask(["list"], { cwd })).stdout, new RegExp(` ${state} +known bug `));
    const rechecked = await ask(["recheck", "latest"], { cwd });
    assert.match(rechecked.stdout, new RegExp(`^${state.toUpperCase()} .*it forgets`, "s"));
    const replayed = await nomosRun(t, ["replay", "latest"], { cwd });
    assert.deepEqual([rechecked.code, replayed.code], [code, code], replayed.stderr);
    const bisect = async (...flags: string[]) =>
      (await nomosRun(t, ["bisect", "tests/a.scenario.ts", "--backend=sim", "--rate=100%", ...flags], { cwd })).code;
    assert.deepEqual([await bisect(), await bisect("--expectation", "own")], [code, 1 - code]);
  }
});

test("the diff command warns if two tests have the same title, so that it can't tell them apart", async (t) => {
  const { cwd, run } = project(t, `export const all = [1, 2].map(() => judged("twin", () => "passed").build());`);
  assert.equal((await run("--seed", "1", "--out", "main")).code, 0);
  const { stderr } = await nomosRun(t, ["diff", "main", "main"], { cwd });
  assert.match(stderr, /a\.scenario\.ts#all\[0\] and a\.scenario\.ts#all\[1\] have the same title/);
});

test("--repeat prints one line for each test, with the seeds that a flaky test failed with", async (t) => {
  const { run, read } = project(
    t,
    `export const a = judged("hasty", ({ seed }) => (/[23]$/.test(seed) ? "failed" : "passed")).build();
export const b = judged("wrong", () => "failed").build();`,
  );
  const { code, stdout } = await run("--repeat", "3", "--seed", "s", "--retries", "2");
  assert.equal(code, 1);
  assert.match(stdout, /^ {2}flaky {4}hasty .*\s+1 of 3 passed; failed with the seeds s-2, s-3$/m);
  assert.match(stdout, /^ {2}failed {3}wrong .*\s+0 of 3 passed; failed with every seed$/m);
  assert.equal(stdout.match(/^\d\) /gm)?.length, 2, "each failure is explained once");
  assert.match(stdout, /\nruns: 5 failed, 1 passed\ntests: 1 failed, 1 flaky\n$/);
  assert.match(read(".nomos-run/summary.html"), />flaky<\/strong><\/span> <span><b>hasty/);
});

test("--retries repeats only an inconclusive run, and all outputs agree", async (t) => {
  const { cwd, run, read } = project(
    t,
    `export const a = judged("disturbed", inTurn("a", "inconclusive", "passed")).build();
export const b = judged("broken", inTurn("b", "inconclusive", "failed", "passed")).build();`,
  );
  const { code, stdout } = await run("--retries", "3", "--reporter", "junit=junit.xml");
  assert.equal(code, 1);
  assert.deepEqual([read("a"), read("b")], ["xx", "xx"]);
  assert.match(stdout, /^ {2}repeated {2}disturbed .*\s+the run is inconclusive, so --retries repeats it/m);
  assert.match(stdout, /\n1 failed, 1 passed, 2 inconclusive and repeated\n$/);
  assert.match(read("junit.xml"), /<testsuites [^>]*failures="1" errors="0"/);
  assert.match((await ask(["summary"], { cwd })).stdout, /and was repeated\n.*\n1 failed, 1 passed\n$/s);
});

test("diff leaves out an attempt that --retries has repeated", async (t) => {
  const { cwd, run } = project(
    t,
    `export const a = judged("disturbed", inTurn("a", "inconclusive", "passed")).build();`,
  );
  assert.equal((await run("--retries", "1", "--out", "new", "--no-report")).code, 0);
  const { stdout } = await nomosRun(t, ["diff", "new", "new", "--json"], { cwd });
  assert.equal(JSON.parse(stdout).comparisons[0].runs.after.length, 1);
});

test("with --reporter json, nothing that a scenario prints reaches standard output", async (t) => {
  const { run } = project(
    t,
    `console.table(["loading"]);
export const a = judged("chatty", () => (process.stdout.write("."), "passed")).build();`,
  );
  const { stdout, stderr } = await run("--reporter", "json", "--no-report");
  const lines = stdout
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line));
  assert.equal(lines.at(-1).verdict, "passed");
  assert.match(stderr, /loading/);
});

test("a preset also applies to parallel jobs, to the printed command for repeating a run, and to --last-failed", async (t) => {
  const outcome = `() => (process.env.MOOD === "bad" ? "failed" : "passed")`;
  const { cwd, run } = project(
    t,
    `export const a = judged("a", ${outcome}).build(), b = judged("b", () => "passed").build();`,
  );
  const presets = `{ moody: { backend: "sim", jobs: 2, set: { "consensus.k": 12 }, env: { MOOD: "bad" } } }`;
  writeFileSync(join(cwd, "other.ts"), `export default { presets: ${presets} };`);
  const first = await run("--config", "other.ts", "--preset", "moody", "--no-report");
  assert.match(first.stdout, /\n1 failed, 1 passed\n$/, first.stderr);
  assert.equal((await run("--last-failed", "--no-report")).code, 1);
  const { planDigest } = readReport(latestRun(cwd));
  const again = must(/^ {2}again +(.*)$/m.exec(first.stdout)?.[1], first.stdout);
  assert.match(again, /--backend sim --set consensus\.k=12/);
  const shell = await nomosRun(t, [again], { cwd, program: ["/bin/sh", "-c"], env: { PATH: dirname(EXECUTABLE) } });
  assert.deepEqual([shell.code, readReport(latestRun(cwd)).planDigest], [1, planDigest]);
});

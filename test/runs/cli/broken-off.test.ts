import assert from "node:assert/strict";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { ask } from "../../support/ask.ts";
import { nomosRun, scratch } from "../../support/program.ts";

/** The scenario `stop` sends the signal named in $SIGNAL to its own process if the run's seed ends with $AT. */
const PLANS = `import { scenario } from "nomos-run";
const base = (name) => scenario(name).topologyWith((t) => t.validators(1)).withRunDuration("20s");
const { SIGNAL, AT = "", MENDED } = process.env;
const judge = () => ({ outcome: MENDED ? "passed" : "failed", summary: "as told", figures: {}, limits: {}, findings: [] });
const start = async ({ plan, clock, signal }) => {
  if (!SIGNAL || !plan.seed.endsWith(AT)) return;
  process.kill(process.pid, SIGNAL);
  for (;;) await clock.sleep(500, signal);
};
export const ok = base("ok").build();
export const later = base("later").build();
export const bad = base("bad").withExpectation({ name: "mine", judge }).build();
// A simulation must last long enough for the signal to arrive.
export const stop = base("stop").withWorkload({ name: "stop", start }).withRunDuration(SIGNAL ? "10m" : "20s").build();
`;
const REPORTERS = ["junit=junit.xml", "json=all.json", "github"].flatMap((name) => ["--reporter", name]);

function project(t: TestContext) {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "p.scenario.ts"), PLANS);
  const call = (names: readonly string[], flags: readonly string[] = [], env: Record<string, string> = {}) => {
    const files = names.map((name) => `p.scenario.ts#${name}`);
    const variables = { GITHUB_STEP_SUMMARY: join(cwd, "summary.md"), ...env };
    return nomosRun(t, [...files, "--deployer", "sim", "--seed", "s", ...flags], { cwd, env: variables });
  };
  const read = (name: string) => readFileSync(join(cwd, name), "utf8");
  const suites = () =>
    [...read("junit.xml").matchAll(/<testsuite name="([^"]*)" tests="\d+" failures="(\d+)" errors="(\d+)"/g)].map(
      ([, name, failures, errors]) => `${name} ${failures === "0" && errors === "0" ? "green" : "red"}`,
    );
  /** Returns the name and seed of each run that `--last-failed` makes. */
  const repeated = async () => {
    const flags = ["--last-failed", "--no-report", "--reporter", "json"];
    const { code, stdout, stderr } = await nomosRun(t, flags, { cwd, env: { MENDED: "1" } });
    assert.equal(code, 0, stderr);
    const lines = stdout.split("\n").filter((line) => line.startsWith('{"type":"result"'));
    return lines.map((line) => JSON.parse(line)).map(({ name, seed }) => `${name.split(" ")[0]} ${seed}`);
  };
  const lastJson = () => JSON.parse(read("all.json").trimEnd().split("\n").at(-1) ?? "");
  return { cwd, call, read, suites, repeated, lastJson };
}

test("a killed command leaves no passing report, and --last-failed repeats its failed and unfinished runs", async (t) => {
  const { cwd, call, read, suites, repeated } = project(t);
  assert.equal((await call(["ok", "later"])).code, 0);
  const { signal } = await call(["ok", "bad", "stop", "later"], REPORTERS, { SIGNAL: "SIGKILL" });
  assert.equal(signal, "SIGKILL");
  assert.deepEqual(suites(), ["ok green", "bad red", "stop red", "later red"]);
  assert.match(read("summary.md"), /^\n\*\*ok: passed[^]*\n### Unfinished\n\n.* 2 runs had a verdict: stop, later\n$/);
  assert.equal(read("summary.md").match(/Unfinished/g)?.length, 1);
  assert.ok(!existsSync(join(cwd, ".nomos-run/summary.html")));
  assert.match((await ask(["summary"], { cwd })).stdout, /^no verdict: stop\nno verdict: later\n.*, 2 not run\n$/ms);
  assert.deepEqual(await repeated(), ["bad s", "stop s", "later s"]);
  assert.deepEqual(await repeated(), []);
});

test("a command that is killed in its first run has recorded that no run passed", async (t) => {
  const { call, suites, repeated } = project(t);
  await call(["stop"], REPORTERS, { SIGNAL: "SIGKILL" });
  assert.deepEqual([suites(), await repeated()], [["stop red"], ["stop s"]]);
});

test("an interrupted command records the repeats that it didn't start as unfinished, with their seeds", async (t) => {
  const { call, suites, repeated, lastJson } = project(t);
  const { code, stdout } = await call(["stop"], [...REPORTERS, "--repeat", "4"], { SIGNAL: "SIGTERM", AT: "-2" });
  assert.equal(code, 143);
  assert.deepEqual(suites(), ["stop [repeat=1] green", "stop [repeat=2] red", "stop [repeat=3-4] red"]);
  assert.deepEqual(lastJson(), { type: "unfinished", runs: 2 });
  assert.match(stdout, /::error title=nomos-run::The command ended before 2 runs had a verdict/);
  assert.deepEqual(await repeated(), ["stop s-2", "stop s-3", "stop s-4"]);
});

test("a job that dies counts as unfinished, although another job passes after it", {
  skip: availableParallelism() < 2,
}, async (t) => {
  const { call, read, suites, repeated, lastJson } = project(t);
  const { code, stderr } = await call(["stop", "ok"], [...REPORTERS, "--jobs", "2"], { SIGNAL: "SIGKILL" });
  assert.equal(code, 3);
  assert.match(stderr, /NR-RUN-JOB/);
  assert.deepEqual(suites(), ["ok green", "stop red"]);
  assert.deepEqual(lastJson(), { type: "unfinished", runs: 1 });
  assert.match(read(".nomos-run/summary.html"), /<\/strong> 1 passed, 1 not run<\/h1>/);
  assert.deepEqual(await repeated(), ["stop s"]);
});

test("--until-failure records the plans that its last round didn't reach as unfinished, and records no later rounds", async (t) => {
  const { call, suites, repeated } = project(t);
  assert.equal((await call(["bad", "ok"], [...REPORTERS, "--until-failure"])).code, 1);
  assert.deepEqual(suites(), ["bad [repeat=1] red", "ok [repeat=1] red"]);
  assert.deepEqual(await repeated(), ["bad s-1", "ok s-1"]);
});

test("a finished command reports no unfinished runs, and a refused command removes the earlier passing summary", async (t) => {
  const { cwd, call, read, lastJson } = project(t);
  const before = Date.now();
  assert.equal((await call(["ok"], [...REPORTERS, "--repeat", "2"])).code, 0);
  assert.match(read("summary.md"), /^(\n\*\*ok .*: passed\.\*\* .*\n){2}$/);
  assert.equal(lastJson().type, "result");
  assert.ok(Date.parse(/timestamp="([^"]*)"/.exec(read("junit.xml"))?.[1] ?? "") >= before - 60_000);

  assert.equal((await call(["misspelt"])).code, 64);
  assert.ok(!existsSync(join(cwd, ".nomos-run/summary.html")));
  assert.equal((await nomosRun(t, ["--last-failed"], { cwd })).code, 64);
});

import assert from "node:assert/strict";
import { cpSync, existsSync, globSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { stripVTControlCharacters } from "node:util";
import { MAIN_PATH } from "../support/marks.ts";
import { EXECUTABLE, nomosRun, scratch } from "../support/program.ts";
import { writeBuggy } from "../support/search.ts";

const SMALL = '.withRunDuration("30s").exploreWith({ nodes: 3, faultCount: 0 })';
const HEALTHY = `import { scenario } from "nomos-run";
export default scenario("calm").topologyWith((t) => t.validators(3))${SMALL}.build();`;
const QUICK = ["--seed", "1", "--jobs", "1", "--shrink-budget", "0s"];

test("after a search, 'report latest' selects the search's HTML report, and other commands given 'latest' select the search's failed run", async (t) => {
  const cwd = scratch(t);
  const say = (...words: string[]) => nomosRun(t, words, { cwd });
  writeFileSync(join(cwd, "calm.scenario.ts"), HEALTHY);
  const passed = await say("explore", "calm.scenario.ts", "--trials", "1", "--json", ...QUICK);
  assert.equal(passed.code, 0, passed.stderr);
  assert.ok(!("history" in JSON.parse(passed.stdout)));
  assert.match((await say("report", "latest")).stdout, /\.nomos-run\/search\.html\n$/);
  assert.equal((await say("report", "latest", "--to", "calm.html")).code, 0);
  assert.match(readFileSync(join(cwd, "calm.html"), "utf8"), /<title>passed: /);
  assert.match((await say("report", "latest", "--to", "calm.html")).stderr, /already exists/);
  assert.match((await say("why", "latest")).stderr, /has no failed run there/);

  await say("explore", writeBuggy(cwd, { kind: "panic-in-task" }, 3, SMALL), "--trials", "1", ...QUICK);
  assert.match((await say("report", "latest")).stdout, /search\.html\n$/);
  await say("report", "latest", "--to", "pages/new/search.html");
  const copy = readFileSync(join(cwd, "pages/new/search.html"), "utf8");
  const [, link = "none"] = /href="([^"]+report\.html)"/.exec(copy) ?? [];
  assert.ok(existsSync(join(cwd, "pages/new", link)), link);
  assert.match((await say("logs", "latest")).stdout, /the queue of metrics is closed/);
  await say("run", "calm.scenario.ts", "--backend", "sim");
  assert.match((await say("report", "latest")).stdout, /\/report\.html\n$/);
});

test("summary merges the HTML reports of copied shards, and a terminal shows a search's runs and findings while it runs", async (t) => {
  const cwd = scratch(t);
  const file = writeBuggy(cwd, { kind: "panic-in-task" }, 3, SMALL);
  const shard = (i: number) => [
    "explore",
    file,
    "--trials",
    "16",
    "--shard",
    `${i}/2`,
    "--out",
    `all/${i}`,
    "--to",
    `found-${i}`,
  ];
  const program = ["python3", join(import.meta.dirname, "cli/on-terminal.py"), "100", "35", EXECUTABLE] as const;
  const watched = await nomosRun(t, [...shard(1), ...QUICK], { cwd, program, env: { TERM: "xterm" } });
  assert.match(
    stripVTControlCharacters(watched.stdout),
    /found +\d+ runs? +panic in metrics.*\s+running +\S+ +a trial/,
  );
  await nomosRun(t, [...shard(2), ...QUICK], { cwd });
  renameSync(join(cwd, "all"), join(cwd, "copied"));
  const { code, stdout } = await nomosRun(t, ["summary", "copied"], { cwd });
  assert.deepEqual([code, /^search: \S+copied\/search\.html$/m.test(stdout)], [1, true], stdout);
  const page = readFileSync(join(cwd, "copied/search.html"), "utf8");
  assert.match(page, /<title>failed: 1 finding in 16 trials<.*seen in 16 runs.*finding 1: <b>16</s);
  const [, link = "none"] = /href="([^"]+report\.html)"/.exec(page) ?? [];
  assert.ok(existsSync(join(cwd, "copied", link)), link);
  assert.match(readFileSync(join(cwd, "copied/summary.html"), "utf8"), /href="search\.html"/);
  assert.match(stdout, /^FAILED {2}1 finding in 2 shards$/m);
  // Only failed trials are kept, so the summary must not derive a failure rate from them.
  assert.doesNotMatch(readFileSync(join(cwd, "copied/summary.html"), "utf8"), /every seed/);

  const [record = ""] = globSync(join(cwd, "copied/2/search-*.json"));
  writeFileSync(record, "{");
  assert.notEqual((await nomosRun(t, ["summary", "copied"], { cwd })).code, 0);
  assert.ok(!existsSync(join(cwd, "copied/search.html")), "an earlier page would stand in for the refused shards");
  rmSync(join(cwd, "copied/2"), { recursive: true });
  assert.equal((await nomosRun(t, ["summary", "copied"], { cwd })).code, 1);
  assert.match(readFileSync(join(cwd, "copied/search.html"), "utf8"), /<title>failed: .*shard 2\/2 left no result/s);
});

test("a trial whose only bug is an expected failure (.fail) counts as passed in both the header and the chart of the search's report", async (t) => {
  const cwd = scratch(t);
  const check = '.withExpectation({ name: "never", judge: () => ({ outcome: "failed", summary: "no" }) })';
  const source = `import { scenario } from "nomos-run";
export default scenario("odd").topologyWith((t) => t.validators(3))${check}${SMALL}.build();`;
  writeFileSync(join(cwd, "odd.scenario.ts"), source);
  const explore = () => nomosRun(t, ["explore", "odd.scenario.ts", "--trials", "1", ...QUICK], { cwd });
  await explore();
  const saved = join(cwd, "odd.failures/check-never-fails-no.scenario.ts");
  writeFileSync(saved, readFileSync(saved, "utf8").replace(".build()", '.fail("tracked").build()'));
  assert.equal((await explore()).code, 0);
  assert.match(readFileSync(join(cwd, ".nomos-run/search.html"), "utf8"), /1 passed.*passed: <b>1</s);
});

test(
  "a search that an earlier version recorded gets an HTML report without charts, which names a missing shard",
  MAIN_PATH,
  async (t) => {
    const cwd = scratch(t);
    cpSync(join(import.meta.dirname, "../batch/released/a2e2bdb7/scenarios/shard-2"), join(cwd, "shard-2"), {
      recursive: true,
    });
    assert.equal((await nomosRun(t, ["summary", "shard-2"], { cwd })).code, 1);
    const page = readFileSync(join(cwd, "shard-2/search.html"), "utf8");
    assert.match(
      page,
      /publish this page.*a node panicked in wallet.*a node panicked in chain.*Run the missing shards/s,
    );
    assert.match(page, /An earlier version stored this search without its trials/);
  },
);

test("a search that can't start removes its own earlier passing result, but keeps another scenario's", async (t) => {
  const cwd = scratch(t);
  const say = (...words: string[]) => nomosRun(t, words, { cwd });
  const file = "calm.scenario.ts";
  writeFileSync(join(cwd, file), HEALTHY);
  const shard = ["--trials", "1", "--shard", "1/1", ...QUICK];
  assert.equal((await say("explore", file, ...shard)).code, 0);
  assert.equal((await say("explore", "missing.scenario.ts", ...shard)).code, 64);
  assert.ok(!existsSync(join(cwd, ".nomos-run/search.html")));
  assert.equal((await say("summary")).code, 0);

  writeFileSync(join(cwd, file), "export default (");
  assert.equal((await say("explore", `./${file}`, ...shard)).code, 64);
  assert.match((await say("summary")).stdout, /^ERROR {2}shard 1\/1: its last search couldn't start$/m);
});

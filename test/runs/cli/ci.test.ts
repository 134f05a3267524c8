import assert from "node:assert/strict";
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import test, { type TestContext } from "node:test";
import { ask } from "../../support/ask.ts";
import { MAIN_PATH } from "../../support/marks.ts";
import { latestRun, nomosRun, readReport, scratch } from "../../support/program.ts";

const SIM = ["--deployer", "sim", "--no-report"];

function folderWith(t: TestContext, files: Readonly<Record<string, string>>) {
  const cwd = scratch(t);
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true });
    writeFileSync(join(cwd, name), `import { scenario } from "nomos-run";\n${text}\n`);
  }
  return {
    cwd,
    run: (line: string) => nomosRun(t, [...line.split(" "), ...SIM], { cwd }),
    say: (line: string) => ask(line.split(" "), { cwd }),
    read: (name: string) => readFileSync(join(cwd, name), "utf8"),
  };
}

const tiny = (name: string, outcome = "passed") => `scenario("${name}").topologyWith((t) => t.validators(2))
  .withExpectation({ name: "own", judge: () => ({ outcome: "${outcome}", summary: "so", figures: {}, limits: {}, findings: [] }) })
  .without("agreement").withRunDuration("16s").build()`;

test(
  "a run that is slower than its baseline exits with 1, but the diff command does so only if it is given a tolerance",
  MAIN_PATH,
  async (t) => {
    const { cwd, run, say, read } = folderWith(t, {
      "load.scenario.ts": `export default scenario("load").topologyWith((t) => t.networkFull().validators(3))
      .wallets(30).transactionsWith((txs) => txs.rate(4)).expectConsensusLiveness().withRunDuration("120s").build();`,
      "other.scenario.ts": `export default ${tiny("other")};`,
    });
    assert.equal((await run("load.scenario.ts --seed a --out main")).code, 0);
    const slower = await run(
      "load.scenario.ts --set consensus.slotMs=2500 --baseline main --reporter junit=reports/ci/junit.xml --reporter github",
    );
    assert.equal(slower.code, 1, slower.stderr);
    assert.match(slower.stdout, /^REGRESSED load: p50 latency went from \S+ to \S+ \(\+2\d %, tolerance 10 %\)/m);
    assert.match(slower.stdout, /^::error title=load%3A regressed::p50 latency/m);
    assert.match(read("reports/ci/junit.xml"), /"load against the baseline" name="p50 latency".*\n *<failure /);
    const { verdict, seed } = readReport(latestRun(cwd));
    const joined = await say("summary");
    assert.equal(joined.code, 1, "the summary of a command that regressed");
    assert.match(joined.stdout, /^REGRESSED load /m);
    assert.match(
      read(".nomos-run/summary.html"),
      />failed<\/strong> 1 passed, 1 plan regressed<.*p50 latency went from/s,
    );
    assert.deepEqual([verdict, seed], ["passed", "a"]);

    const plain = await say("diff main/latest latest");
    assert.equal(plain.code, 0);
    assert.match(plain.stdout, /^p50 latency +\S+ +\S+ +\+2\d % +worse$/m);
    for (const [line, code] of [
      ["main/latest latest --tolerance 10%", 1],
      ["main .nomos-run --tolerance 10", 1],
      ["latest main --tolerance 10%", 0],
      ["main latest --tolerance 90%", 0],
      ["main latest --tolerance 90% --tolerance p50=10%", 1],
      ["main latest --tolerance recovery=10%", 2],
      ["main latest --tolerance p51=10%", 64],
      ["main latest --tolerance ten", 64],
    ] as const) {
      assert.equal((await say(`diff ${line}`)).code, code, line);
    }
    const { outcome, comparisons } = JSON.parse((await say("diff main latest --tolerance 10 --json")).stdout);
    assert.deepEqual([outcome, comparisons[0].plan[0].path], ["failed", "consensus.slotMs"]);

    for (const [line, said] of [
      ["other.scenario.ts --baseline main", /the baseline has runs of load, but none of other/],
      ["load.scenario.ts --baseline absent", /NR-CLI-RUN-UNKNOWN/],
      ["load.scenario.ts --tolerance 5", /--tolerance needs --baseline/],
      ...["0/2", "3/2", "2", "1/0"].map((shard) => [`load.scenario.ts --shard ${shard}`, /--shard can't be/] as const),
    ] as const) {
      const { code, stderr } = await say(`${line} --backend sim`);
      assert.match(stderr, said);
      assert.equal(code, 64);
    }
  },
);

test(
  "shards divide a folder of scenarios, and their summary is green only if all of them are",
  MAIN_PATH,
  async (t) => {
    const { cwd, run, say, read } = folderWith(t, {
      "all/a.scenario.ts": `export const a = ${tiny("a")}; export default a;`,
      "all/deep/b.scenario.ts": `export const b = ${tiny("b", "failed")}; export const c = ${tiny("c")};`,
      "all/helper.ts": "throw new Error('not a scenario');",
      "all/node_modules/x.scenario.ts": "throw new Error('not ours');",
    });
    // The second shard searches a folder that contains the first shard's run folders, including their copies of the
    // scenarios.
    assert.equal((await run("all --shard 1/2 --out all/results/one")).code, 0);
    const half = await say("summary all/results --reporter junit=half.xml");
    assert.deepEqual([half.code, half.stdout.split("\n").at(-2)], [3, "2 passed, shard 2/2 is missing"]);
    assert.match(read("half.xml"), /<testsuite name="shard 2\/2" tests="1" failures="0" errors="1"/);

    assert.equal((await run("all --shard 2/2 --out all/results/two")).code, 1);
    const whole = await say("summary all/results --reporter junit=whole.xml");
    assert.equal(whole.code, 1);
    assert.match(whole.stdout, /^passed +a .*\npassed +c .*\nfailed +b .*\n1 failed, 2 passed\n$/m);
    assert.equal(read("whole.xml").match(/<testsuite /g)?.length, 3);
    assert.match(read("all/results/summary.html"), /href="two\/runs\/sim-\w+\/report\.html">failed</);
    assert.match(read("all/results/summary.html"), /nomos-run run &#39;all\/deep\/b\.scenario\.ts#b/);

    rmSync(join(cwd, "all/results/two/runs"), { recursive: true });
    const lost = await say("summary all/results/one all/results/two");
    assert.deepEqual([lost.code, lost.stdout.split("\n").at(-2)], [3, "2 passed, 1 not run"]);

    assert.equal((await run("all --shard 4/4 --out all/results/empty")).code, 0);
    const mixed = await say("summary all/results");
    assert.equal(mixed.code, 64);
    assert.match(mixed.stderr, /are shards of different commands/);
    assert.match((await say("summary absent")).stderr, /NR-CLI-RUN-UNKNOWN: there is no folder/);
  },
);

test("summary merges only shards of the same command, also counts runs outside the shards, and names the files that it ignores", async (t) => {
  const { cwd, run, say } = folderWith(t, {
    "a.scenario.ts": `export default ${tiny("a")};`,
    "b.scenario.ts": `export default ${tiny("b", "failed")};`,
  });
  await run("b.scenario.ts --out results/1");
  // Each shard draws its own seed.
  for (const i of [1, 2]) await run(`a.scenario.ts --shard ${i}/2 --out results/${i}`);
  writeFileSync(join(cwd, "results/job.zip"), "");
  symlinkSync(scratch(t), join(cwd, "results/linked"));
  const green = await say("summary results");
  assert.equal(green.code, 0, green.stdout);
  for (const left of [/1\/runs\/sim-\w+: b, failed/, /job\.zip: it is an archive/, /linked: it is a link/]) {
    assert.match(green.stdout, new RegExp(`^left out: .*${left.source}`, "m"));
  }

  await run("b.scenario.ts --out results/extra");
  const red = await say("summary results");
  assert.deepEqual([red.code, red.stdout.split("\n").at(-2)], [1, "1 failed, 1 passed"]);

  for (const flags of ["--set nodes=3", "--seed given"]) {
    await run(`a.scenario.ts --shard 2/2 --out results/2 ${flags}`);
    assert.match((await say("summary results")).stderr, /are shards of different commands/, flags);
    assert.ok(!existsSync(join(cwd, "results/summary.html")));
  }
});

test("running a folder includes plans in exported lists and behind symlinks, and names what it leaves out", async (t) => {
  const { cwd, run } = folderWith(t, {
    "all/a.scenario.ts": `export const list = [${tiny("a")}]; export const named = { again: list[0], b: ${tiny("b")} };
      export const unbuilt = scenario("u"); export const set = new Set([${tiny("s")}]);
      export const uncalled = () => ${tiny("f")};`,
    "all/.old/h.scenario.ts": "",
    "all/typo.scenarios.ts": "",
    "common/c.scenario.ts": `export default ${tiny("c", "failed")};`,
  });
  for (const [target, name] of [
    ["../common/c.scenario.ts", "alias.txt"],
    ["../common", "linked"],
    ["../common", "twice"],
    [".", "circle"],
    ["gone", "broken"],
  ] as const)
    symlinkSync(target, join(cwd, "all", name));
  const { code, stdout, stderr } = await run("run all");
  assert.deepEqual([code, stdout.split("\n").at(-2)], [1, "1 failed, 2 passed"]);
  assert.deepEqual(stderr.match(/\S+(?= isn't run)/g)?.sort(), [
    "all/.old/h.scenario.ts",
    "all/a.scenario.ts#set",
    "all/a.scenario.ts#unbuilt",
    "all/a.scenario.ts#uncalled",
    "all/broken",
    "all/typo.scenarios.ts",
  ]);
  assert.equal((await run("run all/a.scenario.ts#named[b]")).code, 0);
});

test("a run folder keeps a copy of the files that its scenario shares with an earlier scenario", async (t) => {
  const using = (name: string) => `import "./shared.ts"; export default ${tiny(name)};`;
  const { cwd, run } = folderWith(t, {
    "a.scenario.ts": using("a"),
    "b.scenario.ts": using("b"),
    "shared.ts": 'import "./deep.js";',
    "deep.js": "",
  });
  assert.equal((await run("run . --seed s")).code, 0);
  assert.deepEqual(readdirSync(join(latestRun(cwd), "sources")).sort(), ["b.scenario.ts", "deep.js", "shared.ts"]);
  const { runId } = readReport(latestRun(cwd));
  await run("b.scenario.ts --seed s");
  assert.equal(readReport(latestRun(cwd)).runId, runId);
});

test("report and bundle create the folders of their files", async (t) => {
  const { cwd, run } = folderWith(t, { "a.scenario.ts": `export default ${tiny("a")};` });
  await run("a.scenario.ts");
  for (const [command, source, file] of [
    ["report", "latest", "pages/new/a.html"],
    ["bundle", "a.scenario.ts", "packed/new/a.scenario.tgz"],
  ] as const) {
    const { code, stderr } = await nomosRun(t, [command, source, "--to", file], { cwd });
    assert.equal(code, 0, stderr);
    assert.ok(existsSync(join(cwd, file)));
  }
});

test("a matrix varies the number of nodes, and prune deletes only the old runs that it was asked to", async (t) => {
  const { cwd, run, say } = folderWith(t, { "a.scenario.ts": `export default ${tiny("a")};` });
  const { code, stdout } = await run("a.scenario.ts --matrix nodes=1,3 --reporter plain");
  assert.equal(code, 0);
  assert.match(stdout, /^passed +a +nodes=1 .*\npassed +a +nodes=3 /m);
  assert.equal(readdirSync(join(latestRun(cwd), "logs")).length, 3);

  const runs = join(cwd, ".nomos-run/runs");
  const report = readReport(latestRun(cwd));
  const copy = (name: string, days: number, changes: object | null) => {
    cpSync(latestRun(cwd), join(runs, name), { recursive: true });
    if (changes) writeFileSync(join(runs, name, "run.json"), JSON.stringify({ ...report, ...changes }));
    else rmSync(join(runs, name, "run.json"));
    const path = join(runs, name, "plan.lock.json");
    const madeAt = new Date(Date.now() - days * 86_400_000).toISOString();
    writeFileSync(path, readFileSync(path, "utf8").replace(/"madeAt": ".*"/, `"madeAt": "${madeAt}"`));
  };
  copy("old", 10, {});
  copy("red", 11, { verdict: "failed" });
  copy("up", 12, { kept: true, deployer: "compose" });
  copy("busy", 13, null);
  mkdirSync(join(runs, "notes"));
  cpSync(latestRun(cwd), join(cwd, "elsewhere"), { recursive: true });
  symlinkSync(join(cwd, "elsewhere"), join(runs, "link"));

  for (const line of ["prune", "prune --keep x", "prune --older-than 7"])
    assert.equal((await say(line)).code, 64, line);
  assert.match((await say("prune --keep 0 --dry-run")).stdout, /^4 runs would be deleted, 2 kept/m);
  assert.match((await say("prune --older-than 7d --passed")).stdout, /^deleted old\nkept up: .*\n1 run deleted/);
  assert.match(
    (await say("prune --keep 1")).stdout,
    /^deleted sim-\w+\ndeleted red\nkept up: .*\nkept busy: .*\n2 runs/,
  );
  assert.equal(readReport(latestRun(cwd)).runId, report.runId);
  await say("prune --keep 0");
  assert.deepEqual(readdirSync(runs).sort(), ["busy", "link", "notes", "up"]);
  assert.ok(!readdirSync(join(cwd, ".nomos-run")).includes("latest"));
  assert.ok(existsSync(join(cwd, "elsewhere/run.json")));
});

test("summary still reports a regression after another command, even in a folder called latest", async (t) => {
  const { run, say } = folderWith(t, {
    "load.scenario.ts": `export default scenario("load").topologyWith((t) => t.validators(1))
      .steps(({ nodes, expect }) => expect(nodes).toReachHeight(10)).build();`,
    "other.scenario.ts": `export default ${tiny("other")};`,
  });
  await run("load.scenario.ts --seed a --out main");
  await run("load.scenario.ts --set consensus.slotMs=4000 --baseline main --out results/latest");
  assert.match((await say("summary results")).stdout, /^REGRESSED load /m);
  assert.equal((await run("other.scenario.ts --out results/latest")).code, 0);
  assert.match((await say("summary results")).stdout, /^REGRESSED load /m);
});

test("summary reports a failed run despite an empty shard or the user's own summary.html", async (t) => {
  const { cwd, run, say, read } = folderWith(t, {
    "a.scenario.ts": `export default ${tiny("a")};`,
    "b.scenario.ts": `export default ${tiny("b", "failed")};`,
  });
  for (const i of [1, 2]) await run(`a.scenario.ts --shard ${i}/2 --out results/${i}`);
  for (const i of [1, 2]) await run(`b.scenario.ts --out results/${i}`);
  writeFileSync(join(cwd, "results/summary.html"), "mine");
  const { code, stdout } = await say("summary results");
  assert.deepEqual([code, stdout.split("\n").at(-2), read("results/summary.html")], [1, "2 failed, 1 passed", "mine"]);
});

test("--last-failed repeats the runs that regressed, and compares them with the same baseline", async (t) => {
  const slots = (ms: number) => `import { scenario } from "nomos-run";
    export const steady = ${tiny("steady")};
    export const paced = scenario("paced").topologyWith((t) => t.validators(1).slotDuration("${ms}ms"))
      .steps(({ nodes, expect }) => expect(nodes).toReachHeight(10)).build();`;
  const { cwd, run } = folderWith(t, {});
  const write = (ms: number) => writeFileSync(join(cwd, "a.scenario.ts"), slots(ms));
  const again = () => nomosRun(t, ["run", "--last-failed"], { cwd });
  write(1_000);
  assert.equal((await run("run . --seed a")).code, 0);
  write(2_000);
  assert.equal((await run("run . --seed a --baseline .nomos-run")).code, 1);
  const slow = await again();
  assert.equal(slow.code, 1, slow.stdout + slow.stderr);
  assert.match(slow.stdout, /^REGRESSED paced/m);
  assert.doesNotMatch(slow.stdout, /steady/);
  write(1_000);
  assert.equal((await again()).code, 0);
  assert.match((await again()).stderr, /nothing to repeat/);
});

test("the CI pipeline for a folder refers to that folder's project file", async (t) => {
  const { say, read } = folderWith(t, { ".git/HEAD": "" });
  for (const [service, file] of [
    ["github", ".github/workflows/nomos-run.yml"],
    ["gitlab", ".gitlab-ci.yml"],
  ] as const) {
    await say(`init tests/net --ci ${service}`);
    assert.match(read(file), /nomos-run run tests\/net --config tests\/net\/nomos\.config\.ts --shard /);
  }
});

test("the JUnit report names the plans that weren't run, and a refused command empties the old report", async (t) => {
  const { run, read } = folderWith(t, {
    "all/a.scenario.ts": `export const a = ${tiny("a")}, unbuilt = scenario("u"); export default [a];`,
  });
  const { code, stderr } = await run("run all --reporter junit=all.xml");
  assert.equal(code, 0, stderr);
  assert.match(read("all.xml"), /a\.scenario\.ts#unbuilt/);
  assert.equal((await run("run all --reporter junit=all.xml --shard 5/4")).code, 64);
  assert.equal(read("all.xml"), "");
});

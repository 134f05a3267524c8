import assert from "node:assert/strict";
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import test from "node:test";
import { must } from "../../../lib/core/errors.ts";
import { awaitEvent, EXECUTABLE, latestRun, nomosRun, readReport, scratch, start } from "../../support/program.ts";

/** Fails with the seed `bad`. */
const PICKY = `import { scenario } from "nomos-run";
import { BAD } from "./parts/seed.ts";
const apiToken = "canary-1", url = "https://me:canary-2@example.invalid", other = "canary-3-of-variable";
const judge = ({ plan }) => ({ outcome: plan.seed === BAD ? "failed" : "passed", summary: "by seed", figures: {}, limits: {}, findings: [] });
export const picky = scenario("picky").topologyWith((t) => t.validators(2)).withExpectation({ name: "mine", judge }).withRunDuration("20s").build();
`;
const RUN = ["my picky.scenario.ts#picky", "--deployer", "sim"];

function withScenario(cwd: string): string {
  mkdirSync(join(cwd, "parts"));
  writeFileSync(join(cwd, "my picky.scenario.ts"), PICKY);
  writeFileSync(join(cwd, "parts/seed.ts"), 'export const BAD = "bad";');
  return cwd;
}

test("a run prints a shell command that repeats it", async (t) => {
  const cwd = withScenario(scratch(t));
  const flags = [
    "--profile",
    "fast",
    "--duration",
    "3s",
    "--set",
    "wallets.count=2",
    "--set",
    "wallets.totalFunds=200",
    "--seed=-it's",
    "--no-report",
  ];
  const { stdout } = await nomosRun(t, [...RUN, ...flags], { cwd, env: { CONSENSUS_SECURITY_PARAM: "12" } });
  const first = latestRun(cwd);
  assert.ok(!existsSync(join(first, "report.html")));
  const again = must(/^ {2}again +(.*)$/m.exec(stdout)?.[1], stdout);
  await nomosRun(t, [again], { cwd, program: ["/bin/sh", "-c"], env: { PATH: dirname(EXECUTABLE) } });
  assert.notEqual(latestRun(cwd), first);
  assert.equal(readReport(latestRun(cwd)).planDigest, readReport(first).planDigest);
});

test("the run command labels matrix runs with their values, prints a summary, and reruns the failed ones", async (t) => {
  const cwd = withScenario(scratch(t));
  const matrix = ["--matrix", "seed=<good>,bad", "--matrix", "consensus.k=10,11", "--jobs", "2"];
  const reporters = ["plain", "junit=junit.xml", "json=all.json", "github"].flatMap((name) => ["--reporter", name]);
  const { code, stdout, stderr } = await nomosRun(t, [...RUN, ...matrix, ...reporters], { cwd });
  assert.equal(code, 1, stderr);
  assert.match(stdout, /\n2 failed, 2 passed\n$/);
  const read = (path: string) => readFileSync(join(cwd, path), "utf8");
  for (const name of ["picky [seed=bad consensus.k=10]", "picky [seed=bad consensus.k=11]"]) {
    assert.ok(read("junit.xml").includes(`<testcase classname="${name}" name="mine"`));
    assert.ok(read("all.json").includes(`"name":"${name}"`));
    assert.ok(stdout.includes(`title=${name}`));
  }
  const rows = [
    ...read(".nomos-run/summary.html").matchAll(
      /href="([^"]+)">(\w+)<\/a><\/td><td>picky<\/td><td>(.*?)<\/td><td>(\d+)/g,
    ),
  ];
  assert.deepEqual(
    rows.map((row) => row.slice(2).join(" ")),
    ["failed bad 10", "failed bad 11", "passed &#60;good&#62; 10", "passed &#60;good&#62; 11"],
  );
  for (const [, page = ""] of rows) assert.ok(existsSync(join(cwd, ".nomos-run", page)), page);

  writeFileSync(join(cwd, "parts/seed.ts"), 'export const BAD = "none";');
  const repeated = await nomosRun(t, ["--last-failed", "--reporter", "plain"], { cwd });
  assert.equal(repeated.code, 0, repeated.stderr);
  assert.match(
    repeated.stdout,
    /passed +picky +consensus.k=10 +--seed bad .*\npassed +picky +consensus.k=11 +--seed bad .*\n2 passed\n$/,
  );
  const nothing = await nomosRun(t, ["--last-failed"], { cwd });
  assert.deepEqual(
    [nothing.code, nothing.stderr],
    [0, "all runs of the previous command passed, so there is nothing to repeat\n"],
  );
});

test("the run command forwards Ctrl-C to running jobs and starts no new ones", async (t) => {
  const cwd = withScenario(scratch(t));
  const { child, finished } = start(t, [...RUN, "--duration", "10h", "--repeat", "5", "--jobs", "2"], { cwd });
  await awaitEvent(cwd, "the drive", ({ type }) => type === "window.opened");
  child.kill("SIGINT");
  const { code, stdout } = await finished;
  assert.equal(code, 130);
  assert.match(stdout, /\n(runs: )?[12] interrupted, [34] not run\n(tests: 1 interrupted\n)?$/);
  assert.ok(readdirSync(join(cwd, ".nomos-run/runs")).length <= 2);
});

test("nomos-run stores a redacted copy of the scenario, so that recheck and replay work on a copied run folder", async (t) => {
  const [home, cwd] = [withScenario(scratch(t)), scratch(t)];
  await nomosRun(t, [...RUN, "--seed", "bad"], { cwd: home, env: { MY_TOKEN: "canary-3-of-variable" } });
  cpSync(latestRun(home), join(cwd, "sent"), { recursive: true });
  rmSync(join(home, "parts"), { recursive: true });
  assert.doesNotMatch(readFileSync(join(cwd, "sent/sources/my picky.scenario.ts"), "utf8"), /canary/);
  for (const command of ["recheck", "replay"]) {
    const { code, stdout, stderr } = await nomosRun(t, [command, "./sent"], { cwd });
    assert.equal(code, 1, stderr);
    assert.match(stdout, /mine: by seed/);
    assert.match(stderr, /the scenario file is missing or has changed, so its saved copy is used/);
  }
  writeFileSync(join(withScenario(cwd), "parts/seed.ts"), 'export const BAD = "none";');
  const corrected = await nomosRun(t, ["recheck", "./sent", "--json", "--scenario", "my picky.scenario.ts#picky"], {
    cwd,
  });
  assert.equal(corrected.code, 0, corrected.stderr);
  assert.match(JSON.parse(corrected.stdout).reasons[0].text, /^mine changed from failed to passed with the code of /);
});

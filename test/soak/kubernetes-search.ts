/** Tests `explore --in-cluster` on three machines, including the loss of workers and of the client. */
import assert from "node:assert/strict";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import test, { after, before, type TestContext } from "node:test";
import type { ExploreResult } from "../../lib/search/explore/results.ts";
import { CLUSTER_ENV, clusterScript, loadImage } from "../cluster/cluster.ts";
import {
  assertGone,
  givenNamespace,
  kubeconfigOf,
  kubectl,
  objectsIn,
  tokenWithRights,
  withKubeconfig,
} from "../needs/k8s/cluster-fixture.ts";
import { eventually } from "../support/eventually.ts";
import { latestRun, nomosRun, scratch, start } from "../support/program.ts";
import { writeBuggy } from "../support/search.ts";

const IS_OWN = !process.env["KUBECONFIG"];
const BUG = { kind: "ban-peers-after-pause" };
const WAIT_MS = 600_000;

before(async () => {
  if (IS_OWN) await clusterScript("up");
  if (IS_OWN) for (const number of ["2", "3"]) await clusterScript("add-machine", number);
  await loadImage();
});
after(() => IS_OWN && clusterScript("down"));

/** Starts a search, and waits until its workers run. */
async function inCluster(t: TestContext, cwd: string, args: readonly string[], jobs: number, env = {}) {
  const words = ["explore", ...args, "--in-cluster", "--jobs", String(jobs)];
  const client = start(t, words, { cwd, env: { ...CLUSTER_ENV, ...env } });
  let printed = "";
  client.child.stderr?.on("data", (text: string) => (printed += text));
  const prints = async (line: RegExp) => {
    await eventually(String(line), () => assert.ok(line.test(printed) || client.child.exitCode !== null), WAIT_MS);
    assert.match(printed, line);
  };
  await prints(new RegExp(`(runs on .*){${jobs}}`, "s"));
  const workers = [...printed.matchAll(/the worker (\S+) runs on/g)].map(([, name = ""]) => name);
  return { ...client, prints, workers, runId: basename(latestRun(cwd)) };
}

function filesIn(folder: string): Record<string, string> {
  return Object.fromEntries(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), "utf8")]));
}

function withoutTimes(json: string): unknown {
  return JSON.parse(json, (key, value: unknown) => (key === "seconds" || key === "falseAlarm" ? undefined : value));
}

test("same: an in-cluster search with three workers finds the same as a local search, although a worker and the client are killed", async (t) => {
  const [alone, cwd, elsewhere] = [scratch(t), scratch(t), scratch(t)];
  const search = (folder: string) => [
    writeBuggy(folder, BUG, 4),
    "--seed",
    "1",
    "--trials",
    "18",
    "--shrink-budget=0s",
  ];
  const { child, prints, workers, runId } = await inCluster(t, cwd, search(cwd), 3);
  const namespace = `nomos-run-${runId}`;
  await prints(/trial \d+: /);
  await kubectl(`delete pod -n ${namespace} ${workers[0]} --wait=false`);
  await prints(/a run is made again, because the worker/);
  child.kill("SIGKILL");
  // The runner waits for a client to return, but the workers end without waiting.
  const pods = async () => await kubectl(`get pods -n ${namespace} -l nomos-run.part=worker -o name`);
  await eventually("the end of the workers", async () => assert.equal(await pods(), ""), WAIT_MS);

  const spread = await withKubeconfig(t, elsewhere, ["follow", runId, "--reporter", "json"]);
  assert.equal(spread.code, 1, spread.stderr);
  await assertGone(runId);
  const one = await nomosRun(t, ["explore", ...search(alone), "--jobs", "1", "--json"], { cwd: alone });
  assert.deepEqual(withoutTimes(spread.stdout), withoutTimes(one.stdout));
  assert.deepEqual(filesIn(join(elsewhere, "bug.failures")), filesIn(join(alone, "bug.failures")));
  assert.deepEqual(readdirSync(join(elsewhere, ".nomos-run/runs")), readdirSync(join(alone, ".nomos-run/runs")));
  assert.equal((await nomosRun(t, ["recheck", "latest"], { cwd: elsewhere })).code, 1, "the evidence is whole");
});

test("shrunk: a finding with custom code from an in-cluster search runs on this machine, and the next search runs it first", async (t) => {
  const cwd = scratch(t);
  mkdirSync(join(cwd, "tests"));
  writeFileSync(join(cwd, "seeds.ts"), 'export const isFirst = (seed: string) => seed === "1-1";');
  const calls = '.exploreWith({ nodes: 3, faults: ["pause"], faultCount: 3 })';
  const file = join(
    "tests",
    writeBuggy(join(cwd, "tests"), BUG, 3, `${calls}.sometimes("first", ({ plan }) => isFirst(plan.seed))`),
  );
  writeFileSync(join(cwd, file), `import { isFirst } from "../seeds.ts";\n${readFileSync(join(cwd, file), "utf8")}`);
  const search = [
    file,
    "--seed",
    "1",
    "--until-failure",
    "--json",
    "--set",
    'kubernetes.nodeSelector={"role":"worker"}',
  ];
  const first = await inCluster(t, cwd, [...search, "--trials", "20", "--shrink-budget", "40s"], 2);
  const { code, stdout, stderr } = await first.finished;
  assert.equal(code, 1, stderr);
  assert.doesNotMatch(stderr, /runs on node$/m);
  const [found] = (JSON.parse(stdout) as ExploreResult).failures;
  assert.deepEqual(found?.shrunk?.rate, { failed: 1, runs: 1 });
  assert.equal((await nomosRun(t, found.command.split(" ").slice(1), { cwd })).code, 1);

  const next = await inCluster(t, cwd, [...search, "--trials", "1"], 1);
  assert.deepEqual((JSON.parse((await next.finished).stdout) as ExploreResult).saved, { [found.file]: "failed" });
  for (const { runId } of [first, next]) await assertGone(runId);
});

test("themes: Ctrl-C ends an in-cluster search, and the search's results don't replace a file that the user wrote meanwhile", async (t) => {
  const cwd = scratch(t);
  const { child, prints, finished, runId } = await inCluster(t, cwd, ["--seed", "1", "--budget", "1h"], 2);
  const coverage = join(cwd, "nomos-findings/coverage.json");
  mkdirSync(dirname(coverage), { recursive: true });
  writeFileSync(coverage, "mine");
  await prints(/trial \d+.*: passed/);
  child.kill("SIGINT");
  const { code, stdout, stderr } = await finished;
  assert.equal(code, 130, stdout + stderr);
  assert.match(stdout, /^INTERRUPTED {2}no failure in \d+ trials?$/m);
  assert.match(readFileSync(`${coverage}.from-cluster`, "utf8"), /"trials": [1-9]/);
  assert.equal(readFileSync(coverage, "utf8"), "mine");
  assert.deepEqual(readdirSync(join(cwd, ".nomos-run/runs")), []);
  await assertGone(runId);
});

test("pods: with minimal permissions, a deleted search worker's network is removed, and its trial runs again", async (t) => {
  const cwd = scratch(t);
  const namespace = await givenNamespace(t);
  const token = await tokenWithRights(t, namespace, `namespace=${namespace}`, "--in-cluster");
  const env = { KUBECONFIG: await kubeconfigOf(cwd, { token }), K8S_RUNNER_NAMESPACE: namespace };
  const atFirst = await objectsIn(namespace);
  const source = `import { scenario } from "nomos-run";
export default scenario("calm").topologyWith((t) => t.networkFull().validators(3)).withRunDuration("46s")
  .expectConsensusLiveness().exploreWith({ nodes: 3, faultCount: 0 }).build();`;
  writeFileSync(join(cwd, "calm.scenario.ts"), source);
  const search = ["calm.scenario.ts", "--deployer", "k8s", "--seed", "1", "--trials", "2", "--json"];
  const { workers, finished } = await inCluster(t, cwd, search, 2, env);
  const nodes = async () => await kubectl(`get pods -n ${namespace} -l nomos-run.part=network -o name`);
  await eventually("two networks", async () => assert.equal((await nodes()).split("\n").length, 6), WAIT_MS);
  await kubectl(`delete pod -n ${namespace} ${workers[0]} --wait=false`);
  const { code, stdout, stderr } = await finished;
  assert.match(stderr, /a run is made again, because the worker/);
  const { trials, verdicts, failures, firstError } = JSON.parse(stdout) as ExploreResult;
  assert.deepEqual([trials, failures, firstError], [2, [], null], stderr);
  // A busy machine leaves a trial in real time inconclusive.
  assert.equal(code, verdicts["passed"] ? 0 : 2);
  assert.equal(await objectsIn(namespace), atFirst);
});

test("quota: if a quota allows only one of three search workers, the search says so and still runs every trial in order", async (t) => {
  const cwd = scratch(t);
  const namespace = await givenNamespace(t);
  await kubectl(`create quota pods -n ${namespace} --hard=pods=2`);
  const words = ["explore", "--seed", "1", "--in-cluster", "--jobs", "3", "--set", "kubernetes.timeoutMs=45s"];
  const { child, finished } = start(t, words, { cwd, env: { ...CLUSTER_ENV, K8S_RUNNER_NAMESPACE: namespace } });
  let printed = "";
  child.stderr?.on("data", (text: string) => (printed += text));
  const trials = () => [...printed.matchAll(/trial (\d+)/g)].map(([, number]) => Number(number));
  const isFar = () => trials().length >= 4 && /only 1 of 3 workers run: .*exceeded quota/.test(printed);
  await eventually("four trials and the note", () => assert.ok(isFar(), printed), WAIT_MS);
  child.kill("SIGINT");
  await finished;
  assert.deepEqual(trials().slice(0, 4), [1, 2, 3, 4]);
});

test("clock: workers run their nodes as processes on the fast clock", async (t) => {
  const cwd = scratch(t);
  const source = `import { scenario } from "nomos-run";
export default scenario("slow").topologyWith((t) => t.networkFull().validators(3).slotDuration("10s")).withRunDuration("10m")
  .enableNodeControl().exploreWith({ nodes: 3, faults: ["kill"], faultCount: 1 }).build();`;
  writeFileSync(join(cwd, "slow.scenario.ts"), source);
  const search = ["slow.scenario.ts", "--backend", "local", "--clock", "fast", "--seed", "1", "--trials", "2"];
  const { finished, runId } = await inCluster(t, cwd, search, 2);
  const { code, stdout, stderr } = await finished;
  assert.equal(code, 0, stdout + stderr);
  assert.match(stderr, /2 at a time on the fast clock/);
  // A trial that passes this quickly proves the fast clock: in real time, none could end before its scenario's
  // duration.
  assert.match(stderr, /^\W*(?:[1-5]?\d?\ds|\dm) +trial \d: passed/m);
  await assertGone(runId);
});

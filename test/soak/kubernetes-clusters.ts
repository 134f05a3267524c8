/** Tests realistic clusters: several machines, private registries, cluster policies, and clients that disconnect. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { basename, join } from "node:path";
import { pipeline } from "node:stream/promises";
import test, { after, before, type TestContext } from "node:test";
import { proxyPath } from "../../lib/deployers/kubernetes/client/resources.ts";
import { systemClock } from "../../lib/host/machine/system-clock.ts";
import { CLUSTER_ENV, clusterScript, loadImage } from "../cluster/cluster.ts";
import {
  assertGone,
  clusterEntry,
  givenNamespace,
  helm,
  kubeconfigOf,
  kubectl,
  NO_DOCKER,
  ON_K8S,
  passes,
  threeNodes,
  tokenWithRights,
  withKubeconfig,
} from "../needs/k8s/cluster-fixture.ts";
import { announceMachine, assignIds, limitContainers } from "../needs/k8s/cluster-rules.ts";
import { AUTH, PASSWORD, registryForCluster } from "../needs/k8s/registry.ts";
import { eventually } from "../support/eventually.ts";
import { awaitEvent, latestRun, readEvents, readReport, scenario, scratch, start } from "../support/program.ts";
import { undisturbed } from "../support/undisturbed.ts";

const ON_WORKERS = [...ON_K8S, "--set", 'kubernetes.nodeSelector={"role":"worker"}'];
const LOAD = '.wallets(30).transactionsWith((txs) => txs.rate(4)).withRunDuration("46s")';
const IS_OWN = !process.env["KUBECONFIG"];

before(async () => {
  if (IS_OWN) await clusterScript("up");
  if (IS_OWN) for (const number of ["2", "3"]) await clusterScript("add-machine", number);
  await loadImage();
});
after(() => IS_OWN && clusterScript("down"));

/** Starts an --in-cluster run, and waits until its nodes are up. */
async function inCluster(t: TestContext, cwd: string, options: string, env: Record<string, string> = {}) {
  const args = [threeNodes(cwd, `${LOAD}.withKubernetes(${options})`), ...ON_WORKERS, "--in-cluster"];
  const client = start(t, args, { cwd, env: { ...CLUSTER_ENV, ...env } });
  let printed = "";
  for (const output of [client.child.stdout, client.child.stderr])
    output?.on("data", (text: string) => (printed += text));
  await eventually("the nodes", () => assert.match(printed, /deploy: done/), 180_000);
  return { ...client, runId: basename(latestRun(cwd)) };
}

test("registry: setting one variable is enough for a run to pass with an empty private registry", (t) =>
  undisturbed(t, async (cwd) => {
    const env = { ...(await registryForCluster(t)), ...NO_DOCKER };
    const { stdout, folder } = await passes(t, cwd, [scenario("smoke"), ...ON_WORKERS], env);
    assert.match(stdout, /pushed \S+\/team\/nomos-run-node:/);
    assert.equal(spawnSync("grep", ["-rqF", "-e", PASSWORD, "-e", AUTH, folder]).status, 1);
    assert.match((await withKubeconfig(t, cwd, ["task", "push-image"], env)).stdout, /already has/);

    const always = { ...env, NOMOS_TESTNET_IMAGE_PULL_POLICY: "Always" };
    await passes(t, cwd, [scenario("smoke"), ...ON_WORKERS, "--in-cluster"], always);
    const shared = await withKubeconfig(t, cwd, ["doctor", "k8s"], {
      ...always,
      K8S_RUNNER_NAMESPACE: await givenNamespace(t),
    });
    assert.match(shared.stdout, /x pod +.*can't pull its image.*\n.*shareLogin/, "an existing namespace gets no login");

    const secret = `login-${basename(folder)}`;
    t.after(() => kubectl(`delete secret ${secret}`));
    await kubectl(
      `create secret docker-registry ${secret} --from-file=.dockerconfigjson=${env.DOCKER_CONFIG}/config.json`,
    );
    const copied = await passes(
      t,
      cwd,
      [scenario("smoke"), ...ON_WORKERS, "--set", `kubernetes.pullSecrets=["${secret}"]`],
      always,
    );
    assert.doesNotMatch(copied.stdout, /pushed|your Docker login/);
  }));

test("rules: a run passes with cluster-assigned user ids on a machine that an autoscaler adds late", (t) =>
  undisturbed(t, async (cwd) => {
    const namespace = await givenNamespace(t);
    await assignIds(t, namespace);
    t.after(() => kubectl(`label node machine-3 ${namespace}-`));
    const scale = async () => {
      await announceMachine(namespace, 3);
      await systemClock.sleep(20_000);
      await kubectl(`label node machine-3 ${namespace}=yes`);
    };
    const file = threeNodes(
      cwd,
      `${LOAD}.withKubernetes({ userIds: "cluster", nodeSelector: { "${namespace}": "yes" } })`,
    );
    await Promise.all([passes(t, cwd, [file, ...ON_K8S], { K8S_RUNNER_NAMESPACE: namespace }), scale()]);
  }));

test("login: no transaction is lost if the credential plugin fails once", (t) =>
  undisturbed(t, async (cwd) => {
    const status = {
      token: await tokenWithRights(t, await givenNamespace(t)),
      expirationTimestamp: "2020-01-01T00:00:00Z",
    };
    const down = join(cwd, "down");
    const args = ["-c", '! rm "$0" && echo "$1"', down, JSON.stringify({ status })];
    const KUBECONFIG = await kubeconfigOf(cwd, { exec: { command: "sh", args } });
    const fail = awaitEvent(cwd, "the drive", ({ type }) => type === "window.opened", 180_000).then(() =>
      writeFileSync(down, ""),
    );
    await Promise.all([passes(t, cwd, [threeNodes(cwd, LOAD), ...ON_WORKERS], { KUBECONFIG }), fail]);
    assert.ok(!existsSync(down), "the plugin has failed");
  }));

test("away: an in-cluster run passes although its client can't reach the cluster for two minutes", (t) =>
  undisturbed(t, async (cwd) => {
    const { hostname, port } = new URL((await clusterEntry())["server"] ?? "");
    const sockets: Socket[] = [];
    let isAway = false;
    const link = createServer((socket) => {
      sockets.push(socket);
      if (isAway) socket.destroy();
      else pipeline(socket, connect(Number(port), hostname), socket).catch(() => undefined); // One side hung up.
    });
    t.after(() => link.close());
    await once(link.listen(0, "127.0.0.1"), "listening");
    const token = await tokenWithRights(t, await givenNamespace(t), "--in-cluster");
    const KUBECONFIG = await kubeconfigOf(
      cwd,
      { token },
      { server: `https://127.0.0.1:${(link.address() as AddressInfo).port}` },
    );
    const { finished, runId } = await inCluster(t, cwd, "{}", { KUBECONFIG });
    isAway = true;
    for (const socket of sockets) socket.destroy();
    await systemClock.sleep(120_000);
    isAway = false;
    const { code, stdout, stderr } = await finished;
    assert.equal(code, 0, stdout + stderr);
    assert.match(stderr, /waiting for the Job/);
    assert.equal((await withKubeconfig(t, cwd, ["recheck", "latest"])).code, 0);
    await assertGone(runId);
  }));

test("follow: a client that reconnects after its terminal was closed gets all events, even those that the pod's buffer has dropped", (t) =>
  undisturbed(t, async (cwd) => {
    const namespace = await givenNamespace(t);
    await limitContainers(namespace);
    await assignIds(t, namespace);
    const noise =
      'process.env.NOMOS_RUN_JOB_ID && setTimeout(() => console.error("noise\\n".padStart(9000).repeat(1000)), 45_000)';
    const options = `(${noise}, { userIds: "cluster", podTemplate: { spec: { securityContext: { runAsUser: 1000700001 } } } })`;
    const { child, finished, runId } = await inCluster(t, cwd, options, { K8S_RUNNER_NAMESPACE: namespace });
    child.kill("SIGHUP");
    assert.match((await finished).stderr, /NR-RUN-DETACHED.*nomos-run follow/s);
    assert.match((await withKubeconfig(t, cwd, ["ps"])).stdout, new RegExp(`^${runId} +in-cluster`, "m"));
    assert.match((await withKubeconfig(t, cwd, ["clean", runId])).stderr, /NR-CLI-RUN-ALIVE/);
    await systemClock.sleep(50_000);
    const { code, stdout, stderr } = await withKubeconfig(t, cwd, ["follow", "latest", "--reporter", "json"]);
    assert.ok(stderr.includes("weren't fetched in time"));
    const lines = stdout.trim().split("\n").slice(0, -1);
    assert.deepEqual(
      lines.map((line) => JSON.parse(line)),
      readEvents(latestRun(cwd)),
    );
    assert.equal(code, 0, readReport(latestRun(cwd)).why);
    await assertGone(runId);
  }));

for (const isOwn of [true, false]) {
  test(`abandoned: the cluster removes a run from ${isOwn ? "its own" : "an existing"} namespace`, async (t) => {
    const env = isOwn ? {} : { K8S_RUNNER_NAMESPACE: await givenNamespace(t) };
    const options = '{ runner: { deadline: "40s", keep: "5s" }, namespaceLabels: { team: "chain" } }';
    const { child, runId } = await inCluster(t, scratch(t), options, env);
    child.kill("SIGKILL");
    if (isOwn) assert.ok((await kubectl("get namespaces -l team=chain")).includes(runId));
    await eventually("the removal", () => assertGone(runId), 180_000);
  });
}

test("abandoned: the cluster removes the nodes of a Job whose pod was killed", async (t) => {
  const { child, runId } = await inCluster(t, scratch(t), "{}", { K8S_RUNNER_NAMESPACE: await givenNamespace(t) });
  child.kill("SIGKILL");
  const host = spawnSync("pgrep", ["-f", `^/usr/bin/nomos-run host-job .*${runId}`], { encoding: "utf8" }).stdout;
  process.kill(Number.parseInt(host, 10), "SIGKILL");
  await eventually("the removal", () => assertGone(runId), 180_000);
});

test("evicted: a client reports that its Job's pod was removed", async (t) => {
  const { finished, runId } = await inCluster(t, scratch(t), "{}");
  await kubectl(`delete pod -n nomos-run-${runId} -l nomos-run.part=runner --wait=false`);
  assert.match((await finished).stderr, /NR-K8S-REMOVED/);
  await assertGone(runId);
});

async function exported(t: TestContext, format: string, nodes: number, calls: string) {
  const cwd = scratch(t);
  const file = threeNodes(cwd, calls);
  writeFileSync(file, readFileSync(file, "utf8").replace("validators(3)", `validators(${nodes})`));
  const ended = await withKubeconfig(t, cwd, ["export", file, `--${format}`, "files"], { K8S_RUNNER_RELEASE: "net" });
  return { ...ended, files: join(cwd, "files") };
}

for (const [format, wallets] of [
  ["helm", 8_000],
  ["k8s", 40_000],
] as const) {
  test(`export: --${format} boots a network with ${wallets} wallets`, async (t) => {
    const namespace = await givenNamespace(t);
    const { code, stderr, files } = await exported(t, format, 3, `.wallets(${wallets})`);
    assert.equal(code, 0, stderr);
    await (format === "helm"
      ? helm(`install net ${files} -n ${namespace}`)
      : kubectl(`apply --server-side -f ${files} -n ${namespace}`));
    const info = `get --raw ${proxyPath(namespace, "net-validator-2-0", 18_080)}/network/info`;
    await eventually("the peers", async () => assert.equal(JSON.parse(await kubectl(info)).n_peers, 2));
  });
}

test("export: Helm installs a chart of 100 nodes, and export refuses a chart too large for Helm", async (t) => {
  const namespace = await givenNamespace(t);
  // The limit is in Helm's record of the release, so the pods needn't run.
  const { files } = await exported(t, "helm", 100, '.withKubernetes({ nodeSelector: { pool: "none" } })');
  assert.match(await helm(`install net ${files} -n ${namespace}`), /STATUS: deployed/);
  assert.match((await exported(t, "helm", 3, ".wallets(12_000)")).stderr, /NR-K8S-SIZE.*--k8s/s);
});

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import type { TestContext } from "node:test";
import { promisify } from "node:util";
import { CLUSTER_ENV, IS_TEST_CLUSTER } from "../../cluster/cluster.ts";
import { markedProcesses } from "../../support/chain-fixture.ts";
import type { Finished } from "../../support/program.ts";
import { latestRun, nomosRun, readEvents, readReport, scratch } from "../../support/program.ts";

/** Runs kubectl or helm, to inspect the cluster independently of our code. */
async function tool(name: string, args: readonly string[], input = ""): Promise<string> {
  const running = promisify(execFile)(name, args, { env: CLUSTER_ENV, timeout: 120_000, maxBuffer: 2 ** 28 });
  running.child.stdin?.on("error", () => undefined).end(input);
  return (await running).stdout.trim();
}

export const kubectl = (line: string, input?: string) => tool("kubectl", line.split(" "), input);
export const helm = (line: string) => tool("helm", line.split(" "));

export const ON_K8S = ["--deployer", "k8s"];
export const FAST = [...ON_K8S, "--profile", "fast"];
/**
 * Flags for a run that is as short as with {@link FAST}, but has half as many slots, because a busy API server can't
 * relay four blocks a second.
 */
export const CALM = [...FAST, "--set", "consensus.slotMs=500", "--set", "consensus.k=20"];
/** For runs whose images exist only in the cluster. */
export const NO_DOCKER = { DOCKER_HOST: "unix:///nowhere.sock" };
/** Options for a test that needs access to the cluster's machine. */
export const INSIDE = { skip: !IS_TEST_CLUSTER && "needs the test cluster" };

const ALL_KINDS =
  "pods,services,secrets,statefulsets,jobs,leases,pvc,networkpolicies,serviceaccounts,roles,rolebindings";

/** Creates a namespace, as an administrator would for a tester. */
export async function givenNamespace(t: TestContext): Promise<string> {
  const name = `tests-${randomUUID().slice(0, 8)}`;
  t.after(() => kubectl(`delete namespace ${name} --wait=false --ignore-not-found`));
  await kubectl(`create namespace ${name}`);
  await kubectl(`wait --for=create serviceaccount/default -n ${name}`);
  return name;
}

/** Lists a namespace's objects, each with a version that changes when it does. */
export function objectsIn(namespace: string): Promise<string> {
  return kubectl(
    `get ${ALL_KINDS} -n ${namespace} --no-headers -o custom-columns=:kind,:metadata.name,:metadata.resourceVersion`,
  );
}

/**
 * Checks that a run has no processes on this machine, and that no object in the cluster has the run's id in its name.
 */
export async function assertGone(runId: string): Promise<void> {
  assert.deepEqual(markedProcesses(runId), []);
  const names = await kubectl(`get namespaces,${ALL_KINDS} --all-namespaces -o name`);
  assert.deepEqual(
    names.split("\n").filter((name) => name.includes(runId)),
    [],
  );
}

/** Runs the executable with the cluster's kubeconfig. */
export function withKubeconfig(
  t: TestContext,
  cwd: string,
  args: readonly string[],
  env: Record<string, string> = {},
): Promise<Finished> {
  return nomosRun(t, args, { cwd, env: { ...CLUSTER_ENV, ...env } });
}

/** Runs a scenario, and checks that it passes and leaves nothing behind. */
export async function passes(t: TestContext, cwd: string, args: readonly string[], env: Record<string, string> = {}) {
  const { code, stdout, stderr } = await withKubeconfig(t, cwd, args, env);
  assert.equal(code, 0, stdout + stderr);
  const folder = latestRun(cwd);
  const { runId, inventory } = readReport(folder);
  assert.equal(inventory.removed, inventory.created);
  await assertGone(runId);
  return { stdout, folder, events: readEvents(folder) };
}

/**
 * Runs a scenario, and checks that it fails with this error and leaves nothing behind. Returns the time of the error.
 */
export async function refused(
  t: TestContext,
  says: RegExp,
  env: Record<string, string>,
  options = "{}",
): Promise<number> {
  const cwd = scratch(t);
  const { code, stdout, stderr } = await withKubeconfig(
    t,
    cwd,
    [threeNodes(cwd, `.withKubernetes(${options})`), ...FAST],
    env,
  );
  assert.match(stdout + stderr, says);
  assert.equal(code, 3);
  const { runId, errors } = readReport(latestRun(cwd));
  assert.equal(errors.length, 1, stdout);
  await assertGone(runId);
  return readEvents(latestRun(cwd)).find(({ type }) => type === "error")?.t ?? Number.NaN;
}

/** Writes a scenario with three validators and these additional builder calls. */
export function threeNodes(cwd: string, calls = ""): string {
  const path = join(cwd, "three.scenario.ts");
  writeFileSync(
    path,
    `import { scenario } from "nomos-run";
export default scenario("three").topologyWith((t) => t.networkFull().validators(3)).withRunDuration("90s")${calls}.build();`,
  );
  return path;
}

/** Returns the cluster's entry in its kubeconfig. */
export async function clusterEntry(): Promise<Record<string, string>> {
  return JSON.parse(await kubectl("config view --minify --flatten -o json")).clusters[0].cluster;
}

/** Starts an HTTP proxy that tunnels to the cluster's API server, and counts its tunnels. */
export async function proxyToCluster(t: TestContext): Promise<{ readonly url: string; readonly tunnels: number }> {
  const { hostname, port } = new URL((await clusterEntry())["server"] ?? "");
  const server = createServer();
  t.after(() => server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const proxy = { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, tunnels: 0 };
  server.on("connect", (_request, socket) => {
    proxy.tunnels++;
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    t.after(() => socket.destroy());
    pipeline(socket, connect(Number(port || 443), hostname), socket).catch(() => undefined); // The client has left.
  });
  return proxy;
}

/** Writes a kubeconfig whose context `tester` has this user. */
export async function kubeconfigOf(folder: string, user: object, cluster: object = {}): Promise<string> {
  const path = join(folder, `kubeconfig-${randomUUID()}`);
  const config = {
    "current-context": "tester",
    contexts: [{ name: "tester", context: { cluster: "c", user: "u" } }],
    clusters: [{ name: "c", cluster: { ...(await clusterEntry()), ...cluster } }],
    users: [{ name: "u", user }],
  };
  writeFileSync(path, JSON.stringify(config));
  return path;
}

/** Gives a namespace's account exactly the rights that the task prints, and returns a token of it. */
export async function tokenWithRights(t: TestContext, namespace: string, ...options: string[]): Promise<string> {
  const { stdout } = await withKubeconfig(t, scratch(t), [
    "task",
    "k8s-rbac",
    `account=${namespace}:default`,
    ...options,
  ]);
  // The cluster may already have a role with the default name.
  const objects = stdout.replaceAll("name: nomos-run", `name: ${namespace}`);
  t.after(() => kubectl("delete --ignore-not-found -f -", objects));
  await kubectl("apply -f -", objects);
  return await kubectl(`create token default -n ${namespace}`);
}

/**
 * Measures how quickly a run detects that the nodes in its pods are ready. Compares that with a plain watch, and with
 * `helm install --wait` of the exported chart followed by polling.
 */

import { execFileSync, spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { V1Pod } from "@kubernetes/client-node";
import { waitFor } from "../../lib/core/wait.ts";
import { KubeApi } from "../../lib/deployers/kubernetes/client/api.ts";
import { objectPath, proxyPath } from "../../lib/deployers/kubernetes/client/resources.ts";
import { POD_PORTS } from "../../lib/deployers/kubernetes/objects.ts";
import { systemClock } from "../../lib/host/machine/system-clock.ts";
import { CLUSTER_ENV } from "../../test/cluster/cluster.ts";
import { helm, kubectl, ON_K8S, threeNodes } from "../../test/needs/k8s/cluster-fixture.ts";
import { EXECUTABLE } from "../../test/support/program.ts";

const NODES = 5;
const cwd = mkdtempSync(join(tmpdir(), "nomos-run-bench-"));
const namespace = `bench-${process.pid}`;
const env = { ...CLUSTER_ENV, K8S_RUNNER_NAMESPACE: namespace };
const file = threeNodes(cwd, `.topologyWith((t) => t.validators(${NODES}))`);

/** Resolves with the time at which a watch has seen all pods Ready. */
async function lastReady(api: KubeApi): Promise<number> {
  const ready = new Set<string | undefined>();
  const path = `${objectPath("Pod", namespace)}?watch=1&timeoutSeconds=120`;
  for await (const { object } of api.stream<{ object: V1Pod }>("watch pods", { path })) {
    if (object.status?.conditions?.some(({ type, status }) => type === "Ready" && status === "True"))
      ready.add(object.metadata?.name);
    if (ready.size === NODES) return performance.now();
  }
  throw new Error(`only ${ready.size} pods became ready`);
}

async function ours(api: KubeApi) {
  const watching = lastReady(api);
  const began = performance.now();
  const child = spawn(EXECUTABLE, [file, ...ON_K8S, "--reporter", "json"], {
    cwd,
    env,
    stdio: ["ignore", "pipe", "inherit"],
  });
  let knownAt = Number.NaN;
  for await (const line of createInterface(child.stdout)) {
    const { type, stage, outcome } = JSON.parse(line);
    if (type !== "stage.ended" || stage !== "ready" || outcome !== "done") continue;
    knownAt = performance.now();
    await watching;
    child.kill("SIGINT");
  }
  return { oursMs: Math.round(knownAt - began), afterWatchMs: Math.round(knownAt - (await watching)) };
}

async function withHelm(api: KubeApi): Promise<number> {
  const began = performance.now();
  await helm(`install net ${cwd}/chart -n ${namespace} --wait`);
  const hasPeers = (index: number) =>
    waitFor({
      clock: systemClock,
      what: `the peers of node ${index}`,
      timeoutMs: 60_000,
      intervalMs: 20,
      async look() {
        const path = `${proxyPath(namespace, `net-validator-${index}-0`, POD_PORTS.apiPort)}/network/info`;
        const { n_peers } = await api.call<{ n_peers: number }>("ask a node", { path });
        return n_peers === NODES - 1 ? { done: true, value: null } : { done: false, seen: `${n_peers} peers` };
      },
    });
  await Promise.all(Array.from({ length: NODES }, (_, index) => hasPeers(index)));
  const ms = Math.round(performance.now() - began);
  await helm(`uninstall net -n ${namespace}`);
  await kubectl(`delete pods --all -n ${namespace}`);
  return ms;
}

export async function measureReady(count: number) {
  const rounds: { oursMs: number; afterWatchMs: number; helmMs: number }[] = [];
  const api = await KubeApi.connect(env, systemClock);
  execFileSync(EXECUTABLE, ["export", file, "--helm", "chart"], { cwd, env });
  await kubectl(`create namespace ${namespace}`);
  try {
    while (rounds.length < count) rounds.push({ ...(await ours(api)), helmMs: await withHelm(api) });
  } finally {
    await kubectl(`delete namespace ${namespace} --wait=false`);
    rmSync(cwd, { recursive: true });
  }
  const median = (all: number[]) => all.toSorted((a, b) => a - b)[Math.floor(all.length / 2)] ?? Number.NaN;
  const metrics = {
    afterWatchMs: { median: median(rounds.map(({ afterWatchMs }) => afterWatchMs)), limit: 1_000 },
    toHelm: { median: median(rounds.map(({ oursMs, helmMs }) => oursMs / helmMs)), limit: 1 },
  };
  return { nodes: NODES, rounds, ...metrics };
}

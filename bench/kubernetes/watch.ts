/**
 * Watches 1,000 nodes with the runner's own parts: streams, logs, the watch of machines, the block feed and the recorder.
 * Another process simulates the API server and the supervisors.
 */

import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { once, setMaxListeners } from "node:events";
import { createWriteStream, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { must } from "../../lib/core/errors.ts";
import { KubeApi } from "../../lib/deployers/kubernetes/client/api.ts";
import { Machines } from "../../lib/deployers/kubernetes/machines.ts";
import { NodeProxy } from "../../lib/deployers/kubernetes/node-proxy.ts";
import { POD_PORTS } from "../../lib/deployers/kubernetes/objects.ts";
import { PodLog } from "../../lib/deployers/kubernetes/pods/pod-log.ts";
import { SupervisorClient } from "../../lib/deployers/kubernetes/supervisor-client.ts";
import { WatchedTransport } from "../../lib/deployers/kubernetes/watched-transport.ts";
import { systemClock as clock } from "../../lib/host/machine/system-clock.ts";
import { keepHeapLean } from "../../lib/host/runtime/lean-heap.ts";
import type { Cluster, RunningNode } from "../../lib/model/backend/cluster.ts";
import type { RunEvent } from "../../lib/model/events/events.ts";
import { feedIntervalMs } from "../../lib/model/evidence/measured.ts";
import { createNodeClient } from "../../lib/nodes/client/node-client.ts";
import { ClusterFeed } from "../../lib/runner/feed/block-feed.ts";
import { Recorder } from "../../lib/runner/record/recorder.ts";
import { eventually } from "../../test/support/eventually.ts";

const NODES = 1_000;
const SLOT_MS = 2_000;
const WARM_UP_MS = 10_000;
const ROOT = { id: "0".repeat(64), parent: "", height: 0, slot: 0, txs: [], messages: [] };

/** Connects to all supervisors, and follows their nodes until the signal aborts. */
async function follow(folder: string, events: Recorder, signal: AbortSignal): Promise<void> {
  const api = await KubeApi.connect({ KUBECONFIG: join(folder, "kubeconfig") }, clock);
  const machines = new Machines(api, events, signal);
  const proxy = new NodeProxy(api, "bench");
  const nodes = new Map<string, RunningNode>();
  const pods = Array.from({ length: NODES }, (_, index) => {
    const name = `validator-${index}`;
    const supervisor = new SupervisorClient(api, "bench", name, "");
    const pod = { machine: `machine-${index % 50}`, supervisor, runsProgram: true };
    const log = new PodLog(folder, name, console.error, console.error, { isOneOfMany: true });
    void supervisor
      .follow(async (output) => (output.length > 0 ? log.write(output) : undefined), AbortSignal.any([signal]))
      .then(() => log.close());
    const direct = proxy.transport(name, name);
    const transport = new WatchedTransport({
      node: { name, ...POD_PORTS },
      clock,
      direct,
      supervisor,
      isCutOff: () => machines.isCutOff(pod),
    });
    const client = createNodeClient(name, transport);
    client.outline = async (id) =>
      JSON.parse(
        (await transport.request({ server: "api", method: "GET", path: `/outline/${id}`, timeoutMs: 5_000 })).text,
      );
    nodes.set(name, { state: "running", planned: { name }, start: 1, client } as RunningNode);
    return pod;
  });
  while (pods.some(({ supervisor }) => supervisor.problem !== null)) await clock.sleep(100, signal);
  const all = () => [...nodes.values()];
  const cluster = {
    nodes: all,
    running: all,
    node: (name) => must(nodes.get(name), name),
  } as Partial<Cluster> as Cluster;
  const intervalMs = feedIntervalMs(SLOT_MS, NODES);
  const feed = new ClusterFeed({ cluster, clock, events, root: ROOT, leaders: new Map(), intervalMs });
  await Promise.all([machines.watch(pods), feed.follow(signal)]);
}

export async function measureWatch(seconds: number) {
  keepHeapLean();
  const folder = mkdtempSync(join(tmpdir(), "nomos-run-bench-"));
  mkdirSync(join(folder, "logs"));
  const chainStart = Date.now();
  const child = fork(join(import.meta.dirname, "supervisors.ts"), [`${chainStart}`, `${SLOT_MS}`], { cwd: folder });
  const over = new AbortController();
  setMaxListeners(0, over.signal);
  const file = createWriteStream(join(folder, "events.ndjson"));
  const writer = { append: (line: string) => void file.write(line), close: async () => void file.end() };
  let delays: number[] = [];
  const time = (event: RunEvent) =>
    event.type === "chain.view" && delays.push(Date.now() - chainStart - event.slot * SLOT_MS);
  const events = new Recorder({ clock, writer, redact: (value) => value, listeners: [time] });
  try {
    await once(child, "message");
    void follow(folder, events, over.signal);
    await eventually("the first views", async () => assert.ok(delays.length >= NODES, `${delays.length} views`));
    await clock.sleep(WARM_UP_MS);
    delays = [];
    const before = process.cpuUsage();
    await clock.sleep(seconds * 1_000);
    const { user, system } = process.cpuUsage(before);
    const sorted = Float64Array.from(delays).sort();
    const quantile = (q: number) => sorted[Math.floor(q * (sorted.length - 1))];
    return {
      nodes: NODES,
      seconds,
      views: { value: sorted.length, expected: (NODES * seconds * 1_000) / SLOT_MS },
      cores: { value: (user + system) / 1e6 / seconds, limit: 1 / 3 },
      peakMB: { value: Math.round((process.resourceUsage().maxRSS * 1_024) / 1e6), limit: 400 },
      knownAfterMs: { median: quantile(0.5), p99: quantile(0.99), longest: quantile(1), limit: 500 },
    };
  } finally {
    over.abort();
    child.kill();
    rmSync(folder, { recursive: true });
  }
}

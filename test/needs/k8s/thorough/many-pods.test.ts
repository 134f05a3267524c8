import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { createServer } from "node:http";
import { networkInterfaces, tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import test from "node:test";
import type { V1Pod } from "@kubernetes/client-node";
import { must } from "../../../../lib/core/errors.ts";
import { KubeApi } from "../../../../lib/deployers/kubernetes/client/api.ts";
import { objectPath } from "../../../../lib/deployers/kubernetes/client/resources.ts";
import { watchObjects } from "../../../../lib/deployers/kubernetes/client/watch.ts";
import { SUPERVISOR_PORT } from "../../../../lib/deployers/kubernetes/supervisor/protocol.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { readSystemFile } from "../../../../lib/host/machine/system-file.ts";
import { eventually } from "../../../support/eventually.ts";
import { latestRun, readEvents, readReport, scratch, start } from "../../../support/program.ts";
import { followIdle } from "../../../support/simulated-supervisor.ts";
import { INSIDE, kubectl, ON_K8S, threeNodes } from "../cluster-fixture.ts";

/** The number of pods. scripts/soak runs this test with 1,000. */
const NODES = Number(process.env["NOMOS_RUN_TEST_PODS"] ?? 100);

/** Starts an API server with controllers, but without machines. */
async function controlPlane(t: TestContext) {
  const state = mkdtempSync(join(tmpdir(), "nomos-run-control-plane-"));
  const script = join(import.meta.dirname, "../../../cluster/control-plane");
  const child = spawn(script, ["127.0.0.1"], {
    env: { ...process.env, KUBE_STATE: state, KUBE_PORT: "16443" },
    stdio: "ignore",
  });
  const ended = once(child, "exit");
  t.after(async () => {
    child.kill();
    await ended;
    await rm(state, { recursive: true });
  });
  const env = { KUBECONFIG: join(state, "kubeconfig") };
  await eventually(
    "the control plane",
    async () => void (await kubectl(`--kubeconfig ${env.KUBECONFIG} get serviceaccount default`)),
  );
  return { env, api: await KubeApi.connect(env, systemClock) };
}

/** Reports each new pod as ready. One simulated supervisor answers at their address. */
async function simulateKubelet(t: TestContext, api: KubeApi): Promise<void> {
  // The API server refuses to proxy to a loopback address.
  const podIP = must(
    networkInterfaces()["nomos-kube"]?.find(({ family }) => family === "IPv4"),
    "the link to the test cluster",
  ).address;
  const supervisors = createServer(({ url = "" }, response) => {
    if (url.startsWith("/follow")) followIdle(response);
    else if (url === "/time") response.end(String(Date.now()));
    else response.writeHead(url === "/there" ? 200 : 422).end();
  }).listen(SUPERVISOR_PORT, podIP);
  t.after(() => supervisors.close().closeAllConnections());
  const container = { name: "node", image: "none", imageID: "", ready: true, restartCount: 0, state: { running: {} } };
  const body = JSON.stringify({
    status: {
      phase: "Running",
      podIP,
      conditions: [{ type: "Ready", status: "True" }],
      containerStatuses: [container],
    },
  });
  let reported: Promise<unknown> = Promise.resolve();
  const report = ({ metadata, status }: V1Pod) => {
    if (status?.phase !== "Pending") return;
    const path = `${objectPath("Pod", metadata?.namespace ?? "", metadata?.name)}/status`;
    const request = { method: "PATCH", path, body, headers: { "content-type": "application/merge-patch+json" } };
    reported = reported.then(() => api.callUnless([404], "report a pod", request));
  };
  // The watch fails when the control plane stops.
  watchObjects(api, "/api/v1/pods?", { all: (pods) => pods.forEach(report), changed: report }, t.signal).catch(
    () => undefined,
  );
}

test(`a run deploys, watches and removes ${NODES} pods with little memory and few requests`, INSIDE, async (t) => {
  const { env, api } = await controlPlane(t);
  await simulateKubelet(t, api);
  const cwd = scratch(t);
  const file = threeNodes(cwd, `.topologyWith((t) => t.networkStar().validators(${NODES}))`);
  const { child, pid, finished } = start(t, [file, ...ON_K8S, "--no-report"], {
    cwd,
    env: { ...env, K8S_RUNNER_DEBUG: "1" },
  });
  // The pods are only simulated, so interrupt the run after the stage `deploy`: the next stage can't succeed.
  child.stdout?.on("data", (text: string) => text.includes("deploy: done") && child.kill("SIGINT"));
  let peakMB = 0;
  const measuring = setInterval(() => {
    const kB = /^VmHWM:\s*(\d+)/m.exec(readSystemFile(`/proc/${pid}/status`) ?? "")?.[1];
    if (kB) peakMB = Math.round((Number(kB) * 1_024) / 1e6);
  }, 100);
  const { code, stdout } = await finished.finally(() => clearInterval(measuring));

  assert.equal(code, 130, stdout.slice(-3_000));
  const folder = latestRun(cwd);
  const count = (wanted: string) => readEvents(folder).filter(({ type }) => type === wanted).length;
  assert.deepEqual([count("node.started"), count("node.ended")], [NODES, NODES]);
  const { inventory, stages, errors } = readReport(folder);
  assert.deepEqual([errors, inventory.created, inventory.removed], [[], 4 * NODES + 3, 4 * NODES + 3]);
  assert.doesNotMatch(await kubectl(`--kubeconfig ${env.KUBECONFIG} get namespaces`), /nomos-run/);
  const lines = readFileSync(join(folder, "kubernetes.log"), "utf8").trim().split("\n");
  // Requests for the nodes' own API belong to the next stage.
  const requests = lines.filter((line) => !/:18080\/proxy\/|\/proxy\/watch/.test(line)).length;
  t.diagnostic(
    `${peakMB} MB, ${requests} of ${lines.length} requests, ${stages.map(({ stage, ms }) => `${stage} ${Math.round(ms)} ms`).join(", ")}`,
  );
  assert.ok(requests <= 5 * NODES + 50, `${requests} requests`);
  assert.ok(peakMB > 0 && peakMB <= 400, `${peakMB} MB`);
});

/** Injects cluster problems under healthy nodes, on a machine added for these tests. No problem may fail a run. */

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, existsSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { Agent, request } from "node:https";
import type { AddressInfo } from "node:net";
import { basename, join } from "node:path";
import test, { type TestContext } from "node:test";
import { must } from "../../lib/core/errors.ts";
import { kubeObject } from "../../lib/deployers/kubernetes/client/resources.ts";
import { processesOfContainers } from "../../lib/host/machine/machine-load.ts";
import { systemClock } from "../../lib/host/machine/system-clock.ts";
import { readSystemFile } from "../../lib/host/machine/system-file.ts";
import { foldMachineTrouble } from "../../lib/model/evidence/folds/machine-trouble.ts";
import { clusterScript, loadImage, TEST_CLUSTER, withCluster } from "../cluster/cluster.ts";
import {
  assertGone,
  clusterEntry,
  givenNamespace,
  kubeconfigOf,
  kubectl,
  ON_K8S,
  threeNodes,
  tokenWithRights,
  withKubeconfig,
} from "../needs/k8s/cluster-fixture.ts";
import { awaitEvent, latestRun, readEvents, readReport, scratch } from "../support/program.ts";

const MACHINE = "machine-9";
const PLACED = `.withKubernetes({ nodeSelector: { "kubernetes.io/hostname": "${MACHINE}" }, tolerations: [{ key: "trouble", operator: "Exists" }] })`;
const LOAD = '.wallets(30).transactionsWith((txs) => txs.rate(4)).expectConsensusLiveness().withRunDuration("46s")';
const OUTAGE_MS = 15_000;

interface Trial {
  readonly calls?: string;
  /** Runs in the runner when it loads the scenario. */
  readonly code?: string;
  readonly flags?: readonly string[];
  readonly env?: Record<string, string>;
  /** Injects the cluster problem. Called when the run's judged window opens. */
  plant?(folder: string): Promise<unknown>;
}

/** Runs three nodes, and checks that nothing is left. */
async function run(t: TestContext, { calls = LOAD, code = "", flags = [], env = {}, plant }: Trial) {
  const cwd = scratch(t);
  const file = threeNodes(cwd, PLACED + calls);
  appendFileSync(file, code);
  const running = withKubeconfig(t, cwd, [file, ...ON_K8S, ...flags], env);
  if (plant) {
    await awaitEvent(cwd, "the window", ({ type }) => type === "window.opened", 180_000);
    await plant(latestRun(cwd));
  }
  const { stdout } = await running;
  const folder = latestRun(cwd);
  const { verdict, why } = readReport(folder);
  t.diagnostic(`${verdict}: ${why}`);
  await assertGone(basename(folder));
  return { stdout, verdict, why, trouble: foldMachineTrouble(readEvents(folder)).join("; ") };
}

/** Starts a gateway in front of the API server. While it is down, it answers 502. */
async function gateway(t: TestContext) {
  const entry = await clusterEntry();
  const agent = new Agent({ ca: atob(entry["certificate-authority-data"] ?? ""), keepAlive: true });
  let isDown = false;
  const server = createServer({ keepAliveTimeout: 75_000 }, (incoming, response) => {
    if (isDown) return void response.writeHead(502).end("<h1>502 Bad Gateway</h1>");
    const { host: _, ...headers } = incoming.headers;
    const passed = request(
      `${entry["server"]}${incoming.url}`,
      { agent, method: incoming.method, headers },
      (answer) => {
        response.writeHead(answer.statusCode ?? 0, answer.headers).flushHeaders();
        answer.on("error", () => response.destroy()).pipe(response);
      },
    );
    response.once("close", () => response.writableFinished || passed.destroy());
    incoming.pipe(passed.on("error", () => response.destroy()));
  });
  t.after(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const fail = async () => {
    isDown = true;
    server.closeAllConnections();
    await systemClock.sleep(OUTAGE_MS);
    isDown = false;
  };
  return {
    fail,
    cluster: { server: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, "insecure-skip-tls-verify": true },
  };
}

/** Creates a namespace whose pods accept connections only from each other. */
async function tenant(t: TestContext): Promise<string> {
  const namespace = await givenNamespace(t);
  const spec = { podSelector: {}, policyTypes: ["Ingress"], ingress: [{ from: [{ podSelector: {} }] }] };
  await kubectl(
    `create -n ${namespace} -f -`,
    JSON.stringify(kubeObject("NetworkPolicy", { name: "tenant" }, { spec })),
  );
  return namespace;
}

/** Drops the control plane's packets to the pods' ports. The pods still reach the API server. */
async function firewall(t: TestContext): Promise<void> {
  const [pods] = (await clusterScript("inside", "ip", "route", "show", "dev", MACHINE, "scope", "global")).split(" ");
  t.after(() => clusterScript("inside", "nft", "delete table trouble"));
  await clusterScript(
    "inside",
    "nft",
    `table trouble { chain out { type filter hook output priority 0; ip daddr ${pods} tcp dport 18080-18083 drop; }; }`,
  );
}

const TRIALS: Record<string, (t: TestContext) => Promise<void>> = {
  async "a runner whose clock is 20 s behind is refused"(t) {
    const { stdout } = await run(t, { code: "const { now } = Date; Date.now = () => now() - 20_000;" });
    assert.match(stdout, /NR-K8S-CLOCK.*machine-9 is (19|20)\S* ahead/);
  },

  async "a machine whose clock is 6 s ahead is refused"(t) {
    const library = join(TEST_CLUSTER.state, "clock-ahead.so");
    execFileSync("cc", ["-shared", "-fPIC", "-o", library, join(import.meta.dirname, "clock-ahead.c")]);
    const containers = [{ name: "node", env: [{ name: "LD_PRELOAD", value: "/clock.so" }] }];
    const options = { hostPaths: { "/clock.so": library }, podTemplate: { spec: { containers } } };
    const { stdout } = await run(t, { calls: `.withKubernetes(${JSON.stringify(options)})` });
    assert.match(stdout, /NR-K8S-CLOCK.*machine-9 is (5\.\d|6)s ahead/);
  },

  async "starved pods are named, although their Job can't see the machine's processes"(t) {
    const greedy = {
      name: "greedy",
      image: "localhost/busybox:1",
      command: ["sh", "-c", "trap exit TERM; while :; do :; done"],
      resources: { requests: { cpu: "200m" } },
    };
    const options = { security: "baseline", podTemplate: { spec: { containers: [greedy] } } };
    const load = '.wallets(4_000).transactionsWith((txs) => txs.ratePerSecond(300)).withRunDuration("12s")';
    const calls = `${load}.withKubernetes(${JSON.stringify(options)})`;
    const { verdict, trouble } = await run(t, { calls, flags: ["--in-cluster"] });
    assert.match(verdict, /passed|inconclusive/);
    assert.match(trouble, /too little CPU time.*machine-9/);
  },

  async "a gateway that answers 502 is named"(t) {
    const { cluster, fail } = await gateway(t);
    const token = await tokenWithRights(t, await givenNamespace(t));
    const { verdict, trouble, stdout } = await run(t, {
      env: { KUBECONFIG: await kubeconfigOf(scratch(t), { token }, cluster) },
      plant: fail,
    });
    assert.match(verdict, /passed|inconclusive/);
    assert.match(trouble, /API server didn't answer/);
    assert.doesNotMatch(stdout, /because validator/);
  },

  async "a login that fails once does no harm"(t) {
    const folder = scratch(t);
    const token = await tokenWithRights(t, await givenNamespace(t));
    const credential = JSON.stringify({ status: { token, expirationTimestamp: "2000-01-01T00:00:00Z" } });
    const exec = { command: "sh", args: ["-c", `! rm ${folder}/down && echo '${credential}'`] };
    const plant = async () => writeFileSync(join(folder, "down"), "");
    const { verdict } = await run(t, { env: { KUBECONFIG: await kubeconfigOf(folder, { exec }) }, plant });
    assert.deepEqual([verdict, existsSync(join(folder, "down"))], ["passed", false]);
  },

  async "a run passes behind a tenant's policy"(t) {
    const { verdict, stdout } = await run(t, { env: { K8S_RUNNER_NAMESPACE: await tenant(t) } });
    assert.equal(verdict, "passed");
    assert.match(stdout, /uses port-forwards/);
  },

  async "a Job passes behind a firewall"(t) {
    await firewall(t);
    assert.equal((await run(t, { flags: ["--in-cluster"] })).verdict, "passed");
  },

  async "a firewall that closes in mid-run is named, and the run goes on"(t) {
    const { verdict, trouble, stdout } = await run(t, { plant: () => firewall(t) });
    assert.match(verdict, /passed|inconclusive/);
    assert.match(trouble, /machine-9 didn't answer/);
    assert.match(stdout, /uses port-forwards/);
  },

  async "the ports are named if the user may not forward them"(t) {
    await firewall(t);
    const namespace = await givenNamespace(t);
    const token = await tokenWithRights(t, namespace, `namespace=${namespace}`);
    const role = await kubectl(`get role ${namespace} -n ${namespace} -o json`);
    await kubectl("replace -f -", role.replaceAll("pods/portforward", "pods/log"));
    const env = { KUBECONFIG: await kubeconfigOf(scratch(t), { token }), K8S_RUNNER_NAMESPACE: namespace };
    assert.match((await run(t, { env })).stdout, /NR-K8S-POLICY.*nor a port-forward.*18080 to 18083/);
  },

  async "100,000 wallets boot"(t) {
    assert.equal((await run(t, { calls: '.wallets(100_000).withRunDuration("10s")' })).verdict, "passed");
  },

  async "a node that stalls still fails the run"(t) {
    const plant = async (folder: string) => {
      const id = must(readEvents(folder).find((event) => event.type === "node.started")?.process?.id, "a container");
      const isNode = (pid: number) => readSystemFile(`/proc/${pid}/cmdline`)?.includes("--config");
      process.kill(must(processesOfContainers([id]).get(id)?.find(isNode), "the node's process"), "SIGSTOP");
    };
    assert.equal((await run(t, { plant })).verdict, "failed");
  },

  // This trial comes last, because the machine that it disconnects doesn't come back.
  async "a machine that dies near the end is named, and leaves no pods"(t) {
    const plant = async () => {
      await systemClock.sleep(55_000);
      await clusterScript("inside", "ip", "link", "set", MACHINE, "down");
    };
    const { verdict, why, stdout } = await run(t, { plant });
    assert.match(verdict, /inconclusive|error/);
    assert.match(why, /machine-9/);
    assert.doesNotMatch(stdout, /NR-RUN-LEFTOVER/);
  },
};

// NOMOS_RUN_TEST_TRIALS selects trials by a pattern.
const selected = Object.entries(TRIALS).filter(([name]) => name.match(process.env["NOMOS_RUN_TEST_TRIALS"] ?? ""));

test("problems of the Kubernetes cluster aren't blamed on healthy nodes", (all) =>
  withCluster(async () => {
    // The taint must be there before the machine is ready, so that no other pods come to it.
    const node = {
      apiVersion: "v1",
      kind: "Node",
      metadata: { name: MACHINE },
      spec: { taints: [{ key: "trouble", effect: "NoSchedule" }] },
    };
    await kubectl("create -f -", JSON.stringify(node));
    try {
      await clusterScript("add-machine", "9");
      await loadImage();
      for (const [name, trial] of selected) await all.test(name, trial);
    } finally {
      await clusterScript("remove-machine", "9");
    }
  }));

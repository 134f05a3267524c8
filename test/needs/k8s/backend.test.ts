import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { must } from "../../../lib/core/errors.ts";
import { readPlace } from "../../../lib/deployers/kubernetes/client/run-place.ts";
import { createKubernetesDeployer } from "../../../lib/deployers/kubernetes/kubernetes.ts";
import type { NodeEnd, RunningNode } from "../../../lib/model/backend/cluster.ts";
import type { KubernetesSettings } from "../../../lib/model/backend/kubernetes.ts";
import { KUBERNETES_DEFAULTS } from "../../../lib/model/backend/kubernetes.ts";
import type { Plan } from "../../../lib/model/plan.ts";
import { CLUSTER_ENV, loadImage } from "../../cluster/cluster.ts";
import type { BackendRun } from "../../process/deployers/backend-under-test.ts";
import { conformance } from "../../process/deployers/conformance.ts";
import { copiesStates } from "../../process/deployers/saved-states.ts";
import { standInPlan } from "../../process/deployers/stand-in/kind.ts";
import { openTransport, startOn } from "../../process/deployers/start-on.ts";
import { eventually } from "../../support/eventually.ts";
import { THOROUGH } from "../../support/marks.ts";
import { givenNamespace, kubectl } from "./cluster-fixture.ts";

await loadImage(`program=${process.execPath}`);

const deployer = createKubernetesDeployer({ env: CLUSTER_ENV, openTransport });
const startWith = (settings: Partial<KubernetesSettings>, plan: Plan) =>
  startOn(deployer, { ...plan, kubernetes: { ...KUBERNETES_DEFAULTS, ...settings } });

/** Runs JavaScript in a node's container, whose image has Node. */
function inPod({ handle }: RunningNode, code: string): Promise<string> {
  const [, pod, namespace] = /pod ((.*)-validator-\d+-0)$/.exec(handle) ?? [];
  return kubectl(`exec -i -n ${namespace} -c node ${pod} -- /usr/bin/node`, `const fs = require("node:fs"); ${code}`);
}

const PID = `fs.readdirSync("/proc").find((pid) => pid > 1 && fs.readFileSync("/proc/" + pid + "/cmdline").includes("node.mjs"))`;

conformance({
  name: "k8s",
  commandLine: { flags: ["--backend", "k8s"], env: CLUSTER_ENV },
  start: (plan) => startWith({}, plan),
  crash: async (node) => void (await inPod(node, `process.kill(Number(${PID}), "SIGKILL")`)),
});

async function firstNode({ cluster }: BackendRun, starts: number): Promise<RunningNode> {
  const node = cluster.node("validator-0") as RunningNode;
  await eventually(
    `start ${starts}`,
    async () => assert.equal((await node.client.mempool()).pendingItems, starts),
    30_000,
  );
  return node;
}

/** Makes the scheduler and the volume controller look at the namespace's claims now, not at their next periodic pass. */
const touchClaims = (namespace: string) => kubectl(`label pvc --all --overwrite at=${Date.now()} -n ${namespace}`);

/**
 * Keeps the namespace's volume claims Pending, as happens briefly on a busy cluster. Returns a function that releases
 * them. If `held` blocks only status updates, the scheduler places the pods, but the kubelet can't mount the volumes.
 */
async function holdClaimsPending(
  t: TestContext,
  namespace: string,
  held: "persistentvolumeclaims" | "persistentvolumeclaims/status",
): Promise<() => Promise<void>> {
  const head = { apiVersion: "admissionregistration.k8s.io/v1", metadata: { name: namespace } };
  const resources = [held, "configmaps"];
  const matchConstraints = {
    namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": namespace } },
    resourceRules: [{ apiGroups: [""], apiVersions: ["v1"], operations: ["UPDATE"], resources }],
  };
  const items = [
    { ...head, kind: "ValidatingAdmissionPolicy", spec: { matchConstraints, validations: [{ expression: "false" }] } },
    { ...head, kind: "ValidatingAdmissionPolicyBinding", spec: { policyName: namespace, validationActions: ["Deny"] } },
  ];
  const policy = JSON.stringify({ apiVersion: "v1", kind: "List", items });
  const remove = () => kubectl("delete --ignore-not-found -f -", policy);
  // A policy takes effect after a delay. This policy also blocks updates of ConfigMaps, so a dry run of such an update
  // shows whether the policy is active.
  const tryUpdate = () => kubectl(`label configmap kube-root-ca.crt a=b --dry-run=server -n ${namespace}`);
  t.after(remove);
  await kubectl("create -f -", policy);
  await eventually("the policy", () => assert.rejects(tryUpdate(), /denied request/));
  return async () => {
    await remove();
    await eventually("the end of the policy", async () => void (await tryUpdate()));
    await touchClaims(namespace);
  };
}

describe("pods", { concurrency: 2 }, () => {
  it("the k8s backend copies the state of one node to another, even if stopping a node deletes its pod", THOROUGH, () =>
    copiesStates((plan) => startWith({ outages: "pod" }, plan)),
  );

  for (const outages of ["process", "pod"] as const) {
    it(`the k8s backend stops, kills and wipes the ${outages} of one node, and leaves the others' pods alone`, async () => {
      await using run = await startWith({ outages }, standInPlan(3));
      const { control } = run.cluster;
      const { namespace } = must(readPlace(run.folder), "the run's place");
      const list = async (kind: string) =>
        (
          await kubectl(
            `get ${kind} -n ${namespace} --no-headers -o custom-columns=:metadata.uid,:status.containerStatuses[0].restartCount`,
          )
        ).split("\n");
      await firstNode(run, 1);
      const [pods, claims] = [await list("pods"), await list("pvc")];

      await control.stop("validator-0");
      assert.equal((await run.cluster.observe("validator-0")).alive, false);
      assert.deepEqual(await list("pods"), outages === "pod" ? pods.slice(1) : pods);
      await control.start("validator-0");
      await firstNode(run, 2);

      await control.kill("validator-0");
      assert.equal(await run.cluster.hasState?.("validator-0"), true);
      await control.wipe("validator-0");
      assert.equal(await run.cluster.hasState?.("validator-0"), false);
      if (outages === "pod") assert.deepEqual(await list("pvc"), claims.slice(1));
      await control.start("validator-0");
      await firstNode(run, 1);
      assert.deepEqual((await list("pods")).slice(1), pods.slice(1));
      assert.deepEqual([await run.sweep(), await run.left()], [[], []]);
      assert.equal(
        readFileSync(join(run.folder, "logs/validator-0.log"), "utf8"),
        "start 1\nended in order\nstart 2\nstart 1\nended in order\n",
      );
    });
  }

  it("the k8s backend waits for the kubelet to try again if a pod's volume isn't ready at first", async (t) => {
    const namespace = await givenNamespace(t);
    const allowBinding = await holdClaimsPending(t, namespace, "persistentvolumeclaims/status");
    const afterFirstAttempt = async () => {
      await eventually("the kubelet's first attempt", async () => {
        await touchClaims(namespace);
        assert.match(await kubectl(`get events -n ${namespace}`), /FailedMount.*PVC is not bound/);
      });
      await allowBinding();
    };
    const env = { ...CLUSTER_ENV, K8S_RUNNER_NAMESPACE: namespace };
    const plan = { ...standInPlan(1), kubernetes: { ...KUBERNETES_DEFAULTS, storageMiB: 16 } };
    const starting = startOn(createKubernetesDeployer({ env, openTransport }), plan);
    await Promise.all([starting, afterFirstAttempt()]);
    await using run = await starting;
    await firstNode(run, 1);
  });

  it("the k8s backend waits longer than the grace period for a volume that is still being made", async (t) => {
    const namespace = await givenNamespace(t);
    const allowBinding = await holdClaimsPending(t, namespace, "persistentvolumeclaims");
    const graceMs = 1_000;
    const afterGrace = async () => {
      await eventually("the scheduler's first attempt", async () => {
        assert.match(await kubectl(`get events -n ${namespace}`), /FailedScheduling.*unbound/);
      });
      await sleep(3 * graceMs);
      await allowBinding();
    };
    const env = { ...CLUSTER_ENV, K8S_RUNNER_NAMESPACE: namespace };
    const plan = { ...standInPlan(1), kubernetes: { ...KUBERNETES_DEFAULTS, storageMiB: 16, graceMs } };
    const starting = startOn(createKubernetesDeployer({ env, openTransport }), plan);
    await Promise.all([starting, afterGrace()]);
    await using run = await starting;
    await firstNode(run, 1);
  });

  it("a pod's supervisor pauses its node, and rejects commands without the token", async () => {
    await using run = await startWith({}, standInPlan(1));
    const node = await firstNode(run, 1);
    const state = () => inPod(node, `console.log(fs.readFileSync("/proc/" + ${PID} + "/status", "utf8"))`);
    await run.cluster.control.pause("validator-0");
    const order = `fetch("http://127.0.0.1:18083/signal", { method: "POST", body: '{"start":1,"signal":"SIGCONT"}' }).then((r) => r.text()).then(console.log)`;
    assert.equal(await inPod(node, order), "the token is wrong");
    assert.match(await state(), /^State:\tT/m);
    await run.cluster.control.resume("validator-0");
    assert.match(await state(), /^State:\t[RS]/m);
    for (const path of ["/../../secrets", "/%2e%2e/log", "/a\\..\\.."]) {
      assert.equal(
        (await openTransport(node.bound).request({ server: "api", method: "GET", path, timeoutMs: 5_000 })).status,
        400,
        path,
      );
    }
  });

  it("the k8s backend reports the memory limit when a node exceeds it, and can restart the node", async () => {
    const plan = standInPlan(1);
    await using run = await startWith({}, { ...plan, topology: { ...plan.topology, limits: { memoryMiB: 200 } } });
    const { bound } = await firstNode(run, 1);
    const ended = new Promise<NodeEnd>((resolve) => run.cluster.onEnd(resolve));
    await openTransport(bound).request({ server: "api", method: "POST", path: "/", timeoutMs: 5_000 });
    assert.equal((await ended).why, "SIGKILL, out of memory: its container's limit is 200 MiB");
    await run.cluster.control.start("validator-0");
    await firstNode(run, 2);
  });

  it("the k8s backend keeps a node stopped after the cluster restarts its container", async () => {
    await using run = await startWith({}, standInPlan(1));
    const node = await firstNode(run, 1);
    const ended = new Promise<NodeEnd>((resolve) => run.cluster.onEnd(resolve));
    await inPod(node, 'process.kill(1, "SIGTERM")').catch(() => undefined); // The command may end with its container.
    assert.equal((await ended).expected, false);
    await eventually("the new container", async () =>
      assert.equal(await inPod(node, `console.log(String(${PID}))`), "undefined"),
    );
    await run.cluster.control.start("validator-0");
    await firstNode(run, 2);
  });
});

import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { describe, it } from "node:test";
import { scratch } from "../../../support/program.ts";
import {
  FAST,
  givenNamespace,
  kubeconfigOf,
  refused,
  threeNodes,
  tokenWithRights,
  withKubeconfig,
} from "../cluster-fixture.ts";
import { announceMachine, assignIds } from "../cluster-rules.ts";

describe("the first run on a cluster", { concurrency: 2 }, () => {
  it("the k8s backend waits beyond its grace period for a machine that an autoscaler has announced", async (t) => {
    const namespace = await givenNamespace(t);
    const says = /the cluster is adding a machine.*NR-K8S-UNSCHEDULABLE.*still waits for the machine/s;
    const options = '{ nodeSelector: { pool: "later" }, timeout: "13s" }';
    const [at] = await Promise.all([
      refused(t, says, { K8S_RUNNER_NAMESPACE: namespace }, options),
      announceMachine(namespace, 3),
    ]);
    assert.ok(at > 13_000, `it gave up after ${at} ms`);
  });

  it("the k8s backend uses the namespace of the kubeconfig's context, and suggests kubernetes.userIds if the cluster assigns user ids", async (t) => {
    const namespace = await givenNamespace(t);
    await assignIds(t, namespace);
    const token = await tokenWithRights(t, namespace, `namespace=${namespace}`);
    const KUBECONFIG = await kubeconfigOf(scratch(t), { token });
    const config = JSON.parse(readFileSync(KUBECONFIG, "utf8"));
    config.contexts[0].context.namespace = namespace;
    writeFileSync(KUBECONFIG, JSON.stringify(config));
    await refused(t, /NR-K8S-POLICY.*outside the range.*kubernetes.userIds=cluster/, { KUBECONFIG });
  });

  it("the k8s backend refuses a pull Secret that doesn't exist before it creates a namespace", async (t) => {
    const cwd = scratch(t);
    const { stdout } = await withKubeconfig(t, cwd, [
      threeNodes(cwd, '.withKubernetes({ pullSecrets: ["absent"] })'),
      ...FAST,
    ]);
    assert.match(stdout, /NR-K8S-CONFIG.*has no pull Secret absent/);
  });
});

import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync, writeFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { createServer } from "node:net";
import { join } from "node:path";
import test from "node:test";
import { kubeObject } from "../../../../lib/deployers/kubernetes/client/resources.ts";
import { IS_TEST_CLUSTER } from "../../../cluster/cluster.ts";
import { scratch } from "../../../support/program.ts";
import { takesLessThan } from "../../../support/takes-less-than.ts";
import {
  givenNamespace,
  helm,
  kubeconfigOf,
  kubectl,
  ON_K8S,
  objectsIn,
  refused,
  threeNodes,
  withKubeconfig,
} from "../cluster-fixture.ts";

const quickly = (...args: Parameters<typeof refused>) => takesLessThan(5_000, () => refused(...args));

test("the k8s backend reports an unusable cluster within 5 s", async (t) => {
  const cwd = scratch(t);
  const silent = createServer((socket) => socket.on("error", () => undefined).resume());
  t.after(() => silent.close());
  await once(silent.listen(0, "127.0.0.1"), "listening");
  const server = `https://127.0.0.1:${(silent.address() as AddressInfo).port}`;
  const powerless = await kubectl(`create token default -n ${await givenNamespace(t)}`);
  const rows: readonly [RegExp, user: object, cluster?: object][] = [
    [/NR-K8S-UNREACHABLE.*the request took longer than 3s/, {}, { server }],
    [/NR-K8S-UNREACHABLE.*certificate.*Check certificate-authority/, {}, { "certificate-authority-data": undefined }],
    [/NR-K8S-CREDENTIALS.*may have expired/, { token: "expired" }],
    [/NR-K8S-CREDENTIALS.*its plugin no-such-login is not installed/, { exec: { command: "no-such-login" } }],
    [
      /NR-K8S-CREDENTIALS.*failed: session over/,
      { exec: { command: "sh", args: ["-c", "echo session over >&2; exit 1"] } },
    ],
    [/NR-K8S-RIGHTS.*namespaces \(create, list, delete\).*task k8s-rbac/, { token: powerless }],
  ];
  for (const [says, user, cluster] of rows)
    await quickly(t, says, { KUBECONFIG: await kubeconfigOf(cwd, user, cluster) });
  await quickly(t, /NR-K8S-NAMESPACE.*not found/, { K8S_RUNNER_NAMESPACE: "no-such-namespace" });
});

test("the k8s backend reports a namespace that is being deleted", async (t) => {
  const namespace = await givenNamespace(t);
  const hold = (finalizers: string[]) =>
    kubectl(
      `apply -n ${namespace} -f -`,
      JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "held", finalizers } }),
    );
  t.after(() => hold([]));
  await hold(["example.test/hold"]);
  await kubectl(`delete namespace ${namespace} --wait=false`);
  await quickly(t, /NR-K8S-NAMESPACE.*is being terminated/, { K8S_RUNNER_NAMESPACE: namespace });
});

for (const quota of ["services=2", "requests.memory=200Mi"]) {
  test(`the k8s backend reports that a run exceeds the namespace quota ${quota}`, async (t) => {
    const namespace = await givenNamespace(t);
    await kubectl(`create quota small --hard=${quota} -n ${namespace}`);
    await kubectl(`wait --for=jsonpath={.status.used} quota/small -n ${namespace}`);
    await quickly(t, /NR-K8S-QUOTA.*exceeded quota: small/, { K8S_RUNNER_NAMESPACE: namespace });
  });
}

test("the k8s backend explains why pods can't become ready", async (t) => {
  const namespace = await givenNamespace(t);
  await kubectl(`label namespace ${namespace} pod-security.kubernetes.io/enforce=restricted`);
  const rows: readonly [RegExp, options: string][] = [
    [/NR-K8S-POLICY.*violates PodSecurity "restricted/, 'security: "baseline"'],
    [/NR-K8S-UNSCHEDULABLE.*didn't match Pod's node affinity\/selector/, 'nodeSelector: { pool: "none" }'],
    [/NR-K8S-UNSCHEDULABLE.*unbound immediate PersistentVolumeClaims.*"none" not found/, 'storageClass: "none"'],
    [/NR-K8S-IMAGE.*can't pull its image localhost:1\/nomos-run-node.*docker push/, 'registry: "localhost:1"'],
    ...(IS_TEST_CLUSTER
      ? [[/NR-K8S-POD.*keeps crashing.*no such file/, 'image: "localhost/busybox:1"'] as [RegExp, string]]
      : []),
  ];
  for (const [says, options] of rows) {
    await takesLessThan(10_000, () =>
      refused(t, says, { K8S_RUNNER_NAMESPACE: namespace }, `{ grace: "1s", ${options} }`),
    );
  }
});

test("the k8s backend reports an admission webhook that is down", async (t) => {
  const namespace = await givenNamespace(t);
  const webhook = {
    name: "down.example.test",
    admissionReviewVersions: ["v1"],
    sideEffects: "None",
    clientConfig: { service: { namespace, name: "missing" } },
    namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": namespace } },
    rules: [{ apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"], resources: ["services"] }],
  };
  const kind = "ValidatingWebhookConfiguration";
  t.after(() => kubectl(`delete ${kind} ${namespace}`));
  await kubectl(
    "create -f -",
    JSON.stringify({
      apiVersion: "admissionregistration.k8s.io/v1",
      kind,
      metadata: { name: namespace },
      webhooks: [webhook],
    }),
  );
  await quickly(t, /NR-K8S-REFUSED.*failed calling webhook "down.example.test"/, { K8S_RUNNER_NAMESPACE: namespace });
});

test("the k8s backend leaves an existing volume claim, Secret or Helm release with the same name untouched", async (t) => {
  const namespace = await givenNamespace(t);
  const chart = scratch(t);
  writeFileSync(join(chart, "Chart.yaml"), "{apiVersion: v2, name: theirs, version: 1.0.0}");
  await helm(`install one ${chart} -n ${namespace}`);
  await kubectl(`create secret generic two-validator-1 -n ${namespace}`);
  const spec = { storageClassName: "", accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } };
  await kubectl(
    `create -n ${namespace} -f -`,
    JSON.stringify(kubeObject("PersistentVolumeClaim", { name: "state-three-validator-0-0" }, { spec })),
  );
  const before = await objectsIn(namespace);
  const clashes = {
    one: "Helm release one",
    two: "Secret two-validator-1",
    three: "PersistentVolumeClaim state-three-validator-0-0",
  };
  for (const [release, object] of Object.entries(clashes)) {
    await quickly(t, new RegExp(`NR-K8S-NAME .*already has the ${object}`), {
      K8S_RUNNER_NAMESPACE: namespace,
      K8S_RUNNER_RELEASE: release,
    });
  }
  assert.equal(await objectsIn(namespace), before);
});

test("the k8s backend refuses a denied context and invalid flags before creating a run folder", async (t) => {
  const cwd = scratch(t);
  const rows: readonly [RegExp, ...flags: string[]][] = [
    [/NR-K8S-DENIED/, ...ON_K8S],
    [/NR-K8S-DENIED/, ...ON_K8S, "--in-cluster"],
    [/--in-cluster needs the backend k8s/, "--in-cluster"],
    [/--in-cluster can't be used with --keep/, ...ON_K8S, "--in-cluster", "--keep"],
    [/--in-cluster can't run nomos nodes/, ...ON_K8S, "--in-cluster", "--node-kind", "nomos"],
  ];
  for (const [says, ...flags] of rows) {
    const { code, stderr } = await withKubeconfig(t, cwd, [threeNodes(cwd), ...flags], {
      NOMOS_RUN_DENY_CONTEXTS: "*",
    });
    assert.match(stderr, says);
    assert.equal(code, 64);
  }
  assert.ok(!existsSync(join(cwd, ".nomos-run/runs")));
});

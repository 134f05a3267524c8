import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { KubeApi } from "../../../../lib/deployers/kubernetes/client/api.ts";
import { proxyPath } from "../../../../lib/deployers/kubernetes/client/resources.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import type { Binding } from "../../../../lib/model/backend/binding.ts";
import { KUBECONFIG } from "../../../cluster/cluster.ts";
import { THOROUGH } from "../../../support/marks.ts";
import { scenario, scratch } from "../../../support/program.ts";
import { undisturbed } from "../../../support/undisturbed.ts";
import {
  CALM,
  clusterEntry,
  FAST,
  givenNamespace,
  kubeconfigOf,
  kubectl,
  objectsIn,
  passes,
  proxyToCluster,
  tokenWithRights,
  withKubeconfig,
} from "../cluster-fixture.ts";

test("the demo needs no permissions beyond the ClusterRole that k8s-rbac prints", THOROUGH, async (t) => {
  const token = await tokenWithRights(t, await givenNamespace(t));
  await undisturbed(t, async (cwd) => {
    const env = { KUBECONFIG: await kubeconfigOf(cwd, { token }), K8S_RUNNER_DEBUG: "1" };
    const { folder } = await passes(
      t,
      cwd,
      ["demo", "-t", "10", "-v", "1", "-e", "1", "k8s", "--profile", "fast"],
      env,
    );
    assert.equal(spawnSync("grep", ["-rqF", token, folder]).status, 1, "the token is in no file");
  });
});

test("a run needs only the Role from k8s-rbac, and leaves a restricted namespace unchanged", async (t) => {
  const namespace = await givenNamespace(t);
  await kubectl(`label namespace ${namespace} pod-security.kubernetes.io/enforce=restricted`);
  const token = await tokenWithRights(t, namespace, `namespace=${namespace}`);
  await kubectl(`create secret generic mine-other -n ${namespace}`);
  await kubectl(`label secret mine-other -n ${namespace} app.kubernetes.io/instance=mine`);
  const before = await objectsIn(namespace);
  await undisturbed(t, async (cwd) => {
    const env = {
      KUBECONFIG: await kubeconfigOf(cwd, { token }),
      K8S_RUNNER_NAMESPACE: namespace,
      K8S_RUNNER_RELEASE: "mine",
    };
    const doctor = await withKubeconfig(t, cwd, ["doctor", "k8s"], env);
    assert.match(doctor.stdout, /\+ cluster +v1\.\S+, context tester.*\n +\+ rights +enough in the namespace/);
    assert.match(doctor.stdout, /\+ pod +runs \S+, and answers through/);
    assert.equal(doctor.code, 0);
    await passes(t, cwd, [scenario("partition"), ...CALM, "--set", "kubernetes.storageMiB=64"], env);
  });
  assert.equal(await objectsIn(namespace), before);
});

test("the Role from k8s-rbac allows every HTTP method in requests to a node", async (t) => {
  const namespace = await givenNamespace(t);
  const token = await tokenWithRights(t, namespace, `namespace=${namespace}`);
  const api = await KubeApi.connect({ KUBECONFIG: await kubeconfigOf(scratch(t), { token }) }, systemClock);
  for (const method of ["GET", "POST", "PUT", "PATCH", "DELETE"]) {
    const request = { method, path: `${proxyPath(namespace, "absent", 18_080)}/` };
    await assert.rejects(api.call(method, request), /pods "absent" not found/);
  }
});

test("--in-cluster runs as a Job, streams its events and downloads the run folder", async (t) => {
  const namespace = await givenNamespace(t);
  const token = await tokenWithRights(t, namespace, `namespace=${namespace}`, "--in-cluster");
  const before = await objectsIn(namespace);
  await undisturbed(t, async (cwd) => {
    const env = { KUBECONFIG: await kubeconfigOf(cwd, { token }), K8S_RUNNER_NAMESPACE: namespace };
    const { stdout, folder } = await passes(t, cwd, [scenario("transactions"), ...CALM, "--in-cluster"], env);
    assert.match(stdout, /again .* --in-cluster/);
    assert.match(stdout, /the judged window opens/);
    const { nodes } = JSON.parse(readFileSync(join(folder, "binding.json"), "utf8")) as Binding;
    assert.deepEqual(
      nodes.map(({ reach }) => reach?.host),
      nodes.map(({ host }) => host),
    );
    assert.ok(existsSync(join(folder, "report.html")) && statSync(join(folder, "logs/validator-0.log")).size > 0);
    assert.equal((await withKubeconfig(t, cwd, ["recheck", "latest"])).code, 0);
  });
  assert.equal(await objectsIn(namespace), before);
});

test("nomos-run logs in with a credential plugin through a proxy, and renews an expired token", THOROUGH, async (t) => {
  const cwd = scratch(t);
  const token = await tokenWithRights(t, await givenNamespace(t));
  const entry = await clusterEntry();
  const proxy = await proxyToCluster(t);
  writeFileSync(join(cwd, "ca.crt"), atob(entry["certificate-authority-data"] ?? ""));
  const plugin = `#!/bin/sh
case "$KUBERNETES_EXEC_INFO" in *k8s.io/v1*) ;; *) exit 1 ;; esac
if [ -e "$0.used" ]; then token=${token}; else token=expired; touch "$0.used"; fi
echo "{\\"status\\": {\\"token\\": \\"$token\\"}}"`;
  writeFileSync(join(cwd, "login"), plugin, { mode: 0o755 });
  const cluster = {
    "certificate-authority-data": undefined,
    "certificate-authority": "ca.crt",
    "proxy-url": proxy.url,
  };
  const first = await kubeconfigOf(
    cwd,
    { exec: { apiVersion: "client.authentication.k8s.io/v1", command: "./login" } },
    cluster,
  );
  await undisturbed(t, async (elsewhere) => {
    const { stdout } = await passes(t, elsewhere, [scenario("smoke"), ...FAST], {
      KUBECONFIG: `${cwd}/none:${first}:${KUBECONFIG}`,
    });
    assert.match(stdout, /context tester/);
  });
  assert.ok(proxy.tunnels > 0 && proxy.tunnels < 100, `${proxy.tunnels} connections`);
});

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import test from "node:test";
import { gunzipSync } from "node:zlib";
import type { V1StatefulSetSpec } from "@kubernetes/client-node";
import { readSet } from "../../../lib/cli/planning/plan-flags.ts";
import { builtIn } from "../../../lib/cli/registry.ts";
import { kubeObject } from "../../../lib/deployers/kubernetes/client/resources.ts";
import { releaseSecret } from "../../../lib/deployers/kubernetes/helm-release.ts";
import type { PodShape, Release } from "../../../lib/deployers/kubernetes/objects.ts";
import {
  closingPolicies,
  MOST_SECRET_BYTES,
  secretOf,
  statefulSetOf,
} from "../../../lib/deployers/kubernetes/objects.ts";
import { podSettings, releaseNames } from "../../../lib/deployers/kubernetes/settings.ts";
import type { Boot } from "../../../lib/deployers/kubernetes/supervisor/protocol.ts";
import { launchFiles } from "../../../lib/deployers/kubernetes/supervisor/protocol.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import type { Plan } from "../../../lib/model/plan.ts";
import { readEnvironment } from "../../../lib/plan/environment.ts";
import { resolve } from "../../../lib/plan/resolve.ts";
import type { KubernetesOptions } from "../../../lib/scenario/builder/kubernetes.ts";
import { scenario } from "../../../lib/scenario/builder/scenario.ts";
import { problemsOf } from "../plan/scenario-files.ts";

function planOf(options: KubernetesOptions, { env = {}, sets = [] as string[], deployer = "k8s" } = {}): Plan {
  const written = scenario("pods")
    .topologyWith((t) => t.validators(2).limits({ memory: "256MiB", cpus: 0.5 }))
    .withKubernetes({ image: "own:1", ...options })
    .build();
  return resolve(
    written,
    { drawnSeed: "s", deployer, environment: readEnvironment(env), sets: sets.map((set) => readSet(set)) },
    builtIn().registry,
  ).plan;
}

async function podOf(plan: Plan) {
  const release: Release = { name: "r", labels: {}, settings: await podSettings(plan, {}, systemClock) };
  const shape: PodShape = {
    name: "validator-0",
    role: "validator",
    image: release.settings.ownImage,
    autostart: "once",
  };
  return { release, shape };
}

test("pod settings come from flags first, then the environment, then the scenario", async () => {
  const tolerations = [{ key: "tests", operator: "Exists" as const }];
  const options = {
    pullPolicy: "Never",
    pullSecrets: ["login"],
    tolerations,
    spread: "zone",
    requests: { cpus: 2 },
  } as const;
  const env = { NOMOS_TESTNET_IMAGE_PULL_POLICY: "Always", NOMOS_RUN_IMAGE: "own:2" };
  const { release, shape } = await podOf(
    planOf(options, { env, sets: ["kubernetes.image=own:3", 'kubernetes.nodeSelector={"pool":"a"}'] }),
  );
  const pod = (statefulSetOf(release, shape, 1)["spec"] as V1StatefulSetSpec).template.spec;
  const [container] = pod?.containers ?? [];
  assert.deepEqual(
    [container?.image, container?.imagePullPolicy, container?.livenessProbe],
    ["own:3", "Always", undefined],
  );
  assert.deepEqual(container?.resources, {
    requests: { memory: "128Mi", cpu: "500m" },
    limits: { memory: "304Mi", cpu: "500m" },
  });
  assert.deepEqual(
    [pod?.imagePullSecrets, pod?.tolerations, pod?.nodeSelector, pod?.topologySpreadConstraints?.[0]?.topologyKey],
    [[{ name: "login" }], tolerations, { pool: "a" }, "zone"],
  );
});

test("planning rejects invalid Kubernetes settings and says where they were set", async () => {
  const says = async (work: () => unknown) => (await problemsOf("", work)).join("\n");
  assert.match(
    await says(() => planOf({ outages: "vm" as "pod" })),
    /kubernetes\.test\.ts:\d+ .*outages is "vm" \| outages must be "process" or "pod"/,
  );
  assert.match(await says(() => planOf({ selector: {} } as KubernetesOptions)), /has no option "selector"/);
  assert.match(await says(() => planOf({ storage: "1TB" as "1GiB" })), /"1TB" is not a size/);
  assert.match(
    await says(() => planOf({}, { env: { NOMOS_TESTNET_IMAGE_PULL_POLICY: "always" } })),
    /^NOMOS_TESTNET_IMAGE_PULL_POLICY .*"Always"/,
  );
  for (const env of [{ K8S_RUNNER_NAMESPACE: "a/b" }, { K8S_RUNNER_RELEASE: "a".repeat(37) }]) {
    assert.throws(() => releaseNames("id", env), { code: "NR-K8S-CONFIG" });
  }
});

test("Kubernetes settings don't affect the plans of other backends", () => {
  assert.ok(
    !(
      "kubernetes" in
      planOf({ outages: "pod" }, { deployer: "compose", env: { K8S_RUNNER_DEPLOYMENT_TIMEOUT_SECS: "x" } })
    ),
  );
});

test("the k8s backend rejects files that don't fit into a Secret, and shrinks a Helm release that wouldn't fit", async () => {
  const plan = planOf({});
  const { release, shape } = await podOf(plan);
  const files = launchFiles([{ path: "noise", content: randomBytes(MOST_SECRET_BYTES) }]);
  const boot: Boot = {
    launch: { program: null, args: [], env: {}, files },
    port: 1,
    after: { hosts: [], are: "there" },
  };
  assert.throws(() => secretOf(release, shape, { boot }), { code: "NR-K8S-SIZE" });

  const { data } = releaseSecret(release, "n", plan, [kubeObject("Service", { name: "large" }, { files })]);
  const { manifest } = JSON.parse(
    gunzipSync(Buffer.from(atob((data as { release: string }).release), "base64")).toString(),
  );
  assert.equal(manifest, '---\n{"apiVersion":"v1","kind":"Service","metadata":{"name":"large"}}\n');
});

test("a NetworkPolicy closes a network's pods, unless the scenario or a flag opens them to the cluster", async () => {
  const count = async (plan: Plan) => closingPolicies((await podOf(plan)).release, "network.pods").length;
  const plans = [planOf({}), planOf({ openTo: "cluster" }), planOf({}, { sets: ["kubernetes.openTo=cluster"] })];
  assert.deepEqual(await Promise.all(plans.map(count)), [1, 0, 0]);
});

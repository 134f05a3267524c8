import assert from "node:assert/strict";
import test from "node:test";
import { readSet } from "../../../lib/cli/planning/plan-flags.ts";
import { builtIn } from "../../../lib/cli/registry.ts";
import { runnerResources } from "../../../lib/deployers/kubernetes/jobs/runner-objects.ts";
import { podTemplateOf } from "../../../lib/deployers/kubernetes/objects.ts";
import { checkAddress, podSettings } from "../../../lib/deployers/kubernetes/settings.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { patched } from "../../../lib/model/backend/pod-patch.ts";
import { readEnvironment } from "../../../lib/plan/environment.ts";
import { resolve } from "../../../lib/plan/resolve.ts";
import { leftovers } from "../../../lib/runner/teardown/inventory.ts";
import type { KubernetesOptions } from "../../../lib/scenario/builder/kubernetes.ts";
import { scenario } from "../../../lib/scenario/builder/scenario.ts";
import { problemsOf } from "../plan/scenario-files.ts";

function planOf(options: KubernetesOptions, ...sets: string[]) {
  const written = scenario("pods")
    .topologyWith((t) => t.validators(2))
    .withKubernetes({ image: "own:1", ...options })
    .build();
  const settings = {
    drawnSeed: "s",
    deployer: "k8s",
    environment: readEnvironment({}),
    sets: sets.map((set) => readSet(set)),
  };
  return resolve(written, settings, builtIn().registry).plan;
}

test("a pod gets the user's patch and its image's CPU architecture, but keeps the run's labels", async () => {
  const env = [{ name: "A", value: "b" }];
  const podTemplate = {
    metadata: { labels: { team: "chain", "nomos-run.pod": "other" } },
    spec: { containers: [{ name: "side" }, { name: "node", env }], topologySpreadConstraints: null },
  };
  const settings = await podSettings(planOf({ podTemplate }, "kubernetes.userIds=cluster"), {}, systemClock);
  const image = { ...settings.ownImage, machines: { "kubernetes.io/arch": "arm64" } };
  const { metadata, spec } = podTemplateOf(
    { name: "r", labels: {}, settings },
    { name: "a", role: "validator", image, autostart: "once" },
  );
  assert.partialDeepStrictEqual(metadata?.labels, { team: "chain", "nomos-run.pod": "r-a" });
  assert.partialDeepStrictEqual(spec?.containers, [{ name: "node", image: "own:1", env }, { name: "side" }]);
  assert.deepEqual(spec?.securityContext, { runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } });
  assert.deepEqual([spec?.nodeSelector, spec?.topologySpreadConstraints], [image.machines, undefined]);
});

test("a pod patch merges each list by its merge key, and $patch deletes or replaces", () => {
  const keys = {
    topologySpreadConstraints: "topologyKey",
    ports: "containerPort",
    hostAliases: "ip",
    volumeDevices: "devicePath",
    volumeMounts: "mountPath",
    env: "name",
  };
  for (const [list, key] of Object.entries(keys)) {
    const item = (id: number, more = {}) => ({ name: "same", [key]: id, ...more });
    const after = (...patch: object[]) => patched({ [list]: [item(1, { old: 1 }), item(2)] }, { [list]: patch });
    assert.deepEqual(after(item(3, { no: null }), item(1, { new: 1 })), {
      [list]: [item(1, { old: 1, new: 1 }), item(2), item(3)],
    });
    assert.deepEqual(after(item(1, { $patch: "delete" }), item(9, { $patch: "delete" })), { [list]: [item(2)] });
    assert.deepEqual(after({ $patch: "replace" }, item(1)), { [list]: [item(1)] });
  }
  const base = { claims: [{ name: "a" }], a: { x: 1 }, b: { x: 1 }, c: { x: 1, y: 1 } };
  const patch = {
    claims: [{ name: "b" }],
    a: { $patch: "replace", y: 2 },
    b: { $patch: "delete" },
    c: { $retainKeys: ["y"] },
  };
  assert.deepEqual(patched(base, patch), { claims: [{ name: "b" }], a: { y: 2 }, c: { y: 1 } });
});

test("--set can add Kubernetes options that a plan lacks, and refuses invalid values", async () => {
  assert.equal(planOf({}).kubernetes?.runner, undefined);
  const { kubernetes } = planOf({ runner: { memory: "4GiB", keep: "1h" } }, "kubernetes.runner.deadlineMs=2m");
  assert.deepEqual(kubernetes?.runner, { memoryMiB: 4_096, keepMs: 3_600_000, deadlineMs: 120_000 });
  const rows: readonly [RegExp, options: object, ...sets: string[]][] = [
    [/"fixed" or "cluster"/, {}, "kubernetes.userIds=any"],
    [/Did you mean kubernetes.runner.cpus/, {}, "kubernetes.runner.cpu=2"],
    [/has no option "ram"/, { runner: { ram: 1 } }],
    [/runner/, { runner: null }],
    [/labels/, { podTemplate: { labels: {} } }],
    [/containers\[0\] has no name/, { podTemplate: { spec: { containers: [{ image: "x" }] } } }],
    [/\$patch: "drop", which isn't supported/, { podTemplate: { spec: { securityContext: { $patch: "drop" } } } }],
    [/replaced as a whole/, { podTemplate: { spec: { tolerations: [{ key: "a", $patch: "delete" }] } } }],
    [/removes the container node/, { podTemplate: { spec: { containers: [{ name: "node", $patch: "delete" }] } } }],
  ];
  for (const [says, options, ...sets] of rows)
    assert.match((await problemsOf("", () => planOf(options, ...sets))).join(), says);
});

test("a Job's default resources fit the namespace's LimitRange, and given ones stay as they are", () => {
  const ranges = [{ spec: { limits: [{ type: "Container", max: { cpu: "400m", memory: "1Gi" } }] } }];
  assert.deepEqual(runnerResources({ limits: {} }, []).limits, { memory: "2048Mi" });
  assert.deepEqual(runnerResources({ limits: {} }, ranges), {
    requests: { memory: "256Mi", cpu: "400m" },
    limits: { memory: "1024Mi", cpu: "400m" },
  });
  const given = { memory: "4096Mi", cpu: "3000m" };
  assert.deepEqual(runnerResources({ limits: {}, runner: { cpus: 3, memoryMiB: 4_096 } }, ranges), {
    requests: given,
    limits: given,
  });
});

test("real nodes are refused on a cluster that gives them IPv6 addresses", () => {
  assert.throws(() => checkAddress({ nodeKind: "logos" }, "fd00::1"), /logos nodes can't listen on IPv6/);
  checkAddress({ nodeKind: "logos" }, "192.0.2.1");
  checkAddress({ nodeKind: "reference" }, "fd00::1");
});

test("a run reports one error for all the objects that it couldn't remove from a cluster", () => {
  const items = ["a", "b", "c"].map(
    (name) => ({ kind: "kubernetes", id: `Pod ${name}`, name, by: "run", removed: false }) as const,
  );
  assert.deepEqual(
    leftovers({ created: 3, removed: 0, items }).map(({ message }) => message),
    ["kubernetes Pod a (a) and 2 more are still there after the teardown"],
  );
});

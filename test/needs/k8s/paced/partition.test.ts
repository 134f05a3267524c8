import assert from "node:assert/strict";
import { copyFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import test from "node:test";
import { builtIn } from "../../../../lib/cli/registry.ts";
import { must } from "../../../../lib/core/errors.ts";
import { kubeObject } from "../../../../lib/deployers/kubernetes/client/resources.ts";
import { readPlace } from "../../../../lib/deployers/kubernetes/client/run-place.ts";
import { createKubernetesDeployer } from "../../../../lib/deployers/kubernetes/kubernetes.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { CLEAR_CONDITIONS } from "../../../../lib/model/conditions.ts";
import { createUndiciTransport } from "../../../../lib/nodes/client/undici-transport.ts";
import { referenceKind } from "../../../../lib/nodes/embedded/kind.ts";
import { resolve } from "../../../../lib/plan/resolve.ts";
import { scenario as build } from "../../../../lib/scenario/builder/scenario.ts";
import { CLUSTER_ENV, clusterScript, loadImage } from "../../../cluster/cluster.ts";
import { startOn } from "../../../process/deployers/start-on.ts";
import { eventually } from "../../../support/eventually.ts";
import { THOROUGH } from "../../../support/marks.ts";
import { scenario, scratch } from "../../../support/program.ts";
import { takesLessThan } from "../../../support/takes-less-than.ts";
import { undisturbed } from "../../../support/undisturbed.ts";
import { CALM, givenNamespace, INSIDE, kubectl, ON_K8S, passes, refused, withKubeconfig } from "../cluster-fixture.ts";

async function enforce(t: TestContext, packets: "all" | "none"): Promise<void> {
  t.after(() => clusterScript("policies", "new"));
  await clusterScript("policies", packets);
}

test("a partition of pods blocks all traffic while the runner still reaches every node", INSIDE, async (t) => {
  const { registry } = builtIn();
  const written = build("cut")
    .topologyWith((nodes) => nodes.networkFull().validators(3))
    .build();
  const { plan } = resolve(written, { drawnSeed: "cut", deployer: "k8s", profile: "fast" }, registry);
  const deployer = createKubernetesDeployer({
    env: CLUSTER_ENV,
    openTransport: (node) => createUndiciTransport(node, systemClock),
  });
  await using run = await startOn(deployer, plan, undefined, referenceKind, ["link.partition"]);
  const { namespace } = must(readPlace(run.folder), "the run's place");
  const havePeers = (counts: number[]) =>
    eventually(`${counts} peers`, async () =>
      assert.deepEqual(
        await Promise.all(run.cluster.running().map(async ({ client }) => (await client.networkInfo()).peers)),
        counts,
      ),
    );
  await havePeers([2, 2, 2]);

  // The packet counter comes after the NetworkPolicies' rules, so it counts only delivered packets.
  const [alone, ...others] = (await kubectl(`get pods -n ${namespace} -o jsonpath={.items[*].status.podIP}`)).split(
    " ",
  );
  const nft = (command: string) => clusterScript("inside", "nft", command);
  t.after(() => nft("delete table across"));
  await nft(`table across { counter c {}; chain late { type filter hook postrouting priority 300;
    ip saddr ${alone} ip daddr { ${others} } counter name c; ip daddr ${alone} ip saddr { ${others} } counter name c; }; }`);
  const bytes = async () => Number(/bytes (\d+)/.exec(await nft("list counter across c"))?.[1]);
  await eventually("traffic", async () => assert.ok((await bytes()) > 0));

  const cut = { delayMs: 0, jitterMs: 0, loss: 1 };
  await run.cluster.control.setLinks(
    ["validator-1", "validator-2"].flatMap((peer) => [
      { from: "validator-0", to: peer, ...cut },
      { from: peer, to: "validator-0", ...cut },
    ]),
  );
  await havePeers([0, 1, 1]);
  // From here on, the nodes try to connect, and only the policies keep them apart.
  const before = await bytes();
  for (const { client } of run.cluster.running()) await client.impose?.(CLEAR_CONDITIONS, {});
  await systemClock.sleep(3_000);
  assert.equal(await bytes(), before);
  await havePeers([0, 1, 1]);
  await run.cluster.control.release();
  await havePeers([2, 2, 2]);
});

test("the k8s backend reports a NetworkPolicy in the namespace that isolates the pods", INSIDE, async (t) => {
  const namespace = await givenNamespace(t);
  const spec = { podSelector: {}, policyTypes: ["Egress"] };
  await kubectl(`create -n ${namespace} -f -`, JSON.stringify(kubeObject("NetworkPolicy", { name: "deny" }, { spec })));
  const says = /NR-K8S-POLICY.*pods in the namespace \S+ can't reach each other/;
  await takesLessThan(20_000, () =>
    refused(t, says, { K8S_RUNNER_NAMESPACE: namespace }, '{ grace: "1s", timeout: "40s" }'),
  );
});

test("the k8s backend falls back to partitioning inside the nodes if NetworkPolicies have no effect", {
  ...INSIDE,
  ...THOROUGH,
}, async (t) => {
  await enforce(t, "none");
  await undisturbed(t, async (cwd) =>
    assert.match(
      (await passes(t, cwd, [scenario("partition"), ...CALM])).stdout,
      /partitions use the nodes' own links/,
    ),
  );
});

const ETCD = `import { scenario } from "nomos-run";
import { etcd, puts } from "./kind.ts";
export default scenario("cut").topologyWith((t) => t.nodes(3)).withNodeKind(etcd).enableNodeControl().withWorkload(puts)
  .chaosWith((chaos) => chaos.partition({ at: "3s", for: "6s", targets: "validator-1" })).withRunDuration("23s").build();`;

test("the k8s backend partitions nodes other than embedded ones only if NetworkPolicies also cut open connections", {
  ...INSIDE,
  ...THOROUGH,
}, async (t) => {
  await loadImage("program=/usr/bin/etcd");
  const files = scratch(t);
  copyFileSync(scenario("custom-node-kind"), join(files, "kind.ts"));
  writeFileSync(join(files, "cut.scenario.ts"), ETCD);
  const args = [join(files, "cut.scenario.ts"), ...ON_K8S, "--verbose"];
  assert.match(
    (await withKubeconfig(t, files, args)).stdout,
    /NR-K8S-PARTITION in reserve: .*don't apply to open connections/,
  );
  await enforce(t, "all");
  await undisturbed(t, async (cwd) =>
    assert.match((await passes(t, cwd, args)).stdout, /took effect: 4 packets dropped by the kernel over 4 links/),
  );
});

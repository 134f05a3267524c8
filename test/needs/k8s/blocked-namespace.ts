import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import type { V1Pod } from "@kubernetes/client-node";
import { errorText } from "../../../lib/core/errors.ts";
import { KubeApi } from "../../../lib/deployers/kubernetes/client/api.ts";
import { objectPath } from "../../../lib/deployers/kubernetes/client/resources.ts";
import { watchObjects } from "../../../lib/deployers/kubernetes/client/watch.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { CLUSTER_ENV, clusterScript } from "../../cluster/cluster.ts";
import { givenNamespace } from "./cluster-fixture.ts";

/**
 * Creates a namespace whose pods a firewall hides from the API server. A NetworkPolicy can't do that on a cluster of
 * one machine, because pods always accept connections from their own machine.
 */
export async function blockedNamespace(t: TestContext): Promise<string> {
  const namespace = await givenNamespace(t);
  const nft = (command: string) => clusterScript("inside", "nft", command);
  await nft(`table ${namespace} { chain out { type filter hook output priority 0; }; }`);
  const over = new AbortController();
  let changes: Promise<unknown> = Promise.resolve();
  t.after(async () => {
    over.abort();
    await Promise.allSettled([changes]);
    await nft(`delete table ${namespace}`);
  });
  const block = ({ status }: V1Pod) => {
    if (status?.podIP) changes = changes.then(() => nft(`add rule ${namespace} out ip daddr ${status.podIP} drop`));
  };
  const api = await KubeApi.connect(CLUSTER_ENV, systemClock);
  void watchObjects<V1Pod>(
    api,
    `${objectPath("Pod", namespace)}?`,
    { all: (pods) => pods.forEach(block), changed: block },
    over.signal,
  ).catch((thrown: unknown) => assert.ok(over.signal.aborted, errorText(thrown)));
  return namespace;
}

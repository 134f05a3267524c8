import assert from "node:assert/strict";
import test from "node:test";
import { builtIn } from "../../../lib/cli/registry.ts";
import { must } from "../../../lib/core/errors.ts";
import { scenario } from "../../../lib/index.ts";
import { resolve } from "../../../lib/plan/resolve.ts";
import { withControl } from "../../../lib/runner/control/network.ts";

const { deployers, registry } = builtIn();
type Chain = Parameters<ReturnType<typeof scenario>["chainWith"]>[0];

function hasRelays(deployer: string, chain: Chain): boolean {
  const written = scenario("net")
    .topologyWith((t) => t.networkFull().validators(4))
    .chainWith(chain)
    .build();
  const resolved = resolve(
    written,
    { seed: "1", drawnSeed: "", deployer, profile: undefined, nodeKind: "logos" },
    registry,
  );
  const kind = must(registry.nodeKinds.get("logos"), "the kind");
  const { allowed = [] } = withControl(resolved, must(deployers.get(deployer), "the backend"), kind).plan;
  return allowed.includes("link.partition");
}

test("the up command routes real nodes' traffic through link relays, unless relays conflict with the scenario's settings", () => {
  assert.deepEqual([hasRelays("local", {}), hasRelays("k8s", {})], [true, true]);
  assert.equal(hasRelays("local", { publicNetwork: true }), true);
  assert.equal(hasRelays("local", { settings: { peerSearch: "10s" } }), false);
  assert.equal(hasRelays("k8s", { blend: {} }), false);
});

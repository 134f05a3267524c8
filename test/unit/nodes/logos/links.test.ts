import assert from "node:assert/strict";
import test from "node:test";
import { createComposeDeployer } from "../../../../lib/deployers/compose/compose.ts";
import { createKubernetesDeployer } from "../../../../lib/deployers/kubernetes/kubernetes.ts";
import { createLocalDeployer } from "../../../../lib/deployers/local/local.ts";
import { relayTasks } from "../../../../lib/deployers/managed/relays.ts";
import type { Binding } from "../../../../lib/model/backend/binding.ts";
import { CAPABILITIES, type Capability } from "../../../../lib/model/backend/capability.ts";
import type { Json } from "../../../../lib/model/plan.ts";
import { filesOf } from "../../../../lib/nodes/logos/files/files.ts";
import { dialectsOf } from "../../../../lib/nodes/logos/generations/releases.ts";
import { createLogosKind } from "../../../../lib/nodes/logos/kind.ts";
import { peeringConfig } from "../../../../lib/nodes/logos/peering.ts";
import { resolve } from "../../../../lib/plan/resolve.ts";
import { scenario } from "../../../../lib/scenario/builder/scenario.ts";
import { decodeUser } from "../../../stand-in/config/user.ts";
import { readYaml } from "../../../stand-in/config/yaml.ts";
import { Discovery } from "../../../stand-in/network/discovery.ts";
import { registryOf } from "../../../support/simulate.ts";
import { plannedForRealNodes } from "./planned.ts";

const nodeKind = createLogosKind({});
const three = (layout: "networkFull" | "networkStar" | "networkChain") =>
  scenario("links")
    .topologyWith((t) => t[layout]().validators(3))
    .withRunDuration("5m");

test("every backend with processes accepts real nodes in a chain topology with every link and clock fault", () => {
  const options = { env: {}, openTransport: () => assert.fail("nothing is started") };
  const deployers = [createLocalDeployer, createComposeDeployer, createKubernetesDeployer].map((make) => make(options));
  const registry = { ...registryOf(deployers), nodeKinds: new Map([[nodeKind.name, nodeKind]]) };
  const written = three("networkChain")
    .enableNodeControl()
    .chaosWith((chaos) =>
      chaos
        .delay({ at: "10s", delay: "300ms" })
        .loss({ at: "30s", loss: 0.05 })
        .bandwidth({ at: "50s", rate: "64kbit" })
        .partition({ at: "80s", for: "5s", targets: "validator-2" })
        .clockOffset({ at: "150s", for: "4s", offset: "2s", targets: "validator-2" }),
    )
    .build();
  for (const { name: deployer } of deployers) {
    const { plan } = resolve(written, { drawnSeed: "1", nodeKind: nodeKind.name, deployer }, registry);
    assert.deepEqual([plan.deployer, plan.topology.layout], [deployer, "chain"]);
  }
});

test("real nodes get link relays only if their topology or a fault needs them", () => {
  const relayed = CAPABILITIES.filter((capability) => /^(link|clock)/.test(capability));
  const tasks = (layout: Parameters<typeof three>[0], ...needs: Capability[]) =>
    relayTasks({ plan: plannedForRealNodes(three(layout).build()), nodeKind, needs }, relayed, true);
  assert.equal(tasks("networkFull", "node.restart", "node.pause"), null);
  assert.deepEqual(tasks("networkFull", "clock.offset"), { links: false, clocks: true });
  assert.deepEqual(tasks("networkFull", "link.loss"), { links: true, clocks: false });
  assert.deepEqual(tasks("networkStar"), { links: true, clocks: false });
});

test("a logos node discovers other peers and bypasses its relay unless it has the settings for a fixed topology", () => {
  const plan = plannedForRealNodes(three("networkStar").build());
  const ports = { apiPort: 18_080, testingPort: 18_081, peerPort: 18_082 };
  const nodes = plan.topology.nodes.map(({ name, index }) => ({ name, host: `127.1.0.${index + 1}`, ...ports }));
  const binding: Binding = { runId: "links", chainStartMs: 1_800_000_000_000, nodes };
  const [dialect] = dialectsOf("0.0.0") ?? [];
  assert.ok(dialect);
  const found = (patch?: Json) => {
    const [user] = filesOf(plan, binding, dialect, "validator-1", patch);
    const discovery = new Discovery(decodeUser(readYaml(String(user?.content))).network.backend);
    const direct = { address: "127.1.0.1", port: 18_082 };
    discovery.met("hub", direct, { address: "127.0.0.1", port: 40_000 });
    return {
      goesAround: discovery.addressesOf("hub").includes(direct),
      learns: discovery.learn({ leaf: { address: "198.19.0.12", port: 18_082 } }).length,
    };
  };
  assert.deepEqual(found(), { goesAround: true, learns: 1 });
  assert.deepEqual(found(peeringConfig(dialect, binding, "validator-1", ["validator-0"])), {
    goesAround: false,
    learns: 0,
  });
});

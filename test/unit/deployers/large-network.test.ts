import assert from "node:assert/strict";
import test from "node:test";
import { Interruptions } from "../../../lib/core/interruptions.ts";
import { configure } from "../../../lib/deployers/simulation/deploy.ts";
import { bindSimulated } from "../../../lib/deployers/simulation/simulation.ts";
import { VirtualClock } from "../../../lib/deployers/simulation/virtual-clock.ts";
import type { DeployContext } from "../../../lib/model/backend/deployer.ts";
import type { Json } from "../../../lib/model/plan.ts";
import { checkConfig, type NodeConfig } from "../../../lib/nodes/embedded/io/config.ts";
import { referenceKind } from "../../../lib/nodes/embedded/kind.ts";
import { renderConfig } from "../../../lib/nodes/embedded/render.ts";
import { SLOW } from "../../support/marks.ts";
import { planOf } from "../../support/recording.ts";

/** Configures a star of validators, for a simulation and for other backends. */
function starOf(validators: number, configPatch?: Json) {
  const { topology, ...rest } = planOf({ validators, executors: 0 });
  const [hub, first, ...others] = topology.nodes;
  assert.ok(hub && first);
  const patched = { ...first, ...(configPatch !== undefined && { configPatch }) };
  const plan = { ...rest, topology: { ...topology, nodes: [hub, patched, ...others] } };
  const genesis = referenceKind.chain.genesis(plan);
  const binding = bindSimulated("sim", plan, 0);
  const simulated = configure({ plan, nodeKind: referenceKind, genesis } as DeployContext, binding);
  const elsewhere = (index: number) => {
    const node = plan.topology.nodes[index];
    assert.ok(node);
    return checkConfig(node.name, renderConfig({ plan, binding, genesis, node }));
  };
  return { simulated: simulated.map(({ config }) => config), elsewhere };
}

const inOrder = (config: NodeConfig | undefined) => {
  assert.ok(config);
  return {
    ...config,
    peers: { ...config.peers, nodes: config.peers.nodes.toSorted((a, b) => (a.name < b.name ? -1 : 1)) },
  };
};

test("simulated nodes have the same configuration as on other backends, patches included", () => {
  const { simulated, elsewhere } = starOf(4, { logLevel: "WARN", peers: { links: { "validator-0": { loss: 0.5 } } } });
  for (const [index, config] of simulated.entries()) assert.deepEqual(inOrder(config), inOrder(elsewhere(index)));
  assert.equal(simulated[1]?.logLevel, "WARN");
});

test("in a large simulated star, each node knows only its neighbours and the nodes that store shares", SLOW, () => {
  const { simulated } = starOf(600);
  const [hub, ...leaves] = simulated;
  assert.equal(hub?.peers.nodes.length, 599);
  for (const { peers, da, name } of leaves) {
    const known = new Set(peers.nodes.map((node) => node.name));
    assert.ok(known.has("validator-0"));
    assert.ok(da.members.flat().every((member) => member === name || known.has(member)));
    assert.ok(known.size <= 258, `${name} knows ${known.size}`);
  }
});

test("a signal shared by thousands of sleeps has one listener, and none after they end", async () => {
  const { signal } = new AbortController();
  let listening = 0;
  const add = signal.addEventListener.bind(signal);
  const remove = signal.removeEventListener.bind(signal);
  signal.addEventListener = (...args: Parameters<typeof add>) => {
    listening++;
    add(...args);
  };
  signal.removeEventListener = (...args: Parameters<typeof remove>) => {
    listening--;
    remove(...args);
  };
  const clock = new VirtualClock();
  const sleeps = Promise.all(Array.from({ length: 5_000 }, (_, i) => clock.sleep(i, signal)));
  assert.equal(listening, 1);
  await clock.drive(sleeps);
  assert.equal(listening, 0);
});

test("an abort interrupts each operation once and in order, except those that have ended", () => {
  const interruptions = new Interruptions();
  const abort = new AbortController();
  const interrupted: string[] = [];
  const [one, two, three] = ["one", "two", "three"].map((name) => ({ interrupted: () => void interrupted.push(name) }));
  assert.ok(one && two && three);
  for (const operation of [one, two, three]) interruptions.begin(abort.signal, operation);
  interruptions.end(abort.signal, two);
  abort.abort();
  interruptions.end(abort.signal, one);
  assert.deepEqual(interrupted, ["one", "three"]);
});

test("an abort interrupts operations even if the signal already had another listener", () => {
  const abort = new AbortController();
  abort.signal.addEventListener("abort", () => undefined);
  let interrupted = 0;
  new Interruptions().begin(abort.signal, { interrupted: () => interrupted++ });
  abort.abort();
  assert.equal(interrupted, 1);
});

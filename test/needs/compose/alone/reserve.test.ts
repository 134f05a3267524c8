import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:net";
import { hostname } from "node:os";
import test from "node:test";
import { isDeepStrictEqual } from "node:util";
import { systemCode } from "../../../../lib/core/errors.ts";
import {
  type Candidate,
  candidatesOf,
  exportAddresses,
  MOST_NODES,
} from "../../../../lib/deployers/compose/addresses.ts";
import { reserveNetworks } from "../../../../lib/deployers/compose/reserve.ts";
import { engineAddress } from "../../../../lib/host/docker/engine/address.ts";
import { connectEngine } from "../../../../lib/host/docker/engine/engine.ts";
import { projectOf } from "../../../../lib/host/docker/runs/labels.ts";
import { sweepEngine } from "../../../../lib/host/docker/runs/sweep.ts";
import { thingsOf } from "../../../../lib/host/docker/runs/things.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import type { InventoryItem } from "../../../../lib/model/backend/inventory.ts";

const docker = (...args: string[]) => execFileSync("docker", args, { encoding: "utf8" }).trim();
const never = new AbortController().signal;

function runOf(runId: string) {
  const items: { item: InventoryItem; gone: () => Promise<boolean> }[] = [];
  const names = ["validator-0", "validator-1"];
  return {
    runId,
    names,
    items,
    inventory: { add: (item: InventoryItem, gone: () => Promise<boolean>) => items.push({ item, gone }) },
  };
}

test("the published ports of all possible runs are unique and below the ephemeral range", () => {
  const names = Array.from({ length: MOST_NODES }, (_, i) => `validator-${i}`);
  const all = [...candidatesOf("a", names, "127.0.0.1")];
  const places = all.flatMap(({ nodes }) => nodes.flatMap(({ reach }) => [reach?.apiPort, reach?.testingPort]));
  assert.equal(new Set(places).size, 24 * MOST_NODES * 2);
  assert.ok(places.every((port) => port !== undefined && port >= 20_096 && port < 32_768));
  assert.equal(new Set(all.flatMap(({ peers, control }) => [peers, control])).size, 48);
  const hosts = all[0]?.nodes.map(({ host }) => Number(host.split(".")[3])) ?? [];
  assert.deepEqual([hosts.at(0), hosts.at(-1)], [10, 249]);
});

test("an exported project uses no subnet or port that a run may hold", () => {
  const names = Array.from({ length: MOST_NODES }, (_, i) => `validator-${i}`);
  const placesOf = ({ peers, control, nodes }: Candidate) => [
    peers,
    control,
    ...nodes.flatMap(({ reach }) => [reach?.apiPort, reach?.testingPort]),
  ];
  const ofRuns = new Set([...candidatesOf("a", names, "127.0.0.1")].flatMap(placesOf));
  const exported = Array.from({ length: 100 }, (_, i) => exportAddresses(`export-${i}`, names)).flatMap(placesOf);
  assert.equal(
    exported.find((place) => ofRuns.has(place) || (typeof place === "number" && place >= 18_080)),
    undefined,
  );
});

test("each run reserves its own Docker networks, and removes them afterwards", async () => {
  const engine = await connectEngine(engineAddress({}), systemClock);
  const [one, two] = [runOf(`reserve-a-${process.pid}`), runOf(`reserve-b-${process.pid}`)];
  try {
    const first = await reserveNetworks(engine, one, never);
    const second = await reserveNetworks(engine, two, never);
    const [a, b] = [first, second].map(({ nodes }) => nodes.map(({ host, reach }) => [host, reach?.apiPort]).flat());
    assert.deepEqual(
      a?.filter((place) => b?.includes(place)),
      [],
    );
    const shown = docker("network", "inspect", first.peers, "-f", "{{.Internal}} {{(index .IPAM.Config 0).Subnet}}");
    assert.equal(shown, `true ${first.nodes[0]?.host.replace(/\.10$/, ".0/24")}`);
    const labels = JSON.parse(docker("network", "inspect", first.control, "-f", "{{json .Labels}}")) as unknown;
    assert.deepEqual(labels, {
      "nomos-run.run": one.runId,
      "nomos-run.from": hostname(),
      "com.docker.compose.project": projectOf(one.runId),
      "com.docker.compose.network": "control",
      "com.docker.compose.version": "1.29.2",
    });
    assert.deepEqual(await Promise.all(one.items.map(({ gone }) => gone())), [false, false]);
  } finally {
    for (const { runId } of [one, two]) await sweepEngine(engine, { runId, clock: systemClock, graceMs: 0 });
  }
  assert.deepEqual(await Promise.all(one.items.map(({ gone }) => gone())), [true, true]);
  assert.deepEqual(await thingsOf(engine, one.runId), []);
});

test("reserving a Docker network skips addresses whose ports or subnets are in use", async () => {
  const engine = await connectEngine(engineAddress({}), systemClock);
  const run = runOf(`taken-${process.pid}`);
  const candidates = [...candidatesOf(run.runId, run.names, "127.0.0.1")];
  const [first, second] = candidates;
  // Other runs may already be using these addresses or later ones, which doesn't affect this test.
  const thief = createServer().listen({ host: "127.0.0.1", port: first?.nodes[1]?.reach?.testingPort ?? 0 });
  await once(thief, "listening").catch((thrown: unknown) => assert.equal(systemCode(thrown), "EADDRINUSE"));
  const foreign = `nomos-run-foreign-${process.pid}`;
  const made = spawnSync("docker", ["network", "create", "--subnet", second?.control ?? "", foreign], {
    encoding: "utf8",
  });
  assert.ok(made.status === 0 || /overlaps/.test(made.stderr), made.stderr);
  try {
    const { nodes } = await reserveNetworks(engine, run, never);
    assert.ok(
      candidates.findIndex((candidate) => isDeepStrictEqual(candidate.nodes, nodes)) >= 2,
      JSON.stringify(nodes),
    );
    assert.equal((await thingsOf(engine, run.runId)).length, 2, "networks of failed attempts are gone");
  } finally {
    thief.close();
    if (made.status === 0) docker("network", "rm", foreign);
    await sweepEngine(engine, { runId: run.runId, clock: systemClock, graceMs: 0 });
  }
});

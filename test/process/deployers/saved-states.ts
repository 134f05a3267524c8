import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { must } from "../../../lib/core/errors.ts";
import { temporaryFolder } from "../../../lib/host/files/temporary-folder.ts";
import type { Cluster } from "../../../lib/model/backend/cluster.ts";
import { eventually } from "../../support/eventually.ts";
import type { BackendUnderTest } from "./backend-under-test.ts";
import { standInPlan } from "./stand-in/kind.ts";

/**
 * The stand-in node's state has one byte for each earlier start. With this many starts, copying the state to a pod
 * takes several requests.
 */
const EARLIER_STARTS = 1_200_000;

async function hasStarted(cluster: Cluster, name: string, starts: number): Promise<void> {
  const said = async () => {
    const node = cluster.node(name);
    assert.ok(node.state === "running");
    assert.equal((await node.client.mempool({ timeoutMs: 1_000 })).pendingItems, starts);
  };
  await eventually(`start ${starts} of ${name}`, said, 30_000);
}

/** Checks that a backend gives nodes a state before their first start, and copies it from one node to another. */
export async function copiesStates(start: BackendUnderTest["start"]): Promise<void> {
  using folder = temporaryFolder("nomos-run-states-");
  const first = join(folder.path, "first");
  const saved = join(folder.path, "saved");
  for (const path of [join(first, "validator-0"), saved]) mkdirSync(path, { recursive: true });
  writeFileSync(join(first, "validator-0", "starts"), "x".repeat(EARLIER_STARTS));
  await using run = await start({ ...standInPlan(2), snapshot: { path: first, digest: "", version: "" } });
  const { cluster } = run;
  const states = must(cluster.states, "the backend's states");
  await hasStarted(cluster, "validator-0", EARLIER_STARTS + 1);
  await hasStarted(cluster, "validator-1", 1);
  await assert.rejects(states.save("validator-0", saved), /can't save validator-0: it is running/);

  await Promise.all(["validator-0", "validator-1"].map((name) => cluster.control.stop(name)));
  await states.save("validator-0", saved);
  assert.equal(readFileSync(join(saved, "starts")).length, EARLIER_STARTS + 1);
  await states.restore("validator-1", saved);
  await cluster.control.start("validator-1");
  await hasStarted(cluster, "validator-1", EARLIER_STARTS + 2);

  assert.deepEqual(await run.sweep(), []);
  assert.deepEqual(await run.left(), []);
}

import { once } from "node:events";
import { readdirSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { request } from "node:http";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import type { Binding, BoundNode } from "../../../lib/model/backend/binding.ts";
import type { Capability } from "../../../lib/model/backend/capability.ts";
import type { Deployer } from "../../../lib/model/backend/deployer.ts";
import type { InventoryItem } from "../../../lib/model/backend/inventory.ts";
import type { RunEvent } from "../../../lib/model/events/events.ts";
import type { Transport } from "../../../lib/model/node/node-client.ts";
import { genesisOf, type NodeKind } from "../../../lib/model/node/node-kind.ts";
import type { Plan } from "../../../lib/model/plan.ts";
import { startBuiltGuardian } from "../../support/built-program.ts";
import { bindAlone } from "../../support/node-kinds.ts";
import type { BackendRun } from "./backend-under-test.ts";
import { standInKind } from "./stand-in/kind.ts";

/**
 * Creates a transport with one connection per request, so each request reaches the program that listens at that moment.
 */
export function openTransport(node: BoundNode): Transport {
  return {
    request: ({ method, path, timeoutMs }) =>
      new Promise((resolve, reject) => {
        const { host, apiPort: port } = node.reach ?? node;
        const call = request({ host, port, method, path, agent: false, timeout: timeoutMs }, (response) => {
          let text = "";
          response.setEncoding("utf8").on("data", (chunk: string) => {
            text += chunk;
          });
          response.on("end", () => resolve({ status: response.statusCode ?? 0, text }));
        });
        call.on("timeout", () => call.destroy(new Error("no answer")));
        call.on("error", reject).end();
      }),
    close: async () => undefined,
  };
}

let runs = 0;

/** A hook that is called after a run has reserved its addresses and before it deploys its nodes. */
export type Reserved = (binding: Binding) => Promise<void>;

/** Starts a run of stand-in nodes on this backend, with a guardian but without a judgement. */
export async function startOn(
  deployer: Deployer,
  plan: Plan,
  reserved?: Reserved,
  nodeKind: NodeKind = standInKind,
  needs: readonly Capability[] = [],
): Promise<BackendRun> {
  const runId = `conformance-${process.pid}-${runs++}`;
  const folder = await mkdtemp(join(tmpdir(), `nomos-run-${runId}-`));
  const guardian = await startBuiltGuardian(runId, folder);
  const events: RunEvent[] = [];
  const items: { item: InventoryItem; gone: () => Promise<boolean> }[] = [];
  const signal = new AbortController().signal;
  const genesis = genesisOf(nodeKind, plan);
  const deployment = deployer.open({
    runId,
    plan,
    nodeKind,
    genesis,
    folder,
    clock: systemClock,
    spawner: guardian,
    needs,
    states: plan.snapshot && statesIn(plan.snapshot.path),
    inventory: { add: (item, gone) => items.push({ item, gone }), removedByOthers: () => undefined },
    events: {
      emit: (type, data) => events.push({ v: 1, seq: events.length, t: 0, type, ...data } as unknown as RunEvent),
    },
  });
  const remove = async () => {
    await deployment.sweep(AbortSignal.abort());
    await guardian.stop();
    await rm(folder, { recursive: true });
  };
  const deploy = async () => {
    const prepared = (await deployment.prepare?.(signal)) ?? (await nodeKind.program.prepare({ plan, runId }));
    const binding = await deployment.reserve(prepared, signal);
    await reserved?.(binding);
    return await deployment.deploy(await bindAlone(prepared, binding, genesis), signal);
  };
  const cluster = await deploy().catch(async (thrown: unknown) => {
    // A half-started run would keep the test's process alive.
    await remove();
    throw thrown;
  });
  return {
    folder,
    cluster,
    events,
    created: () => items.length,
    async left() {
      const gone = await Promise.all(items.map((entry) => entry.gone()));
      return items.filter((_, i) => !gone[i]).map(({ item }) => item);
    },
    sweep: () => deployment.sweep(signal),
    [Symbol.asyncDispose]: remove,
  };
}

/** Maps each node to its saved state. In these tests, a snapshot is already unpacked into one folder per node. */
function statesIn(folder: string): ReadonlyMap<string, string> {
  return new Map(readdirSync(folder).map((node) => [node, join(folder, node)]));
}

/** Makes this program listen on the port of a node's API. */
export async function listenAt(bound: BoundNode): Promise<AsyncDisposable> {
  const { host, apiPort: port } = bound.reach ?? bound;
  const thief = createServer().listen({ host, port });
  await once(thief, "listening");
  return {
    async [Symbol.asyncDispose]() {
      thief.close();
      await once(thief, "close");
    },
  };
}

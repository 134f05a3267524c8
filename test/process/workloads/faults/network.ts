import { mkdtemp, readdir, readFile, readlink, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { must } from "../../../../lib/core/errors.ts";
import { waitFor } from "../../../../lib/core/wait.ts";
import { createLocalDeployer } from "../../../../lib/deployers/local/local.ts";
import { BUILT_IN_EXPECTATIONS } from "../../../../lib/expectations/built-in.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import type { Cluster, RunningNode } from "../../../../lib/model/backend/cluster.ts";
import { txHash } from "../../../../lib/model/chain/suite.ts";
import type { Genesis } from "../../../../lib/model/chain/types.ts";
import { signSelfTransfer, walletOf, walletSecret } from "../../../../lib/model/chain/wallet.ts";
import { genesisOf } from "../../../../lib/model/node/node-kind.ts";
import type { Plan } from "../../../../lib/model/plan.ts";
import { createUndiciTransport } from "../../../../lib/nodes/client/undici-transport.ts";
import { resolve } from "../../../../lib/plan/resolve.ts";
import { scenario } from "../../../../lib/scenario/builder/scenario.ts";
import { BUILT_IN_WORKLOADS } from "../../../../lib/scenario/builder/workloads.ts";
import { builtKind, startBuiltGuardian } from "../../../support/built-program.ts";
import { genesisNoteOf } from "../../../support/genesis-note.ts";
import { bindAlone } from "../../../support/node-kinds.ts";

/** Embedded nodes that run as local processes, outside of any run. */
export interface FaultNetwork extends AsyncDisposable {
  readonly cluster: Cluster;
  readonly plan: Plan;
  readonly genesis: Genesis;
  readonly folder: string;
}

let networks = 0;

/** @param late a node that isn't started, because it joins late */
export async function startNetwork(validators: number, late?: string): Promise<FaultNetwork> {
  const runId = `faults-${process.pid}-${networks++}`;
  const folder = await mkdtemp(join(tmpdir(), `nomos-run-${runId}-`));
  const guardian = await startBuiltGuardian(runId, folder);
  const deployer = createLocalDeployer({ openTransport: (node) => createUndiciTransport(node, systemClock) });
  const written = scenario("faults")
    // A large k lets the nodes converge again, even if a slow machine keeps them partitioned for a long time.
    .topologyWith((t) => t.networkFull().validators(validators).securityParam(1_000))
    .wallets(20)
    .withRunDuration("60s");
  if (late !== undefined) written.enableNodeControl().chaosWith((chaos) => chaos.join({ at: "10s", targets: late }));
  const registry = {
    nodeKinds: new Map([[builtKind.name, builtKind]]),
    deployers: new Map([[deployer.name, deployer]]),
    workloads: BUILT_IN_WORKLOADS,
    expectations: BUILT_IN_EXPECTATIONS,
    tasks: () => new Map(),
  };
  const { plan } = resolve(written.build(), { drawnSeed: "faults", profile: "fast" }, registry);
  const genesis = genesisOf(builtKind, plan);
  const { signal } = new AbortController();
  const deployment = deployer.open({
    runId,
    plan,
    nodeKind: builtKind,
    genesis,
    folder,
    clock: systemClock,
    spawner: guardian,
    needs: [],
    inventory: { add: () => undefined, removedByOthers: () => undefined },
    events: { emit: () => undefined },
  });
  const remove = async () => {
    await deployment.sweep(signal);
    await guardian.stop();
    await rm(folder, { recursive: true, force: true });
  };
  try {
    const prepared = await builtKind.program.prepare({ plan, runId });
    const nodes = await bindAlone(prepared, await deployment.reserve(prepared, signal), genesis);
    const cluster = await deployment.deploy(nodes, signal);
    const there = plan.topology.nodes.filter(({ joinsLate }) => !joinsLate);
    await Promise.all(there.map(({ name }) => hasPeers(cluster, name, there.length - 1)));
    return { cluster, plan, genesis, folder, [Symbol.asyncDispose]: remove };
  } catch (thrown) {
    // A half-started network would keep the test's process alive.
    await remove();
    throw thrown;
  }
}

export function running(cluster: Cluster, name: string): RunningNode {
  const node = cluster.node(name);
  if (node.state === "stopped") throw new Error(`${name} is stopped: ${node.why}`);
  return node;
}

/** Returns the process id of a node. */
export function pidOf(cluster: Cluster, name: string): number {
  return Number(running(cluster, name).handle.replace("pid ", ""));
}

/** Asks the kernel whether a process listens on a node's peer port. */
export async function listens(cluster: Cluster, name: string): Promise<boolean> {
  const { host, peerPort } = cluster.node(name).bound;
  const rows = (await readFile("/proc/net/tcp", "utf8")).split("\n").map((row) => row.trim().split(/\s+/));
  return rows.some(([, local, , state]) => local === `${hex(host)}:${port(peerPort)}` && state === "0A");
}

/** Polls for up to 30 s until `look` returns true. Until then, `look` may return a description of the current state. */
export async function until(what: string, look: () => Promise<boolean | string> | boolean | string): Promise<void> {
  await waitFor({
    clock: systemClock,
    what,
    timeoutMs: 30_000,
    intervalMs: 20,
    look: async () => {
      try {
        const seen = await look();
        return seen === true ? { done: true, value: undefined } : { done: false, seen: seen || "not yet" };
      } catch (error) {
        return { done: false, seen: String(error) };
      }
    },
  });
}

export function hasPeers(cluster: Cluster, name: string, peers: number): Promise<void> {
  return until(`${peers} peers of ${name}`, async () => {
    const seen = (await running(cluster, name).client.networkInfo()).peers;
    return seen === peers || `${seen} peers`;
  });
}

/** Measures how long a transfer takes from one node to another, in ms; null if it doesn't arrive in time. */
export async function travelMs(
  { cluster, plan, genesis }: FaultNetwork,
  wallet: number,
  from: string,
  to: string,
  timeoutMs = 20_000,
): Promise<number | null> {
  const { pk, signer } = walletOf(walletSecret(plan.seed, wallet));
  const { id, note } = must(genesisNoteOf(genesis, pk), "a genesis note");
  const transfer = signSelfTransfer({ pk, signer }, id, note.value);
  const began = systemClock.now();
  await running(cluster, from).client.submit(transfer);
  while (systemClock.now() - began < timeoutMs) {
    const [status] = await running(cluster, to).client.txStatus([txHash(transfer.tx)]);
    if (status && status.type !== "unknown") return systemClock.now() - began;
    await systemClock.sleep(5);
  }
  return null;
}

/**
 * Returns the kernel's connections between nodes as `dialler>listener`. Leaves out sockets that can't send any more
 * (TIME_WAIT, CLOSE).
 */
export async function peerConnections(cluster: Cluster): Promise<ReadonlySet<string>> {
  const places = new Map(
    cluster.nodes().map(({ planned, bound }) => [`${hex(bound.host)}:${port(bound.peerPort)}`, planned.name]),
  );
  const rows = (await readFile("/proc/net/tcp", "utf8"))
    .split("\n")
    .slice(1, -1)
    .map((row) => row.trim().split(/\s+/));
  const dialled = new Map(
    rows.flatMap(([, , remote, state, , , , , , inode]) => {
      const listener = places.get(remote ?? "");
      return listener && state !== "06" && state !== "07" ? [[inode ?? "", listener] as const] : [];
    }),
  );
  const found = await Promise.all(
    cluster.running().map(async ({ planned, handle }) => {
      const inodes = await socketsOf(Number(handle.replace("pid ", "")));
      return inodes.flatMap((inode) => (dialled.has(inode) ? [`${planned.name}>${dialled.get(inode)}`] : []));
    }),
  );
  return new Set(found.flat());
}

async function socketsOf(pid: number): Promise<string[]> {
  const folder = `/proc/${pid}/fd`;
  const links = await Promise.all(
    (await readdir(folder)).map((fd) => readlink(join(folder, fd)).catch(() => "")), // The descriptor may have been closed.
  );
  return links.flatMap((link) => /^socket:\[(\d+)\]$/.exec(link)?.[1] ?? []);
}

/** Formats an address as in /proc/net/tcp, with little-endian bytes. */
function hex(host: string): string {
  return host
    .split(".")
    .reverse()
    .map((part) => Number(part).toString(16).padStart(2, "0"))
    .join("")
    .toUpperCase();
}

function port(number: number): string {
  return number.toString(16).toUpperCase().padStart(4, "0");
}

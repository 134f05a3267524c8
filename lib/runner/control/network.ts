/** Prepares a network for the control API, and keeps a network up when there is no command to run. */

import { getHeapStatistics } from "node:v8";
import { digestOf } from "../../core/canonical-json.ts";
import { pause } from "../../core/wait.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import type { Node } from "../../model/backend/cluster.ts";
import type { Deployer } from "../../model/backend/deployer.ts";
import type { NodeKind } from "../../model/node/node-kind.ts";
import { serviceNames } from "../../model/service.ts";
import { runsIn } from "../../model/traits.ts";
import { needsPreparing, supportOf } from "../../plan/checks/capabilities.ts";
import type { ResolvedPlan } from "../../plan/resolve.ts";
import { boot } from "../conduct.ts";
import type { Conducted } from "../record/judged.ts";
import type { Run } from "../run.ts";
import { stepRunner } from "../steps.ts";
import { serveControl } from "./server.ts";

/** Adds the proxies that the `partition` and `delay` commands need, so that a scenario doesn't have to enable them. */
export function withControl(resolved: ResolvedPlan, deployer: Deployer, kind: NodeKind): ResolvedPlan {
  const { allowed = [], chain, services } = resolved.plan;
  // Add the proxies only where they can't break the deployment. With containers, proxies need a Docker Engine on this
  // machine. On Kubernetes, nodes that can't use proxies need enforced NetworkPolicies instead.
  const isHarmless =
    runsIn(deployer.name, "processes") || (runsIn(deployer.name, "pods") && kind.program.worksWithRelays);
  // Leave the proxies out if nodes must discover peers, which they can't behind proxies, or if Blend traffic would
  // bypass the proxies and leak through a partition.
  const searchesPeers = chain?.settings?.peerSearchMs !== undefined && !chain.publicNetwork;
  const leaksBlend = chain?.blend !== undefined && (deployer.lacksProc || runsIn(deployer.name, "pods"));
  if (!isHarmless || searchesPeers || leaksBlend) return resolved;
  const more = (["link.partition", "link.delay"] as const).filter((capability) => {
    const { backend, nodeKind } = supportOf(capability, deployer, kind);
    const hasGates = services !== undefined && deployer.hasGates;
    return backend && nodeKind && (hasGates || needsPreparing(capability, deployer, kind));
  });
  if (more.length === 0) return resolved;
  const plan = { ...resolved.plan, allowed: [...new Set([...allowed, ...more])] };
  return { ...resolved, plan, digest: digestOf(plan) };
}

/**
 * The runner keeps every event in memory. Once this share of its heap is used, it exits and leaves the network to the
 * guardian process.
 */
const FULL_HEAP = 0.7;
const HEAP_LOOK_MS = 10_000;
/** The event types of faults that stay active until another control call ends them. */
const LASTING_FAULTS: readonly string[] = ["node.paused", "node.clock", "links.set"];
const RELEASE_MS = 10_000;

export interface Holding {
  /** Called once the nodes share a first block and the control API answers. */
  onUp(nodes: readonly Node[]): void;
  /** Aborts when the runner is to end. */
  readonly letGo: AbortSignal;
  readonly maySplit: boolean;
}

/** Boots a network, and serves control calls until `letGo` aborts. */
export async function hold(run: Run, { onUp, letGo, maySplit }: Holding): Promise<Conducted> {
  const network = await boot(run);
  const { cluster } = network;
  const nodes = cluster.nodes();
  const count = nodes.length === 1 ? "1 node is" : `${nodes.length} nodes are`;
  const end = { verdict: "passed", why: `${count} up; nothing was judged`, expectations: [] } as const;
  const over = new AbortController();
  const signal = AbortSignal.any([run.signal, letGo, over.signal]);
  const { realTime } = run;
  using _pace = await realTime?.fastTime.holdRealPace();
  const server = await stepRunner(
    run,
    network,
    Number.POSITIVE_INFINITY,
    signal,
  )((steps) => serveControl(steps, run.folder.path, { runId: run.runId, maySplit }));
  try {
    await run.reportSoFar(end);
    onUp([...nodes, ...serviceNames(run.plan).map((name) => cluster.node(name))]);
    await (realTime ? realTime.fastTime.apart(() => whileMemoryLasts(signal)) : whileMemoryLasts(signal));
  } finally {
    over.abort();
    await server.close(false);
  }
  // End all faults now, because the nodes keep running after the control API has gone. On a fast clock, the nodes end
  // with the runner instead.
  if (!realTime && run.recorder.events.some(({ type }) => LASTING_FAULTS.includes(type))) {
    // Use a timeout, so that an unresponsive backend can't keep `down` from removing the network.
    await Promise.allSettled([cluster.control.release(AbortSignal.any([run.signal, AbortSignal.timeout(RELEASE_MS)]))]);
  }
  run.signal.throwIfAborted();
  if (!letGo.aborted)
    run.recorder.emit("warning", { text: "the control API ended, because the runner's memory is full" });
  return end;
}

async function whileMemoryLasts(signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    await pause(systemClock, HEAP_LOOK_MS, signal);
    const { used_heap_size: used, heap_size_limit: limit } = getHeapStatistics();
    if (used > FULL_HEAP * limit) return;
  }
}

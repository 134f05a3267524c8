/** The addresses and wallets of a network, which `up` offers to other programs. */

import { digestOf } from "../../core/canonical-json.ts";
import type { Node } from "../../model/backend/cluster.ts";
import { derivedWallets } from "../../model/chain/derived-wallets.ts";
import type { NodeKind } from "../../model/node/node-kind.ts";
import type { Plan } from "../../model/plan.ts";
import { isService } from "../../model/service.ts";
import { merge } from "../../nodes/merge.ts";
import type { ResolvedPlan } from "../../plan/resolve.ts";
import type { RunPlace } from "../../runner/start.ts";

/** A scenario for load can have 100,000 numbered wallets, and each embedded node derives the keys of those offered. */
const MOST_NUMBERED = 100;

/** Lets the nodes pay from the wallets that {@link describeNetwork} lists. */
export function withNodeWallets(resolved: ResolvedPlan, { chain }: NodeKind): ResolvedPlan {
  const { topology, wallets } = resolved.plan;
  const patch = chain?.walletPatch?.(resolved.plan, Math.min(wallets.count, MOST_NUMBERED));
  if (patch === undefined) return resolved;
  const nodes = topology.nodes.map((node) => ({ ...node, configPatch: merge(patch, node.configPatch) }));
  const plan = { ...resolved.plan, topology: { ...topology, nodes } };
  return { ...resolved, plan, digest: digestOf(plan) };
}

export type NetworkDocument = ReturnType<typeof describeNetwork>;

export function describeNetwork(plan: Plan, kind: NodeKind, { runId, folder }: RunPlace, nodes: readonly Node[]) {
  return {
    run: runId,
    name: plan.name,
    seed: plan.seed,
    folder,
    slotMs: plan.consensus.slotMs,
    nodes: nodes.map((node) => addresses(node, kind.program.hasTestingApi)),
    wallets: walletsOf(plan, kind),
  };
}

function addresses(node: Node, hasTestingApi = true) {
  const { planned, bound } = node;
  const place = bound.reach ?? bound;
  const host = place.host.includes(":") ? `[${place.host}]` : place.host;
  return {
    name: planned.name,
    role: isService(planned) ? "service" : planned.role,
    api: `http://${host}:${place.apiPort}`,
    /** Null if the node kind has no testing API. */
    testing: hasTestingApi && !isService(planned) ? `http://${host}:${place.testingPort}` : null,
    /** The backend's handle, such as `pid 4711` or `container 3f2a9c...`; null if the node isn't running. */
    handle: node.state === "running" ? node.handle : null,
    pid: node.state === "running" && node.process?.kind === "pid" ? Number(node.process.id) : null,
  };
}

function walletsOf(plan: Plan, { chain }: NodeKind) {
  const keys = chain?.namedWallets?.(plan);
  if (!chain || !keys) return [];
  const named = (plan.wallets.named ?? []).map(({ name, notes }) => ({
    name,
    publicKey: keys.keyOf(name),
    secretKey: keys.secretOf?.(name) ?? null,
    funds: notes.reduce((sum, value) => sum + value, 0),
  }));
  const count = Math.min(plan.wallets.count, MOST_NUMBERED);
  const numbered =
    chain.keptWallets?.(plan).keys.slice(0, count) ??
    derivedWallets(plan)
      .first(count)
      .map(({ pk }) => pk);
  return [...named, ...numbered.map((publicKey, index) => ({ name: String(index), publicKey }))];
}

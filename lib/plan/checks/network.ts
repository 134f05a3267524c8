import type { Plan } from "../../model/plan.ts";
import { TWIN } from "../../model/twins.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import { MAX_LINKS, MAX_NODES, MAX_WALLETS } from "../bounds.ts";
import { linkCount } from "../topology/topology.ts";
import type { WrittenDocument } from "../written.ts";
import type { CheckContext } from "./context.ts";

type Topology = WrittenDocument["topology"];

/** Checks that there are nodes, and not more than any backend supports. */
export function checkNodeCount(topology: Pick<Topology, "layout" | "validators" | "executors">): ValidationError[] {
  const { layout, validators, executors } = topology;
  const count = validators + executors;
  if (count === 0) {
    const message = "the network has no nodes";
    const hint = "Call validators(n) or executors(n) in topologyWith.";
    return [{ code: "NR-PLAN-NO-NODES", path: "topology.validators", message, hint }];
  }
  if (count > MAX_NODES) {
    const message = `${validators} validators and ${executors} executors make ${count} nodes, but at most ${MAX_NODES} are allowed`;
    const hint = `Remove ${count - MAX_NODES} of them.`;
    return [{ code: "NR-PLAN-TOO-MANY-NODES", path: "topology.executors", message, hint }];
  }
  const links = linkCount(layout, count);
  if (links <= MAX_LINKS) return [];
  const message = `a full mesh of ${count} nodes has ${links} links, but at most ${MAX_LINKS} are allowed`;
  const hint = "Use networkStar() or networkChain(), or at most 1000 nodes.";
  return [{ code: "NR-PLAN-TOO-MANY-NODES", path: "topology.layout", message, hint }];
}

/** Checks that the backend has addresses for all nodes. */
export function checkBackendSize({ plan, deployer: { name, mostNodes } }: CheckContext): ValidationError[] {
  const count = plan.topology.nodes.length + (plan.services?.length ?? 0);
  if (mostNodes === undefined || count <= mostNodes) return [];
  const message = `the network has ${count} nodes${plan.services ? " and services" : ""}, but the backend ${name} has only ${mostNodes} addresses on this machine`;
  const hint = `Remove ${count - mostNodes} of them, or use --backend sim.`;
  return [{ code: "NR-PLAN-TOO-MANY-NODES", path: "topology.validators", message, hint }];
}

/** Checks that patches and stakes refer to existing nodes. */
export function checkNodeIndices(topology: Topology): ValidationError[] {
  const count = topology.validators + topology.executors;
  const range = count === 1 ? "only node 0" : `nodes 0 to ${count - 1}`;
  const hint = countingHint(topology);
  const outOfRange = (field: string, call: string, byIndex: object) =>
    Object.keys(byIndex)
      .filter((index) => Number(index) >= count)
      .map((index): ValidationError => {
        const message = `${call}(${index}, ...): there is no node ${index}; the network has ${range}`;
        return { code: "NR-PLAN-NODE-INDEX", path: `topology.${field}.${index}`, message, hint };
      });
  return [
    ...outOfRange("configPatch", "nodeConfigPatch", topology.configPatches),
    ...outOfRange("stake", "stake", topology.stakes),
    ...checkTwin(topology),
  ];
}

function checkTwin({ sharedStake, stakes, validators, executors }: Topology): ValidationError[] {
  if (!sharedStake) return [];
  const path = "topology.sharedStake";
  if (validators + executors <= TWIN.index) {
    const message = "sharedStake() needs two nodes, but the network has only one";
    return [{ code: "NR-PLAN-NODE-INDEX", path, message, hint: "Add a validator." }];
  }
  if ((stakes[TWIN.index] ?? TWIN.stake) === TWIN.stake) return [];
  const message = "with sharedStake(), node 1 leads with the stake of node 0, so it can't have one of its own";
  return [{ code: "NR-PLAN-IMPOSSIBLE", path, message, hint: "Remove stake(1, ...)." }];
}

function countingHint({ validators }: Topology): string {
  if (validators === 0) return "The network has only executors: count them from 0.";
  const range = validators === 1 ? "0" : `0 to ${validators - 1}`;
  return `Count validators first (${range}), then executors.`;
}

/** Finds configuration patches that the node kind refuses, except for errors that depend on node addresses. */
export function checkPatches({ plan, nodeKind }: CheckContext): ValidationError[] {
  const { checkPatch } = nodeKind.program;
  return plan.topology.nodes.flatMap(({ name, index, configPatch }) => {
    const defect = configPatch === undefined ? null : (checkPatch?.(configPatch) ?? null);
    if (!defect) return [];
    const message = `nodeConfigPatch(${index}, ...) for ${name}: ${defect.field}: ${defect.message}`;
    return [{ code: "NR-PLAN-VALUE", path: `topology.configPatch.${index}`, message, hint: defect.hint }];
  });
}

/** Checks that each wallet gets at least one token. */
export function checkFunds(wallets: Plan["wallets"]): ValidationError[] {
  const { count, totalFunds } = wallets;
  if (count > MAX_WALLETS) {
    const message = `the plan has ${count} wallets, but at most ${MAX_WALLETS} are allowed`;
    return [{ code: "NR-PLAN-COUNT", path: "wallets.count", message, hint: "Use fewer wallets." }];
  }
  if (totalFunds >= count) return [];
  const message = `${totalFunds} tokens are too few for ${count} wallets: each needs at least 1`;
  const hint = `Use at least ${count} tokens, or at most ${totalFunds} wallets.`;
  return [{ code: "NR-PLAN-FUNDS", path: "wallets.totalFunds", message, hint }];
}

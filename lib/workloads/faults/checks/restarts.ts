import { formatDuration } from "../../../core/duration.ts";
import type { Plan } from "../../../model/plan.ts";
import { stakeOf } from "../../../model/stake.ts";
import type { ValidationError } from "../../../model/validation-error.ts";
import type { RosterEntry } from "../../../model/workload.ts";
import { within } from "../../../plan/problem.ts";
import { metric } from "../../../plan/shown.ts";
import type { ChaosOptions, RandomRestarts } from "../options.ts";
import { keepsQuorum } from "../targets.ts";
import { checkDelayOrder, checkFault } from "./faults.ts";

/**
 * Returns the nodes that random restarts may target. A node qualifies if its role is included and more than half of the
 * stake stays up without it. The network's only validator never qualifies.
 */
export function chaosTargets(restart: RandomRestarts, nodes: readonly RosterEntry[]): RosterEntry[] {
  const total = stakeOf(nodes);
  const validators = nodes.filter((node) => node.role === "validator").length;
  return nodes.filter((node) => {
    const included =
      (node.writtenRole ?? node.role) === "validator"
        ? restart.includeValidators && validators > 1
        : restart.includeExecutors;
    return included && keepsQuorum(total - node.stake, total);
  });
}

/** Checks the targets and times of faults. */
export function checkChaos(
  options: ChaosOptions,
  nodes: readonly RosterEntry[],
  services?: Plan["services"],
): ValidationError[] {
  const { restart, faults } = options;
  if (!restart && faults.length === 0) {
    const hint = "Call restart(), partition() or another fault in chaosWith.";
    return [{ code: "NR-PLAN-NO-FAULT", path: "", message: "chaos has no faults", hint }];
  }
  return [
    ...(restart ? within("options.restart", [...checkDelays(restart), ...checkTargets(restart, nodes)]) : []),
    ...faults.flatMap((fault, i) => within(`options.faults.${i}`, checkFault(fault, nodes, options, services))),
  ];
}

function checkDelays({ minDelayMs, maxDelayMs, targetCooldownMs }: RandomRestarts): ValidationError[] {
  const order = checkDelayOrder(minDelayMs, maxDelayMs);
  if (targetCooldownMs >= minDelayMs) return order;
  const min = formatDuration(minDelayMs);
  const message = `targetCooldown ${formatDuration(targetCooldownMs)} is shorter than minDelay ${min}, so it would have no effect`;
  const hint = `Use a targetCooldown of at least ${min}.`;
  return [...order, { code: "NR-PLAN-DELAYS", path: "targetCooldownMs", message, hint }];
}

function checkTargets(restart: RandomRestarts, nodes: readonly RosterEntry[]): ValidationError[] {
  if (nodes.length === 0 || chaosTargets(restart, nodes).length > 0) return [];
  const { includeValidators, includeExecutors } = restart;
  const refuse = (message: string, hint: string): ValidationError[] => [
    { code: "NR-PLAN-NO-TARGET", path: "", message, hint },
  ];
  if (!includeValidators && !includeExecutors) {
    const hint = "Remove includeValidators(false) or includeExecutors(false).";
    return refuse("restarts include neither validators nor executors", hint);
  }
  const included = nodes.filter(({ role, writtenRole = role }) =>
    writtenRole === "validator" ? includeValidators : includeExecutors,
  );
  if (included.length === 0) {
    const [role, other] = includeExecutors ? ["executors", "validators"] : ["validators", "executors"];
    return refuse(`only ${role} may be restarted, but the network has none`, `Include ${other}, or add ${role}.`);
  }
  if (included.length === 1 && included[0]?.role === "validator") {
    const message = "the only target is the single validator, but the chain stops without it";
    return refuse(message, "Call validators(3), or include executors.");
  }
  const total = stakeOf(nodes);
  const best = total - included.reduce((least, node) => Math.min(least, node.stake), total);
  return refuse(
    `no node can be restarted: at most ${metric((100 * best) / total)} % of the stake would stay up, but more than half must`,
    nodes.length < 3 ? "Use at least 3 nodes." : "Spread the stake over more nodes.",
  );
}

import type { RunningNode } from "../backend/cluster.ts";
import { NO_GENESIS } from "../chain/genesis.ts";
import type { Genesis } from "../chain/types.ts";
import type { Plan } from "../plan.ts";
import type { ValidationError } from "../validation-error.ts";
import { blendDelaySlots } from "./chain-definition.ts";
import type { BuildFault } from "./known-fault.ts";
import type { NodeChain } from "./node-chain.ts";
import type { NodeProgram } from "./node-program.ts";
import type { SafeRange, VariedSettings } from "./node-settings.ts";

/** The health check of services, and of nodes without a blockchain. */
export interface ServiceCheck {
  /** Returns why a node isn't ready yet, or null if it is. Rejects if the node doesn't respond. */
  lacks(node: RunningNode, signal: AbortSignal): Promise<string | null>;
}

interface NamedProgram {
  readonly name: string;
  readonly program: NodeProgram;
  /** The faults that builds of these nodes are known to have. */
  readonly knownFaults?: readonly BuildFault[];
  /** Finds settings that nodes of this kind don't support. Paths start at the plan's root. */
  validationErrors?(plan: Plan): readonly ValidationError[];
  /**
   * Finds settings that are valid but unsuitable for these nodes. The planner corrects each one if it is allowed to,
   * and otherwise leaves it as it is.
   */
  suggestions?(plan: Plan): readonly ValidationError[];
  /**
   * Returns the secrets in the files that the user gives the nodes, by name. The run hides them as it would hide
   * environment variables with the same names.
   */
  secretsOf?(plan: Plan): Promise<Readonly<Record<string, string>>>;
}

/** A kind of node that makes a blockchain. */
export interface ChainKind extends NamedProgram {
  readonly chain: NodeChain;
  /**
   * The settings of `chainWith` that these nodes support. A delayed genesis isn't listed, because every chain supports
   * it.
   */
  readonly chainSettings?: readonly ("publicNetwork" | "blend" | "epoch" | "mining" | "eras" | "deploymentPatch")[];
  /**
   * The node settings that a scenario can pass to `chainWith({ settings })` for this kind, each with the values that a
   * search tries.
   */
  readonly variedSettings?: VariedSettings;
  /** Returns the limits within which healthy nodes pass. `plan` warns outside them. */
  safeRanges?(plan: Plan): readonly SafeRange[];
  readonly service?: undefined;
}

/** A kind of node without a blockchain. Its health checks replace following the chain. */
export interface ServiceKind extends NamedProgram {
  readonly chain?: undefined;
  readonly service: ServiceCheck;
}

/** A kind of node: a program, and either the chain that it makes or its health checks. */
export type NodeKind = ChainKind | ServiceKind;

/**
 * Returns true if a node kind has other default consensus parameters than the embedded node. A scenario's durations
 * were probably not chosen for such a chain, so the planner adjusts them.
 */
export function hasOwnPace({ chain }: NodeKind): boolean {
  return chain?.consensus !== undefined;
}

/** Returns the initial state of a plan's chain, which is empty for nodes without one. */
export function genesisOf({ chain }: NodeKind, plan: Plan): Genesis {
  return chain?.genesis(plan) ?? NO_GENESIS;
}

/** Returns the chance that a slot extends the chain, as a function of the stakes that are alive and the total stake. */
export function lotteryOf({ chain }: NodeKind, plan: Plan): (alive: readonly number[], total: number) => number {
  const delay = blendDelaySlots(plan);
  return (alive, total) => {
    const won = chain?.occupancy(plan.consensus, alive, total) ?? 0;
    // While Blend delays a block, other leaders can only make competing blocks, which don't extend the chain further.
    return won / (1 + won * delay);
  };
}

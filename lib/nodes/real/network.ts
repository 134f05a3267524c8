import { must } from "../../core/errors.ts";
import type { Binding } from "../../model/backend/binding.ts";
import { DEFAULT_EPOCH, type EpochPhases } from "../../model/node/chain-definition.ts";
import type { Plan, Role } from "../../model/plan.ts";
import { walletTokens } from "../wallet-tokens.ts";
import type { KeyPair } from "./keys.ts";
import { UNITS_PER_TOKEN } from "./restrictions.ts";
import type { JsonNote } from "./transaction.ts";

/** The parts of a plan that the configuration files of real nodes depend on. */
export type NetworkPlan = Pick<Plan, "seed" | "consensus" | "chain" | "topology" | "wallets"> &
  Partial<Pick<Plan, "workloads">>;

/** Returns the phases of an epoch as the nodes' files name them. */
export function epochConfig(phases: EpochPhases = DEFAULT_EPOCH): Record<string, number> {
  return {
    epoch_stake_distribution_stabilization: phases.stakeStabilization,
    epoch_period_nonce_buffer: phases.nonceBuffer,
    epoch_period_nonce_stabilization: phases.nonceStabilization,
  };
}

/** Returns the libp2p address of a UDP port. */
export function quic(host: string, port: number): string {
  return `/ip4/${host}/udp/${port}/quic-v1`;
}

/** Returns the wallets' notes in the genesis. @param keys those of the unnamed wallets, then those of the named ones */
export function walletNotes(wallets: Plan["wallets"], keys: readonly KeyPair[]): JsonNote[] {
  const unnamed = walletTokens(wallets).map((tokens) => [tokens * UNITS_PER_TOKEN]);
  return [...unnamed, ...(wallets.named ?? []).map(({ notes }) => notes)].flatMap((values, index) =>
    values.map((value) => ({ value, pk: must(keys[index], `wallet ${index}`).public })),
  );
}

/**
 * Describes a network that is never started. It provides sample files for a program's `--check-config`.
 * @param roles the role of each node, by name
 */
export function sampleNetwork(
  roles: Readonly<Record<string, Role>>,
  { slotMs, f, chainStartMs }: { readonly slotMs: number; readonly f: number; readonly chainStartMs: number },
): { readonly plan: NetworkPlan; readonly binding: Binding } {
  const nodes = Object.entries(roles).map(([name, role], index) => ({
    name,
    role,
    index,
    stake: 1_000,
    neighbours: [],
  }));
  const ports = { apiPort: 18_080, testingPort: 18_081, peerPort: 18_082 };
  const bound = nodes.map(({ name, index }) => ({ name, host: `127.0.0.${index + 1}`, ...ports }));
  return {
    plan: {
      seed: "sample",
      consensus: { slotMs, k: 10, f, tieBreak: "first-seen" },
      topology: { layout: "full", nodes },
      wallets: { count: 1, totalFunds: 100 },
    },
    binding: { runId: "sample", chainStartMs, nodes: bound },
  };
}

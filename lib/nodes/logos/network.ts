import { must } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import { type Binding, boundNode } from "../../model/backend/binding.ts";
import { providersOf } from "../../model/node/chain-definition.ts";
import { type NetworkPlan, walletNotes } from "../real/network.ts";
import { UNITS_PER_STAKE } from "../real/restrictions.ts";
import type { JsonNote } from "../real/transaction.ts";
import { toYaml } from "../real/yaml.ts";
import type { Dialect } from "./dialect.ts";
import { deploymentFile, minStakeOf } from "./files/deployment.ts";
import type { GenesisBlock } from "./files/genesis.ts";
import type { KeyedNode } from "./keys.ts";
import { type KeyRule, nodeKeys, underRule } from "./keys.ts";
import { poolOf } from "./mining.ts";
import { feeNoteValues, walletKeys } from "./transactions/wallets.ts";

/** The parts that all nodes of a network have in common. */
export interface LogosNetwork {
  readonly nodes: readonly KeyedNode[];
  readonly genesis: GenesisBlock;
  /** The content of the deployment file. */
  readonly deployment: string;
}

const cache = new WeakMap<Dialect, WeakMap<Binding, LogosNetwork>>();

/**
 * Creates the keys, the genesis block and the deployment file. The result is cached for each configuration format and
 * set of addresses.
 */
export function networkOf(plan: NetworkPlan, binding: Binding, dialect: Dialect): LogosNetwork {
  const inDialect = getOrMake(cache, dialect, () => new WeakMap<Binding, LogosNetwork>());
  return getOrMake(inDialect, binding, () => {
    const { keyRule } = dialect.notes;
    const nodes = keyedNodes(plan, binding, keyRule);
    const providers = nodes.slice(0, providersOf(plan).length);
    const { chainId = binding.runId } = binding;
    const startS = binding.chainStartMs / 1_000;
    const pool = poolOf(plan.chain?.mining);
    const genesis = dialect.genesis({
      chain: chainId,
      startS,
      notes: notesOf(plan, nodes, keyRule),
      providers,
      minStake: minStakeOf(plan),
      pool,
    });
    return { nodes, genesis, deployment: toYaml(deploymentFile(dialect, plan, chainId, genesis)) };
  });
}

export function keyedNodes({ seed, topology }: NetworkPlan, binding: Binding, rule?: KeyRule): KeyedNode[] {
  return topology.nodes.map(({ name }) => ({ bound: boundNode(binding, name), keys: nodeKeys(seed, name, rule) }));
}

/** Returns the notes of the genesis: the nodes' stakes, the notes that pay for inscriptions, and the wallets' notes. */
export function notesOf(plan: NetworkPlan, nodes: readonly KeyedNode[], rule: KeyRule = "direct"): JsonNote[] {
  const stakes = plan.topology.nodes.map(({ stake }, index) => ({
    value: stake * UNITS_PER_STAKE,
    pk: must(nodes[index], `node ${index}`).keys.stake.public,
  }));
  const each = feeNoteValues(plan);
  const fees = nodes.flatMap(({ keys }) => each.map((value) => ({ value, pk: keys.fees.public })));
  return [...stakes, ...fees, ...walletNotes(plan.wallets, underRule(walletKeys(plan), rule))];
}

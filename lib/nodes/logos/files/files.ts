import { must } from "../../../core/errors.ts";
import { getOrMake } from "../../../core/get-or-make.ts";
import { type Binding, boundNode } from "../../../model/backend/binding.ts";
import { providersOf } from "../../../model/node/chain-definition.ts";
import type { RenderedFile } from "../../../model/node/node-program.ts";
import type { Json } from "../../../model/plan.ts";
import { isWorkloadThat } from "../../../model/traits.ts";
import { stakeOwnerOf } from "../../../model/twins.ts";
import { merge } from "../../merge.ts";
import { type NetworkPlan, walletNotes } from "../../real/network.ts";
import { UNITS_PER_STAKE } from "../../real/restrictions.ts";
import type { JsonNote } from "../../real/transaction.ts";
import { toYaml } from "../../real/yaml.ts";
import { type Dialect, type NodeDialect, respellDurations } from "../dialect.ts";
import { type KeyedNode, type KeyRule, nodeKeys, PADDING_KEY, underRule } from "../keys.ts";
import { feeNoteValues, walletKeys } from "../transactions/wallets.ts";
import { placeConfig } from "./config.ts";
import type { Definition } from "./definition.ts";
import { deploymentFile, minStakeOf, poolOf } from "./deployment.ts";
import type { GenesisBlock } from "./genesis.ts";

export const USER_FILE = "user.yaml";
export const DEPLOYMENT_FILE = "deployment.yaml";
/** The arguments that start a node in its folder. */
export const START = [USER_FILE, "--deployment", DEPLOYMENT_FILE];

/** Returns the definition with which nomos-run writes all files itself. */
export function ownDefinition(dialect: Dialect): Definition {
  return {
    dialect,
    define: async (plan, binding) => ({
      genesisId: networkOf(plan, asAtGenesis(binding), dialect).genesis.id,
      deployment: networkOf(plan, binding, dialect).deployment,
      filesOf: (name, patch) => filesOf(plan, binding, dialect, name, patch),
    }),
  };
}

/**
 * Returns the addresses and start time with the original time of slot 0, for building the genesis of a run from a
 * snapshot. A node whose stored state already has a genesis takes only the new time of slot 0 from its deployment file.
 */
function asAtGenesis(binding: Binding): Binding {
  return binding.firstStartMs === undefined ? binding : { ...binding, chainStartMs: binding.firstStartMs };
}

/** Renders the files of one node. `patch` is merged into its user configuration. */
export function filesOf(
  plan: NetworkPlan,
  binding: Binding,
  dialect: Dialect,
  name: string,
  patch?: Json,
): readonly RenderedFile[] {
  return nodeFiles(plan, networkOf(plan, binding, dialect), dialect, name, patch);
}

/** Renders the files of one node for a deployment file that is already made. */
export function nodeFiles(
  plan: NetworkPlan,
  { nodes, deployment }: Omit<LogosNetwork, "genesis">,
  dialect: NodeDialect,
  name: string,
  patch?: Json,
): readonly RenderedFile[] {
  const own = must(
    nodes.find(({ bound }) => bound.name === name),
    `the keys of ${name}`,
  );
  const others = nodes.filter((node) => node !== own);
  const sendsOperations = plan.workloads?.some(isWorkloadThat("sendsOperations")) ?? false;
  // If this node shares another node's stake, add that node's stake key to its wallet. A node takes part in the lottery
  // with every note whose key its wallet knows.
  const shared = others.filter(({ bound }) => bound.name === stakeOwnerOf(plan, name)).map((owner) => owner.keys.stake);
  // Every node gets the keys of all wallets, so that it can pay from any of them.
  const wallets = [...underRule(walletKeys(plan), dialect.notes.keyRule), ...shared];
  const padding = { ...own.keys.fees, public: PADDING_KEY, secret: PADDING_KEY };
  const keys = dialect.keyFiles({ ...own.keys, wallets, others: sendsOperations ? [padding] : [] });
  const config = merge(
    merge(placeConfig(dialect, own, others), keys.config),
    respellDurations(patch ?? {}, dialect),
  ) as object;
  return [{ path: USER_FILE, content: toYaml(config) }, { path: DEPLOYMENT_FILE, content: deployment }, ...keys.files];
}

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

import { must } from "../../../core/errors.ts";
import type { Binding } from "../../../model/backend/binding.ts";
import type { RenderedFile } from "../../../model/node/node-program.ts";
import type { Json } from "../../../model/plan.ts";
import { isWorkloadThat } from "../../../model/traits.ts";
import { stakeOwnerOf } from "../../../model/twins.ts";
import { merge } from "../../merge.ts";
import type { NetworkPlan } from "../../real/network.ts";
import { toYaml } from "../../real/yaml.ts";
import { type Dialect, type NodeDialect, respellDurations } from "../dialect.ts";
import { PADDING_KEY, underRule } from "../keys.ts";
import { type LogosNetwork, networkOf } from "../network.ts";
import { walletKeys } from "../transactions/wallets.ts";
import { placeConfig } from "./config.ts";
import type { Definition } from "./definition.ts";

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

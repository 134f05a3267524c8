import { bytesToHex } from "../../core/bytes.ts";
import { type Binding, type BoundNode, boundNode } from "../../model/backend/binding.ts";
import { genesisToJson } from "../../model/chain/genesis-json.ts";
import type { Genesis } from "../../model/chain/types.ts";
import { leaderSecret } from "../../model/chain/wallet.ts";
import type { NodeConditions } from "../../model/conditions.ts";
import { MOST_OFFERED } from "../../model/node/offered-wallets.ts";
import type { StartSettings } from "../../model/node/start-settings.ts";
import type { Json, Plan, PlannedNode } from "../../model/plan.ts";
import { programOf } from "../../model/programs.ts";
import { stakeOwnerOf } from "../../model/twins.ts";
import { nearestOrAll } from "../../plan/nearest.ts";
import { isObject, merge } from "../merge.ts";
import { daLayout } from "./da-layout.ts";
import { checkConfig, type NodeConfigFile, NodeConfigSchema } from "./io/config.ts";
import { MISBEHAVIOURS, misbehaviourDefect } from "./misbehaviour/misbehaviour.ts";

/** The configuration file and the state folder are relative to the node's folder. */
export const CONFIG_FILE = "node.json";
export const STATE_FOLDER = "state";
export const STORE_FILE = `${STATE_FOLDER}/node.db`;

/** Everything that a node's configuration is rendered from. */
export interface RenderRequest {
  readonly plan: Plan;
  readonly binding: Binding;
  readonly genesis: Genesis;
  readonly node: PlannedNode;
  /** The fault conditions that apply from the node's start; none by default. */
  readonly conditions?: NodeConditions;
}

/**
 * Renders one node's configuration, applies the plan's patch, and validates the result.
 * @throws CodedError NR-NODE-CONFIG naming the field when the patch makes the configuration invalid
 */
export function renderConfig(request: RenderRequest): NodeConfigFile {
  const { binding, node } = request;
  const others = binding.nodes.filter(({ name }) => name !== node.name);
  const patched = patchedConfig(request, boundNode(binding, node.name), others);
  checkConfig(`the configuration of ${node.name}`, patched);
  return patched as unknown as NodeConfigFile;
}

/**
 * Renders the configuration without checking it.
 * @param bound the node and its addresses
 * @param others the nodes to list as peers
 */
export function patchedConfig(
  { plan, binding, genesis, node, conditions }: RenderRequest,
  bound: BoundNode,
  others: readonly BoundNode[],
): Json {
  // Traffic to a published port arrives on a different address from the one that peers use.
  const listens = bound.listen ?? (bound.reach ? "0.0.0.0" : bound.host);
  const config: NodeConfigFile = {
    version: 1,
    name: node.name,
    role: node.role,
    leaderSecret: bytesToHex(leaderSecret(plan.seed, stakeOwnerOf(plan, node.name))),
    genesis: genesisToJson(genesis),
    genesisId: genesis.id,
    consensus: plan.consensus,
    da: plan.da ?? daLayout(plan.topology.nodes.map(({ name }) => name)),
    chainStartMs: binding.chainStartMs,
    http: { host: listens, port: bound.apiPort, testingPort: bound.testingPort, ...answerLimit(plan) },
    peers: {
      host: listens,
      port: bound.peerPort,
      nodes: others.map(({ name, host, peerPort }) => ({ name, host, port: peerPort })),
      neighbours: node.neighbours,
    },
    ...(conditions ? { imposed: conditions } : {}),
    wallets: {
      seed: plan.seed,
      count: Math.min(plan.wallets.count, MOST_OFFERED),
      names: (plan.wallets.named ?? []).map(({ name }) => name),
    },
    store: STORE_FILE,
  };
  return merge(config as unknown as Json, node.configPatch);
}

/**
 * Applies the settings of a start, without checking the result: the node itself refuses a wrong patch. `downloadFrom`
 * changes nothing, because the node always gets its peers' chain before it goes online.
 */
export function withSettings(config: Json, { plan, node }: RenderRequest, settings: StartSettings): Json {
  const { peers, patch } = settings;
  const ofProgram = merge(config, programOf(plan, node, settings)?.configPatch);
  return merge(merge(ofProgram, peers && { peers: { neighbours: peers } }), patch);
}

const FIELDS = Object.keys(NodeConfigSchema.entries);

/**
 * Returns the first problem in a patch that can be detected before addresses are assigned: an unknown field, or an
 * invalid `misbehave`. Returns null if the patch is fine.
 */
export function checkPatch(patch: Json): { field: string; message: string; hint: string } | null {
  const unknown = Object.keys(isObject(patch) ? patch : {}).find((field) => !FIELDS.includes(field));
  if (unknown !== undefined) {
    const hint = `${nearestOrAll(unknown, FIELDS)} See docs/background/embedded-node.md for all fields.`;
    return { field: unknown, message: "the embedded node has no such field", hint };
  }
  const misbehave = isObject(patch) ? patch["misbehave"] : undefined;
  const fault = misbehave === undefined ? null : misbehaviourDefect(misbehave);
  if (!fault) return null;
  const field = fault.field === "" ? "misbehave" : `misbehave.${fault.field}`;
  const hint = `The kinds are ${MISBEHAVIOURS.join(", ")}. \`nomos-run explain KIND\` shows the options of a kind.`;
  return { field, message: fault.message, hint };
}

/**
 * Returns a request timeout of 15 slots if slots are longer than the usual 2 s. The timeout must grow with the slot
 * length, because a dispersal may take ten slots.
 */
function answerLimit({ consensus: { slotMs } }: Plan): { readonly timeoutMs?: number } {
  return slotMs > 2_000 ? { timeoutMs: 15 * slotMs } : {};
}

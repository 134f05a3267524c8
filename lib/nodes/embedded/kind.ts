import { must } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import { sum } from "../../core/statistics/sum.ts";
import { VERSION } from "../../host/runtime/build-stamp.ts";
import { boundNode } from "../../model/backend/binding.ts";
import { CAPABILITIES, NODE_CONDITIONS } from "../../model/backend/capability.ts";
import { recoverBlob, verifyShare } from "../../model/chain/blob.ts";
import { derivedWallets } from "../../model/chain/derived-wallets.ts";
import { buildGenesis } from "../../model/chain/genesis.ts";
import { publicKeyOf } from "../../model/chain/keys.ts";
import { electorateOf, leaderOf, leads } from "../../model/chain/leadership.ts";
import { winProbability } from "../../model/chain/lottery.ts";
import type { Genesis, Note } from "../../model/chain/types.ts";
import { leaderSecret } from "../../model/chain/wallet.ts";
import { GRACES } from "../../model/evidence/graces.ts";
import type { NamedWallets, NodeChain } from "../../model/node/node-chain.ts";
import type { ChainKind } from "../../model/node/node-kind.ts";
import type {
  NodeAccess,
  NodeProgram,
  PreparedNodes,
  PreparedProgram,
  RenderedNode,
} from "../../model/node/node-program.ts";
import type { StartSettings } from "../../model/node/start-settings.ts";
import type { Json, Plan, PlannedNode } from "../../model/plan.ts";
import { programOf } from "../../model/programs.ts";
import { stakeOwnerOf } from "../../model/twins.ts";
import { createNodeClient } from "../client/node-client.ts";
import { walletTokens } from "../wallet-tokens.ts";
import { embeddedOperations } from "./acts.ts";
import { embeddedAccess } from "./chain-ledger.ts";
import { daLayout } from "./da-layout.ts";
import { MACHINE_METRICS } from "./machine/metrics.ts";
import { embeddedWallets, namedNotes } from "./named-wallets.ts";
import { embeddedPeer } from "./peer/rules.ts";
import { findEmbedded, programValidationErrors } from "./programs.ts";
import {
  CONFIG_FILE,
  checkPatch,
  type RenderRequest,
  renderConfig,
  STATE_FOLDER,
  STORE_FILE,
  withSettings,
} from "./render.ts";
import { EMBEDDED_SAMPLES } from "./samples.ts";

/** The names of all metrics that the embedded node serves at `/metrics`. */
export const METRIC_NAMES: readonly string[] = [
  ...MACHINE_METRICS,
  "network_connections",
  "network_connections_pending",
  "http_requests_total",
  "http_requests_failed_total",
  "http_responses_total",
];

/**
 * Fifty nodes may share a machine. A small young generation and a single helper thread cut each node's private memory
 * from 29 to 23 MiB without slowing it down. The heap limit kills a leaking node before it starves the others.
 */
const SMALL_HEAP = ["--max-semi-space-size=2", "--max-old-space-size=1024"];
const SMALL_PROCESS = {
  // Deno doesn't read NODE_OPTIONS, and has no flag for the helper threads.
  NODE_OPTIONS: [...SMALL_HEAP, "--v8-pool-size=1"].join(" "),
  DENO_V8_FLAGS: SMALL_HEAP.join(","),
};

const program: NodeProgram = {
  capabilities: CAPABILITIES,
  applies: NODE_CONDITIONS,
  metrics: METRIC_NAMES,
  // The wrapper keeps render.ts lazy: a direct reference would load it on every `plan`.
  checkPatch: (patch) => checkPatch(patch),
  attach: access,
  programSources: ["file"],
  source: ({ programs }) => ({ type: programs?.some(({ source }) => source) ? "file" : "embedded" }),
  snapshots: {
    // Imported on demand, because SQLite is slow to load.
    handOver: async (folder, node) => (await import("./io/store.ts")).handOver(`${folder}/${STORE_FILE}`, node),
  },

  prepare: async ({ plan }) => prepared(plan, plan.programs && (await Promise.all(plan.programs.map(findEmbedded)))),
};

function prepared(plan: Plan, programs: readonly PreparedProgram[] | undefined): PreparedNodes {
  const named = (node: PlannedNode, settings?: StartSettings) =>
    programs?.find(({ build }) => build.name === programOf(plan, node, settings)?.name);
  const first = programs?.[0];
  return {
    found:
      first && first.executable !== "self"
        ? { program: first.executable.path, version: first.build.version }
        : { program: "nomos-run", version: VERSION },
    ...(programs && { programs }),
    executableOf: (node) => named(node)?.executable ?? "self",
    bind: async (binding, { genesis }) => ({
      ...access(false),
      ...embeddedAccess(plan, genesis),
      binding,
      startSettings: ["peers", "downloadFrom", "patch", ...(programs ? (["program"] as const) : [])],
      identityOf(name) {
        const { host, peerPort } = boundNode(binding, name);
        const address = `/ip4/${host}/tcp/${peerPort}/p2p/${name}`;
        return { peerId: name, address, keys: { stake: leaderKey(plan.seed, name) } };
      },
      render(node, conditions, settings) {
        const rendered = renderNode({ plan, binding, genesis, node, ...(conditions && { conditions }) }, settings);
        const own = named(node, settings);
        return own ? { ...rendered, program: own.executable, build: own.build } : rendered;
      },
    }),
  };
}

/**
 * Caches the named wallets of each plan. Workloads ask for them with each request, and deriving their keys costs more
 * than the request.
 */
const walletsOf = new WeakMap<Plan, NamedWallets>();

const chain: NodeChain = {
  predictableMessageIds: true,
  sharesStake: true,
  slotStepMs: 1,
  mempool: { evictsWhenLeading: false, reportsIncluded: true, spreadMs: 3_000, reconnectMs: GRACES.embeddedGossip.ms },

  protocol: {
    storesWithinMs: 0,
    listsRanges: true,
    alteringKeys: ["consensus", "chainStartMs", "clockOffsetMs", "imposed", "genesis", "leaderSecret", "store"],
    isPlanned: () => true,
    readLine(line) {
      const height = / starts with tip 0x[0-9a-f]{64} at height (\d+)/.exec(line)?.[1];
      return height === undefined ? null : { type: "loaded", height: Number(height) };
    },
  },

  occupancy: ({ f }, alive, total) => winProbability(f, BigInt(sum(alive)), BigInt(total)),

  winners(plan) {
    const electorate = electorateOf(chain.genesis(plan));
    const leaders = plan.topology.nodes.map(({ name }) => ({
      name,
      key: leaderOf(leaderSecret(plan.seed, stakeOwnerOf(plan, name))),
    }));
    return (slot) => leaders.filter(({ key }) => leads(key, electorate, plan.consensus, slot)).map(({ name }) => name);
  },

  leaderOf: ({ seed, topology }, { header }) =>
    topology.nodes.find(({ name }) => leaderKey(seed, name) === header.leadership.leaderKey)?.name ?? null,

  da: (nodes) => daLayout(nodes.map(({ name }) => name)),

  genesis(plan: Plan): Genesis {
    const nodes = plan.topology.nodes.map(({ name, stake }) => ({
      name,
      stake: BigInt(stake),
      leaderKey: leaderKey(plan.seed, name),
    }));
    return buildGenesis({ nodes, wallets: [...walletNotes(plan), ...namedNotes(plan)] });
  },

  namedWallets: (plan) => getOrMake(walletsOf, plan, () => embeddedWallets(plan, chain.genesis(plan))),

  operations: (plan) => embeddedOperations(plan),
  peer: (plan) => embeddedPeer(plan, chain.genesis(plan)),
  routes: () => EMBEDDED_SAMPLES,

  // If two nodes share the first node's key, leave that key out, because it doesn't tell which of them made a block.
  leaders: ({ seed, topology: { nodes, sharedStake } }) =>
    new Map(nodes.slice(sharedStake ? 1 : 0).map(({ name }) => [leaderKey(seed, name), name])),
};

/** The embedded node: a nomos-run process that serves the real node's HTTP API. */
export const referenceKind: ChainKind = {
  name: "reference",
  program,
  chain,
  validationErrors: (plan) => (plan.programs ? programValidationErrors(plan) : []),
};

function access(isForeign: boolean): NodeAccess {
  return {
    connect: (node, transport) => createNodeClient(node.name, transport, isForeign),
    blobCode: { isSound: (share) => verifyShare(share).ok, recover: (shares) => recoverBlob(shares) },
  };
}

/** Renders the files and the command of one embedded node. */
export function renderNode(request: RenderRequest, settings: StartSettings = {}): RenderedNode {
  const config = withSettings(renderConfig(request) as unknown as Json, request, settings);
  return {
    files: [{ path: CONFIG_FILE, content: `${JSON.stringify(config, null, 1)}\n` }],
    program: "self",
    args: ["node", "--config", CONFIG_FILE],
    env: SMALL_PROCESS,
    state: [STATE_FOLDER],
  };
}

function leaderKey(seed: string, node: string): string {
  return publicKeyOf(leaderSecret(seed, node));
}

function walletNotes(plan: Plan): Note[] {
  const wallets = derivedWallets(plan).first(plan.wallets.count);
  return walletTokens(plan.wallets).map((tokens, index) => ({
    pk: must(wallets[index], `wallet ${index}`).pk,
    value: BigInt(tokens),
  }));
}

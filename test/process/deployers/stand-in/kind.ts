import { readFileSync } from "node:fs";
import { transformSync } from "esbuild";
import { CodedError } from "../../../../lib/core/errors.ts";
import type { Binding } from "../../../../lib/model/backend/binding.ts";
import type { ChainInfo, Genesis } from "../../../../lib/model/chain/types.ts";
import type { CallOptions, NodeClient, Transport } from "../../../../lib/model/node/node-client.ts";
import type { NodeKind } from "../../../../lib/model/node/node-kind.ts";
import type { RenderedNode } from "../../../../lib/model/node/node-program.ts";
import type { StartSettings } from "../../../../lib/model/node/start-settings.ts";
import type { Plan, PlannedNode } from "../../../../lib/model/plan.ts";

/** The node's program, delivered as a file because not every backend can read this machine's disk. */
const PROGRAM = "node.mjs";
/** The program with its types already removed, because Node would take longer to remove them than to start. */
const SOURCE = transformSync(readFileSync(new URL("node.ts", import.meta.url)), { loader: "ts" }).code;

/**
 * A node kind without a blockchain: backends must be able to run any program. Its only call is `mempool`, which returns
 * the number of the node's starts.
 */
export const standInKind: NodeKind = {
  name: "stand-in",
  chain: {
    predictableMessageIds: false,
    slotStepMs: 1,
    occupancy: () => 1,
    da: () => ({ shares: 1, needed: 1, members: [], samples: 1 }),
    genesis: () => ({}) as Genesis,
  },
  program: {
    capabilities: ["node.restart", "node.stop", "node.kill"],
    attach: () => ({ connect }),
    prepare: async () => ({
      executableOf: () => ({ path: process.execPath }),
      bind: async (binding) => ({
        binding,
        connect,
        render: (node, _conditions, settings) => render(binding, node, settings),
      }),
    }),
  },
};

function render(binding: Binding, node: PlannedNode, settings: StartSettings = {}): RenderedNode {
  const bound = binding.nodes.find(({ name }) => name === node.name);
  if (!bound) throw new CodedError("NR-CORE-INTERNAL", `${node.name} is not bound`);
  const { apiPort, testingPort, peerPort } = bound;
  const host = bound.reach ? "0.0.0.0" : bound.host;
  const patch = (node.configPatch ?? {}) as { stubborn?: boolean };
  return {
    files: [
      { path: PROGRAM, content: SOURCE },
      {
        path: "config/node.json",
        content: JSON.stringify({
          host,
          ports: [apiPort, testingPort, peerPort],
          stubborn: patch.stubborn ?? false,
          peers: settings.peers,
        }),
      },
    ],
    program: { path: process.execPath },
    args: [PROGRAM, "config/node.json", ...(settings.args ?? [])],
    env: {},
    state: ["starts"],
  };
}

function connect(_: unknown, transport: Transport): NodeClient {
  const countStarts = async ({ timeoutMs = 5_000 }: CallOptions = {}) =>
    Number((await transport.request({ server: "api", method: "GET", path: "/", timeoutMs })).text);
  return {
    info: async (options) => ({ height: await countStarts(options) }) as ChainInfo,
    mempool: async (options) => ({ pendingItems: await countStarts(options), lastItemTimestamp: 0 }),
    close: () => transport.close(),
  } as Partial<NodeClient> as NodeClient;
}

/** Returns a plan with only validators; `stubborn` names one that ignores SIGTERM. */
export function standInPlan(validators: number, stubborn?: string): Plan {
  return {
    v: 1,
    name: "conformance",
    seed: "conformance",
    profile: "fast",
    deployer: "any",
    nodeKind: "stand-in",
    durationMs: 1_000,
    timeScale: 1,
    consensus: { slotMs: 250, k: 40, f: 0.9, tieBreak: "smaller-id" },
    topology: {
      layout: "star",
      nodes: Array.from({ length: validators }, (_, index) => {
        const name = `validator-${index}`;
        const patch = name === stubborn ? { configPatch: { stubborn: true } } : {};
        return { name, role: "validator" as const, index, stake: 1, neighbours: [], ...patch };
      }),
    },
    wallets: { count: 0, totalFunds: 0 },
    da: null,
    workloads: [],
    expectations: [],
  };
}

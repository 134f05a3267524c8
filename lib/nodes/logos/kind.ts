import { NO_GENESIS } from "../../chain/genesis.ts";
import { winProbability } from "../../chain/lottery.ts";
import { must } from "../../core/errors.ts";
import { type BoundNode, boundNode } from "../../model/binding.ts";
import type { MetricsUrlOf, NodeKind, NodeProgram } from "../../model/node-kind.ts";
import { readEnvironment } from "../../plan/environment.ts";
import { merge } from "../merge.ts";
import { peerId } from "../real/keys.ts";
import { timeServerFor } from "../real/time.ts";
import { type Tracing, tracingOf } from "../real/tracing.ts";
import { createLogosClient } from "./client.ts";
import { machineConfig } from "./config.ts";
import type { Dialect } from "./dialect.ts";
import { filesOf, START } from "./files.ts";
import { nodeKeys } from "./keys.ts";
import { logosObjections } from "./limits.ts";
import { networkOf } from "./network.ts";
import { findProgram, type LogosProgram } from "./program.ts";
import { feeNotes, walletKeys } from "./wallets.ts";

const STATE_FOLDER = "state";

/**
 * Creates the kind of `logos-blockchain-node`, the real node since 2026.
 * @param env read when a run starts, since planning needs no program
 * @param path of the program; by default the environment's
 */
export function createLogosKind(env: Readonly<Record<string, string | undefined>>, path?: string): NodeKind {
  let prepared: { readonly program: LogosProgram; readonly tracing: Tracing } | undefined;
  const found = () => must(prepared, "the program of the nodes");
  const dialect = (): Dialect => found().program.dialect;
  let timeServer: string | null = null;
  let receiver: MetricsUrlOf | null = null;
  /** The peer ids of the nodes that were rendered. */
  const peers = new WeakMap<BoundNode, string>();
  return {
    name: "logos",
    capabilities: [
      "node.restart",
      "node.stop",
      "node.kill",
      "node.pause",
      "disk.wipe",
      "node.join",
      "link.partition",
      "link.loss",
      "link.bandwidth",
    ],
    hasTestingApi: false,
    predictableMessageIds: false,
    pushesMetrics: true,
    slotStepMs: 1_000,
    unheardMs: 60_000,
    // With more blocks per slot, or fewer until finality, healthy nodes soon end on different chains.
    consensus: { slotMs: 1_000, k: 10, f: 0.2, tieBreak: "first-seen" },
    objections: logosObjections,

    async prepare(plan, runId, run) {
      const environment = readEnvironment(env);
      const tracing = tracingOf(environment, plan);
      const { nodeBinary, nodeImage: name, nodeVersion: version } = environment.values;
      const image =
        plan.deployer === "local" || path !== undefined || name === undefined ? undefined : { name, runId, run };
      prepared = { tracing, program: await findProgram({ path: path ?? nodeBinary, image, version }, env) };
    },

    async bind(_plan, _binding, context) {
      timeServer = await timeServerFor(context);
      receiver =
        found().tracing.metricsUrl === undefined && found().program.acceptsMetrics
          ? await context.receiveMetrics()
          : null;
    },

    occupancy: ({ f }, alive, total) => winProbability(f, BigInt(sum(alive)), BigInt(total)),
    da: () => null,
    genesis: () => NO_GENESIS,
    genesisId: (plan, binding) => networkOf(plan, binding, dialect()).genesis.id,
    keptWallets: (plan) => ({
      serveLaterRuns: true,
      keys: walletKeys(plan).map((key) => key.public),
      messages: feeNotes(plan) * plan.topology.nodes.length,
      payerOf: (name) => nodeKeys(plan.seed, name).fees.public,
    }),

    render({ plan, binding, node }) {
      const { program, tracing } = found();
      const bound = boundNode(binding, node.name);
      const patch = merge(
        machineConfig(bound, timeServer, { ...tracing, ...(receiver && { metricsUrl: receiver(node.name) }) }),
        node.configPatch,
      );
      peers.set(bound, peerId(nodeKeys(plan.seed, node.name).peer.public));
      return {
        files: filesOf(plan, binding, dialect(), node.name, patch),
        program: programOf(program),
        args: START,
        // Many other variables would change the node, such as LOG_LEVEL and HTTP_HOST.
        env: tracing.env,
        state: [STATE_FOLDER],
        stopSignal: "SIGINT",
      };
    },

    connect: (node, transport) => createLogosClient(node.name, transport, peers.get(node)),
  };
}

function programOf({ path, image }: LogosProgram): NodeProgram {
  return { path, ...(image !== undefined && { image }) };
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

import { NO_GENESIS } from "../../chain/genesis.ts";
import { must } from "../../core/errors.ts";
import { type BoundNode, boundNode } from "../../model/binding.ts";
import type { MetricsUrlOf, NodeKind } from "../../model/node-kind.ts";
import { readEnvironment } from "../../plan/environment.ts";
import { merge } from "../merge.ts";
import { peerId } from "../real/keys.ts";
import { timeServerFor } from "../real/time.ts";
import { type Tracing, tracingOf } from "../real/tracing.ts";
import { referenceKind } from "../reference/kind.ts";
import { createLogosClient } from "./client.ts";
import { machineConfig } from "./config.ts";
import { filesOf, START } from "./files.ts";
import { nodeKeys } from "./keys.ts";
import { networkOf } from "./network.ts";
import { findProgram, type LogosProgram } from "./program.ts";
import { logosObjections } from "./restrictions.ts";
import { feeNotes, walletKeys } from "./wallets.ts";

/**
 * Creates the node kind for `logos-blockchain-node`, the real node since 2026.
 * @param env only read when a run starts, because planning doesn't need the program
 * @param path the path of the program; by default it is taken from the environment
 */
export function createLogosKind(env: Readonly<Record<string, string | undefined>>, path?: string): NodeKind {
  let prepared: { readonly program: LogosProgram; readonly tracing: Tracing } | undefined;
  const found = () => must(prepared, "the node program");
  let timeServer: string | null = null;
  let receiver: MetricsUrlOf | null = null;
  /** The peer id of each node that has been rendered. */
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
    // With a higher f or a lower k, healthy nodes soon end up on different chains.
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
      const { tracing, program } = found();
      receiver = tracing.metricsUrl === undefined && program.acceptsMetrics ? await context.receiveMetrics() : null;
    },

    // The embedded node uses the same lottery.
    occupancy: referenceKind.occupancy,
    da: () => null,
    genesis: () => NO_GENESIS,
    genesisId: (plan, binding) => networkOf(plan, binding, found().program.dialect).genesis.id,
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
        files: filesOf(plan, binding, program.dialect, node.name, patch),
        program: { path: program.path, ...(program.image !== undefined && { image: program.image }) },
        args: START,
        // Pass nothing else: many variables, such as LOG_LEVEL and HTTP_HOST, would override the configuration.
        env: tracing.env,
        state: ["state"],
        stopSignal: "SIGINT",
      };
    },

    connect: (node, transport) => createLogosClient(node.name, transport, peers.get(node)),
  };
}

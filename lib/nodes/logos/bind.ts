import { type Binding, boundNode } from "../../model/binding.ts";
import type { BindContext, BoundNodes, Executable } from "../../model/node-program.ts";
import type { Json, Plan } from "../../model/plan.ts";
import { merge } from "../merge.ts";
import { peerId } from "../real/keys.ts";
import { quic } from "../real/network.ts";
import { timeServerFor } from "../real/time.ts";
import { type Tracing, tracingOfNode } from "../real/tracing.ts";
import { createLogosClient } from "./client.ts";
import { machineConfig } from "./config.ts";
import { filesOf, START } from "./files.ts";
import { nodeKeys } from "./keys.ts";
import { networkOf } from "./network.ts";
import { addressOf, dialConfig, downloadConfig, isConfined, peeringConfig } from "./peering.ts";
import type { LogosProgram } from "./program.ts";

/** A plan, and the program that was found for it. */
interface Prepared {
  readonly plan: Plan;
  readonly program: LogosProgram;
  readonly executable: Executable;
  readonly tracing: Tracing;
}

/** Starts the services that the nodes need from the runner, and returns the nodes at their addresses. */
export async function bindLogos(prepared: Prepared, binding: Binding, context: BindContext): Promise<BoundNodes> {
  const { plan, program, executable, tracing } = prepared;
  const timeServer = await timeServerFor(context);
  const receiver = tracing.metricsUrl === undefined && program.metricsForm ? await context.receiveMetrics() : null;
  const confined = isConfined(plan, binding);
  const late = new Set(plan.topology.nodes.flatMap(({ name, joinsLate }) => (joinsLate ? [name] : [])));
  const idOf = (name: string) => peerId(nodeKeys(plan.seed, name).peer.public);
  const fullAddress = (name: string) => {
    const { host, peerPort } = boundNode(binding, name);
    return `${quic(host, peerPort)}/p2p/${idOf(name)}`;
  };
  return {
    binding,
    genesisId: networkOf(plan, asAtGenesis(binding), program.dialect).genesis.id,

    startSettings: ["peers", "downloadFrom", "args", "patch"],

    identityOf(name) {
      const { stake, fees, blend, blendSigning } = nodeKeys(plan.seed, name);
      const keys = { stake: stake.public, fees: fees.public, blend: blend.public, blendSigning: blendSigning.public };
      const { host, testingPort } = boundNode(binding, name);
      return { peerId: idOf(name), address: fullAddress(name), blendAddress: quic(host, testingPort), keys };
    },

    // A node that was started without peers has nobody to dial when it comes back.
    ...((confined || plan.topology.startedBySteps) && {
      contactOf: (node, neighbour) => ({ id: idOf(neighbour), address: addressOf(binding, node, neighbour) }),
    }),

    render({ name, neighbours, configPatch }, _conditions, { peers, downloadFrom, args = [], patch } = {}) {
      const bound = boundNode(binding, name);
      const pushed = tracingOfNode(tracing, name, binding.runId, receiver);
      const server = bound.timeServer ?? timeServer;
      const own = merge(machineConfig(bound, server, pushed, program), clockConfig(server, program));
      const files = (dialled: readonly string[]) => {
        const peering = confined ? peeringConfig(binding, name, dialled) : peers && dialConfig(peers.map(fullAddress));
        const download = downloadFrom && downloadConfig(downloadFrom.map(idOf));
        return filesOf(
          plan,
          binding,
          program.dialect,
          name,
          [peering, download, configPatch, patch].reduce(merge, own),
        );
      };
      return {
        files: files(peers ?? neighbours.filter((peer) => !late.has(peer))),
        // A node that comes back dials nobody: the run connects it once its neighbours have noticed that it was gone.
        ...(confined && !peers && !downloadFrom && { later: { files: files([]), restMs: 0 } }),
        program: executable,
        args: [...START, ...args],
        // Pass nothing else: many variables, such as LOG_LEVEL and HTTP_HOST, would override the configuration.
        env: tracing.env,
        state: ["state"],
        stopSignal: "SIGINT",
      };
    },

    connect: ({ name }, transport) => createLogosClient(name, transport, idOf(name)),
  };
}

/** A node takes only the time of slot 0 from its deployment file, if its state already has a genesis. */
function asAtGenesis(binding: Binding): Binding {
  return binding.firstStartMs === undefined ? binding : { ...binding, chainStartMs: binding.firstStartMs };
}

/**
 * A node asks for the time every 15 s by default. That is too seldom for a fault that shifts its clock. And on a busy
 * machine, an answer that it reads late stops its clock until the next one.
 */
function clockConfig(server: string | null, { dialect }: LogosProgram): Json | undefined {
  return server === null ? undefined : { time: { backend: { update_interval: dialect.second } } };
}

import { type Binding, boundNode } from "../../model/binding.ts";
import type { BindContext, BoundNodes, Executable } from "../../model/node-program.ts";
import type { Plan } from "../../model/plan.ts";
import { merge } from "../merge.ts";
import { peerId } from "../real/keys.ts";
import { timeServerFor } from "../real/time.ts";
import type { Tracing } from "../real/tracing.ts";
import { createLogosClient } from "./client.ts";
import { machineConfig } from "./config.ts";
import { filesOf, START } from "./files.ts";
import { nodeKeys } from "./keys.ts";
import { networkOf } from "./network.ts";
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
  return {
    binding,
    genesisId: networkOf(plan, binding, program.dialect).genesis.id,

    render({ name, configPatch }) {
      const pushed = { ...tracing, ...(receiver && { metricsUrl: receiver(name) }) };
      const patch = merge(machineConfig(boundNode(binding, name), timeServer, pushed, program), configPatch);
      return {
        files: filesOf(plan, binding, program.dialect, name, patch),
        program: executable,
        args: START,
        // Pass nothing else: many variables, such as LOG_LEVEL and HTTP_HOST, would override the configuration.
        env: tracing.env,
        state: ["state"],
        stopSignal: "SIGINT",
      };
    },

    connect: ({ name }, transport) => createLogosClient(name, transport, peerId(nodeKeys(plan.seed, name).peer.public)),
  };
}

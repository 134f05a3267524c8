import { type Duration, formatDuration } from "../../../core/duration.ts";
import type { Reply, ServiceClient } from "../../../model/node/node-services.ts";
import { kindName } from "../../../model/traits.ts";
import { readDuration } from "../../../plan/read.ts";
import { argument, StepFailure, wrongUse } from "../failure.ts";
import type { StepTools } from "../tools.ts";
import { NEEDS_LOGOS } from "../wallets/arguments.ts";
import { NotYet, patiently } from "../wallets/reading.ts";
import { runningNode } from "./views.ts";

/**
 * Returns a function that gives the services of a running node.
 * @param call the user's call, for the message
 * @throws CodedError NR-STEP-USE if the nodes' kind has none
 */
export function servicesFor(tools: StepTools, call: string): (node: string) => ServiceClient {
  const { nodeKind, signal } = tools.ctx;
  const services = nodeKind.chain?.services;
  if (!services)
    throw wrongUse(`${call} needs logos nodes, but these are ${kindName(nodeKind.name)} nodes`, NEEDS_LOGOS);
  // Use the transport of the node's client, because it refuses writes if the run is attached to the network read-only.
  return (node) => services(node, runningNode(tools, node).client.transport, signal);
}

/** Requires the chain option `blend`. Without it, the nodes' settings and the run's deadlines don't suit Blend. */
export function checkBlend(tools: StepTools, call: string): void {
  servicesFor(tools, call);
  if (tools.ctx.plan.chain?.blend) return;
  const hint = "Add .chainWith({ blend: {} }), or { blend: { providers: 0 } } for a genesis without providers.";
  throw wrongUse(`${call} needs a chain with Blend`, hint);
}

/** Returns the user's deadline in ms, or undefined if there is none. */
export function readWithin(within: Duration | undefined): number | undefined {
  return within === undefined ? undefined : argument(readDuration("within", within));
}

/** A request to a node, and its deadline. */
export interface NodeAction {
  readonly node: string;
  /** Completes "validator-0 to ...". */
  readonly verb: string;
  readonly withinMs: number;
}

/**
 * Repeats a request while the node answers that it can't do it yet. Any other refusal fails at once. A missing answer
 * also fails at once, because the node may have acted.
 */
export async function onceAble<T>(
  tools: StepTools,
  { node, verb, withinMs }: NodeAction,
  ask: () => Promise<Reply<T> | NotYet>,
): Promise<T> {
  const expected = `${node} to ${verb} within ${formatDuration(withinMs)}`;
  const reply = await patiently<Reply<T> | { thrown: unknown }>(tools, { node, expected, withinMs }, async () => {
    const answer = await ask().catch((thrown: unknown) => ({ thrown }));
    return "refusal" in answer && answer.isEarly ? new NotYet(`it refused: ${answer.refusal}`) : answer;
  });
  if ("thrown" in reply) throw reply.thrown;
  if ("value" in reply) return reply.value;
  throw new StepFailure({ nodes: [node], expected: `${node} to ${verb}`, seen: `it refused: ${reply.refusal}` });
}

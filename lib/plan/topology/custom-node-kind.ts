import { CodedError, errorText } from "../../core/errors.ts";
import { asDialled, type Binding, type BoundNode, boundNode } from "../../model/backend/binding.ts";
import type { Node } from "../../model/backend/cluster.ts";
import type { CallOptions, NodeClient, Transport } from "../../model/node/node-client.ts";
import type { NodeKind } from "../../model/node/node-kind.ts";
import type { NodeAccess, RenderedFile, RenderedNode } from "../../model/node/node-program.ts";
import type { Plan, PlannedNode } from "../../model/plan.ts";
import type { Registry } from "../../model/registry.ts";
import { chainlessClient, withStartArgs } from "./own-program.ts";

/**
 * Faults that work with any program, because a backend can inject them without the program's help. Link faults need
 * containers or TCP proxies.
 */
export const CUSTOM_CAPABILITIES = [
  "node.restart",
  "node.stop",
  "node.kill",
  "node.pause",
  "node.join",
  "link.partition",
  "link.delay",
  "link.loss",
  "link.bandwidth",
] as const;
export type CustomCapability = (typeof CUSTOM_CAPABILITIES)[number];

const HEALTH_TIMEOUT_MS = 2_000;

/** The files and the command that start a custom node. */
export interface CustomRendered {
  /** Files to write below the node's folder before it starts. */
  readonly files: readonly RenderedFile[];
  /** Absolute path of the program. */
  readonly program: string;
  /**
   * Container image with the program, for programs that need more than one binary. By default, backends that need an image
   * build one from this machine's program and its C libraries.
   */
  readonly image?: string;
  /** Arguments. Relative paths start at the node's folder, the working directory. */
  readonly args: readonly string[];
  /** The complete environment; nothing is inherited. */
  readonly env: Readonly<Record<string, string>>;
}

/** The input for rendering a custom node. */
export interface CustomRenderRequest {
  readonly plan: Plan;
  readonly node: PlannedNode;
  /** This node's addresses. */
  readonly bound: BoundNode;
  /** The addresses of all nodes, validators first, for lists of peers. They may be those of relays, so listen on `bound`. */
  readonly binding: Binding;
}

/**
 * A custom node kind: any program that runs as a cluster and makes no Nomos blockchain.
 * @typeParam Client the client with which custom workloads and checks query a node
 */
export interface CustomNodeKind<Client = unknown> {
  /** The name of this kind of node in `plan` and in reports. */
  readonly name: string;
  /** The faults that a cluster of these nodes is expected to survive. */
  readonly capabilities: readonly CustomCapability[];
  /** Runs before any node starts, and should throw an error that says what to install if the program can't run here. */
  check?(): Promise<void> | void;
  /** Returns the files and the command of a node. Called once all addresses are known; restarts don't change them. */
  render(request: CustomRenderRequest): CustomRendered;
  /** Returns your client for a node. The client can send HTTP requests through `transport` on every backend. */
  connect(node: BoundNode, transport: Transport): Client;
  /**
   * The health check, which returns null for a healthy node, returns a short reason for an unhealthy node, and rejects
   * if the node doesn't respond. The health check tells the run when the network is ready, when a fault has healed and
   * which nodes are reachable.
   */
  lacks(client: Client, node: PlannedNode, options: CallOptions): Promise<string | null>;
  /** Returns the node's metrics as Prometheus exposition text, for `expectThreshold`. */
  metrics?(client: Client, options: CallOptions): Promise<string>;
}

/** A custom node kind with a helper that returns a node's typed client. */
export type DefinedNodeKind<Client> = CustomNodeKind<Client> & {
  /** Returns the client of a running node. @throws CodedError NR-NODE-KIND if it is stopped or of another kind */
  client(node: Node): Client;
};

/**
 * Defines a custom node kind.
 * @example const etcd = nodeKind({ name: "etcd", capabilities: ["node.restart"], render, connect, lacks });
 */
export function nodeKind<Client>(definition: CustomNodeKind<Client>): DefinedNodeKind<Client> {
  return {
    ...definition,
    client(node) {
      const { name } = node.planned;
      if (node.state === "stopped") {
        const message = `${name} is stopped, so it has no client: ${node.why ?? "it was never started"}`;
        throw new CodedError("NR-NODE-KIND", message, { hint: "Choose a node from ctx.cluster.running()." });
      }
      const { own } = node.client;
      if (own?.kind !== definition.name) {
        throw new CodedError("NR-NODE-KIND", `${name} is not a ${definition.name} node`, {
          hint: "Call withNodeKind in the scenario, and run it without --node-kind.",
        });
      }
      return own.client as Client;
    },
  };
}

/** Returns the registry with the scenario's custom node kind added. */
export function withCustomNodeKind(
  registry: Registry,
  { nodeKind: custom }: { readonly nodeKind?: CustomNodeKind | undefined },
): Registry {
  if (!custom) return registry;
  return { ...registry, nodeKinds: new Map([...registry.nodeKinds, [custom.name, asNodeKind(custom)]]) };
}

/** Adapts a custom node kind to the interface of built-in kinds. The result is a program without a blockchain. */
function asNodeKind(custom: CustomNodeKind): NodeKind {
  const access: NodeAccess = { connect: (node, transport) => clientOf(custom, node, transport) };
  return {
    name: custom.name,
    program: {
      capabilities: custom.capabilities,
      needsGates: true,
      attach: () => access,
      async prepare({ plan }) {
        await checkMachine(custom);
        const render = (node: PlannedNode, binding: Binding): RenderedNode => {
          const bound = boundNode(binding, node.name);
          const dialled = { ...binding, nodes: binding.nodes.map(asDialled) };
          const { program: path, image, ...rendered } = custom.render({ plan, binding: dialled, node, bound });
          return { ...rendered, program: { path, ...(image !== undefined && { image }) }, state: [] };
        };
        return {
          executableOf: (node, draft) => render(node, draft).program,
          bind: async (binding) => ({
            ...access,
            binding,
            startSettings: ["args"],
            render: (node, _conditions, settings) => withStartArgs(render(node, binding), settings),
          }),
        };
      },
    },
    service: {
      lacks: ({ client, planned }, signal) =>
        custom.lacks(client.own?.client, planned, { timeoutMs: HEALTH_TIMEOUT_MS, signal }),
    },
  };
}

async function checkMachine(custom: CustomNodeKind): Promise<void> {
  try {
    await custom.check?.();
  } catch (cause) {
    const message = `${custom.name} nodes can't run here: ${errorText(cause)}`;
    throw new CodedError("NR-NODE-MISSING", message, { hint: "Install what is missing, then try again.", cause });
  }
}

function clientOf(custom: CustomNodeKind, node: BoundNode, transport: Transport): NodeClient {
  const message = `${node.name} has no blockchain: it is a ${custom.name} node`;
  const hint = "Use the custom kind's client: kind.client(node).";
  const client = custom.connect(node, transport);
  const metrics = custom.metrics?.bind(custom);
  return {
    ...chainlessClient(transport, () => new CodedError("NR-NODE-KIND", message, { hint })),
    own: { kind: custom.name, client },
    ...(metrics && { metrics: async (options = {}) => metrics(client, options) }),
  };
}

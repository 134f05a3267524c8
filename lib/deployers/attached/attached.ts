import { CodedError, errorText, must } from "../../core/errors.ts";
import { wallNow } from "../../host/machine/system-clock.ts";
import type { BoundNode } from "../../model/backend/binding.ts";
import type { DeployContext, Deployer, Deployment, FoundChain } from "../../model/backend/deployer.ts";
import type { NodeClient, NodeRequest, Transport } from "../../model/node/node-client.ts";
import { refusesHost } from "../../model/node/status-error.ts";
import type { Wallet } from "../../model/sign-ahead.ts";
import { aNodeOf, kindName } from "../../model/traits.ts";
import { otherKind } from "../../nodes/other-kind.ts";
import { AttachedCluster, type AttachedNode, type OwnRun } from "./cluster.ts";
import { type FoundNode, findChainStart, findRoot, unspentOf } from "./found-chain.ts";

export const ATTACHED = "attached";

/** Identifies the network to attach to, and says whether the run may write to it. */
export interface AttachOptions {
  /** The address of each planned node. */
  readonly nodes: readonly BoundNode[];
  /** The local run that deployed the network, with the chain's start time; null for any other network. */
  readonly own: (OwnRun & { readonly chainStartMs: number }) | null;
  readonly allowWrites: boolean;
  /**
   * Wallets that the run may use. For a network that a local run deployed, these are the genesis wallets, and their
   * current notes are looked up.
   */
  readonly wallets: readonly Wallet[];
  openTransport(node: BoundNode): Transport;
}

/** Timeout for a node's first response. */
const FIRST_RESPONSE_MS = 5_000;

/** Creates the backend for existing nodes. It never removes them. */
export function createAttachedDeployer(options: AttachOptions): Deployer {
  return {
    name: ATTACHED,
    attaches: true,
    capabilities: () => options.own?.control?.capabilities ?? [],
    needsNodes: [],
    open: (context) => open(context, options),
  };
}

function open(context: DeployContext, options: AttachOptions): Deployment {
  const { runId, plan, nodeKind, genesis, clock } = context;
  const lost = Promise.withResolvers<CodedError>();
  // Ignore these errors until the chain has been found, because the checks of the addresses report them better.
  const access = nodeKind.program.attach(options.own === null, {
    giveUp: (error) => chain && lost.resolve(error),
    events: context.events,
  });
  const nodes = plan.topology.nodes.map((planned) => {
    const bound = must(
      options.nodes.find(({ name }) => name === planned.name),
      `the address of ${planned.name}`,
    );
    const transport = options.openTransport(bound);
    const client = access.connect(bound, transport);
    return { planned, bound, transport, client: attachedClient(client, planned.name, options.allowWrites) };
  });
  const found: FoundNode[] = nodes.map(({ planned, client }) => ({ name: planned.name, client }));
  const over = new AbortController();
  let chain: FoundChain | undefined;
  let cluster: AttachedCluster | undefined;
  let watching: Promise<void> | undefined;

  return {
    lost: lost.promise,

    prepare: async () => ({
      executableOf: neverStarted,
      bind: async (binding) => ({ ...access, binding, render: neverStarted }),
    }),

    async reserve(_nodes, signal) {
      await checkNodes(nodes, nodeKind.name, signal);
      const blocks = await findRoot(found, signal);
      const first = must(found[0], "a node");
      const chainStartMs =
        options.own?.chainStartMs ?? (await findChainStart(first, plan.consensus.slotMs, clock, wallNow, signal));
      const wallets =
        options.own && options.allowWrites && !nodeKind.chain?.keptWallets
          ? await unspentOf(options.wallets, genesis, first.client, signal)
          : options.wallets;
      chain = { ...blocks, wallets };
      return { runId, chainStartMs, nodes: nodes.map(({ bound }) => bound) };
    },

    found: () => must(chain, "the chain that was found"),

    async deploy() {
      cluster = new AttachedCluster(context, nodes, options.own);
      watching = cluster.watch(over.signal);
      return cluster;
    },

    async sweep(signal) {
      over.abort();
      await watching;
      await Promise.all(nodes.map(({ client }) => client.close()));
      // The network outlives this run, so an interrupted fault must not stay in force.
      await cluster?.releaseOwn(signal);
      return [];
    },
  };
}

function neverStarted(): never {
  throw new CodedError("NR-CORE-INTERNAL", "an attached run tried to start a node");
}

type ConnectedNode = AttachedNode & { readonly transport: Transport };

/** Queries every node, and throws one error for all addresses that don't respond like a node of the plan's kind. */
async function checkNodes(nodes: readonly ConnectedNode[], kind: string, signal: AbortSignal): Promise<void> {
  const others = new Set<string>();
  let refusesName = false;
  const answers = await Promise.all(
    nodes.map(async ({ bound, transport, client }) => {
      try {
        const response = await transport.request({
          server: "api",
          method: "GET",
          path: "/cryptarchia/info",
          timeoutMs: FIRST_RESPONSE_MS,
          signal,
        });
        refusesName ||= refusesHost(response);
        const other = otherKind(kind, response.text);
        if (other !== null) {
          others.add(other);
          return `${bound.name} is a ${other} node`;
        }
        await client.info({ signal, timeoutMs: FIRST_RESPONSE_MS });
        return null;
      } catch (thrown) {
        signal.throwIfAborted();
        return thrown instanceof CodedError ? `${thrown.code}: ${thrown.message}` : errorText(thrown);
      }
    }),
  );
  const wrong = answers.filter((answer) => answer !== null);
  if (wrong.length === 0) return;
  const verb = wrong.length === 1 ? "doesn't" : "don't";
  const [other] = others;
  const expected = other === undefined ? "a node" : aNodeOf(kind);
  const message = `${wrong.length} of ${nodes.length} addresses ${verb} respond like ${expected}: ${wrong.join("; ")}`;
  const hint = refusesName
    ? "Use the node's IP address, or add its host name to api.backend.allowed_hosts in the node's own file."
    : other === undefined
      ? "Use the address of each node's HTTP API, as printed by `nomos-run up`."
      : `Add --node-kind ${kindName(other)}.`;
  throw new CodedError("NR-ATTACH-NODE", message, { hint });
}

/** Wraps a client to refuse calls that change the network unless writes are allowed. */
function attachedClient(client: NodeClient, node: string, allowWrites: boolean): NodeClient {
  const { impose: _impose, dial: _dial, ...reading } = client;
  if (allowWrites) return reading;
  const refuse = (what: string) => async (): Promise<never> => {
    throw new CodedError("NR-ATTACH-READ-ONLY", `${what} to ${node} was not sent: this run is read-only`, {
      hint: "Use --allow-writes to let the run change the network.",
    });
  };
  const { transport } = client;
  const open = transport.open?.bind(transport);
  // There is no way to tell whether an unknown route changes the network, so treat only GET requests as read-only.
  const onlyGet =
    <Answer>(send: (request: NodeRequest) => Promise<Answer>) =>
    (request: NodeRequest) =>
      request.method === "GET" ? send(request) : refuse(`${request.method} ${request.path}`)();
  return {
    ...reading,
    transport: {
      request: onlyGet((request) => transport.request(request)),
      ...(open && { open: onlyGet(open) }),
      close: () => transport.close(),
    },
    submit: refuse("a transaction"),
    disperse: refuse("a blob"),
    ...(client.wallet && { wallet: { pay: refuse("a transfer"), inscribe: refuse("an inscription") } }),
    ...(client.ledger && {
      ledger: { ...client.ledger, sign: refuse("a request to sign"), submit: refuse("a transaction") },
    }),
  };
}

import { sumBy } from "../../../../core/statistics/sum.ts";
import type { LinkConditions } from "../../../../model/chain/http/link-conditions.ts";
import { HttpRefusal, refuse } from "../../../../model/chain/http/refusal.ts";
import { ROUTES } from "../../../../model/chain/http/routes.ts";
import type { AppliedBlock, BlobId, NotePublicKey } from "../../../../model/chain/types.ts";
import { type MetricFamily, renderExposition } from "../../../../model/telemetry/exposition.ts";
import type { Machine } from "../../machine/machine.ts";
import type { BlockStream, FinalBlock } from "../block-stream.ts";
import type { NodeConfig } from "../config.ts";
import type { DaTraffic } from "../da-traffic.ts";
import type { MachineLoop } from "../machine-loop.ts";
import type { ConnectionCounts } from "../transport/transport.ts";
import type { Handlers } from "./dispatch.ts";
import { nodeWallet } from "./node-wallet.ts";

/** The parts of the node that the API's handlers use. */
export interface NodeParts {
  readonly config: NodeConfig;
  /** The owners of the genesis notes. The node only reports balances for these keys and its own wallets. */
  readonly knownKeys: ReadonlySet<NotePublicKey>;
  readonly machine: Machine;
  readonly loop: Pick<MachineLoop, "handle" | "submit" | "disperse">;
  readonly finalBlocks: BlockStream<FinalBlock>;
  readonly appliedBlocks: BlockStream<AppliedBlock>;
  readonly da: DaTraffic;
  connections(): ConnectionCounts;
  /** Adds the peer as a neighbour. Returns true if that peer is already connected. */
  dial(peer: string): boolean;
  roundTrips(timeoutMs: number): Promise<Readonly<Record<string, number | null>>>;
  links(): Readonly<Record<string, LinkConditions>>;
  setLinks(links: Readonly<Record<string, LinkConditions>>): void;
  clockOffset(): number;
  setClockOffset(ms: number): void;
  /** The number of responses so far, by HTTP status. */
  readonly answered: ReadonlyMap<number, number>;
}

export function createHandlers(node: NodeParts): Handlers {
  const { machine, loop, da, config } = node;
  const wallet = nodeWallet(config, machine, loop);
  const commitments = ({ blob }: { readonly blob: BlobId }) => machine.shares(blob)[0]?.commitments ?? null;
  const checkKnown = (peer: string) => {
    if (config.peers.nodes.some((known) => known.name === peer)) return;
    throw refuse("badBody", `${peer} is not a node of this network`);
  };
  return {
    chainInfo: () => machine.info(),
    headers: ({ from, to }) => machine.headers(from, to),
    libStream: () => (send, signal) =>
      node.finalBlocks.follow(({ id, height }) => {
        for (let left = machine.timesStreamed?.(id) ?? 1; left > 0; left--) send({ height, header_id: id });
      }, signal),
    block: (id) => machine.block(id),
    mempool: () => {
      const { pendingItems, lastItemTimestamp } = machine.mempoolMetrics();
      return { pendingItems, lastItemTimestamp: Math.floor(lastItemTimestamp / 1000) };
    },
    txStatus: (hashes) => machine.txStatus(hashes),
    metrics: () => renderExposition(metricFamilies(node)),
    networkInfo: () => {
      const { peers, connections, pending } = node.connections();
      const listenAddresses = [addressOf(config.peers)];
      return { listenAddresses, peers, connections, pendingConnections: pending };
    },

    submit: async (tx) => {
      const refusal = await loop.submit(tx);
      if (refusal) throw new HttpRefusal(refusal.status, refusal.reason);
      return null;
    },
    disperse: async ({ channel, parent, data }) => {
      const result = await loop.disperse({ channel, parent, data });
      if ("refusal" in result) throw new HttpRefusal(result.refusal.status, result.refusal.reason);
      return result.blob;
    },
    pay: (request) => {
      if (!wallet) throw refuse("noRoute", ROUTES.pay.path);
      return wallet.pay(request);
    },
    balance: ({ pk, tip }) => {
      if (!node.knownKeys.has(pk) && !wallet?.has(pk)) throw refuse("unknownKey", pk);
      const block = tip ?? machine.info().tip;
      const balance = machine.balance(pk, block);
      if (balance === null) throw refuse("failed", `Ledger state of block ${block} not found`);
      return { tip: block, balance: Number(balance), address: pk };
    },

    addShare: (share) => {
      loop.handle({ type: "message", from: config.name, message: { type: "share", share } });
      if (machine.share(share.blob, share.index)) return null;
      throw refuse("failed", `share ${share.index} of blob ${share.blob} is invalid or doesn't belong on this node`);
    },
    commitments,
    storedCommitments: commitments,
    share: ({ blob, index }) => machine.share(blob, index),
    samplingShares: ({ blob, requested, filter, returnAvailable }) => {
      const wanted = (index: number) => requested.includes(index) || (returnAvailable && !filter.includes(index));
      return async (send) => {
        for (const share of machine.shares(blob)) if (wanted(share.index)) send(share);
      };
    },
    balancerStats: () => balancerStats(config.da.members, node.connections().directions),
    monitorStats: () => da.failureRates(),
    blacklistedPeers: () => da.blocked(),
    blockPeer: (peer) => da.block(peer),
    unblockPeer: (peer) => da.unblock(peer),

    membership: () => {
      const nodes = [{ name: config.name, host: config.peers.host, port: config.peers.port }, ...config.peers.nodes];
      return {
        assignations: Object.fromEntries(config.da.members.map((members, i) => [String(i), [...members]])),
        addressbook: Object.fromEntries(nodes.map((peer) => [peer.name, addressOf(peer)])),
      };
    },
    roundTrips: ({ timeout_ms }) => node.roundTrips(timeout_ms),
    appliedBlocks: () => (send, signal) => node.appliedBlocks.follow(send, signal),
    branches: () => machine.branchTips(),
    notes: ({ pk, tip = machine.info().tip }) => {
      const notes = machine.notes(pk, tip);
      if (notes === null) throw refuse("failed", `Ledger state of block ${tip} not found`);
      return { tip, notes: Object.fromEntries([...notes].map(([id, value]) => [id, Number(value)])) };
    },
    channelTip: ({ id }) => machine.channelTip(id),
    pending: () => machine.pending(),
    links: () => node.links(),
    setLinks: (links) => {
      for (const peer of Object.keys(links)) checkKnown(peer);
      node.setLinks(links);
      return null;
    },
    dial: (peer) => {
      checkKnown(peer);
      return node.dial(peer);
    },
    clock: () => ({ offset_ms: node.clockOffset() }),
    setClock: ({ offset_ms }) => {
      node.setClockOffset(offset_ms);
      return null;
    },
  };
}

/** Counts the connections to each subnetwork's members, by direction. */
function balancerStats(subnetworks: readonly (readonly string[])[], directions: ConnectionCounts["directions"]) {
  const stats = subnetworks.map((members, index) => {
    const count = (direction: string) => members.filter((member) => directions.get(member) === direction).length;
    return [String(index), { inbound: count("inbound"), outbound: count("outbound") }] as const;
  });
  return Object.fromEntries(stats);
}

function addressOf({ host, port }: { host: string; port: number }): string {
  return `/${host.includes(":") ? "ip6" : "ip4"}/${host}/tcp/${port}`;
}

/** Returns all metrics for `/metrics`. They use the real node's names where it has an equivalent. */
function metricFamilies(node: NodeParts): readonly MetricFamily[] {
  const { connections, pending } = node.connections();
  const answers = [...node.answered].sort(([a], [b]) => a - b);
  const countFrom = (lowest: number) => sumBy(answers, ([status, count]) => (status >= lowest ? count : 0));
  return [
    ...Object.entries(node.machine.metrics()).map(([name, value]) => single(name, value)),
    single("network_connections", connections),
    single("network_connections_pending", pending),
    single("http_requests_total", countFrom(0)),
    single("http_requests_failed_total", countFrom(400)),
    {
      name: "http_responses_total",
      type: "counter",
      samples: answers.map(([status, value]) => ({ labels: { status: String(status) }, value })),
    },
  ];
}

/** Creates a family with one sample. By convention, names that end in `_total` are counters. */
function single(name: string, value: number): MetricFamily {
  return { name, type: name.endsWith("_total") ? "counter" : "gauge", samples: [{ value }] };
}

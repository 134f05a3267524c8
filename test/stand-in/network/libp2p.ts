/** The node's side of gossip and downloads, as far as the test peer uses them. It takes no transactions by gossip. */

import type { Entry } from "../chain/entry.ts";
import { fork } from "../chain/fork.ts";
import { isChanged } from "../command/formats.ts";
import type { Deployment } from "../config/deployment.ts";
import { fromHex, text, u32, u64 } from "../crypto/bytes.ts";
import type { Node } from "../node/node.ts";
import { decodeBlock, encodeBlock, Input, type Received } from "./binary.ts";
import { type Connection, delimited, field, ignore, Stream } from "./quic.ts";
import { flawOf, misfitOf } from "./verify.ts";

const MULTISTREAM = "/multistream/1.0.0";
const GOSSIP = "/meshsub/1.1.0";
const IDENTIFY = "/ipfs/id/1.0.0";
const TARGET = "logos_blockchain_chain_network_service";
const MAX_KNOWN = 5;

/**
 * Returns the names of the libp2p protocols. Before release 0.3.0, they are in the deployment file. Later releases
 * derive them from the fork digest.
 */
function namesOf(deployment: Deployment) {
  const named = (name: string) => `/logos-blockchain/${fork.digest}/${name}`;
  if (!("network" in deployment))
    return { blocks: named("cryptarchia"), transactions: named("mempool"), downloads: named("chainsync") };
  const { cryptarchia, mempool, network } = deployment;
  const [blocks, transactions] = [cryptarchia.gossipsub_protocol, mempool.pubsub_topic];
  return { blocks, transactions, downloads: network.chain_sync_protocol_name };
}

const packed = (...parts: Buffer[]) => [u32(Buffer.concat(parts).length), ...parts];

export class Libp2p {
  private readonly node: Node;
  private readonly names: ReturnType<typeof namesOf>;
  private readonly connections = new Set<Connection>();

  constructor(node: Node) {
    this.node = node;
    this.names = namesOf(node.deployment);
  }

  async meet(connection: Connection): Promise<void> {
    this.connections.add(connection);
    this.subscribe(connection).catch(ignore);
    for (;;) {
      const raw = await connection.inboundStream().catch(ignore);
      if (!raw) return void this.connections.delete(connection);
      const stream = new Stream(raw);
      void this.serve(stream)
        .catch(ignore)
        .then(() => stream.close());
    }
  }

  private async dial(connection: Connection, protocol: string): Promise<Stream> {
    const stream = new Stream(await connection.outboundStream());
    for (const line of [MULTISTREAM, protocol]) await stream.say(line);
    await stream.hear();
    if ((await stream.hear()) !== protocol) throw new Error(`the peer doesn't speak ${protocol}`);
    return stream;
  }

  private async subscribe(connection: Connection): Promise<void> {
    const topics = [this.names.transactions, this.names.blocks];
    const fields = topics.map((topic) => field(1, Buffer.concat([Buffer.of(8, 1), field(2, text(topic))])));
    await (await this.dial(connection, GOSSIP)).write(delimited(Buffer.concat(fields)));
  }

  private async serve(stream: Stream): Promise<void> {
    const protocols = [IDENTIFY, GOSSIP, this.names.downloads];
    await stream.say(await stream.hear());
    const protocol = await stream.hear();
    if (!protocols.includes(protocol)) return await stream.say("na");
    await stream.say(protocol);
    if (protocol === IDENTIFY)
      return await stream.write(delimited(Buffer.concat(protocols.map((name) => field(3, text(name))))));
    while (protocol === GOSSIP) {
      const next = async (message: Stream) => (await message.take(1)) && (await message.delimited());
      const publication = new Stream(await next(new Stream(await stream.delimited())));
      const [data, topic] = [await next(publication), await next(publication)];
      if (topic.toString() === this.names.blocks) this.takeProposal(data);
    }
    await stream.write(...this.answer(new Input(await stream.packed())));
  }

  private answer(request: Input): Buffer[] {
    const { chain } = this.node;
    if (request.number(4) === 1) return packed(u32(0), fromHex(chain.tip.id), u64(chain.tip.slot));
    const [wanted, ...known] = [request.hex(), request.hex(), request.hex()];
    const others = request.list(8, () => request.hex());
    if (others.length > MAX_KNOWN || new Set(others).size < others.length) return [];
    const entry = chain.stored(wanted);
    if (!entry) return packed(u32(2), u32(0), fromHex(wanted));
    const branch = [...chain.back(entry, 1)].reverse();
    const missing = branch.slice(branch.findLastIndex(({ id }) => known.includes(id) || others.includes(id)) + 1);
    const blocks = this.served(missing).map(({ block }) => encodeBlock(block));
    return [...blocks.flatMap((block) => packed(u32(0), u64(block.length), block)), ...packed(u32(1))];
  }

  /** Like the real node, the stand-in sends its last final block twice if the download continues past that block. */
  private served(missing: Entry[]): Entry[] {
    const { final } = this.node.chain;
    const height = missing[0]?.height ?? 0;
    const skipped = isChanged("skips-after-final") && height > 1 && height <= final.height ? 1 : 0;
    return missing
      .flatMap((entry) => (entry.id === final.id && entry !== missing.at(-1) ? [entry, entry] : entry))
      .slice(skipped);
  }

  private takeProposal(bytes: Buffer): void {
    const block = this.read(bytes, true, "Proposal header failed the checks");
    if (!block || block.header.slot <= this.node.chain.final.slot) return;
    const reason = this.apply(block, "reconstructed");
    if (!reason?.startsWith("ParentMissing")) return;
    for (const connection of this.connections) this.download(connection, block.header.id).catch(ignore);
  }

  private async download(connection: Connection, wanted: string): Promise<void> {
    const { tip, final } = this.node.chain;
    const stream = await this.dial(connection, this.names.downloads);
    try {
      await stream.write(...packed(u32(0), fromHex(wanted + tip.id + final.id), u64(0)));
      for (let response = await stream.packed(); response.readUInt32LE() === 0; response = await stream.packed()) {
        const block = this.read(response.subarray(12), false, "Error while fetching blocks");
        if (!block || this.apply(block, "orphan downloader")) break;
      }
    } finally {
      await stream.close();
    }
  }

  /** Returns null for a block that is invalid on any chain. */
  private read(bytes: Buffer, isProposal: boolean, complaint: string): Received | null {
    try {
      const block = decodeBlock(bytes, isProposal);
      const flaw = flawOf(block);
      if (flaw) throw new Error(flaw);
      return block;
    } catch (error) {
      this.node.log.error(TARGET, `${complaint}: ${(error as Error).message}`);
      return null;
    }
  }

  /** Returns the reason if the block is refused. */
  private apply(received: Received, source: string): string | null {
    const { chain, log, peers } = this.node;
    const block = { header: received.header, transactions: received.transactions };
    if (chain.entries.has(block.header.id)) return null;
    const reason = misfitOf(received, chain) ?? chain.add(block);
    if (reason) log.error(TARGET, `Error processing ${source} block: ${reason}`);
    else peers.broadcast({ type: "block", block });
    return reason;
  }
}

import { bytesToHex, concatBytes } from "../../../core/bytes.ts";
import type { Clock } from "../../../core/clock.ts";
import { waitFor } from "../../../core/wait.ts";
import { Writer } from "../../../model/chain/encoding.ts";
import type { HeaderId } from "../../../model/chain/types.ts";
import type { DownloadAnswer, DownloadEncoding, PeerLink } from "../../../model/peer.ts";
import { Answers } from "../../peer/answers.ts";
import type { QuicConnection, QuicStream } from "./quic.ts";
import * as wire from "./wire.ts";

const MULTISTREAM = "/multistream/1.0.0";
const GOSSIP = "/meshsub/1.1.0";
const IDENTIFY = "/ipfs/id/1.0.0";
/**
 * Patterns that recognise the gossip topics for blocks and for transactions by one word of their names. The other parts
 * of a name vary: the chain's name, a fork digest or a version.
 */
const TOPICS = { blocks: /\/cryptarchia(?:\/[^/]+)?$/, transactions: /\/mempool(?:\/[^/]+)?$/ } as const;
const DOWNLOADS = /\/chain[_-]?sync(?:\/[^/]+)?$/;
/**
 * How often the test peer sends a request. It has to retry, because a node drops a request that it can't read, and may
 * drop all requests for a few seconds.
 */
const ATTEMPTS = 10;
const RETRY_MS = 200;
const SUBSCRIBES_MS = 10_000;
const MOST_NAMED = 10;
/**
 * To be sure that a node has processed earlier gossip, the test peer waits and then makes several requests. A node
 * handles gossip and requests in one loop, in random order, so a single answer wouldn't prove it.
 */
const FLUSH = { afterMs: 100, requests: 4 } as const;
/** The peer requests one block per download. It stops reading if a node sends many more. */
const MOST_BLOCKS = 64;
/**
 * The length that the test peer announces for an oversized message, and how much of it the peer sends. That is more
 * than the node's limit plus QUIC's receive window of 10 MB.
 */
const OVERLONG = { promised: 64 * 1024 * 1024, sentMiB: 28 } as const;

/**
 * Speaks gossipsub and the node's download protocol over one connection. It subscribes to no topic, so it joins no
 * mesh.
 */
export class Libp2pLink implements PeerLink {
  readonly #connection: QuicConnection;
  /** The name of the protocol for downloads. */
  readonly #downloads: string;
  readonly #clock: Clock;
  readonly #messages: ReturnType<typeof wire.downloadMessages>;
  readonly #answers = new Answers();
  readonly #topics = new Set<string>();
  /** The add-on closes a stream when it is garbage-collected, so streams that must stay silent are kept here. */
  readonly #silent: QuicStream[] = [];
  #gossip: ReturnType<typeof dial> | undefined;

  constructor(connection: QuicConnection, downloads: string, clock: Clock, encoding: DownloadEncoding = "bincode") {
    this.#messages = wire.downloadMessages(encoding);
    this.#connection = connection;
    this.#downloads = downloads;
    this.#clock = clock;
    void this.#accept();
  }

  /** Resolves once the node has announced its protocol for downloads, and its topic of blocks. */
  static async open(connection: QuicConnection, clock: Clock, encoding?: DownloadEncoding): Promise<Libp2pLink> {
    try {
      const protocols = wire.protocolsIn(await (await dial(connection, IDENTIFY)).reader.delimited());
      const downloads = protocols.find((name) => DOWNLOADS.test(name));
      if (!downloads) throw wire.brokenLink(`the node announces no known protocol for downloads: ${few(protocols)}`);
      const link = new Libp2pLink(connection, downloads, clock, encoding);
      await link.#subscribed("blocks");
      return link;
    } catch (thrown) {
      connection.abort();
      throw thrown;
    }
  }

  async publish(topic: keyof typeof TOPICS, message: string): Promise<void> {
    const name = await this.#subscribed(topic);
    this.#gossip ??= dial(this.#connection, GOSSIP);
    await (await this.#gossip).stream.write(wire.publication(name, Buffer.from(message, "hex")));
  }

  async download(want: HeaderId, known: readonly HeaderId[]): Promise<readonly string[] | null> {
    const asked = await this.#ask(this.#messages.blocksRequest(want, known));
    if (!asked) return null;
    const blocks: string[] = [];
    for (let message = asked.first; blocks.length < MOST_BLOCKS; message = await asked.reader.packed()) {
      const response = this.#messages.readResponse(message);
      if (response === "failure") return null;
      if (response === "end") break;
      blocks.push(bytesToHex(response));
    }
    return blocks;
  }

  async prepare(answer: DownloadAnswer): Promise<void> {
    this.#answers.prepare(answer);
  }

  async fateOf(want: HeaderId) {
    return this.#answers.fateOf(want);
  }

  async flush(): Promise<void> {
    await this.#clock.sleep(FLUSH.afterMs);
    for (let i = 0; i < FLUSH.requests; i++) {
      if (!(await this.#ask(this.#messages.tipRequest()))) throw wire.brokenLink("the node drops requests for its tip");
    }
  }

  async close(): Promise<void> {
    this.#connection.abort();
  }

  #subscribed(topic: keyof typeof TOPICS): Promise<string> {
    return waitFor({
      clock: this.#clock,
      what: `the node to announce a known topic of ${topic}`,
      timeoutMs: SUBSCRIBES_MS,
      intervalMs: 20,
      code: "NR-PEER-LINK",
      look: () => {
        // Use the newest matching topic, because a node announces new topics when it enters a new era.
        const value = [...this.#topics].findLast((name) => TOPICS[topic].test(name));
        return value ? { done: true, value } : { done: false, seen: few([...this.#topics]) };
      },
    });
  }

  /** Returns the first message of the answer, or null if the node drops the request each time. */
  async #ask(request: Uint8Array): Promise<{ readonly first: Uint8Array; readonly reader: wire.MessageReader } | null> {
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      await this.#clock.sleep(attempt * RETRY_MS);
      const { stream, reader } = await dial(this.#connection, this.#downloads);
      const answer = stream.write(request).then(() => reader.packed());
      const first = await answer.catch(() => null);
      if (first) return { first, reader };
    }
    return null;
  }

  async #accept(): Promise<void> {
    for (;;) {
      // Stop if the connection has ended. The link's next call reports that as an error.
      const stream = await this.#connection.inboundStream().catch(() => null);
      if (!stream) return;
      // Ignore errors, because a node drops a stream if we decline its protocol or if it refuses our answer.
      this.#serve(stream).catch(() => undefined);
    }
  }

  async #serve(stream: QuicStream): Promise<void> {
    const reader = new wire.MessageReader(stream);
    await reader.line();
    await stream.write(wire.line(MULTISTREAM));
    let protocol = await reader.line();
    const { publicKey } = this.#connection;
    const spoken = [GOSSIP, this.#downloads, ...(publicKey ? [IDENTIFY] : [])];
    for (; !spoken.includes(protocol); protocol = await reader.line()) {
      await stream.write(wire.line("na"));
    }
    await stream.write(wire.line(protocol));
    // Since release 0.3, a node downloads only from peers that have announced the protocol for it.
    if (publicKey && protocol === IDENTIFY) {
      await stream.write(wire.identification(publicKey, spoken));
      return await stream.finishWrite();
    }
    while (protocol === GOSSIP) for (const topic of wire.topicsIn(await reader.delimited())) this.#topics.add(topic);
    const want = this.#messages.wantedIn(await reader.packed());
    if (want !== null) return await this.#answers.give(want, (answer) => this.#send(stream, answer));
    await stream.write(this.#messages.noTip());
    await stream.finishWrite();
  }

  async #send(stream: QuicStream, { want, delayMs, blocks, ending }: DownloadAnswer): Promise<boolean> {
    if (delayMs) await this.#clock.sleep(delayMs);
    for (const block of blocks) await stream.write(this.#messages.blockResponse(Buffer.from(block, "hex")));
    if (ending === "overlong") return await sendOverlong(stream);
    if (ending === "silence") {
      this.#silent.push(stream);
      return false;
    }
    const last = ending === "refusal" ? this.#messages.notFound(want) : this.#messages.endResponse();
    await stream.write(ending === "break" ? last.subarray(0, -1) : last);
    await stream.finishWrite();
    return false;
  }
}

const few = (names: readonly string[]) => names.slice(0, MOST_NAMED).join(", ") || "none";

/** Opens a stream, and agrees on its protocol. */
async function dial(connection: QuicConnection, protocol: string) {
  const stream = await connection.outboundStream();
  const reader = new wire.MessageReader(stream);
  await stream.write(concatBytes(wire.line(MULTISTREAM), wire.line(protocol)));
  await reader.line();
  if ((await reader.line()) !== protocol) throw wire.brokenLink(`the node doesn't speak ${protocol}`);
  return { stream, reader };
}

/** Returns true if the node keeps reading. If it refuses the length, it closes the stream and the next write fails. */
async function sendOverlong(stream: QuicStream): Promise<boolean> {
  await stream.write(new Writer().u32(OVERLONG.promised).finish());
  const mebibyte = new Uint8Array(1024 * 1024);
  for (let i = 0; i < OVERLONG.sentMiB; i++) await stream.write(mebibyte);
  await stream.resetWrite();
  return true;
}

/** A QUIC endpoint behind the stand-in's own UDP port, and libp2p's framing of its streams. */

import { randomBytes } from "node:crypto";
import { createSocket, type Socket } from "node:dgram";
import { createRequire } from "node:module";
import { fromHex, text } from "../crypto/bytes.ts";
import { ed25519PublicKey } from "../crypto/keys.ts";
import type { Remote } from "./wire.ts";

interface RawStream {
  read(most: number): Promise<Uint8Array | null | undefined>;
  write(bytes: Uint8Array): Promise<void>;
  finishWrite(): Promise<void>;
  stopRead(): Promise<void>;
}

export interface Connection {
  inboundStream(): Promise<RawStream>;
  outboundStream(): Promise<RawStream>;
}

const MAX_MESSAGE = 16 * 1024 * 1024;
const LOOPBACK = "127.0.0.1";

/** Starts a QUIC server, and returns the function that passes a datagram to it. */
export function listen(
  reply: (datagram: Buffer, to: Remote) => void,
  meet: (connection: Connection) => void,
): (datagram: Buffer, from: Remote) => void {
  const system = `${process.platform}-${process.arch}${process.platform === "linux" ? "-gnu" : ""}`;
  const { QuinnConfig, Server } = createRequire(import.meta.url)(`@chainsafe/libp2p-quic-${system}`);
  const secret = randomBytes(32).toString("hex");
  const config = new QuinnConfig({
    privateKeyProto: fromHex(`08011240${secret}${ed25519PublicKey(secret)}`),
    handshakeTimeout: 15_000,
    shutdownTimeout: 1_000,
    maxIdleTimeout: 30_000,
    keepAliveInterval: 3_000,
    maxConcurrentStreamLimit: 256,
    maxStreamData: 10_000_000,
    maxConnectionData: 15_000_000,
    receiveBufferSize: 500_000,
    sendBufferSize: 500_000,
  });
  const server = new Server(config, LOOPBACK, 0);
  const accept = () => server.inboundConnection().then(meet, ignore).then(accept);
  accept();
  // The server tells its clients apart by their ports, so each gets a socket of its own.
  const sockets = new Map<string, Socket>();
  return (datagram, from) => {
    const key = `${from.address}:${from.port}`;
    const socket =
      sockets.get(key) ??
      createSocket("udp4", (answer) => reply(answer, from))
        .on("error", ignore)
        .bind(0, LOOPBACK);
    sockets.set(key, socket);
    socket.send(datagram, server.port(), LOOPBACK);
  };
}

export function ignore(): void {}

function varint(value: number): number[] {
  return value < 128 ? [value] : [(value & 127) | 128, ...varint(value >> 7)];
}

export const delimited = (bytes: Buffer): Buffer => Buffer.concat([Buffer.from(varint(bytes.length)), bytes]);

/** Encodes a length-delimited field of a protobuf message. */
export const field = (number: number, bytes: Buffer) => Buffer.concat([Buffer.of(number * 8 + 2), delimited(bytes)]);

export class Stream {
  readonly raw: Partial<RawStream>;
  private held = Buffer.alloc(0);

  /** @param source a stream, or a buffer with length-prefixed parts */
  constructor(source: RawStream | Buffer) {
    this.raw = Buffer.isBuffer(source) ? {} : source;
    if (Buffer.isBuffer(source)) this.held = Buffer.from(source);
  }

  async take(count: number): Promise<Buffer> {
    if (count > MAX_MESSAGE) throw new Error("the message is too long");
    const chunks: Uint8Array[] = [this.held];
    for (let length = this.held.length; length < count; ) {
      const chunk = await this.raw.read?.(65_536);
      if (!chunk) throw new Error("unexpected end of stream");
      length += chunk.length;
      chunks.push(chunk);
    }
    const all = Buffer.concat(chunks);
    this.held = all.subarray(count);
    return all.subarray(0, count);
  }

  async delimited(): Promise<Buffer> {
    let length = 0;
    for (let factor = 1; ; factor *= 128) {
      const byte = (await this.take(1)).readUInt8();
      length += (byte & 127) * factor;
      if (byte < 128) return await this.take(length);
    }
  }

  async packed(): Promise<Buffer> {
    return await this.take((await this.take(4)).readUInt32LE());
  }

  async write(...parts: Buffer[]): Promise<void> {
    await this.raw.write?.(Buffer.concat(parts));
  }

  /** Sends a line of the protocol's negotiation. */
  say(line: string): Promise<void> {
    return this.write(delimited(text(`${line}\n`)));
  }

  async hear(): Promise<string> {
    return (await this.delimited()).toString().trimEnd();
  }

  async close(): Promise<void> {
    await Promise.allSettled([this.raw.finishWrite?.(), this.raw.stopRead?.()]);
  }
}

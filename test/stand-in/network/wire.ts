import { randomBytes } from "node:crypto";
import { createSocket, type Socket } from "node:dgram";
import { setTimeout as sleep } from "node:timers/promises";
import { deflateRawSync, inflateRawSync } from "node:zlib";

export interface Remote {
  address: string;
  port: number;
}

const MAGIC = 0x6c62_7331;
const HEAD = 14;
const PART_BYTES = 8_000;
/** The receiver drops fragments if more than this arrives in one burst. */
const BURST_PARTS = 8;
const PATIENCE_MS = 5_000;
/** A fragmented value is resent after each of these delays until the receiver acknowledges it. */
const REPEAT_AFTER_MS = [100, 400, 1_600];

/** Sends values over UDP, splitting large ones into fragments. */
export class Wire {
  private readonly socket: Socket = createSocket({ type: "udp4", recvBufferSize: 2 ** 22 });
  private readonly unconfirmed = new Set<string>();
  private readonly incomplete = new Map<string, { parts: Buffer[]; missing: number; since: number }>();

  /** Receives the datagrams that don't come from another stand-in node. */
  onForeign: (datagram: Buffer, from: Remote) => void = () => {};

  /** Resolves when the port is bound, and rejects if it is taken. */
  async open(host: string, port: number, receive: (message: unknown, from: Remote) => void): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.socket.once("error", reject);
    this.socket.bind({ address: host, port, exclusive: true }, resolve);
    await promise;
    this.socket.off("error", reject);
    // On some systems, sending to a peer that is down raises an error. Ignore it: the peer may come back.
    this.socket.on("error", () => {});
    this.socket.on("message", (datagram, from) => {
      if (datagram.length < HEAD || datagram.readUInt32BE() !== MAGIC) return this.onForeign(datagram, from);
      const message = this.join(datagram, from);
      if (message !== undefined) receive(message, from);
    });
  }

  async send(message: unknown, remote: Remote): Promise<void> {
    const body = deflateRawSync(JSON.stringify(message), { level: 1 });
    const count = Math.ceil(body.length / PART_BYTES);
    const name = randomBytes(6);
    if (count === 1) return this.sendPart(name, 0, 1, body, remote);
    const key = name.toString("hex");
    this.unconfirmed.add(key);
    for (const pause of REPEAT_AFTER_MS) {
      for (let index = 0; index < count && this.unconfirmed.has(key); index++) {
        this.sendPart(name, index, count, body.subarray(index * PART_BYTES, (index + 1) * PART_BYTES), remote);
        if (index % BURST_PARTS === BURST_PARTS - 1) await sleep(1);
      }
      if (this.unconfirmed.has(key)) await sleep(pause);
      if (!this.unconfirmed.has(key)) return;
    }
    this.unconfirmed.delete(key);
  }

  sendForeign(datagram: Buffer, { address, port }: Remote): void {
    this.socket.send(datagram, port, address, () => {});
  }

  private sendPart(name: Buffer, index: number, count: number, part: Buffer, { address, port }: Remote): void {
    const head = Buffer.alloc(HEAD);
    head.writeUInt32BE(MAGIC);
    name.copy(head, 4);
    head.writeUInt16BE(index, 10);
    head.writeUInt16BE(count, 12);
    this.socket.send([head, part], port, address, () => {});
  }

  private join(datagram: Buffer, from: Remote): unknown {
    const index = datagram.readUInt16BE(10);
    const count = datagram.readUInt16BE(12);
    const part = datagram.subarray(HEAD);
    const name = datagram.subarray(4, 10);
    if (count === 0) this.unconfirmed.delete(name.toString("hex"));
    if (count < 2) return unpack(part);
    const now = Date.now();
    for (const [key, { since }] of this.incomplete) if (now - since > PATIENCE_MS) this.incomplete.delete(key);
    const key = `${from.address}:${from.port}/${name.toString("hex")}`;
    const message = this.incomplete.get(key) ?? { parts: [], missing: count, since: now };
    this.incomplete.set(key, message);
    if (!message.parts[index]) message.missing--;
    message.parts[index] = part;
    if (message.missing) return undefined;
    this.incomplete.delete(key);
    this.sendPart(name, 0, 0, Buffer.alloc(0), from);
    return unpack(Buffer.concat(message.parts));
  }
}

function unpack(body: Buffer): unknown {
  try {
    return JSON.parse(inflateRawSync(body).toString());
  } catch {
    return undefined;
  }
}

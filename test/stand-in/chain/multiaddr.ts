import { isIPv4 } from "node:net";
import { text, u8 } from "../crypto/bytes.ts";

export interface Address {
  host: string;
  port: number;
  /** The peer id, if the address includes one. */
  peer: string | undefined;
}

/** Reads `/ip4/A/udp/P/quic-v1` and `/dns4/NAME/udp/P/quic-v1`, with or without `/p2p/ID`. */
export function parseMultiaddr(address: string): Address | null {
  const parts = /^\/(ip4|dns4?)\/([^/]+)\/udp\/(\d{1,5})(?:\/quic-v1)?(?:\/p2p\/(\w+))?$/.exec(address);
  if (!parts) return null;
  const [, kind, host, port, peer] = parts as unknown as [string, string, string, string, string | undefined];
  if (Number(port) > 65_535) return null;
  return kind === "ip4" && !isIPv4(host) ? null : { host, port: Number(port), peer };
}

export function multiaddrBytes(address: string): Buffer {
  const parsed = parseMultiaddr(address);
  if (!parsed) throw new Error("invalid multiaddr");
  const { host, port } = parsed;
  const name = isIPv4(host)
    ? Buffer.from([4, ...host.split(".").map(Number)])
    : Buffer.concat([Buffer.from([54]), u8(host.length), text(host)]);
  return Buffer.concat([name, Buffer.from([0x91, 0x02, port >> 8, port & 255, 0xcd, 0x03])]);
}

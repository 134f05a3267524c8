/** Connects to nodes with the native part of `@chainsafe/libp2p-quic`, which wraps the node's own QUIC library. */

import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { brotliDecompressSync } from "node:zlib";
import { hexToBytes } from "../../../core/bytes.ts";
import { must } from "../../../core/errors.ts";
import { temporaryFolder } from "../../../host/files/temporary-folder.ts";
import { publicKeyOf } from "../../../model/chain/keys.ts";
import type { PeerContact } from "../../../model/peer.ts";
import { findAddon } from "./addon.ts";

export interface QuicStream {
  /** Returns null at the end of the stream. */
  read(most: number): Promise<Uint8Array | null | undefined>;
  write(bytes: Uint8Array): Promise<void>;
  finishWrite(): Promise<void>;
  resetWrite(): Promise<void>;
}

export interface QuicConnection {
  /** The key of this end, in libp2p's encoding. Absent if the link doesn't identify itself. */
  readonly publicKey?: Uint8Array;
  inboundStream(): Promise<QuicStream>;
  outboundStream(): Promise<QuicStream>;
  abort(): void;
}

interface Addon {
  readonly QuinnConfig: new (settings: object) => object;
  readonly Client: new (
    config: object,
    family: 0,
  ) => { outboundConnection(host: string, port: number): Promise<QuicConnection>; abort(): void };
  readonly Server: new (
    config: object,
    host: string,
    port: number,
  ) => { inboundConnection(): Promise<QuicConnection>; port(): number; abort(): Promise<void> };
}

let loaded: Addon | undefined;

/** @param folder holds a temporary copy of the embedded add-on, because only a file can be loaded */
export function loadAddon(folder: string): Addon {
  if (loaded) return loaded;
  const found = must(findAddon(), "the add-on for QUIC");
  const module = { exports: {} };
  if (typeof found === "string") process.dlopen(module, found);
  else {
    using unpacked = temporaryFolder(".quic-", folder);
    const path = join(unpacked.path, "quic.node");
    writeFileSync(path, brotliDecompressSync(found));
    process.dlopen(module, path);
  }
  loaded = module.exports as Addon;
  return loaded;
}

/** The starts of an Ed25519 key pair and of a public key in libp2p's encoding. */
const PUBLIC_KEY = Uint8Array.of(8, 1, 18, 32);
const KEY_PAIR = Uint8Array.of(8, 1, 18, 64);

/** Returns the settings of an endpoint with a new identity, so that a node sees each link as a different peer. */
export function newIdentity({ QuinnConfig }: Addon, secret = randomBytes(32)): object {
  return new QuinnConfig({
    privateKeyProto: Buffer.concat([KEY_PAIR, secret, hexToBytes(publicKeyOf(secret))]),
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
}

export function dialler(folder: string): (to: Pick<PeerContact, "host" | "port">) => Promise<QuicConnection> {
  const addon = loadAddon(folder);
  return async ({ host, port }) => {
    const secret = randomBytes(32);
    const client = new addon.Client(newIdentity(addon, secret), 0);
    const connection = await client.outboundConnection(host, port);
    return {
      publicKey: Buffer.concat([PUBLIC_KEY, hexToBytes(publicKeyOf(secret))]),
      inboundStream: () => connection.inboundStream(),
      outboundStream: () => connection.outboundStream(),
      abort() {
        connection.abort();
        client.abort();
      },
    };
  };
}

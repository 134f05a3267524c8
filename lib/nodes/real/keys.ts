import { bytesToHex, concatBytes, hexToBytes } from "../../core/bytes.ts";
import { publicKeyOf } from "../../model/chain/keys.ts";
import { fromLittleEndian, toLittleEndian } from "../../model/chain/scalars.ts";
import type { Hex32 } from "../../model/chain/types.ts";
import { permute } from "./poseidon2.ts";

/** A key pair in the format of the node's key store. */
export interface KeyPair {
  /** The tag in the configuration. `Zk` keys own notes and stake, `Ed25519` keys sign. */
  readonly type: "Zk" | "Ed25519";
  readonly secret: Hex32;
  readonly public: Hex32;
}

/** Converts a short string to a field element. */
export function elementOf(text: string): bigint {
  return fromLittleEndian(new TextEncoder().encode(text));
}

/** Writes a field element as 32 little-endian bytes. */
export function elementHex(element: bigint): Hex32 {
  return bytesToHex(toLittleEndian(element));
}

/** Reads a field element from little-endian hex. */
export function elementFromHex(hex: Hex32): bigint {
  return fromLittleEndian(hexToBytes(hex));
}

/** Derives a key pair from a secret field element. Each node generation uses a different `domain`. */
export function zkKeyPair(domain: bigint, secret: bigint): KeyPair {
  return { type: "Zk", secret: elementHex(secret), public: elementHex(permute([domain, secret, 0n])[0]) };
}

/** Derives an Ed25519 key pair from a 32-byte seed. */
export function signingKey(secret: Uint8Array): KeyPair {
  return { type: "Ed25519", secret: bytesToHex(secret), public: publicKeyOf(secret) };
}

const BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";
/** The prefix of a 36-byte "identity" multihash that contains a protobuf-encoded Ed25519 key. */
const PEER_ID_HEAD = hexToBytes("002408011220");

/** Returns the libp2p id of a public key. */
export function peerId(key: Hex32): string {
  const bytes = concatBytes(PEER_ID_HEAD, hexToBytes(key));
  let text = "";
  for (let rest = BigInt(`0x${bytesToHex(bytes)}`); rest > 0n; rest /= 58n) text = BASE58[Number(rest % 58n)] + text;
  // Base 58 writes each leading zero byte as a 1; there is exactly one.
  return `1${text}`;
}

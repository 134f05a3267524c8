import { createPrivateKey, createPublicKey, type KeyObject, sign, verify } from "node:crypto";
import { fromHex, text } from "./bytes.ts";
import { FIELD, permute } from "./poseidon2.ts";

/** Reads a little-endian number. */
export const fromLittleEndian = (bytes: Uint8Array): bigint =>
  BigInt(`0x${Buffer.from(bytes).reverse().toString("hex") || "0"}`);

export const toLittleEndianHex = (value: bigint): string =>
  fromHex(value.toString(16).padStart(64, "0")).reverse().toString("hex");

/** Derives the public key of a note's owner. */
export const zkPublicKey = (secret: string): string =>
  toLittleEndianHex(permute([fromLittleEndian(text("KDF")), fromLittleEndian(fromHex(secret)) % FIELD, 0n])[0]);

/** The DER prefix that precedes the 32 bytes of an Ed25519 key. */
const SECRET_PREFIX = fromHex("302e020100300506032b657004220420");
const PUBLIC_PREFIX = fromHex("302a300506032b6570032100");

const secretKey = (secret: string): KeyObject =>
  createPrivateKey({ key: Buffer.concat([SECRET_PREFIX, fromHex(secret)]), format: "der", type: "pkcs8" });

export const ed25519PublicKey = (secret: string): string =>
  createPublicKey(secretKey(secret)).export({ format: "der", type: "spki" }).subarray(-32).toString("hex");

export const ed25519Sign = (secret: string, message: string): string =>
  sign(null, fromHex(message), secretKey(secret)).toString("hex");

export function ed25519Verify(publicKey: string, message: string, signature: string): boolean {
  const key = createPublicKey({
    key: Buffer.concat([PUBLIC_PREFIX, fromHex(publicKey)]),
    format: "der",
    type: "spki",
  });
  return verify(null, fromHex(message), key, fromHex(signature));
}

/** Derives a node's libp2p peer id from its public key. */
export function peerId(publicKey: string): string {
  const digits = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";
  let name = "";
  for (let rest = BigInt(`0x002408011220${publicKey}`); rest > 0n; rest /= 58n)
    name = digits[Number(rest % 58n)] + name;
  return `1${name}`;
}

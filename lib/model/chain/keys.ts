import { createPrivateKey, createPublicKey, type KeyObject, sign, verify } from "node:crypto";
import { BoundedMap } from "../../core/bounded-map.ts";
import { equalBytes, hexToBytes } from "../../core/bytes.ts";
import { CodedError } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import { decodePoint, hasSmallOrder } from "./edwards25519.ts";
import type { Hex32 } from "./types.ts";

/** An Ed25519 key pair for signing. */
export interface Signer {
  /** Ed25519 public key. */
  readonly key: Hex32;
  /** Returns a signature of 64 bytes. */
  sign(message: Uint8Array): Uint8Array;
}

/** Returns the signer of a 32-byte secret seed. Creating one costs as much as a signature, so reuse it. */
export function signerOf(secret: Uint8Array): Signer {
  if (secret.length !== 32) {
    throw new CodedError("NR-CORE-INTERNAL", `an Ed25519 secret has 32 bytes, not ${secret.length}`);
  }
  importSecret ??= takesPartialJwk() ? (each) => withoutStacks(() => fromPartialJwk(each)) : fromDer;
  const { privateKey, key } = importSecret(secret);
  return { key, sign: (message) => rememberSignature(key, message, new Uint8Array(sign(null, message, privateKey))) };
}

/** Returns the Ed25519 public key of a 32-byte secret seed. */
export function publicKeyOf(secret: Uint8Array): Hex32 {
  return signerOf(secret).key;
}

const JWK = { kty: "OKP", crv: "Ed25519" } as const;

/** The PKCS #8 encoding of an Ed25519 key, up to its secret (RFC 8410, section 7). */
const PKCS8_START = Buffer.from("302e020100300506032b657004220420", "hex");

interface KeyPair {
  readonly privateKey: KeyObject;
  readonly key: Hex32;
}

/** The fastest import that works on this runtime. */
let importSecret: ((secret: Uint8Array) => KeyPair) | undefined;

function fromDer(secret: Uint8Array): KeyPair {
  return pairOf(createPrivateKey({ key: Buffer.concat([PKCS8_START, secret]), format: "der", type: "pkcs8" }));
}

/** Imports a JSON web key without its public half, which OpenSSL computes. Node 22 takes eight times as long for DER. */
function fromPartialJwk(secret: Uint8Array): KeyPair {
  const d = Buffer.from(secret).toString("base64url");
  return pairOf(createPrivateKey({ key: { ...JWK, d, x: "" }, format: "jwk" }));
}

/**
 * Tests whether this runtime imports a JSON web key without its public half. The standard requires that half, and newer
 * versions of Node refuse a key that lacks it.
 */
function takesPartialJwk(): boolean {
  const secret = new Uint8Array(32);
  try {
    return fromPartialJwk(secret).key === fromDer(secret).key;
  } catch {
    return false;
  }
}

function pairOf(privateKey: KeyObject): KeyPair {
  const { x = "" } = privateKey.export({ format: "jwk" });
  return { privateKey, key: Buffer.from(x, "base64url").toString("hex") };
}

/** Node checks the type of a key by throwing and catching errors. Their stack traces would take a fifth of the time. */
function withoutStacks<T>(work: () => T): T {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    return work();
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/** Returns true if `key` is a canonically encoded point and not of small order, which would let anyone sign. */
export function isSoundKey(key: Hex32): boolean {
  const point = /^[0-9a-f]{64}$/i.test(key) ? decodePoint(hexToBytes(key)) : null;
  return point !== null && !hasSmallOrder(point);
}

/** Caches the result of {@link importKey} for each wallet and node. */
const publicKeys = new BoundedMap<Hex32, KeyObject | null>(4_096);

function importKey(key: Hex32): KeyObject | null {
  if (!isSoundKey(key)) return null;
  return createPublicKey({ key: { ...JWK, x: Buffer.from(key, "hex").toString("base64url") }, format: "jwk" });
}

interface OwnSignature {
  readonly key: Hex32;
  readonly message: Uint8Array;
  readonly signature: Uint8Array;
  /** Returns true if `key` belongs to the secret that created the signature. */
  readonly ownsKey: () => boolean;
}

/**
 * Recent signatures that this process created, indexed by one of their bytes. The nodes of a simulation would otherwise
 * spend a sixth of their time verifying them.
 */
const ownSignatures: OwnSignature[] = [];
const indexOf = (signature: Uint8Array) => signature[32] as number;

/** Records a new signature, and returns it. Keeps copies, in case the caller changes the bytes. */
export function rememberSignature(
  key: Hex32,
  message: Uint8Array,
  signature: Uint8Array,
  ownsKey = (): boolean => true,
): Uint8Array {
  const copies = { message: new Uint8Array(message), signature: new Uint8Array(signature) };
  ownSignatures[indexOf(signature)] = { key, ...copies, ownsKey };
  return signature;
}

/** Returns true if `signature` is the key's signature of `message`. Never throws, even for a malformed key. */
export function verifySignature(key: Hex32, message: Uint8Array, signature: Uint8Array): boolean {
  if (signature.length !== 64) return false;
  const own = ownSignatures[indexOf(signature)];
  const isOwn = own?.key === key && equalBytes(own.signature, signature) && equalBytes(own.message, message);
  if (isOwn && own.ownsKey()) return true;
  const imported = getOrMake(publicKeys, key, importKey);
  return imported !== null && verify(null, message, imported, signature);
}

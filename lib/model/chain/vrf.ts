import { BoundedMap } from "../../core/bounded-map.ts";
import { bytesToHex, concatBytes, equalBytes, hexToBytes } from "../../core/bytes.ts";
import { must } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import {
  addPoints,
  BASE_POINT,
  clearCofactor,
  decodePoint,
  encodePoint,
  hasSmallOrder,
  multiplyPoint,
  type Point,
} from "./edwards25519.ts";
import { type Signer, signerOf } from "./keys.ts";
import { expandSecret, fromLittleEndian, ORDER, sha512, toLittleEndian } from "./scalars.ts";

/**
 * ECVRF-EDWARDS25519-SHA512-TAI of RFC 9381: a keyed hash that only the key's owner can compute, but everyone can
 * verify. Not constant-time, because the keys of a test network are derived from its public seed.
 */

/** The length of a proof: Gamma (32), challenge (16) and response (32). */
export const VRF_PROOF_BYTES = 80;

/** The domain separators of the three hashes. Each is the second byte of its hash's input. */
const DOMAIN = { point: 1, challenge: 2, output: 3 } as const;

function digest(domain: number, ...parts: readonly Uint8Array[]): Uint8Array {
  return sha512(Uint8Array.of(0x03, domain), ...parts, Uint8Array.of(0x00));
}

/** An Ed25519 key pair, expanded for use with the VRF. */
export interface VrfKey extends Signer {
  readonly keyBytes: Uint8Array;
  readonly scalar: bigint;
  readonly prefix: Uint8Array;
}

/** Keys from {@link vrfKey}. Only their draws are cached, because the parts of a forged key may not match. */
const genuine = new WeakSet<VrfKey>();

export function vrfKey(secret: Uint8Array): VrfKey {
  const signer = signerOf(secret);
  const key = { ...signer, keyBytes: hexToBytes(signer.key), ...expandSecret(secret) };
  genuine.add(key);
  return key;
}

/** Increments a counter until the hash is a curve point, then clears the cofactor (RFC 9381 §5.4.1.1). */
function hashToPoint(key: Uint8Array, alpha: Uint8Array): Point {
  for (let counter = 0; counter < 256; counter++) {
    const point = decodePoint(digest(DOMAIN.point, key, alpha, Uint8Array.of(counter)).subarray(0, 32));
    if (point && !hasSmallOrder(point)) return clearCofactor(point);
  }
  return must<Point>(undefined, "a curve point among 256 digests");
}

function challenge(...encodedPoints: readonly Uint8Array[]): Uint8Array {
  return digest(DOMAIN.challenge, ...encodedPoints).subarray(0, 16);
}

/** Derives the VRF output from a proof's point Gamma (RFC 9381 §5.2). */
function outputOf(gamma: Point): Uint8Array {
  return new Uint8Array(digest(DOMAIN.output, encodePoint(clearCofactor(gamma))));
}

/** A VRF output, and the intermediate values needed to prove it. */
interface Draw {
  readonly hashed: Point;
  readonly gamma: Point;
  readonly output: Uint8Array;
  proof?: Uint8Array;
}

/**
 * Recent draws by key and input. A node that wins a slot goes on to prove the same draw, the other nodes of a simulation
 * then verify it, and further simulations with the same seed repeat it.
 */
const draws = new BoundedMap<string, Draw>(4_096);

function drawId(key: Uint8Array, alpha: Uint8Array): string {
  return bytesToHex(concatBytes(key, alpha));
}

function draw(secret: VrfKey, alpha: Uint8Array): Draw {
  const compute = (): Draw => {
    const hashed = hashToPoint(secret.keyBytes, alpha);
    const gamma = multiplyPoint(hashed, secret.scalar);
    return { hashed, gamma, output: outputOf(gamma) };
  };
  return genuine.has(secret) ? getOrMake(draws, drawId(secret.keyBytes, alpha), compute) : compute();
}

/** Returns only the 64-byte output, which a node computes in every slot. */
export function vrfEvaluate(secret: VrfKey, alpha: Uint8Array): Uint8Array {
  return draw(secret, alpha).output;
}

/** Returns the output with its proof (RFC 9381 §5.1), which a node needs when it has won. */
export function vrfProve(secret: VrfKey, alpha: Uint8Array): { proof: Uint8Array; output: Uint8Array } {
  const drawn = draw(secret, alpha);
  drawn.proof ??= proofOf(secret, drawn);
  return { proof: drawn.proof.slice(), output: drawn.output };
}

function proofOf(secret: VrfKey, { hashed, gamma }: Draw): Uint8Array {
  const [h, gammaBytes] = [encodePoint(hashed), encodePoint(gamma)];
  const nonce = fromLittleEndian(sha512(secret.prefix, h)) % ORDER;
  // An Ed25519 signature of h uses the same nonce, and starts with the nonce times the base point.
  const u = secret.sign(h).subarray(0, 32);
  const c = challenge(secret.keyBytes, h, gammaBytes, u, encodePoint(multiplyPoint(hashed, nonce)));
  return concatBytes(gammaBytes, c, toLittleEndian((nonce + fromLittleEndian(c) * secret.scalar) % ORDER));
}

/**
 * Returns the output that `proof` proves for `alpha` under `key` (RFC 9381 §5.3). Returns null for an invalid proof: a
 * point that isn't canonical, a key of small order, a response that isn't below the group's order, or a wrong
 * challenge.
 */
export function vrfVerify(key: Uint8Array, alpha: Uint8Array, proof: Uint8Array): Uint8Array | null {
  if (proof.length !== VRF_PROOF_BYTES || key.length !== 32) return null;
  const known = draws.get(drawId(key, alpha));
  if (known?.proof && equalBytes(known.proof, proof)) return known.output;

  const [gammaBytes, c] = [proof.subarray(0, 32), proof.subarray(32, 48)];
  const [keyPoint, gamma, s] = [decodePoint(key), decodePoint(gammaBytes), fromLittleEndian(proof.subarray(48))];
  if (!keyPoint || hasSmallOrder(keyPoint) || !gamma || s >= ORDER) return null;
  const hashed = hashToPoint(key, alpha);
  const commitment = (base: Point, product: Point) =>
    encodePoint(addPoints(multiplyPoint(base, s), multiplyPoint(product, -fromLittleEndian(c))));
  const [u, v] = [commitment(BASE_POINT, keyPoint), commitment(hashed, gamma)];
  return equalBytes(challenge(key, encodePoint(hashed), gammaBytes, u, v), c) ? outputOf(gamma) : null;
}

import { hexToBytes } from "../../core/bytes.ts";
import { publicKeyOf, rememberSignature, type Signer } from "./keys.ts";
import { expandSecret, fromLittleEndian, ORDER, sha512, toLittleEndian } from "./scalars.ts";
import type { Hex32 } from "./types.ts";

/** A scalar r and the point R = r B. */
interface Nonce {
  readonly scalar: bigint;
  readonly point: Uint8Array;
}

let nonce: Nonce | undefined;

/**
 * Returns a fast signer for a key that needs no secrecy, such as one derived from a run's public seed. A signature
 * takes 3 us instead of the 50 to 60 us of {@link signerOf}, which are most of the cost of a generated transaction.
 *
 * An Ed25519 signature is a point R and a number S with S B = R + H(R, A, M) A, and verification checks nothing else
 * (RFC 8032, section 5.1.7). A new R for each message only keeps the key secret. Here R is always the same, so a
 * signature costs only a hash and a multiplication. Two such signatures reveal the key: never use this for a secret
 * key.
 *
 * @param key the public key, if known; computing it costs as much as 50 signatures
 */
export function openSignerOf(secret: Uint8Array, key: Hex32 = publicKeyOf(secret)): Signer {
  // The nonce r and the point R = r B have the same form as a key pair, so use the key pair of the all-zero seed.
  nonce ??= { scalar: expandSecret(new Uint8Array(32)).scalar, point: hexToBytes(publicKeyOf(new Uint8Array(32))) };
  const { point, scalar: r } = nonce;
  // Computed at the first signature, because most wallets of a large genesis never sign.
  let expanded: { readonly scalar: bigint; readonly head: Uint8Array } | undefined;
  // The caller's `key` may not belong to `secret`. Deriving the true key is slow, so do it only if this process
  // verifies one of the signatures.
  let derived: Hex32 | undefined;
  const ownsKey = () => (derived ??= publicKeyOf(secret)) === key;
  return {
    key,
    sign(message) {
      expanded ??= { scalar: expandSecret(secret).scalar, head: Buffer.concat([point, hexToBytes(key)]) };
      const challenge = fromLittleEndian(sha512(expanded.head, message));
      const signature = new Uint8Array(64);
      signature.set(point);
      signature.set(toLittleEndian((r + challenge * expanded.scalar) % ORDER), 32);
      return rememberSignature(key, message, signature, ownsKey);
    },
  };
}

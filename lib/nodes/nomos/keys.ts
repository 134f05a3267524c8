import { concatBytes } from "../../core/bytes.ts";
import { fromLittleEndian } from "../../model/chain/scalars.ts";
import { elementFromHex, elementOf, type KeyPair, signingKey, zkKeyPair } from "../real/keys.ts";
import { FIELD } from "../real/poseidon2.ts";

const KDF = elementOf("NOMOS_KDF");

/** Derives a key pair from a secret field element. */
export function zkKey(secret: bigint): KeyPair {
  return zkKeyPair(KDF, secret);
}

export interface NodeKeys {
  /** Identifies the node to its peers, and signs its service declarations. */
  readonly identity: KeyPair;
  /** Owns the note with the node's stake. */
  readonly leader: KeyPair;
  /** Owns the note that the node's data-availability declaration locks. */
  readonly daNote: KeyPair;
  /** Owns the note that the node's Blend declaration locks. */
  readonly blendNote: KeyPair;
  /** Identifies the node in its service declarations. */
  readonly provider: KeyPair;
}

/** The number of identity bytes that go into each derived secret. */
const DERIVED_FROM = 14;

/** Derives all of a node's keys from its 32-byte secret identity, in the same way as the Rust framework. */
export function nodeKeys(id: Uint8Array): NodeKeys {
  const derived = (role: string) =>
    zkKey(fromLittleEndian(concatBytes(new TextEncoder().encode(role), id.subarray(0, DERIVED_FROM))));
  const identity = signingKey(id);
  return {
    identity,
    leader: derived("ld"),
    daNote: derived("da"),
    blendNote: derived("bn"),
    provider: zkKey(elementFromHex(identity.public) % FIELD),
  };
}

/** Returns the keys of the first `count` wallets. They are the same in every network. */
export function walletKeys(count: number): readonly KeyPair[] {
  return Array.from({ length: count }, (_, index) => zkKey(elementOf("wl") + (BigInt(index) << 16n)));
}

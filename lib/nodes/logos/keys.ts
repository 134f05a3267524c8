import { deriveBytes } from "../../core/random.ts";
import type { BoundNode } from "../../model/backend/binding.ts";
import { fromLittleEndian } from "../../model/chain/scalars.ts";
import { elementFromHex, elementHex, elementOf, type KeyPair, signingKey, zkKeyPair } from "../real/keys.ts";
import { FIELD, permute } from "../real/poseidon2.ts";

/** A public key is the hash of its secret. With private notes, a nullifier key is an intermediate step between them. */
export const KEY_RULES = ["direct", "nullifier"] as const;
export type KeyRule = (typeof KEY_RULES)[number];

const KDF = elementOf("KDF");
const NULLIFIER_KDF = elementOf("NF_KDF_V1");

/**
 * The all-zero secret key. A node's key store also uses this value as the key's name. Proofs pad their list of keys
 * with it. A wallet refuses to make a proof for an empty list, but a proof for only this key is equivalent.
 */
export const PADDING_KEY = "00".repeat(32);

/** Derives a key pair from a secret field element. */
export function zkKey(secret: bigint, rule: KeyRule = "direct"): KeyPair {
  if (rule === "direct") return zkKeyPair(KDF, secret);
  return { ...zkKeyPair(KDF, nullifierKey(secret)), secret: elementHex(secret) };
}

/** Returns the key that makes the nullifiers of private notes, and with which they enter the lottery. */
export function nullifierKey(secret: bigint): bigint {
  return permute([NULLIFIER_KDF, secret, 0n])[0];
}

/** Returns key pairs with the same secrets, and the public keys that this rule gives. */
export function underRule(keys: readonly KeyPair[], rule: KeyRule): readonly KeyPair[] {
  return rule === "direct" ? keys : keys.map(({ secret }) => zkKey(elementFromHex(secret), rule));
}

/** Derives the key pair with these names from the run's public seed. */
export function derivedKey(seed: string, ...names: readonly (string | number)[]): KeyPair {
  return zkKey(fromLittleEndian(deriveBytes(seed, "logos", ...names)) % FIELD);
}

export interface NodeKeys {
  /** Identifies the node to its peers. */
  readonly peer: KeyPair;
  /** Owns the note with the node's stake. */
  readonly stake: KeyPair;
  /** Owns the notes that pay the node's transaction fees. */
  readonly fees: KeyPair;
  readonly blend: KeyPair;
  /** Identifies the node in Blend's proofs. It follows directly from the secret of `blend`, under every rule. */
  readonly zkId: string;
  readonly blendSigning: KeyPair;
}

/** Derives the keys of a node from the run's public seed. */
export function nodeKeys(seed: string, name: string, rule?: KeyRule): NodeKeys {
  const bytes = (role: string) => deriveBytes(seed, "logos", name, role);
  const zk = (role: string, by = rule) => zkKey(fromLittleEndian(bytes(role)) % FIELD, by);
  const blend = zk("blend");
  return {
    peer: signingKey(bytes("peer")),
    stake: zk("stake"),
    fees: zk("fees"),
    blend,
    zkId: (rule === "nullifier" ? zk("blend", "direct") : blend).public,
    blendSigning: signingKey(bytes("blend-signing")),
  };
}

export interface KeyedNode {
  readonly bound: BoundNode;
  readonly keys: NodeKeys;
}

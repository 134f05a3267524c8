import { fromLittleEndian } from "../../chain/scalars.ts";
import { deriveBytes } from "../../core/random.ts";
import { elementOf, type KeyPair, signingKey, zkKeyPair } from "../real/keys.ts";
import { FIELD } from "../real/poseidon2.ts";

const KDF = elementOf("KDF");

/** Derives a key pair from a secret field element. */
export function zkKey(secret: bigint): KeyPair {
  return zkKeyPair(KDF, secret);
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
  readonly blendSigning: KeyPair;
}

/** Derives the keys of a node from the run's public seed. */
export function nodeKeys(seed: string, name: string): NodeKeys {
  const bytes = (role: string) => deriveBytes(seed, "logos", name, role);
  const zk = (role: string) => derivedKey(seed, name, role);
  return {
    peer: signingKey(bytes("peer")),
    stake: zk("stake"),
    fees: zk("fees"),
    blend: zk("blend"),
    blendSigning: signingKey(bytes("blend-signing")),
  };
}

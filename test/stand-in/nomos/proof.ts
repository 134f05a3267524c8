import { hash, text } from "../crypto/bytes.ts";
import { fromLittleEndian, toLittleEndianHex } from "../crypto/keys.ts";
import { permute } from "../crypto/poseidon2.ts";

/** The number of keys that each proof covers. */
const KEYS = 32;

export const publicKey = (secret: bigint): bigint => permute([fromLittleEndian(text("NOMOS_KDF")), secret, 0n])[0];

const NOBODY = publicKey(0n);

/** A fake proof: the hash of all inputs of a real proof, used as a point's x coordinate. */
export function proofOf(keys: bigint[], message: bigint): bigint {
  const all = [...keys, ...Array.from({ length: KEYS - keys.length }, () => NOBODY), message];
  return BigInt(`0x${hash(text(all.join()))}`) >> 8n;
}

export const isProof = (zk: { pi_a: number[] }, keys: bigint[], message: bigint): boolean =>
  Buffer.from(zk.pi_a).toString("hex") === toLittleEndianHex(proofOf(keys, message));

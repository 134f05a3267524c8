import * as v from "valibot";
import { concatBytes, hexToBytes } from "../../../core/bytes.ts";
import { CodedError } from "../../../core/errors.ts";
import { Writer } from "../../../model/chain/encoding.ts";
import type { EncodedAct } from "./act-encoding.ts";

const bytes = v.pipe(
  v.string(),
  v.regex(/^(?:[0-9a-f]{2})*$/),
  v.transform((hex): Uint8Array => hexToBytes(hex)),
);
const zk = v.pipe(
  v.object({ pi_a: bytes, pi_b: bytes, pi_c: bytes }),
  v.transform(({ pi_a, pi_b, pi_c }) => concatBytes(pi_a, pi_b, pi_c)),
);
const proofSchema = v.union([
  v.object({ ZkSig: zk }),
  v.pipe(
    v.object({ ZkTransfer: zk }),
    v.transform(({ ZkTransfer }) => ({ ZkSig: ZkTransfer })),
  ),
  v.pipe(
    v.object({ ChannelInscribe: v.object({ signature: bytes }) }),
    v.transform(({ ChannelInscribe }) => ({ Ed25519Sig: ChannelInscribe.signature })),
  ),
  v.object({ Ed25519Sig: bytes }),
  v.object({ ZkAndEd25519Sigs: v.object({ zk_sig: zk, ed25519_sig: bytes }) }),
  v.object({
    ChannelMultiSigProof: v.object({
      signatures: v.union([
        v.array(v.object({ signature: bytes, channel_key_index: v.number() })),
        v.pipe(
          v.record(v.string(), bytes),
          v.transform((map) =>
            Object.entries(map).map(([index, signature]) => ({ signature, channel_key_index: Number(index) })),
          ),
        ),
      ]),
    }),
  }),
]);

export function encodeProof(json: object): Uint8Array {
  const parsed = v.safeParse(proofSchema, json);
  if (!parsed.success)
    throw new CodedError("NR-PEER-UNTESTED", "the node's proofs have a form that the test peer doesn't know");
  const proof = parsed.output;
  if ("ZkSig" in proof) return proof.ZkSig;
  if ("Ed25519Sig" in proof) return proof.Ed25519Sig;
  if ("ZkAndEd25519Sigs" in proof)
    return concatBytes(proof.ZkAndEd25519Sigs.zk_sig, proof.ZkAndEd25519Sigs.ed25519_sig);
  const { signatures } = proof.ChannelMultiSigProof;
  const out = new Writer().u16(signatures.length);
  for (const { signature, channel_key_index: index } of signatures) out.bytes(signature).u16(index);
  return out.finish();
}

/** Returns a signed transaction as nodes gossip it. @param proofs in their JSON form */
export function encodeSigned(forkDigest: string, acts: readonly EncodedAct[], proofs: readonly object[]): Uint8Array {
  const ops = acts.flatMap((act) => [Uint8Array.of(act.opcode), act.bytes]);
  return concatBytes(hexToBytes(forkDigest), Uint8Array.of(acts.length), ...ops, ...proofs.map(encodeProof));
}

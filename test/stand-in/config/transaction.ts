import { transactionHash } from "../chain/hashes.ts";
import type { Operation, Proof, Transaction } from "../chain/types.ts";
import { hasForks, noteField } from "../command/version.ts";
import { fieldElement, hex, multiaddr } from "./common.ts";
import { choice, DecodeError, type Decoder, inside, list, parsed, string, struct, Tagged, u8, u64 } from "./decode.ts";

const bytes = parsed((text) => {
  if (text.length % 2) throw new Error("odd number of digits");
  if (/[^0-9a-fA-F]/.test(text)) throw new Error("invalid hex string");
  return text.toLowerCase();
});

export const output = struct({ value: u64, pk: fieldElement });
export const provider = {
  service_type: choice("BN", "BN"),
  locators: list(multiaddr),
  provider_id: hex(),
  zk_id: fieldElement,
};
const PAYLOADS: Record<number, Decoder<unknown>> = {
  0: struct({ inputs: list(fieldElement), outputs: list(output) }),
  17: struct({ channel_id: hex(), inscription: bytes, parent: hex(), signer: hex() }),
  18: struct({ channel_id: hex(), inputs: list(fieldElement), metadata: list(u8) }),
  32: (value, place) => struct({ ...provider, [noteField()]: fieldElement })(value, place),
  33: (value, place) => struct({ declaration_id: hex(), nonce: u64, [noteField()]: fieldElement })(value, place),
};

const operation: Decoder<Operation> = (value, place) => {
  const { opcode, payload } = struct({ opcode: u8, payload: (inner: unknown) => inner })(value, place);
  const decode = PAYLOADS[opcode];
  if (!decode) throw new DecodeError(`Unsupported opcode: ${opcode}`, place.path);
  return { opcode, payload: decode(payload, inside(place, "payload")) } as Operation;
};
export const operations = list(operation);

const zkSignature = struct({ pi_a: hex(), pi_b: hex(128), pi_c: hex() });
const PROOFS: Record<string, Decoder<unknown>> = {
  ZkSig: zkSignature,
  Ed25519Sig: hex(128),
  ZkAndEd25519Sigs: struct({ zk_sig: zkSignature, ed25519_sig: hex(128) }),
};

/** A proof is either a tagged YAML value or a JSON object with a single key. */
export const proof: Decoder<Proof> = (value, place) => {
  const [kind, content] = value instanceof Tagged ? [value.tag, value.value] : (Object.entries(value ?? {})[0] ?? []);
  const decode = PROOFS[string(kind, place)];
  if (!decode) throw new DecodeError(`unknown variant \`${kind}\``, place.path);
  return { [kind as string]: decode(content, inside(place, kind as string)) } as Proof;
};

const unbound = struct({ mantle_tx: struct({ ops: operations }), ops_proofs: list(proof) });
const bound = struct({ mantle_tx: struct({ fork_digest: hex(), ops: operations }), ops_proofs: list(proof) });

export const transaction: Decoder<Transaction> = (value, place) => {
  if (!hasForks()) {
    const { mantle_tx, ops_proofs } = unbound(value, place);
    return { hash: transactionHash(mantle_tx.ops), ops: mantle_tx.ops, proofs: ops_proofs };
  }
  const { mantle_tx, ops_proofs } = bound(value, place);
  const { fork_digest: digest, ops } = mantle_tx;
  return { hash: transactionHash(ops, digest), digest, ops, proofs: ops_proofs };
};

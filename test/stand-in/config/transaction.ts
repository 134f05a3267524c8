import { transactionHash } from "../chain/hashes.ts";
import type { Operation, Proof, Transaction } from "../chain/types.ts";
import { hasForks, isSince, mapsSignatures, noteField, thresholdField } from "../command/version.ts";
import { fieldElement, hex, multiaddr } from "./common.ts";
import {
  choice,
  DecodeError,
  type Decoder,
  inside,
  list,
  parsed,
  record,
  string,
  struct,
  Tagged,
  u8,
  u16,
  u32,
  u64,
} from "./decode.ts";

const MESSAGE_BYTES = (2 ** 21 * 7) / 8;

const bytes = parsed((text) => {
  if (text.length % 2) throw new Error("odd number of digits");
  if (/[^0-9a-fA-F]/.test(text)) throw new Error("invalid hex string");
  if (text.length > 2 * MESSAGE_BYTES) throw new Error(`more than ${MESSAGE_BYTES} bytes`);
  return text.toLowerCase();
});

export const output = struct({ value: u64, pk: fieldElement });
export const provider = {
  service_type: choice("BN", "BN"),
  locators: list(multiaddr),
  provider_id: hex(),
  zk_id: fieldElement,
};

const bounded =
  <T>(inner: Decoder<T>, most: number, least = 0): Decoder<T[]> =>
  (value, place) => {
    const items = list(inner)(value, place);
    if (items.length >= least && items.length <= most) return items;
    throw new DecodeError(`Length ${items.length} is not between ${least} and ${most}`, place.path);
  };
const inputs = bounded(fieldElement, 255);
const outputs = bounded(output, 255);
const channel_id = hex();
export const deposit = struct({ channel_id, inputs, metadata: list(u8) });

/**
 * The decoder for each opcode's payload. They are created by functions, because tests change the imitated version
 * within one process.
 */
const PAYLOADS: Record<number, () => Decoder<unknown> | null> = {
  0: () => struct({ inputs, outputs }),
  16: () =>
    struct({
      channel: hex(),
      ...(isSince("0.3.0") && { parent: hex() }),
      keys: bounded(hex(), 65_535, 1),
      posting_timeframe: u32,
      posting_timeout: u32,
      configuration_threshold: u16,
      [thresholdField()]: u16,
    }),
  17: () => struct({ channel_id, inscription: bytes, parent: hex(), signer: hex() }),
  18: () => deposit,
  19: () => (isSince("0.2.1") ? struct({ channel_id, inputs }) : struct({ channel_id, outputs, withdraw_nonce: u32 })),
  20: () => (isSince("0.2.1") ? struct({ channel_id, inputs, outputs }) : null),
  32: () => struct({ ...provider, [noteField()]: fieldElement }),
  33: () => struct({ declaration_id: hex(), nonce: u64, ...(!hasForks() && { [noteField()]: fieldElement }) }),
};

const namedOperation: Decoder<Operation> = (value, place) => {
  const { opcode, payload } = struct({ opcode: u8, payload: (inner: unknown) => inner })(value, place);
  const decode = PAYLOADS[opcode]?.();
  if (!decode) throw new DecodeError(`Unsupported opcode: ${opcode}`, place.path);
  return { opcode, payload: decode(payload, inside(place, "payload")) } as Operation;
};

/** Decodes an operation. Builds before 0.3.0 try each format in turn, so their errors name no field. */
const operation: Decoder<Operation> = (value, place) => {
  try {
    return namedOperation(value, place);
  } catch (error) {
    if (isSince("0.3.0") || !(error instanceof DecodeError)) throw error;
    throw new DecodeError("data did not match any variant of untagged enum OpDe", place.path);
  }
};
export const operations = bounded(operation, 255);

const zkSignature = struct({ pi_a: hex(), pi_b: hex(128), pi_c: hex() });
const mappedSignatures: Decoder<unknown> = (value, place) => {
  const byIndex = Object.entries(struct({ signatures: record(hex(128)) })(value, place).signatures);
  return { signatures: byIndex.map(([index, signature]) => ({ signature, channel_key_index: Number(index) })) };
};
const channelSignatures: Decoder<unknown> = (value, place) => {
  if (mapsSignatures()) return mappedSignatures(value, place);
  const read = struct({ signatures: list(struct({ signature: hex(128), channel_key_index: u16 })) })(value, place);
  const indices = read.signatures.map((one) => one.channel_key_index);
  if (indices.every((index, at) => index > (indices[at - 1] ?? -1))) return read;
  throw new DecodeError(`Signature indices are not strictly increasing: [${indices.join(", ")}].`, place.path);
};
const PROOFS: Record<string, Decoder<unknown>> = {
  ZkSig: zkSignature,
  Ed25519Sig: hex(128),
  ChannelMultiSigProof: channelSignatures,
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

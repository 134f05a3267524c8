import * as v from "valibot";
import { bytesToHex, concatBytes, hexToBytes } from "../../core/bytes.ts";
import { CodedError } from "../../core/errors.ts";
import { MAX_BLOCK_TXS, OPCODE } from "./encoding.ts";
import { check } from "./http/codec.ts";
import { headerId } from "./suite.ts";
import type { BlobId, Block, Op, OpProof, SignedTx } from "./types.ts";

/**
 * Converts transactions, blocks and blob ids to and from the node's JSON. Unknown fields are ignored, as in the real
 * node. Any other problem is a CodedError NR-CHAIN-JSON with the dotted path of the first one.
 */

/** Order of BN254's scalar field, in big-endian hex. Field elements must be below it. */
const FIELD_ORDER = "30644e72e131a029b85045b68181585d2833e84879b9709143e1f593f0000001";

/** 32 bytes in hex. Accepts `0x` and upper case, like the real node, but never writes them. */
export const hex32Schema = v.pipe(
  v.string(),
  v.regex(/^(0x)?[0-9a-fA-F]{64}$/, "not 64 hex digits"),
  v.transform((hex) => hex.slice(-64).toLowerCase()),
);

/** A field element: 32 bytes, little-endian, below the field's order. */
const fieldSchema = v.pipe(hex32Schema, v.check(isFieldElement, "not a field element"));

function isFieldElement(hex: string): boolean {
  // Comparing only the highest byte is much cheaper, and almost always sufficient.
  return hex.slice(-2) < FIELD_ORDER.slice(0, 2) || bytesToHex(hexToBytes(hex).reverse()) < FIELD_ORDER;
}

/** A u64 in JSON. Refuses numbers beyond 2^53, because JSON would round them. */
export const u64Schema = v.pipe(
  v.number(),
  v.check(
    (value) => Number.isSafeInteger(value) && value >= 0,
    `not an integer between 0 and ${Number.MAX_SAFE_INTEGER}`,
  ),
);

const amountSchema = v.pipe(
  u64Schema,
  v.transform((value) => BigInt(value)),
);

/** An array of numbers from 0 to 255, optionally of a fixed length. */
export function bytesSchema(length?: number) {
  const isBytes = (input: unknown): boolean => {
    if (!Array.isArray(input) || input.length !== (length ?? input.length)) return false;
    // A blob has millions of bytes, and `every` takes several times as long as a loop.
    for (let i = 0; i < input.length; i++)
      if (typeof input[i] !== "number" || input[i] !== (input[i] & 0xff)) return false;
    return true;
  };
  const what = length === undefined ? "not an array of bytes" : `not an array of ${length} bytes`;
  return v.pipe(
    v.custom<number[]>(isBytes, what),
    v.transform((bytes) => new Uint8Array(bytes)),
  );
}

/** A blob id as 32 numbers. */
export const blobIdSchema = v.pipe(
  bytesSchema(32),
  v.transform((bytes) => bytesToHex(bytes)),
);

const inscribeSchema = v.object({
  opcode: v.literal(OPCODE.inscribe),
  payload: v.object({
    channel_id: hex32Schema,
    inscription: bytesSchema(),
    parent: hex32Schema,
    signer: hex32Schema,
  }),
});

const blobSchema = v.object({
  opcode: v.literal(OPCODE.blob),
  payload: v.object({
    channel: hex32Schema,
    session: amountSchema,
    blob: blobIdSchema,
    blob_size: amountSchema,
    da_storage_gas_price: amountSchema,
    parent: hex32Schema,
    signer: hex32Schema,
  }),
});

export const opSchema = v.pipe(
  v.variant("opcode", [inscribeSchema, blobSchema]),
  v.transform(({ opcode, payload }): Op => {
    const { parent, signer } = payload;
    if (opcode === OPCODE.inscribe) {
      return { type: "inscribe", channel: payload.channel_id, inscription: payload.inscription, parent, signer };
    }
    const { channel, session, blob, blob_size: blobSize, da_storage_gas_price: storageGasPrice } = payload;
    return { type: "blob", channel, session, blob, blobSize, storageGasPrice, parent, signer };
  }),
);

const opProofSchema = v.union(
  [
    v.pipe(
      v.literal("NoProof"),
      v.transform((): OpProof => ({ type: "none" })),
    ),
    v.pipe(
      v.object({ Ed25519Sig: bytesSchema(64) }),
      v.transform((proof): OpProof => ({ type: "ed25519", signature: proof.Ed25519Sig })),
    ),
  ],
  'neither "NoProof" nor {"Ed25519Sig": [64 bytes]}',
);

const groth16Schema = v.pipe(
  v.object({ pi_a: bytesSchema(32), pi_b: bytesSchema(64), pi_c: bytesSchema(32) }),
  v.transform(({ pi_a, pi_b, pi_c }) => concatBytes(pi_a, pi_b, pi_c)),
);

export const signedTxSchema = v.pipe(
  v.object({
    mantle_tx: v.object({
      ops: v.array(opSchema),
      ledger_tx: v.object({
        inputs: v.array(fieldSchema),
        outputs: v.array(v.object({ value: amountSchema, pk: fieldSchema })),
      }),
      execution_gas_price: amountSchema,
      storage_gas_price: amountSchema,
    }),
    ops_proofs: v.array(opProofSchema),
    ledger_tx_proof: groth16Schema,
  }),
  v.transform(
    (json): SignedTx => ({
      tx: {
        ops: json.mantle_tx.ops,
        ledger: json.mantle_tx.ledger_tx,
        executionGasPrice: json.mantle_tx.execution_gas_price,
        storageGasPrice: json.mantle_tx.storage_gas_price,
      },
      opProofs: json.ops_proofs,
      ledgerProof: json.ledger_tx_proof,
    }),
  ),
);

/** The header of a block. Its id is computed from it. */
const headerSchema = v.pipe(
  v.object({
    version: v.literal("Bedrock"),
    parent_block: hex32Schema,
    slot: u64Schema,
    block_root: hex32Schema,
    proof_of_leadership: v.object({
      proof: bytesSchema(128),
      entropy_contribution: fieldSchema,
      leader_key: hex32Schema,
      voucher_cm: fieldSchema,
    }),
  }),
  v.transform((json): Pick<Block, "id" | "header"> => {
    const { proof, entropy_contribution, leader_key, voucher_cm } = json.proof_of_leadership;
    const header = {
      parent: json.parent_block,
      slot: json.slot,
      blockRoot: json.block_root,
      leadership: { proof, entropy: entropy_contribution, leaderKey: leader_key, voucher: voucher_cm },
    };
    return { id: headerId(header), header };
  }),
);

/** A block in the response of `/storage/block`. @param tx reads one transaction */
export function blockSchemaOf<T>(tx: v.GenericSchema<unknown, T>) {
  return v.object({
    header: headerSchema,
    signature: bytesSchema(64),
    transactions: v.pipe(v.array(tx), v.maxLength(MAX_BLOCK_TXS)),
  });
}

export const blockSchema = v.pipe(
  blockSchemaOf(signedTxSchema),
  v.transform(({ header, signature, transactions }): Block => ({ ...header, signature, txs: transactions })),
);

/** Parses a JSON value with a schema. @throws CodedError NR-CHAIN-JSON with the path of the first problem */
export function readJson<T>(schema: v.GenericSchema<unknown, T>, json: unknown, what: string): T {
  const hint = "See docs/background/embedded-node.md for the format.";
  return check(schema, json, (problem) => new CodedError("NR-CHAIN-JSON", `${what}: ${problem}`, { hint }));
}

/** Converts bytes to a JSON array. Uses a loop, because the iterator of a typed array takes ten times as long. */
export function numbersOf(bytes: Uint8Array): number[] {
  const numbers = new Array<number>(bytes.length);
  for (let i = 0; i < bytes.length; i++) numbers[i] = bytes[i] as number;
  return numbers;
}

export function blobIdToJson(blob: BlobId): number[] {
  return numbersOf(hexToBytes(blob));
}

/** @throws CodedError NR-CHAIN-JSON for an amount that a JSON number can't represent exactly */
export function signedTxToJson(signed: SignedTx) {
  const { ledgerProof } = signed;
  return {
    ...unprovenTxToJson(signed),
    ledger_tx_proof: {
      pi_a: numbersOf(ledgerProof.subarray(0, 32)),
      pi_b: numbersOf(ledgerProof.subarray(32, 96)),
      pi_c: numbersOf(ledgerProof.subarray(96)),
    },
  };
}

/** Converts everything in a signed transaction except its ledger proof, which is the last field. */
export function unprovenTxToJson({ tx, opProofs }: Omit<SignedTx, "ledgerProof">) {
  return {
    mantle_tx: {
      ops: tx.ops.map(opToJson),
      ledger_tx: {
        inputs: tx.ledger.inputs,
        outputs: tx.ledger.outputs.map(({ value, pk }) => ({ value: amountToJson(value), pk })),
      },
      execution_gas_price: amountToJson(tx.executionGasPrice),
      storage_gas_price: amountToJson(tx.storageGasPrice),
    },
    ops_proofs: opProofs.map((proof) =>
      proof.type === "none" ? ("NoProof" as const) : { Ed25519Sig: numbersOf(proof.signature) },
    ),
  };
}

/** Converts a block. The JSON omits the id, because the client already knows it. */
export function blockToJson({ header, signature, txs }: Block) {
  const { proof, entropy, leaderKey, voucher } = header.leadership;
  return {
    header: {
      version: "Bedrock" as const,
      parent_block: header.parent,
      slot: header.slot,
      block_root: header.blockRoot,
      proof_of_leadership: {
        proof: numbersOf(proof),
        entropy_contribution: entropy,
        leader_key: leaderKey,
        voucher_cm: voucher,
      },
    },
    signature: numbersOf(signature),
    transactions: txs.map(signedTxToJson),
  };
}

function opToJson(op: Op) {
  if (op.type === "inscribe") {
    const { channel, inscription, parent, signer } = op;
    return {
      opcode: OPCODE.inscribe,
      payload: { channel_id: channel, inscription: numbersOf(inscription), parent, signer },
    };
  }
  return {
    opcode: OPCODE.blob,
    payload: {
      channel: op.channel,
      session: amountToJson(op.session),
      blob: blobIdToJson(op.blob),
      blob_size: amountToJson(op.blobSize),
      da_storage_gas_price: amountToJson(op.storageGasPrice),
      parent: op.parent,
      signer: op.signer,
    },
  };
}

function amountToJson(amount: bigint): number {
  if (amount <= BigInt(Number.MAX_SAFE_INTEGER)) return Number(amount);
  throw new CodedError("NR-CHAIN-JSON", `${amount} is too large for a JSON number, which is only exact below 2^53`, {
    hint: "Keep values below 9007199254740992.",
  });
}

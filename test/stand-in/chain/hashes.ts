import { isChanged } from "../command/formats.ts";
import { hasForks, isSince, noteField, RECORDED, thresholdField } from "../command/version.ts";
import { fromHex, hash, text, u8, u16, u32, u64, ZERO } from "../crypto/bytes.ts";
import { fromLittleEndian, toLittleEndianHex } from "../crypto/keys.ts";
import { absorb, EMPTY, FIELD } from "../crypto/poseidon2.ts";
import { fork } from "./fork.ts";
import { multiaddrBytes } from "./multiaddr.ts";
import type { Declaration, Header, Operation, Output } from "./types.ts";

function locatorBytes(locators: string[]): Buffer {
  const encoded = locators.map(multiaddrBytes);
  return Buffer.concat([u8(encoded.length), ...encoded.flatMap((locator) => [u16(locator.length), locator])]);
}

const inputBytes = (inputs: string[]) => [u8(inputs.length), ...inputs.map(fromHex)];
const outputBytes = (outputs: Output[]) => [
  u8(outputs.length),
  ...outputs.flatMap(({ value, pk }) => [u64(value), fromHex(pk)]),
];

/** Encodes an operation for hashing, without its opcode. */
export function payloadBytes({ opcode, payload }: Operation): Buffer {
  switch (opcode) {
    case 0:
      return Buffer.concat([...inputBytes(payload.inputs), ...outputBytes(payload.outputs)]);
    case 16:
      return Buffer.concat([
        fromHex(payload.channel + (payload.parent ?? "")),
        u16(payload.keys.length),
        ...payload.keys.map(fromHex),
        u32(payload.posting_timeframe),
        u32(payload.posting_timeout),
        u16(payload.configuration_threshold),
        u16(payload[thresholdField()] ?? 0),
      ]);
    case 17: {
      const content = fromHex(payload.inscription);
      const { channel_id, parent, signer } = payload;
      return Buffer.concat([fromHex(channel_id), u32(content.length), content, fromHex(parent), fromHex(signer)]);
    }
    case 18: {
      const { channel_id, inputs, metadata } = payload;
      return Buffer.concat([fromHex(channel_id), ...inputBytes(inputs), u32(metadata.length), Buffer.from(metadata)]);
    }
    case 19: {
      const rest =
        "inputs" in payload
          ? inputBytes(payload.inputs)
          : [...outputBytes(payload.outputs), u32(payload.withdraw_nonce)];
      return Buffer.concat([fromHex(payload.channel_id), ...rest]);
    }
    case 20:
      return Buffer.concat([
        fromHex(payload.channel_id),
        ...inputBytes(payload.inputs),
        ...outputBytes(payload.outputs),
      ]);
    case 32: {
      const { locators, provider_id, zk_id } = payload;
      return Buffer.concat([u8(0), locatorBytes(locators), fromHex(provider_id + zk_id + payload[noteField()])]);
    }
    case 33:
      return Buffer.concat([fromHex(payload.declaration_id), u64(payload.nonce), fromHex(payload[noteField()] ?? "")]);
    case 48:
      return fromHex(payload.rewards_root + payload.voucher_nullifier + payload.pk);
  }
}

export const transactionBytes = (ops: Operation[], digest = fork.digest): Buffer =>
  Buffer.concat([
    fromHex(hasForks() ? digest : ""),
    u8(ops.length),
    ...ops.flatMap((op) => [u8(op.opcode), payloadBytes(op)]),
  ]);

const isGenesis = ([first]: Operation[]) => first?.opcode === 0 && first.payload.inputs.length === 0;

export const transactionHash = (ops: Operation[], digest?: string): string =>
  hash(
    text(isChanged("transaction-id") && !isGenesis(ops) ? "OTHER" : "MANTLE_TXHASH_V1"),
    transactionBytes(ops, digest),
  );

/** Returns the Merkle root of the transactions, padded with zeros to a power of two. */
function transactionRoot(hashes: string[]): string {
  if (hashes.length < 2) return hashes[0] ?? ZERO;
  const half = 2 ** Math.ceil(Math.log2(hashes.length) - 1);
  const right = hashes.slice(half);
  while (right.length < half) right.push(ZERO);
  return hash(fromHex(transactionRoot(hashes.slice(0, half)) + transactionRoot(right)));
}

export function bodyRoot(transactions: { hash: string }[], uncles: Buffer[] = []): string {
  const root = transactionRoot(transactions.map((transaction) => transaction.hash));
  // The 0.2 releases have no uncle blocks.
  return isSince(RECORDED) ? hash(text("BODY_ROOT_V1"), u8(uncles.length), ...uncles, fromHex(root)) : root;
}

export function declarationId({ payload: { provider_id, zk_id, locators } }: Declaration): string {
  if (isChanged("declaration-id")) return hash(text("OTHER"), fromHex(provider_id + zk_id));
  if (hasForks()) return hash(u8(0), fromHex(zk_id));
  const service = text("BN");
  if (isSince(RECORDED)) return hash(service, fromHex(provider_id + zk_id), locatorBytes(locators));
  // The 0.2 releases hash the key's in-memory representation, which is in Montgomery form.
  const stored = toLittleEndianHex((fromLittleEndian(fromHex(zk_id)) << 256n) % FIELD);
  return hash(service, fromHex(provider_id + stored), ...locators.map(multiaddrBytes));
}

/** Before release 0.3.0, headers have a version field, which is part of their id. */
export function headerId(header: Omit<Header, "id">): string {
  const { voucher_cm, entropy_contribution, proof, leader_key } = header.proof_of_leadership;
  return hash(
    text(isChanged("block-id") ? "OTHER" : "BLOCK_ID_V1"),
    isSince("0.3.0") ? Buffer.alloc(0) : u8(1),
    fromHex(header.parent_block),
    u64(header.slot),
    fromHex(header.body_root + voucher_cm + entropy_contribution + proof + leader_key),
  );
}

export const operationId = (op: Operation): Buffer => fromHex(hash(text("OPERATION_ID_V1"), payloadBytes(op)));

const NOTE_PREFIX = absorb(EMPTY, fromLittleEndian(text(isChanged("note-id") ? "OTHER" : "NOTE_ID_V1")));

/** Returns the ids of the notes that an operation creates. A deposit doesn't list them, so its caller must. */
export function noteIds(op: Operation, outputs = "outputs" in op.payload ? op.payload.outputs : []): string[] {
  const common = absorb(NOTE_PREFIX, fromLittleEndian(operationId(op)) % FIELD);
  return outputs.map(({ value, pk }, index) => {
    const elements = [BigInt(index), BigInt(value), fromLittleEndian(fromHex(pk)), 1n];
    return toLittleEndianHex(elements.reduce(absorb, common)[0]);
  });
}

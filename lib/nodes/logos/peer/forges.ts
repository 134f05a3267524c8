/**
 * Makes invalid blocks from valid ones. A leader's proof binds the key that signs the header, so each block that the
 * peer signs has a false proof too. The node checks that proof last, and its log tells whether it got that far.
 */

import { bytesToHex, concatBytes, hexToBytes } from "../../../core/bytes.ts";
import type { Random } from "../../../core/random.ts";
import { Writer } from "../../../model/chain/encoding.ts";
import { signerOf } from "../../../model/chain/keys.ts";
import { type HeaderId, ZERO_ID } from "../../../model/chain/types.ts";
import type { Material, Offer, PeerRules, TrueBlock } from "../../../model/peer.ts";
import { damagedForms, flipped } from "../../peer/damage.ts";
import { encodeInscription } from "../../real/transaction.ts";
import { ECONOMY } from "../economy.ts";
import { idOfTransaction } from "../transactions/transaction.ts";
import { AT, type BlockParts, bodyRoot, type EncodedTx, encoded, partsOf, type SignedHeader } from "./blocks.ts";

const MAX_UNCLES = 4;
const FAR_SLOTS = 1_000;
const INSCRIBE = 17;

interface Changes {
  readonly parent?: HeaderId;
  readonly slot?: number;
  readonly uncles?: readonly SignedHeader[];
  readonly txs?: readonly EncodedTx[];
  readonly root?: string;
  readonly proof?: Uint8Array;
}

/** Returns a rival of the block, signed by a new key. */
export function resigned({ block, random }: Pick<Material, "block" | "random">, changes: Changes = {}): BlockParts {
  const { parent = block.parent, slot = block.slot, uncles = [], txs = [], root = bodyRoot(uncles, txs) } = changes;
  const signer = signerOf(random.bytes(32));
  const header = Uint8Array.from(partsOf(block).header);
  header.set(new Writer().id(parent).u64(slot).id(root).finish(), AT.parent);
  if (changes.proof) header.set(changes.proof, AT.proof);
  header.set(hexToBytes(signer.key), AT.key);
  return { header, signature: signer.sign(header), uncles, txs: txs.map(({ bytes }) => bytes) };
}

/** The proof doesn't bind the voucher, so this block has a new id, a valid proof, and only an invalid signature. */
function withOtherVoucher({ block, random }: Material): BlockParts {
  const parts = partsOf(block);
  const header = Uint8Array.from(parts.header);
  header.set(random.bytes(16), AT.voucher);
  return { ...parts, header };
}

function message(random: Random, length: number, isForged = false): EncodedTx {
  const signer = signerOf(random.bytes(32));
  const fields = { channel_id: randomId(random), parent: ZERO_ID, signer: signer.key };
  const bytes = encodeInscription({ ...fields, inscription: new Uint8Array(length) });
  const id = idOfTransaction({}, [{ opcode: INSCRIBE, bytes }]);
  const signature = signer.sign(hexToBytes(id));
  return { id, bytes: concatBytes(Uint8Array.of(1, INSCRIBE), bytes, isForged ? flipped(signature, 32) : signature) };
}

export const randomId = (random: Random) => bytesToHex(random.bytes(32));
const childOf = ({ id, slot }: TrueBlock) => ({ parent: id, slot: slot + 1 });
const unsigned = (signed: SignedHeader) => ({ ...signed, signature: flipped(signed.signature, 32) });
/** The window for an uncle's parent may be a single slot, so this uncle has the same parent as the block that names it. */
const nearUncle = (material: Material) => resigned(material, { parent: material.block.id });
const ofUncle = (why: string) => new RegExp(`InvalidUncle \\{.{0,200} reason: ${why}`);

/** A forgery that is confirmed only by the reason for refusal in the node's log. */
const hidden = (reason: RegExp, changes: (material: Material) => Changes) => ({
  make: (material: Material): Offer => ({ ...encoded(resigned(material, changes(material))), reason }),
});
const downloaded = (...forge: Parameters<typeof hidden>) => ({ ...hidden(...forge), only: "download" as const });

export const FORGES: PeerRules["forges"] = {
  "false-leader-proof": { make: (material) => encoded(resigned(material)) },
  "malformed-leader-proof": {
    make: (material) => encoded(resigned(material, { proof: new Uint8Array(AT.entropy - AT.proof).fill(255) })),
  },
  "false-signature": { make: (material) => encoded(withOtherVoucher(material)) },
  "unknown-parent": {
    make(material) {
      const parent = randomId(material.random);
      return hidden(new RegExp(`ParentMissing \\{ parent: HeaderId\\(${parent}`), () => ({ parent })).make(material);
    },
  },
  "future-slot": hidden(/from a future slot|FutureBlock/, ({ block }) => ({
    parent: block.id,
    slot: block.slot + FAR_SLOTS,
  })),
  "slot-of-parent": hidden(/InvalidSlot/, ({ block }) => ({ parent: block.id })),
  // The node silently drops every gossiped block up to the last final slot.
  "slot-zero": downloaded(/Expected a non-genesis slot/, () => ({ slot: 0 })),
  "wrong-body-root": hidden(/NoMatchingReconstruction|Body root mismatch/, ({ random }) => ({
    root: randomId(random),
  })),
  "forged-transaction": downloaded(/Error while fetching blocks: .{0,200}signature/i, ({ random }) => ({
    txs: [message(random, 8, true)],
  })),
  "oversized-body": downloaded(/Total storage size \d+ exceeds/, ({ random }) => ({
    txs: [0, 1].map(() => message(random, ECONOMY.max_transactions_size / 2)),
  })),
  "uncle-on-chain": hidden(ofUncle("OnChain"), ({ block }) => ({ ...childOf(block), uncles: [partsOf(block)] })),
  "uncle-not-older": hidden(ofUncle("NotStrictlyOlder"), (material) => ({
    ...childOf(material.block),
    uncles: [resigned(material, childOf(material.block))],
  })),
  "uncle-of-other-chain": hidden(ofUncle("ParentNotOnChain"), ({ block, parent }) => ({
    ...childOf(block),
    parent: parent.parent,
    uncles: [partsOf(block)],
  })),
  "uncle-with-false-signature": hidden(ofUncle("InvalidSignature"), (material) => ({
    ...childOf(material.block),
    uncles: [unsigned(nearUncle(material))],
  })),
  "uncle-with-false-proof": hidden(ofUncle("InvalidProof"), (material) => ({
    ...childOf(material.block),
    uncles: [nearUncle(material)],
  })),
  "too-many-uncles": downloaded(/Error while fetching blocks: .{0,200}Item count \d+ exceeds/, ({ block }) => ({
    ...childOf(block),
    parent: block.parent,
    uncles: Array.from({ length: MAX_UNCLES + 1 }, () => partsOf(block)),
  })),
};

const changing = (change: (parts: BlockParts) => Partial<BlockParts>) => (block: TrueBlock) => {
  const parts = partsOf(block);
  return { ...encoded({ ...parts, ...change(parts) }), id: block.id };
};

export const DAMAGES: PeerRules["damages"] = {
  "damaged-signature": changing(unsigned),
  "changed-body": changing((parts) => ({ uncles: parts.uncles.length > 0 ? parts.uncles.slice(1) : [parts] })),
  "unknown-version": changing(({ header }) => ({ header: flipped(header, AT.version, 3) })),
  ...damagedForms((block) => encoded(partsOf(block))),
};

/**
 * Makes invalid blocks from valid ones. A leader's proof covers the key that signs the header, so every block that the
 * test peer signs with its own key also has an invalid proof. The node checks that proof last, so its log tells whether
 * it rejected the block for the intended defect or only for the proof.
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
import {
  type BlockParts,
  bodyRoot,
  type EncodedTx,
  encoded,
  headerBytes,
  isSigned,
  partsOf,
  type SignedHeader,
} from "./blocks.ts";

const PROOF_BYTES = 128;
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

/** Returns a competing block with the same parent and slot, signed by a new key. */
export function resigned({ block, random }: Pick<Material, "block" | "random">, changes: Changes = {}): BlockParts {
  const { format, header: original } = partsOf(block);
  const { parent = block.parent, slot = block.slot, uncles = [], txs = [], proof = original.proof } = changes;
  const signer = signerOf(random.bytes(32));
  const header = {
    ...original,
    parent: hexToBytes(parent),
    slot: new Writer().u64(slot).finish(),
    root: hexToBytes(changes.root ?? bodyRoot(uncles, txs, format)),
    proof,
    // Without a key, another reward makes the block differ from the original.
    ...(isSigned(format) ? { key: hexToBytes(signer.key) } : { voucher: otherVoucher(original, random) }),
  };
  const signature = isSigned(format) ? signer.sign(headerBytes(header, format)) : new Uint8Array();
  return { format, header, signature, uncles, txs: txs.map(({ bytes }) => bytes) };
}

/** The proof doesn't bind the voucher, so this block has a new id, a valid proof, and only an invalid signature. */
function withOtherVoucher({ block, random }: Material): BlockParts {
  const parts = partsOf(block);
  return { ...parts, header: { ...parts.header, voucher: otherVoucher(parts.header, random) } };
}

function otherVoucher({ voucher }: BlockParts["header"], random: Random): Uint8Array {
  return concatBytes(random.bytes(16), voucher.subarray(16));
}

function message({ block, random, forkDigest = "" }: Material, length: number, isForged = false): EncodedTx {
  const signer = signerOf(random.bytes(32));
  const fields = { channel_id: randomId(random), parent: ZERO_ID, signer: signer.key };
  // With private notes, a message ends with its number of steps.
  const steps = new Uint8Array(isSigned(partsOf(block).format) ? 0 : 2);
  const bytes = concatBytes(encodeInscription({ ...fields, inscription: new Uint8Array(length) }), steps);
  const id = idOfTransaction({ fork_digest: forkDigest }, [{ opcode: INSCRIBE, bytes }]);
  const signature = signer.sign(hexToBytes(id));
  const proof = isForged ? flipped(signature, 32) : signature;
  return { id, bytes: concatBytes(hexToBytes(forkDigest), Uint8Array.of(1, INSCRIBE), bytes, proof) };
}

export const randomId = (random: Random) => bytesToHex(random.bytes(32));
const childOf = ({ id, slot }: TrueBlock) => ({ parent: id, slot: slot + 1 });
const unsigned = (signed: SignedHeader) => ({ ...signed, signature: flipped(signed.signature, 32) });
/**
 * Returns an uncle with the same parent as the block that will reference it. Any older parent might be outside the
 * allowed window, which can be as short as one slot.
 */
const nearUncle = (material: Material) => resigned(material, { parent: material.block.id });
/** Older builds log the name of an uncle's flaw, and newer ones describe it. */
const ofUncle = (name: string, words = name) => new RegExp(`Invalid ?[Uu]ncle .{0,200}(?: reason: ${name}|: ${words})`);

/**
 * Defines a forged block whose proof is invalid too. Only the reason in the node's log can confirm that the node
 * rejected it for the intended defect.
 */
const hidden = (reason: RegExp, changes: (material: Material) => Changes) => ({
  make: (material: Material): Offer => ({ ...encoded(resigned(material, changes(material))), reason }),
});
const downloaded = (...forge: Parameters<typeof hidden>) => ({ ...hidden(...forge), only: "download" as const });

export const FORGES: PeerRules["forges"] = {
  "false-leader-proof": { make: (material) => encoded(resigned(material)) },
  "malformed-leader-proof": {
    make: (material) => encoded(resigned(material, { proof: new Uint8Array(PROOF_BYTES).fill(255) })),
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
  "slot-of-parent": hidden(/InvalidSlot|slot after the parent/, ({ block }) => ({ parent: block.id })),
  // Send this block only by download, because the node silently drops every gossiped block whose slot isn't after the
  // last final slot.
  "slot-zero": downloaded(/Expected a non-genesis slot|slot after the parent/, () => ({ slot: 0 })),
  "wrong-body-root": hidden(/NoMatchingReconstruction|Body root mismatch/, ({ random }) => ({
    root: randomId(random),
  })),
  "forged-transaction": downloaded(/Error while fetching blocks: .{0,200}signature/i, (material) => ({
    txs: [message(material, 8, true)],
  })),
  "oversized-body": downloaded(/Total storage size \d+ exceeds/, (material) => ({
    txs: [0, 1].map(() => message(material, ECONOMY.max_transactions_size / 2)),
  })),
  "uncle-on-chain": hidden(ofUncle("OnChain", "on the chain"), ({ block }) => ({
    ...childOf(block),
    uncles: [partsOf(block)],
  })),
  "uncle-not-older": hidden(ofUncle("NotStrictlyOlder", "not strictly older"), (material) => ({
    ...childOf(material.block),
    uncles: [resigned(material, childOf(material.block))],
  })),
  "uncle-of-other-chain": hidden(ofUncle("ParentNotOnChain", "parent not on the chain"), ({ block, parent }) => ({
    ...childOf(block),
    parent: parent.parent,
    uncles: [partsOf(block)],
  })),
  "uncle-with-false-signature": hidden(ofUncle("InvalidSignature"), (material) => ({
    ...childOf(material.block),
    uncles: [unsigned(nearUncle(material))],
  })),
  // The pattern must match every log line that blames an uncle's proof. Otherwise the test would conclude that the node
  // had skipped this rule.
  "uncle-with-false-proof": hidden(/reason: InvalidProof/, (material) => ({
    ...childOf(material.block),
    uncles: [nearUncle(material)],
  })),
  "too-many-uncles": downloaded(
    /Error while fetching blocks: .{0,200}(?:Item count \d+ exceeds|out of bounds .{0,200}Header)/,
    ({ block }) => ({
      ...childOf(block),
      parent: block.parent,
      uncles: Array.from({ length: ECONOMY.max_uncles + 1 }, () => partsOf(block)),
    }),
  ),
};

const changing = (change: (parts: BlockParts) => Partial<BlockParts>) => (block: TrueBlock) => {
  const parts = partsOf(block);
  return { ...encoded({ ...parts, ...change(parts) }), id: block.id };
};

export const DAMAGES: PeerRules["damages"] = {
  // The proof signs a header that has no key. Its last bit is the sign of a point, so the changed proof is well formed.
  "damaged-signature": changing((parts) =>
    isSigned(parts.format)
      ? unsigned(parts)
      : { header: { ...parts.header, proof: flipped(parts.header.proof, PROOF_BYTES - 1, 128) } },
  ),
  "changed-body": changing((parts) => ({ uncles: parts.uncles.length > 0 ? parts.uncles.slice(1) : [parts] })),
  "unknown-version": (block) =>
    partsOf(block).header.version.length === 0
      ? null
      : changing(({ header }) => ({ header: { ...header, version: flipped(header.version, 0, 3) } }))(block),
  ...damagedForms((block) => encoded(partsOf(block))),
};

/** Validates blocks from the test peer, with the real node's error messages. Stand-ins trust each other's blocks. */

import { refusalOf } from "../chain/admission.ts";
import { hasTrueProof } from "../chain/build.ts";
import type { Chain } from "../chain/chain.ts";
import type { Entry } from "../chain/entry.ts";
import { bodyRoot } from "../chain/hashes.ts";
import type { Header } from "../chain/types.ts";
import { fromHex } from "../crypto/bytes.ts";
import { ed25519Verify } from "../crypto/keys.ts";
import type { Received, Signed } from "./binary.ts";

const MAX_UNCLES = 4;
const MAX_BYTES = 2 * 1024 * 1024;

const isSigned = ({ header, bytes, signature }: Signed) =>
  ed25519Verify(header.proof_of_leadership.leader_key, bytes.toString("hex"), signature);

/** Returns a flaw that is visible without the chain. */
export function flawOf(block: Received): string | null {
  const { header, uncles, transactions, transactionBytes } = block;
  if (uncles.length > MAX_UNCLES) return `Item count ${uncles.length} exceeds static maximum of ${MAX_UNCLES}`;
  if (header.slot === 0) return "Expected a non-genesis slot";
  if (transactionBytes > MAX_BYTES) return `Total storage size ${transactionBytes} exceeds maximum of ${MAX_BYTES}`;
  const signed = uncles.map(({ bytes, signature }) => Buffer.concat([bytes, fromHex(signature)]));
  if (header.body_root !== bodyRoot(transactions, signed)) return "Body root mismatch";
  if (!isSigned(block)) return "Signature error";
  return transactions.map(refusalOf).find((refusal) => refusal !== null) ?? null;
}

/** Returns why a block can't join the chain. As in the real node, the leader's proof comes last. */
export function misfitOf({ header, uncles }: Received, chain: Chain): string | null {
  if (header.slot > chain.rules.slotAt(Date.now())) return "FutureBlock";
  const parent = chain.entries.get(header.parent_block);
  if (!parent) return `ParentMissing { parent: HeaderId(${header.parent_block}) }`;
  if (header.slot <= parent.slot) return "Ledger(InvalidSlot)";
  for (const uncle of uncles) {
    const reason = whyNoUncle(uncle, header, [...chain.back(parent)]);
    if (reason) return `InvalidUncle { uncle: HeaderId(${uncle.header.id}), reason: ${reason} }`;
  }
  return hasTrueProof(header) ? null : "Ledger(InvalidProof)";
}

function whyNoUncle(uncle: Signed, nephew: Header, branch: readonly Entry[]): string | null {
  const { id, slot, parent_block } = uncle.header;
  if (slot >= nephew.slot) return "NotStrictlyOlder";
  if (branch.some((entry) => entry.id === id)) return "OnChain";
  if (!branch.some((entry) => entry.id === parent_block)) return "ParentNotOnChain";
  if (!isSigned(uncle)) return "InvalidSignature";
  return hasTrueProof(uncle.header) ? null : "InvalidProof";
}

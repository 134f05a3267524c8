import type { Block, SignedTx } from "../../../../../../lib/model/chain/types.ts";
import { signTx, type Wallet } from "../../../../../../lib/model/chain/wallet.ts";

/** Returns a transaction with the same hash and a valid ledger proof by someone who doesn't own its inputs. */
export function provedBy(thief: Wallet, signed: SignedTx): SignedTx {
  const { ledgerProof } = signTx([], thief.signer, signed.tx.ledger, thief.signer);
  if (signed.tx.ops.length > 0) throw new Error("only for transfers: operations are hashed too");
  return { ...signed, ledgerProof };
}

/** Returns a block with the same id and signature, in which the thief has replaced each transfer's proof. */
export function withStolenProofs(thief: Wallet, block: Block): Block {
  return { ...block, txs: block.txs.map((signed) => provedBy(thief, signed)) };
}

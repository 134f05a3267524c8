import { blockToJson } from "../../lib/model/chain/json.ts";
import { headerId, txHash } from "../../lib/model/chain/suite.ts";
import { type HeaderId, type TxHash, ZERO_ID } from "../../lib/model/chain/types.ts";
import { signInscription } from "../../lib/model/chain/wallet.ts";

/** A block in the format that a node of another version returns. */
export interface ForeignBlock {
  readonly id: HeaderId;
  /** The hash of the block's only transaction that the embedded node supports too. */
  readonly known: TxHash;
  readonly json: object;
}

/** An operation that declares a service. The embedded node doesn't support it. */
const DECLARATION = { opcode: 0x20, payload: { service_type: "BN", locators: [], provider_id: ZERO_ID } };

/** Makes a block with two inscriptions. One shares its transaction with an operation that embedded nodes lack. */
export function foreignBlock(parent: HeaderId, slot: number): ForeignBlock {
  const leadership = { proof: new Uint8Array(128), entropy: ZERO_ID, leaderKey: ZERO_ID, voucher: ZERO_ID };
  const header = { parent, slot, blockRoot: ZERO_ID, leadership };
  const id = headerId(header);
  const [known, other] = ["aa", "bb"].map((byte) =>
    signInscription({ channel: byte.repeat(32), parent: ZERO_ID, inscription: Uint8Array.of(slot) }),
  );
  if (!known || !other) throw new Error("there are two transactions");
  const json = blockToJson({ id, header, signature: new Uint8Array(64), txs: [known, other] });
  const [first, second] = json.transactions;
  const mixed = {
    ...second,
    mantle_tx: { ...second?.mantle_tx, ops: [...(second?.mantle_tx.ops ?? []), DECLARATION] },
    ops_proofs: [...(second?.ops_proofs ?? []), { ZkAndEd25519Sigs: {} }],
  };
  return { id, known: txHash(known.tx), json: { ...json, transactions: [first, mixed] } };
}

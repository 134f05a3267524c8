import { CodedError, must } from "../../core/errors.ts";
import { ALREADY_IN_MEMPOOL } from "../../model/chain/http/refusal.ts";
import { ROUTES } from "../../model/chain/http/routes.ts";
import { blobIdToJson } from "../../model/chain/json.ts";
import type { NotePublicKey, TxHash } from "../../model/chain/types.ts";
import { channelSigner } from "../../model/chain/wallet.ts";
import type { CallOptions, Made, NodeClient, NodeWallet, Transport } from "../../model/node/node-client.ts";
import { Caller } from "../client/caller.ts";
import { DISPERSE_TIMEOUT_MS } from "../client/node-client.ts";
import { baseClient } from "../real/client.ts";
import type { KeyPair } from "../real/keys.ts";
import type { JsonLedgerTx } from "../real/transaction.ts";
import type { UnspentNotes } from "./notes.ts";
import type { ZkSignature } from "./proof.ts";
import { NOMOS_ROUTES } from "./routes.ts";
import { CHUNK, shareOf } from "./shares.ts";
import { type InscribeOp, type JsonMantleTx, signedBytes, transactionHash } from "./transaction.ts";

/** The state that all clients of a network share. */
export interface Common {
  readonly notes: UnspentNotes;
  /** The wallets' key pairs, by public key. */
  readonly wallets: ReadonlyMap<NotePublicKey, KeyPair>;
  /** Looks up a node's name by its peer id. */
  nameOf(peer: string): string;
  /** Signs a transaction with the keys that own its inputs. A transaction without inputs still needs a proof. */
  prove(tx: TxHash, owners: readonly KeyPair[]): Promise<ZkSignature>;
}

/**
 * Creates a client for one `nomos-node` or `nomos-executor`.
 * @param node the node's name, for messages
 * @param common returns the shared state, which only exists once addresses have been assigned
 */
export function createNomosClient(node: string, transport: Transport, common: () => Common): NodeClient {
  const caller = new Caller(node, transport);
  return {
    ...baseClient(caller, "nomos"),
    outline: (id, options) => caller.block(NOMOS_ROUTES.block, id, options),
    wallet: walletOf(caller, common),

    async share(blob, index, options) {
      const request = { blob_id: blobIdToJson(blob), share_idx: [index & 0xff, index >> 8] } as const;
      const share = await caller.call(NOMOS_ROUTES.share, request, options);
      return share && shareOf(blob, share);
    },

    async disperse(request, options) {
      const { length } = request.data;
      if (length === 0 || length % CHUNK !== 0) {
        const message = `${node} can't disperse ${length} bytes: the size must be a positive multiple of ${CHUNK}`;
        const fitting = CHUNK * Math.max(1, Math.ceil(length / CHUNK));
        throw new CodedError("NR-NODE-KIND", message, { hint: `Pad the data to ${fitting} bytes.` });
      }
      return { blob: await caller.call(ROUTES.disperse, request, { timeoutMs: DISPERSE_TIMEOUT_MS, ...options }) };
    },

    async daMembership(session, options) {
      const { assignations } = await caller.call(ROUTES.membership, session, options);
      const named = Object.entries(assignations).map(([index, peers]) => [index, peers.map(common().nameOf)] as const);
      return { assignations: Object.fromEntries(named) };
    },

    async balance(pk, options) {
      const wallet = await caller.find(ROUTES.balance, { pk }, options);
      return wallet && BigInt(wallet.balance);
    },
  };
}

/** Transactions are signed here because the node's wallet can't sign them. Gas is free. */
function walletOf(caller: Caller, common: () => Common): NodeWallet {
  const send = async (
    ops: readonly InscribeOp[],
    ledger_tx: JsonLedgerTx,
    owners: readonly KeyPair[],
    options?: CallOptions,
  ): Promise<Made> => {
    const mantle_tx: JsonMantleTx = { ops, ledger_tx, execution_gas_price: 0, storage_gas_price: 0 };
    const tx = transactionHash(mantle_tx);
    const ops_proofs = ops.map(() => ({ Ed25519Sig: [...channelSigner().sign(signedBytes(tx))] }));
    const signed = { mantle_tx, ops_proofs, ledger_tx_proof: await common().prove(tx, owners) };
    const answer = await caller.tryCall(NOMOS_ROUTES.submit, signed, options);
    if ("value" in answer || answer.refused.text === ALREADY_IN_MEMPOOL) return { accepted: true, tx };
    return { accepted: false, status: answer.refused.status, reason: answer.refused.text };
  };
  return {
    async pay({ from, to, amount }, options) {
      const { notes, wallets } = common();
      const owner = must(wallets.get(from), `the secret of wallet ${from}`);
      const { tip } = await caller.call(ROUTES.chainInfo, null, options);
      const all = await notes.at(tip, async (id) =>
        must(await caller.block(NOMOS_ROUTES.block, id, options), `block ${id}`),
      );
      const own = [...all].filter(([, { pk }]) => pk === from);
      const [largest] = own.toSorted(([, a], [, b]) => Number(b.value) - Number(a.value));
      const rest = largest === undefined ? -1n : BigInt(largest[1].value) - amount;
      if (largest === undefined || rest < 0n) {
        return { accepted: false, status: 409, reason: `the wallet has no note worth at least ${amount} units` };
      }
      const change = rest === 0n ? [] : [{ value: Number(rest), pk: from }];
      const outputs = [{ value: Number(amount), pk: to }, ...change];
      return await send([], { inputs: [largest[0]], outputs }, [owner], options);
    },

    inscribe({ channel, parent, inscription }, options) {
      const payload = { channel_id: channel, inscription: [...inscription], parent, signer: channelSigner().key };
      return send([{ opcode: 0, payload }], { inputs: [], outputs: [] }, [], options);
    },
  };
}

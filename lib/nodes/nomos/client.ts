import { ALREADY_IN_MEMPOOL } from "../../chain/http/refusal.ts";
import { ROUTES } from "../../chain/http/routes.ts";
import { blobIdToJson } from "../../chain/json.ts";
import type { HeaderId, NotePublicKey, TxHash } from "../../chain/types.ts";
import { channelSigner } from "../../chain/wallet.ts";
import { CodedError, must } from "../../core/errors.ts";
import type { CallOptions, Made, NodeClient, NodeWallet, Transport } from "../../model/node-client.ts";
import { Caller } from "../client/node-client.ts";
import type { KeyPair } from "../real/keys.ts";
import type { NoteBook } from "./notes.ts";
import type { ZkSignature } from "./proof.ts";
import { NOMOS_ROUTES, type NomosBlock } from "./routes.ts";
import { CHUNK, shareOf } from "./shares.ts";
import { type InscribeOp, type JsonLedgerTx, type JsonMantleTx, signedBytes, transactionHash } from "./transaction.ts";

/** The state that all clients of a network share. */
export interface Common {
  readonly notes: NoteBook;
  /** The wallets' keys by their public keys. */
  readonly wallets: ReadonlyMap<NotePublicKey, KeyPair>;
  /** Returns the name of a node by its peer id. */
  nameOf(peer: string): string;
  /** Signs a transaction for the owners of the notes that it spends. Without any, it needs a proof too. */
  prove(tx: TxHash, owners: readonly KeyPair[]): Promise<ZkSignature>;
}

/** A node answers when every subnetwork has its share, and gives up after 20 s. */
const DISPERSE_TIMEOUT_MS = 25_000;

/**
 * Creates a client for one `nomos-node` or `nomos-executor`.
 * @param node the node's name, for messages
 * @param common known once the network has its addresses
 */
export function createNomosClient(node: string, transport: Transport, common: () => Common): NodeClient {
  const caller = new Caller(node, transport);
  const refuse = (what: string) => async (): Promise<never> => {
    throw new CodedError("NR-NODE-KIND", `${node} ${what}: it is of the kind nomos`, {
      hint: "docs/real-nodes.md says what such nodes offer.",
    });
  };
  const readBlock = async (id: HeaderId, options?: CallOptions): Promise<NomosBlock | null> => {
    const block = await caller.call(NOMOS_ROUTES.block, id, options);
    if (block === null || block.id === id) return block;
    throw caller.malformed(NOMOS_ROUTES.block, `block ${block.id} instead of ${id}`);
  };
  return {
    info: (options) => caller.call(ROUTES.chainInfo, null, options),
    headers: (range = {}, options) => caller.call(ROUTES.headers, range, options),
    outline: readBlock,
    networkInfo: (options) => caller.call(ROUTES.networkInfo, null, options),
    mempool: (options) => caller.call(ROUTES.mempool, null, options),
    txStatus: (hashes, options) => caller.call(ROUTES.txStatus, hashes, options),
    wallet: walletOf(caller, common, async (id, options) => must(await readBlock(id, options), `block ${id}`)),
    block: refuse("has blocks of another form"),
    submit: refuse("takes transactions of another form"),

    async share(blob, index, options) {
      const request = { blob_id: blobIdToJson(blob), share_idx: [index & 0xff, index >> 8] } as const;
      const share = await caller.call(NOMOS_ROUTES.share, request, options);
      return share && shareOf(blob, share);
    },

    async disperse(request, options) {
      const { length } = request.data;
      if (length === 0 || length % CHUNK !== 0) {
        const message = `${node} can't disperse ${length} bytes: it takes whole chunks of ${CHUNK}`;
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
      const answer = await caller.tryCall(ROUTES.balance, { pk }, options);
      if ("value" in answer) return BigInt(answer.value.balance);
      if (answer.refused.status === 404) return null;
      throw caller.refusal(ROUTES.balance, answer.refused);
    },

    metrics: refuse("has no metrics to read"),
    close: () => transport.close(),
  };
}

/** Signs transactions here, because the node's own wallet signs none. Gas is free. */
function walletOf(
  caller: Caller,
  common: () => Common,
  readBlock: (id: HeaderId, options?: CallOptions) => Promise<NomosBlock>,
): NodeWallet {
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
      const all = await notes.at(tip, (id) => readBlock(id, options));
      const own = [...all].filter(([, { pk }]) => pk === from);
      const [largest] = own.toSorted(([, a], [, b]) => Number(b.value) - Number(a.value));
      const rest = largest === undefined ? -1n : BigInt(largest[1].value) - amount;
      if (largest === undefined || rest < 0n) {
        return { accepted: false, status: 409, reason: `the wallet has no note of ${amount} units` };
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

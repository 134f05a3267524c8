import { BoundedMap } from "../../core/bounded-map.ts";
import { bytesToHex } from "../../core/bytes.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import { Writer, writeMantleTx } from "../../model/chain/encoding.ts";
import { genesisNotes } from "../../model/chain/genesis.ts";
import { ROUTES } from "../../model/chain/http/routes.ts";
import { ledgerHash, messageId, noteId, notePk, txHash } from "../../model/chain/suite.ts";
import type { Block, Genesis, HeaderId, MantleTx, NotePublicKey, Op, SignedTx } from "../../model/chain/types.ts";
import type {
  Account,
  ChainLedger,
  DecodedBlock,
  DecodedTx,
  LedgerReader,
  Operation,
} from "../../model/node/chain-ledger.ts";
import type { CallOptions, NodeClient } from "../../model/node/node-client.ts";
import type { NodeAccess } from "../../model/node/node-program.ts";
import type { Plan } from "../../model/plan.ts";
import { Caller } from "../client/caller.ts";
import { createNodeClient } from "../client/node-client.ts";
import { outlineOf, wholeTx } from "../client/outline.ts";
import { namedKey } from "./named-keys.ts";

/**
 * The block feed fetches each block before the ledger check needs it. This many decoded blocks are cached for that
 * check.
 */
const WAITING_BLOCKS = 32;

/** Connects to embedded nodes, and describes their chain to the model of the ledger. */
export function embeddedAccess(plan: Plan, genesis: Genesis): Required<Pick<NodeAccess, "connect" | "chainLedger">> {
  const waiting = new BoundedMap<HeaderId, DecodedBlock>(WAITING_BLOCKS);
  const decode = decoder();
  let chainLedger: ChainLedger | undefined;
  const open = (): ChainLedger => ({
    genesis: genesisEffects(genesis),
    accounts: accountsOf(plan, genesis),
    mempoolKnowsChain: true,
    answersFromOneState: true,
    readerOf: ({ planned, client }) => ({
      ...embeddedReader(planned.name, client),
      async block(id, _isLive, options) {
        const read = waiting.get(id) ?? (await client.block(id, options));
        waiting.delete(id);
        return read && "header" in read ? decode(read) : read;
      },
    }),
  });
  let newest = -1;
  return {
    chainLedger: async () => (chainLedger ??= open()),
    connect({ name }, transport) {
      const client = createNodeClient(name, transport);
      const outline: NodeClient["outline"] = async (id, options) => {
        const block = await client.block(id, options);
        if (chainLedger && block && block.header.slot > newest) {
          newest = block.header.slot;
          waiting.set(id, decode(block));
        }
        return block && outlineOf(block, block.txs.map(wholeTx));
      };
      return { ...client, outline };
    },
  };
}

/** Asks an embedded node about its ledger. Older releases lack the testing routes that some queries need. */
export function embeddedReader(node: string, client: NodeClient): Omit<LedgerReader, "block"> {
  const caller = new Caller(node, client.transport);
  const notes = async (pk: NotePublicKey, tip: HeaderId | null, options: CallOptions) => {
    const answer = await caller.tryCall(ROUTES.notes, tip ? { pk, tip } : { pk }, options);
    if ("refused" in answer) return null;
    const values = new Map(Object.entries(answer.value.notes).map(([id, value]) => [id, BigInt(value)]));
    return { tip: answer.value.tip, balance: [...values.values()].reduce((a, b) => a + b, 0n), notes: values };
  };
  return {
    notes,
    async holdings(pk, tip, options) {
      const answer = await caller.tryCall(ROUTES.balance, tip ? { pk, tip } : { pk }, options);
      if ("value" in answer) return { tip: answer.value.tip, balance: BigInt(answer.value.balance) };
      const { status, text } = answer.refused;
      // Only validators report balances, and only for keys in the genesis.
      if (status === 404) return await notes(pk, tip, options);
      return status >= 500 ? { failure: text } : null;
    },
    pending: (options) => caller.find(ROUTES.pending, null, options),
    statuses: (txs, options) => client.txStatus(txs, options),
    channelTip: (id, options) => caller.find(ROUTES.channelTip, { id }, options),
  };
}

function genesisEffects(genesis: Genesis): Operation[] {
  return [
    { type: "mint", outputs: genesisNotes(genesis).map(({ id, note }) => ({ id, owner: note.pk, value: note.value })) },
    ...genesis.leaders.map(({ note }): Operation => ({ type: "lock", note })),
    ...genesis.tx.tx.ops.map(messageOf),
  ];
}

function accountsOf({ seed, topology, wallets }: Plan, { tx, leaders }: Genesis): Account[] {
  const owners = tx.tx.ledger.outputs.slice(0, leaders.length + wallets.count).map(({ pk: key }, index) => {
    const node = topology.nodes[index];
    return { key, name: node ? `the stake of ${node.name}` : `wallet-user-${index - leaders.length}` };
  });
  return [...owners, ...(wallets.named ?? []).map(({ name }) => ({ name, key: namedKey(seed, name) }))];
}

function decoder(): (block: Block) => DecodedBlock {
  // Caches each key's owner, because computing it costs a hash, and a few wallets send many transactions.
  const owners = new BoundedMap<string, NotePublicKey>(1_024);
  const decodeTx = ({ tx, ledgerProof }: SignedTx): DecodedTx => {
    const hash = ledgerHash(tx.ledger);
    const outputs = tx.ledger.outputs.map(({ value, pk }, i) => ({ id: noteId(hash, i, value, pk), owner: pk, value }));
    const signer = getOrMake(owners, bytesToHex(ledgerProof.subarray(0, 32)), notePk);
    return {
      id: txHash(tx),
      operations: [{ type: "transfer", inputs: tx.ledger.inputs, outputs, signer }, ...tx.ops.map(messageOf)],
      fee: { least: feeOf(tx), isExact: true },
    };
  };
  return ({ id, header, txs }) => ({ id, parent: header.parent, effects: [], txs: txs.map(decodeTx) });
}

function messageOf(op: Op): Operation {
  return { type: "message", channel: op.channel, id: messageId(op), parent: op.parent, signer: op.signer };
}

/** Reimplements the formula of the fee. Calling the node's own function would hide bugs in it. */
function feeOf(tx: MantleTx): bigint {
  const blobs = tx.ops.filter((op) => op.type === "blob");
  const gas = 2_705 + 900 * blobs.length + 22 * (tx.ops.length - blobs.length);
  const bytes = tx.storageGasPrice > 0n ? writeMantleTx(new Writer(), tx).length : 0;
  const stored = blobs.reduce((sum, { blobSize, storageGasPrice }) => sum + blobSize * storageGasPrice, 0n);
  return BigInt(gas) * tx.executionGasPrice + BigInt(bytes) * tx.storageGasPrice + stored;
}

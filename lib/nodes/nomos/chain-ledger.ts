import { must } from "../../core/errors.ts";
import type { RunningNode } from "../../model/backend/cluster.ts";
import { ROUTES } from "../../model/chain/http/routes.ts";
import type { Account, ChainLedger, DecodedTx, LedgerReader, NewNote } from "../../model/node/chain-ledger.ts";
import { Caller } from "../client/caller.ts";
import type { JsonLedgerTx } from "../real/transaction.ts";
import type { Common } from "./client.ts";
import { NOMOS_ROUTES } from "./routes.ts";
import { noteIds } from "./transaction.ts";

/** Describes a chain of `nomos-node` to the model of the ledger. These nodes report little about their ledger. */
export function nomosLedger({ notes, wallets }: Common): ChainLedger {
  const outputs = [...notes.created].map(([id, { pk, value }]) => ({ id, owner: pk, value: BigInt(value) }));
  return {
    genesis: [{ type: "mint", outputs }],
    accounts: [...wallets.keys()].map((key, index): Account => ({ name: `wallet-user-${index}`, key })),
    mempoolKnowsChain: false,
    limits: "nomos nodes tell only the balances of their own keys, and no notes, channels or pending transactions",
    readerOf,
  };
}

function readerOf({ planned, client }: RunningNode): LedgerReader {
  const caller = new Caller(planned.name, client.transport);
  let watchesWallets = true;
  return {
    async block(id, _isLive, options) {
      const block = await caller.block(NOMOS_ROUTES.block, id, options);
      if (!block) return null;
      // If a transaction has an unknown operation, its hash can't be computed, so identify the block's transactions by
      // position instead. Such operations move no notes.
      const hasHashes = block.txs.length === block.ledgers.length;
      const txs = block.ledgers.map(
        (ledger, index): DecodedTx => ({
          id: hasHashes ? must(block.txs[index], `transaction ${index}`) : `${index} of block ${id}`,
          operations: [{ type: "transfer", inputs: ledger.inputs, outputs: createdNotes(ledger) }],
          fee: { least: 0n, isExact: false },
        }),
      );
      return { id, parent: block.parent, effects: [], txs };
    },

    async holdings(pk, tip, options) {
      // The nodes limit the request rate, so stop asking for balances after the first unknown key.
      const answer = watchesWallets && (await caller.tryCall(ROUTES.balance, tip ? { pk, tip } : { pk }, options));
      if (answer && "value" in answer) return { tip: answer.value.tip, balance: BigInt(answer.value.balance) };
      watchesWallets = false;
      return null;
    },
  };
}

function createdNotes(ledger: JsonLedgerTx): NewNote[] {
  const ids = ledger.outputs.length > 0 ? noteIds(ledger) : [];
  return ledger.outputs.map(({ pk, value }, i) => ({ id: must(ids[i], `note ${i}`), owner: pk, value: BigInt(value) }));
}

import { CodedError } from "../../../core/errors.ts";
import type { Fees, LedgerClient } from "../../../model/node/ledger.ts";
import type { Caller } from "../../client/caller.ts";
import { seal } from "../../drafts.ts";
import { reasonOf, WALLET_TIMEOUT_MS } from "../ledger.ts";
import { keeperOf } from "../note-scheme.ts";
import { logosOperations, operationsClient } from "../transactions/acts.ts";
import { costOf } from "../transactions/costs.ts";
import { atLatestBlock } from "../transactions/late-wallet.ts";
import { OPEN_NOTES } from "../transactions/open-notes.ts";
import { BLOCK_OPERATIONS, inscriptionsOf } from "../transactions/operations.ts";
import { forkOf, probeFees } from "./probes.ts";
import { LOGOS_ROUTES } from "./routes.ts";

/** An epoch raises the price of storage by at most this factor, rounded up. */
const STORAGE_RISE = 9 / 8;

export function feesOf(
  { gas, bytes }: { readonly gas: number; readonly bytes: number },
  prices: { readonly execution_base_gas_price: number; readonly storage_gas_price: number },
): Fees {
  const at = (storage: number) => gas * prices.execution_base_gas_price + bytes * storage;
  const fees = { least: at(prices.storage_gas_price), safe: at(Math.ceil(prices.storage_gas_price * STORAGE_RISE)) };
  const canFall = prices.execution_base_gas_price > 1 || prices.storage_gas_price > 1;
  // The lowest possible fee assumes a price of 1 per unit of gas and per byte. Nodes round prices up, so no price
  // falls below 1.
  const lowest = { least: gas + bytes, safe: gas + bytes * Math.ceil(STORAGE_RISE) };
  return canFall ? { ...fees, lowest } : fees;
}

/**
 * Builds transactions locally and uses the node only to sign them. If the node funded them, it would reserve notes
 * without other nodes or steps knowing.
 */
export function ledgerOf(caller: Caller): LedgerClient {
  const writer = operationsClient(caller.node, caller);
  const ledger: LedgerClient = {
    async notes(pk, signal) {
      // The node answers 404 for a wallet without notes.
      const wallet = await atLatestBlock(caller).find(LOGOS_ROUTES.notes, { pk }, { signal });
      return Object.entries(wallet?.notes ?? {}).map(([id, value]) => ({ id, value, pk }));
    },

    async inscriptions(id, signal) {
      const operations = await caller.find(BLOCK_OPERATIONS, { id }, { signal, timeoutMs: WALLET_TIMEOUT_MS });
      return operations && inscriptionsOf(operations);
    },

    async prices(signal) {
      const prices = await caller.find(LOGOS_ROUTES.prices, {}, { signal });
      if (!prices && (await probeFees(caller, signal)).isFree) return () => ({ least: 0, safe: 0 });
      if (!prices) {
        throw new CodedError(
          "NR-NODE-KIND",
          `${caller.node} doesn't report its gas prices, so wallets can't pay fees`,
          {
            hint: "Use a released version of the node.",
          },
        );
      }
      const head = await forkOf(caller, signal);
      return (draft) => feesOf(costOf(draft, head), prices);
    },

    sign: (draft, author, signal) =>
      seal(draft, author, logosOperations({}, OPEN_NOTES), (acts) => writer.build(acts, signal)),

    async submit({ body }, signal) {
      const answer = await caller.tryCall(LOGOS_ROUTES.submit, body, { signal, timeoutMs: WALLET_TIMEOUT_MS });
      // The node's server answers 408 if the node is too slow. That says nothing about the transaction.
      if ("refused" in answer && answer.refused.status === 408)
        throw caller.refusal(LOGOS_ROUTES.submit, answer.refused);
      return "value" in answer ? null : reasonOf(answer.refused);
    },
  };
  return { ...ledger, ...keeperOf(caller)?.ledger(caller, ledger) };
}

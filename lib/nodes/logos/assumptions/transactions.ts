/** What nomos-run assumes about wallets, and about the ids and fees of transactions. Each trial has its own wallet. */

import { type TxHash, ZERO_ID } from "../../../chain/types.ts";
import { must } from "../../../core/errors.ts";
import type { LedgerClient, TxDraft } from "../../../model/ledger.ts";
import { genesisOps } from "../books.ts";
import { decodeGenesis } from "../decode.ts";
import { BLOCK_OPERATIONS } from "../operations.ts";
import { LOGOS_ROUTES } from "../routes.ts";
import { parseYaml } from "../unknown/document.ts";
import { walletKeys } from "../wallets.ts";
import { type Assumption, assume, type Bench, differs, PLAN, same, until } from "./bench.ts";
import { blocks, grows, prices } from "./chain.ts";

const NAMED = "named wallets";
const CHANNEL = "11".repeat(32);
/** Far more than any of these transactions costs. */
const AMPLE_FEE = 100_000;

const keyOf = (wallet: number) => must(walletKeys(PLAN)[wallet], "a wallet").public;
const ledgerOf = ({ leader }: Bench): LedgerClient => must(leader.client.ledger, "a ledger");

async function noteOf(bench: Bench, wallet: number) {
  const { notes } = await bench.leader.caller.call(LOGOS_ROUTES.notes, { pk: keyOf(wallet) });
  const [first] = Object.entries(notes);
  if (!first) throw differs("a wallet of the genesis has no note");
  return { id: first[0], value: first[1], pk: keyOf(wallet) };
}

/** Returns the id under which the chain has the transaction that spends a note. */
async function spenderOf({ leader: { client, caller } }: Bench, note: string): Promise<TxHash | undefined> {
  let { tip: id, height } = await client.info();
  for (; height > 0; height--) {
    const block = must((await client.outline(id)) ?? undefined, `the block ${id}`);
    const operations = block.txs.length > 0 ? await caller.call(BLOCK_OPERATIONS, { id }) : [];
    const spending = operations.find(({ payload }) => JSON.stringify(payload).includes(note));
    if (spending) return spending.tx;
    id = block.parent;
  }
  return undefined;
}

/** Sends a wallet's note back to it, less the fee. @param fee by the least fee; ample by default */
async function submit(bench: Bench, wallet: number, rest: Partial<TxDraft> = {}, fee?: (least: number) => number) {
  const [ledger, note] = [ledgerOf(bench), await noteOf(bench, wallet)];
  const draft = (paid: number) => ({ inputs: [note], outputs: [{ value: note.value - paid, pk: note.pk }], ...rest });
  const paid = fee ? fee((await ledger.prices(bench.signal))(draft(0)).least) : AMPLE_FEE;
  const sealed = await ledger.sign(draft(paid), note.pk, bench.signal);
  return { sealed, note: note.id, paid, refusal: await ledger.submit(sealed, bench.signal) };
}

async function include(
  bench: Bench,
  ...what: [wallet: number, rest?: Partial<TxDraft>, fee?: (least: number) => number]
) {
  const { sealed, note, paid, refusal } = await submit(bench, ...what);
  if (refusal !== null) throw differs(`the node refuses it: ${refusal}`);
  same("its id", await until(bench, `a block with it, for a fee of ${paid}`, () => spenderOf(bench, note)), sealed.id);
  return sealed;
}

const exact = (least: number) => least;

const balance = assume("GET /wallet/{pk}/balance", "transactions, named wallets, ledger", [grows], async (bench) => {
  const { value } = await noteOf(bench, 0);
  same("the balance", Number(await bench.leader.client.balance(keyOf(0))), value);
});

const noteIds = assume("the ids of notes", "ledger, conservation, Blend", [balance], async (bench) => {
  const genesis = decodeGenesis(genesisOps(parseYaml(bench.chain.deployment, "the deployment file")));
  const minted = genesis.flatMap((operation) => (operation.type === "mint" ? operation.outputs : []));
  same("the id", (await noteOf(bench, 7)).id, minted.find(({ owner }) => owner === keyOf(7))?.id);
});

const transfer = assume("a transfer and its id", "named wallets, inscriptions", [balance, blocks], (bench) =>
  include(bench, 1),
);

const transferFee = assume("the fee of a transfer", "named wallets, ledger", [transfer, prices], async (bench) => {
  const short = await submit(bench, 2, {}, (least) => least - 1);
  await include(bench, 3, {}, exact);
  if (await spenderOf(bench, short.note)) throw differs(`it takes ${short.paid}, which should be 1 too little`);
});

const inscription = assume("an inscription and its fee", NAMED, [transferFee], async (bench) => {
  await include(bench, 4, { message: { channel: CHANNEL, parent: ZERO_ID, inscription: new Uint8Array(100) } }, exact);
});

const channel = assume(
  "GET /channel/{id}, and the ids of messages",
  "inscriptions, ledger",
  [transfer],
  async (bench) => {
    const id = "22".repeat(32);
    const { message } = await include(bench, 1, {
      message: { channel: id, parent: ZERO_ID, inscription: new Uint8Array(1) },
    });
    same("the channel's tip", (await bench.leader.caller.call(LOGOS_ROUTES.channel, { id })).tip_message, message);
  },
);

/** Lets the node's wallet pay from a wallet, and expects the id that it, or its client, has named. */
async function paidBy(bench: Bench, wallet: number, how: "pay" | "inscribe"): Promise<void> {
  const { id, pk } = await noteOf(bench, wallet);
  const own = must(bench.leader.client.wallet, "a wallet");
  const made = await (how === "pay"
    ? own.pay({ from: pk, to: pk, amount: 1_000n })
    : own.inscribe({ from: pk, channel: "33".repeat(32), parent: ZERO_ID, inscription: new Uint8Array(1) }));
  if (!made.accepted) throw differs(`it answers ${made.status} ${made.reason}`.trim());
  same("its id", await until(bench, "a block with it", () => spenderOf(bench, id)), made.tx);
}

export const OF_TRANSACTIONS: readonly Assumption[] = [
  balance,
  noteIds,
  transfer,
  transferFee,
  inscription,
  channel,
  assume("a deposit and its fee", "deposits of named wallets", [inscription], async (bench) =>
    include(bench, 3, { deposit: { channel: CHANNEL, note: await noteOf(bench, 4) } }, exact),
  ),
  assume("POST /wallet/transactions/transfer-funds", "transactions", [balance, blocks], (bench) =>
    paidBy(bench, 5, "pay"),
  ),
  assume("POST /wallet/fund", "inscriptions", [transfer], (bench) => paidBy(bench, 6, "inscribe")),
  assume("POST /mantle/status", "transaction-inclusion, ledger", [grows], async ({ leader }) =>
    same("an unknown transaction", await leader.client.txStatus([ZERO_ID]), [{ type: "unknown" }]),
  ),
];

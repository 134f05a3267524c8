/**
 * The assumptions that nomos-run makes about wallets, and about the ids and fees of transactions. The check of each
 * assumption uses its own wallets, and reads the chain's transactions as the model of the ledger does.
 */

import * as v from "valibot";
import { CodedError, must } from "../../../core/errors.ts";
import { sumBy } from "../../../core/statistics/sum.ts";
import { ZERO_ID } from "../../../model/chain/types.ts";
import type { DecodedTx, Operation } from "../../../model/node/chain-ledger.ts";
import { ChainWalk } from "../../../model/node/chain-walk.ts";
import type { OwnedNote, TxDraft } from "../../../model/node/ledger.ts";
import { LOGOS_ROUTES } from "../api/routes.ts";
import { PENDING } from "../chain-ledger.ts";
import { underRule } from "../keys.ts";
import { channelTip } from "../ledger.ts";
import { walletKeys } from "../transactions/wallets.ts";
import { parseYaml } from "../unknown/document.ts";
import {
  type Assumption,
  allowing,
  assume,
  type Bench,
  type BenchNode,
  differs,
  needing,
  PLAN,
  same,
  shownBy,
  until,
  valueOf,
} from "./bench.ts";
import { blocks, digest, follows, grows, prices } from "./chain.ts";

const NAMED = "named wallets";
/** A fee far above the cost of any of these transactions. */
const AMPLE_FEE = 100_000;

export async function noteOf({ caller }: Pick<BenchNode, "caller">, pk: string): Promise<OwnedNote> {
  const [first] = Object.entries((await caller.call(LOGOS_ROUTES.notes, { pk })).notes);
  if (!first) throw differs("a key of the genesis has no note");
  return { id: first[0], value: first[1], pk };
}

const namesIn = (operation: Operation): readonly unknown[] => Object.values(operation).flat();

/**
 * Returns the newest transaction in the leader's chain whose operations contain the id `named`. This finds a
 * transaction even if its own id is unknown.
 */
export function naming(bench: Bench, named: string): Promise<DecodedTx | undefined> {
  return findIn(bench, ({ id, operations }) => id === named || operations.some((one) => namesIn(one).includes(named)));
}

/** Returns the newest transaction of the leader's chain that passes a test. */
export async function findIn({ leader: { client, reader }, blocks }: Bench, isWanted: (tx: DecodedTx) => boolean) {
  let { tip: id, height } = await client.info();
  for (const walk = new ChainWalk(); height > 0; height--) {
    walk.visit(id);
    const block = blocks.get(id) ?? must((await reader.block(id, false, {})) ?? undefined, `the block ${id}`);
    blocks.set(id, block);
    const found = block.txs.find(isWanted);
    if (found) return found;
    id = block.parent;
  }
  return undefined;
}

/**
 * Waits until a block has a transaction that contains the id `named`, and checks that its operations have these
 * `types`.
 */
export async function included(
  bench: Bench,
  named: string,
  types: readonly Operation["type"][],
  what = "a block with it",
): Promise<DecodedTx> {
  const tx = await until(bench, what, () => naming(bench, named));
  const unknown = tx.operations.find((one) => one.type === "unknown");
  if (unknown) throw differs(`the model of the ledger doesn't know ${unknown.name}`);
  // Ignore transfers, because a node adds one only if there is a fee to pay.
  const besideFee = (all: readonly string[]) => all.filter((type) => type !== "transfer").toSorted();
  same("the list of its operations", besideFee(tx.operations.map(({ type }) => type)), besideFee(types));
  return tx;
}

let taken = 0;
/** Reserves a wallet that no other check uses, and returns a function that gives its key. */
function newWallet(): (bench: Bench) => string {
  const index = taken++;
  return ({ program }) =>
    must(underRule(walletKeys(PLAN).slice(index, index + 1), program.dialect.notes.keyRule)[0], "a wallet").public;
}

type Extra = Pick<TxDraft, "message" | "deposit">;

const channelOf = (byte: string) => byte.repeat(32);
const messageTo = (byte: string): Extra => ({
  message: { channel: channelOf(byte), parent: ZERO_ID, inscription: new Uint8Array(100) },
});

type Signing = Pick<Bench, "signal"> & { readonly leader: Pick<BenchNode, "client" | "caller"> };

/** Signs a transaction that returns a wallet's note to it, less the fee. @param offBy the fee minus the minimum fee */
export async function signed({ leader, signal }: Signing, pk: string, extra: Extra = {}, offBy?: number) {
  const [ledger, note] = [must(leader.client.ledger, "a ledger"), await noteOf(leader, pk)];
  const draft = (paid: number) => ({ inputs: [note], outputs: [{ value: note.value - paid, pk }], ...extra });
  const paid = offBy === undefined ? AMPLE_FEE : (await ledger.prices(signal))(draft(0)).least + offBy;
  const sealed = await ledger.sign(draft(paid), pk, signal);
  return { sealed, note: note.id, paid, submit: () => ledger.submit(sealed, signal) };
}

async function include(bench: Bench, pk: string, extra: Extra = {}, offBy?: number) {
  const { sealed, note, paid, submit } = await signed(bench, pk, extra, offBy);
  const refusal = await submit();
  if (refusal !== null) throw differs(`the node refuses it: ${refusal}`);
  const types: Operation["type"][] = ["transfer"];
  if (extra.message) types.push("message");
  if (extra.deposit) types.push("deposit");
  const what = offBy === undefined ? undefined : `a block with it, for a fee of ${paid}`;
  same("its id", (await included(bench, note, types, what)).id, sealed.id);
  return sealed;
}

/** The node must accept the minimum fee, and refuse one unit less. */
function fee(of: string, needs: readonly Assumption[], extraOf: (bench: Bench, n: 0 | 1) => Promise<Extra>) {
  const [poor, exact] = [newWallet(), newWallet()];
  return needing(
    "fees",
    assume(`the fee of ${of}`, `${NAMED}, ledger, chain-rules`, [...needs, prices], async (bench) => {
      const short = await signed(bench, poor(bench), await extraOf(bench, 0), -1).catch((thrown: unknown) => {
        // A wallet of private notes refuses to prove a fee that is too low.
        if (bench.program.dialect.notes.keep && thrown instanceof CodedError) return undefined;
        throw thrown;
      });
      await short?.submit();
      await include(bench, exact(bench), await extraOf(bench, 1), 0);
      if (short && (await naming(bench, short.note)))
        throw differs(`it takes ${short.paid}, which should be 1 too little`);
    }),
  );
}

/** Creates an assumption whose check pays from a wallet of its own. */
export function paying(
  name: string,
  usedBy: string,
  needs: readonly Assumption[],
  attempt: (bench: Bench, pk: string) => Promise<unknown>,
): Assumption {
  const key = newWallet();
  return assume(name, usedBy, needs, (bench) => attempt(bench, key(bench)));
}

export const balance = paying(
  "GET /wallet/{pk}/balance",
  `transactions, ${NAMED}, ledger`,
  [grows],
  async (bench, pk) =>
    same("the balance", Number(await bench.leader.client.balance(pk)), (await noteOf(bench.leader, pk)).value),
);

const genesisOf = ({ program, chain }: Bench) =>
  program.dialect.notes.genesisOf(parseYaml(chain.deployment, "the deployment file"));

export const noteIds = paying("the ids of notes", "ledger, conservation, Blend", [balance], async (bench, pk) => {
  const minted = genesisOf(bench).flatMap((operation) => (operation.type === "mint" ? operation.outputs : []));
  same("the id", (await noteOf(bench.leader, pk)).id, minted.find(({ owner }) => owner === pk)?.id);
});

export const transfer = paying("a transfer and its id", `${NAMED}, inscriptions`, [balance, blocks, digest], include);
const transferFee = fee("a transfer", [transfer], async () => ({}));

const [forger, witness] = [newWallet(), newWallet()];
const proofsSchema = v.looseObject({ ops_proofs: v.array(v.unknown()) });

/** Detects a build with a mock verifier, which would accept all of a search's invalid transactions. */
export const changedProof = assume("a changed proof is refused", "wrong transactions", [transfer], async (bench) => {
  const [forged, other] = [await signed(bench, forger(bench)), await signed(bench, forger(bench), messageTo("66"))];
  const ops_proofs = v.parse(proofsSchema, other.sealed.body).ops_proofs.slice(-1);
  const body = { ...v.parse(proofsSchema, forged.sealed.body), ops_proofs };
  await bench.leader.client.ledger?.submit({ ...forged.sealed, body }, bench.signal);
  // Wait for a later transaction. Once that is in a block, the forged one could have been included too.
  await include(bench, witness(bench));
  if (await naming(bench, forged.note)) throw differs("a block took a transfer with the proof of another one");
});

export const inscription = paying("an inscription and its id", "inscriptions", [transfer], (bench, pk) =>
  include(bench, pk, messageTo("11")),
);
const inscriptionFee = fee("an inscription", [inscription, transferFee], async (_, n) => messageTo(`2${n}`));

const channel = assume("GET /channel/{id}", "inscriptions, ledger", [inscription], async ({ leader: { caller } }) => {
  await caller.call(LOGOS_ROUTES.channel, { id: channelOf("11") });
  same("an unknown channel", await channelTip(caller, channelOf("ee")), null);
});

const messageId = paying("the id of a message", "inscriptions, ledger", [channel], async (bench, pk) => {
  const { message } = await include(bench, pk, messageTo("44"));
  const { tip_message } = await bench.leader.caller.call(LOGOS_ROUTES.channel, { id: channelOf("44") });
  same("the channel's tip", tip_message, message);
});

const deposited = [newWallet(), newWallet(), newWallet()] as const;
const depositOf = async (bench: Bench, n: 0 | 1 | 2): Promise<Extra> => ({
  deposit: { channel: channelOf("11"), note: await noteOf(bench.leader, deposited[n](bench)) },
});
export const deposit = allowing(
  "channels",
  paying("a deposit and its id", `deposits of ${NAMED}`, [inscription], async (bench, pk) =>
    include(bench, pk, await depositOf(bench, 2)),
  ),
);

const fund = needing(
  "fees",
  paying("POST /wallet/fund", "inscriptions", [inscription], async (bench, from) => {
    const { id } = await noteOf(bench.leader, from);
    const order = { from, channel: channelOf("33"), parent: ZERO_ID, inscription: new Uint8Array(1) };
    const made = await must(bench.leader.client.wallet, "a wallet").inscribe(order);
    if (!made.accepted) throw differs(`it answers ${made.status} ${made.reason}`.trim());
    same("its id", (await included(bench, id, ["message", "transfer"])).id, made.tx);
  }),
);

const payment = paying("a payment by a wallet", "transactions", [balance, blocks], async (bench, pk) => {
  const { id } = await noteOf(bench.leader, pk);
  const made = await must(bench.leader.client.wallet, "a wallet").pay({ from: pk, to: pk, amount: 1_000n });
  if (!made.accepted) throw differs(`it answers ${made.status} ${made.reason}`.trim());
  same("its id", (await until(bench, "a block with it", () => naming(bench, id))).id, made.tx);
});
const status = assume("POST /mantle/status", "transaction-inclusion, ledger", [grows], async ({ leader }) =>
  same("an unknown transaction", await leader.client.txStatus([ZERO_ID]), [{ type: "unknown" }]),
);
const view = assume("GET /mempool/view", "ledger", [grows], ({ leader }) => leader.caller.call(PENDING, {}));

export const OF_TRANSACTIONS: readonly Assumption[] = [
  balance,
  noteIds,
  transfer,
  allowing("open-notes", shownBy(transfer, "POST /wallet/sign/zk", `${NAMED}, the time of proofs`)),
  shownBy(transfer, "POST /mempool/add/tx", `${NAMED}, inscriptions`),
  transferFee,
  changedProof,
  paying("the id of a new note", "ledger, conservation", [transfer, noteIds], async (bench, pk) => {
    const sealed = await include(bench, pk);
    const isNew = async () => (await noteOf(bench.leader, pk)).id === sealed.lastOutputId?.();
    await until(bench, "the wallet to list the id that we derive", isNew);
  }),
  inscription,
  inscriptionFee,
  channel,
  messageId,
  assume("the channel of the genesis", "ledger", [messageId], async (bench) => {
    const first = must(
      genesisOf(bench).findLast((one) => one.type === "message"),
      "the genesis inscription",
    );
    same("its tip", await channelTip(bench.leader.caller, first.channel), first.id);
  }),
  deposit,
  allowing("channels", fee("a deposit", [deposit, transferFee], depositOf)),
  payment,
  allowing("open-notes", shownBy(payment, "POST /wallet/transactions/transfer-funds", "transactions")),
  fund,
  needing(
    "fees",
    paying("the reserve in a funded fee", "inscriptions, steps", [fund, inscriptionFee], async ({ leader }, from) => {
      const order = { from, alsoFrom: [], outputs: [], reservePercent: 50, ...messageTo("55") };
      const { draft, minFee } = valueOf(await leader.services.fund(order));
      const sum = (notes: readonly { value: number }[]) => sumBy(notes, ({ value }) => value);
      const paid = sum(draft.inputs) - sum(draft.outputs);
      if (Math.abs(paid / minFee - 1.5) > 0.05) throw differs(`it pays ${paid}, and not 50 % more than ${minFee}`);
    }),
  ),
  status,
  paying(
    "the status of an included transaction",
    "transaction-inclusion, ledger",
    [status, transfer],
    async (bench, pk) => {
      await bench.leader.client.txStatus([(await include(bench, pk)).id]);
    },
  ),
  view,
  // Test pending transactions on the second node. It makes no blocks, so its mempool keeps an invalid transaction that
  // the first node would drop when it builds a block.
  paying(
    "a pending transaction",
    "transaction-inclusion, ledger",
    [inscription, status, view, follows],
    async (bench, pk) => {
      const { client, caller } = bench.follower;
      const { sealed } = await signed(bench, pk, {
        message: { channel: channelOf("77"), parent: channelOf("77"), inscription: new Uint8Array(1) },
      });
      const refusal = await client.ledger?.submit(sealed, bench.signal);
      if (refusal)
        throw differs(`the node refuses a message with an unknown parent, although only a leader should: ${refusal}`);
      await until(bench, "it in the mempool", async () => (await caller.call(PENDING, {})).includes(sealed.id));
      same("its status", await client.txStatus([sealed.id]), [{ type: "pending" }]);
    },
  ),
  needing(
    "uncles",
    paying("POST /blend/transactions/disperse", "payments through Blend", [transfer], async (bench, pk) => {
      const refusal = await bench.leader.services.disperse((await signed(bench, pk)).sealed);
      if (refusal !== null) throw differs(`the node refuses it: ${refusal}`);
    }),
  ),
];

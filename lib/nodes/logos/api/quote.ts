/** Asks a node for a transaction's fee, to verify the gas costs that our wallets and ledger checks use. */

import * as v from "valibot";
import { u64Schema } from "../../../model/chain/json.ts";
import { type NotePublicKey, ZERO_ID } from "../../../model/chain/types.ts";
import type { CallOptions } from "../../../model/node/node-client.ts";
import type { Caller } from "../../client/caller.ts";
import { fundRequest, inscribeOp } from "../ledger.ts";
import { costOf } from "../transactions/costs.ts";
import { forkOf, postProbe } from "./probes.ts";
import { LOGOS_ROUTES } from "./routes.ts";

const VALUE = 10_000_000;
const changeSchema = v.object({ payload: v.object({ outputs: v.strictTuple([v.object({ value: u64Schema })]) }) });
const quoteSchema = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ funded_tx: v.object({ ops: v.strictTuple([v.unknown(), changeSchema]) }) }),
  v.transform(({ funded_tx }) => VALUE - funded_tx.ops[1].payload.outputs[0].value),
);

/**
 * Returns the node's fee and ours for a transfer with an inscription. The transfer spends a made-up note, because a
 * wallet reserves the notes that it pays with. Null if the node has no fees, refuses that note, or changes its prices
 * meanwhile.
 */
export async function quoteOf(
  caller: Caller,
  pk: NotePublicKey,
  call: CallOptions,
): Promise<{ readonly theirs: number; readonly ours: number } | null> {
  const prices = () => caller.find(LOGOS_ROUTES.prices, {}, call);
  const before = await prices();
  if (!before) return null;
  const note = { id: ZERO_ID, value: VALUE, pk };
  const message = { channel: ZERO_ID, parent: ZERO_ID, inscription: new Uint8Array(1) };
  const order = fundRequest({ from: pk, ops: [inscribeOp(message)], outputs: [], reservePercent: 0, supplied: [note] });
  const quote = v.safeParse(quoteSchema, (await postProbe(caller, LOGOS_ROUTES.fund.path, order, call.signal)).text);
  if (!quote.success || JSON.stringify(await prices()) !== JSON.stringify(before)) return null;
  const { gas, bytes } = costOf({ inputs: [note], outputs: [note], message }, await forkOf(caller, call.signal));
  return { theirs: quote.output, ours: gas * before.execution_base_gas_price + bytes * before.storage_gas_price };
}

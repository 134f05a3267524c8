/**
 * Compares what a node reports with the configuration files that the run wrote, because a build may accept the files
 * but misread them.
 */

import * as v from "valibot";
import { CodedError } from "../../../core/errors.ts";
import { wallNow } from "../../../host/machine/system-clock.ts";
import type { Binding } from "../../../model/backend/binding.ts";
import type { RunningNode } from "../../../model/backend/cluster.ts";
import { u64Schema } from "../../../model/chain/json.ts";
import { type NotePublicKey, ZERO_ID } from "../../../model/chain/types.ts";
import { counted } from "../../../model/evidence/text.ts";
import { providersOf } from "../../../model/node/chain-definition.ts";
import type { ChainLedger } from "../../../model/node/chain-ledger.ts";
import type { CallOptions } from "../../../model/node/node-client.ts";
import type { Mismatch } from "../../../model/node/node-program.ts";
import type { Plan } from "../../../model/plan.ts";
import { Caller } from "../../client/caller.ts";
import { post } from "../../real/client.ts";
import { nodeKeys } from "../keys.ts";
import { fundRequest, inscribeOp } from "../ledger.ts";
import { keeperOf } from "../note-scheme.ts";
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
async function quoteOf(
  caller: Caller,
  pk: NotePublicKey,
  call: CallOptions,
): Promise<{ readonly theirs: number; readonly ours: number } | null> {
  const prices = () => caller.find(LOGOS_ROUTES.prices, {}, call);
  // A wallet of private notes can't fund a made-up note.
  const before = !keeperOf(caller) && (await prices());
  if (!before) return null;
  const note = { id: ZERO_ID, value: VALUE, pk };
  const message = { channel: ZERO_ID, parent: ZERO_ID, inscription: new Uint8Array(1) };
  const order = fundRequest({ from: pk, ops: [inscribeOp(message)], outputs: [], reservePercent: 0, supplied: [note] });
  const quote = v.safeParse(quoteSchema, (await postProbe(caller, LOGOS_ROUTES.fund.path, order, call.signal)).text);
  if (!quote.success || JSON.stringify(await prices()) !== JSON.stringify(before)) return null;
  const { gas, bytes } = costOf({ inputs: [note], outputs: [note], message }, await forkOf(caller, call.signal));
  return { theirs: quote.output, ours: gas * before.execution_base_gas_price + bytes * before.storage_gas_price };
}

/** The tolerance for another machine's clock. Smaller errors are left to the run's checks. */
const CLOCK_SLACK_MS = 300_000;
const SET_DECLARATION = post("/sdp/set-declaration-id", v.unknown());

const unequal = (what: string, reported: string, written: string): Mismatch | null =>
  reported === written ? null : { what, reported, written };
const dateOf = (ms: number): string => new Date(ms).toJSON() ?? `${ms} ms after 1970`;

export async function timeMismatch(
  { client }: RunningNode,
  { consensus: { slotMs } }: Plan,
  { chainStartMs, isAtGenesis }: Binding & { readonly isAtGenesis: boolean },
  call: CallOptions,
  now = wallNow,
): Promise<Mismatch | null> {
  const [said, slot] = [await client.slots?.(call), await client.currentSlot?.(call)];
  if (!said || slot === undefined) return null;
  const due = Math.max(0, Math.floor((now() - chainStartMs) / slotMs));
  // Compare the current slot only at the start, because a fault may shift the node's clock later.
  const isNear = !isAtGenesis || Math.abs(slot - due) * slotMs <= CLOCK_SLACK_MS;
  return (
    unequal("the chain's start time", dateOf(said.chainStartMs), dateOf(chainStartMs)) ??
    unequal("the length of a slot", `${said.slotMs ?? slotMs} ms`, `${slotMs} ms`) ??
    (isNear ? null : unequal("the chain's time", `slot ${slot}`, `slot ${due}`))
  );
}

/**
 * Compares the genesis message, and the notes of the node's keys and of its share of the wallets, with the plan.
 * @param knowsIds false if another tool made the genesis, in which case the checks don't rely on our ids
 */
export async function ledgerMismatch(
  node: RunningNode,
  { topology }: Plan,
  { chainLedger, knowsIds }: { chainLedger: ChainLedger; knowsIds: boolean },
  call: CallOptions,
): Promise<Mismatch | null> {
  const { name } = node.planned;
  const reader = chainLedger.readerOf(node);
  const minted = chainLedger.genesis.flatMap((operation) => (operation.type === "mint" ? operation.outputs : []));
  const first = topology.nodes.filter(({ joinsLate }) => !joinsLate);
  const accounts = chainLedger.accounts.filter(({ keeper }, i) => (keeper ?? first[i % first.length]?.name) === name);
  for (const account of accounts) {
    const notes = minted.filter(({ owner }) => owner === account.key);
    if (notes.length === 0) continue;
    const said = await reader.holdings(account.key, null, call);
    if (!said || "failure" in said)
      throw new CodedError("NR-NODE-STATUS", `${name} doesn't list the notes of ${account.name}`);
    const balance = notes.reduce((sum, { value }) => sum + value, 0n);
    const wrongSum = unequal(`the balance of ${account.name}`, String(said.balance), String(balance));
    if (wrongSum) return wrongSum;
    const missing = knowsIds && notes.find(({ id }) => said.notes?.has(id) === false);
    if (!missing) continue;
    const other = [...(said.notes?.keys() ?? [])].find((id) => !notes.some((note) => note.id === id));
    return unequal(`the id of a note of ${account.name}`, other ?? "none", missing.id);
  }
  const message = knowsIds && chainLedger.genesis.findLast((operation) => operation.type === "message");
  const tip = message && (await reader.channelTip?.(message.channel, call));
  return message && tip ? unequal("the id of the genesis's message", tip, message.id) : null;
}

/**
 * Compares the node's gas costs with ours, if the run relies on ours. Named wallets compute their fees from our costs,
 * and the ledger model checks every transaction against them.
 */
export async function feeMismatch(
  { planned, client }: RunningNode,
  { wallets }: Plan,
  { key, areFeesJudged }: { key: NotePublicKey; areFeesJudged: boolean },
  call: CallOptions,
): Promise<Mismatch | null> {
  const paysItself = wallets.named !== undefined && wallets.named.length > 0;
  if (!paysItself && !(areFeesJudged && wallets.count > 0)) return null;
  const fees = await quoteOf(new Caller(planned.name, client.transport), key, call);
  if (!fees || !(fees.theirs > fees.ours ? paysItself : areFeesJudged)) return null;
  return unequal("the fee of a transfer with an inscription", String(fees.theirs), String(fees.ours));
}

export async function providersMismatch(
  { client }: RunningNode,
  plan: Plan,
  call: CallOptions,
): Promise<Mismatch | null> {
  const providers = providersOf(plan);
  if (providers.length === 0) return null;
  const listed = new Set((await client.declarations?.(call))?.map(({ providerId }) => providerId));
  const found = providers.filter((name) => listed.has(nodeKeys(plan.seed, name).blendSigning.public));
  return unequal(
    "the declarations of the genesis",
    counted(found.length, "provider"),
    counted(providers.length, "provider"),
  );
}

/**
 * Returns the real ids of the declarations whose guessed ids were wrong, and sends the node its own id.
 * @param fileOf returns the content of a node's configuration file
 */
export async function correctedIds(
  { planned, client }: RunningNode,
  plan: Plan,
  fileOf: (node: string) => string,
  call: CallOptions,
): Promise<Map<string, string>> {
  const listed = (await client.declarations?.(call)) ?? [];
  const ids = new Map<string, string>();
  for (const name of providersOf(plan)) {
    const found = listed.find(({ providerId }) => providerId === nodeKeys(plan.seed, name).blendSigning.public);
    if (found && !fileOf(name).includes(found.id)) ids.set(name, found.id);
  }
  const own = ids.get(planned.name);
  if (own) await new Caller(planned.name, client.transport).call(SET_DECLARATION, own, call);
  return ids;
}

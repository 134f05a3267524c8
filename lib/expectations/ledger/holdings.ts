import { must } from "../../core/errors.ts";
import type { NoteId } from "../../model/chain/types.ts";
import type { Account, Holdings } from "../../model/node/chain-ledger.ts";
import type { Violation } from "../../model/verdict.ts";
import type { LedgerRuleId } from "../ledger.rules.ts";
import { type BlockPlace, balanceOf, blockText, type ModelState, notesOf } from "./state.ts";
import { type Doubt, findingOn, type Visit } from "./visit.ts";

/** The result of comparing one key's notes on a node with the model. Null if the node gives no answer for that key. */
type Compared = "equal" | "differs" | Doubt | null;

/** Compares what a node says that a key owns with the model. It first asks as a user does, without naming a tip. */
export async function compareHoldings(visit: Visit, account: Account): Promise<Compared> {
  const { reader, options, state, line } = visit;
  const said = await reader.holdings(account.key, null, options);
  if (said === null) return null;
  if ("failure" in said) {
    const text = `can't tell the balance of ${account.name} at its tip, ${blockText(state.block)}: ${said.failure}`;
    const fields = { account: account.name, said: said.failure };
    return { subject: account.key, finding: findingOn(visit, "balance-fails", text, state.block, fields) };
  }
  const older = line.find(({ block }) => block.id === said.tip);
  if (older && older !== state) {
    const text = `tells the balance of ${account.name} at ${blockText(older.block)}, but its tip is at height ${state.block.height}`;
    const fields = { account: account.name, said: older.block.id };
    return { subject: account.key, finding: findingOn(visit, "balance-outdated", text, older.block, fields) };
  }
  if (older && agrees(said, state, account)) return "equal";
  // Ask again with an explicit tip. This also covers the case that the first answer named no tip, or a newer one.
  const again = await holdingsAt(visit, account, state);
  if (again === null) return null;
  if (!agrees(again, state, account)) return "differs";
  if (!older) return "equal";
  const text = `reports a balance of ${said.balance} for ${account.name} at its tip, but ${again.balance} when asked for that block by name, ${blockText(state.block)}`;
  const fields = { account: account.name, model: String(again.balance) };
  return { subject: account.key, finding: findingOn(visit, "balance-inconsistent", text, state.block, fields) };
}

/**
 * Compares a node's answers about older blocks at which one of these keys had different notes. It asks about the newest
 * such block and a random one. Call it only if the node's answers for its tip are right.
 */
export async function compareOlderHoldings(visit: Visit, accounts: readonly Account[]): Promise<Violation | null> {
  const { reader, options, state, line, finalHeight } = visit;
  // Skip the blocks that may become final during this check, because the node then drops their ledger state.
  const kept = line.slice(1).filter(({ block }) => finalHeight === 0 || block.height > finalHeight + 2);
  const questions = kept.flatMap((older) => {
    const account = accounts.find(({ key }) => notesOf(older, key) !== notesOf(state, key));
    return account ? { older, account } : [];
  });
  // The tip's id serves as a random number.
  const drawn = Number.parseInt(state.block.id.slice(0, 6), 16) % questions.length;
  for (const { older, account } of questions.filter((_, index) => index === 0 || index === drawn)) {
    const { id } = older.block;
    const told = await holdingsAt(visit, account, older);
    const said =
      told && !told.notes && agrees(told, older, account) ? await reader.notes?.(account.key, id, options) : told;
    if (said?.tip !== id || agrees(said, older, account)) continue;
    const model = balanceOf(older, account.key);
    const cause = said.notes && causeIn(said.notes, older, account);
    const what = cause?.text ?? `reports a balance of ${said.balance}, but its chain gives ${model}`;
    const text = `is right about ${account.name} at its tip, but not at ${blockText(older.block)}: there it ${what}`;
    const fields = { account: account.name, said: String(said.balance), model: String(model) };
    return findingOn(visit, "wrong-older-holdings", text, older.block, fields);
  }
  return null;
}

async function holdingsAt({ reader, options }: Visit, { key }: Account, { block }: ModelState) {
  const said = await reader.holdings(key, block.id, options);
  return said && !("failure" in said) && (said.tip ?? block.id) === block.id ? said : null;
}

function agrees({ balance, notes }: Holdings, state: ModelState, { key }: Account): boolean {
  if (balance !== balanceOf(state, key)) return false;
  const own = notesOf(state, key);
  return !notes || (notes.size === own.length && own.every(({ id, value }) => notes.get(id) === value));
}

/**
 * Finds the first block at which the node and the model differ about a key, by bisecting the blocks whose ledgers the
 * node still has. Returns null if the node now agrees, or no longer has the tip.
 */
export async function explainHoldings(visit: Visit, account: Account, others: number): Promise<Violation | null> {
  // Don't ask about the last final block itself, because the node may drop its ledger state at any moment.
  const { line, finalHeight } = visit;
  const askable = line.filter(({ block }, index) => index === 0 || finalHeight === 0 || block.height > finalHeight);
  let said = await holdingsAt(visit, account, visit.state);
  if (said === null || agrees(said, visit.state, account)) return null;
  let wrong = 0;
  let right = askable.length;
  let isFirst = false;
  while (right - wrong > 1) {
    const middle = (wrong + right) >> 1;
    const state = must(askable[middle], "a state between two others");
    const answer = await holdingsAt(visit, account, state);
    if (answer && !agrees(answer, state, account)) [wrong, said] = [middle, answer];
    else [right, isFirst] = [middle, answer !== null];
  }
  const state = must(askable[wrong], "the first wrong state");
  const listed = said.notes ?? (await visit.reader.notes?.(account.key, state.block.id, visit.options))?.notes;
  const cause = listed && causeIn(listed, state, account);
  const model = balanceOf(state, account.key);

  const isExact = isFirst || state.parent === null;
  const since = isExact || cause?.since ? "" : ", the oldest that it can be asked about";
  const where = `${isExact ? "first at" : "at"} ${blockText(state.block)}${since}`;
  const text = [
    `reports a balance of ${said.balance} for ${account.name}, but its chain gives ${model}, ${where}`,
    cause ? `: it ${cause.text}` : "",
    others > 0 ? `; it is wrong about ${others} more of the keys that were asked for` : "",
  ].join("");
  return findingOn(visit, cause?.kind ?? "wrong-balance", text, isExact ? state.block : (cause?.since ?? state.block), {
    account: account.name,
    said: String(said.balance),
    model: String(model),
    ...(cause && { note: cause.note }),
  });
}

interface Cause {
  readonly kind: LedgerRuleId;
  readonly note: NoteId;
  /** Describes the difference, as the rest of a sentence that begins with the node's name. */
  readonly text: string;
  /** The block that the node got wrong, if the differing note reveals it. */
  readonly since?: BlockPlace;
}

/** Returns the oldest difference between a node's list of notes and the model's. */
function causeIn(listed: ReadonlyMap<NoteId, bigint>, state: ModelState, { key }: Account): Cause | undefined {
  const causes: Cause[] = [];
  for (const [note, value] of listed) {
    if (state.notes.get(note)?.owner === key) continue;
    const spent = state.spent.get(note);
    if (!spent) {
      causes.push({ kind: "unknown-note-listed", note, text: `lists note ${note} of ${value}, which its chain lacks` });
      continue;
    }
    const { tx, block } = spent.by;
    const atOnce = spent.madeIn.id === block.id ? ", the block that also created it" : "";
    const text = `still lists note ${note} of ${value}, which transaction ${tx} spent in ${blockText(block)}${atOnce}`;
    causes.push({ kind: "spent-note-listed", note, text, since: block });
  }
  for (const { id: note, value, madeIn: since } of notesOf(state, key)) {
    const said = listed.get(note);
    const made = `note ${note} of ${value}, which ${blockText(since)} created`;
    if (said === undefined) causes.push({ kind: "note-missing", note, text: `lacks ${made}`, since });
    else if (said !== value) causes.push({ kind: "wrong-note-value", note, text: `lists ${said} for ${made}`, since });
  }
  const heightOf = ({ since }: Cause) => since?.height ?? state.block.height + 1;
  return causes.sort((a, b) => heightOf(a) - heightOf(b))[0];
}

import type { Account } from "../../model/node/chain-ledger.ts";
import type { Violation } from "../../model/verdict.ts";
import { compareHoldings, compareOlderHoldings, explainHoldings } from "./holdings.ts";
import { pendingButUnknown, readMempool } from "./mempool.ts";
import type { AuditRecord } from "./record.ts";
import { chooseChannels, compareChannel, compareDeclarations } from "./services.ts";
import { chooseTxs, compareTxs } from "./transactions.ts";
import type { Doubt, Visit } from "./visit.ts";

/** The number of parallel requests for balances to one node. */
const READERS = 8;
/** The search for the first block with a wrong balance examines this many keys at a time. */
const MOST_EXPLAINED = 8;
/** A second visit rechecks at most this many unconfirmed differences from the first visit. */
const MOST_DOUBTS = 200;

/** What a visit queries: a sample, or the subjects of earlier unconfirmed differences. */
export type Scope = { readonly accounts: readonly Account[] } & (
  | { readonly txs: number; readonly channels: number; readonly isLate?: () => boolean }
  | { readonly subjects: ReadonlySet<string> }
);

/** Asks a node, records the differences that are proven, and returns the others. */
export async function inspect(visit: Visit, scope: Scope, record: AuditRecord): Promise<Doubt[]> {
  const { txs, channels } = questionsOf(visit, scope);
  const mempool = await readMempool(visit);
  const [hidden, statuses, declarations, tips] = await Promise.all([
    pendingButUnknown(visit, mempool.listed),
    compareTxs(visit, txs, mempool.listed),
    compareDeclarations(visit),
    Promise.all(channels.map((channel) => compareChannel(visit, channel))),
  ]);
  if (hidden) record.violation(hidden);
  record.counts.statuses += statuses.asked;
  record.counts.declarations += declarations.asked;
  record.counts.channels += tips.filter((doubts) => doubts !== null).length;
  const balances = await inspectAccounts(visit, scope, record);
  return [mempool.doubts, statuses.doubts, declarations.doubts, ...tips, balances].flatMap((doubts) => doubts ?? []);
}

function questionsOf(visit: Visit, scope: Scope) {
  if ("txs" in scope) return { txs: chooseTxs(visit, scope.txs), channels: chooseChannels(visit, scope.channels) };
  const subjects = [...scope.subjects].slice(0, MOST_DOUBTS);
  return { txs: subjects, channels: subjects.filter((id) => visit.state.channels.has(id)) };
}

async function inspectAccounts(visit: Visit, scope: Scope, record: AuditRecord): Promise<Doubt[]> {
  if (visit.state.unknown.has("notes")) return [];
  const isLate = ("isLate" in scope && scope.isLate) || (() => false);
  const left = scope.accounts.toReversed();
  const wrong = new Set<Account>();
  const right = new Set<Account>();
  const doubts: Doubt[] = [];
  const ask = async () => {
    for (let account = left.pop(); account && !isLate(); account = left.pop()) {
      const result = await compareHoldings(visit, account);
      if (result === null) continue;
      if (typeof result === "object") {
        // Ignore the difference until the node is online, because a starting node may answer before its wallet is
        // ready.
        if (visit.info.mode === "Online") doubts.push(result);
        continue;
      }
      record.counts.balances++;
      (result === "differs" ? wrong : right).add(account);
    }
  };
  await Promise.all(Array.from({ length: Math.min(READERS, left.length) }, ask));
  if (record.hasWrongWallet(visit.name)) return doubts;
  if (wrong.size === 0) {
    const older = isLate()
      ? null
      : await compareOlderHoldings(
          visit,
          scope.accounts.filter((one) => right.has(one)),
        );
    if (older) record.violation(older);
    return doubts;
  }
  const suspects = scope.accounts.filter((account) => wrong.has(account));
  const heightOf = ({ fields }: Violation) => Number(fields["height"]);
  // Keep examining wrong balances until one is found that no known bug explains.
  while (suspects.length > 0 && !record.hasWrongWallet(visit.name)) {
    const some = suspects.splice(0, MOST_EXPLAINED);
    const explained = await Promise.all(some.map((account) => explainHoldings(visit, account, wrong.size - 1)));
    for (const finding of explained.filter((one) => one !== null).sort((a, b) => heightOf(a) - heightOf(b))) {
      if (!record.hasWrongWallet(visit.name)) record.wrongWallet(visit.name, finding);
    }
  }
  return doubts;
}

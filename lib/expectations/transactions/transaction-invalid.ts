import * as v from "valibot";
import type { EventOf, RunEvent } from "../../model/events/events.ts";
import type { TxLife } from "../../model/evidence/folds/transactions.ts";
import type { Window } from "../../model/evidence/folds/window.ts";
import { atTime, counted, names } from "../../model/evidence/text.ts";
import type { Evidence } from "../../model/expectation.ts";
import { isWorkloadThat } from "../../model/traits.ts";
import type { Metric } from "../../model/verdict.ts";
import { TransactionsOptionsSchema } from "../../workloads/traffic/transactions/options.ts";

/** The part of a judgement that covers deliberately invalid transactions. */
export interface InvalidJudgement {
  readonly failed: boolean;
  /** Why this part is inconclusive; null if it is conclusive, or if no invalid transactions were planned. */
  readonly undecided: string | null;
  readonly facts: readonly string[];
  readonly figures: Readonly<Record<string, Metric>>;
  readonly findings: readonly string[];
}

/**
 * Judges deliberately invalid transactions. No block on any branch may contain one. A node must refuse one that is
 * invalid in every ledger state, or that conflicts with a block at or below its LIB. It may accept others, because they
 * could still become valid.
 */
export function judgeInvalid({ plan, events }: Evidence, lives: readonly TxLife[], window: Window): InvalidJudgement {
  const planned = plan.workloads.some(
    ({ kind, options }) =>
      isWorkloadThat("pays")({ kind }) && v.parse(TransactionsOptionsSchema, options).invalid.percent > 0,
  );
  const sent = lives.filter(({ invalid }) => invalid !== null);
  if (!planned && sent.length === 0) return { failed: false, undecided: null, facts: [], figures: {}, findings: [] };
  const included = sent.filter(({ block, orphanedIn }) => block !== null || orphanedIn.length > 0);
  const taken = sent.filter(({ acceptances }) => acceptances.length > 0);
  const wrongly = wronglyAccepted(events, sent, window.closedSeq);
  const answered = sent.filter(
    ({ acceptances, refusals }) => acceptances.length > 0 || refusals.some((one) => one.answered),
  );
  return {
    failed: included.length > 0 || wrongly.length > 0,
    undecided:
      sent.length === 0
        ? "no invalid transaction was sent"
        : answered.length === 0
          ? "no node answered an invalid transaction"
          : null,
    facts: [
      `${included.length} of ${counted(sent.length, "invalid transaction")} included (none allowed)`,
      ...(wrongly.length > 0
        ? [`${wrongly.length} wrongly accepted by ${names(wrongly.map(({ node }) => node))} (none allowed)`]
        : []),
    ],
    figures: {
      invalid: sent.length,
      invalidRefused: answered.length - taken.length,
      invalidTaken: taken.length,
      invalidUnanswered: sent.length - answered.length,
      invalidIncluded: included.length,
      invalidNotRefused: wrongly.length,
    },
    findings: [...included.map(includedText), ...wrongly.map(({ finding }) => finding)],
  };
}

/** Finds the nodes that accepted a transaction that they should have refused, with a finding for each case. */
function wronglyAccepted(events: readonly RunEvent[], sent: readonly TxLife[], untilSeq: number) {
  const suspects = sent.filter(({ refusedFrom, acceptances }) => refusedFrom !== null && acceptances.length > 0);
  if (suspects.length === 0) return [];
  const byTx = new Map(suspects.map((life) => [life.tx, life]));
  const libs = new Map<string, number>();
  const libAtSubmission = new Map<string, number>();
  const found: { readonly node: string; readonly finding: string }[] = [];
  for (const event of events) {
    if (event.seq > untilSeq) break;
    // Forget a node's last final block when it restarts, because it may have lost its disk.
    if (event.type === "node.started") libs.delete(event.node);
    if (event.type === "chain.view" && event.libHeight !== null) libs.set(event.node, event.libHeight);
    if (event.type !== "tx.submitted" && event.type !== "tx.accepted") continue;
    const life = byTx.get(event.tx);
    if (!life) continue;
    const key = `${event.tx} ${event.node}`;
    if (event.type === "tx.submitted") libAtSubmission.set(key, libs.get(event.node) ?? 0);
    else {
      const libHeight = libAtSubmission.get(key) ?? 0;
      if (libHeight >= (life.refusedFrom ?? 0))
        found.push({ node: event.node, finding: notRefused(life, event, libHeight) });
    }
  }
  return found;
}

/** @param libHeight height of the node's LIB when it received the transaction */
function notRefused(life: TxLife, { node, t }: EventOf<"tx.accepted">, libHeight: number): string {
  const { tx, workload, n, invalid, refusedFrom } = life;
  const why =
    refusedFrom === 0
      ? "which is invalid in every state of the ledger"
      : `whose note was already spent at height ${refusedFrom}, while its LIB was at height ${libHeight}`;
  return `${node} accepted the invalid transaction ${tx} (${workload} ${n}, ${invalid}) ${atTime(t)}, ${why}`;
}

function includedText(life: TxLife): string {
  const { tx, workload, n, invalid, block, orphanedIn, acceptances } = life;
  const where = block ? `${block.block} at height ${block.height}` : `${names(orphanedIn)}, which left the chain`;
  const by = acceptances.length > 0 ? names(acceptances.map(({ node }) => node)) : "nobody";
  return `the invalid transaction ${tx} (${workload} ${n}, ${invalid}) is in block ${where}; accepted by ${by}`;
}

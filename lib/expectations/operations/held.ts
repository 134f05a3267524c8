import { foldProposals, logsNoBlock } from "../../model/evidence/folds/leaders.ts";
import { atTime } from "../../model/evidence/text.ts";
import type { Evidence } from "../../model/expectation.ts";
import type { Violation } from "../../model/verdict.ts";

/** A leader removes invalid transactions up to this long before it logs its block, in ms. */
const PROPOSING_MS = 5_000;

/** Finds a node whose mempool lost a transaction in an orderly restart. */
export function lostOverRestarts({ events }: Evidence): Violation[] {
  return events
    .filter((event) => event.type === "operation.held")
    .flatMap(({ n, node, tx, isKept, forMs, t }) => {
      // Skip a node whose log doesn't list its blocks, because it may have put the transaction into a block that nobody
      // saw.
      if (isKept || logsNoBlock(events, node)) return [];
      const from = t - forMs;
      const proposals = foldProposals(events).get(node) ?? [];
      if (proposals.some(({ at, evicted }) => evicted !== 0 && from - PROPOSING_MS <= at && at <= t + PROPOSING_MS))
        return [];
      const own = events.filter((event) => "node" in event && event.node === node && event.t <= t);
      const programs = new Set(own.flatMap((event) => (event.type === "node.started" ? [event.program?.name] : [])));
      const mayLoseState = own.some(
        (event) =>
          (event.type === "node.ended" && event.t >= from && (!event.expected || event.signal === "SIGKILL")) ||
          ["node.wiped", "node.restored", "node.altered", "node.disk"].includes(event.type),
      );
      if (mayLoseState || programs.size > 1) return [];
      const text = `${node} had transaction ${tx} in its mempool before an orderly restart, but no longer ${atTime(t)}`;
      return { kind: "mempool-lost", text, node, atMs: t, fields: { action: n, tx } };
    });
}

import { Excuses, type Lateness } from "../../model/evidence/judgement/excuses.ts";
import type { Span } from "../../model/evidence/span.ts";
import type { Evidence } from "../../model/expectation.ts";
import type { Judgement, Violation } from "../../model/verdict.ts";
import { nameViolation, type RuleId } from "../all-rules.ts";
import { MAX_FINDINGS } from "./judgements.ts";

/**
 * Returns the fields that mark a violation as a delay during a period. @param lateByMs by how much it was late, if
 * known
 */
export function lateIn({ from, to }: Span, lateByMs?: number): Lateness {
  return { lateSinceMs: from, atMs: Math.max(from, to), ...(lateByMs !== undefined && { lateByMs }) };
}

/**
 * Creates a violation. If `about` gives the period of a delay, a busy machine during that period can excuse the
 * violation.
 */
export function violation(kind: RuleId, text: string, about: About = {}, fields: Violation["fields"] = {}): Violation {
  return { kind, text, ...about, fields };
}

type About = Lateness & Pick<Violation, "node">;

/** Returns a judgement's `violations`. Those that a busy machine explains come last, so they are cut first. */
export function violated({ events }: Evidence, all: readonly Violation[]): Pick<Judgement, "violations"> {
  if (all.length === 0) return {};
  const excuses = new Excuses(events);
  const { own = [], explained = [] } = Object.groupBy(all, (one) => (excuses.explains(one) ? "explained" : "own"));
  return { violations: withEachBug([...own, ...explained]) };
}

const MAX_BUGS = 100;

/** Shortens a list, but keeps the first violation of each bug. Otherwise a frequent bug would hide a rare one. */
function withEachBug(all: readonly Violation[]): readonly Violation[] {
  if (all.length <= MAX_FINDINGS) return all;
  const byBug = Map.groupBy(all, (one) =>
    JSON.stringify([one.kind, nameViolation(one), one.kind === "panic" && one.fields["message"]]),
  );
  const firsts = [...byBug.values()].flatMap((alike) => alike.slice(0, 1)).slice(0, MAX_BUGS);
  const kept = new Set([...new Set([...firsts, ...all])].slice(0, Math.max(MAX_FINDINGS, firsts.length)));
  return all.filter((one) => kept.has(one));
}

/** A limit on how many cases may be late. */
interface Counted {
  readonly kind: RuleId;
  readonly text: string;
  readonly cases: readonly Lateness[];
  readonly allowed: number;
  readonly fields: Violation["fields"];
}

/**
 * Returns the violation for too many late cases. The violation carries the times of one case, chosen so that a busy
 * machine excuses it only if the unexplained cases stay within the limit.
 */
export function tooMany(excuses: Excuses, { kind, text, cases, allowed, fields }: Counted): Violation {
  return violation(kind, text, excuses.decisive(cases, allowed), fields);
}

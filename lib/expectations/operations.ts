/**
 * Decides whether the nodes handled the workload `operations` correctly:
 *
 * 1. No block of any branch may have an invalid transaction, and the chain may have only one of two rivals.
 * 2. The chain must include each valid transaction that a node accepted, and one of each pair of rivals.
 * 3. A node must not refuse a valid transaction or answer with a server error, unless a fault excuses the answer. It
 *    must refuse a transaction that is invalid in every state of the ledger.
 * 4. Funded payments, resent transactions, mempools after a restart and effects in later epochs have rules of their
 *    own.
 * 5. Without a failure, the check is inconclusive if a kind of operation stayed untested, if no node answered, or if
 *    the chain made too few blocks.
 */

import { getOrMake } from "../core/get-or-make.ts";
import type { EventOf, RunEvent } from "../model/events/events.ts";
import { foldChain } from "../model/evidence/folds/chain.ts";
import { Timeline } from "../model/evidence/folds/timeline.ts";
import type { Window } from "../model/evidence/folds/window.ts";
import { atTime, counted, fingerprint, names } from "../model/evidence/text.ts";
import type { Evidence } from "../model/expectation.ts";
import { nodeKindHas } from "../model/traits.ts";
import type { Judgement, Violation } from "../model/verdict.ts";
import { noOptions } from "../plan/bounds.ts";
import { mayFailRequests } from "./judging/fault-times.ts";
import { inWindow } from "./judging/judgements.ts";
import { judgeViolations, kindsBy, merged } from "./judging/violations.ts";
import type { BuiltInExpectation } from "./kind.ts";
import { lostOverRestarts } from "./operations/held.ts";
import { lateEffects } from "./operations/late-effects.ts";
import { handOvers, neverDone, unexplainedResends } from "./operations/repaired-operations.ts";
import { withUnsent } from "./operations/unsent-actions.ts";
import { untestedClaims, untestedIn } from "./operations/untested-operations.ts";
import { OPERATIONS_RULES } from "./operations.rules.ts";

/** Expects that valid transactions of every kind get into the chain, and that wrong ones never do. */
export const operations: BuiltInExpectation<typeof noOptions> = {
  kind: "operations",
  rule: "the chain includes valid transactions, no invalid ones, and only one of two that conflict",
  rules: OPERATIONS_RULES,
  options: noOptions,
  comes: "with-workload",
  needsChain: true,
  dependsOnPace: true,
  traits: ["judgesEachCase"],

  judge: inWindow((evidence, window) => withUnsent(judge(evidence, window), evidence, "operations")),

  results: {
    figures: () => ["operations", "kinds", "missed", "abandoned", "valid", "included", "wrong", "resent", "handedOver"],
    kindsOfViolation: kindsBy("flaw"),
    testedLess: ({ figures: { valid, included, wrong } }) => included === valid && Number(included) + Number(wrong) > 0,
  },
};

/** All that the events say about one transaction. */
interface Life {
  readonly made: EventOf<"operation.made">;
  /** The kind of its operation. */
  readonly operation: string;
  readonly offers: EventOf<"operation.offered">[];
  /** The blocks that have it, on any branch. */
  readonly blocks: EventOf<"block.seen">[];
  isIncluded: boolean;
  stuck?: EventOf<"operation.stuck">;
}

function foldLives(events: readonly RunEvent[], untilSeq: number): Life[] {
  const kinds = new Map<number, string>();
  const lives = new Map<string, Life>();
  for (const event of events) {
    if (event.type === "operation.started") kinds.set(event.n, event.kind);
    if (event.type === "operation.made") {
      const operation = kinds.get(event.n) ?? "";
      getOrMake(lives, event.tx, () => ({ made: event, operation, offers: [], blocks: [], isIncluded: false }));
    }
    if (event.type === "operation.offered") lives.get(event.tx)?.offers.push(event);
    if (event.type === "operation.stuck") Object.assign(lives.get(event.tx) ?? {}, { stuck: event });
  }
  const chain = foldChain(events, untilSeq);
  for (const block of chain.blocks.values()) {
    for (const life of block.txs.flatMap((tx) => lives.get(tx) ?? [])) {
      life.blocks.push(block);
      life.isIncluded ||= chain.isCanonical(block.block);
    }
  }
  return [...lives.values()];
}

function judge(evidence: Evidence, window: Window): Judgement {
  const { events } = evidence;
  const lives = foldLives(events, window.closedSeq);
  const timeline = new Timeline(evidence);
  const withRole = (wanted: string) => lives.filter(({ made }) => made.role === wanted);
  const isAccepted = ({ offers }: Life) => offers.some(({ answer }) => answer === "accepted");
  // Each group needs exactly one of its transactions in the chain.
  const groups = [
    ...withRole("valid").map((life) => [life]),
    ...Map.groupBy(withRole("rival"), ({ made }) => made.n).values(),
  ].filter((group) => group.some((life) => life.isIncluded || isAccepted(life)));
  const missing = groups.filter((group) => !group.some(({ isIncluded }) => isIncluded));
  const probes = events.filter((event) => event.type === "operation.probed");
  // Ignore probe transactions in a run with several programs, because a probe shows only that one build accepts a
  // format.
  const isFormKnown = probes.length > 0 && (evidence.plan.programs?.length ?? 1) === 1;
  // Only the embedded node may refuse a transaction because it lacks blocks. A real node's mempool doesn't look at the
  // chain.
  const knowsChain = nodeKindHas(evidence.plan.nodeKind, "isEmbedded");
  const isExcused = ({ answer, node, t }: EventOf<"operation.offered">) =>
    knowsChain && answer !== "failed"
      ? timeline.explains("stale-state", { from: t, to: t }, node)
      : mayFailRequests(timeline, { from: t, to: t }, node);
  // Leave out transactions that never got into the chain, because the violation `valid-left-out` already reports them.
  const resends = unexplainedResends(evidence, window).filter(
    ({ fields }) => !missing.flat().some(({ made, stuck }) => stuck && made.tx === fields["tx"]),
  );
  const violations = [
    ...withRole("wrong").flatMap(wronglyIncluded),
    ...groups.flatMap(bothIncluded),
    ...events.filter((event) => event.type === "operation.funded").flatMap(fundedTwice),
    ...missing.flat().flatMap(leftOut),
    ...lostOverRestarts(evidence),
    ...lateEffects(evidence, window, timeline),
    ...lives.flatMap((life) => life.offers.flatMap((one) => misanswered(life, one, isFormKnown, isExcused(one)))),
    ...resends,
  ];
  const count = (type: RunEvent["type"]) => events.filter((event) => event.type === type).length;
  const offered = (has: (offer: EventOf<"operation.offered">) => unknown) =>
    lives.filter(({ offers }) => offers.some(has));
  const optional = withRole("optional").filter(({ isIncluded }) => isIncluded).length;
  const twinned = new Set(lives.flatMap(({ made, isIncluded }) => (isIncluded && made.twinOf) || []));
  const figures = {
    operations: count("operation.started"),
    kinds: new Set(lives.map(({ operation }) => operation)).size,
    missed: count("operation.missed"),
    abandoned: count("operation.abandoned") + events.filter(endsEarly).length,
    valid: groups.length + optional,
    included: groups.length - missing.length + optional,
    wrong: withRole("wrong").filter(({ made, offers }) =>
      made.hasTwin
        ? twinned.has(made.tx) && offers.some(({ answer }) => answer !== "none" && answer !== "busy")
        : offers.some(({ answer }) => answer !== "none" && (isFormKnown || answer !== "unread")),
    ).length,
    resent: offered(({ again }) => again).length,
    handedOver: offered(({ handedOver }) => handedOver).length,
  };
  const facts = [
    `${counted(figures.operations, "operation")} of ${counted(figures.kinds, "kind")}`,
    `${figures.included} of ${counted(figures.valid, "valid transaction")} included`,
    ...(figures.wrong > 0 ? [`${figures.wrong} wrong ones kept out`] : []),
    ...(figures.handedOver > 0 ? [`${figures.handedOver} handed to another node`] : []),
  ].join(", ");
  const cause = ({ kind, fields }: Violation) => `${kind} ${fields["flaw"]} ${fingerprint(String(fields["said"]))}`;
  const unprobed = isFormKnown ? [] : offered(({ answer }) => answer === "unread");
  const warnings = [
    ...merged(evidence, [...untestedIn(probes), ...untestedClaims(evidence, window)], ({ fields }) =>
      String(fields["act"]),
    ),
    ...merged(evidence, unprobed.filter(({ made }) => made.role !== "wrong").map(unread), ({ fields }) =>
      String(fields["operation"]),
    ),
    ...neverDone(events, timeline),
    ...merged(evidence, handOvers(events, timeline), ({ node }) => String(node)).filter(
      ({ node }) => !resends.some((one) => one.node === node),
    ),
    ...events.filter((event) => event.type === "operation.unsupported").map(unsupported),
  ];
  const judgement = judgeViolations(evidence, {
    facts,
    figures,
    violations: merged(evidence, violations, cause),
    warnings,
  });
  const untested = judgement.warnings?.find(({ kind }) => kind === "untested" || kind === "unknown-form");
  if (untested && judgement.outcome !== "failed") {
    const doubt = `${untested.fields["what"]} is untested`;
    return { ...judgement, outcome: "inconclusive", doubt, summary: `${doubt}; ${facts}` };
  }
  const doubt =
    figures.valid + figures.wrong === 0
      ? "no node answered a transaction"
      : missing.length > 0 && "the chain made too few blocks to judge all transactions";
  if (judgement.outcome === "failed" || !doubt || missing.flat().some(({ stuck }) => stuck)) return judgement;
  return { ...judgement, outcome: "inconclusive", doubt, summary: `${doubt}; ${facts}` };
}

function endsEarly(event: RunEvent): boolean {
  return event.type === "action.ended" && event.workload === "operations" && event.outcome !== "done" && !event.isCut;
}

function named({ made, operation }: Life): string {
  return `transaction ${made.tx} (${operation}: ${made.what})`;
}

function findingOn(
  life: Life,
  kind: keyof typeof OPERATIONS_RULES,
  text: string,
  more: Partial<Violation> = {},
): Violation {
  const { operation, made } = life;
  const fields = {
    action: made.n,
    operation,
    tx: made.tx,
    what: made.what,
    flaw: made.flaw ?? null,
    ...(made.in && { in: made.in }),
    ...more.fields,
  };
  return { kind, text, atMs: made.t, ...more, fields };
}

function wronglyIncluded(life: Life): Violation[] {
  return life.blocks.slice(0, 1).map(({ block, height, t }) => {
    const text = `block ${block} at height ${height} has the wrong ${named(life)}`;
    return findingOn(life, "wrong-included", text, { atMs: t });
  });
}

function bothIncluded(group: readonly Life[]): Violation[] {
  const [first, second] = group.filter(({ isIncluded }) => isIncluded);
  if (!first || !second) return [];
  return [findingOn(first, "both-rivals-included", `the chain has ${named(first)} and its rival ${second.made.tx}`)];
}

function fundedTwice({ n, node, notes, t }: EventOf<"operation.funded">): Violation[] {
  const note = notes.flat().find((id, i, all) => all.indexOf(id) < i);
  if (note === undefined) return [];
  const text = `${node} funded two payments with the same note ${note} ${atTime(t)}, so only one of them can get in`;
  return [{ kind: "funded-twice", text, node, atMs: t, fields: { note, ...(n !== undefined && { action: n }) } }];
}

function leftOut(life: Life): Violation[] {
  const { stuck } = life;
  if (!stuck) return [];
  const text = `${names(stuck.nodes)} accepted the valid ${named(life)} again and again, but ${counted(stuck.blocks, "block")} left it out`;
  return [findingOn(life, "valid-left-out", text, { atMs: stuck.t, lateSinceMs: stuck.since })];
}

function misanswered(
  life: Life,
  { node, answer, status, said = "", again, t }: EventOf<"operation.offered">,
  isFormKnown: boolean,
  isExcused: boolean,
): Violation[] {
  const { role, mustRefuse, isEarly } = life.made;
  const on = (kind: keyof typeof OPERATIONS_RULES, does: string) => [
    findingOn(life, kind, `${node} ${does}`, { node, atMs: t, fields: { status: status ?? null, said } }),
  ];
  const reason = `${atTime(t)} with ${status}: ${said}`;
  if (role === "wrong" && answer === "accepted" && mustRefuse) {
    return on("wrong-accepted", `accepted ${named(life)}, which is wrong in every state of the ledger`);
  }
  if (isExcused) return [];
  if (isEarly && answer === "refused" && t === life.offers[0]?.t) return [];
  // A node may refuse a transaction that its chain already has, or that conflicts with its chain.
  const isOpen = role === "valid" && !life.blocks.some((block) => block.t <= t);
  if (isOpen && again && (answer === "refused" || answer === "failed")) {
    return on("resend-refused", `had accepted the valid ${named(life)}, but refused it ${reason}`);
  }
  if (isOpen && (answer === "refused" || (answer === "unread" && isFormKnown)))
    return on("valid-refused", `refused the valid ${named(life)} ${reason}`);
  return answer === "failed" ? on("status-5xx", `answered ${named(life)} ${reason}`) : [];
}

function unread(life: Life): Violation {
  const said = life.offers.find(({ answer }) => answer === "unread")?.said;
  return findingOn(
    life,
    "unknown-form",
    `this build writes ${named(life)} in another form, so it wasn't tested: ${said}`,
  );
}

function unsupported({ names: left }: EventOf<"operation.unsupported">): Violation {
  const text = `this build can't carry ${left.join(", ")}, so the run sent none`;
  return { kind: "unsupported", text, fields: { template: text } };
}

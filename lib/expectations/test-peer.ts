/**
 * Decides whether the nodes withstood the test peer:
 *
 * 1. The check fails if a node failed a case, or later showed an invalid block or a block that no node made.
 * 2. It fails if a node no longer takes valid blocks after the cases, or if its memory grew too much.
 * 3. A skipped rule counts only on a node whose log named the flaw of another case. On other nodes, the case is
 *    untested.
 * 4. Without a failure, any untested or unfinished case makes the check inconclusive.
 */

import type { EventOf, RunEvent } from "../model/events/events.ts";
import { foldLeaders } from "../model/evidence/folds/leaders.ts";
import { counted } from "../model/evidence/text.ts";
import type { Evidence } from "../model/expectation.ts";
import { TEST_PEER } from "../model/peer.ts";
import { nodeKindHas } from "../model/traits.ts";
import type { Judgement, Violation } from "../model/verdict.ts";
import { noOptions } from "../plan/bounds.ts";
import { CASE_KINDS, type PeerCase } from "../workloads/peer/cases.ts";
import { undecided } from "./judging/judgements.ts";
import { judgeViolations, kindsBy, merged } from "./judging/violations.ts";
import type { BuiltInExpectation } from "./kind.ts";
import { TEST_PEER_RULES } from "./test-peer.rules.ts";

const MIB = 1024 * 1024;
/**
 * The limit on a node's memory growth. All cases together send about 35 MiB, so even a node that keeps everything stays
 * far below it.
 */
const MOST_GROWN_MIB = 256;

type Tried = EventOf<"peer.tried">;

/** Expects that nodes refuse the test peer's invalid messages, and still accept valid blocks. */
export const testPeer: BuiltInExpectation<typeof noOptions> = {
  kind: TEST_PEER,
  rule: "no node takes an invalid block or one that no node made, and each node still takes and serves valid blocks",
  rules: TEST_PEER_RULES,
  options: noOptions,
  comes: "with-workload",
  needsChain: true,
  dependsOnPace: true,
  traits: ["judgesEachCase"],

  judge,

  results: {
    figures: () => ["offers", "tested", "untested"],
    kindsOfViolation: kindsBy("case"),
    // Some cases stay untested only because the build's log doesn't say which rule it applied. Such cases alone don't
    // keep the trial from counting as judged.
    testedLess: ({ figures, warnings = [] }) =>
      Number(figures["tested"]) > 0 && warnings.length > 0 && warnings.every(({ fields }) => fields["isFromLog"]),
  },
};

function judge(evidence: Evidence): Judgement {
  const { events } = evidence;
  const ended = events.filter((event) => event.type === "peer.tried");
  const all = withoutHidden(ended.filter(({ outcome }) => outcome !== "inapplicable"));
  const skipped = [...new Set(ended.flatMap((tried) => (tried.outcome === "inapplicable" ? tried.case : [])))];
  const aside = skipped.map((name) => `; ${name} doesn't apply to this build`).join("");
  const cut = events.filter((event) => event.type === "action.ended" && event.workload === TEST_PEER && event.isCut);
  if (all.length + cut.length === 0) return undecided(`the test peer offered nothing${aside}`);
  const untested = all.filter(({ outcome }) => outcome === "untested");
  const figures = {
    offers: all.length + cut.length,
    tested: all.length - untested.length,
    untested: untested.length + cut.length,
  };
  const taken = all.filter(({ outcome }) => outcome === "invalid-block-taken");
  const violations = [
    ...taken.map(violationOf),
    ...takenLater(events, all),
    ...all.filter((tried) => !["passed", "untested", "invalid-block-taken"].includes(tried.outcome)).map(violationOf),
    ...foreignBlocks(evidence, all),
    ...events.flatMap(afterCases),
  ];
  const ofCases = untested.map(({ case: name, by, said, node, isFromLog }) => ({
    kind: "untested-case",
    text: `${name} by ${by} was not tested: ${said}`,
    node,
    fields: { case: name, by, said, ...(isFromLog && { isFromLog }) },
  }));
  const gaps = cut.length > 0 ? [`the run ended before ${counted(cut.length, "offer")}`] : unconcluded(events);
  const warnings = [...ofCases, ...gaps.map((said) => ({ kind: "untested-case", text: said, fields: { said } }))];
  const facts = `${figures.tested} of ${counted(figures.offers, "offer")} tested${aside}`;
  const verdict = judgeViolations(evidence, {
    facts,
    figures,
    violations: merged(evidence, violations, ({ kind, fields }) => `${kind} ${fields["case"]}`),
    warnings: merged(evidence, warnings, ({ fields }) => String(fields["said"])),
  });
  const cases = testsByLog(all);
  const judgement = { ...verdict, ...(Object.keys(cases).length > 0 && { cases }) };
  const doubt = warnings[0]?.text;
  if (judgement.outcome !== "passed" || doubt === undefined) return judgement;
  return { ...judgement, outcome: "inconclusive", doubt, summary: `${doubt}; ${facts}` };
}

/** Counts the tests of each case that only the node's log can decide. */
function testsByLog(all: readonly Tried[]): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const { case: name, outcome, isFromLog } of all)
    if (isFromLog) counts[name] = (counts[name] ?? 0) + Number(outcome !== "untested");
  return counts;
}

/** Describes each visit of the test peer that didn't end with the test of valid blocks. Visits never overlap. */
function unconcluded(events: readonly RunEvent[]): string[] {
  const joins = events.filter((event) => event.type === "peer.joined").filter(({ source }) => source !== undefined);
  const ends = events.filter((event) => event.type === "peer.left");
  return joins.flatMap(({ node, seq }, i) => {
    const end = ends.find((left) => seq < left.seq && left.seq < (joins[i + 1]?.seq ?? Infinity));
    const why = end ? end.doubt : "the run ended first";
    return why === undefined ? [] : `it wasn't tested whether ${node} still takes true blocks: ${why}`;
  });
}

/**
 * Changes the outcome `rule-skipped` to `untested` for each node whose log never names a flaw. Such a node may simply
 * check the leader's proof first.
 */
function withoutHidden(all: readonly Tried[]): readonly Tried[] {
  const telling = new Set(
    all.flatMap(({ node, isFromLog, outcome }) => (isFromLog && outcome === "passed" ? node : [])),
  );
  return all.map((tried) =>
    tried.outcome !== "rule-skipped" || telling.has(tried.node)
      ? tried
      : { ...tried, outcome: "untested", said: `${tried.node} ${tried.said}, which hides the flaw` },
  );
}

function violationOf({ node, case: name, by, outcome, said, block, defect, n, since, t }: Tried): Violation {
  // The name may be unknown, because a stored run can have a test case that this version lacks.
  const kind = Object.hasOwn(CASE_KINDS, name) ? CASE_KINDS[name as PeerCase] : undefined;
  // Say how the message was delivered only if the case has a block. The text of every other case already says that it
  // is a download.
  const way = block ? ` by ${by}` : "";
  return {
    kind: outcome,
    text: `${node} got ${kind?.words ?? name}${way}, and ${said}${kind ? ` (the rule: ${kind.rule})` : ""}`,
    node,
    atMs: t,
    ...(outcome === "true-block-refused" && { lateSinceMs: since }),
    fields: { case: name, by, block: block ?? null, ...(defect && { defect }), ...(n !== undefined && { action: n }) },
  };
}

/** Finds invalid blocks that a node turned out to have accepted, although the test peer's own check had missed that. */
function takenLater(events: readonly RunEvent[], all: readonly Tried[]): Violation[] {
  const refused = all.filter(({ isCopy, outcome }) => !isCopy && outcome !== "invalid-block-taken");
  const forged = new Map(refused.map((tried) => [tried.block, tried]));
  const kept = events.flatMap((event) =>
    event.type === "peer.left" ? event.taken.map((at) => ({ ...at, t: event.t })) : [],
  );
  return [...events.filter((event) => event.type === "block.seen"), ...kept].flatMap(({ block, node, t }) => {
    const tried = forged.get(block);
    return tried ? violationOf({ ...tried, node, t, outcome: "invalid-block-taken", said: "took it" }) : [];
  });
}

/**
 * Finds blocks that neither a node nor the test peer made. Only a block's header can prove that, because logs can be
 * incomplete.
 */
function foreignBlocks({ events, plan }: Evidence, all: readonly Tried[]): Violation[] {
  const made = foldLeaders(events);
  const namesEveryLeader = nodeKindHas(plan.nodeKind, "isEmbedded") && !plan.topology.sharedStake && made.size > 0;
  const offered = new Set(all.map(({ block }) => block));
  return events
    .filter((event) => event.type === "block.seen")
    .filter(({ block, isForeign }) => (isForeign || namesEveryLeader) && !made.has(block) && !offered.has(block))
    .map(({ block, node, t }) => ({
      kind: "foreign-block",
      text: `${node} has block ${block}, which no node of the run made`,
      node,
      atMs: t,
      fields: { block },
    }));
}

function afterCases(event: RunEvent): Violation[] {
  if (event.type === "peer.proved" && event.isLast && !event.isTaken) {
    const { node, by, block, since, t } = event;
    const text = `${node} took a true block by ${by} before the test peer's cases, but not after them`;
    return [{ kind: "true-block-refused", text, node, atMs: t, lateSinceMs: since, fields: { by, block } }];
  }
  if (event.type !== "peer.measured" || event.grownBytes <= MOST_GROWN_MIB * MIB) return [];
  const { node, t } = event;
  const grownMiB = Math.round(event.grownBytes / MIB);
  const text = `the memory of ${node} grew by ${grownMiB} MiB during the test peer's cases, but the limit is ${MOST_GROWN_MIB} MiB`;
  return [{ kind: "memory-grew", text, node, atMs: t, fields: { grownMiB } }];
}

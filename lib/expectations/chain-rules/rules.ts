import { sumBy } from "../../core/statistics/sum.ts";
import { Excuses } from "../../model/evidence/judgement/excuses.ts";
import { counted, names } from "../../model/evidence/text.ts";
import type { Evidence } from "../../model/expectation.ts";
import type { Judgement, Violation } from "../../model/verdict.ts";
import { nameViolation } from "../all-rules.ts";
import { notJudged } from "../judging/judgements.ts";
import { KnownFaults } from "../judging/known-faults.ts";
import { judgeViolations } from "../judging/violations.ts";
import { abandonedTransactionsReturn } from "./abandoned.ts";
import { coresHavePeers, membersMatchLedger, requestsTakeEffect } from "./blend.ts";
import { providersSeemActive, providersStayActive } from "./blend-activity.ts";
import { newBlocksAreStreamed } from "./block-stream.ts";
import {
  chainsImprove,
  finalBlocksAreDeep,
  finalBlocksStay,
  restartsKeepBlocks,
  restoredStatesLoad,
  slotsRise,
} from "./consensus.ts";
import { factsOf, type Rule } from "./facts.ts";
import { leadersTakeWhatTheyHold } from "./held.ts";
import { pricesFollowUse } from "./prices.ts";
import { peersStayConnected, walletsAnswerAtOnce } from "./repairs.ts";
import { noServerErrors, routesAgree, streamsAreWhole, streamsStayOpen } from "./routes.ts";
import { estimatesCarryOver, estimatesFollowBlocks } from "./stake.ts";
import { bootstrapsLast, downloadsComeFirst } from "./start-up.ts";
import { chainMoves, leadersBuildOnTheirTips, tipsAreNotAhead } from "./time.ts";

/** The rules whose breach fails the run, the gravest first. */
const RULES = {
  "final-blocks-stay": finalBlocksStay,
  "restarts-keep-blocks": restartsKeepBlocks,
  "restored-states-load": restoredStatesLoad,
  "chains-improve": chainsImprove,
  "final-blocks-are-deep": finalBlocksAreDeep,
  "slots-rise": slotsRise,
  "tips-are-not-ahead": tipsAreNotAhead,
  "leaders-build-on-their-tips": leadersBuildOnTheirTips,
  "prices-follow-use": pricesFollowUse,
  "estimates-carry-over": estimatesCarryOver,
  "estimates-follow-blocks": estimatesFollowBlocks,
  "bootstraps-last": bootstrapsLast,
  "downloads-come-first": downloadsComeFirst,
  "members-match-ledger": membersMatchLedger,
  "providers-stay-active": providersStayActive,
  "cores-have-peers": coresHavePeers,
  "requests-take-effect": requestsTakeEffect,
  "abandoned-transactions-return": abandonedTransactionsReturn,
  "leaders-take-what-they-hold": leadersTakeWhatTheyHold,
  "routes-agree": routesAgree,
  "streams-are-whole": (facts) => [...streamsAreWhole(facts), ...newBlocksAreStreamed(facts)],
  "chain-moves": chainMoves,
} satisfies Record<string, Rule>;

function* answersAreKnown({ all }: Parameters<Rule>[0]): Iterable<Violation> {
  for (const { node, route, difference, t } of all("answer.unread")) {
    const text = `${node} answers ${route} with a value that nomos-run doesn't know, so no check judges that value: ${difference}`;
    yield { kind: "unknown-value", text, node, atMs: t, fields: { route } };
  }
}

/** The rules whose breach is a warning. */
const WARNINGS: readonly Rule[] = [
  noServerErrors,
  streamsStayOpen,
  providersSeemActive,
  peersStayConnected,
  walletsAnswerAtOnce,
  answersAreKnown,
];

/** @param isPaceReported returns true if another expectation already reports that the chain is too slow */
export function judgeRules(evidence: Evidence, falseAlarm: number, isPaceReported: () => boolean): Judgement {
  const facts = factsOf(evidence, falseAlarm, isPaceReported);
  if (!facts) return notJudged("the run recorded no evidence for it");
  const { all } = facts;
  const dials = all("peer.redialled").length;
  const figures = {
    reports: all("chain.view").length,
    answers: sumBy(all("chain.audited"), ({ answers }) => answers),
    streamed: all("finals.streamed").length + all("blocks.streamed").length,
    prices: all("block.priced").length,
    estimates: sumBy(all("chain.logged"), ({ estimates }) => estimates.length),
    ...(dials > 0 && { dials }),
  };
  if (figures.reports === 0) return notJudged("no node reported its chain", figures);
  const examined = [
    [figures.reports, "status report"],
    [figures.answers, "other answer"],
    [figures.streamed, "streamed block"],
    [figures.prices, "price"],
    [figures.estimates, "stake estimate"],
  ] as const;
  const parts = examined.flatMap(([count, noun]) => (count === 0 ? [] : counted(count, noun)));
  const unknown = facts.protocol.isPlanned ? "" : "; those that need the nodes' settings are left out";
  const repaired = dials === 0 ? "" : `; the runner dialled a lost peer ${counted(dials, "time")}`;
  const cases: Record<string, number> = {};
  const broken = Object.entries(RULES).flatMap(([name, rule]) => {
    let judged = 0;
    const found = [...rule({ ...facts, tally: (more = 1) => void (judged += more) })];
    cases[name] = Math.max(judged, found.length);
    return found;
  });
  const warned = WARNINGS.flatMap((rule) => [...rule(facts)]);
  const judgement = judgeViolations(evidence, {
    facts: `${names(parts)} keep the rules${unknown}${repaired}`,
    figures,
    violations: firstOfLike(broken, evidence),
    warnings: firstOfLike(warned, evidence),
  });
  return { ...judgement, cases };
}

/**
 * A faulty node breaks a rule with every block, so only the first of similar findings is kept. Findings are similar if
 * they differ only in numbers and ids. Findings that a known bug or the machine explains are grouped apart from the
 * rest.
 */
function firstOfLike(found: readonly Violation[], evidence: Evidence): readonly Violation[] {
  const known = new KnownFaults(evidence);
  const excuses = new Excuses(evidence.events);
  const likeness = (finding: Violation) => {
    const { kind, node, fields, lateSinceMs } = finding;
    const { block: _block, left: _left, final: _final, said: _said, seen: _seen, ...others } = fields;
    return JSON.stringify([
      kind,
      nameViolation(finding)?.way,
      node,
      lateSinceMs === undefined,
      known.keyOf(finding),
      excuses.explains(finding),
      Object.values(others).filter((one) => typeof one !== "number"),
    ]);
  };
  return [...Map.groupBy(found, likeness).values()].flatMap(([first, ...more]) => {
    if (!first || more.length === 0) return first ?? [];
    return { ...first, text: `${first.text}; it happened ${more.length + 1} times`, count: more.length + 1 };
  });
}

import type { EventOf, RunEvent } from "../model/events/events.ts";
import { atTime, counted, names, seconds } from "../model/evidence/text.ts";
import type { Evidence } from "../model/expectation.ts";
import type { Judgement, Violation } from "../model/verdict.ts";
import { noOptions } from "../plan/bounds.ts";
import { MAX_FINDINGS, notJudged } from "./judging/judgements.ts";
import { judgeViolations, kindsBy } from "./judging/violations.ts";
import type { BuiltInExpectation } from "./kind.ts";
import { closeLedger, compareBeforeStop, watchLedger } from "./ledger/audit.ts";
import { LEDGER_RULES } from "./ledger.rules.ts";

const METRICS = [
  "nodes",
  "looks",
  "blocks",
  "transactions",
  "balances",
  "statuses",
  "channels",
  "declarations",
  "fundings",
] as const;

/** Expects that each node's chain keeps the rules of the ledger, and that the node's answers follow from that chain. */
export const ledger: BuiltInExpectation<typeof noOptions> = {
  kind: "ledger",
  rule: "each node's notes, balances and transactions follow from its chain",
  rules: LEDGER_RULES,
  options: noOptions,
  comes: "with-wallets",
  needsChain: true,
  dependsOnPace: false,
  traits: ["judgesEachCase", "judgesFees"],

  observing: {
    // The wrapper functions let the model load lazily. A direct reference would load it on every `plan`.
    observe: (ctx) => watchLedger(ctx),
    lookBeforeStop: (ctx, node, stop) => compareBeforeStop(ctx, node, stop),
    collect: (ctx) => closeLedger(ctx),
  },

  judge,

  results: {
    toJudge: "leave a node running at the end",
    figures: () => METRICS,
    kindsOfViolation: kindsBy("problem"),
  },
};

function judge(evidence: Evidence): Judgement {
  const { events } = evidence;
  const violations = events
    .filter((event) => event.type === "ledger.violated")
    .map(({ kind, text, node, fields, t }): Violation => ({ kind, text, node, atMs: t, fields }));
  const compared = events.findLast((event) => event.type === "ledger.compared");
  const figures = compared ? Object.fromEntries(METRICS.map((name) => [name, compared[name]])) : {};
  if (violations.length === 0 && !compared?.nodes) {
    const [silent] = compared?.unanswered ?? [];
    const unread =
      compared && (silent ? `no node could be read: ${silent.node}: ${silent.why}` : "no node was running");
    const skipped = events.find((event) => event.type === "ledger.skipped");
    return notJudged(skipped?.why ?? unread ?? "the run recorded no evidence for it", figures);
  }
  const warnings = [
    ...events.filter((event) => event.type === "ledger.stuck").map((stuck) => stuckWarning(stuck, events)),
    ...events.filter((event) => event.type === "ledger.unknown").map(unknownWarning),
    ...(compared?.unanswered ?? []).map(({ node, why }) => ({
      kind: "not-compared",
      text: `${node} was not compared with the model at the end: ${why}`,
      node,
      fields: {},
    })),
  ];
  const facts = compared ? factsOf(compared) : "the run ended before the last look";
  const judgement = judgeViolations(evidence, { facts, figures, violations, warnings });
  return { ...judgement, ...(judgement.warnings && { warnings: judgement.warnings.slice(0, MAX_FINDINGS) }) };
}

function factsOf(compared: EventOf<"ledger.compared">): string {
  const { nodes, blocks, transactions, balances, statuses, channels, declarations, limits } = compared;
  const answers = balances + statuses + channels + declarations;
  const replayed = `${counted(blocks, "block")} with ${counted(transactions, "transaction")} replayed`;
  const asked = `${counted(answers, "answer")} of ${counted(nodes, "node")} compared with the model`;
  return [`${replayed}, and ${asked}`, ...(limits === undefined ? [] : [limits])].join("; ");
}

function unknownWarning({ operation, block, height, touches, t }: EventOf<"ledger.unknown">): Violation {
  const unjudged = touches.length > 0 ? `${names(touches)} are not judged from there on` : "it is not judged";
  return {
    kind: "unknown-operation",
    text: `the model doesn't know ${operation}, which block ${block} at height ${height} has, so ${unjudged}`,
    atMs: t,
    fields: { operation, block, height },
  };
}

/** A stuck transaction is only a warning, because the neighbour may rightly have refused or removed it. */
function stuckWarning({ node, peer, tx, ms, t }: EventOf<"ledger.stuck">, events: readonly RunEvent[]): Violation {
  const [, ...restarts] = events.filter((event) => event.type === "node.started" && event.node === node);
  const restart = restarts.at(-1);
  const when = restart ? ` after its restart ${atTime(restart.t)}` : "";
  return {
    kind: restart ? "mute-after-restart" : "transactions-not-passed-on",
    text: `${node} didn't pass on a transaction${when}: it had ${tx} at the end, and ${seconds(ms)} later its neighbour ${peer} didn't know it`,
    node,
    atMs: t,
    fields: { peer, tx },
  };
}

import { formatDuration } from "../core/duration.ts";
import type { EventData, EventOf } from "../model/events/events.ts";
import { Timeline } from "../model/evidence/folds/timeline.ts";
import { atTime, counted, fingerprint } from "../model/evidence/text.ts";
import type { Evidence } from "../model/expectation.ts";
import type { Judgement, Violation } from "../model/verdict.ts";
import { noOptions } from "../plan/bounds.ts";
import { ANSWER_MS } from "../workloads/traffic/odd-requests/options.ts";
import { mayFailRequests } from "./judging/fault-times.ts";
import { undecided } from "./judging/judgements.ts";
import { judgeViolations, kindsBy, merged } from "./judging/violations.ts";
import type { BuiltInExpectation } from "./kind.ts";
import { ODD_REQUESTS_RULES } from "./odd-requests.rules.ts";
import { dueRewards } from "./operations/late-effects.ts";
import { withUnsent } from "./operations/unsent-actions.ts";

/** The run notices the exit of a node within this time, in ms. */
const NOTICE_MS = 5_000;

type Asked = EventOf<"request.answered">;
type Answer = EventData<"request.answered"> & Pick<Asked, "t">;

/** Expects that nodes answer odd requests in time, refuse mistakes with a status of 4xx, and stay up. */
export const oddRequests: BuiltInExpectation<typeof noOptions> = {
  kind: "odd-requests",
  rule: "nodes answer odd requests in time, never with 5xx, and stay up",
  rules: ODD_REQUESTS_RULES,
  options: noOptions,
  comes: "with-workload",
  needsChain: true,
  dependsOnPace: true,
  traits: ["judgesEachCase"],

  planning: {
    describe: () => [`nodes answer odd requests within ${formatDuration(ANSWER_MS)}, never with 5xx, and stay up`],
  },

  judge: (evidence) => withUnsent(judge(evidence), evidence, "odd-requests"),

  results: {
    figures: () => ["requests", "distinct", "routes", "refused", "excused"],
    kindsOfViolation: kindsBy("route"),
  },
};

function judge(evidence: Evidence): Judgement {
  const { events } = evidence;
  const planned = events.find((event) => event.type === "requests.planned");
  const all = events.filter((event) => event.type === "request.answered");
  if (!planned || all.length === 0) return undecided("no odd request was sent");
  const timeline = new Timeline(evidence);
  const ends = events.filter((event) => event.type === "node.ended");
  // Skip requests that a fault may have disturbed, unless the node accepted a malformed one, which no fault explains.
  const judged = all.filter(
    (one) => isWronglyAccepted(one) || !mayFailRequests(timeline, { from: one.sentAt, to: one.t }, one.node),
  );
  if (judged.length === 0) return undecided(`all ${counted(all.length, "odd request")} met a node under a fault`);
  // Find the requests that were allowed to crash a node. Only an allowed exit lists its panics, and the node's last
  // request is taken as its cause.
  const allowed = new Map(
    ends
      .filter(({ panics }) => panics)
      .map((end) => [all.findLast(({ node, sentAt }) => node === end.node && sentAt <= end.t), end]),
  );
  const violations = judged.flatMap((asked) => {
    const own = allowed.get(asked);
    if (own && own.t <= asked.t + 2 * NOTICE_MS) return findingOf(asked, own, true) ?? [];
    const end = ends.find(({ node, t }) => node === asked.node && t >= asked.sentAt && t <= asked.t + NOTICE_MS);
    const finding = findingOf(asked, end, false);
    if (finding?.kind !== "status-5xx" || !asked.isClaim) return finding ?? [];
    return { ...finding, fields: { ...finding.fields, hasReward: hasReward(evidence, asked, all) } };
  });
  const figures = {
    requests: judged.length,
    distinct: new Set(judged.map(({ route, field, oddity }) => `${route} ${field} ${oddity}`)).size,
    routes: new Set(judged.map(({ route }) => route)).size,
    refused: judged.filter(({ status }) => status !== null && status >= 400).length,
    excused: all.length - judged.length,
  };
  const tooLong = judged.filter(({ isTooLong }) => isTooLong).length;
  const facts = [
    `${figures.distinct} of ${counted(planned.requests, "odd request")} sent to ${figures.routes} of ${counted(planned.routes, "route")}`,
    ...(figures.excused > 0 ? [`${figures.excused} not judged, because they met a fault`] : []),
    ...(tooLong > 0 ? [`${counted(tooLong, "answer")} judged only by the status, because of the length`] : []),
  ].join("; ");
  const cause = ({ kind, fields }: Violation) => `${kind} ${fields["route"]} ${fingerprint(String(fields["said"]))}`;
  const exitsFirst = violations.toSorted((a, b) => Number(b.kind === EXIT) - Number(a.kind === EXIT));
  return judgeViolations(evidence, { facts, figures, violations: merged(evidence, exitsFirst, cause) });
}

/** Returns true if the run's records show that a node had a reward to claim, and a note for the fee. */
function hasReward(evidence: Evidence, { node, sentAt, t, asTipMoved }: Asked, all: readonly Asked[]): boolean {
  const { snapshot, chain, wallets } = evidence.plan;
  // A Blend provider pays from the same notes, and a scenario may give its nodes too little.
  if (asTipMoved || snapshot || chain?.blend || wallets.ofNodes) return false;
  const earlier = all.filter((one) => one.isClaim && one.node === node && one.sentAt <= t);
  // The node may have carried out a claim that it didn't answer in time.
  if (earlier.some(({ status }) => status === null || status < 400 || status === 408)) return false;
  return dueRewards(evidence, { closedSeq: Infinity }, { node, t: sentAt }).length > 0;
}

const EXIT = "exit-on-request";

/**
 * Returns the violation that a node's handling of an unusual request shows, if any.
 * @param isAllowed true if the run allowed the exit for this request, so that no other check reports it
 */
export function findingOf(
  asked: Answer,
  end: { readonly why: string } | undefined,
  isAllowed: boolean,
): Violation | null {
  const { node, route, field, oddity, status, said, sentAt, t, request } = asked;
  const what = `${route} (${field === "" ? oddity : `${field}: ${oddity}`})`;
  const { isMalformed = false, n, asTipMoved, hasFreeNote } = asked;
  const fields = {
    route,
    field,
    oddity,
    isMalformed,
    status,
    said,
    ...(n !== undefined && { action: n }),
    ...(asTipMoved && { asTipMoved }),
  };
  const finding = (kind: string, does: string, more: Partial<Violation> = {}): Violation => ({
    kind,
    text: `${node} ${does}; the request ${atTime(sentAt)} was ${request}`,
    node,
    atMs: t,
    fields,
    ...more,
  });
  // Don't blame the request for an exit if the node answered it properly. `no-unexpected-exit` reports that exit.
  if (end && (isAllowed || status === null || (status >= 500 && !asked.isUpAfter))) {
    return finding(EXIT, `ended on ${what}: ${end.why}`, { fields: { ...fields, said: end.why } });
  }
  // Report a node that hangs here, because its process is still alive and so no check of exits notices it.
  if (!asked.isUpAfter && (status === null || status === 408)) {
    return finding("silent-after-request", `answered neither ${what} nor a plain request after it`, {
      lateSinceMs: sentAt,
    });
  }
  if (status === 408 || asked.timedOut) {
    return finding("no-answer", `didn't answer ${what} within ${formatDuration(ANSWER_MS)}`, { lateSinceMs: sentAt });
  }
  if (status === null) return finding("connection-dropped", `dropped the connection on ${what}`);
  if (status >= 500 && !asked.isRefusal) {
    const more = { fields: { ...fields, mayLackNotes: !hasFreeNote, hasReward: false } };
    return finding("status-5xx", `answered ${what} with ${status}: ${said}`, more);
  }
  return isWronglyAccepted(asked) ? finding("malformed-accepted", `answered ${what} with ${status}`) : null;
}

function isWronglyAccepted({ status, isMalformed }: Answer): boolean {
  return isMalformed === true && status !== null && status < 400;
}

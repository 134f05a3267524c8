/**
 * Decides whether the nodes' logs show a bug:
 *
 * 1. A panic fails the check, unless the scenario allowed that exit or `clean-stop` reports the panic.
 * 2. An unusual error fails the check if it shows a broken rule, or if the options forbid it. Otherwise it gives a
 *    warning.
 * 3. Usual errors are only counted, unless one node logs far more of them than the others.
 * 4. The check can't pass if a log couldn't be read.
 */

import * as v from "valibot";
import { sumBy } from "../core/statistics/sum.ts";
import type { EventOf, RunEvent } from "../model/events/events.ts";
import { faultsAt } from "../model/evidence/folds/faults.ts";
import { counted, few } from "../model/evidence/text.ts";
import type { Evidence } from "../model/expectation.ts";
import type { Violation } from "../model/verdict.ts";
import { cleanStop } from "./clean-stop.ts";
import { conclude, listed, MAX_FINDINGS, notJudged, undecided } from "./judging/judgements.ts";
import { judgeViolations } from "./judging/violations.ts";
import type { BuiltInExpectation } from "./kind.ts";
import {
  countOf,
  errorViolation,
  frequentViolation,
  type Group,
  groupText,
  panicViolation,
} from "./log-errors/findings.ts";
import { CLOCK_SLACK_MS } from "./log-errors/moments.ts";
import { readErrors } from "./log-errors/read.ts";
import { LOG_ERRORS_RULES } from "./log-errors.rules.ts";

/** What to do about errors. A panic always fails. */
const schema = v.strictObject({
  /** Fails the run on any error that healthy nodes don't log. By default, unusual errors only give a warning. */
  failOnUnusual: v.optional(v.boolean(), false),
  /**
   * Fails on the unusual errors whose messages begin with one of these texts. In these texts, write `#` in place of
   * each word that contains a digit.
   */
  failOn: v.optional(v.array(v.pipe(v.string(), v.minLength(1)))),
});

/** Expects that no node panics, and shows the errors in the nodes' logs in groups. */
export const logErrors: BuiltInExpectation<typeof schema> = {
  kind: "log-errors",
  rule: "no node panics, and none runs on without one of its services",
  rules: LOG_ERRORS_RULES,
  options: schema,
  comes: "always",
  needsChain: true,
  dependsOnPace: false,
  traits: ["judgesEachCase", "readsPanics"],

  planning: {
    describe: ({ failOnUnusual, failOn = [] }) => [
      failOnUnusual
        ? "no node panics or logs an unusual error"
        : "no node panics or logs an error that shows a broken rule",
      ...failOn.map((stem) => `no node logs the error "${stem}"`),
    ],
  },

  observing: {
    readLogs: (ctx) => readErrors(ctx),
  },

  judge(evidence, { failOnUnusual, failOn = [] }) {
    const { events } = evidence;
    const read = events.find((event) => event.type === "log.read");
    if (!read) return notJudged("the run read no logs");
    const unread = (read.unread ?? []).map(unreadWarning);
    // Unread log lines make a pass inconclusive, because they may report a panic.
    const doubt = unread[0]?.text;
    if (read.lines === 0) return doubt ? undecided(doubt) : notJudged("the nodes' logs are empty");
    const active = faultsAt(events);
    const panics = events
      .filter((event) => event.type === "log.panicked")
      .filter(
        ({ node, at, lastAt, withoutFailedWrite }) =>
          withoutFailedWrite || ![at, lastAt].every((time) => wasAllowed(node, time, events)),
      )
      .filter((panic) => !isLeftToCleanStop(panic, evidence))
      .toSorted((a, b) => (a.at ?? a.t) - (b.at ?? b.t))
      .map((panic) => panicViolation(panic, active));
    const groups = read.groups.toSorted((a, b) => countOf(a) - countOf(b) || a.at - b.at);
    const usual = groups.filter((group) => group.usual !== undefined);
    const unusual = groups.filter((group) => group.usual === undefined);
    const isMixed = (evidence.plan.programs?.length ?? 0) > 1;
    const isForbidden = ({ isGrave, template }: Group) =>
      failOnUnusual || isGrave === true || failOn.some((stem) => template.startsWith(stem));
    const findingsOf = (fails: boolean) =>
      unusual.filter((group) => isForbidden(group) === fails).map((group) => errorViolation(group, active));
    const judgement = judgeViolations(evidence, {
      facts: factsOf(read, usual),
      figures: {
        lines: read.lines,
        errors: read.errors,
        groups: groups.length,
        unusualGroups: unusual.length,
        panics: sumBy(panics, ({ count = 1 }) => count),
      },
      violations: [...panics, ...findingsOf(true)],
      warnings: [
        ...unread,
        ...findingsOf(false),
        ...usual.flatMap((group) => frequentViolation(group, isMixed ? unusual : [], read.logs)),
      ],
    });
    const { outcome, findings, warnings } = judgement;
    return {
      ...judgement,
      ...(outcome === "passed" && doubt !== undefined && conclude(false, doubt, judgement.summary)),
      // List the usual errors only after a pass. Next to a failure, they would look like its cause.
      findings: outcome === "passed" ? listed(groups.map((group) => groupText(group, active))) : findings,
      ...(warnings && { warnings: fewWarnings(warnings) }),
    };
  },

  results: {
    toJudge: "run nodes whose logs the backend can read",
    figures: () => ["lines", "errors", "groups", "unusualGroups", "panics"],
    kindsOfViolation: ({ violations = [] }) => [
      ...new Set(
        violations.map(({ kind, fields }) => `${kind} ${fields["location"] ?? fields["template"] ?? ""}`.trim()),
      ),
    ],
  },
};

function factsOf({ logs, lines, errors, groups, cut }: EventOf<"log.read">, usual: readonly Group[]): string {
  const gone = cut.length === 0 ? "" : `; the oldest lines of ${few(cut)} are gone`;
  if (errors === 0) return `no error in ${counted(lines, "line")} of ${counted(logs, "log")}${gone}`;
  const omitted = errors - sumBy(groups, (group) => countOf(group));
  const all = `${counted(errors, "error")} in ${omitted > 0 ? "more than " : ""}${counted(groups.length, "group")}`;
  const kinds = usual.map((group) => `${group.usual} ${countOf(group)}`).join(", ");
  return `${all}${usual.length === 0 ? "" : `, ${usual.length === groups.length ? "all" : usual.length} usual: ${kinds}`}${gone}`;
}

function unreadWarning({ node, why }: { readonly node: string; readonly why: string }): Violation {
  return { kind: "log-unread", text: `the log of ${node} could not be read: ${why}`, node, fields: {} };
}

/** Returns true if a panic ended a node's last stop. `clean-stop` reports it, so that it is only a single finding. */
function isLeftToCleanStop(panic: EventOf<"log.panicked">, { events, judgementOf }: Evidence): boolean {
  const { node, location, message, count, seq } = panic;
  const stop = events.findLast((event) => event.type === "node.stopped" && event.node === node);
  if (count > 1 || stop?.type !== "node.stopped" || stop.seq > seq) return false;
  if (stop.panic?.message !== message || stop.panic.location !== location) return false;
  const isLast = events.some((one) => one.type === "stage.started" && one.stage === "judge" && one.seq < stop.seq);
  const isJudged = events.some((one) => one.type === "node.answered" && one.node === node && one.start === stop.start);
  return isLast && isJudged && judgementOf(cleanStop.kind)?.figures["stops"] !== undefined;
}

/** Returns true if a panic at this time is excused: a step expected that start to fail, or the node's disk was full. */
function wasAllowed(node: string, at: number | undefined, events: readonly RunEvent[]): boolean {
  return events.some((end) => {
    if (end.type !== "node.ended" || end.node !== node || !end.allowed) return false;
    const disk = events.findLast((one) => one.type === "node.disk" && one.node === node && one.seq < end.seq);
    // A full disk excuses only the panics between the time it filled up and the node's exit.
    if (disk?.type === "node.disk" && disk.condition === "full")
      return at !== undefined && disk.t <= at && at <= end.t + 1;
    // Newer runs list the allowed panics in the exit's event. Those panics were already skipped when the log was read.
    if (end.panics) return false;
    const began = events.find((one) => one.type === "node.started" && one.node === node && one.start === end.start);
    return at === undefined || (at >= (began?.t ?? 0) - CLOCK_SLACK_MS && at <= end.t + CLOCK_SLACK_MS);
  });
}

const MOST_FREQUENT = 5;

function fewWarnings(warnings: readonly Violation[]): readonly Violation[] {
  if (warnings.length <= MAX_FINDINGS) return warnings;
  const groups = warnings.length - MAX_FINDINGS + 1;
  const rest = { kind: "more-log-errors", text: `${groups} more groups of errors`, fields: { groups } };
  // The list starts with the rarest errors. Keep the most frequent ones too, because a search investigates those.
  const [first, later] = [
    warnings.slice(0, MAX_FINDINGS - 1 - MOST_FREQUENT),
    warnings.slice(MAX_FINDINGS - 1 - MOST_FREQUENT),
  ];
  const frequent = later.toSorted((a, b) => (b.count ?? 1) - (a.count ?? 1)).slice(0, MOST_FREQUENT);
  return [...first, ...frequent, rest];
}

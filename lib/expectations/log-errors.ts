import * as v from "valibot";
import { type FaultLife, faultsAt } from "../evidence/folds/faults.ts";
import { atTime, counted, few, names } from "../evidence/text.ts";
import type { EventOf, RunEvent } from "../model/events.ts";
import type { Finding } from "../model/verdict.ts";
import type { BuiltInExpectation } from "./built-in.ts";
import { listed, MAX_FINDINGS, notJudged } from "./findings.ts";
import { readErrors } from "./log-errors/read.ts";
import { judgeViolations } from "./violations.ts";

/** What to do about errors. A panic always fails. */
const schema = v.strictObject({
  /** Fails on a group of errors that healthy nodes of this kind don't log. By default, such a group is a warning. */
  failOnUnusual: v.optional(v.boolean(), false),
});

/** A node on another machine dates its lines by another clock. */
const CLOCK_SLACK_MS = 2_000;

type Group = EventOf<"log.read">["groups"][number];
type FaultsAt = (t: number) => readonly FaultLife[];

/** Expects that no node panics, and shows the errors in the nodes' logs in groups. */
export const logErrors: BuiltInExpectation<typeof schema> = {
  kind: "log-errors",
  options: schema,
  comes: "always",
  hasKnownFaults: true,
  isReplaceable: true,
  needsChain: true,
  dependsOnPace: false,
  figures: () => ["lines", "errors", "groups", "unusualGroups", "panics"],
  kindsOfFinding: ({ violations = [] }) => [
    ...new Set(
      violations.map(({ kind, fields }) => `${kind} ${fields["location"] ?? fields["template"] ?? ""}`.trim()),
    ),
  ],
  describe: ({ failOnUnusual }) => [
    failOnUnusual ? "no node panics or logs an unusual error" : "no node panics, and errors in the logs are shown",
  ],
  collect: async (ctx) => readErrors(ctx),

  judge(evidence, { failOnUnusual }) {
    const { events } = evidence;
    const read = events.find((event) => event.type === "log.read");
    if (!read) return notJudged("the run read no logs");
    if (read.lines === 0) return notJudged("the nodes' logs are empty");
    const active = faultsAt(events);
    const panics = events
      .filter((event) => event.type === "log.panicked")
      .filter(({ node, at, lastAt }) => ![at, lastAt].every((time) => wasAllowed(node, time, events)))
      .toSorted((a, b) => (a.at ?? a.t) - (b.at ?? b.t))
      .map((panic) => panicFinding(panic, active));
    const groups = read.groups.toSorted((a, b) => countOf(a) - countOf(b) || a.at - b.at);
    const usual = groups.filter((group) => group.usual !== undefined);
    const unusual = groups.filter((group) => group.usual === undefined).map((group) => errorFinding(group, active));
    const judgement = judgeViolations(evidence, {
      facts: factsOf(read, usual),
      figures: {
        lines: read.lines,
        errors: read.errors,
        groups: groups.length,
        unusualGroups: unusual.length,
        panics: panics.reduce((sum, { count = 1 }) => sum + count, 0),
      },
      violations: failOnUnusual ? [...panics, ...unusual] : panics,
      warnings: failOnUnusual ? [] : unusual,
    });
    const { outcome, findings, warnings } = judgement;
    return {
      ...judgement,
      // Beside a failure, usual errors would look like its cause.
      findings: outcome === "passed" ? listed(groups.map((group) => groupText(group, active))) : findings,
      ...(warnings && { warnings: fewWarnings(warnings) }),
    };
  },
};

function factsOf({ logs, lines, errors, groups, cut }: EventOf<"log.read">, usual: readonly Group[]): string {
  const gone = cut.length === 0 ? "" : `; the oldest lines of ${few(cut)} are gone`;
  if (errors === 0) return `no error in ${counted(lines, "line")} of ${counted(logs, "log")}${gone}`;
  const omitted = errors - groups.reduce((sum, group) => sum + countOf(group), 0);
  const all = `${counted(errors, "error")} in ${omitted > 0 ? "more than " : ""}${counted(groups.length, "group")}`;
  const kinds = usual.map((group) => `${group.usual} ${countOf(group)}`).join(", ");
  return `${all}${usual.length === 0 ? "" : `, ${usual.length === groups.length ? "all" : usual.length} usual: ${kinds}`}${gone}`;
}

function countOf({ counts }: Group): number {
  return Object.values(counts).reduce((sum, count) => sum + count, 0);
}

/** The short facts come first, because a terminal cuts the end of a line. */
function groupText(group: Group, active: FaultsAt): string {
  const { at, counts, message, usual } = group;
  const count = countOf(group);
  const nodes = Object.keys(counts);
  const when = `${count === 1 ? "" : "first "}${atTime(Math.max(0, at))}${during(active(at))}`;
  const what = counted(count, usual === undefined ? "error" : "usual error");
  return `${what} of ${nodes.length > 2 ? `${nodes.length} nodes` : names(nodes)}, ${when}: ${message}`;
}

function errorFinding(group: Group, active: FaultsAt): Finding {
  const { at, counts, module, template, message } = group;
  const [node, ...others] = Object.keys(counts);
  const count = countOf(group);
  return {
    kind: "log-error",
    text: groupText(group, active),
    ...(others.length === 0 && { node }),
    atMs: at,
    count,
    fields: { module, template, message, count, nodes: others.length + 1, fault: active(at).at(-1)?.kind ?? null },
  };
}

function panicFinding({ node, at, location, message, count }: EventOf<"log.panicked">, active: FaultsAt): Finding {
  const faults = at === undefined ? [] : active(at);
  const when = at === undefined ? "" : ` ${count === 1 ? "" : "first "}${atTime(Math.max(0, at))}${during(faults)}`;
  const where = location === undefined ? "" : ` in ${location}`;
  return {
    kind: "panic",
    text: `${node} panicked${count === 1 ? "" : ` ${count} times,`}${when}${where}: ${message}`,
    node,
    ...(at !== undefined && { atMs: at }),
    count,
    fields: { location: location ?? null, message, fault: faults.at(-1)?.kind ?? null },
  };
}

function during(faults: readonly FaultLife[]): string {
  return faults.length === 0 ? "" : ` during ${few(faults.map(({ kind, target }) => `${kind} of ${target}`))}`;
}

/** Returns true if a panic at this time belongs to a start whose failure a step expected, or to its full disk. */
function wasAllowed(node: string, at: number | undefined, events: readonly RunEvent[]): boolean {
  return events.some((end) => {
    if (end.type !== "node.ended" || end.node !== node || !end.allowed) return false;
    const disk = events.findLast((one) => one.type === "node.disk" && one.node === node && one.seq < end.seq);
    // A full disk explains nothing that happened before it.
    if (disk?.type === "node.disk" && disk.condition === "full")
      return at !== undefined && disk.t <= at && at <= end.t + 1;
    const began = events.find((one) => one.type === "node.started" && one.node === node && one.start === end.start);
    return at === undefined || (at >= (began?.t ?? 0) - CLOCK_SLACK_MS && at <= end.t + CLOCK_SLACK_MS);
  });
}

function fewWarnings(warnings: readonly Finding[]): readonly Finding[] {
  if (warnings.length <= MAX_FINDINGS) return warnings;
  const groups = warnings.length - MAX_FINDINGS + 1;
  const rest = { kind: "more-log-errors", text: `${groups} more groups of errors`, fields: { groups } };
  return [...warnings.slice(0, MAX_FINDINGS - 1), rest];
}

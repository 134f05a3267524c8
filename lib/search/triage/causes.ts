/** Looks for the cause of each failure of a run, so that a search can tell bugs apart that fail the same expectation. */
import { getOrMake } from "../../core/get-or-make.ts";
import { BUILT_IN_EXPECTATIONS, hasTrait } from "../../expectations/built-in.ts";
import { type Culprit, talliesOf } from "../../expectations/diagnosis/culprits.ts";
import type { Cause, History } from "../../expectations/diagnosis/history.ts";
import type { Logged } from "../../expectations/diagnosis/warnings.ts";
import { type Named, nameFailure, nameViolation, panicTitle, quoted, refusalIn } from "../../expectations/titles.ts";
import type { EventOf, RunEvent } from "../../model/events/events.ts";
import { findWindow } from "../../model/evidence/folds/window.ts";
import { GRACES } from "../../model/evidence/graces.ts";
import { complaintIn, stemOf } from "../../model/evidence/log-groups.ts";
import { fingerprint, wholeWords } from "../../model/evidence/text.ts";
import type { UsualError } from "../../model/node/node-program.ts";
import type { Plan } from "../../model/plan.ts";
import type { Violation } from "../../model/verdict.ts";
import { brokenEnd, labelOf } from "../../report/metrics.ts";
import type { JudgedExpectation } from "../../runner/record/judged.ts";
import { busyBefore, cluesOf } from "../generate/actions.ts";
import { answerName, type Failure, GOES_ASTRAY, identityOf, type Trace, violationsOf } from "./failure.ts";
import { storyOf } from "./story.ts";

/** The evidence from a failed run. */
export interface Remains {
  readonly expectations: readonly JudgedExpectation[];
  readonly plan: Plan;
  readonly events: readonly RunEvent[];
  readonly history: History;
  /** The warnings and errors of all nodes. */
  readonly complaints: Iterable<Logged>;
  readonly usualErrors: readonly UsualError[];
}

/** A node's warning is unusual if it logs it this many times as often as the others do. */
const UNUSUAL = 3;
/** A warning is near the start of the trouble if it is logged at most this long before or after it. */
const NEAR_MS = 20_000;
/** A node that logs a warning this often in its trouble is probably stuck in a loop. */
const LOOP_LINES = 20;
/** A panic that lies further back than this didn't end the node. */
const DYING_MS = 30_000;
/** A bug's name uses only this many characters of a message, because the rest often has values that vary. */
const NAME_CHARACTERS = 42;
const REST_WORDS = { first: 8, last: 3 };
/** A panic ends a process with an exit code or an abort, and not with one of these. */
const OTHER_SIGNALS = ["SIGSEGV", "SIGBUS", "SIGFPE", "SIGKILL"];
const MAX_SIGNS = 20;
const MAX_DETAILS = 5;

/** The causes that mean a node has fallen out of step. Such a node fails whichever expectation notices it first. */
const ASTRAY: readonly Cause[] = ["forked", "behind", "unheard"];
/** These causes name a node only because a fault hit it. */
const INNOCENT: readonly Cause[] = ["fault", "away", "ahead", "not-joined"];

type Panic = EventOf<"log.panicked">;

/** Adds a `Trace` to each failure. A failure with several causes is split into one failure per cause. */
export function traced(failures: readonly Failure[], remains: Remains): readonly Failure[] {
  let unusual: ReturnType<typeof unusualWarnings> | undefined;
  const warningsOf = (node: string) => (unusual ??= unusualWarnings(remains))(node);
  const known = remains.expectations.flatMap((one) => one.known ?? []);
  const knownFaults = [...new Set(known.map(({ id, title }) => `${id}: ${title}`))];
  const began = remains.events.find((event) => event.type === "run.started")?.wallTime ?? undefined;
  const driveAtMs = remains.events.find((event) => event.type === "window.opened")?.t;
  const all = failures.flatMap((failure): Failure[] => {
    const judged = remains.expectations.find(({ expectation }) => expectation === failure.expectation);
    if (!judged) {
      const ended = remains.events.filter((event) => event.type === "workload.ended");
      const { unplaced = failure.summary } = ended.find(({ why }) => why === failure.summary) ?? {};
      const title = `the workload ${failure.expectation} fails with ${quoted(unplaced)}`;
      return [{ ...failure, trace: { bug: identityOf(failure), title, role: "proof" } }];
    }
    const violations = violationsOf(judged, failure.finding, remains);
    const texts = judged.violations ? violations.map(({ text }) => text) : judged.findings;
    const details = texts.filter((text) => !failure.summary.includes(text)).slice(0, MAX_DETAILS);
    // Use the first finding as the symptom, because the summary of a check without violations only has counts.
    const found = judged.findings.find((line) => !judged.details?.some(({ text }) => text === line));
    const nameOf = (violation: Violation | undefined) => named(violation, failure, judged, remains.events);
    return tracesOf(failure, judged, remains, warningsOf).map((trace) => {
      const hasVariant = (one: Violation) => nameOf(one).variant === trace.variant;
      const alike = violations.filter((one) => trace.role !== "proof" || hasVariant(one));
      const violation = alike.find(({ node }) => node === trace.node) ?? alike[0];
      const { title, way, isPeriodic } = nameOf(violation);
      const flaw = violation?.fields["flaw"];
      const isNamed = trace.role === "proof" && trace.node !== undefined && found?.startsWith(trace.node);
      // `failure.actions` describes only the first variant, so later variants need their own hints.
      const isLater = violation !== undefined && !alike.includes(violations[0] ?? violation);
      const actions = isLater ? cluesOf(failure.expectation, violation, remains) : failure.actions;
      const siblings = (judged.violations ?? []).filter(
        (one) => one !== violation && trace.variant !== undefined && hasVariant(one),
      );
      const others = siblings.flatMap((one) => cluesOf(failure.expectation, one, remains)?.named ?? []);
      const busy = busyBefore(trace.atMs ?? Infinity, remains.events);
      return {
        ...failure,
        ...(way !== undefined && trace.variant !== undefined && { formerly: failure.finding }),
        ...(isLater && { summary: violation.text }),
        ...((actions || busy.length > 0) && { actions: { ...actions, alike: others, busy } }),
        trace: {
          ...trace,
          ...(way !== undefined && trace.variant !== undefined && { way }),
          ...(way !== undefined &&
            trace.variant !== undefined &&
            isOneRule(violation, failure) && { key: identityOf(failure) }),
          ...(trace.role === "proof" &&
            Number(violation?.fields["status"]) >= 400 && { answers: alike.map(answerName) }),
          ...(violation?.kind === "log-error" && { stem: stemOf(String(violation.fields["template"])) }),
          ...(typeof flaw === "string" && { flaw }),
          ...(violation?.fields["endsService"] === true && { endsService: true as const }),
          title: trace.title ?? title,
          rule: violation?.kind,
          symptom: trace.symptom ?? violation?.text ?? (isNamed ? found : undefined),
          story: storyOf({ ...trace, isPeriodic }, violation, remains.events, remains.history),
          details,
          began,
          driveAtMs,
          knownFaults,
        },
      };
    });
  });
  return [
    ...new Map(
      all.map((one) => [`${identityOf(one)} ${one.trace?.bug} ${one.trace?.rest} ${one.trace?.known}`, one]),
    ).values(),
  ];
}

/** Returns true if a failure's identity already names the broken rule. Each panic or route is a separate bug. */
function isOneRule(violation: Violation | undefined, { finding }: Failure): boolean {
  return violation?.kind === finding && !["location", "message", "route"].some((field) => field in violation.fields);
}

function tracesOf(
  failure: Failure,
  judged: JudgedExpectation,
  remains: Remains,
  warningsOf: (node: string) => Warnings,
): readonly Trace[] {
  const bug = identityOf(failure);
  const own = BUILT_IN_EXPECTATIONS.get(judged.kind)?.results?.kindsOfViolation;
  const violations = violationsOf(judged, failure.finding, remains);
  if (hasTrait("forbidsExits")(judged)) {
    const exits = remains.events.filter((event) => event.type === "node.ended").filter(({ expected }) => !expected);
    const ofKind = exits.filter((exit) =>
      own?.(judged, { plan: remains.plan, events: [exit] }).includes(failure.finding),
    );
    const traces = ofKind.map((exit) => exitTrace(bug, exit, remains));
    // A node can exit before it has logged its panic. The panic of a node that exited at the same time then explains
    // both.
    const isEcho = ({ atMs = 0 }: Trace) =>
      traces.some((other) => other.bug !== bug && !other.known && Math.abs((other.atMs ?? 0) - atMs) <= DYING_MS);
    if (traces.length > 0) return traces.filter((trace) => trace.bug !== bug || !isEcho(trace));
  }
  const panics = violations.filter(({ kind }) => kind === "panic");
  if (panics.length > 0) {
    return panics.map(({ node, atMs, fields: { location, message } }) =>
      panicTrace(node, atMs, location ? String(location) : undefined, String(message)),
    );
  }
  const [first] = violations;
  const variantOf = (violation?: Violation) => named(violation, failure, judged, remains.events).variant;
  const proof = (variant: string | undefined, node?: string, atMs?: number): Trace => ({
    ...(variant === undefined ? { bug } : { bug: variant, variant }),
    role: "proof",
    node,
    atMs,
  });
  const proofsOf = (some: readonly Violation[]) =>
    [...Map.groupBy(some, variantOf)].map(([variant, [one]]) => proof(variant, one?.node, one?.atMs));
  if (hasTrait("seesSymptoms")(judged) && (first?.lateSinceMs !== undefined || !first)) {
    // Lateness must not hide a broken rule that the same check has seen.
    const broken = violations.filter((one) => one.lateSinceMs === undefined && variantOf(one) !== undefined);
    return [symptomTrace(bug, judged, first, remains, warningsOf), ...proofsOf(broken)];
  }
  if (first) return proofsOf(violations);
  // Some checks report no structured violations, so take the node from the diagnosis of causes.
  const culprits = talliesOf(judged, () => remains.history)
    .filter(({ broken }) => !broken || labelOf(broken.limit.subject, judged).name === failure.finding)
    .flatMap(({ topic, culprits }) => culprits.map((one) => ({ ...one, topic })));
  const culprit = culprits.find(isNodeAtFault);
  // No fault after the last bad sample can be the trigger.
  const badAt = culprits.flatMap(({ topic, lastAt }) => (topic === "samples" ? lastAt : []));
  const atMs = culprit?.firstAt ?? (badAt.length > 0 ? Math.max(...badAt) : undefined);
  return [proof(variantOf(), culprit?.node ?? undefined, atMs)];
}

/** Returns the title of a violation, or of a failure without one. Adds a bug name if the identity covers several. */
function named(
  violation: Violation | undefined,
  failure: Failure,
  judged: JudgedExpectation,
  events: readonly RunEvent[],
): Named & Pick<Trace, "variant"> {
  const { expectation, finding, summary } = failure;
  const check = judged.kind;
  if (!BUILT_IN_EXPECTATIONS.has(check)) {
    if (!violation) return { title: `the check ${expectation} fails with ${quoted(summary)}` };
    const { kind, title = `the check ${expectation} finds ${kind}` } = violation;
    return { title, variant: kind === finding ? undefined : `${identityOf(failure)}: ${kind}` };
  }
  const end = brokenEnd(judged, finding);
  const ofRange: Named | undefined = end && { title: `the figure "${finding}" is ${end}`, way: end };
  const { way, ...words } = (violation && nameViolation(violation)) ?? ofRange ?? nameFailure(check, finding, events);
  // A node's error message points to one place in its code, whichever request has triggered it.
  const refusal = violation && refusalIn(violation.fields);
  if (refusal !== undefined) {
    return { ...words, variant: `the answer ${violation?.fields["status"]} "${wholeWords(refusal, NAME_CHARACTERS)}"` };
  }
  return way === undefined ? words : { ...words, way, variant: `${identityOf(failure)}: ${way}` };
}

function culpritOf(judged: JudgedExpectation, { history }: Pick<Remains, "history">) {
  const culprits = talliesOf(judged, () => history).flatMap((tally) => tally.culprits);
  return culprits.find(isNodeAtFault);
}

/** A fault explains why a lag began, but not why it lasts. So the node's own trouble begins when its last fault ends. */
function leftBehind({ nodes, faults }: History): Pick<Culprit, "cause" | "node" | "firstAt"> | undefined {
  const lags = nodes.flatMap(({ name: node, lag }) => {
    if (!lag) return [];
    const ends = faults.flatMap(({ targets, harm }) =>
      targets.includes(node) && harm.until <= lag.to ? harm.until : [],
    );
    const firstAt = Math.max(lag.from, ...ends);
    return { cause: "behind" as const, node, firstAt, ms: lag.to - firstAt };
  });
  return lags.sort((a, b) => b.ms - a.ms)[0];
}

const isNodeAtFault = ({ node, cause }: Culprit) => node !== null && !INNOCENT.includes(cause);

function panicTrace(node: string | undefined, atMs: number | undefined, location: string | undefined, message: string) {
  const place = location === undefined ? "" : ` in ${location}`;
  const start = wholeWords(fingerprint(message), NAME_CHARACTERS);
  const inName = plainWords(start);
  const further = plainWords(message).filter((word) => !inName.includes(word));
  // A chain of errors ends with its cause. But the end of a truncated message varies with the length of its ids.
  const last = message.endsWith("...") ? [] : further.slice(REST_WORDS.first).slice(-REST_WORDS.last);
  const rest = [...further.slice(0, REST_WORDS.first), ...last].join(" ");
  return {
    bug: `panic${place}: ${start}`,
    ...(rest !== "" && { rest }),
    location,
    title: panicTitle({ location: location ?? null, message }),
    symptom: `${node ?? "a node"} panicked${place}: ${message}`,
    role: "crash",
    node,
    atMs,
  } satisfies Trace;
}

/**
 * Returns the distinct words of a message's first line. Numbers, ids and paths differ between runs, so they are left
 * out.
 */
function plainWords(message: string): readonly string[] {
  const parts = message.replace(/\n.*/s, "").split(/[^\w/+-]+/);
  return [...new Set(parts.filter((part) => /^[a-z_]+$/i.test(part) && !/^[a-f]+$/i.test(part)))];
}

/** An exit is named after the panic that ended the node's process. It counts as a known bug if that panic does. */
function exitTrace(bug: string, exit: EventOf<"node.ended">, { events, expectations }: Remains): Trace {
  const { node, t: atMs } = exit;
  const born = events.find((one) => one.type === "node.started" && one.node === node && one.start === exit.start);
  const from = Math.max(born?.t ?? 0, atMs - DYING_MS);
  const isFatal = ({ at, lastAt = at, message }: Panic) =>
    at === undefined ? exit.why.includes(message) : [at, lastAt].some((t = at) => t >= from && t <= atMs);
  const panics = events.filter((event) => event.type === "log.panicked").filter((one) => one.node === node);
  const fatal = panics.filter(isFatal).sort((a, b) => (a.at ?? Infinity) - (b.at ?? Infinity));
  const logs = expectations.find(hasTrait("readsPanics"));
  const isNew = ({ message }: Panic) =>
    !logs?.known || logs.violations?.some((one) => one.node === node && one.fields["message"] === message);
  const panic = fatal.find(isNew) ?? fatal[0];
  // A node's other threads can crash while a panic ends it.
  const isAtOnce = fatal.some(({ at = atMs, lastAt = at }) => atMs - lastAt < GRACES.exit.ms);
  if (!panic || (OTHER_SIGNALS.includes(exit.signal ?? "") && !isAtOnce)) return { bug, role: "crash", node, atMs };
  return {
    ...panicTrace(node, atMs, panic.location, panic.message),
    isFatal: true,
    ...(!isNew(panic) && { known: true }),
  };
}

function symptomTrace(
  bug: string,
  judged: JudgedExpectation,
  violation: Violation | undefined,
  { history }: Remains,
  warningsOf: (node: string) => Warnings,
): Trace {
  const isNodeBehind = hasTrait("limitsLag")(judged) && !violation;
  const culprit = culpritOf(judged, { history }) ?? (isNodeBehind ? leftBehind(history) : undefined);
  const node = violation?.node ?? culprit?.node ?? undefined;
  if (node === undefined) return { bug, role: "symptom", atMs: violation?.lateSinceMs };
  const ofNode = culprit?.node === node ? culprit : undefined;
  const fork = history.nodes.find(({ name }) => name === node)?.fork;
  const atMs = fork?.t ?? ofNode?.firstAt ?? violation?.lateSinceMs ?? history.end;
  const warnings = warningsOf(node);
  const { near, looping, earlier } = tellingWarnings(warnings, atMs);
  const warning = near ?? looping ?? earlier;
  // Control calls stay out of a bug's name, so that stored names keep matching.
  const fault = history.faults.findLast(
    ({ by, targets, inForce }) => by === undefined && inForce && inForce.from <= atMs && targets.includes(node),
  );
  const what = fork || (ofNode && ASTRAY.includes(ofNode.cause)) ? GOES_ASTRAY : bug;
  const nameWith = (logged: string | undefined) => {
    const after = logged === undefined ? fault && AFTER[fault.harm.effect] : `"${logged}"`;
    return after ? `${what} after ${after}` : what;
  };
  const signs = [...new Set([warning ?? [], ...warnings.keys()].flat())].slice(0, MAX_SIGNS);
  return {
    bug: nameWith(warning),
    key: what,
    formerBug: nameWith(near ?? earlier),
    role: "symptom",
    node,
    atMs,
    warning,
    signs,
  };
}

const AFTER: Readonly<Partial<Record<History["faults"][number]["harm"]["effect"], string>>> = {
  down: "a restart",
  wiped: "a fresh start",
  joining: "a fresh start",
  paused: "a pause",
  clock: "a wrong clock",
  cut: "trouble on its links",
  loss: "trouble on its links",
  delay: "trouble on its links",
  bandwidth: "trouble on its links",
};

/** The times at which a node logged each of its unusual warnings, by the message without numbers and ids. */
type Warnings = ReadonlyMap<string, readonly number[]>;

function unusualWarnings({ complaints, usualErrors, events, history }: Remains): (node: string) => Warnings {
  const byNode = new Map<string, Map<string, number[]>>();
  for (const { node, t, text } of complaints) {
    const line = complaintIn(text);
    if (!line || usualErrors.some(({ pattern }) => pattern.test(line.message))) continue;
    const own = getOrMake(byNode, node, () => new Map<string, number[]>());
    getOrMake(own, line.template.slice(0, 100), () => []).push(t);
  }
  const search = findWindow(events);
  // Ignore warnings that began before the judged window, because they can't explain a failure.
  const openedAt = "window" in search ? search.window.openedAt : 0;
  return (node) => {
    const usual = (template: string) =>
      [...byNode].reduce((sum, [other, own]) => sum + (other === node ? 0 : (own.get(template)?.length ?? 0)), 0) /
      Math.max(1, history.nodes.length - 1);
    const isUnusual = ([template, times]: [string, number[]]) =>
      (times[0] ?? 0) >= openedAt && times.length > UNUSUAL * usual(template);
    return new Map([...(byNode.get(node) ?? [])].filter(isUnusual));
  };
}

/** Returns three warnings: the oldest near the trouble's start, one that repeats during it, and the last before it. */
function tellingWarnings(warnings: Warnings, since: number) {
  const all = [...warnings];
  return {
    near: all.find(([, times]) => times.some((t) => Math.abs(t - since) <= NEAR_MS))?.[0],
    looping: all.find(([, times]) => times.filter((t) => t > since).length >= LOOP_LINES)?.[0],
    earlier: all.findLast(([, [first = 0]]) => first < since)?.[0],
  };
}

/**
 * Looks for the cause of each failure of a run, so that a search can tell bugs apart that fail the same check.
 *
 * The first of these steps that applies gives a failure its identity:
 *
 * 1. An exit is the panic that ended the node's process, or else an exit of its own, with the node's last message.
 * 2. A logged panic is that panic.
 * 3. Lateness is a symptom. It belongs to the node at fault, with the warning or the fault that came before.
 * 4. Anything else is a broken rule, with one failure for each variant.
 *
 * Each failure then gets the evidence for its page, from the violation that shows it best.
 */

import { digestOf } from "../../core/canonical-json.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import { findRule, nameViolation } from "../../expectations/all-rules.ts";
import { BUILT_IN_EXPECTATIONS, hasTrait } from "../../expectations/built-in.ts";
import { type Culprit, talliesOf } from "../../expectations/diagnosis/culprits.ts";
import type { Cause, History } from "../../expectations/diagnosis/history.ts";
import type { Logged } from "../../expectations/diagnosis/warnings.ts";
import { separateViolations } from "../../expectations/judging/classify.ts";
import { failingExits } from "../../expectations/no-unexpected-exit.ts";
import { describeFailure, type Named, panicTitle, quoted, refusalIn } from "../../expectations/titles.ts";
import type { EventOf, RunEvent } from "../../model/events/events.ts";
import { findWindow } from "../../model/evidence/folds/window.ts";
import { GRACES } from "../../model/evidence/graces.ts";
import { complaintIn, stemOf } from "../../model/evidence/log-groups.ts";
import { fingerprint, wholeWords } from "../../model/evidence/text.ts";
import { plainLine, shortened } from "../../model/logs/log-text.ts";
import type { UsualError } from "../../model/node/node-program.ts";
import type { Plan } from "../../model/plan.ts";
import type { Violation } from "../../model/verdict.ts";
import { brokenEnd, labelOf } from "../../report/metrics.ts";
import type { JudgedExpectation } from "../../runner/record/judged.ts";
import { busyBefore, cluesOf } from "../generate/actions.ts";
import { answerName, type Failure, type Trace, violationsOf } from "./failure.ts";
import {
  bugOf,
  checkOf,
  type Exit,
  type Identity,
  type Panic,
  panicOf,
  restOf,
  roleOf,
  type Variant,
  variantName,
  variantOf,
} from "./identity.ts";
import { type Logs, lastMessage } from "./log-clues.ts";
import { lossIn } from "./losses.ts";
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
  readonly logs?: Logs;
}

/** A node's warning is unusual if it logs it this many times as often as the others do. */
const UNUSUAL = 3;
/**
 * A warning counts as related to a node's failure if it is logged within this time before or after the failure began.
 */
const NEAR_MS = 20_000;
/** A node that logs the same warning this often after its failure began is probably stuck in a loop. */
const LOOP_LINES = 20;
/** A panic that lies further back than this didn't end the node. */
const DYING_MS = 30_000;
/** The run notices the exit of a node within this time. */
const EXIT_NOTICE_MS = 10_000;
/** A bug's name uses only this many characters of a message, because the rest often has values that vary. */
const NAME_CHARACTERS = 42;
const REST_WORDS = { first: 8, last: 3 };
/** A panic ends a process with an exit code or an abort, never with one of these signals. */
const OTHER_SIGNALS = ["SIGSEGV", "SIGBUS", "SIGFPE", "SIGKILL"];
const MAX_SIGNS = 20;
const MAX_DETAILS = 5;

/** The diagnoses that mean a node no longer follows the same chain as the others, each with a title for its finding. */
const ASTRAY: Readonly<Partial<Record<Cause, string>>> = {
  forked: "a node follows another branch than the others",
  behind: "a node stays behind the others",
  unheard: "a node's blocks don't reach the other nodes",
};
/** These diagnoses don't blame the node that they name: it is named only because an injected fault hit it. */
const INNOCENT: readonly Cause[] = ["fault", "away", "ahead", "not-joined"];

type LoggedPanic = EventOf<"log.panicked">;
type PanicText = Pick<LoggedPanic, "location" | "message">;

/** One cause of a failure, with the evidence that was found on the way to it. */
interface Traced extends Trace {
  readonly identity: Identity;
  /** The violation that shows the cause, if the cause comes from a single one. */
  readonly shownBy?: Violation | undefined;
}

/** A failure, and the judgement that it comes from. */
interface Case {
  readonly failure: Failure;
  readonly judged: JudgedExpectation;
  /** The violations that show the failure. */
  readonly violations: readonly Violation[];
  readonly remains: Remains;
}

/** Gives each failure its identity and its trace. A failure with several causes is split into one failure per cause. */
export function traced(failures: readonly Failure[], remains: Remains): readonly Failure[] {
  let unusual: ReturnType<typeof unusualWarnings> | undefined;
  const warningsOf = (node: string) => (unusual ??= unusualWarnings(remains))(node);
  const all = failures.flatMap((failure) => {
    const judged = remains.expectations.find(({ expectation }) => expectation === failure.expectation);
    if (!judged) return ofWorkload(failure, remains);
    const own = { failure, judged, violations: violationsOf(judged, failure.finding, remains), remains };
    return causesOf(own, warningsOf).map((cause) => withEvidence(cause, own));
  });
  const idOf = (one: Failure) => `${checkOf(one)} ${bugOf(one)} ${restOf(one)} ${one.trace?.known}`;
  return [...Map.groupBy(all, idOf).values()].flatMap(merged);
}

/** Merges failures with the same cause: returns the last one, with the nodes of the others in `otherNodes`. */
function merged(alike: readonly Failure[]): Failure | [] {
  const last = alike.at(-1);
  if (!last?.trace) return last ?? [];
  const nodes = new Set(alike.flatMap(({ trace }) => trace?.node ?? []));
  const otherNodes = [...nodes].filter((node) => node !== last.trace?.node);
  return otherNodes.length === 0 ? last : { ...last, trace: { ...last.trace, otherNodes } };
}

function ofWorkload(failure: Failure, { events }: Remains): Failure {
  const ended = events.filter((event) => event.type === "workload.ended");
  const { unplaced = failure.summary } = ended.find(({ why }) => why === failure.summary) ?? {};
  const title = `the workload ${failure.expectation} fails with ${quoted(plainLine(unplaced))}`;
  return { ...failure, identity: { kind: "rule" }, trace: { title } };
}

function causesOf(own: Case, warningsOf: (node: string) => Warnings): readonly Traced[] {
  const { judged, violations } = own;
  const exits = hasTrait("forbidsExits")(judged) ? exitsOf(own) : [];
  if (exits.length > 0) return exits;
  const panics = violations.filter(({ kind }) => findRule(kind)?.class === "panic");
  if (panics.length > 0)
    return panics.map((one) => ({ ...panicTrace(one.node, one.atMs, loggedIn(one)), ...formOf(one, judged) }));
  const [first] = violations;
  if (hasTrait("seesSymptoms")(judged) && (first?.lateSinceMs !== undefined || !first)) {
    // Report the check's rule violations separately, so that a delay doesn't hide them.
    const broken = violations.filter((one) => one.lateSinceMs === undefined && named(one, own).variant !== undefined);
    return [symptomTrace(own, warningsOf), ...brokenRules(broken, own)];
  }
  return first ? brokenRules(violations, own) : [brokenLimit(own)];
}

function exitsOf({ failure, judged, remains }: Case): readonly Traced[] {
  const kindsOf = BUILT_IN_EXPECTATIONS.get(judged.kind)?.results?.kindsOfViolation;
  const exits = failingExits(judged, remains.events)
    .filter((exit) => kindsOf?.(judged, { plan: remains.plan, events: [exit] }).includes(failure.finding))
    .map((exit) => exitTrace(exit, remains));
  // A node can exit before it has logged its panic. The panic of a node that exited at the same time then explains both.
  const panics = exits.filter((one) => panicOf(one) && !one.known);
  const isEcho = ({ atMs = 0 }: Traced) => panics.some((panic) => Math.abs((panic.atMs ?? 0) - atMs) <= DYING_MS);
  return exits.filter((one) => panicOf(one) || !isEcho(one));
}

/** Returns one cause for each variant among the violations, and for each different crash at a stop. */
function brokenRules(violations: readonly Violation[], own: Case): readonly Traced[] {
  const causes = violations.map((one): Traced => {
    const atStop = crashAtStop(one);
    const identity = { kind: "rule", variant: named(one, own).variant, ...(atStop && { atStop }) } as const;
    return { identity, node: one.node, atMs: one.atMs, shownBy: one, ...(atStop && formOf(one, own.judged)) };
  });
  const idOf = ({ identity }: Traced) => `${variantName({ ...own.failure, identity })} ${restOf({ identity })}`;
  return [...Map.groupBy(causes, idOf).values()].flatMap((alike) => alike.slice(0, 1));
}

function crashAtStop(violation: Violation): Panic | Exit | undefined {
  const { kind, fields } = violation;
  if (findRule(kind)?.class === "panic at stop") return panicIdentity(loggedIn(violation));
  if (findRule(kind)?.class !== "exit at stop") return undefined;
  return { kind: "exit", said: fewPlainWords(String(fields["afterPanic"] ?? "")) };
}

function loggedIn({ fields: { location, message } }: Violation): PanicText {
  return { location: location ? String(location) : undefined, message: String(message) };
}

/**
 * Marks the second form of a panic whose message has several lines. The node's log event has the whole message, with
 * escaped line breaks. Its plain report yields only the first line, and may lack the location.
 */
function formOf(panic: Violation, { violations = [] }: JudgedExpectation): Pick<Trace, "isShortForm"> {
  const { location, message } = loggedIn(panic);
  const isFuller = (other: PanicText) =>
    other.message.startsWith(`${message}\\n`) && (location ?? other.location) === other.location;
  return violations.some((one) => one.node === panic.node && isFuller(loggedIn(one))) ? { isShortForm: true } : {};
}

/** Traces a failure whose check reports no violations, only a limit that was exceeded. The diagnosis names the node. */
function brokenLimit(own: Case): Traced {
  const { failure, judged, remains } = own;
  const culprits = talliesOf(judged, () => remains.history)
    .filter(({ broken }) => !broken || labelOf(broken.limit.subject, judged).name === failure.finding)
    .flatMap(({ topic, culprits }) => culprits.map((one) => ({ ...one, topic })));
  const culprit = culprits.find(isNodeAtFault);
  // Date the failure at the last sample that broke the limit, because a later fault can't be its trigger.
  const badAt = culprits.flatMap(({ topic, lastAt }) => (topic === "samples" ? lastAt : []));
  const hasOnlyWords = !BUILT_IN_EXPECTATIONS.has(judged.kind) && failure.finding === "";
  return {
    identity: {
      kind: "rule",
      variant: named(undefined, own).variant,
      ...(hasOnlyWords && { rest: digestOfWords(judged) }),
    },
    node: culprit?.node ?? undefined,
    atMs: culprit?.firstAt ?? (badAt.length > 0 ? Math.max(...badAt) : undefined),
  };
}

/**
 * Returns a digest of a check's messages. It ignores numbers, ids and node names, and the difference between singular
 * and plural.
 */
function digestOfWords({ summary, findings, details }: JudgedExpectation): string {
  const own = findings.filter((line) => !details?.some(({ text }) => text === line));
  const words = plainLine([summary, ...own].join(" "))
    .replace(/[\w-]+/g, (word) =>
      /\d|^([a-f]{8,}|and|is|are|was|were|has|have)$/i.test(word) ? "" : word.replace(/e?s?$/, ""),
    )
    .split(/[\s,.:;]+/);
  return digestOf([...new Set(words.filter(Boolean))]);
}

/** Returns the failure for one cause, with the evidence that its report page and shrinking need. */
function withEvidence({ identity, shownBy, ...found }: Traced, own: Case): Failure {
  const { judged, violations, remains } = own;
  const failure = { ...own.failure, identity };
  const role = roleOf(failure);
  const hasVariant = (one: Violation) => variantNameOf(one, own) === variantName(failure);
  const alike = role === "proof" ? violations.filter(hasVariant) : violations;
  const violation = shownBy ?? alike.find(({ node }) => node === found.node) ?? alike[0];
  const { title, isPeriodic } = named(violation, own);

  // The failure's summary and action hints describe only its first violation, so compute them anew for a later one.
  const isLater = violation !== undefined && !alike.includes(violations[0] ?? violation);
  const actions = isLater ? cluesOf(failure.expectation, violation, remains) : failure.actions;
  const siblings = variantOf(failure) ? (judged.violations ?? []).filter(hasVariant) : [];
  const ofSiblings = siblings
    .filter((one) => one !== violation)
    .flatMap((one) => cluesOf(failure.expectation, one, remains)?.named ?? []);
  const busy = busyBefore(found.atMs ?? Infinity, remains.events);

  const isAnswer = role === "proof" && Number(violation?.fields["status"]) >= 400;
  const crash = violation && crashBehind(violation, remains);
  const loss = lossIn(alike, remains.history);
  const texts = separateViolations(judged) ? violations.map(({ text }) => text) : judged.findings;
  return {
    ...failure,
    ...(isLater && { summary: violation.text }),
    ...((actions || busy.length > 0) && { actions: { ...actions, alike: ofSiblings, busy } }),
    trace: {
      ...found,
      ...(violation && factsOf(violation)),
      ...(loss && { loss }),
      ...(isAnswer && { answers: alike.map(answerName) }),
      ...(crash && { endedBy: panicOf(crash) }),
      title: found.title ?? crash?.title ?? title,
      symptom: found.symptom ?? violation?.text ?? (role === "proof" ? lineAbout(found.node, judged) : undefined),
      story: storyOf(
        { ...found, role, isPeriodic, hasCrashed: crash && true },
        violation,
        remains.events,
        remains.history,
      ),
      details: texts.filter((text) => !failure.summary.includes(text)).slice(0, MAX_DETAILS),
      ...factsOfRun(remains),
    },
  };
}

/** Returns the exit of a node that left a request unanswered, if a panic caused that exit. */
function crashBehind({ kind, node, atMs = 0, lateSinceMs }: Violation, remains: Remains): Traced | undefined {
  if (!findRule(kind)?.isUnanswered) return undefined;
  const own = remains.events.filter((one) => "node" in one && one.node === node);
  const sentAt = own.filter((one) => one.type === "request.answered").find(({ t }) => t === atMs)?.sentAt;
  const started = own
    .filter((one) => one.type === "node.started")
    .findLast(({ t }) => t <= (sentAt ?? lateSinceMs ?? atMs));
  const exit = own.filter((one) => one.type === "node.ended").find(({ start }) => start === started?.start);
  const crash = exit && exit.t <= atMs + EXIT_NOTICE_MS ? exitTrace(exit, remains) : undefined;
  return crash && panicOf(crash) ? crash : undefined;
}

function factsOf({ kind, fields: { template, flaw, endsService } }: Violation): Trace {
  return {
    rule: kind,
    ...(findRule(kind)?.class === "logged error" && { stem: stemOf(String(template)) }),
    ...(typeof flaw === "string" && { flaw }),
    ...(endsService === true && { endsService }),
  };
}

function factsOfRun({ expectations, events }: Remains): Trace {
  const known = expectations.flatMap((one) => one.known ?? []);
  return {
    began: events.find((event) => event.type === "run.started")?.wallTime ?? undefined,
    driveAtMs: events.find((event) => event.type === "window.opened")?.t,
    knownFaults: [...new Set(known.map(({ id, title }) => `${id}: ${title}`))],
  };
}

/**
 * Returns a check's first message if it is about this node. It says more than the summary, which may have only counts.
 */
function lineAbout(node: string | undefined, { findings, details }: JudgedExpectation): string | undefined {
  const first = findings.find((line) => !details?.some(({ text }) => text === line));
  return node !== undefined && first?.startsWith(node) ? first : undefined;
}

/**
 * Returns the title of a violation, or of a failure without one. If different bugs can fail the check in this way, it
 * also returns a variant that tells them apart.
 */
function named(
  violation: Violation | undefined,
  { failure: { expectation, finding, summary }, judged, remains }: Case,
): Omit<Named, "way"> & { readonly variant?: Variant | undefined } {
  if (!BUILT_IN_EXPECTATIONS.has(judged.kind)) {
    if (!violation) return { title: `the check ${expectation} fails with ${quoted(plainLine(summary))}` };
    const { kind, title = `the check ${expectation} finds ${kind}` } = violation;
    return {
      title: plainLine(title),
      ...(kind !== finding && { variant: { by: "custom rule", rule: kind } }),
    };
  }
  const end = brokenEnd(judged, finding);
  const title = end ? `the figure "${finding}" is ${end}` : describeFailure(judged.kind, finding, remains.events);
  const { way, ...words }: Named = (violation && nameViolation(violation)) ?? { title, way: end };
  const refusal = violation && refusalIn(violation.fields);
  if (refusal !== undefined) {
    const status = Number(violation?.fields["status"]);
    return { ...words, variant: { by: "answer", status, message: wholeWords(refusal, NAME_CHARACTERS) } };
  }
  if (way === undefined) return words;
  // Each panic or route is a separate bug, even if it breaks the same rule.
  const isOneRule =
    violation?.kind === finding && !["location", "message", "route"].some((field) => field in violation.fields);
  return { ...words, variant: { by: "way", way, isOneRule } };
}

function variantNameOf(violation: Violation, own: Case): string | undefined {
  return variantName({ ...own.failure, identity: { kind: "rule", variant: named(violation, own).variant } });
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

function panicTrace(node: string | undefined, atMs: number | undefined, { location, message }: PanicText): Traced {
  return {
    identity: panicIdentity({ location, message }),
    title: panicTitle({ location: location ?? null, message }),
    symptom: `${node ?? "a node"} panicked${location === undefined ? "" : ` in ${location}`}: ${message}`,
    node,
    atMs,
  };
}

function panicIdentity({ location, message }: PanicText): Panic {
  const start = wholeWords(fingerprint(message), NAME_CHARACTERS);
  const rest = fewPlainWords(message, plainWords(start));
  return { kind: "panic", location, start, ...(rest !== "" && { rest }) };
}

/** Returns the words that tell a message from others. @param inName the words to leave out */
function fewPlainWords(message: string, inName: readonly string[] = []): string {
  const words = plainWords(message).filter((word) => !inName.includes(word));
  // Keep the message's last words too, because a chain of errors ends with its root cause. Skip them if the message is
  // truncated, because the cut varies with the length of its ids.
  const last = message.endsWith("...") ? [] : words.slice(REST_WORDS.first).slice(-REST_WORDS.last);
  return [...words.slice(0, REST_WORDS.first), ...last].join(" ");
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
function exitTrace(exit: EventOf<"node.ended">, remains: Remains): Traced {
  const { events, expectations } = remains;
  const { node, t: atMs } = exit;
  const born = events.find((one) => one.type === "node.started" && one.node === node && one.start === exit.start);
  const from = Math.max(born?.t ?? 0, atMs - DYING_MS);
  const isFatal = ({ at, lastAt = at, message }: LoggedPanic) =>
    at === undefined ? exit.why.includes(message) : [at, lastAt].some((t = at) => t >= from && t <= atMs);
  const panics = events.filter((event) => event.type === "log.panicked").filter((one) => one.node === node);
  const fatal = panics.filter(isFatal).sort((a, b) => (a.at ?? Infinity) - (b.at ?? Infinity));
  const logs = expectations.find(hasTrait("readsPanics"));
  const isNew = ({ message }: LoggedPanic) =>
    !logs?.known || logs.violations?.some((one) => one.node === node && one.fields["message"] === message);
  const panic = fatal.find(isNew) ?? fatal[0];
  // Blame the panic even for a signal such as SIGSEGV if the exit followed at once: other threads can crash during a
  // panic.
  const isAtOnce = fatal.some(({ at = atMs, lastAt = at }) => atMs - lastAt < GRACES.exit.ms);
  if (!panic || (OTHER_SIGNALS.includes(exit.signal ?? "") && !isAtOnce))
    return exitWithoutPanic(exit, born?.t ?? 0, remains);
  return { ...panicTrace(node, atMs, panic), isFatal: true, ...(!isNew(panic) && { known: true }) };
}

/** Many bugs end a node with the same signal or exit code, so this adds all else that is known about the exit. */
function exitWithoutPanic(exit: EventOf<"node.ended">, bornAt: number, { events, logs }: Remains): Traced {
  const { node, t: atMs, start, signal, code, cause } = exit;
  // A simulated or attached node has no process, so its exit is already named after the reason.
  if (!signal && typeof code !== "number") return { identity: { kind: "exit" }, node, atMs };
  const isOwnChoice = !OTHER_SIGNALS.includes(signal ?? "");
  const message = logs && lastMessage(logs, node, { from: bornAt, to: atMs }, isOwnChoice);
  const hasAnswered = events.some((one) => one.type === "node.answered" && one.node === node && one.start === start);
  const circumstance = cause === "memory" ? "out of memory" : hasAnswered ? undefined : "while it starts";
  return {
    identity: { kind: "exit", said: fewPlainWords(message ?? ""), circumstance },
    ...(message && { symptom: `${node} ended after the message: ${shortened(message)}` }),
    node,
    atMs,
  };
}

function symptomTrace(own: Case, warningsOf: (node: string) => Warnings): Traced {
  const {
    judged,
    violations: [violation],
    remains: { history },
  } = own;
  const isNodeBehind = hasTrait("limitsLag")(judged) && !violation;
  const culprits = talliesOf(judged, () => history).flatMap((tally) => tally.culprits);
  const culprit = culprits.find(isNodeAtFault) ?? (isNodeBehind ? leftBehind(history) : undefined);
  const node = violation?.node ?? culprit?.node ?? undefined;
  if (node === undefined) return { identity: { kind: "symptom" }, atMs: violation?.lateSinceMs };

  const ofNode = culprit?.node === node ? culprit : undefined;
  const fork = history.nodes.find(({ name }) => name === node)?.fork;
  const atMs = fork?.t ?? ofNode?.firstAt ?? violation?.lateSinceMs ?? history.end;
  const astray = fork ? ASTRAY.forked : ofNode && ASTRAY[ofNode.cause];
  // True if only a metric exceeded its limit, which doesn't say what the node did wrong.
  const isFigure = !violation && own.failure.finding !== "" && !isNodeBehind;
  const warnings = warningsOf(node);
  const { near, looping, earlier } = tellingWarnings(warnings, atMs);
  const warning = near ?? looping ?? earlier;
  // Ignore faults that the scenario's own code injected. They would change the bug's name, and stored names must keep
  // matching.
  const fault = history.faults.findLast(
    ({ by, targets, inForce }) => by === undefined && inForce && inForce.from <= atMs && targets.includes(node),
  );
  const trouble = {
    isAstray: astray !== undefined,
    warning,
    formerWarning: near ?? earlier,
    fault: fault?.harm.effect,
  };
  const signs = [...new Set([warning ?? [], ...warnings.keys()].flat())].slice(0, MAX_SIGNS);
  return { identity: { kind: "symptom", ofNode: trouble }, node, atMs, signs, title: isFigure ? astray : undefined };
}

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

/**
 * Returns three warnings that may explain a failure which began at `since`: the oldest one logged around that time, one
 * that keeps repeating afterwards, and the last one before it.
 */
function tellingWarnings(warnings: Warnings, since: number) {
  const all = [...warnings];
  return {
    near: all.find(([, times]) => times.some((t) => Math.abs(t - since) <= NEAR_MS))?.[0],
    looping: all.find(([, times]) => times.filter((t) => t > since).length >= LOOP_LINES)?.[0],
    earlier: all.findLast(([, [first = 0]]) => first < since)?.[0],
  };
}

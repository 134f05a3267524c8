/**
 * Decides which failures of one run are one bug, because one bug often fails several checks. Each failure gets at most
 * one cause, by the first of these steps that finds one:
 *
 * 1. A symptom follows from a crash. Otherwise it follows from the first symptom of its node, or of the whole network.
 * 2. A failure repeats another if both have the same name, or are two forms of one panic.
 * 3. The other failures are the *main* ones. They are ranked by how directly they show a cause: crashes, logged errors,
 *    broken rules, symptoms. In that order, each joins the first bundle whose head explains it, or else opens a bundle.
 *
 * A comparison examines each main failure by itself, because an old bug must not hide a new one that only seems to follow
 * from it.
 */

import { findRule } from "../../expectations/all-rules.ts";
import { hasTrait } from "../../expectations/built-in.ts";
import { isExpectationThat } from "../../model/traits.ts";
import type { Failure } from "./failure.ts";
import { harmOf } from "./harm.ts";
import { isSameBug, isSamePanic, panicOf, roleOf } from "./identity.ts";
import { NOTICE_MS } from "./story.ts";

/** The failures of one bug in one run. */
export interface Bundle {
  /** The failure that shows the cause most directly. The bug is named after it. */
  readonly main: Failure;
  readonly symptoms: Failure[];
}

/** Checks poll a node at this interval, so they can notice the same problem this far apart. */
const LOOK_MS = 15_000;
/** A node's failures within this time of its crash are symptoms of the crash. */
const EXIT_MS = 5_000;
/** Rule violations that are at most this far apart are assumed to come from the same answer of a node. */
const ONE_ANSWER_MS = 1_000;
/** A network recovers from a crash within this time. */
const AFTERMATH_MS = 120_000;

/** Ranks a failure by how directly it shows its cause. Panics and logged errors rank first, as they point to code. */
export function distanceOf(failure: Failure): number {
  const role = roleOf(failure);
  return role === "crash" ? 0 : isLogged(failure) ? 1 : role === "proof" ? 2 : 3;
}

function isLogged({ expectation: kind }: Failure): boolean {
  return hasTrait("readsPanics")({ kind });
}

const ruleOf = ({ trace }: Failure) => findRule(trace?.rule);

/** A crash explains the trouble that begins soon after it, and all trouble of the crashed node until it restarts. */
function isAftermath({ trace: symptom }: Failure, { trace: crash }: Failure): boolean {
  const { node, atMs, story } = symptom ?? {};
  if (node !== undefined && node !== crash?.node) return false;
  if (atMs === undefined || crash?.atMs === undefined) return true;
  const isStillBroken = node !== undefined && (story?.restartedAt ?? 0) <= crash.atMs;
  return atMs >= crash.atMs - NOTICE_MS && (isStillBroken || atMs <= crash.atMs + AFTERMATH_MS);
}

/** Maps each failure that certainly is no bug of its own to its cause. These are the first two steps. */
function certainCauses(failures: readonly Failure[]): ReadonlyMap<Failure, Failure> {
  const causes = new Map<Failure, Failure>();
  const explain = (some: readonly Failure[], causeOf: (failure: Failure) => Failure | undefined) => {
    for (const failure of some) {
      const cause = causeOf(failure);
      if (cause && cause !== failure) causes.set(failure, cause);
    }
    return some.filter((one) => !causes.has(one));
  };
  const { symptom = [], crash = [] } = Object.groupBy(failures, roleOf);
  // Nothing explains a disagreement about a final block.
  const forks = symptom.filter(({ expectation: kind }) => isExpectationThat("forbidsForks")({ kind }));
  const others = symptom.filter((one) => !forks.includes(one));
  const unexplained = explain(others, (one) => crash.find((other) => isAftermath(one, other)));
  const open = [...forks, ...unexplained];
  const placed = open.filter(({ trace }) => trace?.node !== undefined);
  // One node's trouble doesn't explain network-wide trouble that began well before it.
  const comesFirst = ({ trace }: Failure) =>
    placed.every((other) => (trace?.atMs ?? Infinity) < (other.trace?.atMs ?? 0) - NOTICE_MS);
  const ofNetwork = open.find(comesFirst) ?? placed[0];
  explain(unexplained, (one) => placed.find(({ trace }) => trace?.node === one.trace?.node) ?? ofNetwork);

  const left = failures.filter((one) => !causes.has(one) && !one.trace?.known);
  const fatalFirst = [...left.filter(({ trace }) => trace?.isFatal), ...left];
  const distinct = explain(left, (one) => fatalFirst.find((other) => isSameBug(one, other)));
  explain(distinct, (one) => distinct.find((other) => isShortFormOf(one, other)));
  return causes;
}

function isShortFormOf(failure: Failure, other: Failure): boolean {
  const [short, full] = [panicOf(failure), panicOf(other)];
  if (!failure.trace?.isShortForm || other.trace?.isShortForm || !short || !full) return false;
  return (short.location ?? full.location) === full.location && full.start.startsWith(short.start.replace(/ …$/, ""));
}

/** Returns the failures of a run that may each be a new bug. It leaves out the exits that known panics have caused. */
export function mainFailures(failures: readonly Failure[], causes = certainCauses(failures)): readonly Failure[] {
  return failures.filter((one) => !causes.has(one) && !one.trace?.known);
}

/** Returns each symptom that `mainFailures` leaves out for another symptom, with that one. */
export function listFollowers(failures: readonly Failure[]): (readonly [follower: Failure, cause: Failure])[] {
  return [...certainCauses(failures)].filter(([one, cause]) => roleOf(cause) === "symptom" && !isSameBug(one, cause));
}

/**
 * Returns true if an unanswered request only waited for a service that had ended, or that never began to make blocks.
 * Such requests hang until the node restarts.
 */
function waitsForService(failure: Failure, main: Failure): boolean {
  const [own, other] = [failure.trace, main.trace];
  if (own?.node === undefined || own.node !== other?.node || !ruleOf(failure)?.waitsForService) return false;
  const hasNeverWorked = ruleOf(main)?.showsIdleService && other.atMs === other.story?.restartedAt;
  if (!other.endsService && !hasNeverWorked) return false;
  return own.story?.restartedAt === other.story?.restartedAt && (own.atMs ?? 0) >= (other.atMs ?? Infinity);
}

/** Returns true if a failure's rule names the rule of `main` as a cause, and both failures share what it demands. */
function isCausedBy(failure: Failure, main: Failure): boolean {
  const [own, other] = [failure.trace, main.trace];
  const shared = ruleOf(failure)?.causedBy?.[other?.rule ?? ""];
  if (shared === "moment") return own?.node === other?.node && msBetween(failure, main) <= ONE_ANSWER_MS;
  return shared === "run" || (shared === "flaw" && own?.flaw === other?.flaw);
}

/** Returns infinity unless both failures have a time. */
function msBetween({ trace: first }: Failure, { trace: second }: Failure): number {
  return first?.atMs === undefined || second?.atMs === undefined ? Infinity : Math.abs(first.atMs - second.atMs);
}

/** Returns true if a request failed only because this panic ended its node. */
export function isEndedBy({ trace }: Failure, crash: Failure): boolean {
  return isSamePanic(panicOf(crash), trace?.endedBy);
}

/** Returns true if more than their times shows that a failure has the same cause as `main`. */
function followsFrom(failure: Failure, main: Failure): boolean {
  const isSameAtStop = roleOf(failure) !== "crash" && isSamePanic(panicOf(failure), panicOf(main));
  // A check can report one rule twice: as a broken rule, and as the reason why it missed a limit.
  const isDelayOfRule =
    roleOf(failure) === "symptom" && roleOf(main) === "proof" && !!ruleOf(main) && ruleOf(failure) === ruleOf(main);
  return isSameAtStop || isDelayOfRule || isCausedBy(failure, main) || waitsForService(failure, main);
}

/** Returns true if a single run shows that a failure has the same cause as the more direct failure `main`. */
export function beginsWith(failure: Failure, main: Failure): boolean {
  if (isEndedBy(failure, main)) return true;
  const [own, other] = [failure.trace, main.trace];
  if (!own || !other || roleOf(failure) === "crash") return false;
  // A bug that creates money must not be listed as a mere symptom of a lesser bug.
  if (harmOf([failure], [], true) === "money" && harmOf([main], [], true) !== "money") return false;
  if (followsFrom(failure, main)) return true;
  // Invalid transactions with different flaws are different bugs, however close they come.
  if (ruleOf(failure)?.causedBy?.[other.rule ?? ""] === "flaw") return false;
  const apartMs = msBetween(failure, main);
  // Don't require the same node here, because an error in one node can delay another.
  if (isLogged(main) && roleOf(main) === "proof" && roleOf(failure) === "symptom") return apartMs <= NOTICE_MS;
  if (roleOf(main) === "crash") return (own.node ?? other.node) === other.node && apartMs <= EXIT_MS;
  if (own.node === undefined || own.node !== other.node) return false;
  // Require a common trigger, because two unrelated bugs can both show at the start of a run.
  const hits = (one: typeof own) =>
    one.story?.triggers.filter(({ of, isCommon }) => of === "node" && !isCommon).map(({ name }) => name) ?? [];
  return apartMs <= LOOK_MS && hits(own).some((name) => hits(other).includes(name));
}

/**
 * Like `beginsWith`, but timing alone doesn't link two broken rules: otherwise a bug that follows every restart would
 * hide all other restart bugs. Their shrunk scenarios show later whether they are the same bug.
 */
export function isSymptomOf(failure: Failure, main: Failure): boolean {
  const isRule = (one: Failure) => distanceOf(one) === 2;
  const isLoose = isRule(failure) && isRule(main) && msBetween(failure, main) > ONE_ANSWER_MS;
  return beginsWith(failure, main) && (!isLoose || followsFrom(failure, main));
}

/**
 * Groups a run's failures by bug.
 * @param isOwn returns true for a failure that is already a finding, and so must head its group
 */
export function bundlesOf(
  failures: readonly Failure[],
  belongs = isSymptomOf,
  isOwn: (failure: Failure) => boolean = () => false,
): readonly Bundle[] {
  const causes = certainCauses(failures);
  const own = mainFailures(failures, causes);
  // A failure whose rule names a possible cause waits until that cause has opened its bundle.
  const mayFollow = (one: Failure) => own.some((other) => other !== one && followsFrom(one, other));
  const rankOf = (one: Failure) => 2 * distanceOf(one) + Number(mayFollow(one));
  const ranked = own.toSorted((a, b) => Number(isOwn(b)) - Number(isOwn(a)) || rankOf(a) - rankOf(b));
  const bundles: Bundle[] = [];
  for (const failure of ranked) {
    const home = bundles.find(
      ({ main, symptoms }) =>
        belongs(failure, main) || symptoms.some((one) => isCausedBy(failure, one) && belongs(failure, one)),
    );
    if (home) home.symptoms.push(failure);
    else bundles.push({ main: failure, symptoms: [] });
  }
  const firstCauseOf = (one: Failure): Failure => {
    const cause = causes.get(one);
    return cause ? firstCauseOf(cause) : one;
  };
  // A failure that follows from a known crash gets no bundle.
  for (const failure of failures.filter((one) => causes.has(one)))
    bundles.find(({ main, symptoms }) => [main, ...symptoms].includes(firstCauseOf(failure)))?.symptoms.push(failure);
  return bundles.sort((a, b) => own.indexOf(a.main) - own.indexOf(b.main));
}

/**
 * Returns the bug that has disturbed a run. A rule violation counts only if it caused other trouble or ended the run.
 */
export function troubleAmong(bundles: readonly Bundle[], hasEndedEarly: boolean): Failure | undefined {
  const isHarmful = ({ main, symptoms }: Bundle) => [main, ...symptoms].some((one) => roleOf(one) !== "proof");
  const [latest] = bundles.toSorted((a, b) => (b.main.trace?.atMs ?? 0) - (a.main.trace?.atMs ?? 0));
  return (bundles.find(isHarmful) ?? (hasEndedEarly ? latest : undefined))?.main;
}

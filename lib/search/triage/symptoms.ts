/**
 * Groups the failures of one run by their cause, because one bug often fails several checks:
 *
 * 1. The main failures are ranked by how directly they show a cause: crashes, logged errors, broken rules, symptoms.
 * 2. In that order, each joins the first bundle whose main failure explains it, or else opens a bundle.
 * 3. Each remaining failure joins the bundle of the same bug, or of a crash or a symptom of the same node.
 */

import type { RuleId } from "../../expectations/all-rules.ts";
import { hasTrait } from "../../expectations/built-in.ts";
import { type Failure, mainFailures } from "./failure.ts";
import { harmOf } from "./harm.ts";
import { bugOf, isSamePanic, panicOf, roleOf } from "./identity.ts";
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

/** Ranks a failure by how directly it shows its cause. Panics and logged errors rank first, as they point to code. */
export function distanceOf(failure: Failure): number {
  const role = roleOf(failure);
  return role === "crash" ? 0 : isLogged(failure) ? 1 : role === "proof" ? 2 : 3;
}

function isLogged({ expectation: kind }: Failure): boolean {
  return hasTrait("readsPanics")({ kind });
}

const breaks = (trace: Failure["trace"], id: RuleId) => trace?.rule === id;

const isAcceptance = ({ trace }: Failure) => breaks(trace, "wrong-accepted");

const isUnanswered = ({ trace }: Failure) => breaks(trace, "no-answer");

/**
 * Returns true if an unanswered request only waited for a service that had ended, or that never began to make blocks.
 * Such requests hang until the node restarts.
 */
function waitsForService(failure: Failure, { trace: other }: Failure): boolean {
  const { story, atMs = 0 } = failure.trace ?? {};
  if (!other || !isUnanswered(failure)) return false;
  const hasNeverLed = breaks(other, "stopped-leading") && other.atMs === other.story?.restartedAt;
  if (!other.endsService && !hasNeverLed) return false;
  return story?.restartedAt === other.story?.restartedAt && atMs >= (other.atMs ?? 0);
}

/** Returns true if a request failed only because this panic ended its node. */
export function isEndedBy({ trace }: Failure, crash: Failure): boolean {
  const panic = panicOf(crash);
  return panic !== undefined && isSamePanic(panic, trace?.endedBy);
}

/** Returns true if a single run shows that a failure has the same cause as the more direct failure `main`. */
export function beginsWith(failure: Failure, main: Failure): boolean {
  if (isEndedBy(failure, main)) return true;
  const [own, other] = [failure.trace, main.trace];
  if (own?.atMs === undefined || other?.atMs === undefined || roleOf(failure) === "crash") return false;
  // A bug that creates money must not be listed as a mere symptom of a lesser bug.
  if (harmOf([failure], [], true) === "money" && harmOf([main], [], true) !== "money") return false;
  // An invalid transaction gets into a block only after a node has accepted it, so both failures are one bug.
  if (isAcceptance(failure) && breaks(other, "wrong-included")) return own.flaw === other.flaw;
  // A node that has stopped making blocks explains why the chain has too few.
  if (breaks(own, "too-few-blocks") && breaks(other, "stopped-leading")) return true;
  const apartMs = Math.abs(own.atMs - other.atMs);
  // Don't require the same node here, because an error in one node can delay another.
  if (isLogged(main) && roleOf(main) === "proof" && roleOf(failure) === "symptom") return apartMs <= NOTICE_MS;
  if (roleOf(main) === "crash") return (own.node ?? other.node) === other.node && apartMs <= EXIT_MS;
  if (own.node === undefined || own.node !== other.node) return false;
  if (waitsForService(failure, main)) return true;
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
  const apartMs = Math.abs((failure.trace?.atMs ?? 0) - (main.trace?.atMs ?? 0));
  const isLoose = isRule(failure) && isRule(main) && apartMs > ONE_ANSWER_MS;
  return beginsWith(failure, main) && (!isLoose || isAcceptance(failure) || waitsForService(failure, main));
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
  const own = mainFailures(failures);
  const rankOf = (one: Failure) => 2 * distanceOf(one) + Number(isAcceptance(one) || isUnanswered(one));
  const ranked = own.toSorted((a, b) => Number(isOwn(b)) - Number(isOwn(a)) || rankOf(a) - rankOf(b));
  const bundles: Bundle[] = [];
  for (const failure of ranked) {
    const home = bundles.find(({ main }) => belongs(failure, main));
    if (home) home.symptoms.push(failure);
    else bundles.push({ main: failure, symptoms: [] });
  }
  const hasKnownCrash = failures.some(({ trace }) => trace?.known);
  for (const failure of failures.filter((one) => !own.includes(one) && !one.trace?.known)) {
    const node = failure.trace?.node;
    const explains = (one: Failure) => roleOf(one) !== "proof" && (node ?? one.trace?.node) === one.trace?.node;
    const home =
      bundles.find(({ main }) => bugOf(main) === bugOf(failure)) ??
      bundles.find(({ main, symptoms }) => !hasKnownCrash && [main, ...symptoms].some(explains));
    home?.symptoms.push(failure);
  }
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

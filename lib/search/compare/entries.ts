/** Turns the decision on each suspected difference into an entry of the comparison's result. */

import { findRule } from "../../expectations/all-rules.ts";
import { compatibility as compatibilityCheck } from "../../expectations/compatibility.ts";
import { names } from "../../model/evidence/text.ts";
import { isOfWording } from "../../nodes/logos/log-lines.ts";
import type { ExploreResult } from "../explore/results.ts";
import { isFinished } from "../store/failure-file.ts";
import type { Failure } from "../triage/failure.ts";
import { harmOf, isPrivate, mayBecomeAttack } from "../triage/harm.ts";
import { bugOf, panicOf, roleOf } from "../triage/identity.ts";
import { findingNamed, nameOf, type Observation } from "../triage/observations.ts";
import { isAccepted } from "../triage/stored-names.ts";
import type { Entry, State } from "./entry.ts";
import { distinct } from "./outcome.ts";
import type { Question } from "./question.ts";
import type { Questions } from "./questions.ts";
import type { ObservationQuestion } from "./rules/observation.ts";
import { isMixing, SPLIT } from "./split.ts";
import { BROKEN_WAYS } from "./titles.ts";

type Finding = ExploreResult["failures"][number];

export interface Surroundings {
  readonly accept: readonly string[];
  /** The assumptions of nomos-run that only the new build breaks, each with the difference. */
  readonly assumptions: Readonly<Record<string, string>>;
  /** The themes that only the old build supports, each with the reason. */
  readonly lostThemes?: readonly (readonly [string, string])[];
  shown(path: string): string;
}

export function entriesFrom(questions: Questions, findings: readonly Finding[], given: Surroundings): Entry[] {
  const { compatibility, observations, disagreements } = questions;
  const { accept, assumptions, lostThemes = [] } = given;
  const entriesOf = (question: Question) => entryOf(question, findings, given) ?? [];
  const { splits } = questions;
  const split = splitEntry(questions, given);
  const reworded = observations.filter(({ isReworded }) => isReworded);
  const ways = compatibility?.questions.flatMap(entriesOf) ?? [];
  const ofObservation = (question: ObservationQuestion): Entry | [] => {
    if (question === splits[0] || reworded.includes(question)) return [];
    // An error that only the old build logs doesn't count as fixed if the new build just words it differently.
    if (reworded.length > 0 && question.side === "old" && isOfLog(question.observation, questions)) return [];
    const entry = entryOf(question, findings, given);
    if (!entry) return [];
    if (entry.state === "in both") return sharedEntry(entry, question, questions) ?? [];
    return splits.includes(question) ? { ...entry, symptomOf: SPLIT } : entry;
  };
  const entries = [
    // List incompatibilities between the builds first, because they stop an operator from using the new build at all.
    ...(split ? [split] : []),
    ...ways.filter(({ name }) => name !== "mixed network across epochs" || split?.state !== "new"),
    // If the new build breaks an assumption of nomos-run, parts of the node go untested, so list that near the top.
    ...Object.entries(assumptions)
      .filter(([name]) => !isOfWording(name))
      .map(([name, what]): Entry => ({ state: "differs", name: `assumption ${name}`, what })),
    ...lostThemes.map(([theme, why]): Entry => {
      const what = `only the old build supports it, so it isn't tested: ${why}`;
      return { state: "differs", name: `theme ${theme}`, what };
    }),
    ...observations.flatMap(ofObservation),
    ...untriedCrashes(questions, findings),
    ...disagreements.flatMap(entriesOf),
    ...wordingEntry(observations, assumptions),
  ];
  const sequels = questions.sequelsOfSplit
    .filter(({ name }) => !entries.some((entry) => entry.name === name))
    .map((question): Entry => ({ ...describedBy(question, findings, given), state: "undecided", symptomOf: SPLIT }));
  const all = withCauseOfWays(distinct([...entries, ...sequels]), ways, questions, accept);
  // The runs record a chain split under the name of the failure that showed it, not under the entry's name.
  const nameInRuns = (entry: Entry) => (entry === split && splits[0]?.name) || entry.name;
  return withSymptoms(all, nameInRuns, questions, accept);
}

function entryOf(question: Question, findings: readonly Finding[], given: Surroundings): Entry | undefined {
  const { state } = question.rule();
  return state ? { state, ...describedBy(question, findings, given) } : undefined;
}

/** Describes a question, with the finding that the search has saved for it. */
function describedBy(question: Question, findings: readonly Finding[], { shown }: Surroundings): Omit<Entry, "state"> {
  const { best, observation, disagreement: _, ...described } = question.describe();
  const { failure, lead } = observation ?? {};
  const finding = observation && findingOf(observation, findings);
  const folder = best?.side === "mixed" ? best.first.run?.folder : null;
  return {
    name: question.name,
    ...described,
    title: finding?.title ?? described.title,
    harm: finding?.harm ?? (failure ? harmOf([failure], [], true) : lead && "lateness"),
    path: finding?.page ?? finding?.file ?? (folder ? shown(folder) : undefined),
    page: finding?.page ?? undefined,
    isPrivate: (failure && mayBeAttack(failure, finding)) || undefined,
  };
}

function findingOf({ failure, subject, rest }: Observation, findings: readonly Finding[]): Finding | undefined {
  if (!failure) return undefined;
  const alike = findings.filter(({ bug }) => findingNamed(bug).subject === subject);
  return (
    alike.find(({ bug }) => bug === bugOf(failure)) ?? alike.find((one) => panicOf(one)?.rest === rest) ?? alike[0]
  );
}

/** Returns true if an attacker might trigger a failure. That is assumed for a crash, fork or standstill until it is shrunk. */
function mayBeAttack(failure: Failure, finding: Finding | undefined): boolean {
  if (finding && isFinished(finding.shrunk)) return isPrivate(finding.harm);
  const harms = [harmOf([failure], [], true), ...(finding ? [finding.harm] : [])];
  return harms.some((harm) => isPrivate(harm) || mayBecomeAttack(harm));
}

/** Returns the result's entry for a failure that both builds have shown; undefined if it isn't worth reporting. */
function sharedEntry(
  entry: Entry,
  question: ObservationQuestion,
  { observations: all, seen }: Questions,
): Entry | undefined {
  const { name, side, observation } = question;
  if (question.followsOldBug && question.isShared) return undefined;
  const isDecidedAlone = (other: ObservationQuestion) =>
    other.side !== "mixed" && other.name === name && other.state !== null && other.state !== "unconfirmed";
  if (side === "mixed" && all.some(isDecidedAlone)) return undefined;
  // Skip a reworded panic here, because the question about runs of the new build alone reports it.
  if (side === "mixed" && question.panicInOtherWords !== undefined) return undefined;
  if (side === "mixed" && !observation.failure && seen.wording.isOnlyOld(observation))
    return {
      state: "unconfirmed",
      name,
      evidence: "only old nodes have logged it, so the new build may have fixed it",
    };
  // Some routes have no data to return, so an empty answer from both builds is no bug.
  if (observation.topic === "answer") return undefined;
  // If only old nodes crashed in a network with both builds, that doesn't show that the new build has the bug too.
  if (roleOf(observation.failure) !== "crash" || !question.isUnseenOnNew) return entry;
  const evidence = "only old nodes have shown it, so the new build may have fixed it";
  return { state: "unconfirmed", name, evidence, isPrivate: true };
}

/**
 * Marks a failed mixed-network test as a symptom of the invalid transaction at which the chains forked. Such a test has
 * only two runs, so a failure that merely occurred in the same runs doesn't count as its cause.
 */
function withCauseOfWays(
  entries: readonly Entry[],
  ways: readonly Entry[],
  { observations, symptoms }: Questions,
  accept: readonly string[],
): readonly Entry[] {
  const refusal = observations.find(({ observation }) => observation.failure?.expectation === compatibilityCheck.kind);
  const bugs = entries.flatMap(({ name, state }) => (state === "new" && !isAccepted(name, accept) ? name : []));
  const cause = refusal && symptoms.causeOfSplit(refusal.name, bugs);
  const isBroken = (one: Entry) => ways.includes(one) && one.state === "new" && isMixing(one.name);
  return entries.map((entry) => (cause && isBroken(entry) ? { ...entry, symptomOf: cause } : entry));
}

/** Marks the entries that are symptoms of another one. An accepted entry has no symptoms. */
function withSymptoms(
  entries: readonly Entry[],
  nameInRuns: (entry: Entry) => string,
  { symptoms }: Questions,
  accept: readonly string[],
): Entry[] {
  const free = entries.filter(({ name, symptomOf }) => symptomOf === undefined && !isAccepted(name, accept));
  const namesIn = (...states: State[]) => free.filter(({ state }) => states.includes(state)).map(nameInRuns);
  const ofNew = symptoms.grouped(namesIn("new"), namesIn("undecided", "unconfirmed", "open lead"));
  const ofUndecided = symptoms.grouped(namesIn("undecided").filter((name) => !ofNew.has(name)));
  const headOf = ({ name, symptomOf }: Entry) => {
    const own = free.find((one) => one.name === (symptomOf ?? name));
    const head = own && (ofNew.get(nameInRuns(own)) ?? ofUndecided.get(nameInRuns(own)));
    return free.find((one) => nameInRuns(one) === head)?.name ?? symptomOf;
  };
  const heads = new Map(entries.map((entry) => [entry, headOf(entry)]));
  // A bug's page names its symptoms.
  const secret = new Set(entries.flatMap((entry) => (entry.isPrivate && heads.get(entry)) || []));
  return entries.map((entry) => {
    const symptomOf = heads.get(entry);
    return {
      ...entry,
      ...(symptomOf !== undefined && { symptomOf }),
      ...(secret.has(entry.name) && { isPrivate: true }),
    };
  });
}

/** Describes a chain split between the builds that trials have shown. */
function splitEntry(questions: Questions, { shown }: Surroundings): Entry | undefined {
  const { acceptedSplit, splits } = questions;
  const common = { name: SPLIT, title: BROKEN_WAYS[SPLIT] };
  if (acceptedSplit) return { state: "new", ...common, what: "it doesn't work", evidence: acceptedSplit.summary };
  const { best, observation, evidence, counts } = splits[0]?.describe() ?? {};
  const run = best?.first.run;
  if (!best || !run) return undefined;
  const { themes } = run.coverage;
  return {
    state: splits.some(({ state }) => state === "new") ? "new" : "undecided",
    ...common,
    counts,
    what: `it doesn't work${themes.length > 0 ? ` in a trial of ${names(themes)}` : ""}`,
    evidence: `${observation?.failure?.summary}; ${evidence}; seen as ${splits[0]?.name}`,
    ...questions.refusalIn(best),
    path: run.folder ? shown(run.folder) : undefined,
    // Keep the entry private if any failure of the run may be an attack: that failure may have caused the split, and
    // the split's scenario reveals it.
    isPrivate: best.first.failures.some((failure) => mayBeAttack(failure, undefined)) || undefined,
  };
}

function isOfLog({ topic, subject }: Observation, { seen }: Questions): boolean {
  if (topic !== "known bug") return topic === "error";
  return seen.knownFaults.some(({ id, kind }) => id === subject && findRule(kind)?.class === "logged error");
}

/** Returns one entry for all log messages that the new build has reworded. */
function wordingEntry(all: readonly ObservationQuestion[], assumptions: Surroundings["assumptions"]): Entry[] {
  const rewordings = all.flatMap(({ rewording }) => rewording ?? []);
  // Quote every text, because only a reader can tell a rewording from another error of the same module.
  const textsOf = (side: "old" | "new") =>
    names([...new Set(rewordings.flatMap((one) => one[side]))].map((stem) => `"${stem}"`));
  const errors = `only the new build logs ${textsOf("new")}, presumably in place of the old build's ${textsOf("old")}`;
  // This entry is public, so don't quote the panic's messages here. They belong in the panic's own entry.
  const hasPanic = all.some(({ panicInOtherWords }) => panicInOtherWords !== undefined);
  const lines = Object.keys(assumptions).filter(isOfWording);
  const parts = [
    ...(lines.length > 0 ? [`the new build rewords ${names(lines)}`] : []),
    ...(rewordings.length > 0 ? [errors] : []),
    ...(hasPanic ? ["the builds word the message of a panic differently"] : []),
  ];
  return parts.length > 0 ? [{ state: "differs", name: "wording", what: parts.join("; ") }] : [];
}

/** Lists the crashes that only shrinking found. The old build won't run their files until the next comparison. */
function untriedCrashes({ observations, seen }: Questions, findings: readonly Finding[]): Entry[] {
  return findings.flatMap((failure) => {
    const crash = { ...findingNamed(failure.bug, failure.rest), failure };
    const isAsked = observations.some(({ observation }) => observation.subject === crash.subject);
    if (roleOf(failure) !== "crash" || isAsked || seen.has("old", crash)) return [];
    const evidence = "only shrinking met it, and the old build hasn't run that scenario";
    return { state: "undecided", name: nameOf(crash), evidence, path: failure.page ?? failure.file, isPrivate: true };
  });
}

/** Turns what a comparison has learnt into its outcome. */

import { counted, few, names, wholeWords } from "../../model/evidence/text.ts";
import { LOG_LINES } from "../../nodes/logos/log-lines.ts";
import { untriedText } from "../explore/first-round.ts";
import type { ExploreResult } from "../explore/results.ts";
import { gapsOf } from "../explore/verdict.ts";
import type { Side } from "../runs/entries.ts";
import { isFinished } from "../store/failure-file.ts";
import { bugOf, type Failure } from "../triage/failure.ts";
import { harmOf, isPrivate, mayBecomeAttack } from "../triage/harm.ts";
import {
  findingNamed,
  hasManyCauses,
  isAccepted,
  isFault,
  nameOf,
  type Observation,
  findingOf as observationOf,
  shownIn,
} from "../triage/observations.ts";
import type { Trial } from "../trial.ts";
import { FIELD_SEPARATOR, routeIn } from "./answers.ts";
import type { ChangedCode } from "./changed-code.ts";
import type { Comparison } from "./comparison.ts";
import { blinds, distinct, type Entry, type Outcome, type State } from "./outcome.ts";
import { partsOfSplit, SPLIT } from "./split.ts";
import type { Suspect } from "./suspect.ts";
import { BROKEN_WAYS, observationTitle } from "./titles.ts";
import { WAYS, type Way } from "./together.ts";
import { stemIn } from "./wording.ts";

/** The reason for an inconclusive run is cut to this length, because it can name many checks. */
const REASON_CHARACTERS = 200;
/** A search needs a few crashes to learn what causes them, and avoids that afterwards. */
const MIN_CUT_TRIALS = 3;

interface Surroundings {
  readonly against: string;
  readonly accept: readonly string[];
  /** The assumptions of nomos-run that only the new build breaks, each with the difference. */
  readonly assumptions: Readonly<Record<string, string>>;
  readonly changed?: ChangedCode | undefined;
  readonly spoiltThemes?: readonly string[];
  readonly lackedThemes?: Readonly<Record<string, string>>;
  readonly isInterrupted: boolean;
  shown(path: string): string;
}

export function outcomeOf(comparison: Comparison, search: ExploreResult, given: Surroundings): Outcome {
  const { suspects, together, identities, queue, cutTrials, disputes, sharesChain } = comparison;
  const { against, accept, assumptions, shown, spoiltThemes = [], lackedThemes = {} } = given;
  // The first shard reports every way of mixing the builds. Other shards report only splits, which the first may miss.
  const ways = (search.shard.index === 1 ? WAYS : (together?.splits ?? [])).map((name) => ({
    name,
    result: together?.resultOf(name),
  }));
  const isDoubted = (way: Way) =>
    way === split?.name ||
    suspects.some(
      ({ state, openTests: [test] }) =>
        (state === "new" || state === "undecided") && test && together?.wayOf(test.sighting.scenario) === way,
    );
  const parts = partsOfSplit(suspects, accept);
  const split = splitOf(parts, comparison, given);
  const reworded = suspects.filter(({ isReworded }) => isReworded);
  const isOfLog = ({ topic, subject }: Observation) =>
    topic === "error" ||
    comparison.seen.knownFaults.some(({ id, kind }) => topic === "known bug" && id === subject && kind === "log-error");
  const broken = Object.entries(assumptions).filter(([name]) => !Object.hasOwn(LOG_LINES, name));
  const entries = [
    // These come first, because they stop an operator from using the build at all.
    ...(split ? [split] : []),
    ...ways.flatMap(({ name, result }): Entry[] => {
      if (name === "mixed network across epochs" && split?.state === "new") return [];
      if (result?.is === "open") return [{ state: "undecided", name, what: wholeWords(result.why, REASON_CHARACTERS) }];
      if (result?.is !== "broken") return [];
      const path = result.folder === null ? undefined : shown(result.folder);
      return [
        { state: "new", name, title: BROKEN_WAYS[name], what: "it doesn't work", evidence: result.evidence, path },
      ];
    }),
    ...suspects.flatMap((suspect) => {
      const { state } = suspect;
      if (parts.includes(suspect)) return [];
      if (reworded.includes(suspect)) return [];
      // An error that only the old build logs in known words isn't fixed, if the new one has other words.
      if (reworded.length > 0 && suspect.side === "old" && isOfLog(suspect.observation)) return [];
      if (state === "in both" && isDecidedAlone(suspect, suspects)) return [];
      // Some routes have nothing to say, so an empty answer of both builds is no bug.
      if (state === "in both" && suspect.observation.topic === "answer") return [];
      if (state === "in both" && isOnlyOnOldNodes(suspect, comparison)) return oldCrash(suspect);
      if (!state) return [];
      const host = hostOf(suspect, suspects, search);
      return { ...describe(suspect, state, comparison, search, given), ...(host && { symptomOf: host }) };
    }),
    ...untriedCrashes(comparison, search),
    ...disputes.entries,
    ...broken.map(([name, what]): Entry => ({ state: "differs", name: `assumption ${name}`, what })),
    ...wordingEntry(reworded, assumptions),
  ];
  const blinding = broken
    .map(([name]) => name)
    .filter((name) => blinds({ name: `assumption ${name}` }) && !isAccepted(`assumption ${name}`, accept));
  const decided = (search.verdicts["passed"] ?? 0) + (search.verdicts["failed"] ?? 0);
  const error = queue.table.replaced ?? (search.firstError && "not every run could be completed");
  const label = (side: "old" | "new") => {
    const { version = "unknown", sha256 } = identities[side] ?? {};
    return sha256 ? `${version} [${sha256.slice(0, 8)}]` : version;
  };
  const own = queue.table.rows.filter(({ purpose }) => ["start", "confirm", "difference"].includes(purpose));
  const rowsOf = (wanted: Side) => own.filter(({ side }) => side === wanted);
  const mostlyFails = (side: Side) => {
    // Skip the runs of the compatibility tests, because those tests judge their own errors.
    const rows = rowsOf(side).filter(({ scenario }) => !together?.wayOf({ id: scenario }));
    return 2 * rows.filter(({ verdict }) => verdict === "error").length > rows.length;
  };
  const isUncompared = ({ observation, side, openTests: [test] }: Suspect) =>
    !isFault(observation) && side === "new" && test?.tries.other === 0;
  const comparesAnswers = sharesChain && comparison.hasRoutes;
  const blindThemes = Object.keys(search.themes).filter(
    (theme) => search.themes[theme] && !disputes.themes.has(theme) && !spoiltThemes.includes(theme),
  );
  return {
    against,
    builds: { old: label("old"), new: label("new") },
    isSameFile: comparison.isSameFile,
    accept: [...accept],
    entries: withSymptoms(distinct(entries), comparison, accept),
    oldFaults: [...comparison.seen.oldFaults],
    pairs: comparison.pairs,
    together: ways.flatMap(({ name, result }) => (result?.is === "working" && !isDoubted(name) ? name : [])),
    runs: { old: rowsOf("old").length, new: rowsOf("new").length, mixed: rowsOf("mixed").length },
    uncompared: suspects.filter(isUncompared).length,
    answers: disputes.answers,
    ...(comparesAnswers && blindThemes.length > 0 && { blindThemes }),
    ...(spoiltThemes.length > 0 && { spoiltThemes: [...spoiltThemes] }),
    ...(Object.keys(lackedThemes).length > 0 && { lackedThemes }),
    isApart: !sharesChain || undefined,
    changed: given.changed,
    trouble: given.isInterrupted
      ? { verdict: "interrupted", why: "the search was interrupted" }
      : error
        ? { verdict: "error", why: error }
        : null,
    doubts: [
      ...(comparison.hasEnded ? ["--until-failure ended the search early"] : []),
      ...(search.untried ? [untriedText(search.untried)] : []),
      ...(search.trials === 0 && search.verdict !== "passed" ? ["no trial ended in time"] : []),
      ...(2 * decided < search.trials - comparison.lackingTrials ? ["most trials couldn't be judged"] : []),
      ...(cutTrials >= MIN_CUT_TRIALS && 2 * cutTrials > search.trials ? ["failures cut most trials short"] : []),
      ...(["new", "old", "mixed"] as const)
        .filter(mostlyFails)
        .map((side) => `most runs of ${side === "mixed" ? "both builds together" : `the ${side} build`} had an error`),
      ...gapsOf(Object.entries(search.sometimes), Object.entries(search.saved), search.shard),
      ...(comparesAnswers && search.trials > 0 && disputes.answers === 0
        ? ["the builds never had the same tip, so no answer was compared"]
        : []),
      ...(blinding.length > 0 ? [`the new build breaks assumptions of nomos-run: ${names(blinding)}`] : []),
    ],
  };
}

/** Describes a split of the builds that trials have shown, with all its symptoms. */
function splitOf(parts: readonly Suspect[], comparison: Comparison, { shown }: Surroundings): Entry | undefined {
  const { acceptedSplit } = comparison;
  if (acceptedSplit)
    return {
      state: "new",
      name: SPLIT,
      title: BROKEN_WAYS[SPLIT],
      what: "it doesn't work",
      evidence: acceptedSplit.summary,
    };
  const [main] = parts;
  const run = main?.openTests[0]?.sighting.first.run;
  if (!main || !run) return undefined;
  const { themes } = run.coverage;
  const symptoms = new Set(parts.map(({ observation }) => nameOf(observation)));
  return {
    state: parts.some(({ state }) => state === "new") ? "new" : "undecided",
    name: SPLIT,
    title: BROKEN_WAYS[SPLIT],
    what: `it doesn't work${themes.length > 0 ? ` in a trial of ${names(themes)}` : ""}`,
    evidence: `${main.observation.failure?.summary}; ${evidenceOf(main, comparison)}; seen as ${names([...symptoms])}`,
    path: run.folder ? shown(run.folder) : undefined,
  };
}

/** Returns one entry for everything that the new build logs in other words. It names what a run then can't test. */
function wordingEntry(reworded: readonly Suspect[], assumptions: Surroundings["assumptions"]): Entry[] {
  const stems = new Set(reworded.flatMap(({ observation }) => stemIn(observation) ?? []));
  const untested = Object.entries(LOG_LINES).flatMap(([name, what]) => (Object.hasOwn(assumptions, name) ? what : []));
  const parts = [
    ...(untested.length > 0 ? [`not tested, because the log has other words: ${names(untested)}`] : []),
    ...(stems.size > 0 ? [`the builds word errors differently: ${few([...stems].map((stem) => `"${stem}"`))}`] : []),
  ];
  return parts.length > 0 ? [{ state: "differs", name: "wording", what: parts.join("; ") }] : [];
}

/** Lists the crashes that only shrinking found. The old build won't run their files until the next comparison. */
function untriedCrashes({ suspects, seen }: Comparison, { failures }: ExploreResult): Entry[] {
  return failures.flatMap((failure) => {
    const crash = { ...findingNamed(failure.bug, failure.rest), failure };
    const isSuspected = suspects.some(({ observation }) => observation.subject === crash.subject);
    if (failure.trace?.role !== "crash" || isSuspected || seen.has("old", crash)) return [];
    const evidence = "only shrinking met it, and the old build hasn't run that scenario";
    return { state: "undecided", name: nameOf(crash), evidence, path: failure.page ?? failure.file, isPrivate: true };
  });
}

/** Returns true if single-build runs have already classified what this suspect saw in a mixed network. */
function isDecidedAlone({ side, observation }: Suspect, all: readonly Suspect[]): boolean {
  const isOwn = (other: Suspect) => other.side !== "mixed" && nameOf(other.observation) === nameOf(observation);
  return side === "mixed" && all.some((other) => isOwn(other) && other.state !== null && other.state !== "unconfirmed");
}

/** Returns true if a mixed network has shown something that neither its new nodes nor the new build alone have shown. */
function isUnseenOnNew({ side, observation, sightings }: Suspect, { seen }: Comparison): boolean {
  const hitsNewNode = ({ failures, run }: Trial) =>
    failures.some((one) => isOf(one, observation) && run?.observed?.newNodes.includes(one.trace?.node ?? ""));
  return side === "mixed" && !seen.has("new", observation) && !sightings.some(({ first }) => hitsNewNode(first));
}

const isOf = (failure: Failure, observation: Observation) => nameOf(observationOf(failure)) === nameOf(observation);

/** A crash belongs to one node, so the crash of an old node says nothing about the new build. */
function isOnlyOnOldNodes(suspect: Suspect, comparison: Comparison): boolean {
  return suspect.observation.failure?.trace?.role === "crash" && isUnseenOnNew(suspect, comparison);
}

function oldCrash({ observation }: Suspect): Entry {
  const evidence = "only old nodes have shown it, so the new build may have fixed it";
  return { state: "unconfirmed", name: nameOf(observation), evidence, isPrivate: true };
}

function findingOf({ observation }: Suspect, { failures }: ExploreResult) {
  const alike = failures.filter(({ bug }) => observation.failure && findingNamed(bug).subject === observation.subject);
  const own = alike.find(({ bug }) => observation.failure && bug === bugOf(observation.failure));
  return own ?? alike.find(({ trace }) => trace?.rest === observation.rest) ?? alike[0];
}

/** Returns the name of the new finding on whose page this failure is a symptom, if any. */
function hostOf(suspect: Suspect, all: readonly Suspect[], search: ExploreResult): string | undefined {
  if (!suspect.observation.failure || findingOf(suspect, search)) return undefined;
  const runOf = ({ openTests }: Suspect) => openTests[0]?.sighting.first;
  const host = all.find((one) => findingOf(one, search) && one.state === "new" && runOf(one) === runOf(suspect));
  return host && nameOf(host.observation);
}

/** Marks the entries that are symptoms of another one. An accepted entry has no symptoms. */
function withSymptoms(entries: readonly Entry[], { symptoms }: Comparison, accept: readonly string[]): Entry[] {
  const free = entries.filter(({ name, symptomOf }) => symptomOf === undefined && !isAccepted(name, accept));
  const namesIn = (...states: State[]) => free.flatMap(({ state, name }) => (states.includes(state) ? name : []));
  const ofNew = symptoms.grouped(namesIn("new"), namesIn("undecided", "unconfirmed", "open lead"));
  const ofUndecided = symptoms.grouped(namesIn("undecided").filter((name) => !ofNew.has(name)));
  return entries.map((entry) => {
    const symptomOf = ofNew.get(entry.symptomOf ?? entry.name) ?? ofUndecided.get(entry.name);
    return symptomOf === undefined ? entry : { ...entry, symptomOf };
  });
}

function describe(
  suspect: Suspect,
  state: State,
  comparison: Comparison,
  search: ExploreResult,
  { shown }: Surroundings,
): Entry {
  const { observation, side } = suspect;
  const { topic, subject, value, failure, lead } = observation;
  const [test] = suspect.openTests;
  const finding = findingOf(suspect, search);
  const folder = side === "mixed" ? test?.sighting.first.run?.folder : null;
  const known = topic === "known bug" ? comparison.seen.knownFaults.find(({ id }) => id === subject)?.title : undefined;
  const logged = topic === "error" ? `only in the logs${WHERE[side] || " of the new build"}` : lead?.text;
  const change = value === "" || state === "in both" ? value : changeOf(suspect, comparison);
  const counts = side === "old" ? undefined : (suspect.provingTrials ?? test);
  const isIndirect = state === "in both" && isUnseenOnNew(suspect, comparison);
  const evidence =
    evidenceOf(suspect, comparison) ?? (isIndirect ? "no run of the new build alone has shown it" : undefined);
  return {
    state,
    name: nameOf(observation),
    ...(isFault(observation) && { title: finding?.title ?? observationTitle(observation, known) }),
    harm: finding?.harm ?? (failure ? harmOf([failure], [], true) : lead && "lateness"),
    counts: counts && { hits: counts.hits, repeats: counts.repeats, controls: counts.controls },
    route: value === "" ? undefined : routeIn(subject),
    what: change || (known ?? (state === "in both" ? undefined : (logged ?? failure?.summary))),
    evidence: state === "in both" && evidence ? `presumed: ${evidence}` : evidence,
    path: finding?.page ?? finding?.file ?? (folder ? shown(folder) : undefined),
    isWeak:
      (state === "in both" && (hasManyCauses(observation) || !comparison.seen.has("old", observation))) || undefined,
    isPrivate: mayBeAttack(suspect, search) || undefined,
  };
}

const WHERE: Readonly<Record<Side, string>> = { new: "", old: " of the old build", mixed: " with both builds" };

/** Describes the runs of a suspect that only one side has shown. */
function evidenceOf(suspect: Suspect, { queue }: Comparison): string | undefined {
  const { side, otherSide, provingTrials, scenarios } = suspect;
  const [test] = suspect.openTests;
  if (!test) return undefined;
  const { hits, repeats, controls } = provingTrials ?? test;
  const blind = controls === 0 && queue.table.resultsOf(test.sighting.scenario, otherSide).at(-1)?.why;
  const tries = provingTrials ? counted(controls, "other trial") : counted(repeats, "repeat");
  const own = repeats > 0 ? `in ${hits} of ${tries}` : scenarios > 1 ? `seen in ${scenarios} scenarios` : "seen once";
  const other = blind
    ? `the ${otherSide} build's run couldn't decide it: ${wholeWords(blind, REASON_CHARACTERS)}`
    : controls === 0
      ? `not tried on the ${otherSide} build`
      : `in 0 of ${counted(controls, "run")} of the ${otherSide} build`;
  return `${own}${WHERE[side]}, and ${other}`;
}

/** Returns true if an attacker might trigger a failure. That is assumed for a crash, fork or standstill until it is shrunk. */
function mayBeAttack(suspect: Suspect, search: ExploreResult): boolean {
  const { failure } = suspect.observation;
  if (!failure) return false;
  const finding = findingOf(suspect, search);
  if (finding && isFinished(finding.shrunk)) return isPrivate(finding.harm);
  const harms = [harmOf([failure], [], true), ...(finding ? [finding.harm] : [])];
  return harms.some((harm) => isPrivate(harm) || mayBecomeAttack(harm));
}

function changeOf({ observation, openTests: [test] }: Suspect, { queue, seen }: Comparison): string {
  const { topic, value } = observation;
  const controls = test ? queue.table.resultsOf(test.sighting.scenario, "old") : [];
  const here = [...new Set(controls.flatMap((trial) => shownIn(trial).of(observation)))];
  const old = (here.length > 0 ? here : seen.by.old.of(observation)).filter((one) => one !== value);
  if (old.length === 0) return value;
  const [mine, theirs] = [value.split(FIELD_SEPARATOR), old.flatMap((one) => one.split(FIELD_SEPARATOR))];
  const [lost, gained] = [theirs.filter((one) => !mine.includes(one)), mine.filter((one) => !theirs.includes(one))];
  if (topic !== "fields" || lost.length + gained.length === 0)
    return `${value}, but ${old.join(" or ")} on the old build`;
  return [lost.length > 0 && `lacks ${names(lost)}`, gained.length > 0 && `adds ${names(gained)}`]
    .filter(Boolean)
    .join("; ");
}

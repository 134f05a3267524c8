/** The outcome of a comparison as data, and its verdict. */

import * as v from "valibot";
import { counted, names, wholeWords } from "../../model/evidence/text.ts";
import { VERDICTS_WORST_FIRST, type Verdict } from "../../model/verdict.ts";
import type { ExploreResult } from "../explore/results.ts";
import { harmOf, isPrivate } from "../triage/harm.ts";
import { FIELD_SEPARATOR } from "./answers.ts";
import { type ChangedCode, ChangedCodeSchema, joinChangedCode } from "./changed-code.ts";
import type { Comparison } from "./comparison.ts";
import { compareFigures } from "./figures.ts";
import type { Hypothesis } from "./hypothesis.ts";
import { findingNamed, hasManyCauses, isAccepted, isFault, nameOf } from "./observations.ts";
import { WAYS, type Way } from "./together.ts";

/**
 * The states of an entry. If shards disagree, the one listed first wins. `unconfirmed` means too few runs showed it.
 */
const STATES = ["accepted", "in both", "new", "undecided", "open lead", "fixed", "differs", "unconfirmed"] as const;
export type State = (typeof STATES)[number];

/** The reason for an inconclusive run is cut to this length, because it can name many checks. */
const REASON_CHARACTERS = 200;

const EntrySchema = v.object({
  state: v.picklist(STATES),
  /** The name that `--accept` takes for this entry. */
  name: v.string(),
  /** A description, if the name isn't enough. */
  what: v.optional(v.string()),
  /** A sentence about the runs that support the state. */
  evidence: v.optional(v.string()),
  /** The path of the finding's page or run folder. */
  path: v.optional(v.string()),
  /** Set if `in both` rests only on known faults or an observation with many causes. Other shards can overrule it. */
  isWeak: v.optional(v.boolean()),
  /** Set if an attacker could exploit the bug, or if that isn't ruled out yet. */
  isPrivate: v.optional(v.boolean()),
});
export type Entry = v.InferOutput<typeof EntrySchema>;

const figures = v.record(v.string(), v.number());
export const OutcomeSchema = v.object({
  /** The old build as the user named it, and the versions and checksums of both. */
  against: v.string(),
  builds: v.object({ old: v.string(), new: v.string() }),
  /** Set if both builds have one checksum. A build that failed unnoticed can cause that. */
  isSameFile: v.optional(v.boolean()),
  accept: v.array(v.string()),
  /** All entries except those for figures, which are computed from `pairs`. */
  entries: v.array(EntrySchema),
  /** The names of the faults with a single cause that the old build has shown. */
  oldFaults: v.optional(v.array(v.string())),
  pairs: v.array(v.object({ old: figures, new: figures })),
  /** The ways in which both builds have worked together. */
  together: v.array(v.string()),
  /** The number of runs in addition to the trials. */
  runs: v.object({ old: v.number(), new: v.number(), mixed: v.number() }),
  /** The number of the new build's answers that weren't compared with the old build. */
  uncompared: v.number(),
  /** How often each changed line has run. Absent unless the new build counts its lines. */
  changed: v.optional(ChangedCodeSchema),
  /** Set if the search was interrupted, or had an error. */
  trouble: v.nullable(v.object({ verdict: v.picklist(VERDICTS_WORST_FIRST), why: v.string() })),
  /** The reasons why the search is inconclusive, regardless of its findings. */
  doubts: v.array(v.string()),
});
export type Outcome = v.InferOutput<typeof OutcomeSchema>;

interface Surroundings {
  readonly against: string;
  readonly accept: readonly string[];
  /** The assumptions of nomos-run that only the new build breaks, each with the difference. */
  readonly assumptions: Readonly<Record<string, string>>;
  readonly changed?: ChangedCode | undefined;
  readonly isInterrupted: boolean;
  shown(path: string): string;
}

export function outcomeOf(comparison: Comparison, search: ExploreResult, given: Surroundings): Outcome {
  const { hypotheses, shared, together, identities, pairs, runs } = comparison;
  const { against, accept, assumptions, shown } = given;
  const entryOf = (hypothesis: Hypothesis, state: State) => describe(hypothesis, state, comparison, search, given);
  const standings = WAYS.map((name) => ({ name, standing: together?.standingOf(name) }));
  const isDoubted = (way: Way) =>
    hypotheses.some((one) => together?.wayOf(one.experiment) === way && (one.isNew || one.isDecisive));
  const entries = [
    ...shared.filter(({ observation }) => isFault(observation)).map((one) => entryOf(one, "in both")),
    ...hypotheses.flatMap((one) => {
      const state = stateOf(one);
      return state && !isSymptom(one, hypotheses, search) ? entryOf(one, state) : [];
    }),
    ...standings.flatMap(({ name, standing }): Entry[] => {
      if (standing?.is === "open")
        return [{ state: "undecided", name, what: wholeWords(standing.why, REASON_CHARACTERS) }];
      if (standing?.is !== "broken") return [];
      const path = standing.folder === null ? undefined : shown(standing.folder);
      return [{ state: "new", name, what: "it doesn't work", evidence: standing.evidence, path }];
    }),
    ...Object.entries(assumptions).map(
      ([name, what]): Entry => ({ state: "differs", name: `assumption ${name}`, what }),
    ),
  ];
  const blinding = Object.keys(assumptions).filter((name) => !isAccepted(`assumption ${name}`, accept));
  const decided = (search.verdicts["passed"] ?? 0) + (search.verdicts["failed"] ?? 0);
  const error = comparison.replaced ?? (search.firstError && "not every run could be completed");
  const label = (side: "old" | "new") => {
    const { version = "unknown", sha256 } = identities[side] ?? {};
    return sha256 ? `${version} [${sha256.slice(0, 8)}]` : version;
  };
  return {
    against,
    builds: { old: label("old"), new: label("new") },
    isSameFile: comparison.isSameFile,
    accept: [...accept],
    entries: distinct(entries),
    oldFaults: [...comparison.oldFaults],
    pairs: [...pairs],
    together: standings.flatMap(({ name, standing }) => (standing?.is === "working" && !isDoubted(name) ? name : [])),
    runs,
    uncompared: hypotheses.filter((one) => !isFault(one.observation) && one.side === "new" && !stateOf(one)).length,
    changed: given.changed,
    trouble: given.isInterrupted
      ? { verdict: "interrupted", why: "the search was interrupted" }
      : error
        ? { verdict: "error", why: error }
        : null,
    doubts: [
      ...(comparison.enough.aborted && !comparison.replaced ? ["--until-failure ended the search early"] : []),
      ...(search.trials === 0 && search.verdict !== "passed" ? ["no trial ended in time"] : []),
      ...(2 * decided < search.trials ? ["most trials couldn't be judged"] : []),
      ...Object.entries(comparison.completed)
        .filter(([, all]) => 2 * all.filter(Boolean).length < all.length)
        .map(
          ([side]) => `most runs of ${side === "mixed" ? "both builds together" : `the ${side} build`} had an error`,
        ),
      ...(blinding.length > 0 ? [`the new build breaks assumptions of nomos-run: ${names(blinding)}`] : []),
    ],
  };
}

/** Returns the state to report for a hypothesis; null if it isn't worth reporting. */
function stateOf({
  side,
  observation,
  isNew,
  isDecisive,
  isConfirmed,
  isPresumedOld,
  counts,
}: Hypothesis): State | null {
  if (isNew) return "new";
  if (isDecisive) return "undecided";
  if (isPresumedOld) return "in both";
  if (observation.lead && side !== "old") return "open lead";
  if (isConfirmed) return side === "old" && isFault(observation) ? "fixed" : "differs";
  const isLikely = observation.failure || (counts.hits > 0 && counts.hits === counts.repeats);
  // A slot or a height can be equal in two runs by chance, so a value must be steady on the old build too.
  return counts.controls > (observation.topic === "value" ? 1 : 0) && isLikely ? "unconfirmed" : null;
}

function findingOf({ observation }: Hypothesis, { failures }: ExploreResult) {
  const alike = failures.filter(({ bug }) => observation.failure && findingNamed(bug).subject === observation.subject);
  return alike.find(({ trace }) => trace?.rest === observation.rest) ?? alike[0];
}

/** Returns true if this failure is a symptom on the page of a new finding, so that it needs no entry of its own. */
function isSymptom(hypothesis: Hypothesis, all: readonly Hypothesis[], search: ExploreResult): boolean {
  const isLead = (other: Hypothesis) => other.isNew && other.first === hypothesis.first && findingOf(other, search);
  return hypothesis.observation.failure !== undefined && !findingOf(hypothesis, search) && all.some(isLead);
}

function describe(
  hypothesis: Hypothesis,
  state: State,
  comparison: Comparison,
  search: ExploreResult,
  { shown }: Surroundings,
): Entry {
  const { observation, side, control, first, experiment } = hypothesis;
  const { topic, subject, value, failure } = observation;
  const { provingTrials } = hypothesis;
  const { hits, repeats, controls } = provingTrials ?? hypothesis.counts;
  const finding = findingOf(hypothesis, search);
  const folder = side === "mixed" ? first.trial.run?.folder : null;
  const where = side === "new" ? "" : side === "old" ? " of the old build" : " with both builds";
  const blind = controls === 0 && experiment.summaries[control].at(-1)?.trial.why;
  const tries = provingTrials ? counted(controls, "other trial") : counted(repeats, "repeat");
  const seen = hypothesis.sightings > 1 ? `seen in ${hypothesis.sightings} scenarios` : "seen once";
  const own = repeats === 0 ? seen : `in ${hits} of ${tries}`;
  const other = blind
    ? `the ${control} build's run couldn't decide it: ${wholeWords(blind, REASON_CHARACTERS)}`
    : controls === 0
      ? `not tried on the ${control} build`
      : `in 0 of ${counted(controls, "run")} of the ${control} build`;
  const evidence = `${own}${where}, and ${other}`;
  const known = topic === "known fault" ? comparison.knownFaults.find(({ id }) => id === subject)?.title : undefined;
  const logged = topic === "error" ? `only in the logs${where || " of the new build"}` : observation.lead?.text;
  const change =
    value === "" || state === "in both" ? value : changeOf(hypothesis, comparison.shown.old.of(observation));
  return {
    state,
    name: nameOf(observation),
    what: change || (known ?? (state === "in both" ? undefined : (logged ?? failure?.summary))),
    evidence: state !== "in both" ? evidence : hypothesis.isPresumedOld ? `presumed: ${evidence}` : undefined,
    path: finding?.page ?? finding?.file ?? (folder ? shown(folder) : undefined),
    isWeak:
      (state === "in both" && (hasManyCauses(observation) || !comparison.shared.includes(hypothesis))) || undefined,
    isPrivate: mayBeAttack(hypothesis, search) || undefined,
  };
}

/**
 * Returns true if an attacker might trigger a failure. That is assumed for a crash or standstill until it is shrunk.
 */
function mayBeAttack(hypothesis: Hypothesis, search: ExploreResult): boolean {
  const { failure } = hypothesis.observation;
  if (!failure) return false;
  const finding = findingOf(hypothesis, search);
  if (finding?.shrunk?.end === "smallest") return isPrivate(finding.harm);
  const harms = [harmOf([failure], [], true), ...(finding ? [finding.harm] : [])];
  return harms.some((harm) => isPrivate(harm) || harm === "crash" || harm === "standstill");
}

function changeOf({ observation: { topic, value } }: Hypothesis, seen: readonly string[]): string {
  const old = seen.filter((one) => one !== value);
  if (old.length === 0) return value;
  const [mine, theirs] = [value.split(FIELD_SEPARATOR), old.flatMap((one) => one.split(FIELD_SEPARATOR))];
  const [lost, gained] = [theirs.filter((one) => !mine.includes(one)), mine.filter((one) => !theirs.includes(one))];
  if (topic !== "fields" || lost.length + gained.length === 0)
    return `${value}, but ${old.join(" or ")} on the old build`;
  return [lost.length > 0 && `lacks ${names(lost)}`, gained.length > 0 && `adds ${names(gained)}`]
    .filter(Boolean)
    .join("; ");
}

/** Keeps one entry of each name. */
function distinct(entries: readonly Entry[]): Entry[] {
  const rankOf = ({ state, isWeak }: Entry) => STATES.indexOf(isWeak ? "open lead" : state);
  const sorted = entries.toSorted((a, b) => rankOf(a) - rankOf(b));
  return sorted.filter((entry, i) => sorted.findIndex(({ name }) => name === entry.name) === i);
}

/** Groups all entries by state, including the changed figures and the accepted changes. */
export function entriesOf({ entries, pairs, accept }: Outcome): Record<State, Entry[]> {
  const changed = compareFigures(pairs)
    .filter(({ outcome }) => outcome === "differs" || outcome === "unconfirmed")
    .map(
      ({ name, before, after, pairs: count, outcome }): Entry => ({
        state: outcome === "differs" ? outcome : "unconfirmed",
        name: `figure ${name}`,
        what: `${after}, but ${before} on the old build`,
        evidence: `in ${counted(count, "pair")} of runs`,
      }),
    );
  const stateFor = ({ state, name }: Entry) =>
    state !== "in both" && state !== "fixed" && isAccepted(name, accept) ? "accepted" : state;
  const all = [...entries, ...changed];
  const byState = STATES.map((state) => [state, all.filter((entry) => stateFor(entry) === state)]);
  return Object.fromEntries(byState);
}

/**
 * Merges the outcomes of shards. A bug counts as old if any shard saw it on the old build, unless its entry `isWeak`.
 */
export function joinOutcomes([first, ...others]: readonly [Outcome, ...Outcome[]]): Outcome {
  const all = [first, ...others];
  const sum = (count: (one: Outcome) => number) => all.reduce((total, one) => total + count(one), 0);
  const oldFaults = all.flatMap((one) => one.oldFaults ?? []);
  const excused = (entry: Entry): Entry =>
    ["new", "undecided", "open lead"].includes(entry.state) && oldFaults.includes(entry.name)
      ? { ...entry, state: "in both", evidence: undefined }
      : entry;
  return {
    ...first,
    oldFaults,
    accept: first.accept.filter((name) => others.every(({ accept }) => accept.includes(name))),
    entries: distinct(all.flatMap(({ entries }) => entries.map(excused))),
    pairs: all.flatMap(({ pairs }) => pairs),
    together: all.flatMap(({ together }) => together),
    runs: { old: sum(({ runs }) => runs.old), new: sum(({ runs }) => runs.new), mixed: sum(({ runs }) => runs.mixed) },
    uncompared: sum(({ uncompared }) => uncompared),
    changed: joinChangedCode(all.map(({ changed }) => changed)),
    trouble: all.find(({ trouble }) => trouble)?.trouble ?? null,
    doubts: [...new Set(all.flatMap(({ doubts }) => doubts))],
  };
}

interface Ending {
  readonly verdict: Verdict;
  readonly why: string;
}

const MOST_NAMED = 3;

/**
 * Returns the verdict of a comparison.
 * @param named returns the text for an entry in the verdict's line
 */
export function comparedVerdict(outcome: Outcome, named = ({ name }: Entry) => name): Ending {
  const { trouble } = outcome;
  const entries = entriesOf(outcome);
  const list = (state: State) => {
    const more = entries[state].length > MOST_NAMED ? ", and more" : "";
    return `${entries[state].length} ${state}: ${entries[state].slice(0, MOST_NAMED).map(named).join(", ")}${more}`;
  };
  const ending = (verdict: Verdict, start: string, ...states: State[]): Ending => {
    const rest = [...states, "in both", "fixed", "accepted"] as const;
    const counts = rest.flatMap((state) => (entries[state].length > 0 ? `${entries[state].length} ${state}` : []));
    const nouns = { difference: entries.differs.length, "open lead": entries["open lead"].length };
    const others = Object.entries(nouns).flatMap(([noun, count]) => (count > 0 ? counted(count, noun) : []));
    return { verdict, why: [start, [...counts, ...others].join(", ")].filter(Boolean).join("; ") };
  };
  if (entries.new.length > 0) return ending("failed", list("new"), "undecided");
  if (trouble) return ending(trouble.verdict, `nothing new so far, but ${trouble.why}`, "undecided");
  if (entries.undecided.length > 0) return ending("inconclusive", `nothing new so far, but ${list("undecided")}`);
  const [doubt] = outcome.doubts;
  if (doubt) return ending("inconclusive", `nothing new so far, but ${doubt}`);
  return ending("passed", `nothing new${outcome.isSameFile ? ", and both builds are the same file" : ""}`);
}

/** The outcome of a comparison as data, and its verdict. */

import * as v from "valibot";
import { counted, few } from "../../model/evidence/text.ts";
import { applyRequest, type Ending } from "../../model/request.ts";
import { VERDICTS_WORST_FIRST, type Verdict } from "../../model/verdict.ts";
import { WORST_FIRST } from "../triage/harm.ts";
import { currentName, isAccepted } from "../triage/stored-names.ts";
import { ChangedCodeSchema, joinChangedCode } from "./changed-code.ts";
import { type Entry, EntrySchema, STATES, type State, WAYS } from "./entry.ts";
import { compareMetrics } from "./metrics.ts";
import { isRare } from "./rules/chance.ts";

export type { Entry, State };

const metrics = v.record(v.string(), v.number());
export const OutcomeSchema = v.object({
  /** The old build as the user named it, and the versions and checksums of both. */
  against: v.string(),
  builds: v.object({ old: v.string(), new: v.string() }),
  /** Set if both builds have the same checksum. That can happen if compiling failed and nobody noticed. */
  isSameFile: v.optional(v.boolean()),
  accept: v.array(v.string()),
  /** All entries except those for metrics, which are computed from `pairs`. */
  entries: v.array(EntrySchema),
  /** The names of the bugs that the old build has shown. Symptoms with many possible causes are left out. */
  oldFaults: v.optional(v.array(v.string())),
  pairs: v.array(v.object({ old: metrics, new: metrics })),
  /** The ways of mixing the two builds that have worked. */
  together: v.array(v.string()),
  /** The number of runs in addition to the trials. */
  runs: v.object({ old: v.number(), new: v.number(), mixed: v.number() }),
  /** The number of the new build's answers that weren't compared with the old build. */
  uncompared: v.number(),
  /** The number of requests that both builds have answered at the same tip. */
  answers: v.optional(v.number()),
  /**
   * The themes whose trials compared no HTTP answers, because old and new nodes never had the same tip, or because a
   * crash left only new nodes.
   */
  blindThemes: v.optional(v.array(v.string())),
  /** The themes that stayed untested, because a failure ended each of their trials in the first round early. */
  spoiltThemes: v.optional(v.array(v.string())),
  /** The themes that trials have shown the builds not to support, each with the reason. */
  lackedThemes: v.optional(v.record(v.string(), v.string())),
  /** Set if the trials ran only the new build, because the builds can't share their networks. */
  isApart: v.optional(v.boolean()),
  /** The number of scenarios in which a build gave no answers to compare. Only results of earlier versions have it. */
  unsampled: v.optional(v.number()),
  /** How often each changed line has run. Absent unless the new build counts its lines. */
  changed: v.optional(ChangedCodeSchema),
  /** Set if the search was interrupted, or had an error. */
  trouble: v.nullable(v.object({ verdict: v.picklist(VERDICTS_WORST_FIRST), why: v.string() })),
  /** The reasons why the search is inconclusive, regardless of its findings. */
  doubts: v.array(v.string()),
});
export type Outcome = v.InferOutput<typeof OutcomeSchema>;

/** Keeps one entry of each name. */
export function distinct(entries: readonly Entry[]): Entry[] {
  // A bug that keeps repeating in one shard's scenario needs its runs, whatever other scenarios have shown.
  const isPending = ({ state, counts }: Entry) => state === "undecided" && counts && counts.hits > 0 && !isRare(counts);
  const rankOf = (entry: Entry) =>
    isPending(entry) ? STATES.indexOf("new") + 1 / 2 : STATES.indexOf(entry.isWeak ? "open lead" : entry.state);
  // A symptom counts as a separate bug if any shard has seen it alone.
  const isSymptom = ({ symptomOf }: Entry) => Number(symptomOf !== undefined);
  const sorted = entries.toSorted((a, b) => rankOf(a) - rankOf(b) || isSymptom(a) - isSymptom(b));
  return sorted.filter((entry, i) => sorted.findIndex(({ name }) => name === entry.name) === i);
}

/** Returns true if a comparison can't pass with this entry, because checks may no longer work on the new build. */
export function blinds({ name }: Pick<Entry, "name">): boolean {
  return name.startsWith("assumption ");
}

const isChangeOfFields = ({ state, name }: Entry) => state === "differs" && name.startsWith("fields ");

/**
 * Returns the entries that are further symptoms of `bug`. Returns none if `bug` is accepted, or is itself a symptom.
 * The same added or removed fields in other answers count as symptoms of the first answer that has them.
 */
export function symptomsOf(bug: Entry, { entries, accept }: Outcome): Entry[] {
  if (isChangeOfFields(bug)) {
    const isAlike = (one: Entry) => isChangeOfFields(one) && one.what === bug.what && !isAccepted(one.name, accept);
    const [first, ...others] = entries.filter(isAlike);
    return first?.name === bug.name ? others : [];
  }
  const covered: Partial<Record<State, readonly State[]>> = {
    new: ["new", "undecided", "unconfirmed", "open lead"],
    undecided: ["undecided"],
  };
  if (bug.symptomOf !== undefined || isAccepted(bug.name, accept)) return [];
  return entries.filter(
    ({ symptomOf, state, name }) =>
      symptomOf === bug.name && covered[bug.state]?.includes(state) && !isAccepted(name, accept),
  );
}

/** Ranks an entry: a failed upgrade is worst, then any other incompatibility or its cause, and then the rest by harm. */
function badnessOf({ name, harm = "rule" }: Entry, incompatible: readonly string[]): number {
  return incompatible.includes(name) ? -1 - Number(name === "upgrade") : WORST_FIRST.indexOf(harm);
}

/** Returns one entry for each bug or change, by state and worst first. It includes the metrics and the accepted changes. */
export function entriesOf(outcome: Outcome): Record<State, Entry[]> {
  const { entries, pairs, accept } = outcome;
  const symptoms = new Set(entries.flatMap((entry) => symptomsOf(entry, outcome)));
  const changed = compareMetrics(pairs)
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
  const bugs = entries.filter((entry) => !symptoms.has(entry));
  const incompatible = WAYS.map((way) => [...symptoms].find(({ name }) => name === way)?.symptomOf ?? way);
  const all = [...bugs, ...changed].sort((a, b) => badnessOf(a, incompatible) - badnessOf(b, incompatible));
  const byState = STATES.map((state) => [state, all.filter((entry) => stateFor(entry) === state)]);
  return Object.fromEntries(byState);
}

/**
 * Returns an `accept` list that covers the reported changes. The list never suggests accepting a bug. It is empty if
 * there is nothing more to accept.
 */
export function toAccept(outcome: Outcome): string[] {
  const entries = entriesOf(outcome);
  const isChange = ({ name }: Entry) => !/^(finding|known bug|lead) /.test(currentName(name));
  const changes = entries.new.filter(isChange).flatMap((one) => [one, ...symptomsOf(one, outcome).filter(isChange)]);
  // A new bug may be what has cut a theme short, and its fix then needs no accepted theme.
  const themes = entries.new.every(isChange) ? untestedThemes(outcome) : [];
  const more = [...[...changes, ...entries.differs.filter(blinds)].map(({ name }) => name), ...themes];
  return more.length > 0 ? [...new Set([...outcome.accept, ...more])] : [];
}

/** Merges the outcomes of shards. A lead or a rare bug counts as old if any shard saw it on the old build. */
export function joinOutcomes([first, ...others]: readonly [Outcome, ...Outcome[]]): Outcome {
  const all = [first, ...others];
  const sum = (count: (one: Outcome) => number) => all.reduce((total, one) => total + count(one), 0);
  const oldFaults = all.flatMap((one) => one.oldFaults ?? []);
  const isSeldom = ({ state, counts }: Entry) =>
    state === "open lead" || (state === "undecided" && counts !== undefined && isRare(counts));
  const excused = (entry: Entry): Entry =>
    isSeldom(entry) && oldFaults.includes(entry.name)
      ? { ...entry, state: "in both", evidence: undefined, isWeak: true }
      : entry;
  const entries = distinct(all.flatMap((outcome) => outcome.entries.map(excused)));
  return {
    ...first,
    oldFaults,
    accept: first.accept.filter((name) => others.every(({ accept }) => accept.includes(name))),
    entries,
    pairs: all.flatMap(({ pairs }) => pairs),
    together: all.flatMap(({ together }) => together).filter((way) => !entries.some(({ name }) => name === way)),
    runs: { old: sum(({ runs }) => runs.old), new: sum(({ runs }) => runs.new), mixed: sum(({ runs }) => runs.mixed) },
    uncompared: sum(({ uncompared }) => uncompared),
    unsampled: sum(({ unsampled = 0 }) => unsampled),
    answers: sum(({ answers = 0 }) => answers),
    blindThemes: [...new Set(all.flatMap(({ blindThemes = [] }) => blindThemes))],
    spoiltThemes: [...new Set(all.flatMap(({ spoiltThemes = [] }) => spoiltThemes))],
    lackedThemes: Object.assign({}, ...all.map(({ lackedThemes }) => lackedThemes)),
    isApart: all.some(({ isApart }) => isApart) || undefined,
    changed: joinChangedCode(all.map(({ changed }) => changed)),
    trouble: all.find(({ trouble }) => trouble)?.trouble ?? null,
    doubts: [...new Set(all.flatMap(({ doubts }) => doubts))],
  };
}

/** Returns the names under which the user can accept that no trial got through these themes. */
function untestedThemes(outcome: Outcome): string[] {
  const lost = outcome.entries.filter(({ name, state }) => state === "differs" && name.startsWith("theme "));
  const all = [...lost.map(({ name }) => name), ...(outcome.spoiltThemes ?? []).map((theme) => `theme ${theme}`)];
  return all.filter((name) => !isAccepted(name, outcome.accept));
}

const MAX_NAMED = 3;

/**
 * Returns the verdict of a comparison.
 * @param named returns the text for an entry in the verdict's line
 */
export function comparedVerdict(outcome: Outcome, named = ({ name }: Entry) => name): Ending {
  const { trouble, blindThemes = [], spoiltThemes = [] } = outcome;
  const entries = entriesOf(outcome);
  const list = (state: State, count = `${entries[state].length} ${state}`) => {
    const more = entries[state].length > MAX_NAMED ? ", and more" : "";
    return `${count}: ${entries[state].slice(0, MAX_NAMED).map(named).join(", ")}${more}`;
  };
  const ending = (verdict: Verdict, start: string, ...states: State[]): Ending => {
    const rest = [...states, "in both", "fixed", "accepted"] as const;
    const counts = rest.flatMap((state) => (entries[state].length > 0 ? `${entries[state].length} ${state}` : []));
    const nouns = {
      // Don't count unconfirmed changes of metrics, because a few pairs of runs often differ by chance.
      "unconfirmed change": entries.unconfirmed.filter((entry) => outcome.entries.includes(entry)).length,
      "open lead": entries["open lead"].length,
    };
    const others = Object.entries(nouns).flatMap(([noun, count]) => (count > 0 ? counted(count, noun) : []));
    const differences = entries.differs.length > 0 && list("differs", counted(entries.differs.length, "difference"));
    const apart = outcome.isApart && "the builds ran apart, so the values in their answers weren't compared";
    const blind = blindThemes.length > 0 && `no whole trial compared the answers in ${few(blindThemes)}`;
    const spoilt = spoiltThemes.length > 0 && `old or accepted bugs cut short every trial of ${few(spoiltThemes)}`;
    const lacked = Object.keys(outcome.lackedThemes ?? {});
    const unseen =
      verdict === "passed"
        ? [blind, spoilt, lacked.length > 0 && `left out ${few(lacked)}`]
        : [verdict === "inconclusive" && spoilt];
    const parts = [start, [...counts, ...others].join(", "), differences, apart, ...unseen];
    return { verdict, why: parts.filter(Boolean).join("; ") };
  };
  if (entries.new.length > 0) return ending("failed", list("new"), "undecided");
  if (trouble) return ending(trouble.verdict, `nothing new so far, but ${trouble.why}`, "undecided");
  if (entries.undecided.length > 0) return ending("inconclusive", `nothing new so far, but ${list("undecided")}`);
  const untested = untestedThemes(outcome);
  const { verdict, why } = applyRequest({ verdict: "passed", why: "" }, [
    ...outcome.doubts.slice(0, 1).map((doubt) => ({ why: doubt })),
    ...(untested.length > 0 ? [{ why: `no trial got through ${few(untested)}`, remedy: "--accept allows that" }] : []),
  ]);
  const same = outcome.isSameFile ? ", and both builds are the same file" : "";
  return ending(verdict, verdict === "passed" ? `nothing new${same}` : `nothing new so far, but ${why}`);
}

/** The results of `explore` and `shrink`, as data and as text. */

import { meanOf } from "../../core/statistics/student.ts";
import { sumBy } from "../../core/statistics/sum.ts";
import { counted, names } from "../../model/evidence/text.ts";
import type { Verdict } from "../../model/verdict.ts";
import { isOfWording, untestedWithout } from "../../nodes/logos/log-lines.ts";
import { chance } from "../../plan/shown.ts";
import { linesRows } from "../../report/lines-rows.ts";
import { printable } from "../../report/printable.ts";
import { paintFor, type Screen, widthOf, wrap } from "../../report/screen.ts";
import { clamp, shortIds } from "../../report/shorten.ts";
import { CASE_KINDS } from "../../workloads/peer/cases.ts";
import { neverReached, pairsOf } from "../generate/coverage.ts";
import { FINISHING } from "../runs/queue.ts";
import { sizeOf, sizeText } from "../store/failure-file.ts";
import { published } from "../triage/failure.ts";
import { IN_REAL_TIME, WITH_REAL_PROOFS } from "../triage/finding-page.ts";
import { HARMS, isPrivate, WORST_FIRST } from "../triage/harm.ts";
import { bugOf, checkOf } from "../triage/identity.ts";
import { type LeadResult, openLeadsText } from "../triage/lead.ts";
import { findingOf } from "../triage/observations.ts";
import { stepsInWords } from "../triage/steps-in-words.ts";
import { leastRate, type Rate } from "../trial.ts";
import type { Exploration } from "./exploring.ts";
import type { Findings } from "./findings.ts";
import { lacksShortThemes, type Untried, untriedText } from "./first-round.ts";
import { type Group, messageOf, namesakesOf } from "./group.ts";
import type { Shrunk } from "./shrinking.ts";
import { verdictOf } from "./verdict.ts";

/**
 * A labelled row of output. A row with empty text is left out, and a row that the user may copy is never shortened.
 * A list of pieces is wrapped only between them.
 */
export type Row = readonly [
  label: string,
  text: string | readonly string[] | null | undefined,
  length?: "whole" | "one line",
];

const LABEL_COLUMNS = 15;
const MAX_LINES = 3;
const MAX_REASONS = 3;
const MAX_WARNINGS = 6;

export function rowsText(rows: readonly Row[], screen: Screen): string {
  const columns = Math.max(40, screen.columns()) - LABEL_COLUMNS;
  const lines = rows.flatMap(([label, text, length]) => {
    if (!text) return [];
    const most = length === "one line" ? 1 : MAX_LINES;
    const isProse = typeof text === "string" && length !== "whole";
    const parts = isProse ? clamp(shortIds(printable(text)), columns, most) : packed([text].flat(), columns);
    return parts.map((part, i) => `${(i === 0 ? `  ${label}` : "").padEnd(LABEL_COLUMNS)}${part}\n`);
  });
  return lines.join("");
}

function packed(pieces: readonly string[], columns: number): string[] {
  const lines: string[] = [];
  for (const piece of pieces.map((one) => printable(one))) {
    const longer = `${lines.at(-1)} ${piece}`;
    if (lines.length > 0 && widthOf(longer) <= columns) lines[lines.length - 1] = longer;
    else lines.push(piece);
  }
  return lines;
}

const ENDS = {
  smallest: "",
  small: "; nomos-run shrink may get it smaller",
  undecided: "; some runs couldn't be judged, so it may shrink further",
  budget: "; the budget ran out, so it may shrink further",
  interrupted: "; interrupted, so it may shrink further",
  edited: "; the file was edited, so shrinking stopped",
  lost: "; not shrunk, because the failure didn't repeat",
} as const;

export function shrunkRows({ from, to, end, rate, rateBefore, rateOverSeeds, undecided, ...repeat }: Shrunk): Row[] {
  const text = ({ failed, runs }: Rate) => `in ${failed} of ${counted(runs, "run")}`;
  const before = rateBefore.runs > 1 && end !== "lost" ? `; before shrinking ${text(rateBefore)}` : "";
  return [
    ["from", end === "lost" ? null : sizeText(from)],
    [end === "lost" ? "size" : "to", sizeText(to) + ENDS[end]],
    ["fails", (rate.runs === 0 ? "not measured" : `${text(rate)} with its seed`) + before],
    ["other seeds", rate.failed === 0 ? null : seedsText(rateOverSeeds)],
    ["clock", repeat.inRealTime && `fast; ${IN_REAL_TIME[repeat.inRealTime]}`],
    ["proofs", repeat.withRealProofs && `dev; ${WITH_REAL_PROOFS[repeat.withRealProofs]}`],
    ["undecided", rate.failed === 0 ? undecided : null],
  ];
}

/**
 * Returns the bugs that only shrinking has met. They don't become findings, because healthy nodes may also fail a
 * smaller scenario.
 */
function bugsOnlyOfShrinking({ queue, findings, wordsFor }: Exploration): string[] {
  const { shrinking = [], other = [] } = Object.groupBy(queue.table.rows, ({ purpose }) =>
    FINISHING.includes(purpose) ? "shrinking" : "other",
  );
  const reported = new Set([...findings.known.keys(), ...other.flatMap(({ bugs }) => bugs)]);
  return [...new Set(shrinking.flatMap(({ bugs }) => bugs))]
    .filter((bug) => !reported.has(bug) && !findings.has(bug))
    .map((bug) => wordsFor.get(bug) ?? bug)
    .sort();
}

function themesOf({ options, coverage }: Exploration): string[] {
  return options.carried?.themes.map(({ name }) => name).filter((name) => !(name in coverage.leftOut)) ?? [];
}

function untriedBy(search: Exploration, verdict: Verdict): Untried | undefined {
  const { memory, session } = search.options;
  // Don't list untested themes if the user limited the search with `--trials` or interrupted it.
  if (search.hasAllTrials || session.interrupted.aborted) return undefined;
  const lengths = search.queue.table.rows.flatMap(({ purpose, seconds }) => (purpose === "trial" ? seconds : []));
  const usual = lengths.length > 0 ? meanOf(lengths) : session.seconds;
  const ofFirstRound = search.guide.firstRound.untried(session.seconds, usual / search.queue.jobs);
  // A comparison needs only the first round of short trials. Other searches that pass must also list the themes outside
  // that round: the long themes, and all themes of a simulation, which has no first round.
  if (ofFirstRound || search.comparison || verdict !== "passed") return ofFirstRound;
  const isTried = (name: string) => search.coverage.themes.get(name) || memory?.earlier.themes[name];
  const themes = themesOf(search).filter((name) => !isTried(name));
  return themes.length > 0 ? { themes } : undefined;
}

export type ExploreResult = ReturnType<typeof exploreResult>;

/** Returns the document that `explore --json` prints. */
export function exploreResult(search: Exploration) {
  const { coverage, options } = search;
  const { space, seed, shard, session, carried, memory } = options;
  const themes = themesOf(search);
  const leads = search.leads.results;
  const metByShrinking = session.hide(bugsOnlyOfShrinking(search));
  const { operations, avoided, corpus } = search.guide;
  const kept = corpus.trials.length + search.queue.table.rows.filter(({ signals }) => signals).length;
  const untried = untriedBy(search, verdictOf(search).verdict);
  // Another shard may have tried a theme that this one missed by chance, so `summary` judges those.
  const isCutShort =
    untried && lacksShortThemes(untried.themes) && (shard.count === 1 || untried.neededMs !== undefined);
  const ofThemes = untried && isCutShort ? [{ why: untriedText(untried) }] : [];
  const { verdict, why } = verdictOf(search, ofThemes);
  const isTold = verdict === "inconclusive" && isCutShort;
  const all = (keys: readonly string[], counts: ReadonlyMap<string, number>) =>
    Object.fromEntries(keys.map((key) => [key, counts.get(key) ?? 0]));
  return {
    v: 1,
    name: space.base.name,
    verdict,
    why: why + openLeadsText(leads) + (untried && !isTold ? `; ${untriedText(untried)}` : ""),
    ...(untried && { untried }),
    seed,
    shard,
    ...(session.workers.clock === "fast" && { clock: "fast" }),
    ...(session.workers.proofs !== "real" && { proofs: "dev" }),
    seconds: session.seconds,
    trials: search.trials,
    verdicts: Object.fromEntries(search.verdicts),
    saved: Object.fromEntries(search.saved),
    ...(search.savedDoubts.size > 0 && { savedDoubts: Object.fromEntries(search.savedDoubts) }),
    themes: all(themes, coverage.themes),
    mixed: all(pairsOf(themes), coverage.mixed),
    leftOut: { ...carried?.leftOut, ...coverage.leftOut },
    differences: options.differences ?? {},
    untested: Object.fromEntries(coverage.untested),
    earlier: { trials: memory?.earlier.trials ?? 0, themes: themes.filter((name) => memory?.earlier.themes[name]) },
    known: Object.fromEntries(coverage.known),
    warnings: Object.fromEntries(coverage.warnings),
    faults: all([...new Set([...space.faults, ...coverage.faults.keys()])], coverage.faults),
    pairs: all(pairsOf(space.faults), coverage.pairs),
    states: Object.fromEntries(coverage.states),
    sometimes: Object.fromEntries(coverage.sometimes),
    operations: all([...new Set([...operations, ...coverage.operations.keys()])], coverage.operations),
    rules: Object.fromEntries(coverage.rules),
    // `varied` and `aimed` are always 0, but programs that read the result may expect both counts.
    guidance: { varied: 0, aimed: 0, avoided: Object.fromEntries(avoided), kept },
    leads,
    ...(metByShrinking.length > 0 && { metByShrinking }),
    repeats: search.leads.repeats,
    undecided: Object.fromEntries(coverage.undecided),
    reasons: Object.fromEntries(coverage.reasons),
    refused: Object.fromEntries(coverage.refused),
    falseAlarm: coverage.falseAlarm,
    lines: session.workers.lines?.report,
    firstError: search.firstError,
    index: search.findings.index,
    failures: [...search.findings.groups.values()].map((group) => groupResult(group, search.findings)),
  };
}

function groupResult(group: Group, findings: Findings) {
  const { file, document, trial, seconds, runs, naturalConflict, folder, shrunk, isNew } = group;
  const others = findings.joinedTo(group);
  const { title, harm } = findings.summaryOf(group, others);
  const linked = file.evidence.otherBugs.filter((bug) => findings.groups.has(bug));
  const joined = others.map((other) => other.file);
  const symptoms = [...group.symptoms.values(), ...joined.map(({ failure }) => failure)].map(checkOf);
  const otherMessages = namesakesOf(group).map(messageOf);
  const found = { trial, isNew, seconds, runs, naturalConflict, size: sizeOf(document), shrunk: shrunk ?? null };
  return {
    ...published(file.failure),
    folder,
    ...shrunk?.shownBy,
    bug: bugOf(file.failure),
    rest: findingOf(file.failure).rest,
    title,
    harm,
    symptoms,
    linked,
    ...(joined.length > 0 && { otherFiles: joined.map(({ shown }) => shown) }),
    ...(otherMessages.length > 0 && { otherMessages }),
    steps: stepsInWords(file.written?.document ?? document, file.failure.expectation),
    file: file.shown,
    page: file.page,
    command: file.command,
    ...found,
  };
}

const ADVICE: Readonly<Partial<Record<ExploreResult["saved"][string], string>>> = {
  "passed unexpectedly": "didn't show its bug; if that is fixed, remove the mark, which would hide its return",
};

/** Says what a search couldn't test, because it doesn't recognise the wording of the build's log messages. */
export function untestedForWording({
  differences = {},
  rules = {},
}: Partial<Pick<ExploreResult, "differences" | "rules">>): string | null {
  const { length } = neverReached(Object.entries(rules)).filter((name) => Object.hasOwn(CASE_KINDS, name));
  const ofPeer = length > 0 ? [`${counted(length, "case")} of the test peer`] : [];
  const untested = [...untestedWithout(Object.keys(differences)), ...ofPeer];
  return untested.length > 0 ? `not tested, because the log lacks the known words: ${names(untested)}` : null;
}

/** Returns the rows about saved scenarios and errors, on which the user may have to act. */
export function actionRows(
  result: Pick<ExploreResult, "saved" | "differences" | "untested"> &
    Partial<Pick<ExploreResult, "rules" | "savedDoubts" | "lines" | "metByShrinking">> & {
      readonly firstError?: { readonly why: string; readonly command?: string | undefined } | null | undefined;
    },
): Row[] {
  const { saved } = result;
  const differences = Object.entries(result.differences).filter(([name]) => !isOfWording(name));
  const savedBy = Map.groupBy(Object.values(saved), (one) => one);
  return [
    ["saved", [...savedBy].map(([outcome, { length }]) => `${length} ${outcome}`).join(", ")],
    ...Object.entries(saved).map(([file, state]): Row => ["", ADVICE[state] && `${file} ${ADVICE[state]}`]),
    ...Object.entries(result.savedDoubts ?? {}).map(([file, doubt]): Row => ["", `${file} ${doubt}`]),
    ["", savedBy.has("failed") ? 'to let a bug that you track pass, add .fail("its issue") to its scenario' : null],
    ...differences.map(([what, how], i): Row => [i === 0 ? "differs" : "", `${what}: ${how}`]),
    ["wording", untestedForWording(result)],
    ...Object.values(result.untested).map((text, i): Row => [i === 0 ? "untested" : "", text]),
    ...(result.lines ? linesRows(result.lines) : []),
    ["shrinking", result.metByShrinking && `also met ${result.metByShrinking.join("; ")}`],
    ["first error", result.firstError?.why],
    ["repeat", result.firstError?.command, "whole"],
  ];
}

/** Returns the blocks that `--verbose` adds: what the search has covered, its anomalies, and each finding in full. */
export function detailBlocks(result: ExploreResult, screen: Screen): string[] {
  const { failures, earlier, leftOut } = result;
  const rows: Row[] = [
    ["index", result.index, "whole"],
    ["earlier", earlier.trials > 0 ? `${counted(earlier.trials, "trial")} of other searches guided this one` : null],
    ...guidanceRows(result.guidance),
    ...coverageRows(result, earlier.themes),
    ...[...Map.groupBy(Object.keys(leftOut), (theme) => leftOut[theme])].map(
      ([why, themes], i): Row => [i === 0 ? "left out" : "", `${themes.join(", ")}: ${why}`],
    ),
  ];
  return [
    `Coverage\n${rowsText(rows, screen)}`,
    ...(result.leads.length > 0 ? [leadsText(result.leads, screen)] : []),
    ...worstFirst(failures).map((failure) => failureText(failure, screen)),
  ];
}

export function worstFirst(failures: ExploreResult["failures"]): ExploreResult["failures"] {
  return failures.toSorted((a, b) => WORST_FIRST.indexOf(a.harm) - WORST_FIRST.indexOf(b.harm));
}

type Counted =
  | "themes"
  | "mixed"
  | "known"
  | "warnings"
  | "verdicts"
  | "undecided"
  | "reasons"
  | "faults"
  | "pairs"
  | "states"
  | "sometimes"
  | "operations"
  | "rules"
  | "refused";

export function trialsRow({ verdicts }: Pick<ExploreResult, "verdicts">): Row {
  const counts = Object.entries(verdicts).map(([outcome, trials]) => `${trials} ${outcome}`);
  return ["trials", counts.join(", ")];
}

/** @param covered the themes that earlier searches have tried on this build */
export function coverageRows(
  result: Pick<ExploreResult, Counted | "trials" | "falseAlarm" | "leads">,
  covered: readonly string[] = [],
): Row[] {
  const reached = (counts: Counts) => Object.fromEntries(Object.entries(counts).filter(([, trials]) => trials > 0));
  const hasThemes = Object.keys(result.themes).length > 0;
  const never = neverReached(Object.entries({ ...result.themes, ...result.faults })).filter(
    (name) => !covered.includes(name),
  );
  const refused = sumBy(Object.values(result.refused), Number);
  return [
    trialsRow(result),
    ["undecided", countsText(result.undecided)],
    ...Object.entries(result.reasons)
      .sort(([, a], [, b]) => b - a)
      .slice(0, MAX_REASONS)
      .map(([reason, trials], i): Row => [i === 0 ? "because" : "", `${reason} (${counted(trials, "trial")})`]),
    ["themes", countsText(reached(result.themes))],
    ["faults", result.trials > 0 ? countsText(hasThemes ? reached(result.faults) : result.faults) : null],
    [
      "pairs",
      result.trials === 0 ? null : hasThemes ? pairsText(result.mixed, "themes") : pairsText(result.pairs, "kinds"),
    ],
    ["not reached", hasThemes ? never.join(", ") : null],
    ["operations", outcomesText(result.operations, "kinds succeeded")],
    ["rules", outcomesText(result.rules, "judged something")],
    ["known bugs", countsText(result.known)],
    // Omit the warnings if the result lists anomalies (`leads`), which describe the same warnings in more detail.
    ...(result.leads.length > 0 ? [] : warningRows(result.warnings)),
    ["states", countsText({ ...result.states, ...result.sometimes })],
    ["refused", refused > 0 ? `${counted(refused, "drawn plan")}: ${countsText(result.refused)}` : null],
    ["false alarm", result.trials > 0 ? `probability at most ${chance(result.falseAlarm)} for the whole search` : null],
  ];
}

/** Lists the rarest warnings first, because a warning that most trials have is seldom a bug. */
function warningRows(warnings: Counts): Row[] {
  const all = Object.entries(warnings)
    .sort(([a, inA], [b, inB]) => inA - inB || (a < b ? -1 : 1))
    .map(([warning, trials]) => `${warning} (${counted(trials, "trial")})`);
  const more = all.length > MAX_WARNINGS ? [`and ${all.length - MAX_WARNINGS} more, which --json lists`] : [];
  return [...all.slice(0, MAX_WARNINGS), ...more].map((text, i) => [i === 0 ? "warnings" : "", text]);
}

export function verdictLine(verdict: Verdict, why: string, screen: Screen): string {
  const paint = paintFor(screen);
  const word = paint(verdict === "passed" ? "green" : verdict === "failed" ? "red" : "yellow", verdict.toUpperCase());
  return `${word}  ${wrap(printable(why), screen.columns(), " ".repeat(verdict.length + 2)).trimStart()}\n`;
}

function failureText(failure: ExploreResult["failures"][number], screen: Screen): string {
  const { trial, runs, summary, shrunk, size, naturalConflict, folder, command, bug, page, harm } = failure;
  const first = trial === null ? "a saved scenario" : `trial ${trial}`;
  const rows: Row[] = [
    ["finding", failure.title],
    ["seen", summary],
    ["also fails", [...new Set(failure.symptoms)].filter((name) => name !== checkOf(failure)).join(", ")],
    ...(failure.otherMessages ?? []).map((text): Row => ["also seen", text]),
    ["other files", failure.otherFiles?.join(" "), "whole"],
    ["private", isPrivate(harm) ? `${HARMS[harm]}, so don't publish it` : null],
    ["cause", bug === checkOf(failure) ? null : bug],
    ...(shrunk ? shrunkRows(shrunk) : [["size", sizeText(size)] as const]),
    [
      "by chance",
      naturalConflict >= NOTABLE ? `healthy nodes disagree in ${chance(naturalConflict)} of such runs` : null,
    ],
    ["page", page, "whole"],
    ["evidence", folder, "whole"],
    ["repeat", command, "whole"],
  ];
  const title = paintFor(screen)("bold", printable(checkOf(failure)));
  return `${title}: ${counted(runs, "run")}, first in ${first}\n${rowsText(rows, screen)}`;
}

/** A probability of disagreement below this is too small to help in judging a failure. */
const NOTABLE = 1e-9;

type Counts = Readonly<Record<string, number>>;

function countsText(counts: Counts): string {
  return Object.entries(counts)
    .sort(([, a], [, b]) => b - a)
    .map(([name, count]) => `${name} ${count}`)
    .join(", ");
}

function outcomesText(counts: Counts, did: string): string {
  const { length } = Object.keys(counts);
  const never = neverReached(Object.entries(counts));
  return length === 0
    ? ""
    : `${length - never.length} of ${length} ${did}${never.length > 0 ? `; never ${never.join(", ")}` : ""}`;
}

function guidanceRows({ avoided }: ExploreResult["guidance"]): Row[] {
  const spared = Object.entries(avoided).sort(([, a], [, b]) => b - a);
  return [["steered from", spared.map(([part, trials]) => `${part} (${counted(trials, "trial")})`).join(", ")]];
}

const MAX_OPEN_LEADS = 4;

/** Formats the anomalies that a search has seen. @param leads the anomalies, most urgent first */
export function leadsText(leads: readonly LeadResult[], screen: Screen): string {
  const { open = [], finding = [], explained = [] } = Object.groupBy(leads, ({ state }) => state);
  const more = open.length - MAX_OPEN_LEADS;
  const rows = open.slice(0, MAX_OPEN_LEADS).flatMap(({ id, title = id, why, trials, folder, file }): Row[] => [
    [trials > 0 ? counted(trials, "trial") : "earlier", `${title}; ${why}`],
    ["", folder ?? file, "whole"],
  ]);
  const states = [
    `${open.length} open`,
    ...(finding.length > 0 ? [`${finding.length} in findings`] : []),
    ...(explained.length > 0 ? [`${explained.length} explained`] : []),
  ];
  const rest: Row = ["", more > 0 ? `and ${more} more, which the index lists` : null];
  return `${paintFor(screen)("bold", "Leads")}: ${states.join(", ")}\n${rowsText([...rows, rest], screen)}`;
}

function pairsText(pairs: Counts, of: string): string {
  const all = Object.keys(pairs);
  const missing = all.filter((pair) => pairs[pair] === 0);
  const never = missing.length > 0 && missing.length <= 3 ? `; never ${missing.join(", ")}` : "";
  return all.length === 0
    ? ""
    : `${all.length - missing.length} of ${all.length} pairs of ${of} met in a trial${never}`;
}

function seedsText(rate: Rate): string {
  if (rate.runs === 0) return "not measured, so the rate above holds only for this seed";
  const counts = `${rate.failed} of ${rate.runs} failed`;
  if (rate.failed === 0) return `${counts}, so bisect may miss this failure on another build`;
  return `${counts}; give bisect --rate ${Math.max(1, Math.floor(100 * leastRate(rate)))}%`;
}

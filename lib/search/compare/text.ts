/** Formats the outcome of a comparison for the terminal and for a pull request. */

import { counted } from "../../model/evidence/text.ts";
import { printable } from "../../report/printable.ts";
import type { Screen } from "../../report/screen.ts";
import { type ListedBug, otherWays } from "../explore/bug-list.ts";
import { type ExploreResult, type Row, rowsText, untestedForWording } from "../explore/results.ts";
import { neverReached } from "../generate/coverage.ts";
import { code, prose } from "../triage/markdown.ts";
import { isAccepted } from "../triage/stored-names.ts";
import { changedCodeText } from "./changed-code.ts";
import { compareMetrics } from "./metrics.ts";
import { comparedVerdict, type Entry, entriesOf, type Outcome, type State, symptomsOf, toAccept } from "./outcome.ts";
import { isMixing } from "./split.ts";
import { nodeOf } from "./titles.ts";

type Searched = Pick<ExploreResult, "trials" | "themes"> & Partial<Pick<ExploreResult, "differences" | "rules">>;

const HEADINGS: Readonly<Record<State, string>> = {
  new: "New",
  undecided: "Undecided",
  differs: "Differences",
  "open lead": "Leads that too few runs have shown",
  unconfirmed: "Differences that too few runs have shown",
  fixed: "Fixed",
  accepted: "Accepted",
  "in both": "In both builds",
};
const IN_ORDER = Object.keys(HEADINGS) as State[];
const WHERE_TO_ACCEPT = "nomos.config.ts, or --accept with each name";
const MAX_ROWS = 6;
const MAX_ITEMS = 30;

const MAX_BRIEF_ROWS = 3;

const placeOf = ({ page, path }: Entry) => page ?? path;

/** Quotes the reason that a node has logged, if the entry has one. */
export function quoteOf({ said, saidBy }: Entry): string | undefined {
  return said && `${saidBy ? nodeOf(saidBy) : "the node"} logged: ${said}`;
}

/** Returns the new bugs of a comparison, worst first. */
export function newBugsOf(outcome: Outcome): ListedBug[] {
  return entriesOf(outcome).new.map((entry) => {
    const { name, title, what, counts, evidence, isPrivate } = entry;
    const symptoms = symptomsOf(entry, outcome);
    const split = symptoms.find((one) => isMixing(one.name));
    const { hits, repeats = 0, controls = 0, shared = 0 } = counts ?? {};
    const rate = counts && `${hits} of ${counted(repeats, "run")}; old build ${shared} of ${controls + shared}`;
    return {
      title: title ?? [name, what].filter(Boolean).join(": "),
      reason: split
        ? ["old and new nodes split", quoteOf(split)].filter(Boolean).join("; ")
        : (quoteOf(entry) ?? (counts ? undefined : evidence)),
      facts: [rate, otherWays(symptoms.length), isPrivate && "keep it private"],
      place: placeOf(entry),
    };
  });
}

/** Returns the verdict's reason without the names that the lists below it repeat. Null if the reason has no such names. */
export function briefReason(outcome: Outcome): string | null {
  const { new: fresh, undecided } = entriesOf(outcome);
  const open = `${undecided.length} undecided`;
  if (fresh.length > 0) return counted(fresh.length, "new bug") + (undecided.length > 0 ? `, and ${open}` : "");
  return undecided.length > 0 && !outcome.trouble ? `nothing new so far, but ${open}` : null;
}

/** Returns the rows that follow the list of new bugs: whatever else the user may have to act on. */
export function briefRows(outcome: Outcome): Row[] {
  const entries = entriesOf(outcome);
  const rowsOf = (state: State): Row[] => {
    const all = routesFirst(entries[state]);
    // Without new bugs, the undecided ones are the reason for the verdict, and the screen has room for their details.
    const isDetailed = state === "undecided" && entries.new.length === 0;
    const rows = all.slice(0, MAX_BRIEF_ROWS).flatMap((entry, i): Row[] => {
      const details: Row[] = [
        ["", entry.evidence, "one line"],
        ["", placeOf(entry), "whole"],
      ];
      return [[i === 0 ? state : "", briefText(entry, outcome), "one line"], ...(isDetailed ? details : [])];
    });
    return all.length > MAX_BRIEF_ROWS ? [...rows, ["", `and ${all.length - MAX_BRIEF_ROWS} more`]] : rows;
  };
  const tally = (["in both", "fixed", "accepted", "unconfirmed", "open lead"] as const).flatMap((state) => {
    const { length } = entries[state];
    return length === 0 ? [] : state === "open lead" ? counted(length, state) : `${length} ${state}`;
  });
  const accept = acceptPieces(outcome);
  return [
    ...rowsOf("undecided"),
    ["also", hiddenDoubt(outcome)],
    ...rowsOf("differs"),
    // Add the counts only if the verdict's line was shortened. A full verdict line already has them.
    ["besides", briefReason(outcome) ? tally.join(", ") : null],
    ["if intended", accept.length > 0 ? [...accept, `in ${WHERE_TO_ACCEPT}`] : null],
    unmatchedRow(outcome),
    ["changed code", outcome.changed && changedCodeText(outcome.changed).summary],
  ];
}

function briefText(entry: Entry, outcome: Outcome): string {
  const { state, name, title, what, route } = entry;
  const others = state === "differs" ? symptomsOf(entry, outcome).length : 0;
  if (others > 0) return `fields of ${others + 1} answers: ${what}, such as in ${route ?? name}`;
  return title ?? (what ? `${name}: ${what}` : name);
}

/**
 * Returns a further reason for an inconclusive verdict, such as too small a budget, if the verdict's line mentions only
 * undecided entries.
 */
function hiddenDoubt(outcome: Outcome): string | undefined {
  return entriesOf(outcome).new.length === 0 && briefReason(outcome) ? outcome.doubts[0] : undefined;
}

function unmatchedRow(outcome: Outcome): Row {
  const flags = unmatched(outcome).map((name) => `--accept ${name}`);
  return ["unmatched", flags.join("; ")];
}

/** Formats all that a comparison has found, for `--verbose`. The most important rows come last. */
export function comparisonText(outcome: Outcome, screen: Screen): string {
  const { against, builds, together, runs } = outcome;
  const entries = entriesOf(outcome);
  const rowsOf = (state: State): Row[] => {
    const all = routesFirst(entries[state]);
    const isBrief = ["in both", "accepted", "open lead"].includes(state);
    if (isBrief) return [[state, all.map(({ name }) => name).join("; ")]];
    return all.flatMap((entry): Row[] => {
      const { name, what, evidence, path } = entry;
      return [
        [state, what && !path ? `${name}: ${what}` : name],
        ["", state === "differs" || state === "unconfirmed" ? null : evidence],
        ...symptomsOf(entry, outcome).map((symptom): Row => ["", `also ${symptom.name}`]),
        ["", placeOf(entry), "whole"],
      ];
    });
  };
  const rows: Row[] = [
    ["builds", `old ${builds.old}, new ${builds.new}`],
    ["runs", `${runs.old} of the old build, ${runs.new} more of the new one, ${runs.mixed} of both together`],
    ["together", together.join(", ")],
    ["same chain", outcome.answers ? `both builds answered ${counted(outcome.answers, "request")}` : null],
    ["not compared", uncompared(outcome).join("; ")],
    unmatchedRow(outcome),
    ...changedRows(outcome),
    ...IN_ORDER.toReversed().flatMap(rowsOf),
  ];
  return `All that differs from ${printable(against)}\n${rowsText(rows, screen)}`;
}

/** Puts one entry of each route first. One change can alter a dozen facts, which would push other routes off the list. */
function routesFirst(entries: readonly Entry[]): Entry[] {
  const groups = [...Map.groupBy(entries, ({ name, route }) => route ?? name).values()];
  return [...groups.flatMap((same) => same.slice(0, 1)), ...groups.flatMap((same) => same.slice(1))];
}

/** Returns the `accept` setting that covers the reported changes, with one piece for each name. */
function acceptPieces(outcome: Outcome): string[] {
  return toAccept(outcome).map(
    (name, i, { length }) => `${i === 0 ? "accept: [" : ""}${JSON.stringify(name)}${i === length - 1 ? "]" : ","}`,
  );
}

/** Returns the names given to `--accept` that match no reported change. They are misspelt, or no longer needed. */
function unmatched(outcome: Outcome): string[] {
  const entries = Object.values(entriesOf(outcome)).flat();
  const found = [...entries.map(({ name }) => name), ...(outcome.spoiltThemes ?? []).map((theme) => `theme ${theme}`)];
  return outcome.accept.filter((one) => !found.some((name) => isAccepted(name, [one])));
}

function changedRows({ changed }: Outcome): Row[] {
  if (changed === undefined) return [];
  const { summary, places } = changedCodeText(changed);
  return [["changed code", summary], ...places.slice(0, MAX_ROWS).map((place): Row => ["", place, "whole"])];
}

function changedSection({ changed }: Outcome): string[] {
  if (changed === undefined) return [];
  const { summary, places } = changedCodeText(changed);
  const rest = places.length - MAX_ITEMS;
  const items = [...places.slice(0, MAX_ITEMS).map(code), ...(rest > 0 ? [`and ${rest} more`] : [])];
  return ["### Changed code", [prose(summary), ...items.map((item) => `- ${item}`)].join("\n")];
}

export function uncompared({ pairs, uncompared: answers, unsampled = 0 }: Outcome): string[] {
  const few = compareMetrics(pairs).filter(({ outcome }) => outcome === "too few runs");
  const metrics = pairs.length === 0 ? "all figures" : few.map(({ name }) => name).join(", ");
  return [
    ...(unsampled > 0 ? [`the values of ${counted(unsampled, "probe")} (no samples from both builds)`] : []),
    ...(metrics ? [`${metrics} (too few runs)`] : []),
    ...(answers > 0
      ? [`${counted(answers, "answer")} of the new build (the old build had no time for their trials)`]
      : []),
  ];
}

const PRIVATE = "a finding that may need a private report";

/** Returns the paragraphs of a Markdown page that is safe to publish. */
export function comparisonPage(outcome: Outcome, searched: Searched): string[] {
  const { trials, themes } = searched;
  const { against, builds, together, runs, pairs } = outcome;
  const entries = entriesOf(outcome);
  const { verdict, why } = comparedVerdict(outcome, ({ name, isPrivate }) => (isPrivate ? PRIVATE : name));
  const item = (entry: Entry, mark = "-") => {
    const { name, title, what, evidence, isPrivate } = entry;
    const place = placeOf(entry);
    // Hide the whole entry, because even its evidence can quote a panic.
    if (isPrivate) return `${mark} ${PRIVATE}`;
    const symptoms = symptomsOf(entry, outcome).map((one) => (one.isPrivate ? PRIVATE : code(one.name)));
    const lines = [
      title && entry.state === "new" && `**${prose(title)}**`,
      `${code(name)}${what ? `: ${prose(what)}` : ""}`,
      evidence && prose(evidence),
      symptoms.length > 0 && `Also seen as ${symptoms.join(", ")}`,
      place && code(place),
    ];
    return `${mark} ${lines.filter(Boolean).join(`  \n${" ".repeat(mark.length + 1)}`)}`;
  };
  const listOf = (state: State, mark?: string) => {
    const rest = entries[state].length - MAX_ITEMS;
    const items = routesFirst(entries[state]).slice(0, MAX_ITEMS);
    return [...items.map((entry) => item(entry, mark)), ...(rest > 0 ? [`- and ${rest} more`] : [])].join("\n");
  };
  const sectionsOf = (states: readonly State[]) =>
    states.filter((state) => entries[state].length > 0).flatMap((state) => [`### ${HEADINGS[state]}`, listOf(state)]);
  const table = compareMetrics(pairs).map(
    ({ name, before, after, pairs: count, outcome: result }) =>
      `| ${name} | ${before} | ${after} | ${count} | ${result} |`,
  );
  const unused = unmatched(outcome);
  const accept = acceptPieces(outcome).join(" ");
  const never = neverReached(Object.entries(themes));
  const lacked = Object.entries(outcome.lackedThemes ?? {}).map(([theme, reason]) => `the theme ${theme}: ${reason}`);
  const missing = [
    ...(never.length > 0 ? [`the themes ${never.join(", ")}`] : []),
    ...lacked,
    ...[untestedForWording(searched) ?? []].flat(),
    ...uncompared(outcome),
  ];
  return [
    `## ${verdict.toUpperCase()}: ${prose(briefReason(outcome) ?? why)}`,
    ...(entries.new.length > 0 ? [listOf("new", "1.")] : []),
    ...(accept ? [`If the change is intended, write ${code(accept)} in ${WHERE_TO_ACCEPT}.`] : []),
    ...sectionsOf(["undecided"]),
    ...[hiddenDoubt(outcome) ?? []].flat().map((doubt) => `Also, ${prose(doubt)}.`),
    "<details><summary>What else was compared</summary>",
    `The new build ${code(builds.new)} was compared with ${code(against)}, which is ${code(builds.old)}. ` +
      `Beside ${counted(trials, "trial")}, the new build had ${counted(runs.new, "run")}, the old one ${runs.old}, ` +
      `and both together ${runs.mixed}.${together.length > 0 ? ` The builds are compatible in these tests: ${together.join(", ")}.` : ""}`,
    ...sectionsOf(IN_ORDER.filter((state) => state !== "new" && state !== "undecided")),
    ...(unused.length > 0 ? [`These accepted names match nothing: ${unused.map(code).join(", ")}.`] : []),
    ...(table.length > 0
      ? [
          "### Figures",
          ["| Figure | Old | New | Pairs of runs | Result |", "|---|--:|--:|--:|---|", ...table].join("\n"),
        ]
      : []),
    ...changedSection(outcome),
    ...(missing.length > 0 ? ["### Not reached", missing.map((text) => `- ${prose(text)}`).join("\n")] : []),
    "</details>",
  ];
}

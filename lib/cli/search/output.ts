/** Prints the result of a search or a comparison on one screen: the verdict, each bug, and what wasn't tested. */

import { counted, duration } from "../../model/evidence/text.ts";
import type { Verdict } from "../../model/verdict.ts";
import { isOfWording } from "../../nodes/logos/log-lines.ts";
import { printable, printableJson } from "../../report/printable.ts";
import { type Screen, wrap } from "../../report/screen.ts";
import { heightOf } from "../../report/shorten.ts";
import { entriesOf, type Outcome } from "../../search/compare/outcome.ts";
import { briefReason, briefRows, comparisonText, newBugsOf } from "../../search/compare/text.ts";
import { bugList, type ListedBug, otherWays } from "../../search/explore/bug-list.ts";
import {
  actionRows,
  coverageRows,
  detailBlocks,
  type ExploreResult,
  leadsText,
  type Row,
  rowsText,
  trialsRow,
  verdictLine,
  worstFirst,
} from "../../search/explore/results.ts";
import { neverReached } from "../../search/generate/coverage.ts";
import { type Finding, findingsOf } from "../../search/page/findings.ts";
import type { joinSearches } from "../../search/store/shard-results.ts";
import { isPrivate } from "../../search/triage/harm.ts";
import { checkOf } from "../../search/triage/identity.ts";
import { findingNamed, nameOf } from "../../search/triage/observations.ts";
import { isAccepted } from "../../search/triage/stored-names.ts";
import { isVerbose } from "../notes.ts";
import type { SearchResult } from "./against.ts";

/**
 * Formats the result of a search. With `--verbose`, all its details come first.
 * @param page the path of its page, if that was written
 */
export function searchOutput(result: SearchResult, isJson: boolean, screen: Screen, page: string | null): string {
  if (isJson) return `${printableJson(result, 2)}\n`;
  const { comparison, verdict } = result;
  const own = comparison ? ofNewBuild(result, comparison) : result;
  const details = () => [...detailBlocks(own, screen), ...(comparison ? [comparisonText(comparison, screen)] : [])];
  const bugs = comparison ? newBugsOf(comparison) : worstFirst(result.failures).map(listed);
  const rows: Row[] = [
    trialsRow(result),
    ...(comparison ? briefRows(comparison) : []),
    ...actionRows(own),
    ["not tested", untestedParts(result, result.earlier.themes).join(", ")],
    ["details", page && ["nomos-run report latest --open", `(${page})`]],
  ];
  const why = (comparison && briefReason(comparison)) ?? result.why;
  return oneScreen({ details, verdict, why, bugs, heading: heading(result), rows }, screen);
}

/** Formats the joined result of a search's shards in the same way. */
export function shardsOutput(
  { totals, heading, lines }: ReturnType<typeof joinSearches>[number],
  screen: Screen,
): string {
  const { comparison, verdict, absence, leads, differences, rules, untested, firstError } = totals;
  const details = () => [
    `Coverage\n${rowsText(coverageRows(totals), screen)}`,
    comparison ? comparisonText(comparison, screen) : leads.length > 0 ? leadsText(leads, screen) : "",
  ];
  const bugs = comparison ? newBugsOf(comparison) : findingsOf(totals).map(listed);
  const rows: Row[] = [
    trialsRow(totals),
    ...(comparison ? briefRows(comparison) : []),
    ...actionRows({
      saved: {},
      differences: comparison ? ofWording(differences) : differences,
      rules,
      untested,
      firstError,
    }),
    ...lines,
    ["not tested", untestedParts(totals, []).join(", ")],
  ];
  const brief = comparison && briefReason(comparison);
  const why = brief ? [brief, absence?.why].filter(Boolean).join("; ") : totals.why;
  return oneScreen({ details, verdict, why, bugs, heading, rows }, screen);
}

interface Content {
  /** Returns the blocks that only `--verbose` shows. */
  details(): readonly string[];
  readonly verdict: Verdict;
  readonly why: string;
  readonly bugs: readonly ListedBug[];
  readonly heading: string;
  readonly rows: readonly Row[];
}

/** The rows of a usual terminal, without the one for the prompt. */
const SCREEN_ROWS = 34;

function oneScreen({ details, verdict, why, bugs, heading, rows }: Content, screen: Screen): string {
  const blocks = [
    verdictLine(verdict, why, screen),
    bugList(bugs, screen),
    `${wrap(heading, screen.columns(), "")}\n${rowsText(rows, screen)}`,
  ].filter(Boolean);
  // The list of bugs is never shortened, so repeat the verdict at the end if the list pushes it off the screen.
  const isTall = heightOf(blocks.join("\n").trimEnd().split("\n"), screen.columns()) > SCREEN_ROWS;
  const all = [...(isVerbose() ? details() : []), ...blocks, isTall && blocks[0]];
  return `\n${all.filter(Boolean).join("\n")}`;
}

function heading({ name, seconds, seed, clock, proofs, comparison }: SearchResult): string {
  const what = comparison ? `Compared with ${comparison.against}` : `Explored ${name}`;
  return printable(
    `${what} for ${duration(1_000 * seconds)} with the seed ${seed}${clock ? ", on the fast clock" : ""}${proofs ? ", with dev proofs" : ""}`,
  );
}

const DOUBTS: Readonly<Record<string, string | undefined>> = {
  "not shown": "only seen with dev proofs",
  "slow prover": "not confirmed with real proofs",
};

function listed(failure: ExploreResult["failures"][number] | Finding): ListedBug {
  const { title, runs, shrunk, symptoms, otherFiles = [], otherMessages = [], harm, page, file } = failure;
  const { failed = 0, runs: repeats = 0 } = shrunk?.rate ?? {};
  const others = new Set(symptoms.filter((name) => name !== checkOf(failure)));
  // Count merged findings too, because they may fail the same check and then add no symptom.
  const ways = Math.max(others.size, otherFiles.length) + otherMessages.length;
  const rate = repeats > 0 ? `${failed} of ${counted(repeats, "run")}` : `seen in ${counted(runs, "run")}`;
  const doubt = DOUBTS[shrunk?.withRealProofs ?? "shown"];
  return {
    title,
    facts: [rate, doubt, otherWays(ways), harm && isPrivate(harm) && "keep it private"],
    place: page ?? file,
  };
}

/** Leaves out the findings that the old build has too, and everything that the comparison's own output lists. */
function ofNewBuild(result: ExploreResult, comparison: Outcome): ExploreResult {
  const { new: fresh, undecided } = entriesOf(comparison);
  const counts = ({ bug }: { bug: string }) =>
    [...fresh, ...undecided].some(({ name }) => isAccepted(name, [nameOf(findingNamed(bug))]));
  return { ...result, failures: result.failures.filter(counts), differences: ofWording(result.differences), leads: [] };
}

/**
 * Keeps only the differences in the wording of the node's log. They leave checks untested even if the old build has
 * them too.
 */
function ofWording(differences: ExploreResult["differences"]): ExploreResult["differences"] {
  return Object.fromEntries(Object.entries(differences).filter(([name]) => isOfWording(name)));
}

/**
 * Returns the themes that no trial has reached, or that were left out. A search without themes has only faults.
 * @param covered the themes that earlier searches have tried
 */
function untestedParts(
  { themes, faults, leftOut }: Pick<ExploreResult, "themes" | "faults" | "leftOut">,
  covered: readonly string[],
): string[] {
  const parts = Object.keys(themes).length > 0 ? themes : faults;
  const never = neverReached(Object.entries(parts)).filter((name) => !covered.includes(name));
  return [...never, ...Object.keys(leftOut)];
}

/** Prints the result of a search or a comparison on one screen: the verdict, each bug, and what wasn't tested. */

import { counted, duration } from "../../model/evidence/text.ts";
import { printable, printableJson } from "../../report/printable.ts";
import type { Screen } from "../../report/screen.ts";
import { entriesOf, type Outcome } from "../../search/compare/outcome.ts";
import { briefReason, briefRows, comparisonText, newBugsOf } from "../../search/compare/text.ts";
import { bugList, type ListedBug, otherWays } from "../../search/explore/bug-list.ts";
import {
  actionRows,
  detailBlocks,
  type ExploreResult,
  type Row,
  rowsText,
  trialsRow,
  verdictLine,
  worstFirst,
} from "../../search/explore/results.ts";
import { neverReached } from "../../search/generate/coverage.ts";
import { isPrivate } from "../../search/triage/harm.ts";
import { checkOf } from "../../search/triage/identity.ts";
import { findingNamed, isAccepted, nameOf } from "../../search/triage/observations.ts";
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
    ["not tested", untestedParts(result).join(", ")],
    ["details", page && `nomos-run report latest --open    (${page})`, "whole"],
  ];
  const blocks = [
    ...(isVerbose() ? details() : []),
    verdictLine(verdict, (comparison && briefReason(comparison)) ?? result.why, screen),
    bugList(bugs, screen),
    `${heading(result)}\n${rowsText(rows, screen)}`,
  ];
  return `\n${blocks.filter(Boolean).join("\n")}`;
}

function heading({ name, seconds, seed, clock, proofs, comparison }: SearchResult): string {
  const what = comparison ? `Compared with ${comparison.against}` : `Explored ${name}`;
  return printable(
    `${what} for ${duration(1_000 * seconds)} with the seed ${seed}${clock ? ", on the fast clock" : ""}${proofs ? ", with dev proofs" : ""}`,
  );
}

function listed(failure: ExploreResult["failures"][number]): ListedBug {
  const { title, runs, shrunk, symptoms, harm, page, file } = failure;
  const { failed = 0, runs: repeats = 0 } = shrunk?.rate ?? {};
  const others = new Set(symptoms.filter((name) => name !== checkOf(failure)));
  const rate = repeats > 0 ? `${failed} of ${counted(repeats, "run")}` : `seen in ${counted(runs, "run")}`;
  const doubt = shrunk?.withRealProofs === "not shown" && "only seen with dev proofs";
  return {
    title,
    facts: [rate, doubt, otherWays(others.size), isPrivate(harm) && "keep it private"],
    place: page ?? file,
  };
}

/** Leaves out the findings that the old build has too, and all that the comparison lists in its own way. */
function ofNewBuild(result: ExploreResult, comparison: Outcome): ExploreResult {
  const { new: fresh, undecided } = entriesOf(comparison);
  const counts = ({ bug }: { bug: string }) =>
    [...fresh, ...undecided].some(({ name }) => isAccepted(name, [nameOf(findingNamed(bug))]));
  return { ...result, failures: result.failures.filter(counts), differences: {}, leads: [] };
}

/** Returns the themes that no trial has reached, or that were left out. A search without themes has only faults. */
function untestedParts({ themes, faults, earlier, leftOut }: ExploreResult): string[] {
  const parts = Object.keys(themes).length > 0 ? themes : faults;
  const never = neverReached(Object.entries(parts)).filter((name) => !earlier.themes.includes(name));
  return [...never, ...Object.keys(leftOut)];
}

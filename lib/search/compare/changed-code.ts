/** Reports the lines that have changed since the old build and that no run has executed. */

import * as v from "valibot";
import { changedLines, type OldSources } from "../../host/line-counts/changed-lines.ts";
import { type Lcov, neverRun } from "../../host/line-counts/lcov.ts";
import type { ToolPlace } from "../../host/line-counts/llvm-tools.ts";
import { counted } from "../../model/evidence/text.ts";
import { unrunText } from "../../report/lines-rows.ts";
import type { Exploration } from "../explore/exploring.ts";
import type { Comparison } from "./comparison.ts";

/** The execution count of each changed line. Null if the sources of either build are missing. */
export const ChangedCodeSchema = v.nullable(
  v.array(v.object({ file: v.string(), counts: v.array(v.tuple([v.number(), v.number()])) })),
);
export type ChangedCode = v.InferOutput<typeof ChangedCodeSchema>;

/** Returns the execution counts of the changed lines; undefined if the new build has no coverage instrumentation. */
export async function changedCode(
  { builds, identities }: Pick<Comparison, "builds" | "identities">,
  counting: readonly Lcov[],
  place: ToolPlace,
): Promise<ChangedCode | undefined> {
  const lcov = counting.find(({ build }) => build === countingBuild(identities));
  return lcov && (await changedLines(lcov, oldSources({ builds, identities }), place));
}

/** Makes a search begin with those trials of its corpus that executed the functions changed since the old build. */
export async function beginWithChanges(compared: Comparison, search: Exploration, place: ToolPlace): Promise<void> {
  const { session } = search.options;
  const { lines } = session.workers;
  const build = countingBuild(compared.identities);
  if (!lines || build === undefined || search.guide.corpus.trials.length === 0) return;
  session.status = () => "looking for the kept trials that reach the changed lines";
  const trials = search.guide.beginWith(await lines.counts.changedFunctions(build, oldSources(compared), place));
  if (trials > 0) session.note(`the search begins with ${counted(trials, "kept trial")} for the changed lines`);
}

/** Returns the checksum under which the new build's line coverage is stored: that of the file that actually runs. */
function countingBuild({ new: build }: Comparison["identities"]): string | undefined {
  return build?.copySha256 ?? build?.sha256;
}

function oldSources({ builds, identities }: Pick<Comparison, "builds" | "identities">): OldSources {
  const { source } = builds.old;
  // The version of a development build ends in `+COMMIT`. The version of a release is its tag.
  const revision = identities.old?.version.split("+").at(-1) ?? "";
  return source?.type === "checkout" ? { checkout: source.name } : { revision };
}

/** Adds up the line counts of shards. All shards use the same builds, so they have the same changed lines. */
export function joinChangedCode(all: readonly (ChangedCode | undefined)[]): ChangedCode | undefined {
  const known = all.filter((one) => one !== undefined && one !== null);
  const sum = (part: number, i: number) => known.reduce((total, one) => total + (one[part]?.counts[i]?.[1] ?? 0), 0);
  const joined = known[0]?.map(({ file, counts }, part) => ({
    file,
    counts: counts.map(([line], i): [number, number] => [line, sum(part, i)]),
  }));
  return joined ?? all.find((one) => one === null);
}

/** Returns a sentence about all changed lines, and the places of those that never ran, the largest first. */
export function changedCodeText(changed: ChangedCode): { readonly summary: string; readonly places: string[] } {
  if (!changed)
    return {
      summary: "unknown: --against must name a checkout, or a build of a commit in the new build's repository",
      places: [],
    };
  const parts = changed.flatMap(({ file, counts }) => neverRun({ files: new Map([[file, new Map(counts)]]) }));
  const all = changed.flatMap(({ counts }) => counts);
  const unrun = all.filter(([, count]) => count === 0).length;
  return {
    summary: all.length === 0 ? "no line with code differs" : `${unrun} of ${counted(all.length, "line")} never ran`,
    places: parts.sort((a, b) => b.lines - a.lines).map(unrunText),
  };
}

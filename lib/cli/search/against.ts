/** Handles the flags, validation and output of `explore --against`. */

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { errorText } from "../../core/errors.ts";
import { optionError } from "../../core/refusals.ts";
import { writeFileAtomicallySync } from "../../host/files/atomic-files.ts";
import { removeOwnFile, replaceable } from "../../host/files/own-files.ts";
import { OWNER_ONLY } from "../../host/files/paths.ts";
import { fingerprint } from "../../model/evidence/text.ts";
import type { Plan } from "../../model/plan.ts";
import { nodeKindHas } from "../../model/traits.ts";
import { RefusedPlan, type WrittenDocument, type WrittenProgram } from "../../plan/written.ts";
import { openJobSummary } from "../../report/job-summary.ts";
import { printable } from "../../report/printable.ts";
import type { ChangedCode } from "../../search/compare/changed-code.ts";
import type { Comparison } from "../../search/compare/comparison.ts";
import { OLD_NAME, oldBuildNamed } from "../../search/compare/old-build.ts";
import { comparedVerdict, type Outcome } from "../../search/compare/outcome.ts";
import { withPages } from "../../search/compare/pages.ts";
import { outcomeOf } from "../../search/compare/summary.ts";
import type { Exploration } from "../../search/explore/exploring.ts";
import { type ExploreResult, exploreResult } from "../../search/explore/results.ts";
import { unmetBy } from "../../search/explore/verdict.ts";
import { portable } from "../../search/triage/identity.ts";
import { isUnedited, sealed } from "../../search/triage/markdown.ts";
import type { SearchClock } from "../../search/workers/protocol.ts";
import type { Arguments } from "../arguments.ts";
import type { OptionSpec } from "../command.ts";
import type { CliContext } from "../context.ts";
import { notesTo } from "../notes.ts";
import { hideOwnSecrets } from "../own-secrets.ts";
import { checkNodes } from "../running/in-cluster.ts";
import { isUnnamed, type OpenSetting, withPrograms } from "./setting.ts";

export const AGAINST_OPTIONS: readonly OptionSpec[] = [
  {
    flags: "--against <build>",
    summary: "Compare with an old build (a binary, checkout, release or image), and fail only on new bugs",
  },
  {
    flags: "--accept <name>",
    summary: "With --against, don't fail on the named difference from the old build",
    repeatable: true,
  },
];

/** The new build has no source of its own, so it uses the program that the flags and variables name. */
export const NEW_BUILD: WrittenProgram = { name: "new", nodes: [] };
const PAGE = "comparison.md";

export type SearchResult = ExploreResult & { readonly comparison?: Outcome };

/**
 * Reads the old build from `--against`; null without that flag.
 * @throws CodedError NR-CLI-VALUE
 */
export function readOldBuild(args: Arguments, { folder, errors }: CliContext): WrittenProgram | null {
  const written = args.value("against");
  if (written === undefined && args.has("accept") && !args.projectKeys?.includes("accept"))
    notesTo(errors).warn("--accept has no effect without --against");
  return written === undefined ? null : { name: OLD_NAME, source: oldBuildNamed(written, folder), nodes: [] };
}

interface Searched {
  readonly document: WrittenDocument;
  readonly setting: OpenSetting;
}

/**
 * Checks that the search can run the old build.
 * @throws CodedError NR-CLI-OPTION, RefusedPlan if it can't
 */
export function checkOldBuild(
  old: WrittenProgram,
  { plan, document, setting, isInCluster }: Searched & { readonly plan: Plan; readonly isInCluster: boolean },
  { env }: CliContext,
): Plan {
  if (plan.programs && !isUnnamed(plan))
    throw optionError(
      "--against can't be used with a scenario that names programs",
      "Remove program() from the scenario.",
    );
  const alone = planOfOld(old, plan, { document, setting });
  if (alone?.nodeKind !== plan.nodeKind)
    throw optionError(
      "--against needs a new build of the same node kind as the old build",
      "Name the new build with --node-bin or --node-source.",
    );
  if (isInCluster) checkNodes(alone, env);
  return alone;
}

/** Resolves the plan for the old build. Returns null if the plan is for embedded nodes and refuses that build's kind. */
function planOfOld(old: WrittenProgram, { nodeKind }: Plan, { document, setting }: Searched): Plan | null {
  try {
    return withPrograms(setting, [old]).planner.resolve(document).plan;
  } catch (thrown) {
    const oldKind = old.source?.type === "file" ? setting.settings.kindOfFile?.(old.source.name) : undefined;
    if (thrown instanceof RefusedPlan && nodeKindHas(nodeKind, "isEmbedded") && oldKind !== nodeKind) return null;
    throw thrown;
  }
}

/** Leaves out the assumptions that the old build breaks in the same way. */
export async function onlyOfNewBuild(
  differences: Readonly<Record<string, string>>,
  { builds: { old } }: Comparison,
  { document, setting }: Searched,
  context: CliContext,
  clock: SearchClock,
): Promise<Readonly<Record<string, string>>> {
  if (Object.keys(differences).length === 0 || old.source?.type === "image") return differences;
  const { differencesOf } = await import("../node-doctor/first-look.ts");
  const { plan } = withPrograms(setting, [old]).planner.resolve(document);
  const before = await differencesOf({ plan, nodeBinary: undefined }, context, clock);
  const wayOf = (how = "") => fingerprint(portable(how));
  const own = Object.entries(differences).filter(([name, how]) => wayOf(before[name]) !== wayOf(how));
  return Object.fromEntries(own);
}

/** Returns the result of a search so far. A comparison has its own verdict. */
export function searchResult(
  search: Exploration,
  assumptions: Readonly<Record<string, string>>,
  args: Arguments,
  changed?: ChangedCode,
): SearchResult {
  const { session } = search.options;
  const result = exploreResult(search);
  if (!search.comparison) return result;
  const comparison = session.hide(
    outcomeOf(search.comparison, result, {
      against: args.value("against") ?? "",
      accept: args.values("accept"),
      assumptions,
      changed,
      unmet: unmetBy(search),
      spoiltThemes: search.guide.firstRound.spoilt,
      lackedThemes: search.coverage.leftOut,
      isInterrupted: session.interrupted.aborted,
      shown: (path) => session.shown(path),
    }),
  );
  return { ...result, ...comparedVerdict(comparison), comparison };
}

/** Writes a report page for each new bug in a comparison's final result. A failed write only gives a warning. */
export function withBugPages(result: SearchResult, { comparison, options, findings }: Exploration): SearchResult {
  if (!result.comparison || !comparison) return result;
  try {
    return { ...result, comparison: withPages(result.comparison, comparison.questions, { ...options, findings }) };
  } catch (thrown) {
    options.session.note(`warning: ${printable(errorText(thrown))}`);
    return result;
  }
}

/** Removes an earlier comparison's page, so that it isn't mistaken for the result if this one ends with an error. */
export function forgetComparison(out: string): void {
  removeOwnFile(join(out, PAGE), isUnedited);
}

/** Removes an earlier comparison's page, but only if that comparison passed. */
export function forgetPassedComparison(out: string): void {
  removeOwnFile(join(out, PAGE), (text) => isUnedited(text) && /^## PASSED: /m.test(text));
}

/** Writes the page for a pull request. A failed write is only a warning, because it changes no verdict. */
export function publishComparison(page: readonly string[], folder: string, context: CliContext): void {
  const text = sealed(hideOwnSecrets(page));
  openJobSummary(context.env["GITHUB_STEP_SUMMARY"], notesTo(context.errors).warn)?.append(text);
  try {
    mkdirSync(folder, { recursive: true, mode: OWNER_ONLY });
    writeFileAtomicallySync(replaceable(join(folder, PAGE), isUnedited), text);
  } catch (thrown) {
    notesTo(context.errors).warn(printable(errorText(thrown)));
  }
}

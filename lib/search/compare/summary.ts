/** Turns what a comparison has learnt into its outcome. */

import { names } from "../../model/evidence/text.ts";
import { type Unmet, unmetText } from "../../model/request.ts";
import { untriedText } from "../explore/first-round.ts";
import type { ExploreResult } from "../explore/results.ts";
import type { Side } from "../runs/entries.ts";
import { isFault } from "../triage/observations.ts";
import { isAccepted } from "../triage/stored-names.ts";
import type { ChangedCode } from "./changed-code.ts";
import type { Comparison } from "./comparison.ts";
import { entriesFrom, type Surroundings } from "./entries.ts";
import type { Way } from "./entry.ts";
import { blinds, type Outcome } from "./outcome.ts";
import type { ObservationQuestion } from "./rules/observation.ts";

/**
 * A comparison is inconclusive if failures end most trials early, and at least this many. The search needs a few
 * crashes to learn to avoid their trigger.
 */
const MIN_CUT_TRIALS = 3;

interface Given extends Surroundings {
  readonly against: string;
  readonly changed?: ChangedCode | undefined;
  readonly spoiltThemes?: readonly string[];
  readonly lackedThemes?: Readonly<Record<string, string>>;
  readonly isInterrupted: boolean;
  /** The items that the search was asked to test, and didn't. */
  readonly unmet?: readonly Unmet[];
}

export function outcomeOf(comparison: Comparison, search: ExploreResult, given: Given): Outcome {
  const { questions, identities, queue, cutTrials, answers, answeredThemes, sharesChain } = comparison;
  const { compatibility, observations } = questions;
  const { against, accept, spoiltThemes = [], lackedThemes = {} } = given;
  const lostThemes = Object.entries(lackedThemes).filter(([theme]) => comparison.worksOnOld(theme));
  const entries = entriesFrom(questions, search.failures, { ...given, lostThemes });
  const isDoubted = (way: Way) =>
    entries.some(({ name }) => name === way) ||
    observations.some(
      ({ state, openCases: [best] }) =>
        (state === "new" || state === "undecided") && best && compatibility?.wayOf(best.scenario) === way,
    );
  const blinding = entries
    .filter((entry) => blinds(entry) && !isAccepted(entry.name, accept))
    .map(({ name }) => name.replace("assumption ", ""));
  const error = queue.table.replaced ?? (search.firstError && "not every run could be completed");
  const label = (side: "old" | "new") => {
    const { version = "unknown", sha256 } = identities[side] ?? {};
    return sha256 ? `${version} [${sha256.slice(0, 8)}]` : version;
  };
  const own = queue.table.rows.filter(({ purpose }) => ["start", "confirm", "difference"].includes(purpose));
  const rowsOf = (wanted: Side) => own.filter(({ side }) => side === wanted);
  const mostlyFails = (side: Side) => {
    // Skip the runs of the compatibility tests, because those tests judge their own errors.
    const rows = rowsOf(side).filter(({ scenario }) => !compatibility?.wayOf({ id: scenario }));
    return 2 * rows.filter(({ verdict }) => verdict === "error").length > rows.length;
  };
  const isUncompared = ({ observation, side, openCases: [best] }: ObservationQuestion) =>
    !isFault(observation) && side === "new" && best?.tries.other === 0;
  const comparesAnswers = sharesChain && comparison.hasRoutes;
  const blindThemes = Object.keys(search.themes).filter(
    (theme) => search.themes[theme] && !answeredThemes.has(theme) && !spoiltThemes.includes(theme),
  );
  return {
    against,
    builds: { old: label("old"), new: label("new") },
    isSameFile: comparison.isSameFile,
    accept: [...accept],
    entries,
    oldFaults: [...questions.seen.oldFaults],
    pairs: comparison.pairs,
    together: compatibility?.working.filter((way) => !isDoubted(way)) ?? [],
    runs: { old: rowsOf("old").length, new: rowsOf("new").length, mixed: rowsOf("mixed").length },
    uncompared: observations.filter(isUncompared).length,
    answers,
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
      ...(given.unmet ?? []).map(unmetText),
      ...(cutTrials >= MIN_CUT_TRIALS && 2 * cutTrials > search.trials ? ["failures cut most trials short"] : []),
      ...(["new", "old", "mixed"] as const)
        .filter(mostlyFails)
        .map((side) => `most runs of ${side === "mixed" ? "both builds together" : `the ${side} build`} had an error`),
      ...(comparesAnswers && search.trials > 0 && answers === 0
        ? ["the builds never had the same tip, so no answer was compared"]
        : []),
      ...(blinding.length > 0 ? [`the new build breaks assumptions of nomos-run: ${names(blinding)}`] : []),
    ],
  };
}

/**
 * The verdict of a search. The first of these that applies decides it:
 *
 * 1. It has failed if it has a finding.
 * 2. It is an error if a program was replaced, interrupted if the user stopped it, and an error if a run had one.
 * 3. It is inconclusive if it judged less than it was asked to.
 * 4. Otherwise it has passed.
 */

import { counted, few, names } from "../../model/evidence/text.ts";
import { applyRequest, type Ending, type Unmet } from "../../model/request.ts";
import { isOfWording } from "../../nodes/logos/log-lines.ts";
import { actName } from "../../workloads/traffic/operations/plainest.ts";
import { neverReached } from "../generate/coverage.ts";
import { isDecided } from "../trial.ts";
import type { Exploration } from "./exploring.ts";

export function unreachedStates(sometimes: Iterable<readonly [string, number]>): Unmet[] {
  const never = neverReached(sometimes);
  return never.length > 0 ? [{ why: `no trial reached ${names(never)}` }] : [];
}

/** Lists what a search was asked to test and didn't, apart from its themes. A comparison needs all of it too. */
export function unmetBy(search: Exploration): Unmet[] {
  const { coverage, saved, unchanged, options } = search;
  const files = [...saved].flatMap(([file, state]) => (state === "inconclusive" ? file : []));
  const ofSaved = files.map((file) => ({ why: `${file} couldn't be judged` }));
  if (search.isSpare) return ofSaved;

  // The unjudged trials are reason enough if there are no others.
  const checks = (hasJudged(search) ? (options.checks ?? []) : []).filter((name) => coverage.rules.get(name) === 0);
  return [
    ...unjudgedTrials(search),
    // With shards, only `summary` can tell which states no trial has reached.
    ...(options.shard.count === 1 ? unreachedStates(coverage.sometimes) : []),
    ...checks.map((name) => ({
      why: `no trial judged the check ${name}`,
      remedy: "run the scenario once to see what it needs",
    })),
    ...ofSaved,
    ...(options.unchanged && !(unchanged && isDecided(unchanged))
      ? [
          {
            why: `no trial judged the unchanged executable in real time${unchanged ? ` (${unchanged.why})` : ""}`,
            remedy: unchanged ? "use a quieter machine, or fewer --jobs" : "use a larger --budget",
          },
        ]
      : []),
  ];
}

const hasJudged = ({ verdicts }: Exploration) => verdicts.has("passed") || verdicts.has("failed");

function unjudgedTrials(search: Exploration): Unmet[] {
  if (search.trials === 0) return [{ why: "no trial ended in time", remedy: "use a larger --budget" }];
  const { options, verdictOfTrial, lackingTrials } = search;
  const open = [...verdictOfTrial].flatMap(([number, verdict]) =>
    verdict === "passed" || verdict === "failed" || lackingTrials.has(number) ? [] : number,
  );
  if (!hasJudged(search) && open.length === 0) return [{ why: "no trial could be judged" }];
  if (options.trials === Infinity)
    return 2 * open.length > search.trials - lackingTrials.size ? [{ why: "most trials couldn't be judged" }] : [];
  const numbers = few(open.toSorted((a, b) => a - b).map(String));
  const unjudged = {
    why: `${open.length === 1 ? "trial" : "trials"} ${numbers} couldn't be judged`,
    remedy: "--budget in place of --trials allows that",
  };
  const missing = {
    why: `the search ended after ${counted(search.trials, "trial")}`,
    remedy: search.isOutOfChance
      ? "ask for fewer, as more would make a false alarm too likely"
      : "use a larger --budget",
  };
  return [...(open.length > 0 ? [unjudged] : []), ...(search.hasAllTrials ? [] : [missing])];
}

/** @param others the unmet items that only the caller knows */
export function verdictOf(search: Exploration, others: readonly Unmet[] = []): Ending {
  const {
    findings: { groups },
    firstError,
    coverage,
    saved,
    trials,
    options,
  } = search;
  const none = `no failure in ${counted(trials, "trial")}`;
  const fresh = [...groups.values()].filter(({ isNew }) => isNew).length;
  const news = saved.size > 0 ? `, ${fresh || "none"} new` : "";
  const differing = Object.keys(options.differences ?? {}).filter((name) => !isOfWording(name));
  const doubt = differing.length > 0 ? `; the build also breaks assumptions of nomos-run: ${names(differing)}` : "";
  const { replaced } = search.queue.table;
  const cut = replaced ? `; ${replaced}` : options.session.interrupted.aborted ? "; the search was interrupted" : "";
  if (groups.size > 0) return { verdict: "failed", why: counted(groups.size, "finding") + news + doubt + cut };
  if (replaced) return { verdict: "error", why: replaced };
  if (options.session.interrupted.aborted) return { verdict: "interrupted", why: none };
  if (firstError !== null) return { verdict: "error", why: "not every run could be completed" };
  if (search.isSpare)
    return applyRequest({ verdict: "passed", why: "the other shards make all trials" }, unmetBy(search));
  const untested = [...coverage.untested.keys()].map(actName);
  const never = neverReached(coverage.sometimes);
  const early = search.isOutOfChance ? "; it ended early, because more would make a false alarm too likely" : "";
  const open = never.length > 0 ? `; nomos-run summary judges whether another shard reached ${names(never)}` : "";
  return applyRequest({ verdict: "passed", why: none + early + open }, [
    ...unmetBy(search),
    ...(untested.length > 0 ? [{ why: `${none}, but this stays untested: ${names(untested)}` }] : []),
    ...(differing.length > 0
      ? [{ why: `${none}, but the build breaks assumptions of nomos-run: ${names(differing)}` }]
      : []),
    ...others,
  ]);
}

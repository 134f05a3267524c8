/**
 * The verdict of a search. The first of these that applies decides it:
 *
 * 1. It has failed if it has a finding.
 * 2. It is an error if a program was replaced, interrupted if the user stopped it, and an error if a run had one.
 * 3. It is inconclusive if it judged too little: no trial, fewer than half of them, or not all that it had to.
 * 4. Otherwise it has passed.
 */

import { counted, names } from "../../model/evidence/text.ts";
import type { Verdict } from "../../model/verdict.ts";
import { isOfWording } from "../../nodes/logos/log-lines.ts";
import { actName } from "../../workloads/traffic/operations/plainest.ts";
import { neverReached } from "../generate/coverage.ts";
import type { Exploration } from "./exploring.ts";

/** Lists what a search failed to judge. With shards, only `summary` can tell which states no trial has reached. */
export function gapsOf(
  sometimes: Iterable<readonly [string, number]>,
  saved: Iterable<readonly [file: string, state: string]>,
  shard: { readonly count: number },
): string[] {
  const never = shard.count === 1 ? neverReached(sometimes) : [];
  return [
    ...(never.length > 0 ? [`no trial reached ${names(never)}`] : []),
    ...[...saved].flatMap(([file, state]) => (state === "inconclusive" ? `${file} couldn't be judged` : [])),
  ];
}

export function verdictOf(search: Exploration): { verdict: Verdict; why: string } {
  const {
    findings: { groups },
    firstError,
    coverage,
    verdicts,
    saved,
    trials,
    options,
  } = search;
  const never = neverReached(coverage.sometimes);
  const [gap] = gapsOf(coverage.sometimes, saved, options.shard);
  const none = `no failure in ${counted(trials, "trial")}`;
  const inconclusive = (why: string) => ({ verdict: "inconclusive", why }) as const;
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
  if (search.isSpare) return gap ? inconclusive(gap) : { verdict: "passed", why: "the other shards make all trials" };
  if (trials === 0) return inconclusive("no trial ended in time; use a larger --budget");
  if (2 * (verdicts.get("passed") ?? 0) < trials) return inconclusive("most trials couldn't be judged");
  if (gap) return inconclusive(gap);
  const untested = [...coverage.untested.keys()].map(actName);
  if (untested.length > 0) return inconclusive(`${none}, but this stays untested: ${names(untested)}`);
  if (differing.length > 0)
    return inconclusive(`${none}, but the build breaks assumptions of nomos-run: ${names(differing)}`);
  const early = search.isOutOfChance ? "; it ended early, because more would make a false alarm too likely" : "";
  const open = never.length > 0 ? `; nomos-run summary judges whether another shard reached ${names(never)}` : "";
  return { verdict: "passed", why: none + early + open };
}

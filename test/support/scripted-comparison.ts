/**
 * Runs the decision logic of a build comparison through the real queue of runs. A script supplies each run's result in
 * place of nodes.
 */

import type { NodeKind } from "../../lib/model/node/node-kind.ts";
import type { WrittenDocument } from "../../lib/plan/written.ts";
import { entriesFrom } from "../../lib/search/compare/entries.ts";
import type { Outcome } from "../../lib/search/compare/outcome.ts";
import { Questions } from "../../lib/search/compare/questions.ts";
import { onBuilds } from "../../lib/search/compare/scenarios.ts";
import { Seen } from "../../lib/search/compare/seen.ts";
import type { Purpose, Side } from "../../lib/search/runs/entries.ts";
import { measure } from "../../lib/search/runs/measure.ts";
import { Queue } from "../../lib/search/runs/queue.ts";
import { type Scenario, Table } from "../../lib/search/runs/table.ts";
import type { Trace } from "../../lib/search/triage/failure.ts";
import { asError, type Trial } from "../../lib/search/trial.ts";
import type { Job } from "../../lib/search/workers/protocol.ts";
import { astray, type Script as Cause, caused } from "./failures.ts";

/** The failures and differences that a scripted run can show, with their names in the comparison's result. */
export const NAMES = {
  crash: "finding crash",
  rule: "finding rule",
  "other rule": "finding other rule",
  delay: "finding delay",
  "other delay": "finding other delay",
  astray: "finding astray",
  split: "finding split",
  error: "lead error",
  known: "known bug known",
  tip: "value GET /info tip",
  balance: "value GET /wallet balance",
} as const;
export type Shown = keyof typeof NAMES;

const FAILURES: Partial<Record<Shown, Cause & { readonly expectation: string }>> = {
  crash: { expectation: "log-errors", role: "crash" },
  rule: { expectation: "ledger", role: "proof" },
  "other rule": { expectation: "chain-rules", role: "proof" },
  delay: { expectation: "inclusion", role: "symptom" },
  "other delay": { expectation: "liveness", role: "symptom" },
  astray: { expectation: "keep-up", identity: astray() },
  split: { expectation: "compatibility", role: "proof" },
};

/** The evidence that every run has for these symptoms. In a mixed network, only the old build logs the error. */
export type Traces = Partial<Record<Shown, Trace>>;

export const isAnswer = (shown: Shown) => NAMES[shown].startsWith("value ");

export interface ScriptedRun {
  /** A trial's number, or the name of a compatibility test such as `upgrade`. */
  readonly scenario: string;
  readonly side: Side;
  readonly isSwapped: boolean;
}

/** Returns what a run shows, or null if it ends with an error. */
export type Script = (run: ScriptedRun) => readonly Shown[] | null;

/**
 * Returns the trial that shows these problems. In a run of the old build, only old nodes can disagree; in a run of the
 * new build, no responses are compared.
 */
function trialOf(shown: readonly Shown[] | null, side: Side, traces: Traces): Trial {
  if (!shown) return { verdict: "error", why: "the machine failed", failures: [] };
  const failures = shown.flatMap((bug) => {
    const { expectation, ...cause } = FAILURES[bug] ?? {};
    if (!expectation || (bug === "split" && side !== "mixed")) return [];
    return { expectation, finding: "", summary: bug, ...caused({ bug, ...cause, ...traces[bug] }) };
  });
  const disagreements = (side === "new" ? [] : shown.filter(isAnswer)).map((one) => ({
    ...{ topic: "value", subject: NAMES[one].replace("value ", ""), fails: true },
    ...{ isNoise: side === "old", nodes: ["a", "b"], values: ["1", "2"] },
  }));
  const known = shown.filter((one) => one === "known");
  const { atMs, stem } = traces.error ?? {};
  const errors = stem && shown.includes("error") ? [{ stem, module: "", isNew: side === "new" }] : [];
  const coverage = { known, themes: [], faults: ["kill"], undecided: [], sometimes: { compatibility: true } };
  return {
    verdict: failures.length > 0 ? "failed" : "passed",
    why: "",
    failures,
    leads: shown.includes("error") ? [{ id: "error", kind: "error", text: "", count: 1, atMs, stem }] : [],
    run: { coverage, observed: { disagreements, errors, facts: [], newNodes: ["b"] } },
  } as unknown as Trial;
}

const BUILDS = { old: { name: "old", nodes: [] }, new: { name: "new", nodes: [] } };

function scenarioNamed(file: string, trial: number): Scenario {
  return onBuilds({ type: "file", file, round: 1 }, { builds: BUILDS }, trial);
}

/**
 * Returns an upgrade scenario. All its nodes start with the old build, so it has no variant with the builds swapped.
 */
function upgradeNamed(file: string): Scenario {
  const programsOn = (side: Side) => (side === "mixed" ? [BUILDS.old, BUILDS.new] : [BUILDS[side]]);
  return { id: file, jobFor: (side) => ({ type: "file", file, round: 1, programs: programsOn(side) }) };
}

function runOf(job: Job): ScriptedRun {
  const side = job.both || job.programs?.length === 2 ? "mixed" : (job.programs?.[0]?.name as Side);
  return { scenario: job.type === "file" ? job.file : "", side, isSwapped: job.both?.isSwapped === true };
}

/**
 * Runs a scripted comparison. All its trials belong to the search's first round, and its budget ends after `maxRuns`
 * runs.
 */
export async function compared(
  script: Script,
  {
    trials = 6,
    maxRuns = Infinity,
    jobs = 1,
    accept = [] as string[],
    traces = {} as Traces,
    lengths = {} as Record<string, number>,
  } = {},
) {
  const runs: (ScriptedRun & { readonly trial: Trial; readonly purpose: Purpose })[] = [];
  const budget = new AbortController();
  let begun = 0;
  const run = async (job: Job): Promise<Trial> => trialOf(script(runOf(job)), runOf(job).side, traces);
  const within = () => budget.signal;
  const queue: Queue = new Queue({
    session: { workers: { run }, interrupted: new AbortController().signal, seconds: 0, within },
    ...{ table: new Table(), jobs, budgetMs: Infinity, isSimulated: true },
    isOpening: () => begun < trials,
    mayProofsWait: () => questions.mayProofsWait,
  });
  const questions: Questions = new Questions({
    ...{ queue, accept, hasTwoValidators: true, smaller: () => [], log: () => {} },
    seen: new Seen({} as WrittenDocument, { program: {} } as NodeKind),
    measure: (measurement) => measure(queue, measurement),
  });
  queue.listeners.push(({ scenario, side, job, trial, purpose }) => {
    if (runs.push({ ...runOf(job), trial, purpose }) >= maxRuns) budget.abort();
    questions.take({ scenario, first: trial, seconds: lengths[runOf(job).scenario] ?? 1 }, side);
  });
  const ways = {
    mixed: () => scenarioNamed("mixed network", 0),
    acrossEpochs: () => scenarioNamed("mixed network across epochs", 0),
    upgradeOfAll: (rollback: boolean) => upgradeNamed(rollback ? "rollback" : "upgrade"),
    upgradeWithBlend: () => null,
  };
  questions.openCompatibility(ways, true);
  questions.decider.start();
  await questions.decider.settled(questions.compatibility?.mixing ?? []);
  while (begun < trials) {
    using turn = await queue.turn("trial");
    if (!turn) break;
    const scenario = scenarioNamed(`${++begun}`, begun);
    const side = questions.sharesChain ? "mixed" : "new";
    await turn.run({ job: scenario.jobFor(side, 1), side, scenario, onRefusal: asError });
  }
  await queue.finish();
  const entries = entriesFrom(questions, [], { accept, assumptions: {}, shown: String });
  const outcome = { entries, accept, pairs: [], doubts: [], trouble: null } as unknown as Outcome;
  return { runs, outcome };
}

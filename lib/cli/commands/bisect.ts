import { availableParallelism } from "node:os";
import { resolve } from "node:path";
import { invalidFlag } from "../../core/refusals.ts";
import { counted } from "../../model/evidence/text.ts";
import { ALL_BUGS } from "../../model/node/known-fault.ts";
import { chance } from "../../plan/shown.ts";
import { printable } from "../../report/printable.ts";
import { markedText } from "../../scenario/suite/outcome.ts";
import { rowsText } from "../../search/explore/results.ts";
import { clockInHeading } from "../../search/store/failure-file.ts";
import { checkOf } from "../../search/triage/identity.ts";
import { asError, inParallel, runsToRuleOut, type Trial } from "../../search/trial.ts";
import type { Job } from "../../search/workers/protocol.ts";
import type { Arguments } from "../arguments.ts";
import type { CommandDetail } from "../command.ts";
import { BISECT_SKIP, BISECT_STOP, EXIT, verdictExit } from "../exit-codes.ts";
import { PLAN_OPTIONS, readClock } from "../planning/plan-flags.ts";
import { NODE_KEYS, PROJECT_OPTIONS, SCENARIO_KEYS } from "../project/find.ts";
import { readFlag } from "../read-arguments.ts";
import { OUT_OPTION } from "../recorded/run-places.ts";
import { readCount } from "../running/batch.ts";
import { Session } from "../search/session.ts";
import { openSetting } from "../search/setting.ts";

const MARK_ADVICE =
  "  To find the commit that brought the expected failure, name its expectation with --expectation.\n";

/** Judges one commit for `git bisect run`. Only workers load the scenario, so its code can't choose the exit code. */
export const bisectCommand: CommandDetail = {
  options: [
    { flags: "--rate <percent>", summary: "The share of seeds with which a bad commit fails; 50% by default" },
    { flags: "--confidence <percent>", summary: "Probability that a bad commit is recognised; 95% by default" },
    { flags: "--expectation <name>", summary: "Count only failures of this check; others leave a run undecided" },
    { flags: "--jobs <n>", summary: "Make n runs at a time, at most one for each CPU; 1 by default" },
    ...PLAN_OPTIONS,
    OUT_OPTION,
    ...PROJECT_OPTIONS,
  ],
  fromProject: () => [
    ...NODE_KEYS,
    ...SCENARIO_KEYS,
    "backend",
    "profile",
    "seed",
    "duration",
    "strict",
    "failOnKnownBugs",
  ],
  examples: [
    ["bisect bug.scenario.ts --node-bin target/release/node", "exit with 0 if good, 1 if bad, and 125 if undecided"],
    ["bisect bug.scenario.ts --rate 20%", "call a commit good only after 14 passes"],
  ],
  async run(args, context) {
    const rate = readShare(args, "rate", 100) ?? 0.5;
    const needed = runsToRuleOut(rate, readShare(args, "confidence", 99.999));
    const jobs = Math.min(availableParallelism(), readCount(args, "jobs") ?? 1);
    const flags = [...PROJECT_OPTIONS, ...PLAN_OPTIONS]
      .map(readFlag)
      .flatMap(({ long, takes }) => args.values(long).map((value) => (takes ? `--${long}=${value}` : `--${long}`)));
    // No table lists the commits of a bisection, and a known race must not make a good one look bad.
    flags.push(`--tolerate-bug=${ALL_BUGS}`);
    const wanted = args.value("expectation");
    const failureIn = ({ failures }: Trial) =>
      failures.find(({ expectation }) => (wanted ?? expectation) === expectation);
    const isBad = (trial: Trial) => trial.marked?.state === "passed unexpectedly" || failureIn(trial) !== undefined;

    // A wrong flag or variable must stop git, so it is refused here and not in a worker.
    await openSetting({ flags, original: null }, context);
    const file = args.positionals[0] ?? "";
    // Use real time by default if the failure was found in real time: the fast clock may hide it, and every commit
    // would look good.
    const usual = clockInHeading(resolve(context.folder, file)) === "real" ? "real" : "fast if possible";
    await using session = new Session({ flags, original: null, clock: readClock(args) ?? usual }, args, context);
    const trials = await repeat(
      { type: "file", file, bisect: { expectation: wanted } },
      { needed, jobs, isBad },
      session,
    );
    const clock = trials.some(({ run }) => run?.clock) ? " on the fast clock" : "";
    const manner = clock + (trials.some(({ run }) => run?.proofs) ? " with dev proofs" : "");
    const bad = trials.find(isBad);
    const failure = bad && failureIn(bad);
    if (session.interrupts.first.aborted) return verdictExit("interrupted", session.interrupts.signal);
    const mistake = trials.find((trial) => trial.mistake)?.mistake;
    if (mistake !== undefined) {
      session.finish("STOP  this error would occur at every commit\n");
      context.errors.write(mistake);
      return BISECT_STOP;
    }
    if (failure) {
      const folder = bad.run?.folder && session.shown(bad.run.folder);
      const details = rowsText(
        [
          ["finding", failure.summary],
          ["evidence", folder, "whole"],
        ],
        context.output,
      );
      session.finish(`BAD  run ${trials.indexOf(bad) + 1} failed ${printable(checkOf(failure))}${manner}\n${details}`);
      return EXIT.failed;
    }
    if (bad?.marked) {
      const text = `run ${trials.indexOf(bad) + 1} ${printable(markedText(bad.marked))}`;
      session.finish(`BAD  ${text}${manner}\n${MARK_ADVICE}`);
      return EXIT.failed;
    }
    const others = trials.filter(({ verdict }) => verdict !== "passed");
    const passed = trials.length - others.length;
    const marked = trials.find((trial) => trial.marked)?.marked;
    if (passed >= needed && marked) {
      session.finish(`GOOD  ${counted(passed, "run")} ${printable(markedText(marked))}${manner}\n${MARK_ADVICE}`);
      return EXIT.passed;
    }
    if (passed >= needed) {
      const seeds = new Set(trials.flatMap(({ verdict, run }) => (verdict === "passed" ? [run?.document.seed] : [])));
      const odds = `a bad commit does that with probability ${chance((1 - rate) ** passed)}`;
      const how =
        seeds.size > 1
          ? `, each with another seed; ${odds}`
          : ` with the seed ${printable([...seeds].join(""))}; ${odds}, unless only other seeds show its bug`;
      session.finish(`GOOD  ${counted(passed, "run")} passed${manner}${how}\n`);
      return EXIT.passed;
    }
    const last = rowsText(
      others.slice(-1).map(({ verdict, why }) => [verdict, why]),
      context.output,
    );
    session.finish(
      `SKIP  ${passed} of ${counted(trials.length, "run")} passed${manner}, but a good commit needs ${needed}\n${last}`,
    );
    return BISECT_SKIP;
  },
};

/**
 * Repeats a file until `needed` runs have passed. Stops early if a run is bad or has an error, or if more than `needed`
 * runs are undecided.
 */
async function repeat(
  job: Omit<Extract<Job, { type: "file" }>, "round">,
  { needed, jobs, isBad }: { readonly needed: number; readonly jobs: number; isBad(trial: Trial): boolean },
  session: Session,
): Promise<readonly Trial[]> {
  const over = new AbortController();
  const signal = AbortSignal.any([over.signal, session.interrupts.first]);
  const trials: Trial[] = [];
  let [round, undecided] = [0, 0];
  // An expected failure counts as a pass, as in `run`, unless the user asks for the failures of one expectation.
  const asCounted = (trial: Trial): Trial => {
    if (job.bisect?.expectation !== undefined) return { ...trial, marked: undefined };
    return trial.marked?.state === "failed as expected" ? { ...trial, verdict: "passed", failures: [] } : trial;
  };
  session.status = () => `${trials.length - undecided} of ${counted(needed, "run")} passed`;
  await inParallel(jobs, async () => {
    while (!signal.aborted && round < needed + undecided) {
      const ran = session.workers.run({ ...job, round: ++round }, signal, (one) => isBad(asCounted(one)));
      const trial = await ran.then(asCounted, asError);
      if (trial.verdict === "interrupted") return;
      trials.push(trial);
      undecided += Number(trial.verdict !== "passed");
      if (isBad(trial) || trial.verdict === "error" || undecided > needed) over.abort();
    }
  });
  return trials;
}

/** Reads a percentage. The % sign is required, because 0.5 could also mean a half. @throws CodedError NR-CLI-VALUE */
function readShare(args: Arguments, flag: string, most: number): number | undefined {
  const written = args.value(flag);
  if (written === undefined) return undefined;
  const percent = Number(/^([\d.]+) ?%$/.exec(written)?.[1]);
  if (percent >= 0.1 && percent <= most) return percent / 100;
  throw invalidFlag(`--${flag}`, written, `Write a percentage from 0.1% to ${most}%, with its sign.`);
}

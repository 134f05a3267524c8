import { existsSync } from "node:fs";
import { isAbsolute, resolve } from "node:path";
import { CodedError } from "../../core/errors.ts";
import { invalidFlag } from "../../core/refusals.ts";
import { counted, duration } from "../../model/evidence/text.ts";
import { nodeKindHas } from "../../model/traits.ts";
import { withLaterOptions } from "../../plan/later-options.ts";
import { withProofs } from "../../plan/proofs.ts";
import { withCustomNodeKind } from "../../plan/topology/custom-node-kind.ts";
import { withNodeEnv } from "../../plan/topology/node-env.ts";
import { printable, printableJson } from "../../report/printable.ts";
import { type Row, rowsText, shrunkRows } from "../../search/explore/results.ts";
import { type Shrunk, shrinkInto } from "../../search/explore/shrinking.ts";
import { withRecordedActions } from "../../search/generate/actions.ts";
import { documentOf, fixedSchedule, withFaults } from "../../search/generate/document.ts";
import { Queue } from "../../search/runs/queue.ts";
import { Table } from "../../search/runs/table.ts";
import { withPlannedRestart } from "../../search/shrink/planned-restart.ts";
import { evidenceIn, FailureFile, freePath } from "../../search/store/failure-file.ts";
import { type Failure, failuresOf, published } from "../../search/triage/failure.ts";
import { bugOf, checkOf } from "../../search/triage/identity.ts";
import { testedBuild, tracedFailures } from "../../search/workers/remains.ts";
import { type RecordedRun, readRecordedRun } from "../../suites/recorded/recorded-run.ts";
import type { Arguments } from "../arguments.ts";
import { type CommandDetail, JSON_OPTION } from "../command.ts";
import type { CliContext } from "../context.ts";
import { EXIT, verdictExit } from "../exit-codes.ts";
import { NODE_ENV_OPTION, nodeEnvOf } from "../planning/node-env-flag.ts";
import { CLOCK_OPTION, PROOFS_OPTION, readClock, readProofs } from "../planning/plan-flags.ts";
import { nodeBinaryOf, PROGRAM_OPTIONS } from "../planning/program-flags.ts";
import { ProofPace } from "../planning/proof-pace.ts";
import { recordedScenario, SCENARIO_OPTION } from "../recorded/recorded-scenario.ts";
import { revealedPlan } from "../recorded/revealed-plan.ts";
import { findRunFolder, OUT_OPTION } from "../recorded/run-places.ts";
import { builtIn } from "../registry.ts";
import { searchClock } from "../search/clock.ts";
import { searchProofs } from "../search/proofs.ts";
import { JOBS_OPTION, readBudget, readPace, Session, usualBudgetMs } from "../search/session.ts";
import { flagsFor, isUnnamed, NO_CUSTOMS, needsOriginal, openSetting } from "../search/setting.ts";

/** Writes the smallest scenario that fails as a recorded run did. */
export const shrinkCommand: CommandDetail = {
  options: [
    { flags: "--budget <time>", summary: "How long to shrink; by default 5m in the simulation, else 1h" },
    { flags: "--to <file>", formerName: "save", summary: "The new scenario file; by default NAME-shrunk.scenario.ts" },
    { flags: "--expectation <name>", summary: "Keep the failure of this check, if several have failed" },
    JOBS_OPTION,
    CLOCK_OPTION,
    PROOFS_OPTION,
    ...PROGRAM_OPTIONS,
    NODE_ENV_OPTION,
    SCENARIO_OPTION,
    JSON_OPTION,
    OUT_OPTION,
  ],
  fromProject: () => [],
  examples: [
    ["shrink latest", "write the smallest scenario that fails as the newest run did"],
    ["shrink ./copied/run --budget 4h --to bug.scenario.ts", "shrink a run from CI, for up to four hours"],
  ],
  async run(args, context) {
    const askedMs = readBudget(args, "budget");
    const folder = await findRunFolder(args.positionals[0] ?? "", args, context);
    const recorded = readRecordedRun(folder);
    const { lock, events } = recorded;
    const { registry } = builtIn();
    const failures = failuresIn(recorded);
    if (!registry.deployers.has(lock.plan.deployer)) {
      const hint = "Run the scenario on a new network, and shrink that run.";
      throw new CodedError(
        "NR-SEARCH-RUN",
        `the run used the backend ${lock.plan.deployer}, which can't start networks`,
        { hint },
      );
    }
    const stored = withNodeEnv(withLaterOptions(revealedPlan(lock, context), registry), nodeEnvOf(args));
    // A run that demanded real proofs keeps them, because its failure may need them.
    const plan = withProofs(stored, readProofs(args) ?? (stored.proofs === "real" ? "real" : undefined));
    const path = savedPath(args, plan.name, context);
    const wanted = { folder, lock, subject: "parts of the plan are", place: args.value("scenario") };
    // Check that the run had a scenario file at all. Pod settings usually come from such a file, but a run of `demo`
    // has them without one.
    const hasFile =
      lock.environment.scenario !== undefined || [...plan.workloads, ...plan.expectations].some(({ custom }) => custom);
    const original = hasFile && needsOriginal(plan) ? (await recordedScenario(wanted, context)).scenario : null;
    const nodeBinary = nodeBinaryOf(args) ?? recordedProgram(recorded);
    const proofs = await searchProofs({ plan, nodeBinary }, null, builtIn(nodeBinary), context);
    const common = { flags: flagsFor(plan, args, context, nodeBinary), original, proofs };
    const setting = await openSetting(common, context);
    const nodeKind = withCustomNodeKind(registry, setting.original?.plan.customs ?? NO_CUSTOMS).nodeKinds.get(
      plan.nodeKind,
    );
    const withTraces = nodeKind ? tracedFailures({ folder, plan, events, report: recorded.report }, nodeKind) : [];
    const failure = chosenAmong(withTraces.length > 0 ? withTraces : failures, args.value("expectation"));
    const listed = withRecordedActions(documentOf(plan, setting.original?.plan.document, registry), events);
    const document = withPlannedRestart(withFaults(listed, fixedSchedule(plan, events)), failure, setting.planner);
    const resolved = setting.planner.resolve(document);
    const clock = await searchClock(readClock(args), resolved, setting.parts, context);
    const pace = readPace(
      args,
      plan,
      await new ProofPace(nodeBinary, registry, context).proofMs(withProofs(plan, resolved.plan.proofs)),
      clock,
    );
    const isSimulated = setting.isSimulated(plan);
    const budgetMs = askedMs ?? usualBudgetMs(isSimulated);

    await using session = new Session({ ...common, clock }, args, context, pace);
    const file = new FailureFile(path, failure, setting, session);
    file.evidence = evidenceIn(withTraces, failure, session.shown(folder));
    session.note(`shrinking ${checkOf(failure)} into ${file.shown}, for up to ${duration(budgetMs)}`);
    const queue = new Queue({ session, table: new Table(), jobs: pace.jobs, budgetMs, isSimulated });
    const onStatus = (status: () => string) => (session.status = status);
    const smallest = await shrinkInto(file, document, { session, setting, queue, jobs: pace.jobs, onStatus });
    session.status = () => "repeating the failure in real time";
    const shrunk = (await smallest.withRealTime) ?? smallest.shrunk;
    await queue.finish();
    file.writePage({ build: testedBuild(recorded.report, events), otherRuns: [session.shown(folder)], shrunk });
    if (queue.table.replaced) session.note(`warning: ${queue.table.replaced}, so the shrinking has ended`);
    const result = {
      v: 1,
      ...published(failure),
      file: file.shown,
      page: file.page,
      command: file.command,
      runs: session.workers.runs,
      seconds: session.seconds,
      ...shrunk,
    };
    session.finish(args.has("json") ? `${printableJson(result, 2)}\n` : resultText(file, shrunk, session));
    if (session.interrupts.first.aborted) return verdictExit("interrupted", session.interrupts.signal);
    return shrunk.rate.failed > 0 ? EXIT.passed : EXIT.inconclusive;
  },
};

/** @throws CodedError NR-CLI-VALUE */
function chosenAmong(failures: readonly Failure[], wanted: string | undefined): Failure {
  const namesOf = (one: Failure) => [one.expectation, checkOf(one), bugOf(one)];
  const having = (name: string) => failures.filter((one) => namesOf(one).includes(name));
  const [chosen] = wanted === undefined ? failures : having(wanted);
  if (chosen) return chosen;
  const shortest = failures.map((one) => namesOf(one).find((name) => having(name).length === 1) ?? bugOf(one));
  throw invalidFlag("--expectation", wanted, `These have failed: ${[...new Set(shortest)].join(", ")}.`);
}

/** @throws CodedError NR-SEARCH-RUN */
function failuresIn({ lock: { plan }, report, events }: RecordedRun): readonly Failure[] {
  const failures = failuresOf(report, { plan, events });
  if (failures.length > 0) return failures;
  throw new CodedError(
    "NR-SEARCH-RUN",
    `the verdict of run ${report.runId} is ${report.verdict}, but only a failed run can be shrunk`,
    {
      hint: "nomos-run list shows all runs, and nomos-run explore FILE looks for failures.",
    },
  );
}

/** Returns the program of a run's real nodes, if this machine has it. */
function recordedProgram({ lock: { plan }, report: { nodeKind, nodeProgram } }: RecordedRun): string | undefined {
  if (plan.programs) return isUnnamed(plan) ? plan.programs[0]?.source?.name : undefined;
  const path = nodeProgram?.program ?? "";
  return !nodeKindHas(nodeKind, "isEmbedded") && isAbsolute(path) && existsSync(path) ? path : undefined;
}

/** @throws CodedError NR-CLI-VALUE */
function savedPath(args: Arguments, name: string, { folder }: CliContext): string {
  const written = args.value("to");
  if (written === undefined) return freePath(folder, `${name}-shrunk`);
  const path = resolve(folder, written);
  if (!path.endsWith(".ts")) throw invalidFlag("--to", written, "Name a file such as bug.scenario.ts.");
  if (existsSync(path)) throw invalidFlag("--to", written, "That file exists. Remove it, or choose another name.");
  return path;
}

/** The first words of the title if no run reproduced the failure before shrinking began. */
const UNSHRUNK: Readonly<Record<Shrunk["end"], string>> = {
  lost: "Couldn't repeat",
  smallest: "Couldn't repeat",
  small: "Couldn't repeat",
  undecided: "Couldn't judge a repeat of",
  budget: "Had no time to shrink",
  interrupted: "Stopped before shrinking",
  edited: "Stopped before shrinking",
};

function resultText(
  { failure, command, page }: FailureFile,
  shrunk: Shrunk,
  { workers, seconds, context }: Session,
): string {
  const rows: Row[] = [
    ["finding", shrunk.shownBy?.summary ?? failure.summary],
    ...shrunkRows(shrunk),
    ["page", page, "whole"],
    ["evidence", shrunk.shownBy?.folder, "whole"],
    ["repeat", command, "whole"],
  ];
  const did = shrunk.rateBefore.failed > 0 ? "Shrank" : UNSHRUNK[shrunk.end];
  const title = `${did} ${checkOf(failure)} in ${counted(workers.runs, "run")} and ${duration(1_000 * seconds)}`;
  return `\n${printable(title)}\n${rowsText(rows, context.output)}`;
}

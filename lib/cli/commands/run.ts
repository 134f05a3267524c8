import { argumentError, optionError, unlessRefused } from "../../core/refusals.ts";
import type { Baseline } from "../../suites/baseline.ts";
import { forgetLastSuccess, readLastFailed } from "../../suites/last-call.ts";
import { takeShard } from "../../suites/shard.ts";
import { forgetShardRecord } from "../../suites/shard-record.ts";
import { givenTimes } from "../../suites/times.ts";
import type { Arguments } from "../arguments.ts";
import type { CommandDetail } from "../command.ts";
import type { CliContext } from "../context.ts";
import { notes, notesTo } from "../notes.ts";
import { hideOwnSecrets, ownSecrets } from "../own-secrets.ts";
import { IS_CHILD } from "../planning/idle-variables.ts";
import { PLAN_OPTIONS } from "../planning/plan-flags.ts";
import { type Invocation, prepareRuns } from "../planning/prepare-runs.ts";
import { namedBinaries, nodeBinaryOf } from "../planning/program-flags.ts";
import { SELECT_OPTIONS } from "../planning/select-tests.ts";
import { loadingContext, PROJECT_OPTIONS, withProject } from "../project/find.ts";
import { readArguments, readFlag } from "../read-arguments.ts";
import { outFolder, warnOfStrayRuns } from "../recorded/run-places.ts";
import { builtIn } from "../registry.ts";
import { BATCH_OPTIONS, readBatch } from "../running/batch.ts";
import { enterFolderOf, targetsNow } from "../running/last-failed.ts";
import { forgetNamedReports } from "../running/reporting.ts";
import { runAll } from "../running/run-all.ts";
import { LOOP_OPTIONS, RUN_OPTIONS, runSettings } from "../running/run-flags.ts";
import { readShard } from "../running/shard-flags.ts";

export const runCommand: CommandDetail = {
  options: [
    ...SELECT_OPTIONS,
    ...PROJECT_OPTIONS,
    ...PLAN_OPTIONS,
    ...RUN_OPTIONS,
    ...BATCH_OPTIONS,
    ...LOOP_OPTIONS,
    { flags: "--in-cluster", summary: "With --backend k8s, run this program as a Job next to the nodes" },
  ],
  examples: [
    ["scenarios/chaos.scenario.ts", "run it; exits with 0 if it passes"],
    ["run tests.scenario.ts#partition", "run one of several plans in a file"],
    ["run scenarios --tag @smoke --list", "list the tests of a folder that have this tag"],
    ["run a.scenario.ts b.scenario.ts", "run one after the other; the worst verdict counts"],
    ["run chaos.scenario.ts --profile fast --seed 7", "run in about a fifth of the time, with seed 7"],
    ["run chaos.scenario.ts --set wallets.count=80", "replace one field of the plan"],
    ["run chaos.scenario.ts --repeat 20 --until-failure", "at most 20 times, each with a different seed"],
    ["run chaos.scenario.ts --matrix wallets.count=50,80", "run once for each number of wallets"],
    ["run chaos.scenario.ts --matrix nodes=5,10,20", "run once for each number of nodes"],
    ["run scenarios --watch --backend sim", "run each file again when you save it"],
    ["run scenarios --shard 2/4", "make the second quarter of a folder's runs"],
    ["run load.scenario.ts --repeat 5 --baseline main", "exit with 1 if it is slower than the runs in main"],
  ],
  onRefused: (args, context) => args.has("list") || args.has("phrases") || forgetEarlier(args, context),
  async run(args, context) {
    const { round } = context;
    if (args.has("watch") && !round) return (await import("../running/watch/watch.ts")).watch(args, context);
    if (args.has("phrases")) return await (await import("../planning/list-tests.ts")).listPhrases(args, context);
    if (args.has("list")) return await list(args, context);
    // With --jobs, the parent keeps the record of the command.
    const isChild = context.env[IS_CHILD] !== undefined;
    if (args.positionals.length > 0) forgetEarlier(args, context);
    const part = readShard(args);
    const how = runSettings(args, context);
    const batch = readBatch(args);
    const earlier = args.has("times")
      ? givenTimes(args.values("times"), context.folder, notesTo(context.errors).warn, hideOwnSecrets)
      : undefined;
    const { calls, home } = args.has("last-failed")
      ? await failedCalls(args, how.out, context)
      : { calls: [{ args, fields: [] }], home: context };
    const [first] = calls;
    if (!first) return notes.info("all runs of the previous command passed, so there is nothing to repeat");
    checkFiles(first.args);
    forgetNamedReports(args, context);
    round?.begin(args.positionals, namedBinaries(args, context));
    const parts = builtIn(nodeBinaryOf(first.args));
    const baseline = await baselineOf(comparingArguments(args, calls), context);
    // With a single run, reuse the baseline's seed. Another seed would add noise, which one run per side can't
    // estimate.
    const drawnSeed = (batch.times === 1 ? baseline?.seed : undefined) ?? round?.seed;
    const tests = await prepareRuns(calls, { ...batch, drawnSeed, registry: parts.registry, context: home });
    const { prepared, leftOut } = tests;
    baseline?.check(
      prepared.map(({ resolved }) => resolved.plan.name),
      part !== undefined,
    );
    // Each skipped test is reported once, by the first shard.
    const skipped = (part?.index ?? 1) === 1 ? tests.skipped : [];
    const { runs, shard } = part
      ? takeShard(prepared, batch.times, part, context.folder, hideOwnSecrets, earlier)
      : { runs: prepared, shard: undefined };
    if (round && runs.length === 0) {
      round.ended([], []);
      return notes.info("no test of these files is selected and can run");
    }
    if (runs.length === 0) notes.info(`shard ${args.value("shard")} has no runs: the other shards make them all`);
    return runAll(
      runs,
      { ...how, inCluster: how.inCluster || first.args.has("in-cluster") },
      parts,
      loadingContext(first.args, home),
      isChild ? undefined : { ...batch, shard, baseline, leftOut, skipped, earlier },
    );
  },
};

const AS_COMMAND = { ...runCommand, name: "run", parameters: "<file>", summary: "" };

/** Removes the results of an earlier command. Otherwise they would be taken for this command's if it is refused. */
function forgetEarlier(args: Arguments, context: CliContext): void {
  forgetNamedReports(args, context);
  const out = unlessRefused(() => outFolder(args, context));
  if (out === undefined || args.has("last-failed")) return;
  if (context.env[IS_CHILD] === undefined) forgetLastSuccess(out);
  const part = unlessRefused(() => readShard(args));
  if (part) forgetShardRecord(out, part);
}

function checkFiles({ positionals }: Arguments): void {
  if (positionals.length === 0) throw argumentError("<...files> is missing", "Usage: nomos-run run <...files>");
}

async function list(args: Arguments, context: CliContext): Promise<void> {
  const other = ["last-failed", "shard"].find(args.has);
  if (other) throw optionError(`--list can't be used with --${other}`, "Remove one of them.");
  checkFiles(args);
  const { listTests } = await import("../planning/list-tests.ts");
  await listTests(args, builtIn(nodeBinaryOf(args)).registry, context);
}

/** `--last-failed` compares its runs as the previous command did, unless it has its own baseline. */
function comparingArguments(args: Arguments, calls: readonly Invocation[]): Arguments {
  const words = [...new Set(calls.flatMap(({ compared = [] }) => compared))];
  if (words.length === 0 || args.has("baseline")) return args;
  // Put the user's tolerances last, so that they override the recorded ones.
  return readArguments(AS_COMMAND, ["-", ...words, ...args.values("tolerance").map((one) => `--tolerance=${one}`)]);
}

async function baselineOf(args: Arguments, context: CliContext): Promise<Baseline | undefined> {
  if (args.has("baseline")) return await (await import("../running/baseline-flags.ts")).readBaseline(args, context);
  if (!args.has("tolerance")) return undefined;
  throw optionError("--tolerance needs --baseline", "Name the runs to compare with: --baseline RUN.");
}

/** Returns the commands that repeat the failed runs, and the environment of the folder in which they ran. */
async function failedCalls(
  args: Arguments,
  out: string,
  context: CliContext,
): Promise<{ calls: readonly Invocation[]; home: CliContext }> {
  const planFlags = [...PLAN_OPTIONS, ...SELECT_OPTIONS].map((option) => readFlag(option).long);
  const flag = ["matrix", "repeat", "until-failure", "shard", "preset", ...planFlags].find(args.has);
  const other = flag === undefined ? args.positionals[0] : `--${flag}`;
  if (other !== undefined) {
    throw optionError(
      `--last-failed can't be used with ${other}`,
      "--last-failed reuses the files, flags and seeds of the previous command.",
    );
  }
  warnOfStrayRuns(out, context);
  const owed = ownSecrets().reveal(readLastFailed(out), "the previous command");
  const home = enterFolderOf(owed, args, context);
  const calls = new Map<string, Invocation>();
  for (const { again, origin, ...rest } of owed) {
    const [, target = "", ...flags] = again;
    // Apply the project file again, because the recorded flags don't include the preset's variables.
    const { args: own } = await withProject(AS_COMMAND, readArguments(AS_COMMAND, again.slice(1)), home);
    for (const now of origin ? await targetsNow(target, origin, loadingContext(own, home)) : [target]) {
      const fields = rest.fields.map(
        ([name, value]) => [name, name === "file" && now !== target ? now : value] as const,
      );
      calls.set(JSON.stringify([now, flags, rest.rounds]), {
        ...rest,
        twins: origin?.twins,
        fields,
        args: { ...own, positionals: [now] },
      });
    }
  }
  return { calls: [...calls.values()], home };
}

import { sourcesOf } from "../../loader/kept-sources.ts";
import { allRefused, RefusedPlan } from "../../plan/problem.ts";
import { resolve } from "../../plan/resolve.ts";
import type { LeftOut } from "../../report/command-result.ts";
import { printable } from "../../report/printable.ts";
import type { Parts } from "../../run/start.ts";
import { type Arguments, readArguments, readFlag } from "../arguments.ts";
import type { CommandDetail } from "../command.ts";
import { notes, notesTo } from "../notes.ts";
import { ownSecrets } from "../own-secrets.ts";
import { IS_CHILD } from "../planning/idle-variables.ts";
import { type LoadedPlan, loadTarget, type Target, targetsOf } from "../planning/load-plans.ts";
import { PLAN_OPTIONS, planSettings } from "../planning/plan-flags.ts";
import { nodeBinaryOf } from "../planning/program-flags.ts";
import { outFolder } from "../recorded/run-places.ts";
import { argumentError, optionError } from "../refusals.ts";
import { builtIn } from "../registry.ts";
import { decidingWords, flagWords } from "../running/again.ts";
import type { Baseline } from "../running/baseline.ts";
import { BATCH_OPTIONS, type Batch, readBatch } from "../running/batch.ts";
import { forgetLastSuccess, type OwedRun, readLastFailed } from "../running/last-call.ts";
import type { PreparedRun } from "../running/prepared-run.ts";
import { forgetReports } from "../running/reporting.ts";
import { runAll } from "../running/run-all.ts";
import { LOOP_OPTIONS, RUN_OPTIONS, readReporters, runSettings } from "../running/run-flags.ts";
import { readShard, takeShard } from "../running/shard.ts";
import { forgetShardRecord } from "../running/shard-record.ts";
import { givenTimes } from "../running/times.ts";
import type { World } from "../world.ts";

export const runCommand: CommandDetail = {
  options: [
    ...PLAN_OPTIONS,
    ...RUN_OPTIONS,
    ...BATCH_OPTIONS,
    ...LOOP_OPTIONS,
    { flags: "--in-cluster", summary: "With --backend k8s, run this program as a Job next to the nodes" },
  ],
  examples: [
    ["scenarios/chaos.scenario.ts", "run it; exits with 0 if it passes"],
    ["run tests.scenario.ts#partition", "run one of several plans in a file"],
    ["run a.scenario.ts b.scenario.ts", "run one after the other; the worst verdict counts"],
    ["run chaos.scenario.ts --profile fast --seed 7", "run eight times as fast, with seed 7"],
    ["run chaos.scenario.ts --set wallets.count=80", "replace one field of the plan"],
    ["run chaos.scenario.ts --repeat 20 --until-failure", "at most 20 times, each with a different seed"],
    ["run chaos.scenario.ts --matrix wallets.count=50,80", "run once for each number of wallets"],
    ["run chaos.scenario.ts --matrix nodes=5,10,20", "run once for each number of nodes"],
    ["run scenarios --shard 2/4", "make the second quarter of a folder's runs"],
    ["run load.scenario.ts --repeat 5 --baseline main", "exit with 1 if it is slower than the runs in main"],
  ],
  async run(args, world) {
    // With --jobs, the parent keeps the record of the command.
    const isChild = world.env[IS_CHILD] !== undefined;
    if (!isChild && !args.has("last-failed") && args.positionals.length > 0) forgetLastSuccess(outFolder(args, world));
    if (args.positionals.length > 0) forgetReports(readReporters(args.values("reporter"), world));
    const part = readShard(args);
    if (part && !args.has("last-failed")) forgetShardRecord(outFolder(args, world), part);
    const how = runSettings(args, world);
    const batch = readBatch(args);
    const earlier = givenTimes(args, world);
    const calls = args.has("last-failed") ? failedCalls(args, how.out) : [{ args, fields: [] }];
    const [first] = calls;
    if (!first) return notes.info("all runs of the previous command passed, so there is nothing to repeat");
    if (first.args.positionals.length === 0) {
      throw argumentError("<...files> is missing", "Usage: nomos-run run <...files>");
    }
    forgetReports(how.reporters);
    const parts = builtIn(nodeBinaryOf(first.args));
    const baseline = await baselineOf(args, world);
    // With one run on each side, another seed would add noise that nothing can measure.
    const drawnSeed = batch.times === 1 ? baseline?.seed : undefined;
    // Plan everything before the first run starts, so that invalid plans are refused before anything happens.
    const leftOut: LeftOut[] = [];
    const planCall = (call: Call) => prepare(call, { ...batch, drawnSeed, leftOut }, parts, world);
    const prepared = (await allOrRefused(calls, planCall)).flat();
    baseline?.check(
      prepared.map(({ resolved }) => resolved.plan.name),
      part !== undefined,
    );
    const { runs, shard } = part
      ? takeShard(prepared, batch.times, part, world.folder, earlier)
      : { runs: prepared, shard: undefined };
    if (runs.length === 0) notes.info(`shard ${args.value("shard")} has no runs: the other shards make them all`);
    return runAll(runs, how, parts, world, isChild ? undefined : { ...batch, shard, baseline, leftOut, earlier });
  },
};

async function baselineOf(args: Arguments, world: World): Promise<Baseline | undefined> {
  if (args.has("baseline")) return (await import("../running/baseline.ts")).readBaseline(args, world);
  if (!args.has("tolerance")) return undefined;
  throw optionError("--tolerance needs --baseline", "Name the runs to compare with: --baseline RUN.");
}

/** The arguments of one invocation, with the matrix values that distinguish it from other runs. */
interface Call extends Omit<OwedRun, "again"> {
  readonly args: Arguments;
}

function failedCalls(args: Arguments, out: string): readonly Call[] {
  const planFlags = PLAN_OPTIONS.map((option) => readFlag(option).long);
  const flag = ["matrix", "repeat", "until-failure", "shard", ...planFlags].find(args.has);
  const other = flag === undefined ? args.positionals[0] : `--${flag}`;
  if (other !== undefined) {
    throw optionError(
      `--last-failed can't be used with ${other}`,
      "--last-failed reuses the files, flags and seeds of the previous command.",
    );
  }
  const command = { ...runCommand, name: "run", parameters: "<file>", summary: "" };
  const owed = ownSecrets().reveal(readLastFailed(out), "the previous command");
  return owed.map(({ again, ...rest }) => ({ ...rest, args: readArguments(command, again.slice(1)) }));
}

async function prepare(
  { args, fields, title, rounds }: Call,
  { cells, drawnSeed, leftOut }: Batch & { readonly drawnSeed: string | undefined; readonly leftOut: LeftOut[] },
  { registry }: Parts,
  world: World,
): Promise<readonly PreparedRun[]> {
  const settings = { ...planSettings(args, world), ...(drawnSeed !== undefined && { drawnSeed }) };
  const planCells = async ([target, loaded]: readonly [string, LoadedPlan]) => {
    const common = { scenario: loaded.scenario, scenarioDigest: loaded.digest, sources: sourcesOf(loaded, world.env) };
    return await allOrRefused(cells, (cell) => {
      const varied = cell.filter(({ path }) => path !== "seed");
      const variedWords = varied.flatMap(({ path, value }) => flagWords("set", `${path}=${value}`));
      const sets = [...(settings.sets ?? []), ...varied];
      const withSeed = (seed: string | undefined) => {
        const resolved = resolve(loaded.plan, { ...settings, seed, sets }, registry);
        const again = ["run", target, ...decidingWords(args, PLAN_OPTIONS, resolved.plan.seed), ...variedWords];
        return { resolved, again };
      };
      const seed = cell.find(({ path }) => path === "seed")?.value ?? settings.seed;
      const cellFields = cell.map(({ path, value }) => [path, value] as const);
      const withDrawnSeed = (drawn: string) =>
        resolve(loaded.plan, { ...settings, seed, sets, drawnSeed: drawn }, registry).plan;
      return {
        ...common,
        ...withSeed(seed),
        withSeed,
        withDrawnSeed,
        target,
        title,
        rounds,
        fields: [...fields, ...cellFields],
      };
    });
  };
  const leave = (one: LeftOut) => {
    leftOut.push(one);
    notesTo(world.errors).warn(printable(`${one.path} isn't run, because ${one.why}`));
  };
  const files = args.positionals.flatMap((written) => targetsOf(written, world, leave));
  const planFile = async (file: Target) =>
    allOrRefused(await loadTarget(file, settings, registry, world, leave), planCells);
  const byPlan = (await allOrRefused(files, planFile)).flat();
  const byName = Map.groupBy(byPlan, ([run]) => run?.resolved.plan.name);
  // CI servers drop test suites with duplicate names, so add the file name to tell such plans apart.
  return byPlan
    .flat()
    .map(({ target, ...run }) =>
      byName.get(run.resolved.plan.name)?.[1] ? { ...run, fields: [["file", target], ...run.fields] } : run,
    );
}

/** Plans every item, even if some are refused. @throws RefusedPlan with the problems of all items */
async function allOrRefused<Item, Planned>(
  items: readonly Item[],
  plan: (item: Item) => Planned | Promise<Planned>,
): Promise<readonly Planned[]> {
  const planned: Planned[] = [];
  const refused: RefusedPlan[] = [];
  for (const item of items) {
    try {
      planned.push(await plan(item));
    } catch (thrown) {
      if (!(thrown instanceof RefusedPlan)) throw thrown;
      refused.push(thrown);
    }
  }
  if (refused.length > 0) throw allRefused(refused);
  return planned;
}

import { CodedError } from "../../core/errors.ts";
import { sourcesOf } from "../../host/scenario-files/kept-sources.ts";
import { readEnvironment } from "../../plan/environment.ts";
import { allRefused, RefusedPlan } from "../../plan/problem.ts";
import { resolve } from "../../plan/resolve.ts";
import type { Fields } from "../../report/summary.ts";
import type { Parts } from "../../run/start.ts";
import { decidingWords, flagWords } from "../again.ts";
import { type Arguments, readArguments, readFlag } from "../arguments.ts";
import { BATCH_OPTIONS, type Batch, readBatch } from "../batch.ts";
import type { CommandDetail } from "../command.ts";
import { readLastFailed } from "../last-call.ts";
import { loadPlanFor } from "../load-plans.ts";
import { PLAN_OPTIONS, planSettings } from "../plan-flags.ts";
import { builtIn } from "../registry.ts";
import { type PreparedRun, runAll } from "../run-all.ts";
import { RUN_OPTIONS, runSettings } from "../run-flags.ts";
import type { World } from "../world.ts";

/** Runs scenario files. */
export const runCommand: CommandDetail = {
  options: [
    ...PLAN_OPTIONS,
    ...RUN_OPTIONS,
    ...BATCH_OPTIONS,
    { flags: "--in-cluster", summary: "With --deployer k8s, run this program as a Job next to the nodes" },
  ],
  examples: [
    ["scenarios/chaos.scenario.ts", "run it; exits with 0 if it passes"],
    ["run tests.scenario.ts#partition", "run one of several plans in a file"],
    ["run a.scenario.ts b.scenario.ts", "run one after the other; the worst verdict counts"],
    ["run chaos.scenario.ts --profile fast --seed 7", "in an eighth of the time, with seed 7"],
    ["run chaos.scenario.ts --set wallets.count=80", "replace one field of the plan"],
    ["run chaos.scenario.ts --repeat 20 --until-failure", "at most 20 times, each with another seed"],
    ["run chaos.scenario.ts --matrix wallets.count=50,80", "run once for each number of wallets"],
  ],
  async run(args, world) {
    const how = runSettings(args, readEnvironment(world.env), world);
    const batch = readBatch(args);
    const calls = args.has("last-failed") ? failedCalls(args, how.out) : [{ args, fields: [] }];
    const [first] = calls;
    if (!first) return world.errors.write("all runs of the last call passed, so there is nothing to repeat\n");
    if (first.args.positionals.length === 0) {
      throw new CodedError("NR-CLI-ARGUMENT", "<...files> is missing", { hint: "Usage: nomos-run run <...files>" });
    }
    const parts = builtIn(first.args.value("node-bin"));
    // Plan everything before the first run starts, so that invalid plans are refused before anything happens.
    const prepared = await allOrRefused(calls, (call) => prepare(call, batch, parts, world));
    return runAll(prepared.flat(), how, parts, world, batch);
  },
};

/** Files and flags to run, with the settings that already tell them from other runs. */
interface Call {
  readonly args: Arguments;
  readonly fields: Fields;
}

function failedCalls(args: Arguments, out: string): readonly Call[] {
  const flag = ["matrix", "repeat", "until-failure", ...PLAN_OPTIONS.map((option) => readFlag(option).long)].find(
    args.has,
  );
  const other = flag === undefined ? args.positionals[0] : `--${flag}`;
  if (other !== undefined) {
    throw new CodedError("NR-CLI-OPTION", `--last-failed can't be used with ${other}`, {
      hint: "It repeats the files, flags and seeds of the last call.",
    });
  }
  const command = { ...runCommand, name: "run", parameters: "<file>", summary: "" };
  return readLastFailed(out).map(({ again, fields }) => ({ args: readArguments(command, again.slice(1)), fields }));
}

async function prepare(
  { args, fields }: Call,
  { cells }: Batch,
  { registry }: Parts,
  world: World,
): Promise<readonly PreparedRun[]> {
  const settings = planSettings(args, readEnvironment(world.env));
  const byFile = await allOrRefused(args.positionals, async (target) => {
    const loaded = await loadPlanFor(target, settings, registry, world);
    const common = { scenario: loaded.scenario, scenarioDigest: loaded.digest, sources: sourcesOf(loaded, world.env) };
    return await allOrRefused(cells, (cell) => {
      const sets = cell.filter(({ path }) => path !== "seed");
      const withSeed = (seed: string | undefined) => {
        const resolved = resolve(
          loaded.plan,
          { ...settings, seed, sets: [...(settings.sets ?? []), ...sets] },
          registry,
        );
        const varied = sets.flatMap(({ path, value }) => flagWords("set", `${path}=${value}`));
        return {
          resolved,
          again: ["run", target, ...decidingWords(args, PLAN_OPTIONS, resolved.plan.seed), ...varied],
        };
      };
      const seed = cell.find(({ path }) => path === "seed")?.value ?? settings.seed;
      return {
        ...common,
        ...withSeed(seed),
        withSeed,
        target,
        fields: [...fields, ...cell.map(({ path, value }) => [path, value] as const)],
      };
    });
  });
  const byName = Map.groupBy(byFile, ([run]) => run?.resolved.plan.name);
  // Build servers keep only the first of equal names.
  return byFile
    .flat()
    .map(({ target, ...run }) =>
      byName.get(run.resolved.plan.name)?.[1] ? { ...run, fields: [["file", target], ...run.fields] } : run,
    );
}

/** Plans each item. @throws RefusedPlan with the problems of all */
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

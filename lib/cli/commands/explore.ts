import { statSync } from "node:fs";
import { resolve as absolute } from "node:path";
import { digestOf } from "../../core/canonical-json.ts";
import { attempt } from "../../host/files/attempt.ts";
import { readTarget } from "../../loader/loader.ts";
import type { Registry } from "../../model/registry.ts";
import { nodeKindHas } from "../../model/traits.ts";
import { type Settings } from "../../plan/choose.ts";
import { problemLine, RefusedPlan } from "../../plan/problem.ts";
import { type ResolvedPlan, resolve } from "../../plan/resolve.ts";
import type { WrittenPlan } from "../../plan/written.ts";
import { printableJson } from "../../report/printable.ts";
import { documentOf, withFaults } from "../../search/document.ts";
import { spaceOf } from "../../search/space.ts";
import type { Arguments } from "../arguments.ts";
import { type CommandDetail, JSON_OPTION, without } from "../command.ts";
import { verdictExit } from "../exit-codes.ts";
import { loadPlanFor } from "../planning/load-plans.ts";
import { PLAN_OPTIONS, planSettings } from "../planning/plan-flags.ts";
import { nodeBinaryOf } from "../planning/program-flags.ts";
import { OUT_OPTION, outFolder } from "../recorded/run-places.ts";
import { valueError } from "../refusals.ts";
import { builtIn } from "../registry.ts";
import { readCount } from "../running/batch.ts";
import { readShard, SHARED_SEED, sharedDigest } from "../running/shard.ts";
import { Exploration } from "../search/exploring.ts";
import { exploreResult, exploreText } from "../search/results.ts";
import { JOBS_OPTION, readBudget, readJobs, Session, usualBudgetMs } from "../search/session.ts";
import { flagsFor, needsOriginal, openSetting } from "../search/setting.ts";
import { forgetShardResult, writeShardResult } from "../search/shard-results.ts";
import type { World } from "../world.ts";

/** Runs random variations of a scenario, and saves the smallest form of each failure. */
export const exploreCommand: CommandDetail = {
  options: [
    { flags: "--budget <time>", summary: "How long to search; by default 5m in the simulation, else 1h" },
    { flags: "--trials <n>", summary: "End after n trials; without --budget, there is then no time limit" },
    { flags: "--until-failure", summary: "End the search at its first failure" },
    {
      flags: "--shrink-budget <time>",
      summary: "How long to shrink each failure; by default 5m or 1h too, and 0s skips it",
    },
    {
      flags: "--to <folder>",
      formerName: "save",
      summary: "Folder of the failing scenarios; by default NAME.failures beside the file",
    },
    { flags: "--shard <i/n>", summary: "Make only part i of n of the trials" },
    JOBS_OPTION,
    {
      flags: "--backend <name>",
      formerName: "deployer",
      summary: "Backend that the nodes run on; by default sim for embedded nodes, else local",
    },
    ...without(PLAN_OPTIONS, "backend", "strict"),
    JSON_OPTION,
    OUT_OPTION,
  ],
  examples: [
    ["explore chaos.scenario.ts", "search for five minutes; exits with 1 if a trial fails"],
    ["explore chaos.scenario.ts --trials 4000 --seed 7 --shard 2/4", "make a quarter of 4,000 trials"],
    ["explore chaos.scenario.ts --node-bin ./node --budget 8h", "search on real nodes overnight"],
  ],
  async run(args, world) {
    const [budgetMs, shrinkMs] = [readBudget(args, "budget"), readBudget(args, "shrink-budget")];
    const trials = readCount(args, "trials") ?? Infinity;
    const shard = readShard(args) ?? { index: 1, count: 1 };
    const saved = savedFolder(args, world);
    const settings = planSettings(args, world);
    const { registry } = builtIn(nodeBinaryOf(args));
    const loaded = await loadPlanFor(args.positionals[0] ?? "", settings, registry, world);
    const resolved = simulatedIfPossible(loaded.plan, settings, registry);
    const { plan } = resolved;
    const common = { flags: flagsFor(plan, args, world), original: needsOriginal(plan) ? loaded.scenario : null };
    const setting = await openSetting(common, world);
    const isSimulated = setting.isSimulated(plan);
    const document = documentOf(plan, setting.original?.plan.document, registry);
    const space = spaceOf(document, resolved, loaded.plan.document.explore ?? {}, isSimulated);
    const jobs = readJobs(args, plan);
    const out = outFolder(args, world);
    forgetShardResult(out, plan.name, shard);

    await using session = new Session(common, args, world);
    session.note(
      `exploring ${plan.name}: ${plan.nodeKind} nodes on ${plan.deployer}, ${jobs} at a time, seed ${plan.seed}`,
    );
    const search = new Exploration({
      session,
      setting,
      space,
      jobs,
      trials,
      shard,
      saved,
      out,
      seed: plan.seed,
      budgetMs: budgetMs ?? (args.has("trials") ? Infinity : usualBudgetMs(isSimulated)),
      untilFailure: args.has("until-failure"),
    });
    if (space.faults.length === 0)
      session.note("no faults are drawn; .exploreWith({ faultCount: [1, 3] }) asks for some");
    const lengthens = { lengthens: space.lengthens };
    for (const warning of setting.planner.resolve(withFaults(space.base, []), lengthens).warnings)
      session.note(`warning: ${problemLine(warning)}`);
    await search.runSaved();
    await search.search();
    await search.shrink(shrinkMs ?? usualBudgetMs(isSimulated));
    const result = exploreResult(search);
    session.finish(args.has("json") ? `${printableJson(result, 2)}\n` : exploreText(result, world.output));
    if (args.has("shard")) {
      const shared = simulatedIfPossible(loaded.plan, { ...settings, drawnSeed: SHARED_SEED }, registry).plan;
      writeShardResult(out, {
        ...result,
        of: digestOf([loaded.digest, String(trials), sharedDigest(shared, world.folder)]),
      });
    }
    return verdictExit(result.verdict, session.interrupts.signal);
  },
};

function simulatedIfPossible(written: WrittenPlan, settings: Settings, registry: Registry): ResolvedPlan {
  const usual = resolve(written, settings, registry);
  if (usual.sources.overrideOf("deployer") || !nodeKindHas(usual.plan.nodeKind, "isEmbedded")) return usual;
  try {
    return resolve(written, { ...settings, deployer: "sim" }, registry);
  } catch (thrown) {
    if (thrown instanceof RefusedPlan) return usual;
    throw thrown;
  }
}

/** @throws CodedError NR-CLI-VALUE */
function savedFolder(args: Arguments, { folder }: World): string {
  const { path, name } = readTarget(args.positionals[0] ?? "", folder);
  const usual = `${path.replace(/(\.scenario)?\.\w+$/, "")}${name ? `.${name}` : ""}.failures`;
  const saved = absolute(folder, args.value("to") ?? usual);
  if (attempt(() => statSync(saved))?.isDirectory() ?? true) return saved;
  throw valueError(`${saved} is not a folder`, "Name a folder for the failing scenarios with --to.");
}

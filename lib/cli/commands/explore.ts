import { existsSync } from "node:fs";
import { resolve as absolute, join, relative } from "node:path";
import { digestOf } from "../../core/canonical-json.ts";
import { unlessRefused, valueError } from "../../core/refusals.ts";
import { JOB_WORKERS } from "../../deployers/kubernetes/jobs/job-variables.ts";
import { isSummaryPage, removeOwnFile } from "../../host/files/own-files.ts";
import { obstacleTo } from "../../host/files/paths.ts";
import { SEARCH_PAGE } from "../../host/run-folder/latest.ts";
import { counted } from "../../model/evidence/text.ts";
import type { Registry } from "../../model/registry.ts";
import { kindName, nodeKindHas } from "../../model/traits.ts";
import type { SetField, Settings } from "../../plan/inputs.ts";
import { problemLine } from "../../plan/problem.ts";
import { isRequested } from "../../plan/request.ts";
import { type ResolvedPlan, resolve } from "../../plan/resolve.ts";
import type { WrittenPlan } from "../../plan/written.ts";
import { RefusedPlan } from "../../plan/written.ts";
import { printable } from "../../report/printable.ts";
import { readTarget } from "../../scenario/loader/loader.ts";
import { beginWithChanges, changedCode } from "../../search/compare/changed-code.ts";
import { comparisonPage } from "../../search/compare/text.ts";
import { Exploration } from "../../search/explore/exploring.ts";
import { SearchLines } from "../../search/explore/lines.ts";
import { buildMark, calmNetwork, limitsOfBuild } from "../../search/explore/subject.ts";
import { documentOf, withFaults } from "../../search/generate/document.ts";
import { spaceOf } from "../../search/generate/space.ts";
import { carriedThemes } from "../../search/generate/themes/carried.ts";
import { unchangedJob } from "../../search/generate/unchanged.ts";
import { hasForeignCoverage, Memory } from "../../search/store/memory.ts";
import { forgetShardResult, outdateShardResult, writeShardResult } from "../../search/store/shard-results.ts";
import { checkWritable } from "../../search/store/stored-file.ts";
import { SHARED_SEED, sharedDigest } from "../../suites/shard.ts";
import type { Arguments } from "../arguments.ts";
import { isCi } from "../ci.ts";
import { type CommandDetail, JSON_OPTION, without } from "../command.ts";
import type { CliContext } from "../context.ts";
import { verdictExit } from "../exit-codes.ts";
import { notesTo } from "../notes.ts";
import { hideOwnSecrets } from "../own-secrets.ts";
import { loadPlanFor } from "../planning/load-plans.ts";
import { PLAN_OPTIONS, planSettings } from "../planning/plan-flags.ts";
import { nodeBinaryOf } from "../planning/program-flags.ts";
import { canLookAt, ProofPace } from "../planning/proof-pace.ts";
import { NODE_KEYS, PROJECT_OPTIONS, SCENARIO_KEYS } from "../project/find.ts";
import { projectFolder } from "../project/place.ts";
import { OUT_OPTION, outFolder } from "../recorded/run-places.ts";
import { builtIn } from "../registry.ts";
import { readCount } from "../running/batch.ts";
import { readShard } from "../running/shard-flags.ts";
import {
  AGAINST_OPTIONS,
  checkOldBuild,
  forgetComparison,
  forgetPassedComparison,
  NEW_BUILD,
  onlyOfNewBuild,
  publishComparison,
  readOldBuild,
  searchResult,
  withBugPages,
} from "../search/against.ts";
import { hasRealNodes, searchClock } from "../search/clock.ts";
import { panelOf, serveSearch } from "../search/live.ts";
import { searchOutput } from "../search/output.ts";
import { followHistory, GrowingPage } from "../search/page.ts";
import { searchProofs } from "../search/proofs.ts";
import { JOBS_OPTION, readBudget, readPace, Session, usualBudgetMs } from "../search/session.ts";
import { flagsFor, needsOriginal, openSetting } from "../search/setting.ts";
import { untilSignal } from "../until-signal.ts";

const FINDINGS = "nomos-findings";
/**
 * A search with dev proofs and at least this budget also runs some trials with real proofs, which have their own bugs.
 */
const REAL_PROOFS_FROM_MS = 3_600_000;

/** Runs random scenarios, or variations of a given one, and saves the smallest form of each failure. */
export const exploreCommand: CommandDetail = {
  options: [
    ...AGAINST_OPTIONS,
    { flags: "--budget <time>", summary: "How long to search; by default 5m in the simulation, else 1h" },
    { flags: "--trials <n>", summary: "End after n trials; without --budget, there is then no time limit" },
    { flags: "--until-failure", summary: "End the search at its first failure" },
    {
      flags: "--shrink-budget <time>",
      summary:
        "How long to shrink each finding; 0s skips it. The default is 5m in the simulation, else 1h. A search without a scenario file shrinks within --budget",
    },
    {
      flags: "--to <folder>",
      formerName: "save",
      summary: "Folder of the findings; by default nomos-findings, or NAME.failures beside the file",
    },
    { flags: "--shard <i/n>", summary: "Split the trials into n parts, and run only part i" },
    JOBS_OPTION,
    { flags: "--in-cluster", summary: "Search in a Kubernetes cluster, with --jobs workers; by default 4" },
    {
      flags: "--backend <name>",
      formerName: "deployer",
      summary: "Backend that the nodes run on; by default sim for embedded nodes, else local",
    },
    ...without(PLAN_OPTIONS, "backend", "strict"),
    ...PROJECT_OPTIONS,
    { flags: "--ui", summary: "Serve a live page during the search, and afterwards until Ctrl-C, except in CI" },
    { flags: "--verbose", summary: "Also show what the search has covered, its leads, and each finding in full" },
    JSON_OPTION,
    OUT_OPTION,
  ],
  // The project's seed is left out, because it would make every search run the same trials.
  fromProject: ({ positionals }) => [
    ...NODE_KEYS,
    "backend",
    "profile",
    "failOnKnownBugs",
    "accept",
    ...(positionals.length > 0 ? SCENARIO_KEYS : []),
  ],
  examples: [
    ["explore --node-bin ./node --budget 8h", "search a real node overnight, with all that it can carry"],
    ["explore --node-bin ./mine --against ./main --budget 20m", "fail only on bugs that the old build doesn't have"],
    ["explore chaos.scenario.ts", "search for five minutes; exits with 1 if a trial fails"],
    ["explore chaos.scenario.ts --trials 4000 --seed 7 --shard 2/4", "make a quarter of 4,000 trials"],
    ["explore --backend k8s --in-cluster --jobs 20", "search in a cluster, with 20 networks at a time"],
  ],
  onRefused: forgetSuccess,
  run: (args, context) =>
    explore(args, context).catch((thrown: unknown) => {
      forgetSuccess(args, context);
      throw thrown;
    }),
};

/**
 * Removes the pages of an earlier search that passed, so that they aren't taken for the result if this search ends with
 * an error. Earlier findings stay, so that a mistyped command deletes none.
 */
function forgetSuccess(args: Arguments, context: CliContext): void {
  unlessRefused(() => {
    const out = outFolder(args, context);
    removeOwnFile(join(out, SEARCH_PAGE), (text) => isSummaryPage(text) && text.includes("<title>passed: "));
    if (args.has("against")) forgetPassedComparison(out);
    outdateShardResult(out, targetOf(args, context), readShard(args) ?? { index: 1, count: 1 });
  });
}

/** Returns the normalised path of a search's file, so that different spellings of the path are equal. */
function targetOf({ positionals: [file] }: Arguments, { folder }: CliContext): string {
  return file === undefined ? "" : relative(folder, absolute(folder, file));
}

async function explore(all: Arguments, context: CliContext): Promise<number> {
  const client = all.has("in-cluster") ? await import("../search/cluster/client.ts") : null;
  const args = client?.trialArguments(all, context) ?? all;
  const [askedMs, shrinkMs] = [readBudget(args, "budget"), readBudget(args, "shrink-budget")];
  const trials = readCount(args, "trials") ?? Infinity;
  const shard = readShard(args) ?? { index: 1, count: 1 };
  const saved = savedFolder(args, context);
  const [file] = args.positionals;
  const old = readOldBuild(args, context);
  const given = planSettings(args, context);
  const parts = builtIn(nodeBinaryOf(args));
  const { registry } = parts;
  const loaded = file === undefined ? null : await loadPlanFor(file, given, registry, context);
  const { written, settings } = loaded
    ? { written: loaded.plan, settings: given }
    : calmNetwork(given, registry, old !== null);
  // The simulation can't run an old build.
  const resolveFor = old ? resolve : simulatedIfPossible;
  const asked = resolveFor(written, settings, registry).plan;
  // With --in-cluster, this value is only a placeholder, because the Kubernetes Job chooses the proofs itself.
  const proofs = client
    ? "real"
    : await searchProofs({ plan: asked, nodeBinary: given.nodeBinary }, old, parts, context);
  const proofPace = new ProofPace(given.nodeBinary, registry, context);
  const pacedWith = async (chosen: Partial<Settings>) => {
    const resolveWith = (more: readonly SetField[]) =>
      resolveFor(written, { ...settings, ...chosen, sets: [...(settings.sets ?? []), ...more] }, registry);
    return resolveWith(client ? [] : await proofPace.slots(resolveWith));
  };
  const resolved = await pacedWith({ wantsDevProofs: proofs !== "real" });
  const { plan } = resolved;
  // With --in-cluster, this value is only a placeholder, because the Kubernetes Job chooses the clock itself.
  const clock = client ? "real" : await searchClock(given.clock, resolved, parts, context);
  const common = {
    clock,
    proofs,
    flags: flagsFor(plan, args, context),
    original: loaded && needsOriginal(plan) ? loaded.scenario : null,
    judgesStart: !loaded,
    isCompared: old !== null,
  };
  const setting = await openSetting(common, context);
  const isSimulated = setting.isSimulated(plan);
  const documentFor = (one: ResolvedPlan) => documentOf(one.plan, setting.original?.plan.document, registry);
  const document = documentFor(resolved);
  const canLook = !client && context.env[JOB_WORKERS] === undefined && canLookAt(plan, registry);
  const ofOld = old && checkOldBuild(old, { plan, document, setting, isInCluster: client !== null }, context);
  const build = canLook && !loaded && (await limitsOfBuild(setting.planner.kindOf(resolved), plan, ofOld));
  const spaceFor = (one: ResolvedPlan) => ({
    ...spaceOf(documentFor(one), one, written.document.explore ?? {}, isSimulated),
    ...(build && { build }),

    isOnFastClock: clock !== "real",
  });
  const space = spaceFor(resolved);
  const out = outFolder(args, context);

  if (old) forgetComparison(out);
  const budgetMs = askedMs ?? (args.has("trials") ? Infinity : usualBudgetMs(isSimulated));
  if (client) {
    const { options } = exploreCommand;
    return await client.exploreInCluster({ args: all, options, plan, loaded, registry, saved, out, budgetMs }, context);
  }
  const job = context.env[JOB_WORKERS] === undefined ? null : await import("../search/cluster/runner.ts");
  const pace = job ? await job.paceInJob(context) : readPace(args, plan, await proofPace.proofMs(plan), clock);
  const { jobs } = pace;
  const carried = loaded ? undefined : carriedThemes(space, setting.planner);
  const subject = `${plan.nodeKind} on ${plan.deployer}`;
  if (!loaded) checkWritable(saved);
  const memory = loaded
    ? memoryIfPossible(saved, plan.name, context)
    : new Memory(saved, subject, await buildMark(resolved, parts));
  const earlierRuns = forgetShardResult(out, plan.name, shard);
  const look = canLook ? await import("../node-doctor/first-look.ts") : null;
  const differences = (await look?.differencesOf({ plan, nodeBinary: given.nodeBinary }, context, clock)) ?? {};
  await look?.probeBuilds({ plan, nodeBinary: given.nodeBinary }, context);
  if (ofOld) await look?.probeBuilds({ plan: ofOld, nodeBinary: undefined }, context);
  const hasTimeForRealProofs = proofs === "dev" && budgetMs >= REAL_PROOFS_FROM_MS && budgetMs < Infinity;
  const withRealProofs = hasTimeForRealProofs ? spaceFor(await pacedWith({ proofs: "real" })) : undefined;

  const isAltered = hasRealNodes(plan) && (clock !== "real" || proofs === "dev");
  const unchanged =
    isAltered && shard.index === 1 ? unchangedJob(space.base, setting.planner, proofs === "dev") : undefined;
  const requested = loaded ? plan.expectations.filter((check) => isRequested(check, registry.expectations)) : [];

  await using session = new Session(common, args, context, pace);
  // The workers of a Kubernetes Job write line counts to their own disks, where this process can't read them.
  const tools = { env: context.env, signal: session.interrupts.second };
  if (!job)
    session.workers.lines = new SearchLines(session, { name: plan.name, saved, out, shard: readShard(args) }, tools);
  const what = carried ? counted(carried.themes.length, "theme") : plan.name;
  const atOnce = `${pace.admit && jobs > 1 ? "up to " : ""}${jobs} at a time${clock === "real" ? "" : " on the fast clock"}`;
  const nodes = `${kindName(plan.nodeKind)} nodes${proofs === "real" ? "" : " with dev proofs"}`;
  session.note(`exploring ${what}: ${nodes} on ${plan.deployer}, ${atOnce}, seed ${plan.seed}`);
  const search = new Exploration({
    session,
    setting,
    space,
    withRealProofs,
    unchanged,
    checks: requested.map(({ name }) => name),
    jobs,
    trials,
    shard,
    saved,
    out,
    seed: plan.seed,
    carried,
    differences,
    memory,
    budgetMs,
    shrinkMs: shrinkMs ?? (loaded || budgetMs === Infinity ? usualBudgetMs(isSimulated) : undefined),
    untilFailure: args.has("until-failure"),
    isUnguided: given.environment?.values.unguided,
    subject: loaded ? plan.name : subject,
    against: old ? { builds: { old, new: NEW_BUILD }, accept: args.values("accept") } : undefined,
  });
  const { comparison } = search;
  if (space.faults.length === 0)
    session.note("no faults are drawn; .exploreWith({ faultCount: [1, 3] }) asks for some");
  const lengthens = { lengthens: space.lengthens };
  for (const warning of setting.planner.resolve(withFaults(space.base, []), lengthens).warnings)
    session.note(`warning: ${problemLine(warning)}`);
  await comparison?.begin();
  const assumptions = comparison
    ? await onlyOfNewBuild(differences, comparison, { document, setting }, context, clock)
    : {};
  const history = followHistory(search, plan);
  const soFar = () => ({ ...searchResult(search, assumptions, args), history: history() });
  // Inside a Kubernetes Job, write no page: the command on the user's machine writes it.
  await using page = job ? null : new GrowingPage(search, soFar, context);
  using server = page && args.has("ui") ? await serveSearch(page) : null;
  if (server) session.note(`watch the search at ${server.url}`);
  session.panel = () => panelOf(search);
  if (comparison) await beginWithChanges(comparison, search, { ...tools, signal: session.interrupted });
  await search.runSaved();
  await search.search();
  await session.workers.lines?.finish();
  await search.shrink();
  const changed = comparison && (await changedCode(comparison, session.workers.lines?.counts.stored ?? [], tools));
  const result = withBugPages(searchResult(search, assumptions, args, changed), search);
  const recorded = { ...result, history: history() };
  const shownPage = page && (await page.finish(recorded)) ? session.shown(page.path) : null;
  if (job) job.leaveResult(recorded);
  else session.finish(searchOutput(result, args.has("json"), context.output, shownPage));
  if (result.comparison && !job && !args.has("shard"))
    publishComparison(comparisonPage(result.comparison, result), out, context);
  if (args.has("shard")) {
    const shared = resolveFor(written, { ...settings, drawnSeed: SHARED_SEED }, registry).plan;
    const against = result.comparison ? [result.comparison.builds] : [];
    writeShardResult(
      out,
      {
        ...recorded,
        target: targetOf(args, context),
        keptRuns: [...earlierRuns, ...session.workers.keptRuns],
        of: digestOf([
          loaded?.digest ?? "",
          String(trials),
          sharedDigest(shared, context.folder, hideOwnSecrets),
          ...against,
        ]),
      },
      hideOwnSecrets,
    );
  }
  const exit = verdictExit(result.verdict, session.interrupts.signal);
  if (server && !session.interrupted.aborted && !isCi(context.env)) {
    await session[Symbol.asyncDispose]();
    await untilSignal(`the page is available at ${server.url} until Ctrl-C`, context);
  }
  return exit;
}

/**
 * Opens the stored coverage and findings. A search with a file goes on without them if another tool owns coverage.json.
 */
function memoryIfPossible(saved: string, name: string, { errors }: CliContext): Memory | undefined {
  if (!hasForeignCoverage(saved)) return new Memory(saved, name, "");
  notesTo(errors).warn(
    printable(
      `${saved}/coverage.json belongs to another tool, so the search can't record the bug of each finding; use another folder with --to`,
    ),
  );
  return undefined;
}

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
function savedFolder(args: Arguments, { folder }: CliContext): string {
  const [file] = args.positionals;
  const { path, name } = readTarget(file ?? "", folder);
  const beside = `${path.replace(/(\.scenario)?\.\w+$/, "")}${name ? `.${name}` : ""}.failures`;
  // If the working folder already has findings, keep using it, so that they still run first.
  const home = existsSync(absolute(folder, FINDINGS)) ? folder : projectFolder(args, folder);
  const usual = file === undefined ? absolute(home, FINDINGS) : beside;
  const saved = absolute(folder, args.value("to") ?? usual);
  const obstacle = obstacleTo(saved);
  if (obstacle === undefined) return saved;
  throw valueError(`${obstacle} is not a folder`, "Name a folder for the failing scenarios with --to.");
}

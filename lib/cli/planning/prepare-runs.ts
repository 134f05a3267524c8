/** Turns the tests that a command selects into runs. All are planned before the first starts. */

import { relative } from "node:path";
import { optionError } from "../../core/refusals.ts";
import { quoteWord } from "../../host/programs/command-words.ts";
import { few } from "../../model/evidence/text.ts";
import type { Registry } from "../../model/registry.ts";
import type { SetField, Settings } from "../../plan/inputs.ts";
import { resolve } from "../../plan/resolve.ts";
import { allRefused, RefusedPlan } from "../../plan/written.ts";
import type { LeftOut } from "../../report/command-result.ts";
import { printable } from "../../report/printable.ts";
import { sourcesOf } from "../../scenario/loader/kept-sources.ts";
import { Skips } from "../../scenario/suite/skips.ts";
import type { Skipped } from "../../scenario/suite/test.ts";
import type { OwedRun } from "../../suites/last-call.ts";
import type { PreparedRun } from "../../suites/prepared-run.ts";
import type { Arguments } from "../arguments.ts";
import type { CliContext } from "../context.ts";
import { notesTo } from "../notes.ts";
import { ownSecrets } from "../own-secrets.ts";
import { loadingContext, PROJECT_OPTIONS } from "../project/find.ts";
import { projectFolder } from "../project/place.ts";
import { decidingWords, flagWords } from "../running/again.ts";
import type { Batch } from "../running/batch.ts";
import { variablesOf } from "./file-variables.ts";
import { IS_CHILD } from "./idle-variables.ts";
import { PLAN_OPTIONS, planSettings } from "./plan-flags.ts";
import { nodeBinaryOf } from "./program-flags.ts";
import { canLookAt, ProofPace, withSlotsListed } from "./proof-pace.ts";
import { noTestsError, type Selected, selectTests } from "./select-tests.ts";

/** The arguments of one invocation, with the matrix values that distinguish it from other runs. */
export interface Invocation extends Omit<OwedRun, "again"> {
  /** The number of tests in the file that share the title, if an earlier command has counted them. */
  readonly twins?: number | undefined;
  readonly args: Arguments;
}

interface Circumstances extends Pick<Batch, "cells" | "jobs"> {
  /** Replaces the random seed. */
  readonly drawnSeed: string | undefined;
  readonly registry: Registry;
  readonly context: CliContext;
}

interface Prepared {
  readonly prepared: readonly PreparedRun[];
  readonly skipped: readonly Skipped[];
  readonly leftOut: readonly LeftOut[];
}

/** @throws RefusedPlan with the problems of all plans; CodedError NR-CLI-NO-TESTS, NR-HOST-SCENARIO-* */
export async function prepareRuns(calls: readonly Invocation[], circumstances: Circumstances): Promise<Prepared> {
  const all = await allOrRefused(calls, (call) => prepareCall(call, circumstances));
  const [prepared, skipped] = [all.flatMap((one) => one.prepared), all.flatMap((one) => one.skipped)];
  await probeKnownBugs(calls, all, circumstances);
  if (prepared.length > 0 || circumstances.context.round?.isPartial)
    return { prepared, skipped, leftOut: all.flatMap((one) => one.leftOut) };
  const reasons = few(skipped.map(({ title, reason }) => `${title} (${reason})`));
  const hint = "Give the tests what they need. A test that is only marked with skip runs if you name it: FILE:LINE.";
  throw noTestsError(`nothing would run, because every selected test is skipped: ${reasons}`, hint);
}

/** Probes the builds of all runs, once for each combination of builds and checks. */
async function probeKnownBugs(
  calls: readonly Invocation[],
  all: readonly Prepared[],
  { registry, context }: Circumstances,
) {
  // A child process finds the results of its parent in the cache.
  if (context.env[IS_CHILD] !== undefined) return;
  const done = new Set<string>();
  for (const [index, { args }] of calls.entries()) {
    const nodeBinary = nodeBinaryOf(args);
    for (const { plan } of all[index]?.prepared.map(({ resolved }) => resolved) ?? []) {
      const checks = plan.expectations.map(({ kind }) => kind);
      const key = JSON.stringify([nodeBinary, plan.programs, plan.nodeSource, checks]);
      if (!canLookAt(plan, registry) || done.has(key)) continue;
      done.add(key);
      // Imported on demand, because the code for real nodes is slow to load.
      const { probeBuilds } = await import("../node-doctor/first-look.ts");
      await probeBuilds({ plan, nodeBinary }, context, checks);
    }
  }
}

async function prepareCall(call: Invocation, circumstances: Circumstances): Promise<Prepared> {
  const { drawnSeed, registry, context } = circumstances;
  const notes = notesTo(context.errors);
  const settings = { ...planSettings(call.args, context), ...(drawnSeed !== undefined && { drawnSeed }) };
  const leftOut: LeftOut[] = [];
  const selected = await selectTests(call.args, loadingContext(call.args, context), (one) => {
    leftOut.push(one);
    notes.warn(printable(`${one.path} isn't run, because ${one.why}`));
  });
  const skips = new Skips(settings, registry);
  const pace = new ProofPace(settings.nodeBinary, registry, context);
  const skipped: Skipped[] = [];
  const fileAndTitle = ({ test }: Selected) => JSON.stringify([test.file, test.title]);
  const byFileAndTitle = Map.groupBy(selected, fileAndTitle);
  const byTest = await allOrRefused(selected, async (one) => {
    const { test, isNamed, name } = one;
    variablesOf(context).enter(one.loaded.variables);
    const obstacle = await skips.of(one);
    const twins = byFileAndTitle.get(fileAndTitle(one))?.length ?? 1;
    const own = twins > 1 ? { ...call, twins } : call;
    if (!obstacle) return await runsOf(one, test.id, own, settings, circumstances, pace);
    if (!isNamed) {
      skipped.push({ ...test, reason: obstacle.reason });
      return [];
    }
    if (obstacle.isNeed) {
      const hint = "Choose other nodes with --node-bin, or another backend with --backend.";
      throw noTestsError(`${quoteWord(test.id)} can't run: ${obstacle.reason}`, hint);
    }
    if (context.env[IS_CHILD] === undefined)
      notes.info(printable(`${test.title} runs because you named it; a suite skips it: ${obstacle.reason}`));
    return await runsOf(one, `${test.file}#${name}`, own, settings, circumstances, pace);
  });
  const byTitle = Map.groupBy(byTest, ([run]) => run?.test?.title);
  // CI servers drop test suites with duplicate names, so add the file name to tell such tests apart.
  const prepared = byTest
    .flat()
    .map(
      (run): PreparedRun =>
        byTitle.get(run.test.title)?.[1] ? { ...run, fields: [["file", run.test.id], ...run.fields] } : run,
    );
  return { prepared, skipped, leftOut };
}

/** Plans a test once for each cell of the matrix. @param target the word that selects it again */
async function runsOf(
  { test, loaded }: Selected,
  target: string,
  { args, fields, title, rounds, twins }: Invocation,
  settings: Settings,
  { cells, jobs, registry, context }: Circumstances,
  pace: ProofPace,
) {
  const common = {
    scenario: loaded.scenario,
    scenarioDigest: loaded.digest,
    sources: sourcesOf(loaded, ownSecrets(context.env)),
  };
  const folder = relative(projectFolder(args, context.folder), context.folder);
  const origin = { file: test.file, name: loaded.name, title: test.title, digest: loaded.digest, folder, twins };
  if (args.has("seed") && !args.projectKeys?.includes("seed") && cells[0]?.some(({ path }) => path === "seed"))
    throw optionError("--seed has no effect beside --matrix seed=...", "Remove one of them.");
  return await allOrRefused(cells, async (cell) => {
    const varied = cell.filter(({ path }) => path !== "seed");
    const sets = [...(settings.sets ?? []), ...varied];
    const seed = cell.find(({ path }) => path === "seed")?.value ?? settings.seed;
    const resolveWith = (more: readonly SetField[], given = seed) =>
      resolve(loaded.plan, { ...settings, seed: given, sets: [...sets, ...more] }, registry);
    const usual = resolveWith([]);
    const paced = await pace.slots(resolveWith, usual);
    const proofMs = jobs === "auto" ? await pace.proofMs(usual.plan) : undefined;
    const variedWords = [...varied, ...paced].flatMap(({ path, value }) => flagWords("set", `${path}=${value}`));
    const withSeed = (given: string | undefined) => {
      const resolved =
        given === seed && paced.length === 0 ? usual : withSlotsListed(resolveWith(paced, given), usual.plan);
      const again = [
        "run",
        target,
        ...decidingWords(args, [...PROJECT_OPTIONS, ...PLAN_OPTIONS], resolved.plan.seed),
        ...variedWords,
      ];
      return { resolved, again };
    };
    const cellFields = cell.map(({ path, value }) => [path, value] as const);
    // Shards compare this plan with each other, so it omits the settings that depend on the machine.
    const withDrawnSeed = (drawn: string) =>
      resolve(loaded.plan, { ...settings, seed, sets, drawnSeed: drawn }, registry).plan;
    return {
      ...common,
      ...withSeed(seed),
      withSeed,
      withDrawnSeed,
      proofMs,
      variables: loaded.variables,
      test,
      origin,
      title,
      rounds,
      fields: [...fields, ...cellFields],
    };
  });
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

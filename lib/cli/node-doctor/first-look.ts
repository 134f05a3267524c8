/** Checks and times a build of the node before a command starts any run. */

import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { digestOf } from "../../core/canonical-json.ts";
import { CodedError, must } from "../../core/errors.ts";
import { standingIn } from "../../expectations/judging/known-faults.ts";
import { writeFileAtomically } from "../../host/files/atomic-files.ts";
import { makeFolder } from "../../host/files/paths.ts";
import { systemClock, wallNow } from "../../host/machine/system-clock.ts";
import { programDigest } from "../../host/programs/running-program.ts";
import { newRunId } from "../../host/run-folder/run-folder.ts";
import { BUILD } from "../../host/runtime/build-stamp.ts";
import { counted } from "../../model/evidence/text.ts";
import type { Plan } from "../../model/plan.ts";
import type { Site } from "../../nodes/logos/assumptions/bench.ts";
import { OF_OPERATIONS } from "../../nodes/logos/assumptions/operations.ts";
import { ESSENTIAL, type Tried, timeOfProof, tryAll } from "../../nodes/logos/assumptions/try-all.ts";
import { findBuilds, labelOf, pathOf } from "../../nodes/logos/builds.ts";
import { LOGOS_KNOWN_FAULTS } from "../../nodes/logos/known-faults.ts";
import { findProgram, type LogosProgram, locate } from "../../nodes/logos/program.ts";
import { type ChosenBuilds, chooseProofs, withoutDevProofs } from "../../nodes/logos/proofs.ts";
import { logosSource, usualPlace } from "../../nodes/logos/source.ts";
import { readEnvironment } from "../../plan/environment.ts";
import { printable } from "../../report/printable.ts";
import { every } from "../../report/screen.ts";
import { onSite } from "../../runner/doctor-site.ts";
import type { SearchClock } from "../../search/workers/protocol.ts";
import type { CliContext } from "../context.ts";
import { listenForInterrupts } from "../interrupts.ts";
import { notesTo } from "../notes.ts";
import { onSomeClock } from "../search/clock.ts";
import { cacheFolder } from "../setup/cache-folder.ts";
import { probeBugs } from "./bug-probes.ts";
import { copyTools } from "./copy-tools.ts";
import { cachedProbes, cacheProbes, PROBED_BUGS, type ProbedBug, probesFile } from "./probe-cache.ts";

const PROGRESS_MS = 2_000;

/** The plan whose nodes are checked, and the node's executable if a flag names one. */
export interface Subject {
  readonly plan: Plan;
  readonly nodeBinary: string | undefined;
}

/** Returns the builds of a plan as they will run. Returns undefined if one is missing or can't run. */
export async function buildsOf({ plan, nodeBinary }: Subject, { env }: CliContext): Promise<ChosenBuilds | undefined> {
  const source = logosSource(plan, env, nodeBinary);
  // An image can't be inspected here, because only a run starts its container.
  if (source.type === "image") return { builds: [], ...withoutDevProofs(plan.proofs, `${source.name} is an image`) };
  const found = await findBuilds({ plan, runId: "" }, env, usualPlace(plan, env, nodeBinary)).catch(
    (thrown: unknown) => {
      // Ignore the error here. The run will report why the program can't be used.
      if (thrown instanceof CodedError) return undefined;
      throw thrown;
    },
  );
  return found && (await chooseProofs(found, plan.proofs, copyTools(env)));
}

async function firstBuild(subject: Subject, context: CliContext) {
  const chosen = await buildsOf(subject, context);
  return chosen?.validationErrors ? undefined : chosen?.builds[0];
}

async function look<T>(
  program: LogosProgram,
  context: CliContext,
  status: () => string,
  work: (site: Site) => Promise<T>,
  clock: SearchClock = "real",
): Promise<T> {
  const stop = every(systemClock, PROGRESS_MS, () => notesTo(context.errors).info(printable(status())));
  const interrupts = listenForInterrupts(context);
  try {
    return await onSomeClock(clock, (name) => onSite(program, newRunId(wallNow()), interrupts.first, work, name));
  } finally {
    stop();
    interrupts.release();
    // The nodes are removed, so raise the signal again to end the command.
    if (interrupts.signal) process.kill(process.pid, interrupts.signal);
  }
}

/** Returns the bugs to probe in a build. No probe could excuse a bug that the build's release has fixed. */
export function bugsToProbe(program: LogosProgram): ProbedBug[] {
  const open = LOGOS_KNOWN_FAULTS.filter((fault) => standingIn(fault, describeBuild(program)) !== "fixed");
  return PROBED_BUGS.filter((id) => open.some((fault) => fault.id === id));
}

export function describeBuild({ fullVersion, treatedAs, leadsTo }: LogosProgram) {
  return { version: fullVersion, treatedAs: treatedAs ?? leadsTo };
}

/**
 * Probes each of a plan's executables for the known bugs that the cache doesn't list for it yet.
 * @param checks if given, only the bugs that these checks can meet are probed
 */
export async function probeBuilds(
  { plan, nodeBinary }: Subject,
  context: CliContext,
  checks?: readonly string[],
): Promise<void> {
  const { env } = context;
  const wanted = PROBED_BUGS.filter((id) =>
    LOGOS_KNOWN_FAULTS.some((fault) => fault.id === id && (checks?.includes(fault.expectation) ?? true)),
  );
  const usual = usualPlace(plan, env, nodeBinary);
  for (const place of plan.programs?.map(({ source }) => source ?? usual) ?? [usual]) {
    if (place?.type === "image") continue;
    try {
      const path = locate(pathOf(place, env), env);
      const known = await cachedProbes(path, env);
      const open = wanted.filter((id) => known[id] === "undecided");
      if (open.length === 0 || !(await probesFile(path, env))) continue;
      // The probes need the files that nomos-run writes, even if the run takes those of a checkout.
      const version = readEnvironment(env).values.nodeVersion;
      const found = await findProgram({ path, image: undefined, version, keepsKnown: !!plan.programs }, env);
      const bugs = bugsToProbe(found).filter((id) => open.includes(id));
      if (bugs.length === 0) continue;
      const { builds } = await chooseProofs([{ ...found, executable: { path } }], plan.proofs, copyTools(env));
      const build = must(builds[0], "the build");
      const status = () => `probing ${labelOf(build)} for ${counted(bugs.length, "known bug")} before its first use`;
      const work = (site: Site) => probeBugs(site, bugs);
      await cacheProbes(path, await look(build, context, status, work, "fast if possible"), env);
    } catch (thrown) {
      // The bugs stay undecided. If the program can't be used, the run reports why.
      if (!(thrown instanceof CodedError)) throw thrown;
    }
  }
}

/** Starts one node, and returns the time of its wallet's proof in ms. */
export async function proofTimeOf(subject: Subject, context: CliContext): Promise<number | undefined> {
  const build = await firstBuild(subject, context);
  return build && (await look(build, context, () => `timing a proof of ${labelOf(build)}`, timeOfProof));
}

/**
 * Checks a build as `doctor` does, unless it has passed before. Returns how it breaks each assumption.
 * @throws CodedError NR-NODE-FORM if the build is incompatible with every run
 */
export async function differencesOf(
  subject: Subject,
  context: CliContext,
  clock: SearchClock,
): Promise<Readonly<Record<string, string>>> {
  const build = await firstBuild(subject, context);
  // The checks need the genesis that nomos-run writes.
  if (!build || build.sample.genesisId === null) return {};
  const cache = cacheFolder(context.env);
  const name = digestOf([BUILD, build.fullVersion, build.sample.deployment, await programDigest(build.path)]);
  const file = cache && join(cache, "builds", name);
  if (file && existsSync(file)) return {};

  let [tried, all] = [0, 0];
  const status = () => `checking ${labelOf(build)} before its first use: ${tried} of ${all} assumptions tried`;
  let hopeless = new AbortController();
  const note = (total: number, one: Tried) => {
    [tried, all] = [tried + 1, total];
    if (one.outcome !== "differs" || !ESSENTIAL.includes(one.name)) return;
    const message = `${labelOf(build)} breaks the assumption "${one.name}", which every run needs: ${one.how}`;
    const hint =
      "This is an incompatibility, and not a bug of the node. nomos-run doctor --node-bin FILE lists all differences.";
    hopeless.abort(new CodedError("NR-NODE-FORM", message, { hint }));
  };
  const check = (site: Site) => {
    // Start again from zero, because results on a clock that the nodes didn't follow are meaningless.
    [tried, hopeless] = [0, new AbortController()];
    return tryAll({ ...site, signal: AbortSignal.any([site.signal, hopeless.signal]) }, note);
  };
  const { assumptions } = await look(build, context, status, check, clock);
  hopeless.signal.throwIfAborted();
  // Skip the assumptions about operations. Each trial probes those itself, and recognises known bugs among them.
  const differing = assumptions
    .filter((one) => one.outcome === "differs")
    .filter((one) => !OF_OPERATIONS.some((other) => other.name === one.name));
  // A busy machine can cause a difference, so only a pass is remembered. Without a cache, the next search checks again.
  if (file && differing.length === 0) {
    await makeFolder(dirname(file))
      .then(() => writeFileAtomically(file, `${labelOf(build)}\n`))
      .catch(() => undefined);
  }
  return Object.fromEntries(differing.map((one) => [one.name, one.how]));
}

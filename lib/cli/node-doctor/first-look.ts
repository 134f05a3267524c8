/** What a command learns about a build of the node before it starts any run. */

import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import * as v from "valibot";
import { digestOf } from "../../core/canonical-json.ts";
import { CodedError } from "../../core/errors.ts";
import { writeFileAtomically } from "../../host/files/atomic-files.ts";
import { attempt } from "../../host/files/attempt.ts";
import { makeFolder } from "../../host/files/paths.ts";
import { systemClock, wallNow } from "../../host/machine/system-clock.ts";
import { programDigest } from "../../host/programs/running-program.ts";
import { newRunId } from "../../host/run-folder/run-folder.ts";
import { BUILD } from "../../host/runtime/build-stamp.ts";
import type { Plan } from "../../model/plan.ts";
import type { Site } from "../../nodes/logos/assumptions/bench.ts";
import { timeOfProof } from "../../nodes/logos/assumptions/proof.ts";
import { ESSENTIAL, tryAll } from "../../nodes/logos/assumptions/try-all.ts";
import { findBuilds, labelOf } from "../../nodes/logos/builds.ts";
import type { LogosProgram } from "../../nodes/logos/program.ts";
import { usualPlace } from "../../nodes/logos/source.ts";
import { printable } from "../../report/printable.ts";
import { every } from "../../report/screen.ts";
import { listenForInterrupts } from "../interrupts.ts";
import { notesTo } from "../notes.ts";
import { cacheFolder } from "../setup/cache-folder.ts";
import type { World } from "../world.ts";
import { onSite } from "./site.ts";

const PROGRESS_MS = 2_000;

/** The nodes of a plan, and the program that a flag names. */
export interface Subject {
  readonly plan: Plan;
  readonly nodeBinary: string | undefined;
}

async function firstBuild({ plan, nodeBinary }: Subject, { env }: World) {
  try {
    return (await findBuilds({ plan, runId: "" }, env, usualPlace(plan, env, nodeBinary)))[0];
  } catch (thrown) {
    // The run says why the program can't be used.
    if (thrown instanceof CodedError) return undefined;
    throw thrown;
  }
}

async function look<T>(
  program: LogosProgram,
  world: World,
  status: () => string,
  work: (site: Site) => Promise<T>,
): Promise<T> {
  const stop = every(systemClock, PROGRESS_MS, () => notesTo(world.errors).info(printable(status())));
  const interrupts = listenForInterrupts(world);
  try {
    return await onSite(program, newRunId(wallNow()), interrupts.first, work);
  } finally {
    stop();
    interrupts.release();
    // The nodes are gone, so the signal may now end the command as it does before any run.
    if (interrupts.signal) process.kill(process.pid, interrupts.signal);
  }
}

/** Starts one node, and returns the time of its wallet's proof in ms. */
export async function proofTimeOf(subject: Subject, world: World): Promise<number | undefined> {
  const build = await firstBuild(subject, world);
  return build && (await look(build, world, () => `timing a proof of ${labelOf(build)}`, timeOfProof));
}

const savedSchema = v.pipe(v.string(), v.parseJson(), v.record(v.string(), v.string()));

/**
 * Tries a build as `doctor` does, once for each binary. Returns how it differs, by assumption.
 * @throws CodedError NR-NODE-FORM if no run could understand it
 */
export async function differencesOf(subject: Subject, world: World): Promise<Readonly<Record<string, string>>> {
  const build = await firstBuild(subject, world);
  // The trials rely on the genesis that nomos-run writes.
  if (!build || build.sample.genesisId === null) return {};
  const cache = cacheFolder(world.env);
  const name = digestOf([BUILD, build.fullVersion, build.sample.deployment, await programDigest(build.path)]);
  const file = cache && join(cache, "builds", `${name}.json`);
  const saved = v.safeParse(savedSchema, file && attempt(() => readFileSync(file, "utf8")));
  if (saved.success) return saved.output;

  let [tried, all] = [0, 0];
  const status = () => `checking ${labelOf(build)}, which is new here: ${tried} of ${all} assumptions tried`;
  const { assumptions } = await look(build, world, status, (site) =>
    tryAll(site, (total) => ([tried, all] = [tried + 1, total])),
  );
  const differing = assumptions.filter((one) => one.outcome === "differs");
  const fatal = differing.find((one) => ESSENTIAL.includes(one.name));
  if (fatal) {
    throw new CodedError(
      "NR-NODE-FORM",
      `${labelOf(build)} differs in what every run needs, ${fatal.name}: ${fatal.how}`,
      {
        hint: "This says nothing about the node. nomos-run doctor --node-bin FILE shows all that differs.",
      },
    );
  }
  const differences = Object.fromEntries(differing.map((one) => [one.name, one.how]));
  // Without the cache, the next search only checks again.
  if (file)
    await makeFolder(dirname(file))
      .then(() => writeFileAtomically(file, JSON.stringify(differences)))
      .catch(() => undefined);
  return differences;
}

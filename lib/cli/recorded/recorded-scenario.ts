import { existsSync } from "node:fs";
import { join } from "node:path";
import { CodedError } from "../../core/errors.ts";
import { hiddenVariables } from "../../core/secrets.ts";
import { readRegular } from "../../host/run-folder/regular-file.ts";
import { isSteps } from "../../model/steps.ts";
import type { PlanLock } from "../../plan/lock.ts";
import type { Customs } from "../../plan/written.ts";
import { printable } from "../../report/printable.ts";
import { type KeptSources, sourcesOf } from "../../scenario/loader/kept-sources.ts";
import { readTarget } from "../../scenario/loader/loader.ts";
import { pointerOf } from "../../scenario/loader/project/pointer.ts";
import type { OptionSpec } from "../command.ts";
import type { CliContext } from "../context.ts";
import { notesTo } from "../notes.ts";
import { ownSecrets } from "../own-secrets.ts";
import { type LoadedPlan, loadRecordedPlan } from "../planning/load-plans.ts";

/** The flag for commands that reload a run's custom workloads, expectations and tasks. */
export const SCENARIO_OPTION: OptionSpec = {
  flags: "--scenario <file>",
  summary: "Load custom checks, workloads and tasks from this file; recheck also accepts a changed file",
};

export interface RecordedScenario {
  /** `/absolute/path.scenario.ts#name`, or without `#name` for the default export. */
  readonly scenario: string;
  readonly customs: Customs;
  readonly sources: KeptSources;
  /** True if the loaded file differs from the one that the run used. */
  readonly isChanged: boolean;
}

/** The custom code of a recorded run that a command needs. */
interface Wanted {
  readonly folder: string;
  readonly lock: PlanLock;
  /** The start of an error message that names the missing code, such as `the expectation x is`. */
  readonly subject: string;
  /** The value of `--scenario`. */
  readonly place: string | undefined;
  /** Set if the file given with `--scenario` may differ from the one that ran. */
  readonly allowsChanges?: true;
}

/**
 * Loads a run's custom workloads, expectations and tasks: from the given file, else from the original if it is unchanged,
 * else from the copy in the run folder.
 * @throws CodedError NR-EVIDENCE-SCENARIO
 */
export async function recordedScenario(wanted: Wanted, context: CliContext): Promise<RecordedScenario> {
  const { folder, lock, place } = wanted;
  const { plan, environment } = lock;
  if (plan.workloads.some((component) => isSteps(component) && "command" in component.options)) {
    throw new CodedError("NR-EVIDENCE-SCENARIO", "a command drove this run, and its scenario file can't repeat that", {
      hint: `Run nomos-run up with the command again, and add --seed ${plan.seed}.`,
    });
  }
  const loaded = await loadOriginal(wanted, context)
    .catch(async (thrown: unknown) => {
      const copy = environment.sources && join(folder, environment.sources);
      if (place !== undefined || !copy || !existsSync(readTarget(copy, folder).path)) throw thrown;
      const why = existsSync(pointerOf(readTarget(copy, folder).path))
        ? "the feature took its phrases from --config"
        : "the scenario file is missing or has changed";
      notesTo(context.errors).info(printable(`${why}, so its saved copy is used: ${copy}`));
      return await loadRecordedPlan(copy, context);
    })
    .catch((thrown: unknown) => {
      // If a secret's variable is missing, report that instead, because it is probably why the file failed to load.
      const needed = new Set([...hiddenVariables(plan), ...(environment.variables ?? [])]);
      ownSecrets(context.env).require([...needed], "the run's scenario file");
      throw thrown;
    });
  const { customs } = loaded.plan;
  const missing = (["expectations", "workloads"] as const)
    .flatMap((list) => plan[list].filter(({ custom, name }) => custom && !customs[list].has(name)))
    .find(({ kind }) => !isSteps({ kind }) || !customs.steps);
  if (missing) {
    throw new CodedError(
      "NR-EVIDENCE-SCENARIO",
      `the plan in ${place ?? loaded.scenario} doesn't define ${missing.name}`,
      {
        hint: "Name the plan that the run used: --scenario FILE#NAME.",
      },
    );
  }
  const isChanged = loaded.digest !== environment.scenarioDigest;
  return { scenario: loaded.scenario, customs, sources: sourcesOf(loaded, ownSecrets(context.env)), isChanged };
}

async function loadOriginal(
  { folder, lock, subject, place, allowsChanges }: Wanted,
  context: CliContext,
): Promise<LoadedPlan> {
  const { scenario, scenarioDigest } = lock.environment;
  const file = place ?? scenario;
  const mayDiffer = allowsChanges && place !== undefined;
  const refused = (why: string, hint: string, cause?: unknown) =>
    new CodedError("NR-EVIDENCE-SCENARIO", `${subject} defined in the scenario file, but ${why}`, { hint, cause });
  if (file === undefined || (scenarioDigest === null && !mayDiffer)) {
    throw refused("the run doesn't name that file", "Name the file with --scenario FILE.");
  }
  const loaded = await loadRecordedPlan(file, context).catch((cause: unknown) => {
    if (!(cause instanceof CodedError) || cause.code !== "NR-HOST-SCENARIO-FILE") throw cause;
    throw refused(cause.message, "Name the original file with --scenario FILE.", cause);
  });
  if (mayDiffer) return loaded;
  if (loaded.digest === scenarioDigest) {
    const { files, late } = sourcesOf(loaded, ownSecrets(context.env));
    const changed = late.find(
      (path) => existsSync(join(folder, path)) && readRegular(join(folder, path)) !== files.get(path),
    );
    if (changed === undefined) return loaded;
    throw refused(
      "a file that it imports has changed since the run",
      `Restore that file from ${join(folder, changed)}.`,
    );
  }
  const other = allowsChanges ? ", or judge with the changed one: --scenario FILE" : "";
  throw refused(
    `${file} has changed since the run`,
    `The run used ${scenarioDigest}; the file is now ${loaded.digest}. Restore the original file${other}.`,
  );
}

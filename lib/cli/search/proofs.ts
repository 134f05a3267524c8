/** Chooses the proofs of a search. Real nodes get dev proofs, unless one of their builds can't have them. */

import { CodedError } from "../../core/errors.ts";
import { wallNow } from "../../host/machine/system-clock.ts";
import { newRunId } from "../../host/run-folder/run-folder.ts";
import type { Plan } from "../../model/plan.ts";
import type { ChosenBuilds } from "../../nodes/logos/proofs.ts";
import { choosesProofs, withProofs } from "../../plan/proofs.ts";
import { installOf } from "../../plan/topology/programs.ts";
import type { WrittenProgram } from "../../plan/written.ts";
import { printable } from "../../report/printable.ts";
import type { Parts } from "../../runner/start.ts";
import type { SearchProofs } from "../../search/workers/protocol.ts";
import type { CliContext } from "../context.ts";
import type { Subject } from "../node-doctor/first-look.ts";
import { notesTo } from "../notes.ts";

const MADE_LATER = "the search has real proofs, because a task has yet to make its node; --proofs dev copies it later";

/**
 * Makes the test copies that a search needs, and returns its kind of proofs.
 * @param old the old build of a comparison
 * @throws CodedError NR-NODE-PROOFS if the builds can't have the proofs that the user demands
 */
export async function searchProofs(
  { plan, nodeBinary }: Subject,
  old: WrittenProgram | null,
  parts: Parts,
  context: CliContext,
): Promise<SearchProofs> {
  if (!choosesProofs(plan)) return "real";
  // Use the snapshot's kind of proofs, because a run refuses nodes whose proofs differ from those of its snapshot.
  if (plan.snapshot) return plan.snapshot.proofs ? "only dev" : "real";
  const own = withProofs(plan, plan.proofs ?? "dev if possible");
  // Imported on demand, because the code for real nodes is slow to load.
  const { buildsOf } = await import("../node-doctor/first-look.ts");
  const plans = old ? [own, planOfOld(own, old)] : [own];
  const sides: (ChosenBuilds | undefined)[] = [];
  for (const one of plans) {
    const find = () => buildsOf({ plan: one, nodeBinary }, context);
    const builds = (await find()) ?? ((await installReleases(one, parts, context)) ? await find() : undefined);
    const [refusal] = builds?.validationErrors ?? [];
    if (refusal) throw new CodedError(refusal.code, refusal.message, { hint: refusal.hint });
    sides.push(builds);
  }
  if (own.proofs === "real") return "real";
  const isGiven = sides.some((builds) => builds?.isGiven);
  const [warning] = sides.flatMap((builds) => builds?.warnings ?? []);
  if (warning && isGiven) {
    const hint =
      "The other build is a test copy, and a comparison has one kind of proofs. Name the unchanged executable.";
    throw new CodedError(warning.code, warning.message, { hint });
  }
  if (isGiven) return "only dev";
  if (warning) {
    notesTo(context.errors)[plan.proofs ? "warn" : "info"](printable(`${warning.message}. ${warning.hint}`));
    return "real";
  }
  // A missing program is left for the first run to report, because one of the plan's tasks may still build it.
  const missing = plans.find((_, i) => !sides[i]);
  if (!missing || own.proofs === "dev") return "dev";
  if (missing.setup?.length) notesTo(context.errors).info(MADE_LATER);
  return "real";
}

function planOfOld(ofNew: Plan, { name, source }: WrittenProgram): Plan {
  const { nodeSource: _, ...plan } = ofNew;
  const setup = source?.type === "release" ? [installOf(source.name)] : [];
  return { ...plan, programs: [{ name, ...(source && { source }) }], setup };
}

/** Installs the releases that a plan needs. Returns false if there are none, or if that fails, which the run reports. */
async function installReleases({ setup = [] }: Plan, parts: Parts, { errors }: CliContext): Promise<boolean> {
  const installs = setup.filter(({ task, custom }) => task === "setup-node" && !custom);
  if (installs.length === 0) return false;
  const { runSetup } = await import("../../runner/setup.ts");
  const runner = {
    ...parts.place(),
    known: parts.registry.tasks(),
    runId: newRunId(wallNow()),
    signal: new AbortController().signal,
  };
  notesTo(errors).info("installing the node's release, to make its test copy");
  try {
    await runSetup(installs, runner, null);
    return true;
  } catch (thrown) {
    if (thrown instanceof CodedError) return false;
    throw thrown;
  }
}

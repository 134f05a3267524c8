import { isAbsolute } from "node:path";
import { interpreterLine } from "../../host/programs/interpreter.ts";
import type { RunEvent } from "../../model/events/events.ts";
import { COSTLY_PROOF_MS } from "../../model/evidence/folds/proving.ts";
import { duration } from "../../model/evidence/text.ts";
import type { FoundProgram } from "../../model/node/node-program.ts";
import type { Plan } from "../../model/plan.ts";
import { choosesProofs } from "../../plan/proofs.ts";
import type { CliContext } from "../context.ts";
import { notesTo } from "../notes.ts";
import { IS_CHILD } from "../planning/idle-variables.ts";

/** The commands that have already suggested `--proofs dev`. */
const told = new WeakSet<CliContext>();

/** Returns a listener that mentions `--proofs dev`, once for each command, if a run finds its real proofs slow. */
export function mentionDevProofs(plan: Plan, found: FoundProgram | undefined, context: CliContext) {
  return (event: RunEvent): void => {
    if (event.type !== "proof.timed" || event.ms < COSTLY_PROOF_MS || told.has(context)) return;
    const isOpen = choosesProofs(plan) && !plan.proofs && !plan.snapshot && context.env[IS_CHILD] === undefined;
    // Don't suggest dev proofs for an image or a script, because neither can get a test copy.
    if (!isOpen || !found || found.proofs || !isAbsolute(found.program)) return;
    if (interpreterLine(found.program) !== undefined) return;
    told.add(context);
    notesTo(context.errors).info(
      `a real proof takes ${duration(event.ms)} here; --proofs dev makes proofs far quicker`,
    );
  };
}

/** Lengthens the slots of the profile `fast` if the nodes' proofs are slow on this machine. */

import { getOrMake } from "../../core/get-or-make.ts";
import { COSTLY_PROOF_MS, slotForProofs } from "../../model/evidence/folds/proving.ts";
import { duration } from "../../model/evidence/text.ts";
import type { Plan } from "../../model/plan.ts";
import type { Registry } from "../../model/registry.ts";
import { runsIn } from "../../model/traits.ts";
import type { SetField } from "../../plan/inputs.ts";
import type { ResolvedPlan } from "../../plan/resolve.ts";
import { RefusedPlan } from "../../plan/written.ts";
import type { CliContext } from "../context.ts";
import { notesTo } from "../notes.ts";
import { IS_CHILD } from "./idle-variables.ts";

const SLOT = "consensus.slotMs";

/** Returns true if `doctor` can start a plan's program now, on the machine on which its nodes will run. */
export function canLookAt(plan: Plan, { nodeKinds }: Registry): boolean {
  const program = nodeKinds.get(plan.nodeKind)?.program;
  const isHere = runsIn(plan.deployer, "processes") || runsIn(plan.deployer, "containers");
  return (
    isHere && program?.hasDoctor === true && program.source?.(plan).type !== "image" && !plan.setup && !plan.nodeFiles
  );
}

/** Records that this plan has longer slots than the `usual` plan, so that the verdict lists the change. */
export function withSlotsListed(resolved: ResolvedPlan, usual: Plan): ResolvedPlan {
  const [from, to] = [usual.consensus.slotMs, resolved.plan.consensus.slotMs];
  const reason = "the proof of a block needs that long on this machine";
  return from === to ? resolved : { ...resolved, fittedToMachine: [{ path: SLOT, from, to, reason }] };
}

export class ProofPace {
  readonly #nodeBinary: string | undefined;
  readonly #registry: Registry;
  readonly #context: CliContext;
  readonly #times = new Map<string, Promise<number | undefined>>();
  #hasTold = false;

  constructor(nodeBinary: string | undefined, registry: Registry, context: CliContext) {
    this.#nodeBinary = nodeBinary;
    this.#registry = registry;
    this.#context = context;
  }

  /** Returns the time of a wallet's proof in ms. Undefined if it can't be timed before the run. */
  async proofMs(plan: Plan): Promise<number | undefined> {
    // A child process gets the result as a flag from its parent, which has already timed the proof.
    if (this.#context.env[IS_CHILD] !== undefined || !canLookAt(plan, this.#registry)) return undefined;
    // Imported on demand, because the code for real nodes is slow to load.
    const { proofTimeOf } = await import("../node-doctor/first-look.ts");
    const time = () => proofTimeOf({ plan, nodeBinary: this.#nodeBinary }, this.#context);
    return await getOrMake(this.#times, JSON.stringify([plan.programs, plan.nodeSource, plan.proofs]), time);
  }

  /** Returns the slot length that lets a block's proof finish within a slot, if the profile `fast` needs it. */
  async slots(resolveWith: (sets: readonly SetField[]) => ResolvedPlan, usual = resolveWith([])): Promise<SetField[]> {
    const { plan, sources, isStrict } = usual;
    if (plan.profile !== "fast" || plan.snapshot || isStrict || sources.isSet(SLOT)) return [];
    const proofMs = (await this.proofMs(plan)) ?? 0;
    if (proofMs < COSTLY_PROOF_MS) return [];
    // Set the slot length even if it is unchanged, so that repeating the run doesn't time a proof again.
    const slotMs = Math.max(plan.consensus.slotMs, slotForProofs(proofMs));
    const sets = [{ path: SLOT, value: String(slotMs), at: "the time of a proof" }];
    try {
      resolveWith(sets);
    } catch (thrown) {
      // Keep the original slots. The run will then blame the prover if something is late.
      if (thrown instanceof RefusedPlan) return [];
      throw thrown;
    }
    const text = `a ${plan.proofs === "real" ? "real " : ""}proof takes ${duration(proofMs)} here, so the profile "fast" has slots of ${duration(slotMs)}`;
    if (!this.#hasTold) notesTo(this.#context.errors).info(text);
    this.#hasTold = true;
    return sets;
  }
}

import type { NodeKind } from "../../model/node/node-kind.ts";
import type { Plan } from "../../model/plan.ts";
import type { Backend, Registry } from "../../model/registry.ts";
import type { WrongParts } from "../problem.ts";
import type { Customs } from "../written.ts";

/** A resolved plan, with everything that its checks need. */
export interface CheckContext {
  readonly plan: Plan;
  readonly deployer: Backend;
  readonly nodeKind: NodeKind;
  readonly registry: Registry;
  readonly customs: Customs;
  /** The parts of the plan that are already known to be invalid. Checks that rely on them are skipped. */
  readonly wrong: WrongParts;
}

import { leavesOf } from "../../core/canonical-json.ts";
import type { Plan } from "../../model/plan.ts";
import type { ValidationError } from "../../model/validation-error.ts";

/** Keys of the deployment file that the plan's deadlines and verdicts rely on, and what to do instead of a patch. */
const PLANNED_KEYS: Readonly<Record<string, string>> = {
  security_param: "Call securityParam(...) in topologyWith.",
  slot_activation_coeff: "Call activeSlotCoeff(...) in topologyWith.",
  slot_duration: "Call slotDuration(...) in topologyWith.",
  slot_duration_in_seconds: "Call slotDuration(...) in topologyWith.",
  gas_profile: "Leave it out: wallets and the model of the ledger count gas by the usual profile.",
  epoch_config: "Use the option epoch of chainWith.",
  num_blend_layers: "Use the option blend.layers of chainWith.",
  maximum_release_delay_in_rounds: "Use the option blend.maxDelaySlots of chainWith.",
  minimum_network_size: "Use the option blend.minProviders of chainWith.",
  inactivity_period: "Use the option blend.inactivityEpochs of chainWith.",
  genesis_block: "The genesis follows from the stakes, the wallets, and the options blend and genesisIn of chainWith.",
};

/** Refuses a deployment patch that changes what the plan states, because the run would be judged by the wrong values. */
export function plannedKeyValidationErrors({ chain }: Plan): ValidationError[] {
  const keys = new Set([...leavesOf(chain?.deploymentPatch)].flatMap(([path]) => path.split(".")));
  return Object.entries(PLANNED_KEYS)
    .filter(([key]) => keys.has(key))
    .map(([key, hint]) => ({
      code: "NR-PLAN-VALUE",
      path: "chain.deploymentPatch",
      message: `deploymentPatch changes ${key}, but the run is judged by the plan's value`,
      hint,
    }));
}

import type { Json } from "../../../model/json.ts";
import type { Era } from "../../../model/node/chain-definition.ts";
import { isObject, merge } from "../../merge.ts";
import type { NetworkPlan } from "../../real/network.ts";
import { tagged } from "../../real/yaml.ts";

function changesOf({ uncleWindow, blockTransactions, blockBytes, minStake, patch }: Era): Json {
  const cryptarchia = {
    ...(uncleWindow && { uncle_reference_window_in_block: uncleWindow }),
    ...(blockTransactions && { max_transactions: blockTransactions }),
    ...(blockBytes && { max_transactions_size: blockBytes }),
    ...(minStake && { sdp_config: { min_stake: { threshold: minStake } } }),
  };
  return merge({ cryptarchia }, patch);
}

const memberOf = (value: Json | undefined, key: string) => (value && isObject(value) ? value[key] : undefined);

/**
 * Returns the eras that a plan schedules, by their first epochs. Each keeps the parameters of the era before it, except
 * for those that it changes.
 * @param rules the YAML tag that names the rules of these eras
 */
export function laterEras({ chain }: NetworkPlan, rules: string, first: Json): Record<number, Json> {
  const eras: Record<number, Json> = {};
  // The plan's patch of the first era is merged into the file only later, but the later eras must inherit it.
  const patch = memberOf(memberOf(chain?.deploymentPatch, "eras"), "0");
  let parameters = merge(first, memberOf(patch, `!${rules}`) ?? patch);
  for (const era of chain?.eras ?? []) {
    parameters = merge(parameters, changesOf(era));
    eras[era.epoch] = tagged(rules, parameters);
  }
  return eras;
}

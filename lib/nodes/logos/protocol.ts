import { loggedNumber, plainLine } from "../../model/logs/log-text.ts";
import { DEFAULT_EPOCH, epochSlots } from "../../model/node/chain-definition.ts";
import type { ChainLine, ChainProtocol } from "../../model/node/chain-rules.ts";
import type { Plan } from "../../model/plan.ts";

/**
 * The fraction of the error by which nodes correct their estimate of the total stake in each epoch. The public network
 * uses 1.
 */
export const LEARNING_RATE = 0.5;

const CONSENSUS_KEYS =
  /"(?:security_param|slot_activation_coeff|epoch_config|slot_duration\w*|genesis_block|faucet_pk|execution_market|storage_market|gas_profile)"/;
const PATCHED_RATE = /"learning_rate":([\d.e-]+)/;

const WORTH_READING =
  /blocks to replay|Error processing block: |recovery finished|epoch transition|skipped epochs|UnresolvedReference/;
/**
 * Matches the log line about a rejected block, and captures the reason: the last error name before the error's details.
 */
const REFUSED = /Error processing block: (?:.*\breason: )?(\w+)/;
// The gaps in these patterns are bounded. Otherwise matching a long, repetitive line would take minutes.
const LACKS = /UnresolvedReference .{0,1000} TxHashPrefix\(\[([\d, ]+)\]\)/;
const LOADED = /Chain recovery finished.{0,1000} tip_height=(\d+)/;
const ESTIMATE =
  / old_epoch=Epoch\((\d+)\) new_epoch=Epoch\((\d+)\).{0,1000} old_total_stake=(\d+) new_total_stake=(\d+) slot=Slot\((\d+)\)/;

const patchOf = ({ chain }: Pick<Plan, "chain">) => JSON.stringify([chain?.deploymentPatch, chain?.eras]);

/**
 * The plan's consensus values also apply if the files come from a checkout's template. Only user-supplied files or a
 * patch can override them.
 */
export const isPlanned = (plan: Pick<Plan, "chain" | "nodeFiles">) =>
  plan.nodeFiles === undefined && !CONSENSUS_KEYS.test(patchOf(plan));

/**
 * Returns true if the plan's deployment patch changes gas costs, so that they differ from the costs that our wallets
 * and checks assume.
 */
export const patchesGas = (plan: Plan) => patchOf(plan).includes('"gas_profile"');

/** Returns true if a patch overrides the genesis block or the slot length that the run has configured. */
export const patchesGenesis = (plan: Plan) => /"(?:genesis_block|slot_duration\w*)"/.test(patchOf(plan));

export const logosProtocol: ChainProtocol & { readonly storesWithinMs: number } = {
  // Allow time for the write, because the node saves its tip in a background task, after it has already moved to that
  // tip.
  storesWithinMs: 2_000,
  listsRanges: true,
  alteringKeys: ["state", "storage", "time", "wallet", "kms"],
  isPlanned,

  epochs(plan) {
    const { stakeStabilization, nonceBuffer } = plan.chain?.epoch ?? DEFAULT_EPOCH;
    return {
      slots: epochSlots(plan),
      countedSlots: (stakeStabilization + nonceBuffer) * Math.floor(plan.consensus.k / plan.consensus.f),
      learningRate: Number(
        PATCHED_RATE.exec(patchOf(plan))?.[1] ?? plan.chain?.settings?.learningRate ?? LEARNING_RATE,
      ),
    };
  },

  readLine(line): ChainLine | null {
    if (!WORTH_READING.test(line)) return null;
    const plain = plainLine(line);
    const loaded = LOADED.exec(plain);
    if (loaded) return { type: "loaded", height: loggedNumber(loaded[1]) };
    if (plain.includes("blocks to replay")) return { type: "loading" };
    const reason = REFUSED.exec(plain)?.[1];
    if (reason !== undefined) return { type: "refused", reason };
    const bytes = LACKS.exec(plain)?.[1]?.split(",");
    if (bytes)
      return { type: "lacks", txPrefix: bytes.map((byte) => Number(byte).toString(16).padStart(2, "0")).join("") };
    const found = ESTIMATE.exec(plain);
    if (!found) return null;
    const [, fromEpoch = 0, toEpoch = 0, before = 0, after = 0, slot = 0] = found.map(loggedNumber);
    return { type: "estimate", estimate: { slot, fromEpoch, toEpoch, before, after } };
  },
};

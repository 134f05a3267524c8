import { parse } from "yaml";
import { CodedError } from "../../../core/errors.ts";
import { DEFAULT_EPOCH, type EpochPhases } from "../../../model/node/chain-definition.ts";
import type { Json } from "../../../model/plan.ts";
import { MAX_NODES } from "../../../plan/bounds.ts";
import { isPlainObject } from "../../../plan/read.ts";
import type { JsonObject } from "../../../plan/written.ts";
import { type Cast, known } from "../cast.ts";
import { checkExact, onLogos, type Phrase, planning, whole } from "../phrase.ts";
import { checkCount, wrongSentence } from "../sentence.ts";

/** The limits of a node's own wallet, whose notes also count as stake. One such note pays thousands of fees. */
const MOST_FEE_NOTES = 20;
const LARGEST_FEE_NOTE = 100_000_000;
const BOOTSTRAP_PERIOD = "cryptarchia.service.bootstrap.prolonged_bootstrap_period";

/** The named sets of consensus parameters in the node's own tests. All have slots of one second. */
const PARAMETER_SETS = {
  cucumber_fixture: { k: 8, slotsPerBlock: 2, phases: DEFAULT_EPOCH },
  fast_repro: { k: 3, slotsPerBlock: 10, phases: { stakeStabilization: 1, nonceBuffer: 1, nonceStabilization: 1 } },
  testnet_representative: { k: 10, slotsPerBlock: 30, phases: DEFAULT_EPOCH },
} as const;

const phase = (name: keyof EpochPhases) => (cast: Cast, text: string) => setPhases(cast, { [name]: whole(name, text) });
const ofBlend = (name: keyof Cast["blend"]) => (cast: Cast, text: string) => {
  cast.needs.add("logos");
  cast.blend[name] = whole(name, text);
};

/** The deployment settings that affect how a run is judged. Each has its own builder call. */
const CONSENSUS: Readonly<Record<string, (cast: Cast, text: string) => void>> = {
  "time.slot_duration"(cast, text) {
    cast.slotSeconds = cast.sited(Number(readValue(text)));
  },
  "time.slot_duration_in_seconds"(cast, text) {
    cast.slotSeconds = cast.sited(whole("the slot duration", text));
  },
  "cryptarchia.security_param"(cast, text) {
    cast.k = cast.sited(whole("k", text));
  },
  "cryptarchia.slot_activation_coeff.numerator": (cast, text) => setCoefficient(cast, "numerator", text),
  "cryptarchia.slot_activation_coeff.denominator": (cast, text) => setCoefficient(cast, "denominator", text),
  "cryptarchia.epoch_config.epoch_stake_distribution_stabilization": phase("stakeStabilization"),
  "cryptarchia.epoch_config.epoch_period_nonce_buffer": phase("nonceBuffer"),
  "cryptarchia.epoch_config.epoch_period_nonce_stabilization": phase("nonceStabilization"),
  "blend.common.num_blend_layers": ofBlend("layers"),
  "blend.core.scheduler.delayer.maximum_release_delay_in_rounds": ofBlend("maxDelaySlots"),
};

export const SETTING_PHRASES: readonly Phrase[] = [
  planning("I have a cluster with capacity of {int} nodes", setCapacity),
  planning("I have a k8s manual cluster with capacity of {int} nodes", (cast, count) => {
    cast.needs.add("k8s");
    setCapacity(cast, count);
  }),

  planning("the genesis block has the following wallet resources:", (cast) => {
    cast.checkUnstarted();
    cast.accounts.clear();
    for (const row of cast.table(["account_index", "token_count", "token_amount"], ["account_index"])) {
      const notes = {
        count: whole("token_count", row.token_count),
        value: cast.units(whole("token_amount", row.token_amount)),
      };
      if (notes.count > 0 && notes.value === 0) {
        throw wrongSentence("a genesis can't have notes without value", "Write 0 for both, or raise token_amount.");
      }
      cast.accounts.set(whole("account_index", row.account_index), cast.sited(notes));
    }
  }),

  planning("we have a sponsored genesis fee account with {int} tokens of {amount} value each", (cast, count, value) => {
    cast.checkUnstarted();
    if (count * value === 0) throw wrongSentence("the fee account would be empty", "Write numbers from 1.");
    cast.sponsor = cast.sited({ count, value });
  }),

  planning("we will have distinct node groups to query wallet balances:", (cast) => {
    cast.groups.clear();
    for (const row of cast.table(["group_name", "node_name"], ["node_name"]))
      cast.groups.set(row.node_name, row.group_name);
  }),

  planning("the chain starts {int} seconds from now", (cast, seconds) => {
    cast.checkUnstarted();
    cast.hasGenesisTime = true;
    if (seconds > 0) cast.build((scenario) => scenario.chainWith({ genesisIn: `${seconds}s` }));
  }),

  planning("the cluster uses cryptarchia security parameter {int}", (cast, k) => {
    cast.checkUnstarted();
    cast.k = cast.sited(k);
  }),

  planning("the cluster uses parameter set {string}", (cast, text) => {
    cast.checkUnstarted();
    const name = known("parameter set", text, Object.keys(PARAMETER_SETS)) as keyof typeof PARAMETER_SETS;
    const { k, slotsPerBlock, phases } = PARAMETER_SETS[name];
    cast.k = cast.sited(k);
    cast.slotSeconds = cast.sited(1);
    setCoefficient(cast, "numerator", "1");
    setCoefficient(cast, "denominator", String(slotsPerBlock));
    setPhases(cast, phases);
  }),

  planning("I have deployment config override {string} as {string}", (cast, path, text) => {
    cast.checkUnstarted();
    // Later eras inherit the parameters of the first one.
    const setting = path.trim().replace(/^eras\.0\./, "");
    if (Object.hasOwn(CONSENSUS, setting)) return CONSENSUS[setting]?.(cast, text.trim());
    cast.needs.add("logos");
    cast.deploymentPatch = withValue(cast.deploymentPatch, keysOf(path), readValue(text));
    cast.build((scenario) => scenario.chainWith({ deploymentPatch: cast.deploymentPatch }));
  }),

  ...onLogos(
    planning("the cluster uses SDP funding of {amount} per provider split across {int} notes", (cast, units, count) => {
      cast.checkUnstarted();
      if (count === 0 || count > Math.min(units, MOST_FEE_NOTES)) {
        throw wrongSentence(
          `the funding can't be split into ${count} notes`,
          `Write 1 to ${MOST_FEE_NOTES} notes, each with a value.`,
        );
      }
      cast.feeNotes = Array.from({ length: count }, (_, index) =>
        Math.min(Math.floor((units + index) / count), LARGEST_FEE_NOTE),
      );
    }),
    planning("I have user config override {string} as {string}", override),
    planning("the cluster uses prolonged bootstrap period of {int} seconds", (cast, seconds) =>
      override(cast, BOOTSTRAP_PERIOD, `seconds(${seconds})`),
    ),
  ),

  planning("we use IBD peers", (cast) => {
    cast.starts.downloads = true;
  }),
  planning("all peers must be mode online after startup in {int} seconds", (cast, seconds) => {
    cast.starts.onlineSeconds = seconds;
  }),
];

function setCapacity(cast: Cast, count: number): void {
  if (cast.nodes.length > 0 && count !== cast.capacity?.value) {
    const message = `the scenario already has a genesis for ${cast.capacity?.value} nodes, and can't have another`;
    throw wrongSentence(message, "Keep the capacity, or write a second scenario.");
  }
  if (count === 0) throw wrongSentence("a cluster needs at least one node", "Write a capacity from 1.");
  checkCount(count, "nodes", MAX_NODES);
  cast.capacity = cast.sited(count);
}

function setCoefficient(cast: Cast, part: "numerator" | "denominator", text: string): void {
  cast.slotCoefficient[part] = whole(`the ${part}`, text);
  const { numerator, denominator } = cast.slotCoefficient;
  // Don't validate the fraction yet, because the next Gherkin step may still change its other part.
  cast.f = cast.sited(numerator / denominator);
}

function setPhases(cast: Cast, phases: Partial<EpochPhases>): void {
  cast.needs.add("logos");
  cast.phases = { ...cast.phases, ...phases };
  cast.build((scenario) => scenario.chainWith({ epoch: cast.phases }));
}

function override(cast: Cast, path: string, text: string): void {
  cast.starts.patch = cast.sited(withValue(cast.starts.patch?.value ?? {}, keysOf(path), readValue(text)));
}

function keysOf(path: string): readonly string[] {
  const keys = path.split(".").map((key) => key.trim());
  if (!keys.includes("")) return keys;
  throw wrongSentence(
    `${JSON.stringify(path)} is not the path of a setting`,
    "Write its keys with a dot between each two.",
  );
}

function withValue(patch: Json | undefined, [key = "", ...rest]: readonly string[], value: Json): JsonObject {
  const object = (isPlainObject(patch) ? patch : {}) as JsonObject;
  return { ...object, [key]: rest.length === 0 ? value : withValue(object[key], rest, value) };
}

/** Reads YAML, `seconds(1.5)` or `hex(ab01)`. */
function readValue(text: string): Json {
  const [, name, argument = ""] = /^(\w+)\s*\(\s*(.*?)\s*\)$/.exec(text.trim()) ?? [];
  if (name === undefined) return yamlOrText(text.trim());
  const [, seconds, fraction = ""] = /^(\d+)(?:\.(\d{1,9}))?$/.exec(argument) ?? [];
  if (name === "seconds" && seconds !== undefined) return `${seconds}.${fraction.padEnd(9, "0")}`;
  if (name === "hex" && /^(0x)?([0-9a-f]{2})+$/i.test(argument)) return argument.replace(/^0x/i, "");
  const hint =
    'Write YAML, seconds(1.5) or hex(ab01). For a later genesis, use "the chain starts 60 seconds from now".';
  throw wrongSentence(`${JSON.stringify(text)} is not the value of a setting`, hint);
}

function yamlOrText(text: string): Json {
  const exact = (_key: unknown, value: unknown) => {
    if (typeof value !== "bigint") return value;
    checkExact(String(value));
    return Number(value);
  };
  try {
    return parse(text, exact, { logLevel: "error", intAsBigInt: true }) as Json;
  } catch (thrown) {
    if (thrown instanceof CodedError) throw thrown;
    // Treat anything that isn't valid YAML as plain text, as the node's own tests do.
    return text;
  }
}

import type { Duration } from "../../core/duration.ts";
import {
  type ChainDefinition,
  DEFAULT_BLEND,
  DEFAULT_EPOCH,
  DEFAULT_MINING,
  type Era,
  LATEST_GENESIS_MS,
  LEAST_INACTIVITY,
  LEAST_PROVIDERS,
  TESTNET_NAMES,
} from "../../model/node/chain-definition.ts";
import { LONGEST_TIMER_MS, optionOf, type SettingName } from "../../model/node/node-settings.ts";
import { isNot, type Read, readDuration, readFlag, readJsonObject, readWhole, refusal } from "../../plan/read.ts";
import { shown } from "../../plan/shown.ts";
import type { JsonObject } from "../../plan/written.ts";
import type { Draft } from "./draft.ts";
import { mergedInto, type Part, type Site } from "./part.ts";

/** Settings of Blend, the network that hides which node proposed a block. */
export interface BlendOptions {
  /**
   * The number of nodes that are Blend providers from the genesis on, counted from the first node; all nodes by
   * default. Nodes that aren't providers are called edge nodes.
   */
  readonly providers?: number;
  /** The number of providers that a message passes through; 1 by default. */
  readonly layers?: number;
  /** The longest time for which a provider holds a message back, in slots; 1 by default. */
  readonly maxDelaySlots?: number;
  /** With fewer providers than this number, nodes fall back to plain gossip. Both default and minimum are 2. */
  readonly minProviders?: number;
  /** A provider that proves no activity for this many epochs is dropped. Both default and minimum are 2. */
  readonly inactivityEpochs?: number;
}

/** The lengths of an epoch's three phases, each in units of k / f slots. */
export interface EpochOptions {
  /** The length of the first phase, in which the distribution of stake stabilises; 3 by default. */
  readonly stakeStabilization?: number;
  /** The length of the second phase, a buffer before the next epoch's nonce is taken; 3 by default. */
  readonly nonceBuffer?: number;
  /** The length of the last phase, in which the next epoch's nonce stabilises; 4 by default. */
  readonly nonceStabilization?: number;
}

/** The rewards that nodes can mine by proofs of work. */
export interface MiningOptions {
  /** The value of one reward in the first epoch; 1,000,000 units by default. */
  readonly reward?: number;
  /** The initial size of the reward pool, as a number of rewards; 1,000 by default. */
  readonly rewards?: number;
  /** On average, one of 2^difficulty mining attempts earns a reward; 1 by default. */
  readonly difficulty?: number;
}

/** Timers and limits of `logos` nodes. Durations must be whole seconds, and profiles don't shorten them. */
export interface SettingsOptions {
  /** If true, a node that joins or restarts first downloads the chain from its neighbours; false by default. */
  readonly initialDownload?: boolean;
  /**
   * If true, a node exits when it can't reach a peer for its initial download, and the run starts the node again; false
   * by default.
   */
  readonly downloadGivesUp?: boolean;
  /**
   * How long a node only follows the chain before it makes and finalises blocks; `"1s"` by default. This applies to new
   * nodes, and to nodes that were down for a long time.
   */
  readonly bootstrapPeriod?: Duration;
  /** A node that was down for longer than this bootstraps again; `"20m"` by default. */
  readonly offlineGrace?: Duration;
  /**
   * The time between a node's searches for peers; `"30s"` by default. Nodes don't search for peers if their traffic
   * goes through the proxies that inject link faults.
   */
  readonly peerSearch?: Duration;
  /** The interval at which a node asks its time server; `"1s"` by default. */
  readonly timeRequest?: Duration;
  /** The maximum age, in blocks, of an uncle block that a new block may refer to; 1 by default. */
  readonly uncleWindow?: number;
  /** The most transactions of a block; 1,024 by default. Needs release 0.4.0 or later. */
  readonly blockTransactions?: number;
  /** The maximum number of blocks in one answer to a download request; 1,000 by default. */
  readonly downloadBatch?: number;
  /** The maximum number of downloads that a node serves at once; 10 by default. */
  readonly downloadsServed?: number;
  /** The maximum number of blocks that a node keeps while their parents are missing; 1,000 by default. */
  readonly orphanLimit?: number;
  /**
   * How strongly nodes correct their estimate of the total stake in each epoch, as a fraction of the estimate's error;
   * 0.5 by default. With a learning rate of 0, epochs without blocks do no harm, so a run can continue from a snapshot
   * of any age.
   */
  readonly learningRate?: number;
}

/** A change of the chain's rules. The era keeps every parameter of the era before it that it doesn't set. */
export interface EraOptions {
  /** The epoch with which the era begins, from 1 on. */
  readonly epoch: number;
  /** A block may refer to uncle blocks up to this many blocks old. */
  readonly uncleWindow?: number;
  /** The most transactions that a block holds. */
  readonly blockTransactions?: number;
  /** The most bytes that the transactions of a block take together. */
  readonly blockBytes?: number;
  /** The least value with which a Blend provider can be declared, in the chain's smallest units. */
  readonly minStake?: number;
  /** Values that are merged into the era's parameters, in the format of the deployment file. */
  readonly patch?: JsonObject;
}

/** The settings that all nodes of a chain share, besides those of consensus. */
export interface ChainOptions {
  /**
   * Uses the settings of a public testnet as defaults, including a block every 30 s and the node's usual timers. `true`
   * means `"testnet-0.2"`, with k = 120 and epochs of 10 hours. `"testnet-0.3"` has k = 1,000 and epochs of 83 hours.
   */
  readonly publicNetwork?: boolean | "testnet-0.2" | "testnet-0.3";
  /** Sends blocks through the mix network Blend. With `blend: {}`, every node is a Blend provider. */
  readonly blend?: BlendOptions;
  /** Sets the lengths of an epoch's phases. */
  readonly epoch?: EpochOptions;
  /** Enables rewards for mining by proof of work. */
  readonly mining?: MiningOptions;
  /**
   * Schedules changes of the chain's rules, in order. It needs real nodes of release 0.4.0 or later.
   * @example .chainWith({ eras: [{ epoch: 1, blockTransactions: 64 }] })
   */
  readonly eras?: readonly EraOptions[];
  /** The time from the start of the nodes to slot 0, about a second by default. Profiles don't shorten this time. */
  readonly genesisIn?: Duration;
  /**
   * Puts slot 0 this long before the start of the nodes, so that the chain begins with empty slots. Profiles don't
   * shorten this time.
   */
  readonly genesisAgo?: Duration;
  /** Changes timers and limits of real nodes, for example to match those of a public network. */
  readonly settings?: SettingsOptions;
  /** A patch for the nodes' deployment file. The node's binary checks the patched file before any node starts. */
  readonly deploymentPatch?: JsonObject;
}

const CALL = "chainWith";
const LEAST: Readonly<Record<string, number>> = {
  providers: 0,
  minProviders: LEAST_PROVIDERS,
  inactivityEpochs: LEAST_INACTIVITY,
};

/** Adds the options of a `chainWith` call to the scenario. Each option replaces its value from an earlier call. */
export function takeChain(draft: Draft, at: Site, options: ChainOptions): void {
  const part = draft.part("chain", at);
  const { publicNetwork, blend, epoch, mining, genesisIn, genesisAgo, settings, deploymentPatch, eras } = part.options(
    CALL,
    options,
    ["publicNetwork", "blend", "epoch", "mining", "eras", "genesisIn", "genesisAgo", "settings", "deploymentPatch"],
  );
  const chain: ChainDefinition = { ...draft.document.chain };
  if (publicNetwork !== undefined)
    part.set(chain as { publicNetwork?: boolean | string }, "publicNetwork", readNetwork(publicNetwork));
  if (!chain.publicNetwork) delete chain.publicNetwork;
  if (blend !== undefined) chain.blend = numbers(part, "blend", blend, chain.blend ?? DEFAULT_BLEND);
  if (epoch !== undefined) chain.epoch = numbers(part, "epoch", epoch, chain.epoch ?? DEFAULT_EPOCH);
  if (mining !== undefined) chain.mining = numbers(part, "mining", mining, chain.mining ?? DEFAULT_MINING);
  if (eras !== undefined) readEras(part, chain, eras);
  if (genesisIn !== undefined) part.set(chain, "genesisInMs", readGenesis("genesisIn", genesisIn));
  if (genesisAgo !== undefined) part.set(chain, "genesisAgoMs", readGenesis("genesisAgo", genesisAgo));
  if (settings !== undefined) chain.settings = { ...chain.settings, ...readSettings(part.child("settings"), settings) };
  if (deploymentPatch !== undefined) {
    const read = readJsonObject(`${CALL} deploymentPatch`, deploymentPatch);
    part.set(chain, "deploymentPatch", mergedInto(chain.deploymentPatch, read));
  }
  if (Object.keys(chain).length > 0 || draft.document.chain) draft.document.chain = chain;
}

const ERA_NUMBERS = ["epoch", "uncleWindow", "blockTransactions", "blockBytes", "minStake"] as const;

function readEras(chain: Part, into: ChainDefinition, written: readonly EraOptions[]): void {
  const call = `${CALL} eras`;
  if (!Array.isArray(written)) return chain.set(into, "eras", isNot(call, written, "a list", "Write [{ epoch: 1 }]."));
  const part = chain.child("eras");
  const eras: Era[] = [];
  for (const options of written as readonly EraOptions[]) {
    const given = part.options(call, options, [...ERA_NUMBERS, "patch"]);
    const before = eras.at(-1)?.epoch ?? 0;
    const era: Era = { epoch: before + 1 };
    for (const key of ERA_NUMBERS.filter((one) => one === "epoch" || given[one] !== undefined)) {
      part.set(era, key, readWhole(`${call}.${key}`, given[key], 1));
    }
    if (era.epoch <= before) {
      const message = `${call}: the era of epoch ${era.epoch} comes after that of epoch ${before}`;
      part.set(era, "epoch", refusal(message, "List the eras in order, each with an epoch of its own."));
    }
    if (given.patch !== undefined) part.set(era, "patch", readJsonObject(`${call}.patch`, given.patch));
    eras.push(era);
  }
  if (eras.length > 0) into.eras = eras;
  else delete into.eras;
}

function readNetwork(written: unknown): Read<boolean | string> {
  const value = [true, false, ...TESTNET_NAMES].find((known) => known === written);
  const hint = `Write ${TESTNET_NAMES.map((name) => shown(name)).join(" or ")}. The value true means the first.`;
  return value === undefined ? isNot(`${CALL} publicNetwork`, written, "a public network", hint) : { value };
}

/** Reads an option that holds whole numbers, and fills in the defaults. */
function numbers<Settings extends object>(chain: Part, option: string, options: object, defaults: Settings): Settings {
  const part = chain.child(option);
  const keys = Object.keys(defaults);
  const given = part.options(`${CALL} ${option}`, options as Record<string, unknown>, keys);
  const settings: Record<string, unknown> = {};
  part.wrote();
  for (const key of keys.filter((each) => given[each] !== undefined)) {
    part.set(settings, key, readWhole(`${CALL} ${option}.${key}`, given[key], LEAST[key] ?? 1));
  }
  return { ...defaults, ...settings };
}

function readGenesis(option: string, time: unknown): Read<number> {
  const read = readDuration(`${CALL} ${option}`, time);
  if ("refusal" in read || read.value <= LATEST_GENESIS_MS) return read;
  return refusal(`${CALL} ${option}: ${shown(time)} is more than a day`, 'Use at most "24h".');
}

const SETTINGS: Readonly<Record<SettingName, (call: string, value: unknown) => Read<number | boolean>>> = {
  initialDownload: readFlag,
  downloadGivesUp: readFlag,
  bootstrapPeriodMs: readTimer,
  offlineGraceMs: readTimer,
  peerSearchMs: readTimer,
  timeRequestMs: readTimer,
  uncleWindow: readCount,
  blockTransactions: readCount,
  downloadBatch: readCount,
  downloadsServed: readCount,
  orphanLimit: readCount,
  learningRate: (call, value) =>
    typeof value === "number" && value >= 0 && value <= 1
      ? { value }
      : isNot(call, value, "a number from 0 to 1", "Write a number such as 0.5."),
};

function readSettings(part: Part, options: object): NonNullable<ChainDefinition["settings"]> {
  const names = Object.keys(SETTINGS).map(optionOf);
  const given = part.options(`${CALL} settings`, options as Record<string, unknown>, names);
  const settings: Record<string, unknown> = {};
  part.wrote();
  for (const [key, read] of Object.entries(SETTINGS)) {
    const value = given[optionOf(key)];
    if (value !== undefined) part.set(settings, key, read(`${CALL} settings.${optionOf(key)}`, value));
  }
  return settings;
}

function readCount(call: string, value: unknown): Read<number> {
  return readWhole(call, value, 1);
}

function readTimer(call: string, time: unknown): Read<number> {
  const read = readDuration(call, time);
  if ("refusal" in read || (read.value % 1_000 === 0 && read.value <= LONGEST_TIMER_MS)) return read;
  return isNot(call, time, "whole seconds up to a day", 'Write a time such as "90s".');
}

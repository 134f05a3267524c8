import type { Duration } from "../../core/duration.ts";
import {
  type ChainDefinition,
  DEFAULT_BLEND,
  DEFAULT_EPOCH,
  DEFAULT_MINING,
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
import type { Part, Site } from "./part.ts";

/** Settings of Blend, the network that hides which node proposed a block. */
export interface BlendOptions {
  /** The number of nodes, from the first on, that the genesis declares; all by default. The others are edge nodes. */
  readonly providers?: number;
  /** The number of providers that a message passes; 1 by default. */
  readonly layers?: number;
  /** The longest time for which a provider holds a message back, in slots; 1 by default. */
  readonly maxDelaySlots?: number;
  /** With fewer providers than this, nodes fall back to plain gossip; 2 by default, which is also the least. */
  readonly minProviders?: number;
  /** A provider that proves no activity for this many epochs is dropped; 2 by default, which is also the least. */
  readonly inactivityEpochs?: number;
}

/** The lengths of an epoch's three phases, each in units of k / f slots. */
export interface EpochOptions {
  /** 3 by default. */
  readonly stakeStabilization?: number;
  /** 3 by default. */
  readonly nonceBuffer?: number;
  /** 4 by default. */
  readonly nonceStabilization?: number;
}

/** The rewards that nodes can mine by proofs of work. */
export interface MiningOptions {
  /** The units of one reward in the first epoch; 1,000,000 by default. */
  readonly reward?: number;
  /** The number of such rewards that the pool holds at the genesis; 1,000 by default. */
  readonly rewards?: number;
  /** One of 2^difficulty attempts wins; 1 by default. */
  readonly difficulty?: number;
}

/** Settings of `logos` nodes whose defaults here differ from an operator's. Times are whole seconds, and never scaled. */
export interface SettingsOptions {
  /** A node that joins or restarts first downloads the chain from its neighbours; false by default. */
  readonly initialDownload?: boolean;
  /** A node that starts while it is cut off gives up that download and exits. The run then starts it again; false by default. */
  readonly downloadGivesUp?: boolean;
  /** How long a new or long absent node follows the running network before it leads and finalises; `"1s"` by default. */
  readonly bootstrapPeriod?: Duration;
  /** A node that was down for longer than this bootstraps again; `"20m"` by default. */
  readonly offlineGrace?: Duration;
  /** The time between a node's searches for peers; `"30s"` by default. Behind relays, nodes don't search. */
  readonly peerSearch?: Duration;
  /** The time between a node's requests for the time; `"1s"` by default. */
  readonly timeRequest?: Duration;
  /** How many blocks back a block may name an uncle; 1 by default. */
  readonly uncleWindow?: number;
  /** The most blocks in one answer to a download; 1,000 by default. */
  readonly downloadBatch?: number;
  /** The most downloads that a node serves at once; 10 by default. */
  readonly downloadsServed?: number;
  /** The most blocks that wait for their parents; 1,000 by default. */
  readonly orphanLimit?: number;
  /**
   * The share of its error by which nodes correct their estimate of the stake in each epoch; 0.5 by default. With 0,
   * empty epochs do no harm, so a later run can go on from a snapshot at any time.
   */
  readonly learningRate?: number;
}

/** The settings that all nodes of a chain share, besides those of consensus. */
export interface ChainOptions {
  /**
   * Makes a public network's values the defaults: a block every 30 s, and an operator's timers. `true` means
   * `"testnet-0.2"`, with k = 120 and epochs of 10 hours. `"testnet-0.3"` has k = 1,000 and epochs of 83 hours.
   */
  readonly publicNetwork?: boolean | "testnet-0.2" | "testnet-0.3";
  /** Sends blocks through Blend. With `{}`, every node is a provider. */
  readonly blend?: BlendOptions;
  /** Sets the lengths of an epoch's phases. */
  readonly epoch?: EpochOptions;
  /** Turns the rewards for mining on. */
  readonly mining?: MiningOptions;
  /** The time from the start of the nodes to slot 0; about a second by default. No profile scales it. */
  readonly genesisIn?: Duration;
  /** Puts slot 0 this long before the start of the nodes, so that the chain begins with empty slots. Never scaled. */
  readonly genesisAgo?: Duration;
  /** Runs the nodes more like an operator does. */
  readonly settings?: SettingsOptions;
  /** Is merged into the nodes' deployment file. Their program checks the result before anything starts. */
  readonly deploymentPatch?: JsonObject;
}

const CALL = "chainWith";
const LEAST: Readonly<Record<string, number>> = {
  providers: 0,
  minProviders: LEAST_PROVIDERS,
  inactivityEpochs: LEAST_INACTIVITY,
};

/** Adds the options of a `chainWith` call to the draft. Each one replaces that of an earlier call. */
export function takeChain(draft: Draft, at: Site, options: ChainOptions): void {
  const part = draft.part("chain", at);
  const { publicNetwork, blend, epoch, mining, genesisIn, genesisAgo, settings, deploymentPatch } = part.options(
    CALL,
    options,
    ["publicNetwork", "blend", "epoch", "mining", "genesisIn", "genesisAgo", "settings", "deploymentPatch"],
  );
  const chain: ChainDefinition = { ...draft.document.chain };
  if (publicNetwork !== undefined)
    part.set(chain as { publicNetwork?: boolean | string }, "publicNetwork", readNetwork(publicNetwork));
  if (!chain.publicNetwork) delete chain.publicNetwork;
  if (blend !== undefined) chain.blend = numbers(part, "blend", blend, DEFAULT_BLEND);
  if (epoch !== undefined) chain.epoch = numbers(part, "epoch", epoch, DEFAULT_EPOCH);
  if (mining !== undefined) chain.mining = numbers(part, "mining", mining, DEFAULT_MINING);
  if (genesisIn !== undefined) part.set(chain, "genesisInMs", readGenesis("genesisIn", genesisIn));
  if (genesisAgo !== undefined) part.set(chain, "genesisAgoMs", readGenesis("genesisAgo", genesisAgo));
  if (settings !== undefined) chain.settings = readSettings(part.child("settings"), settings);
  if (deploymentPatch !== undefined) {
    part.set(chain, "deploymentPatch", readJsonObject(`${CALL} deploymentPatch`, deploymentPatch));
  }
  if (Object.keys(chain).length > 0 || draft.document.chain) draft.document.chain = chain;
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

/** The node settings that a search may vary between runs. `docs/real-nodes.md` has their usual values. */

import { epochSlots } from "../../../model/node/chain-definition.ts";
import type { NodeSettings, SafeRange, VariedSettings } from "../../../model/node/node-settings.ts";
import type { Json, Plan } from "../../../model/plan.ts";
import { runsIn } from "../../../model/traits.ts";
import type { ValidationError } from "../../../model/validation-error.ts";
import { merge } from "../../merge.ts";
import { unsupported } from "../../real/restrictions.ts";
import type { NodeDialect } from "../dialect.ts";
import { downloadConfig } from "../peering.ts";

export const LOGOS_SETTINGS: VariedSettings = {
  initialDownload: [true],
  downloadGivesUp: [true, false],
  bootstrapPeriodMs: [20_000, 75_000, 130_000],
  offlineGraceMs: [5_000, 15_000],
  peerSearchMs: [5_000, 60_000, 1_000],
  timeRequestMs: [5_000],
  uncleWindow: [3, 12],
  blockTransactions: [2_048],
  learningRate: [0.25, 1, 0],
  downloadBatch: [2, 3, 8],
  downloadsServed: [1, 2],
  orphanLimit: [4, 16],
};

export function logosRanges(plan: Plan): readonly SafeRange[] {
  const { k, f, slotMs } = plan.consensus;
  const { genesisAgoMs, settings = {} } = plan.chain ?? {};
  // Some safe ranges below depend on the mean time between blocks, because the deadlines of a run grow with that time.
  const blockMs = Math.round(slotMs / f);
  return [
    {
      path: "consensus.k",
      option: "securityParam",
      value: k,
      least: Math.ceil(4 * f),
      risk: "a node panics when it downloads a chain, because k is below 4 f",
    },
    {
      path: "chain.genesisAgoMs",
      option: "genesisAgo",
      value: genesisAgoMs,
      most: epochSlots(plan) * slotMs,
      risk: "each empty epoch makes the lottery easier, so healthy nodes make blocks too often and may split",
    },
    {
      path: "chain.settings.peerSearchMs",
      option: "peerSearch",
      value: settings.peerSearchMs,
      most: Math.max(60_000, 10 * blockMs),
      risk: "a node that has lost its peers stays alone for longer than a run waits for it",
    },
    {
      path: "chain.settings.timeRequestMs",
      option: "timeRequest",
      value: settings.timeRequestMs,
      most: Math.max(5_000, blockMs / 2),
      risk: "one late answer stops a node's clock for that long, and a short clockOffset goes unnoticed",
    },
  ];
}

export function settingsValidationErrors({ chain, deployer, nodeFiles, snapshot, topology }: Plan): ValidationError[] {
  const settings = chain?.settings ?? {};
  const refuse = (names: readonly (keyof NodeSettings)[], why: string, hint: string) =>
    names
      .filter((name) => (settings[name] ?? false) !== false)
      .map((name) => unsupported(`chain.settings.${name}`, `${name} ${why}`, hint));
  return [
    ...refuse(
      nodeFiles ? ["uncleWindow", "blockTransactions", "learningRate"] : [],
      "is part of the deployment file, which nomos-run doesn't write for these nodes",
      "Set it in that file, or with deploymentPatch.",
    ),
    ...refuse(
      topology.startedBySteps ? ["initialDownload"] : [],
      "needs a running network, but steps start all nodes of this one",
      "Give the step that starts a node the option downloadFrom.",
    ),
    ...refuse(
      settings.initialDownload ? [] : ["downloadGivesUp"],
      "concerns the initial download, but these nodes make none",
      "Set initialDownload too.",
    ),
    ...refuse(
      snapshot && runsIn(deployer, "pods") ? ["initialDownload"] : [],
      "would make all pods wait for each other when they start from a snapshot",
      "Remove it, or use another backend.",
    ),
  ];
}

/** Returns the timer settings that a node gets at every start. */
export function timersConfig(settings: NodeSettings, dialect: NodeDialect): Json {
  const { offlineGraceMs, peerSearchMs, timeRequestMs } = settings;
  // Make the node save its timestamp every second. It measures how long it was offline from the last saved timestamp,
  // and by default saves one only once a minute.
  const offline = offlineGraceMs && {
    grace_period: dialect.duration(offlineGraceMs / 1_000),
    state_recording_interval: dialect.duration(1),
  };
  const kademlia = peerSearchMs && dialect.peerSearch(peerSearchMs / 1_000);
  const timers = {
    ...(offline && { cryptarchia: { service: { bootstrap: { offline_grace_period: offline } } } }),
    ...(kademlia && { network: { backend: { swarm: { kademlia } } } }),
    ...(timeRequestMs && { time: { backend: { update_interval: dialect.duration(timeRequestMs / 1_000) } } }),
  };
  return merge(timers, limitsConfig(settings));
}

function limitsConfig({ downloadBatch, downloadsServed, orphanLimit }: NodeSettings): Json {
  const cryptarchia = {
    ...(downloadBatch && { service: { sync: { block_provider: { batch_size: downloadBatch } } } }),
    ...(orphanLimit && { network: { sync: { orphan: { max_orphan_cache_size: orphanLimit } } } }),
  };
  return {
    ...(Object.keys(cryptarchia).length > 0 && { cryptarchia }),
    ...(downloadsServed && {
      network: { backend: { swarm: { chain_sync: { max_inbound_requests: downloadsServed } } } },
    }),
  };
}

/**
 * The setting that makes a node keep trying its initial download. By default, a node exits if no peer reports a tip
 * within about 2 s. But a fault may have cut the node off, and a node behind a proxy is reconnected by the run only
 * after 10 s or more.
 */
const PATIENT = { cryptarchia: { network: { bootstrap: { ibd: { tips_fetch_max_attempts: 3_600 } } } } };

/**
 * Returns the extra settings for a node that starts while the network is already running, or undefined if it needs
 * none. The nodes that start at the genesis don't get them, because they have nobody to download from, and would only
 * stand still for the bootstrap period.
 * @param peerIds the peer ids of the node's neighbours
 */
export function returnConfig(
  { initialDownload, bootstrapPeriodMs }: NodeSettings,
  dialect: NodeDialect,
  peerIds: readonly string[],
  isImpatient = false,
): Json | undefined {
  // If the node is meant to give up its download, give it only one peer. With several unreachable peers, the request to
  // one of them never ends, so the node would never give up.
  const asked = isImpatient ? downloadConfig(peerIds.slice(0, 1)) : merge(downloadConfig(peerIds), PATIENT);
  const download = initialDownload ? asked : undefined;
  if (bootstrapPeriodMs === undefined) return download;
  const bootstrap = { prolonged_bootstrap_period: dialect.duration(bootstrapPeriodMs / 1_000) };
  return merge({ cryptarchia: { service: { bootstrap } } }, download);
}

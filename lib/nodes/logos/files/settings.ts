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
  learningRate: [0.25, 1, 0],
  downloadBatch: [2, 3, 8],
  downloadsServed: [1, 2],
  orphanLimit: [4, 16],
};

export function logosRanges(plan: Plan): readonly SafeRange[] {
  const { k, f, slotMs } = plan.consensus;
  const { genesisAgoMs, settings = {} } = plan.chain ?? {};
  // The waits of a run grow with the time between blocks.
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
      nodeFiles ? ["uncleWindow", "learningRate"] : [],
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

/** Returns the settings of every start. */
export function timersConfig(settings: NodeSettings, dialect: NodeDialect): Json {
  const { offlineGraceMs, peerSearchMs, timeRequestMs } = settings;
  // A node measures its absence from its last saved timestamp, which it writes once a minute by default.
  const offline = offlineGraceMs && {
    grace_period: duration(offlineGraceMs, dialect),
    state_recording_interval: dialect.second,
  };
  const kademlia = peerSearchMs && { periodic_bootstrap_interval_secs: peerSearchMs / 1_000 };
  const timers = {
    ...(offline && { cryptarchia: { service: { bootstrap: { offline_grace_period: offline } } } }),
    ...(kademlia && { network: { backend: { swarm: { kademlia } } } }),
    ...(timeRequestMs && { time: { backend: { update_interval: duration(timeRequestMs, dialect) } } }),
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
 * By default, a node exits if no peer names its tip in about 2 s. But a fault may have cut it off, and behind relays
 * the run dials for it only after 10 s or more.
 */
const PATIENT = { cryptarchia: { network: { bootstrap: { ibd: { tips_fetch_max_attempts: 3_600 } } } } };

/**
 * Returns the settings of a node that starts while the network runs, or undefined if it has none of its own. The nodes
 * of the genesis have nobody to download from, and would only stand still for the bootstrap period.
 * @param peerIds those of its neighbours
 */
export function returnConfig(
  { initialDownload, bootstrapPeriodMs }: NodeSettings,
  dialect: NodeDialect,
  peerIds: readonly string[],
  isImpatient = false,
): Json | undefined {
  // With several unreachable peers, the request to one of them never ends, so the node would never give up.
  const asked = isImpatient ? downloadConfig(peerIds.slice(0, 1)) : merge(downloadConfig(peerIds), PATIENT);
  const download = initialDownload ? asked : undefined;
  if (bootstrapPeriodMs === undefined) return download;
  const bootstrap = { prolonged_bootstrap_period: duration(bootstrapPeriodMs, dialect) };
  return merge({ cryptarchia: { service: { bootstrap } } }, download);
}

/** Writes whole seconds in the form in which this release writes one. */
function duration(ms: number, { second }: NodeDialect): Json {
  return second.replace("1", String(ms / 1_000));
}

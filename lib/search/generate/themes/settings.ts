/** The themes that change the settings of the chain and the nodes. Shrinking tries to restore the defaults. */

import type { Random } from "../../../core/random.ts";
import { type ChainDefinition, DEFAULT_BLEND, epochSlots } from "../../../model/node/chain-definition.ts";
import type { NodeKind } from "../../../model/node/node-kind.ts";
import type { NodeSettings, SettingName } from "../../../model/node/node-settings.ts";
import type { Plan } from "../../../model/plan.ts";
import { DEFAULT_STAKE } from "../../../plan/bounds.ts";
import type { WrittenDocument } from "../../../plan/written.ts";
import type { Candidate } from "../../shrink/candidate.ts";
import type { Space } from "../space.ts";
import { type Subject, type Theme, type ThemeDraw, withDrive } from "./theme.ts";

export const SHORTEST_EPOCH = { stakeStabilization: 1, nonceBuffer: 1, nonceStabilization: 1 };
/**
 * A trial lasts this many epochs. Stakes, providers and rewards apply two epochs later, and their effects show after
 * two more.
 */
const EPOCHS = 5;

export const shortEpochs: Theme = {
  name: "short-epochs",
  about: "five epochs or more pass",
  lacks: (subject) => lacksFeature(subject, "epoch", "epochs"),
  add(document, draw) {
    const { isSimulated, random } = draw;
    const { plan } = draw.resolved;
    // Sometimes keep the plan's own k. That allows any distribution of stake, but the trial takes three times as long.
    const keepsK = random.int(1, isSimulated ? 4 : 8) === 1;
    if (!keepsK) return throughEpochs(document, draw, random.int(0, plan.topology.nodes.length - 1));
    const epochal = withChain(document, { epoch: SHORTEST_EPOCH });
    return withDrive(epochal, EPOCHS * epochMs(epochal, plan));
  },
  cut: (document) => without(document, "epoch"),
};

export const blend: Theme = {
  name: "blend",
  about: "blocks travel through the Blend mix network, with providers and edge nodes",
  lacks: (subject) => lacksFeature(subject, "blend", "Blend"),
  add(document, draw) {
    const { random } = draw;
    const { plan } = draw.resolved;
    const providers = random.int(2, plan.topology.nodes.length);
    const settings = { ...DEFAULT_BLEND, providers, layers: random.pick([1, 1, 2]) };
    const blended = withChain(withQuickEpochs(document, draw, 0), { blend: settings });
    return withDrive(blended, (EPOCHS + 1) * epochMs(blended, plan));
  },
  cut: (document) => without(document, "blend"),
};

export const oddGenesis: Theme = {
  name: "odd-genesis",
  about: "the nodes start before the genesis, or long after it",
  lacks: ({ nodeKind, resolved: { plan } }) =>
    plan.snapshot ? "the snapshot has its own genesis" : nodeKind.chain ? null : "these nodes have no genesis",
  add(document, { random, resolved: { plan } }) {
    const { slotMs } = plan.consensus;
    if (random.int(0, 2) === 0) return withChain(document, { genesisInMs: slotMs * random.pick([10, 40, 70]) });
    const slots = Math.ceil(epochSlots(plan) * random.pick([0.1, 0.5, 0.9, 1]));
    return withChain(document, { genesisAgoMs: slotMs * slots });
  },
  cut: (document) => [...without(document, "genesisInMs"), ...without(document, "genesisAgoMs")],
};

/** The node settings that this theme varies. The themes about a node's start vary the remaining settings. */
const TUNED = ["peerSearchMs", "timeRequestMs", "uncleWindow", "learningRate"] as const;

/** From release 0.4 on, nodes refuse an uncle window above this share of k. */
const MAX_UNCLE_SHARE = 0.6;

export function widestUncleWindow({ consensus }: Plan): number {
  return Math.max(1, Math.floor(MAX_UNCLE_SHARE * consensus.k));
}

export const otherSettings: Theme = {
  name: "other-settings",
  about: "timers and parameters take other safe values, while nodes restart and lose their links",
  lacks: (subject) => (TUNED.some((name) => !lacksSetting(subject, name)) ? null : "these nodes list no such settings"),
  faults: ["restart", "kill", "pause", "partition"],
  add(document, draw) {
    // Don't vary `learningRate` with short epochs: they have too few blocks for a fast-changing estimate of the total
    // stake.
    const names = TUNED.filter((name) => name !== "learningRate" || !document.chain?.epoch);
    const tuned = withSettings(document, draw, draw.random.shuffle(names).slice(0, draw.random.int(1, names.length)));
    const settings = tuned.chain?.settings;
    const widest = widestUncleWindow(draw.resolved.plan);
    return (settings?.uncleWindow ?? 0) > widest
      ? withChain(tuned, { settings: { ...settings, uncleWindow: widest } })
      : tuned;
  },
  *cut(document) {
    const settings = Object.entries(document.chain?.settings ?? {});
    if (settings.length > 0) yield* without(document, "settings");
    for (const [name] of settings.length > 1 ? settings : []) {
      const others = Object.fromEntries(settings.filter(([other]) => other !== name));
      yield [`default ${name}`, withChain(document, { settings: others })];
    }
  },
};

/**
 * At each start, a node with eras works out how many mined rewards fit into its largest proposal. That takes half of its
 * CPU time in a short run, but next to none once all of them fit, as they do with this many transactions in a block.
 */
const QUICK_START_TRANSACTIONS = 2_048;

/** Makes the nodes of a short run start faster. No such run fills a block with transactions. */
export function withQuickStart(document: WrittenDocument, { build }: Pick<Space, "build">): WrittenDocument {
  const { chain, snapshot } = document;
  if (!build || build.lacks.includes("eras") || snapshot || chain?.publicNetwork) return document;
  return withChain(document, { settings: { blockTransactions: QUICK_START_TRANSACTIONS, ...chain?.settings } });
}

export function lacksFeature(
  { nodeKind }: Subject,
  feature: "blend" | "epoch" | "publicNetwork",
  name: string,
): string | null {
  return nodeKind.chain && nodeKind.chainSettings?.includes(feature) ? null : `these nodes have no ${name}`;
}

export function lacksSetting({ nodeKind }: Subject, name: SettingName): string | null {
  return valuesOf(nodeKind, name).length > 0 ? null : "these nodes have no such setting";
}

function valuesOf(nodeKind: NodeKind, name: SettingName): readonly (number | boolean)[] {
  return (nodeKind.chain && nodeKind.variedSettings?.[name]) ?? [];
}

/** Gives each named setting a random one of the values that the node kind lists for it. */
export function withSettings(
  document: WrittenDocument,
  { nodeKind, random }: Pick<ThemeDraw, "nodeKind"> & { readonly random: Random },
  names: readonly SettingName[],
): WrittenDocument {
  const listed = names.filter((name) => valuesOf(nodeKind, name).length > 0);
  const drawn: NodeSettings = Object.fromEntries(listed.map((name) => [name, random.pick(valuesOf(nodeKind, name))]));
  return withChain(document, { settings: { ...document.chain?.settings, ...drawn } });
}

export function withChain(document: WrittenDocument, chain: ChainDefinition): WrittenDocument {
  return { ...document, chain: { ...document.chain, ...chain } };
}

/** The k that themes try first when they want blocks to become final soon. */
export const QUICK_K = 6;
/** One node gets this many times the stake of each other one. */
const MAIN_STAKE = 12;

type Quick = Pick<ThemeDraw, "resolved" | "quickK">;

/**
 * Makes blocks final sooner with a small k. That is safe only if forks stay short, so node `main` gets most of the
 * stake.
 */
export function withQuickFinality(
  document: WrittenDocument,
  { resolved, quickK }: Quick,
  main: number,
): WrittenDocument {
  const { topology } = resolved.plan;
  const stakes = { [main]: MAIN_STAKE * DEFAULT_STAKE * Math.max(1, topology.nodes.length - 1) };
  const quick = { consensus: { ...document.consensus, k: quickK }, topology: { ...document.topology, stakes } };
  return { ...document, ...quick };
}

/** Makes epochs as short as possible. That needs a small k, because an epoch lasts at least 3 k blocks. */
function withQuickEpochs(document: WrittenDocument, quick: Quick, main: number): WrittenDocument {
  return withChain(withQuickFinality(document, quick, main), { epoch: SHORTEST_EPOCH });
}

/** Lets a scenario last several quick epochs. The node with the index `main` makes most blocks. */
export function throughEpochs(document: WrittenDocument, quick: Quick, main: number, epochs = EPOCHS): WrittenDocument {
  const epochal = withQuickEpochs(document, quick, main);
  return withDrive(epochal, epochs * epochMs(epochal, quick.resolved.plan));
}

export function epochMs({ chain, consensus: { k } }: WrittenDocument, plan: Plan): number {
  const consensus = { ...plan.consensus, ...(k && { k }) };
  return epochSlots({ ...plan, consensus, ...(chain && { chain }) }) * consensus.slotMs;
}

export function without({ chain, ...plain }: WrittenDocument, setting: keyof ChainDefinition): readonly Candidate[] {
  if (chain?.[setting] === undefined) return [];
  const others = Object.entries(chain).filter(([key]) => key !== setting);
  return [[`default ${setting}`, others.length === 0 ? plain : { ...plain, chain: Object.fromEntries(others) }]];
}

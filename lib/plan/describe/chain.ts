import { leavesOf } from "../../core/canonical-json.ts";
import { formatDuration } from "../../core/duration.ts";
import { counted } from "../../model/evidence/text.ts";
import {
  type BlendSettings,
  blendDelaySlots,
  epochSlots,
  providersOf,
  testnetName,
} from "../../model/node/chain-definition.ts";
import { optionOf } from "../../model/node/node-settings.ts";
import type { Plan } from "../../model/plan.ts";

/** Describes the settings of `chainWith`, each as a label and its lines. */
export function chainEntries(plan: Plan): [label: string, texts: string[]][] {
  const { blend, epoch, eras, mining, genesisInMs, genesisAgoMs, settings = {}, deploymentPatch } = plan.chain ?? {};
  const entries: [string, string[]][] = [];
  if (plan.chain?.publicNetwork)
    entries.push(["defaults", [`those of the public ${testnetName(plan.chain.publicNetwork)}`]]);
  if (genesisInMs !== undefined) entries.push(["genesis", [`${formatDuration(genesisInMs)} after the start`]]);
  if (genesisAgoMs !== undefined) entries.push(["genesis", [`${formatDuration(genesisAgoMs)} before the start`]]);
  const set = Object.entries(settings).map(
    ([key, value]) => `${optionOf(key)} ${key.endsWith("Ms") ? formatDuration(Number(value)) : value}`,
  );
  if (set.length > 0) entries.push(["settings", [set.join(", ")]]);
  if (epoch || eras || blend || plan.chain?.publicNetwork) {
    const slots = epochSlots(plan);
    entries.push(["epoch", [`${counted(slots, "slot")}, ${formatDuration(slots * plan.consensus.slotMs)}`]]);
  }
  const eraTexts = eras?.map(({ epoch: first, patch, ...set }) => {
    const changes = [
      ...Object.entries(set).map((entry) => entry.join(" ")),
      ...[...leavesOf(patch ?? {})].map(([path]) => path),
    ];
    const at = formatDuration(first * epochSlots(plan) * plan.consensus.slotMs);
    return `from epoch ${first}, ${at} after the genesis: ${changes.join(", ") || "the same parameters"}`;
  });
  if (eraTexts) entries.push(["eras", eraTexts]);
  if (blend) entries.push(["Blend", blendTexts(plan, blend)]);
  if (mining) {
    const pool = `${counted(mining.rewards, "reward")} of ${counted(mining.reward, "unit")}`;
    entries.push(["mining", [`${pool}, at difficulty ${mining.difficulty}`]]);
  }
  if (deploymentPatch !== undefined) {
    const paths = [...leavesOf(deploymentPatch)].map(([path]) => path);
    entries.push(["deployment", [`patched (${paths.join(", ")})`]]);
  }
  return entries;
}

function blendTexts(plan: Plan, { layers, minProviders, inactivityEpochs }: BlendSettings): string[] {
  const providers = providersOf(plan);
  const range = providers.length > 1 ? `${providers[0]} to ${providers.at(-1)}` : providers[0];
  const declared = `${counted(providers.length, "provider")}${range ? ` (${range})` : ""} in the genesis`;
  const dropped = `a provider is dropped after ${inactivityEpochs} epochs without activity`;
  const delayMs = blendDelaySlots(plan) * plan.consensus.slotMs;
  if (delayMs === 0) return [`${declared}; blocks spread by plain gossip until there are ${minProviders}`, dropped];
  const edges = counted(plan.topology.nodes.length - providers.length, "edge node");
  return [`${declared}, ${edges}; ${counted(layers, "layer")}, up to ${formatDuration(delayMs)} of delay`, dropped];
}

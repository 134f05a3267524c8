/** Tells how a scenario's network differs from the default one. */

import { formatDuration } from "../../core/duration.ts";
import { counted, names, wholeWords } from "../../model/evidence/text.ts";
import { type ChainDefinition, DEFAULT_BLEND, DEFAULT_MINING, testnetName } from "../../model/node/chain-definition.ts";
import type { Json } from "../../model/plan.ts";
import { roster } from "../../plan/topology/topology.ts";
import type { JsonObject, Layout, WrittenDocument } from "../../plan/written.ts";
import { kindOf } from "../../workloads/faults/kinds.ts";
import { changed, chaosOf, walletsOfWorkloads } from "../generate/document.ts";
import { literal, withDurations } from "../generate/source-text.ts";

/** Longer values are truncated in a step. The page shows the whole scenario further down. */
const MAX_CHARACTERS = 100;

const LAYOUTS: Readonly<Record<Layout, string>> = {
  star: "",
  chain: ", connected in a line",
  full: ", all connected to each other",
};

export function networkText(document: WrittenDocument): string {
  const { topology, snapshot, chain = {} } = document;
  const late = chaosOf(document).faults.flatMap((fault) => (kindOf(fault).joins ? [fault.targets].flat() : []));
  const nodes = roster(topology);
  const first = nodes.filter(({ name }) => !late.includes(name));
  const roles = names([...Map.groupBy(first, ({ role }) => role)].map(([role, all]) => counted(all.length, role)));
  const origin = snapshot === undefined ? "" : " from a snapshot";
  // Don't name the layout for two nodes, because all layouts are the same then.
  const layout = nodes.length > 2 ? LAYOUTS[topology.layout] : "";
  const start = topology.startedBySteps ? `let the steps start ${roles}${origin}` : `start ${roles}${origin}${layout}`;
  const settings = [...ofConsensus(document), ...ofChain(chain), ...ofNodes(document), ...besideNodes(document)];
  return settings.length > 0 ? `${start}, with ${names(settings)}` : start;
}

/** Returns options as a scenario writes them, in brackets. It is empty if there are none. */
export function optionsText(options: JsonObject): string {
  const all = Object.entries(withDurations(options)).map(([name, value]) => `${name}: ${valueText(value)}`);
  return all.length > 0 ? ` (${all.join(", ")})` : "";
}

export function valueText(value: Json): string {
  return wholeWords(typeof value === "string" ? value : literal(value), MAX_CHARACTERS);
}

function ofConsensus({ consensus: { k, slotMs, f, tieBreak } }: WrittenDocument): string[] {
  return [
    ...(k ? [`k = ${k}`] : []),
    ...(slotMs ? [`slots of ${formatDuration(slotMs)}`] : []),
    ...(f ? [`a leader rate of f = ${Number(f.toPrecision(4))}`] : []),
    ...(tieBreak ? [`ties broken by ${tieBreak}`] : []),
  ];
}

function ofChain(chain: ChainDefinition): string[] {
  const {
    blend,
    epoch,
    eras = [],
    mining,
    genesisInMs,
    genesisAgoMs,
    publicNetwork,
    settings = {},
    deploymentPatch,
  } = chain;
  const phases = epoch && [epoch.stakeStabilization, epoch.nonceBuffer, epoch.nonceStabilization];
  return [
    ...(publicNetwork ? [`the values of the public ${testnetName(publicNetwork)}`] : []),
    ...(blend ? [`Blend${optionsText(changed(blend, DEFAULT_BLEND))}`] : []),
    ...(phases ? [`epochs of (${phases.join(" + ")}) k/f slots`] : []),
    ...eras.map(({ epoch: first, ...changes }) => `a new era from epoch ${first}${optionsText(changes as JsonObject)}`),
    ...(mining ? [`mining${optionsText(changed(mining, DEFAULT_MINING))}`] : []),
    ...(genesisInMs ? [`a genesis that is ${formatDuration(genesisInMs)} away`] : []),
    ...(genesisAgoMs ? [`a genesis ${formatDuration(genesisAgoMs)} ago`] : []),
    ...Object.entries(withDurations(settings as JsonObject)).map(([name, to]) => `${name} set to ${valueText(to)}`),
    ...(deploymentPatch ? [`the deployment patch ${valueText(deploymentPatch)}`] : []),
  ];
}

function ofNodes({ topology, nodeEnv = {}, programs = [] }: WrittenDocument): string[] {
  const nodes = roster(topology);
  const { memoryMiB, cpus } = topology.limits;
  const hasStakes = Object.keys(topology.stakes).length > 0;
  return [
    ...(hasStakes ? [`the stakes ${nodes.map(({ stake }) => stake).join(" : ")}`] : []),
    ...(topology.sharedStake ? ["one stake for the first two nodes"] : []),
    ...Object.entries(nodeEnv).map(([name, value]) => `${name}=${valueText(value)}`),
    ...(memoryMiB ? [`${memoryMiB} MiB for each node`] : []),
    ...(cpus ? [`${counted(cpus, "CPU")} for each node`] : []),
    ...programs.map(({ name, nodes: own }) => `the program ${name}${own.length > 0 ? ` on ${names(own)}` : ""}`),
    ...nodes.flatMap(({ name, configPatch }) => (configPatch ? `the patch ${valueText(configPatch)} for ${name}` : [])),
  ];
}

function besideNodes({ wallets: { count, named = [] }, workloads, services = [], setup }: WrittenDocument): string[] {
  // Don't count the wallets that workloads add by themselves.
  const implied = walletsOfWorkloads(workloads).map(({ name }) => name);
  const wallets = count + named.filter(({ name }) => !implied.includes(name)).length;
  return [
    ...(wallets > 0 ? [counted(wallets, "wallet")] : []),
    ...services.map(({ name }) => `the service ${name}`),
    ...setup.map(({ task, options }) => `the task ${task}${optionsText(options)} done first`),
  ];
}

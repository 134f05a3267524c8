import * as v from "valibot";
import { formatDuration } from "../../core/duration.ts";
import { sum } from "../../core/statistics/sum.ts";
import { counted, names } from "../../model/evidence/text.ts";
import type { FoundProgram } from "../../model/node/node-program.ts";
import type { Plan, PlannedComponent, PlannedNode } from "../../model/plan.ts";
import type { Registry } from "../../model/registry.ts";
import { startsWithRun } from "../../model/service.ts";
import { stakeOf } from "../../model/stake.ts";
import { FALSE_ALARM, hasLoad, hasSteps, isSteps } from "../../model/steps.ts";
import { kindName } from "../../model/traits.ts";
import { type CapabilityRow, limitsText } from "../checks/capabilities.ts";
import { knownExpectations, knownWorkloads, nodeKindOf } from "../components.ts";
import { fieldLabel, fittedTexts } from "../fit.ts";
import { shortestRunMs } from "../forecast.ts";
import { problemText } from "../problem.ts";
import type { ResolvedPlan } from "../resolve.ts";
import { bytesText, NOTABLE_BYTES, runnerBytes } from "../runner-memory.ts";
import { chance, metric, wrapped } from "../shown.ts";
import { chainEntries } from "./chain.ts";

/** If more nodes than this run a program, the plan's description gives their number instead of their names. */
const MOST_NAMED = 5;

/** Describes each named program: its source, its patch, and the nodes that start with it. */
function programEntries({ programs = [], topology }: Plan): (readonly [string, string[]])[] {
  return programs.map(({ name, source, configPatch }) => {
    const nodes = topology.nodes.filter(({ program }) => program === name).map((node) => node.name);
    const what = source ? `the ${source.type} ${source.name}` : "the run's usual program";
    const patch = configPatch ? ` with a patch (${Object.keys(configPatch).join(", ")})` : "";
    const who = nodes.length > MOST_NAMED ? counted(nodes.length, "node") : names(nodes) || "no node";
    return [name, [`${what}${patch}; at the start on ${who}`]];
  });
}

/** Longest line of a described plan, in characters. */
const COLUMNS = 110;

/** A label and its text. Each string starts on a new line. */
type Entry = readonly [label: string, texts: readonly string[]];

/**
 * Returns the output of the `plan` command: the parts of the run, its forecast, and how it will be judged.
 * @param columns the width of the terminal, if there is one
 */
export function describePlan(
  resolved: ResolvedPlan,
  registry: Registry,
  found?: FoundProgram,
  columns = Infinity,
): string {
  const section = (title: string, entries: readonly Entry[]) =>
    sectionLines(title, entries, Math.min(COLUMNS, columns));
  const { plan, digest, warnings } = resolved;
  const by = overrides(resolved);
  const scaled = `durations, scaled by ${metric(plan.timeScale)} for the profile ${plan.profile}`;
  const lines = [
    `${plan.name} on ${plan.deployer}${by("deployer")}, node kind ${kindName(plan.nodeKind)}${by("nodeKind")}`,
    `seed ${plan.seed}${by("seed")}, digest ${digest}`,
    ...(found && !plan.programs
      ? [`program ${found.program}, version ${found.version}${found.proofs ? ", with dev proofs" : ""}`]
      : []),
    ...(found?.proofs && plan.programs ? ["all programs run with dev proofs"] : []),
    ...(plan.snapshot ? [`starts from the snapshot ${plan.snapshot.path}${by("snapshot")}`] : []),
    ...section(`fitted to ${kindName(plan.nodeKind)} nodes (--strict refuses instead)`, fittedEntries(plan)),
    ...section("network", [
      ...networkEntries(resolved),
      ...forecastEntries(resolved),
      ...memoryEntries(resolved, registry),
    ]),
    ...section("services", serviceEntries(plan)),
    ...section("programs", programEntries(plan)),
    ...section("setup, before the network is deployed", setupEntries(plan)),
    ...section("workloads", workloadEntries(resolved, registry)),
    ...section("expectations", expectationEntries(resolved, registry)),
    ...section(scaled, durationEntries(resolved)),
    ...section(`capabilities of ${plan.deployer} with ${kindName(plan.nodeKind)} nodes`, capabilityEntries(resolved)),
    ...(warnings.length > 0
      ? ["", "warnings", ...warnings.flatMap((warning) => problemText(warning).split("\n"))]
      : []),
  ];
  return `${lines.flatMap((line) => withinWidth(line, columns)).join("\n")}\n`;
}

/** Wraps a line between words, and keeps its indentation. */
function withinWidth(line: string, columns: number): string[] {
  const text = line.trimStart();
  const indent = line.slice(0, line.length - text.length);
  return wrapped(text, columns - indent.length).map((part) => indent + part);
}

/** Returns a heading and a column of labels, each with wrapped text next to it. Empty sections are omitted. */
function sectionLines(title: string, entries: readonly Entry[], columns: number): string[] {
  if (entries.length === 0) return [];
  const width = Math.max(...entries.map(([label]) => label.length));
  const rows = entries.flatMap(([label, texts]) =>
    texts
      .flatMap((text) => wrapped(text, columns - width - 4))
      .map((line, i) => `  ${(i === 0 ? label : "").padEnd(width)}  ${line}`),
  );
  return ["", title, ...rows];
}

/** Returns a function that names the flag or variable that set a value, as in ` (--seed)`, or returns "". */
function overrides({ sources }: ResolvedPlan): (path: string) => string {
  return (path) => {
    const override = sources.overrideOf(path);
    return override === undefined ? "" : ` (${override})`;
  };
}

function serviceEntries(plan: Plan): Entry[] {
  return (plan.services ?? []).map((service) => {
    const { name, program, image, ports, state, after, mayExit } = service;
    const lists = Object.entries({ image: image === undefined ? [] : [image], ports, state, after });
    const facts = [
      typeof program === "string" ? program : `the program of ${program.of}`,
      ...lists.flatMap(([label, items]) => (items.length > 0 ? [`${label} ${items.join(", ")}`] : [])),
      ...(startsWithRun(plan, service) ? [] : ["started by the steps"]),
      ...(mayExit ? ["may exit"] : []),
    ];
    return [name, [facts.join("; ")]];
  });
}

function fittedEntries({ fitted }: Plan): Entry[] {
  return fittedTexts(fitted).map((text) => ["-", [text]]);
}

function networkEntries(resolved: ResolvedPlan): Entry[] {
  const { plan } = resolved;
  const by = overrides(resolved);
  const { layout, nodes, limits } = plan.topology;
  const shape = { star: `star around ${nodes[0]?.name}`, chain: "chain", full: "full mesh" }[layout];
  const linked = plan.topology.startedBySteps ? "started and connected by the steps" : shape + by("topology.layout");
  const laidOut = plan.customNodeKind ? "connected as their node kind configures them" : linked;
  const entries: Entry[] = [["nodes", [`${namesOf(nodes, "validator")}${namesOf(nodes, "executor")}${laidOut}`]]];
  if (new Set(nodes.map((node) => node.stake)).size > 1) entries.push(["stake", [stakes(nodes)]]);
  if (plan.topology.sharedStake)
    entries.push(["shared", [`${nodes[1]?.name} leads with the stake of ${nodes[0]?.name}`]]);
  const patched = nodes.flatMap(({ name, configPatch }) =>
    configPatch === undefined ? [] : [`${name} (${Object.keys(configPatch ?? {}).join(", ")})`],
  );
  if (patched.length > 0) entries.push(["patched", [patched.join(", ")]]);
  const variables = Object.entries(plan.nodeEnv ?? {}).map(([name, value]) => `${name}=${value}`);
  if (variables.length > 0) entries.push(["variables", variables]);
  if (limits) {
    const from = `${by("topology.limits.memoryMiB")}${by("topology.limits.cpus")}`;
    entries.push(["limits", [`each node ${limitsText(limits)}${from}`]]);
  }
  if (!plan.customNodeKind) {
    const { slotMs, k, f, tieBreak } = plan.consensus;
    const parts = {
      slotMs: `slot ${formatDuration(slotMs)}`,
      k: `k ${k}`,
      f: `f ${metric(f)}`,
      tieBreak: `ties by ${tieBreak}`,
    };
    const texts = Object.entries(parts).map(([key, text]) => `${text}${by(`consensus.${key}`)}`);
    entries.push(["consensus", [texts.join(", ")]], ...chainEntries(plan));
  }
  if (plan.wallets.count > 0) entries.push(["wallets", [wallets(plan.wallets), ...walletCost(plan.wallets.count)]]);
  if (plan.wallets.named) entries.push(["named wallets", plan.wallets.named.map(namedWallet)]);
  for (const [key, url] of Object.entries(plan.observability ?? {})) entries.push([key, [String(url)]]);
  return entries;
}

/** Lists the nodes of a role, as in `3 validators (validator-0 to validator-2), `. Returns "" if no node has it. */
function namesOf(nodes: readonly PlannedNode[], role: PlannedNode["role"]): string {
  const names = nodes.filter((node) => node.role === role).map((node) => node.name);
  if (names.length === 0) return "";
  const asWritten = Map.groupBy(
    nodes.filter((node) => node.role === role),
    (node) => node.writtenRole,
  );
  const range = [...asWritten.values()]
    .map((some) => (some.length === 1 ? some[0]?.name : `${some[0]?.name} to ${some.at(-1)?.name}`))
    .join(", ");
  return `${names.length} ${role}${names.length === 1 ? "" : "s"} (${range}), `;
}

/** The maximum number of nodes whose stakes are listed. The rest are only counted. */
const STAKES_LISTED = 8;

function stakes(nodes: readonly PlannedNode[]): string {
  const total = stakeOf(nodes);
  const most = [...nodes].sort((a, b) => b.stake - a.stake).slice(0, STAKES_LISTED);
  const listed = most.map((node) => `${node.name} ${metric((100 * node.stake) / total)} %`).join(", ");
  return nodes.length > most.length ? `${listed}, and ${nodes.length - most.length} with less` : listed;
}

function namedWallet({ name, notes }: { name: string; notes: readonly number[] }): string {
  const units = sum(notes);
  return `${name}: ${notes.length === 0 ? "empty" : `${counted(units, "unit")} in ${counted(notes.length, "note")}`}`;
}

function wallets({ count, totalFunds }: { count: number; totalFunds: number }): string {
  const share = Math.floor(totalFunds / count);
  const rest = totalFunds % count;
  return rest === 0
    ? `${count} with ${share} tokens each`
    : `${count} with ${share} tokens each, the first ${rest} with one more`;
}

/** The time to create one wallet, in ms: a curve multiplication for its key, and its entry in each node's genesis. */
const KEY_MS = 0.06;
const GENESIS_BYTES = 118;

/** Describes the cost of creating the wallets, if it takes a second or more. */
function walletCost(count: number): string[] {
  const ms = count * KEY_MS;
  if (ms < 1_000) return [];
  const megabytes = Math.round((count * GENESIS_BYTES) / 1e6);
  return [
    `creating their keys takes about ${formatDuration(1_000 * Math.round(ms / 1_000))}, and the genesis of each node has ${megabytes} MB`,
  ];
}

function forecastEntries(resolved: ResolvedPlan): Entry[] {
  const { plan, forecast } = resolved;
  const { slotMs, k } = plan.consensus;
  const by = overrides(resolved);
  const finality = `final after about ${formatDuration(Number(((k / forecast.p) * slotMs).toPrecision(3)))}`;
  const settle =
    forecast.settleSlots === 0
      ? "no settle stage, because nothing has to become final"
      : `settle ${formatDuration(forecast.settleSlots * slotMs)} (${forecast.settleSlots} slots)`;
  const length = `${formatDuration(plan.durationMs)}${by("durationMs")}`;
  const drive = hasSteps(plan) ? `until the steps end, for at most ${length}` : `drive ${length}`;
  if (plan.customNodeKind) return [["run", [drive]]];
  const blocks: Entry = [
    "blocks",
    [`p ${metric(forecast.p)} a slot: one every ${formatDuration(forecast.blockIntervalMs)}, ${finality}`],
  ];
  if (hasSteps(plan)) return [blocks, ["run", [hasLoad(plan) ? `${drive}, then ${settle}` : drive]]];
  const shortest = shortestRunMs(plan, forecast);
  return [
    blocks,
    [
      "run",
      [
        `${drive} (${forecast.driveSlots} slots), then ${settle}`,
        `${forecast.windowSlots} slots judged: about ${Math.round(forecast.expectedBlocks)} blocks, at least ${forecast.minimumBlocks}`,
        `${shortest > 0 ? `judging liveness needs a drive of ${formatDuration(shortest)} or more; ` : ""}natural conflict at the LIB ${chance(forecast.naturalConflict)}`,
      ],
    ],
  ];
}

function memoryEntries(resolved: ResolvedPlan, registry: Registry): Entry[] {
  const bytes = runnerBytes(resolved, registry);
  if (bytes < NOTABLE_BYTES) return [];
  return [["memory", [`the runner needs about ${bytesText(bytes)}, because it keeps all events until the verdict`]]];
}

function setupEntries({ setup = [] }: Plan): Entry[] {
  return setup.map(({ task, options, custom }) => {
    const given = Object.entries(options).map(([name, value]) => `${name}=${value}`);
    return [task, [[...(custom ? ["custom"] : []), ...given].join(", ") || "with its defaults"]];
  });
}

const STEPS_TEXT = [
  "the steps are code, so plan can't know what they do, how long they take, or whether these nodes can do it all",
  `a wait without its own deadline fails by chance with a probability of at most ${chance(FALSE_ALARM)}`,
];

function workloadEntries({ plan, forecast, customs }: ResolvedPlan, registry: Registry): Entry[] {
  const nodeKind = nodeKindOf(plan, registry);
  const known = knownWorkloads(plan, registry);
  const described = new Map(
    known.map(({ component, kind, options }) => [component, kind.describe(options, plan, forecast, nodeKind)]),
  );
  return plan.workloads.map((component) => {
    if (isSteps(component)) return [component.name, STEPS_TEXT];
    const needs = customs.workloads.get(component.name)?.needs ?? [];
    const custom = [customText(component), ...(needs.length > 0 ? [`needs ${needs.join(", ")}`] : [])];
    return [component.name, described.get(component) ?? custom];
  });
}

function expectationEntries({ plan, forecast }: ResolvedPlan, registry: Registry): Entry[] {
  const known = knownExpectations(plan, registry);
  const described = new Map(
    known.map(({ component, kind, options }) => [
      component,
      kind.planning?.describe?.(options, plan, forecast) ?? [kind.rule],
    ]),
  );
  // Default checks that are the same in every plan share a line, so that the plan fits on one screen.
  const usual = known
    .filter(({ kind }) => (kind.comes === "always" || kind.comes === "with-wallets") && !kind.planning?.defaults)
    .filter(({ kind, options }) => JSON.stringify(options) === JSON.stringify(v.parse(kind.options, {})))
    .map(({ component }) => component);
  const own = plan.expectations
    .filter((component) => !usual.includes(component))
    .map((component): Entry => [component.name, described.get(component) ?? [customText(component)]]);
  return usual.length === 0 ? own : [["standing checks", [usual.map(({ name }) => name).join(", ")]], ...own];
}

function customText(component: Pick<PlannedComponent, "options">): string {
  const options = JSON.stringify(component.options);
  return options === "{}" ? "custom" : `custom, with ${options}`;
}

/** Lists each duration that the profile scaled, with its original and its scaled value. */
function durationEntries({ plan, writtenMs }: ResolvedPlan): Entry[] {
  if (plan.timeScale === 1) return [];
  return [...writtenMs].map(([path, ms]) => {
    return [fieldLabel(path), [`${formatDuration(ms)} becomes ${formatDuration(ms * plan.timeScale)}`]];
  });
}

function capabilityEntries({ plan, capabilities }: ResolvedPlan): Entry[] {
  const entry = (label: string, applies: (row: CapabilityRow) => boolean): Entry[] => {
    const names = capabilities
      .filter(applies)
      .map(({ capability, neededBy }) =>
        neededBy.length > 0 ? `${capability} (for ${neededBy.join(", ")})` : capability,
      );
    return names.length > 0 ? [[label, [names.join(", ")]]] : [];
  };
  return [
    ...entry("yes", (row) => row.backend && row.nodeKind),
    ...entry(`not ${plan.deployer}`, (row) => !row.backend),
    ...entry(`not ${kindName(plan.nodeKind)}`, (row) => row.backend && !row.nodeKind),
  ];
}

import { digestOf } from "../core/canonical-json.ts";
import { must } from "../core/errors.ts";
import type { NodeKind } from "../model/node-kind.ts";
import { OBSERVABILITY_URLS, type Plan } from "../model/plan.ts";
import type { Registry } from "../model/registry.ts";
import type { Forecast, Objection } from "../model/workload.ts";
import { DEFAULT_RUN_MS } from "./bounds.ts";
import {
  type CapabilityRow,
  capabilityMatrix,
  checkCapabilities,
  ingestWithoutEffect,
  limitsWithoutEffect,
} from "./checks/capabilities.ts";
import { checkExpectations, checkNoChain, planWarnings } from "./checks/expectations.ts";
import { checkBackendSize } from "./checks/network.ts";
import { checkPlan, checkUnicode, checkUrlPasswords } from "./checks/resolved.ts";
import { checkSetup, plannedSetup } from "./checks/setup.ts";
import { type Choice, choose, type Inputs, type ResolvedConsensus, resolveConsensus, type Settings } from "./choose.ts";
import { withCustomNodeKind } from "./custom-node-kind.ts";
import { NO_ENVIRONMENT } from "./environment.ts";
import { forecast } from "./forecast.ts";
import { kubernetesSettings } from "./kubernetes.ts";
import { knownWorkloads, PieceResolver } from "./pieces.ts";
import { type Problem, RefusedPlan, WrongParts } from "./problem.ts";
import { applySets } from "./sets.ts";
import { shown } from "./shown.ts";
import { Sources } from "./sources.ts";
import { canBeLaidOut, roster, withNeighbours } from "./topology.ts";
import { type Customs, refusalOf, type WrittenPlan } from "./written.ts";

/** A plan that can run, with its forecast and warnings. */
export interface ResolvedPlan {
  readonly plan: Plan;
  /** Digest of the plan's canonical JSON. Equal plans have equal digests. */
  readonly digest: string;
  readonly forecast: Forecast;
  /** Problems that don't prevent the run but may surprise its author. */
  readonly warnings: readonly Problem[];
  /** The custom parts that come from the scenario file. */
  readonly customs: Customs;
  readonly capabilities: readonly CapabilityRow[];
  /** The scenario's durations before the profile scaled them, in ms, by path. Excludes those set by flags. */
  readonly writtenMs: ReadonlyMap<string, number>;
  /** Maps each part of the plan to the `file:line`, flag or variable that set it. */
  readonly sources: Sources;
}

/**
 * Turns a scenario into the plan that runs: applies the environment and flags, then checks it for its backend and node kind.
 * @throws RefusedPlan with all problems, each with the line, flag or variable that caused it
 */
export function resolve(written: WrittenPlan, settings: Settings, registry: Registry): ResolvedPlan {
  const refusal = refusalOf(written);
  if (refusal) throw refusedForAll(refusal, settings, registry);
  const { problems, resolved } = examine(written, settings, registry, new WrongParts());
  if (problems.length > 0) throw new RefusedPlan(`the plan ${shown(written.document.name)}`, problems);
  return must(resolved, "a plan without problems");
}

/**
 * Adds the problems that depend on flags, environment, backend and node kind to those that `build()` found, so the author
 * can fix all of them at once. Ignores the parts of the plan that `build()` refused.
 */
export function refusedForAll(refused: RefusedPlan, settings: Settings, registry: Registry): RefusedPlan {
  if (!refused.draft) return refused;
  const { written, wrong } = refused.draft;
  const { problems } = examine(written, settings, registry, new WrongParts(wrong));
  // The scenario file's custom tasks aren't loaded yet, so they would be reported as unknown.
  const certain = problems.filter(({ code }) => code !== "NR-TASK-UNKNOWN");
  const more = certain.filter(({ code, at }) => !refused.problems.some((one) => one.code === code && one.at === at));
  return new RefusedPlan(refused.what, [...refused.problems, ...more], refused.draft);
}

/** The parts of the plan that the forecast depends on. */
const FORECAST_READS = ["profile", "nodeKind", "consensus", "topology", "durationMs"];

/** Resolves the plan, or finds its problems. @param wrong the invalid parts so far; new ones are added */
function examine(
  written: WrittenPlan,
  settings: Settings,
  builtIn: Registry,
  wrong: WrongParts,
): { readonly problems: readonly Problem[]; readonly resolved?: ResolvedPlan } {
  const { document, customs } = written;
  const registry = withCustomNodeKind(builtIn, customs);
  const sources = new Sources(written.sites);
  const problems: Problem[] = [];
  const find = (objections: readonly Objection[]) => {
    problems.push(...objections.map((objection) => sources.locate(objection)));
    for (const { path } of objections) wrong.add(path);
  };

  const inputs = {
    document,
    customs,
    settings,
    environment: settings.environment ?? NO_ENVIRONMENT,
    registry,
    sources,
  };
  const choice = choose(inputs);
  find(choice.objections);
  const { deployer, nodeKind } = choice;
  const consensus = resolveConsensus(inputs, choice);
  const draft = draftPlan(inputs, choice, consensus);
  find(draft.objections);
  const set = applySets(draft.plan, settings.sets ?? [], sources);
  problems.push(...set.problems);
  const plan = withDerived(set.plan, nodeKind, registry);

  const context = { plan, deployer, nodeKind, registry, customs, wrong };
  find(checkPlan(context));
  find(checkNoChain(context));
  if (wrong.sound("deployer", "topology")) find(checkBackendSize(context));
  find(checkSetup(context));
  find(checkUrlPasswords(plan));
  find(checkUnicode(context));
  const capabilities = capabilityMatrix(context);
  if (wrong.sound("deployer", "nodeKind")) find(checkCapabilities(context, capabilities, document.nodeControl));
  if (!wrong.sound(...FORECAST_READS)) return { problems };
  const expected = forecast(plan, nodeKind, registry);
  find(checkExpectations(context, expected));
  // A plan that `build()` refused may have no further problems, but its values are still unfit for a digest.
  if (problems.length > 0 || !wrong.isEmpty) return { problems };

  const writtenMs = new Map([...draft.writtenMs].filter(([path]) => sources.overrideOf(path) === undefined));
  const warnings = [
    ...consensus.warnings,
    ...planWarnings(context, expected, writtenMs),
    ...(nodeKind.warnings?.(plan) ?? []),
    ...ingestWithoutEffect(context),
    ...limitsWithoutEffect(context),
  ].map((objection) => sources.locate(objection));
  const digest = digestOf(plan);
  const resolved = { plan, digest, forecast: expected, warnings, customs, capabilities, writtenMs, sources };
  return { problems, resolved };
}

/** Returns the plan before `--set` changes it. */
function draftPlan(
  { document, customs, settings, environment, registry, sources }: Inputs,
  { deployer, nodeKind, profile, seed }: Choice,
  { consensus, timeScale: chainScale }: ResolvedConsensus,
): { readonly plan: Plan; readonly objections: readonly Objection[]; readonly writtenMs: ReadonlyMap<string, number> } {
  // Without a blockchain, no duration depends on slots.
  const timeScale = nodeKind.service ? 1 : chainScale;
  const { topology, wallets } = document;
  const observability = { ...document.observability };
  for (const key of OBSERVABILITY_URLS) {
    if (environment.values[key] !== undefined) observability[key] = environment.values[key];
  }
  const pieces = new PieceResolver(registry, timeScale);
  const workloads = pieces.workloads(document);
  const expectations = pieces.expectations(document, workloads, !nodeKind.service);
  const asWritten = document.durationMs ?? DEFAULT_RUN_MS;
  pieces.writtenMs.set("durationMs", asWritten);
  if (settings.durationMs !== undefined) sources.override("durationMs", "--duration");
  // Custom nodes connect to each other on their own; a layout only matters for a blockchain.
  const layout = nodeKind.service ? "full" : topology.layout;
  const nodes = withNeighbours(layout, roster(topology));
  const plan: Plan = {
    v: 1,
    name: document.name,
    seed,
    profile,
    deployer: deployer.name,
    nodeKind: nodeKind.name,
    ...(nodeKind.service && { customNodeKind: true as const }),
    durationMs: settings.durationMs ?? asWritten * timeScale,
    timeScale,
    consensus: { ...consensus },
    topology: { layout, nodes, ...(Object.keys(topology.limits).length > 0 && { limits: { ...topology.limits } }) },
    wallets: { ...wallets },
    da: nodeKind.chain?.da(nodes) ?? null,
    workloads,
    expectations,
    ...(Object.keys(observability).length > 0 && { observability }),
    ...(deployer.hasPods && { kubernetes: kubernetesSettings(document.kubernetes, environment, sources) }),
    ...(document.setup.length > 0 && { setup: plannedSetup(document, customs) }),
  };
  return { plan, objections: pieces.objections, writtenMs: pieces.writtenMs };
}

/** Computes the fields that depend on others. Leaves an impossible layout for the checks to report. */
function withDerived(plan: Plan, nodeKind: NodeKind, registry: Registry): Plan {
  const { layout, nodes } = plan.topology;
  const late = new Set(knownWorkloads(plan, registry).flatMap(({ kind, options }) => kind.joinsLate?.(options) ?? []));
  const marked = nodes.map((node) => (late.has(node.name) ? { ...node, joinsLate: true as const } : node));
  const placed = canBeLaidOut(layout, marked.length) ? withNeighbours(layout, marked) : marked;
  return { ...plan, topology: { ...plan.topology, nodes: placed }, da: nodeKind.chain?.da(placed) ?? null };
}

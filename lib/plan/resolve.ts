import { digestOf } from "../core/canonical-json.ts";
import { formatDuration } from "../core/duration.ts";
import { must } from "../core/errors.ts";
import type { NodeKind } from "../model/node/node-kind.ts";
import { type Fitted, OBSERVABILITY_URLS, type Plan } from "../model/plan.ts";
import type { Registry } from "../model/registry.ts";
import { hasSteps } from "../model/steps.ts";
import type { ValidationError } from "../model/validation-error.ts";
import type { Forecast } from "../model/workload.ts";
import { DEFAULT_RUN_MS, DEFAULT_STEPS_MS } from "./bounds.ts";
import { withChainDefaults } from "./chain-defaults.ts";
import { checkAll, type Findings } from "./checks/all.ts";
import type { CapabilityRow } from "./checks/capabilities.ts";
import type { CheckContext } from "./checks/context.ts";
import { checkNodeCount } from "./checks/network.ts";
import { plannedSetup } from "./checks/setup.ts";
import { type Choice, choose, type ResolvedConsensus, resolveConsensus } from "./choose.ts";
import { withClock } from "./clock.ts";
import { ComponentResolver, knownWorkloads } from "./components.ts";
import { NO_ENVIRONMENT } from "./environment.ts";
import { nextFits, withFits } from "./fit.ts";
import type { Inputs, Settings } from "./inputs.ts";
import { kubernetesSettings } from "./kubernetes.ts";
import { withListedFaults } from "./listed-faults.ts";
import type { Marks } from "./marks.ts";
import { type Problem, WrongParts } from "./problem.ts";
import { withAskedProofs } from "./proofs.ts";
import { withPublicValues } from "./public-network.ts";
import { withRequest } from "./request.ts";
import { shown } from "./shown.ts";
import { checkSnapshot, plannedSnapshot, withSavedStakes, withSnapshot } from "./snapshot.ts";
import { Sources } from "./sources.ts";
import { withCustomNodeKind } from "./topology/custom-node-kind.ts";
import { withNodeCounts } from "./topology/node-counts.ts";
import { withNodeEnv } from "./topology/node-env.ts";
import { planNodeFolders } from "./topology/node-folders.ts";
import { planPrograms, withInstalls } from "./topology/programs.ts";
import { applySets } from "./topology/sets.ts";
import { canBeLaidOut, roster, withNeighbours } from "./topology/topology.ts";
import type { Customs, WrittenPlan } from "./written.ts";
import { RefusedPlan, refusalOf } from "./written.ts";

/** A plan that can run, with its forecast and warnings. */
export interface ResolvedPlan {
  readonly plan: Plan;
  /** Digest of the plan's canonical JSON. Equal plans have equal digests. */
  readonly digest: string;
  readonly forecast: Forecast;
  /** Problems that don't prevent the run but may surprise its author. */
  readonly warnings: readonly Problem[];
  /** The custom code from the scenario file, such as its own workloads and checks. */
  readonly customs: Customs;
  readonly marks?: Marks | undefined;
  readonly capabilities: readonly CapabilityRow[];
  /** The scenario's durations before the profile scaled them, in ms, by path. Excludes those set by flags. */
  readonly writtenMs: ReadonlyMap<string, number>;
  /** Maps each part of the plan to the `file:line`, flag or variable that set it. */
  readonly sources: Sources;
  /** Set if neither the planner nor the run may adjust any setting. */
  readonly isStrict?: true;
  /**
   * The adjustments made for this machine's speed. They are listed outside the plan, because a flag can reproduce them.
   */
  readonly fittedToMachine?: readonly Fitted[];
  /** Set if this system can't measure the nodes' processes. */
  readonly isUnmeasured?: true;
}

/**
 * Turns a scenario into the plan that runs: applies the environment and flags, then adjusts it to what its nodes
 * support and validates it.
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
 * Extends the problems that `build()` found with those that depend on flags, environment, backend and node kind, so the
 * author can fix all at once. Ignores the parts of the plan that `build()` refused.
 */
export function refusedForAll(refused: RefusedPlan, settings: Settings, registry: Registry): RefusedPlan {
  if (!refused.draft) return refused;
  const { written, wrong } = refused.draft;
  const { problems } = examine(written, settings, registry, new WrongParts(wrong));
  // Drop errors about unknown tasks, because the scenario file's custom tasks aren't loaded yet.
  const certain = problems.filter(({ code }) => code !== "NR-TASK-UNKNOWN");
  // Match duplicates by code and location too: a profile scales durations, so the same problem may get another message.
  const isSame = (a: Problem, b: Problem) => a.code === b.code && a.at === b.at;
  const isEqual = (a: Problem, b: Problem) => isSame(a, b) && a.message === b.message;
  const reworded = refused.problems.filter((one) => !certain.some((other) => isEqual(one, other)));
  const more = certain.filter(
    (one) => !refused.problems.some((other) => isEqual(one, other)) && !reworded.some((other) => isSame(one, other)),
  );
  return new RefusedPlan(refused.what, [...refused.problems, ...more], refused.draft);
}

/** Returns the backend, node kind and profile that a plan would get. Returns undefined if one of them doesn't exist. */
export function choiceOf(
  { document, customs, sites }: WrittenPlan,
  settings: Settings,
  builtIn: Registry,
): Choice | undefined {
  const registry = withCustomNodeKind(builtIn, customs);
  const { environment = NO_ENVIRONMENT } = settings;
  const choice = choose({ document, customs, settings, environment, registry, sources: new Sources(sites) });
  return choice.validationErrors.every(({ code }) => code === "NR-SIM-NODE-KIND") ? choice : undefined;
}

/** Resolves the plan, or finds its problems. @param wrong the invalid parts so far; new ones are added */
function examine(
  written: WrittenPlan,
  settings: Settings,
  builtIn: Registry,
  wrong: WrongParts,
): { readonly problems: readonly Problem[]; readonly resolved?: ResolvedPlan } {
  const { customs, marks } = written;
  const registry = withCustomNodeKind(builtIn, customs);
  const sources = new Sources(written.sites);
  const { document, ...resized } = withNodeCounts(withPublicValues(written.document), settings.sets ?? [], sources);
  const problems = [...resized.problems];
  const find = (validationErrors: readonly ValidationError[]) => {
    problems.push(...validationErrors.map((validationError) => sources.locate(validationError)));
    for (const { path } of validationErrors) wrong.add(path);
  };

  // Drafting a plan takes time for each node. Only `--set` can still turn a mesh that is too large into another layout.
  const oversized = checkNodeCount(document.topology).filter(({ code }) => code === "NR-PLAN-TOO-MANY-NODES");
  if (oversized.length > 0 && !resized.sets.some(({ path }) => path.endsWith("topology.layout"))) {
    find(oversized);
    return { problems };
  }

  const environment = settings.environment ?? NO_ENVIRONMENT;
  const { inputs, snapshot, validationErrors } = withSnapshot({
    document,
    customs,
    settings,
    environment,
    registry,
    sources,
  });
  find(validationErrors);
  const choice = choose(inputs);
  find(choice.validationErrors);
  const { deployer, nodeKind } = choice;
  const consensus = resolveConsensus(inputs, choice);
  const draft = draftPlan(inputs, choice, consensus);
  find(draft.validationErrors);
  const drafted = snapshot ? { ...draft.plan, snapshot: plannedSnapshot(snapshot, nodeKind) } : draft.plan;
  const retired = withListedFaults(withAskedProofs(drafted, inputs), settings, registry);
  const set = applySets(retired.plan, resized.sets, sources);
  problems.push(...retired.problems, ...set.problems);
  const writtenMs = new Map([...draft.writtenMs].filter(([path]) => sources.overrideOf(path) === undefined));

  const { plan, found } = fitToNodes(
    {
      plan: withRequest(set.plan, registry.expectations, sources, inputs.document.expectations),
      deployer,
      nodeKind: snapshot ? withSavedStakes(nodeKind, snapshot) : nodeKind,
      registry,
      customs,
      wrong,
    },
    inputs,
    writtenMs,
  );
  find(found.validationErrors.map((validationError) => withWrittenDurations(validationError, plan, writtenMs)));
  if (snapshot) find(checkSnapshot(snapshot, plan, wrong));
  // Also stop if `build()` rejected parts of the plan, even without new problems, because invalid values can't be
  // hashed.
  if (problems.length > 0 || !wrong.isEmpty || !found.sound) return { problems };
  const warnings = [...consensus.warnings, ...found.warnings].map((one) => sources.locate(one));
  for (const [path, warning] of written.warnings ?? []) if (!sources.overrideOf(path)) warnings.push(warning);
  const resolved = {
    ...found.sound,
    plan,
    digest: digestOf(plan),
    warnings,
    customs,
    marks,
    writtenMs,
    sources,
    ...(deployer.lacksProc && { isUnmeasured: true as const }),
  };
  return { problems, resolved: inputs.settings.strict ? { ...resolved, isStrict: true } : resolved };
}

/** Checks see only scaled durations, so this adds the unscaled value of each duration that a validation error names. */
function withWrittenDurations(
  validationError: ValidationError,
  plan: Plan,
  writtenMs: ReadonlyMap<string, number>,
): ValidationError {
  if (plan.timeScale === 1) return validationError;
  const component = `${validationError.path.split(".", 2).join(".")}.`;
  const words = validationError.message.split(/[\s,:()]/);
  const scaled = [...writtenMs].flatMap(([path, ms]) => {
    const to = formatDuration(ms * plan.timeScale);
    const isNamed = ms !== 0 && (path === "durationMs" || path.startsWith(component)) && words.includes(to);
    return isNamed ? `${formatDuration(ms)} to ${to}` : [];
  });
  if (scaled.length === 0) return validationError;
  return {
    ...validationError,
    hint: `${validationError.hint} The profile scales the scenario's ${[...new Set(scaled)].join(", ")}.`,
  };
}

/**
 * The limit on rounds of automatic adjustments. Each round fixes at least one error, so only adjustments that undo each
 * other can reach it.
 */
const MOST_ROUNDS = 50;

/** Checks a plan, and adjusts what its nodes can't handle. With `strict`, each adjustment is an error instead. */
function fitToNodes(
  drafted: CheckContext,
  inputs: Inputs,
  writtenMs: ReadonlyMap<string, number>,
): { readonly plan: Plan; readonly found: Findings } {
  const { nodeKind, registry } = drafted;
  let plan = withChainDefaults(withDerived(drafted.plan, nodeKind, registry), nodeKind, inputs);
  // Collect the problems of all rounds. Some appear only after others are fixed, and with `strict` the error must list
  // them all.
  const unfitted: ValidationError[] = [];
  for (let round = 1; ; round++) {
    const context = { ...drafted, plan, wrong: drafted.wrong.copy() };
    const found = checkAll(context, inputs.document.nodeControl, writtenMs);
    const wanted = nextFits([...found.validationErrors, ...found.suggestions, ...found.warnings], context, inputs);
    const known = new Set(unfitted.map(({ path }) => path));
    unfitted.push(...[...new Set([...found.validationErrors, ...wanted])].filter(({ path }) => !known.has(path)));
    if (wanted.length === 0 || round === MOST_ROUNDS) {
      return { plan, found: inputs.settings.strict ? { ...found, validationErrors: unfitted } : found };
    }
    plan = withDerived(withFits(plan, wanted), nodeKind, registry);
  }
}

/** Returns the plan before `--set` changes it. */
function draftPlan(
  inputs: Inputs,
  { deployer, nodeKind, profile, seed }: Choice,
  { consensus, timeScale: chainScale }: ResolvedConsensus,
): {
  readonly plan: Plan;
  readonly validationErrors: readonly ValidationError[];
  readonly writtenMs: ReadonlyMap<string, number>;
} {
  const { document, customs, settings, environment, registry, sources } = inputs;
  // Don't scale durations for nodes without a blockchain, because none of their durations depends on slots.
  const timeScale = nodeKind.service ? 1 : chainScale;
  const { topology, wallets } = document;
  const observability = { ...document.observability };
  for (const key of OBSERVABILITY_URLS) {
    if (environment.values[key] !== undefined) observability[key] = environment.values[key];
  }
  const components = new ComponentResolver(registry, timeScale);
  const workloads = components.workloads(document);
  const expectations = components.expectations(document, workloads, !nodeKind.service);
  // In a scripted test, the duration is only a timeout, so the profile doesn't shorten it.
  const isLimit = hasSteps(document);
  const asWritten = document.durationMs ?? (isLimit ? DEFAULT_STEPS_MS : DEFAULT_RUN_MS);
  if (!isLimit) components.writtenMs.set("durationMs", asWritten);
  if (settings.durationMs !== undefined) sources.override("durationMs", "--duration");
  // Custom nodes connect to each other on their own; a layout only matters for a blockchain.
  const layout = nodeKind.service || topology.startedBySteps ? "full" : topology.layout;
  const named = planPrograms(inputs, nodeKind.name, roster(topology));
  // The checks refuse a mesh with too many links, whose lists of neighbours would fill the memory first.
  const nodes = canBeLaidOut(layout, named.nodes.length)
    ? withNeighbours(layout, named.nodes)
    : named.nodes.map((node) => ({ ...node, neighbours: [] }));
  const setup = withInstalls(plannedSetup(document, customs), named.programs, inputs);
  const folders = planNodeFolders(inputs, nodeKind, named.programs);
  const { restMs } = nodeKind.program;
  const plan: Plan = {
    v: 1,
    name: document.name,
    seed,
    profile,
    deployer: deployer.name,
    nodeKind: nodeKind.name,
    ...(nodeKind.service && { customNodeKind: true as const }),
    ...folders.fields,
    ...(named.programs.length > 0 && { programs: named.programs }),
    durationMs: settings.durationMs ?? asWritten * (isLimit ? 1 : timeScale),
    timeScale,
    consensus: { ...consensus },
    ...(document.chain && { chain: document.chain }),
    topology: {
      layout,
      nodes,
      ...(Object.keys(topology.limits).length > 0 && { limits: { ...topology.limits } }),
      ...(restMs !== undefined && { restMs }),
      ...(topology.startedBySteps && { startedBySteps: true as const }),
      ...(topology.sharedStake && { sharedStake: true as const }),
    },
    wallets: { ...wallets },
    da: nodeKind.chain?.da(nodes) ?? null,
    ...(document.services && { services: document.services }),
    workloads,
    expectations,
    ...(document.knownFaults && { knownFaults: document.knownFaults }),
    ...((settings.failOnKnownFaults || document.failOnKnownFaults) && { failOnKnownFaults: true as const }),
    ...(document.allowed && { allowed: [...document.allowed] }),
    ...(Object.keys(observability).length > 0 && { observability }),
    ...(deployer.hasPods && { kubernetes: kubernetesSettings(document.kubernetes, environment, sources) }),
    ...(setup.length > 0 && { setup }),
  };
  if (Object.keys(settings.nodeEnv ?? {}).length > 0) sources.override("nodeEnv", "--node-env");
  if (settings.clock) sources.override("clock", "--clock");
  return {
    plan: withNodeEnv(withClock(plan, settings.clock), { ...document.nodeEnv, ...settings.nodeEnv }),
    validationErrors: [...components.validationErrors, ...named.validationErrors, ...folders.validationErrors],
    writtenMs: components.writtenMs,
  };
}

/** Computes the fields that depend on others. Leaves an impossible layout for the checks to report. */
function withDerived(plan: Plan, nodeKind: NodeKind, registry: Registry): Plan {
  const { layout, nodes, startedBySteps } = plan.topology;
  const late = new Set(knownWorkloads(plan, registry).flatMap(({ kind, options }) => kind.joinsLate?.(options) ?? []));
  const marked = nodes.map((node) =>
    startedBySteps || late.has(node.name) ? { ...node, joinsLate: true as const } : node,
  );
  const placed = canBeLaidOut(layout, marked.length) ? withNeighbours(layout, marked) : marked;
  return { ...plan, topology: { ...plan.topology, nodes: placed }, da: nodeKind.chain?.da(placed) ?? null };
}

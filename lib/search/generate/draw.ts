import { type Random, randomStream } from "../../core/random.ts";
import { counted } from "../../model/evidence/text.ts";
import type { NodeKind } from "../../model/node/node-kind.ts";
import type { Plan } from "../../model/plan.ts";
import { DEFAULT_STAKE } from "../../plan/bounds.ts";
import type { Problem } from "../../plan/problem.ts";
import type { ResolvedPlan } from "../../plan/resolve.ts";
import { roster } from "../../plan/topology/topology.ts";
import type { WrittenComponent, WrittenDocument } from "../../plan/written.ts";
import { RefusedPlan } from "../../plan/written.ts";
import { chaosIn } from "../../workloads/faults/foresee.ts";
import { byIndex, chaosOf, type FixedFault, faultsOf, withFaults, withNodes } from "./document.ts";
import { driveFor, Episodes } from "./episodes.ts";
import { withRareFalseAlarms } from "./false-alarms.ts";
import type { TrialSeeds } from "./families.ts";
import { withFoundations } from "./mixes.ts";
import { canLoseQuorum, losesQuorum, withOutages } from "./outage.ts";
import { checked, type Planner } from "./planner.ts";
import { asBuilt, possibleFaults, type Space } from "./space.ts";
import { QUICK_K } from "./themes/settings.ts";
import { smallestOf } from "./themes/smallest.ts";
import { type Theme, withFewFeeNotes } from "./themes/theme.ts";
import { THEMES } from "./themes/themes.ts";
import { searched } from "./workloads.ts";

/** A trial gives up after this many networks. */
const MAX_NETWORKS = 50;
/** A trial on real nodes tries this many further networks before it drops a theme that doesn't fit. */
const SPARE_NETWORKS = 2;
/** The number of extra attempts to draw an episode, because the drawn kinds of fault may not fit the network. */
const SPARE_EPISODES = 8;

/** Returns the plan of a document, or null if the checks refuse it. */
type Accept = (document: WrittenDocument) => ResolvedPlan | null;

/** A theme is left out of a trial after this many refused draws. */
const THEME_DRAWS = 8;

/**
 * Draws the scenario of one trial. The same seeds give the same scenario.
 * @param mix the themes of a search without a file. The result names those that found room
 * @throws RefusedPlan if the bounds seem to hold no plan that passes the checks
 */
export function drawScenario(space: Space, seeds: TrialSeeds, planner: Planner, mix?: readonly string[]) {
  const random = randomStream(seeds.trial, "explore");
  const shared = randomStream(seeds.family, "explore", "nodes");
  const { lengthens, faultCount } = space;
  const before = planner.resolve(withFaults(space.base, []), { lengthens });
  const base = withThreads(space.base, planner.kindOf(before), randomStream(seeds.trial, "explore", "threads"));
  const problems: Problem[] = [];
  const accept: Accept = (document) => {
    const result = checked(() => planner.resolve(document, { lengthens }), before);
    if (!(result instanceof RefusedPlan)) return result;
    problems.push(...result.problems.slice(0, 1));
    return null;
  };
  for (let left = MAX_NETWORKS; left > 0; left--) {
    const workloads = base.workloads.map((workload) => drawLoad(workload, space, random));
    const topology = { ...drawNodes(space, shared), layout: random.pick(space.layouts) };
    // A trial that starts from a snapshot must keep the snapshot's seed, because the keys derive from it.
    const plain = { ...base, seed: base.snapshot === undefined ? seeds.family : base.seed, topology, workloads };
    const calm = accept(withFaults(plain, []));
    if (!calm) continue;
    const start: Themed = { document: withFaults(plain, []), resolved: calm, themes: [] };
    const seed = `${seeds.trial} ${left}`;
    const { resolved, themes, ...drawn } = mix ? withThemes(start, mix, { space, seed, planner, accept }) : start;
    // Real trials are scarce, so try another network if a theme didn't fit this one, for example because of its layout.
    const lacksTheme = mix && !space.isSimulated && themes.length < mix.length;
    if (lacksTheme && left > MAX_NETWORKS - SPARE_NETWORKS) continue;
    const network = mix ? withFewFeeNotes(drawn.document, themes, planner.kindOf(resolved), resolved.plan) : plain;
    const kinds = mix
      ? possibleFaults(resolved).filter((kind) => themes.some(({ faults }) => faults?.includes(kind)))
      : space.faults;
    // Prefer long schedules, which test more combinations for the same cost of starting and settling. A search of
    // themes on real nodes keeps them short, because it needs many trials.
    const count = () => random.int(...faultCount);
    const isShort = mix && !space.isSimulated;
    const wanted = mix && kinds.length === 0 ? 0 : isShort ? count() : Math.max(count(), count());
    const isWide = mix !== undefined || chaosOf(base).allowsQuorumLoss === true;
    const episodes = new Episodes(kinds, resolved, planner.kindOf(resolved), random, isWide);
    const given = faultsOf(drawn.document);
    const document = withEpisodes(network, given, resolved.plan, episodes, { wanted, lengthens, accept, isWide });
    // Try another network if the theme's own faults left no room for the minimum number of random faults.
    if (faultsOf(document).length < Math.min(wanted, faultCount[0])) continue;
    const refused = problems.map(({ code }) => code);
    return { document, refused, themes: themes.map(({ name }) => name), lastProblem: problems.at(-1)?.message };
  }
  const message = `none of ${MAX_NETWORKS} drawn networks passed the checks with ${counted(faultCount[0], "fault")}`;
  const hint = "Widen the bounds of exploreWith, or lower its faultCount.";
  throw new RefusedPlan("the search", [{ code: "NR-PLAN-IMPOSSIBLE", message, hint }, ...problems.slice(-1)]);
}

/** Sets the nodes' thread count, so that a repeat uses the same count on any machine. The default is one per core. */
function withThreads(document: WrittenDocument, { program }: NodeKind, random: Random): WrittenDocument {
  if (program.threadsVariable === undefined) return document;
  return { ...document, nodeEnv: { [program.threadsVariable]: random.pick(["1", "2", "4"]), ...document.nodeEnv } };
}

interface Themed {
  readonly document: WrittenDocument;
  readonly resolved: ResolvedPlan;
  readonly themes: readonly Theme[];
}

/** Adds one theme after the other. One that the checks keep refusing is left out, with those that build on it. */
function withThemes(
  start: Themed,
  mix: readonly string[],
  context: { space: Space; seed: string; planner: Planner; accept: Accept },
  quickK = QUICK_K,
): Themed {
  const { space, seed, planner, accept } = context;
  const { isSimulated, isGrown = false } = space;
  const withTheme = (sofar: Themed, theme: Theme): Themed => {
    const themes = [...sofar.themes, theme];
    if (!withFoundations(theme, sofar.themes) || (theme.needsFastClock && !space.isOnFastClock)) return sofar;
    const add = space.isSmallest ? smallestOf(theme) : theme.add?.bind(theme);
    if (!add) return { ...sofar, themes };
    const random = randomStream(seed, "explore", "theme", theme.name);
    const draw = {
      random,
      resolved: sofar.resolved,
      nodeKind: asBuilt(planner.kindOf(sofar.resolved), space),
      isSimulated,
      isGrown,
      quickK,
      bounds: space,
    };
    for (let left = THEME_DRAWS; left > 0; left--) {
      const added = add(sofar.document, draw);
      const loose = accept(added);
      const document = loose && isSimulated ? withRareFalseAlarms(added, loose.plan) : added;
      const resolved = document === added ? loose : accept(document);
      if (resolved && !skipsFault(resolved.plan)) return { document, resolved, themes };
    }
    return sofar;
  };
  const themed = THEMES.filter(({ name }) => mix.includes(name)).reduce(withTheme, start);
  // The planner raises a k that is unsafe for these nodes. That makes epochs longer, so the themes must be timed again.
  const { k } = themed.resolved.plan.consensus;
  return themed.document.consensus.k === quickK && k > quickK ? withThemes(start, mix, context, k) : themed;
}

/** Returns true if the plan would skip a fault, so that the trial wouldn't test what its theme is about. */
function skipsFault(plan: Plan): boolean {
  return chaosIn(plan, chaosOf(plan)).foreseen.some(({ skipped }) => skipped !== undefined);
}

/**
 * Appends random episodes (groups of overlapping faults) after the `given` faults. Skips episodes that make the plan
 * invalid.
 */
function withEpisodes(
  network: WrittenDocument,
  given: readonly FixedFault[],
  plan: Plan,
  episodes: Episodes,
  { wanted: more, lengthens, accept, isWide }: { wanted: number; lengthens: boolean; accept: Accept; isWide: boolean },
): WrittenDocument {
  const wanted = given.length + more;
  const mostDown = Math.max(episodes.maxUnavailable, given.length > 0 ? chaosOf(network).maxUnavailable : 1);
  let faults = given;
  let document = { ...withFaults(network, given), durationMs: plan.durationMs };
  for (let left = 2 * more + SPARE_EPISODES; left > 0 && faults.length < wanted; left--) {
    const all = [...faults, ...episodes.draw(faults, wanted - faults.length)];
    const durationMs = Math.max(plan.durationMs, lengthens ? driveFor(all, plan) : 0);
    if (!canLoseQuorum(plan) && all.some((fault) => losesQuorum(fault, plan))) continue;
    const timed = { ...network, durationMs };
    const longer = isWide ? withOutages(timed, all, plan, mostDown) : withFaults(timed, all, mostDown);
    const accepted = accept(longer);
    if (accepted) [faults, document] = [all, { ...longer, durationMs: accepted.plan.durationMs }];
  }
  return document;
}

function drawNodes({ base, nodes, stakes, isSmallest }: Space, random: Random): WrittenDocument["topology"] {
  const topology = withSize(base.topology, random.int(...nodes));
  if (!stakes || isSmallest || topology.sharedStake) return topology;
  const [least, most] = stakes;
  // Equal stakes make the most ties, so half of the trials have them.
  if (least <= DEFAULT_STAKE && DEFAULT_STAKE <= most && random.int(0, 1) === 0) return { ...topology, stakes: {} };
  return { ...topology, stakes: byIndex(roster(topology).map(() => random.int(least, most))) };
}

/** Adds or removes validators of the most common sort, so that the nodes with special settings stay. */
export function withSize(topology: WrittenDocument["topology"], size: number): WrittenDocument["topology"] {
  const nodes = roster(topology);
  const validators = nodes.slice(0, topology.validators);
  const executors = nodes.slice(topology.validators).map(({ index }) => index);
  const sorts = Map.groupBy(validators, ({ stake, configPatch }) => JSON.stringify([stake, configPatch]));
  const [common = []] = [...sorts.values()].sort((a, b) => b.length - a.length);
  const removed = common.slice(Math.max(1, common.length - Math.max(0, nodes.length - size)));
  const kept = validators.filter((node) => !removed.includes(node)).map(({ index }) => index);
  const added = Array.from({ length: size - nodes.length }, () => common[0]?.index ?? 0);
  return withNodes(topology, [...kept, ...added], executors);
}

function drawLoad(workload: WrittenComponent, { load: [least, most] }: Space, random: Random): WrittenComponent {
  // Don't scale a workload with the option `limit`, because it searches for the highest rate by itself.
  if (workload.custom || workload.options["limit"] || (least === 1 && most === 1)) return workload;
  const factor = least * (most / least) ** random.float();
  return { ...workload, options: searched(workload).draw(workload.options, factor) };
}

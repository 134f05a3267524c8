import { type Random, randomStream } from "../core/random.ts";
import { counted } from "../evidence/text.ts";
import type { Plan } from "../model/plan.ts";
import { DEFAULT_STAKE } from "../plan/bounds.ts";
import { type Problem, RefusedPlan } from "../plan/problem.ts";
import type { ResolvedPlan } from "../plan/resolve.ts";
import { roster } from "../plan/topology.ts";
import type { WrittenDocument, WrittenPiece } from "../plan/written.ts";
import { byIndex, type FixedFault, faultsOf, withFaults, withNodes } from "./document.ts";
import { driveFor, Episodes } from "./episodes.ts";
import type { TrialSeeds } from "./families.ts";
import { checked, type Planner } from "./planner.ts";
import type { Space } from "./space.ts";
import { searched } from "./workloads.ts";

/** A trial gives up after this many networks. */
const MOST_NETWORKS = 50;
/** A network gets this many spare draws, because it may have no room for the drawn kinds. */
const SPARE_EPISODES = 8;

/** Returns the plan of a document, or null if the checks refuse it. */
type Accept = (document: WrittenDocument) => ResolvedPlan | null;

/**
 * Draws the scenario of one trial. The same seeds give the same scenario.
 * @throws RefusedPlan if the bounds seem to hold no plan that passes the checks
 */
export function drawScenario(space: Space, seeds: TrialSeeds, planner: Planner) {
  const random = randomStream(seeds.trial, "explore");
  const shared = randomStream(seeds.family, "explore", "nodes");
  const { base, lengthens, faultCount } = space;
  const before = planner.resolve(withFaults(base, []), { lengthens });
  const problems: Problem[] = [];
  const accept: Accept = (document) => {
    const result = checked(() => planner.resolve(document, { lengthens }), before);
    if (!(result instanceof RefusedPlan)) return result;
    problems.push(...result.problems.slice(0, 1));
    return null;
  };
  for (let left = MOST_NETWORKS; left > 0; left--) {
    const workloads = base.workloads.map((workload) => drawLoad(workload, space, random));
    const topology = { ...drawNodes(space, shared), layout: random.pick(space.layouts) };
    const network = { ...base, seed: seeds.family, topology, workloads };
    const calm = accept(withFaults(network, []));
    if (!calm) continue;
    // Long schedules hold more combinations for the same cost of starting and settling.
    const wanted = Math.max(random.int(...faultCount), random.int(...faultCount));
    const episodes = new Episodes(space.faults, calm, planner.kindOf(calm), random);
    const document = withEpisodes(network, calm.plan, episodes, { wanted, lengthens, accept });
    if (faultsOf(document).length >= faultCount[0]) return { document, refused: problems.map(({ code }) => code) };
  }
  const message = `none of ${MOST_NETWORKS} drawn networks passed the checks with ${counted(faultCount[0], "fault")}`;
  const hint = "Widen the bounds of exploreWith, or lower its faultCount.";
  throw new RefusedPlan("the search", [{ code: "NR-PLAN-IMPOSSIBLE", message, hint }, ...problems.slice(-1)]);
}

/** Adds one episode after the other, and leaves out those that the checks refuse. */
function withEpisodes(
  network: WrittenDocument,
  plan: Plan,
  episodes: Episodes,
  { wanted, lengthens, accept }: { wanted: number; lengthens: boolean; accept: Accept },
): WrittenDocument {
  let faults: readonly FixedFault[] = [];
  let document = { ...withFaults(network, []), durationMs: plan.durationMs };
  for (let left = 2 * wanted + SPARE_EPISODES; left > 0 && faults.length < wanted; left--) {
    const more = [...faults, ...episodes.draw(faults, wanted - faults.length)];
    const durationMs = Math.max(plan.durationMs, lengthens ? driveFor(more, plan) : 0);
    const longer = withFaults({ ...network, durationMs }, more, episodes.maxUnavailable);
    const accepted = accept(longer);
    if (accepted) [faults, document] = [more, { ...longer, durationMs: accepted.plan.durationMs }];
  }
  return document;
}

function drawNodes({ base, nodes, stakes }: Space, random: Random): WrittenDocument["topology"] {
  const topology = withSize(base.topology, random.int(...nodes));
  if (!stakes) return topology;
  const [least, most] = stakes;
  // Equal stakes make the most ties, so half of the trials have them.
  if (least <= DEFAULT_STAKE && DEFAULT_STAKE <= most && random.int(0, 1) === 0) return { ...topology, stakes: {} };
  return { ...topology, stakes: byIndex(roster(topology).map(() => random.int(least, most))) };
}

/** Adds or removes validators of the most common sort, so that the nodes with special settings stay. */
function withSize(topology: WrittenDocument["topology"], size: number): WrittenDocument["topology"] {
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

function drawLoad(workload: WrittenPiece, { load: [least, most] }: Space, random: Random): WrittenPiece {
  // A search for the highest rate chooses its own load.
  if (workload.custom || workload.options["limit"] || (least === 1 && most === 1)) return workload;
  const factor = least * (most / least) ** random.float();
  return { ...workload, options: searched(workload).draw(workload.options, factor) };
}

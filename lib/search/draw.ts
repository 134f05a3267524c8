import { type Random, randomStream } from "../core/random.ts";
import type { Json } from "../model/plan.ts";
import { DEFAULT_STAKE } from "../plan/bounds.ts";
import { RefusedPlan } from "../plan/problem.ts";
import { roster } from "../plan/topology.ts";
import type { WrittenDocument, WrittenPiece } from "../plan/written.ts";
import { byIndex, type FixedFault, withFaults, withNodes } from "./document.ts";
import { driveFor, Episodes } from "./episodes.ts";
import { checked, type Planner } from "./planner.ts";
import type { Space } from "./space.ts";

/** A trial gives up after this many refused plans. */
const MOST_REFUSALS = 300;
/** A network is given up after this many refused episodes, because it may have no room for the drawn kinds. */
const REFUSALS_PER_NETWORK = 8;

/**
 * Draws the scenario of one trial. The same seed gives the same scenario.
 * @throws RefusedPlan if the bounds seem to hold no plan that passes the checks
 */
export function drawScenario(
  space: Space,
  seed: string,
  planner: Planner,
): { document: WrittenDocument; refused: string[] } {
  const random = randomStream(seed, "explore");
  const { base, lengthens, faultCount } = space;
  const before = planner.resolve(withFaults(base, []), { lengthens });
  const refusals: RefusedPlan[] = [];
  const accept = (document: WrittenDocument) => {
    const result = checked(() => planner.resolve(document, { lengthens }), before);
    if (!(result instanceof RefusedPlan)) return result;
    if (refusals.push(result) < MOST_REFUSALS) return null;
    throw new RefusedPlan(`the last of ${MOST_REFUSALS} plans that were drawn for one trial`, result.problems);
  };
  for (;;) {
    const workloads = base.workloads.map((workload) => drawLoad(workload, space, random));
    const network = { ...base, seed, topology: drawTopology(space, random), workloads };
    let document = withFaults(network, []);
    let resolved = accept(document);
    if (!resolved) continue;
    // Long schedules hold more combinations for the same cost of starting and settling.
    const wanted = Math.max(random.int(...faultCount), random.int(...faultCount));
    const episodes = new Episodes(space.faults, resolved, planner.kindOf(resolved), random);
    let faults: readonly FixedFault[] = [];
    for (
      const most = refusals.length + REFUSALS_PER_NETWORK + wanted;
      faults.length < wanted && refusals.length < most;
    ) {
      const more = [...faults, ...episodes.draw(faults, wanted - faults.length)];
      const durationMs: number = Math.max(network.durationMs ?? 0, lengthens ? driveFor(more, resolved.plan) : 0);
      const longer: WrittenDocument = withFaults({ ...network, durationMs }, more, episodes.maxUnavailable);
      const accepted = accept(longer);
      if (accepted) [faults, document, resolved] = [more, longer, accepted];
    }
    if (faults.length < faultCount[0]) continue;
    const refused = refusals.flatMap(({ problems }) => problems[0]?.code ?? []);
    return { document: { ...document, durationMs: resolved.plan.durationMs }, refused };
  }
}

function drawTopology({ base, nodes, layouts, stakes }: Space, random: Random): WrittenDocument["topology"] {
  const resized = withSize(base.topology, random.int(...nodes));
  const topology = { ...resized, layout: random.pick(layouts) };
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
  const sorts = Map.groupBy(validators, ({ name: _, index: __, ...settings }) => JSON.stringify(settings));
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
  const scaled = (key: string, value: Json) =>
    /^(rate|to|blobRate)$/.test(key) && typeof value === "number" ? Number((value * factor).toPrecision(2)) : value;
  return { ...workload, options: JSON.parse(JSON.stringify(workload.options), scaled) };
}

import { formatDuration } from "../../core/duration.ts";
import { type Random, randomStream } from "../../core/random.ts";
import { sumBy } from "../../core/statistics/sum.ts";
import type { Plan, PlannedNode } from "../../model/plan.ts";
import type { NodePrograms } from "../../model/programs.ts";
import { stakeOf } from "../../model/stake.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import { MAX_FAULTS } from "../../plan/bounds.ts";
import { chaosTargets } from "./checks/restarts.ts";
import { type FaultName, kindOf } from "./kinds.ts";
import { hitsServices } from "./members.ts";
import { FIRST_WAIT_MS } from "./moments.ts";
import type { ChaosOptions, FaultOptions, RandomRestarts } from "./options.ts";
import { candidates, chooseTargets, keepsQuorum } from "./targets.ts";

/** A fault in the schedule. */
export interface PlannedFault {
  /** The fault's id, such as `chaos 1`. Faults are numbered in chronological order. */
  readonly fault: string;
  readonly kind: FaultName;
  /** The target nodes. Empty for `leaders()`, which is resolved at run time. */
  readonly targets: readonly string[];
  /** The program that the targets change to. Set for an upgrade and for its rollback. */
  readonly program?: string;
  /** Start, in ms from the start of the workloads. */
  readonly at: number;
  /** The minimum time that the fault's targets stay down, in ms. Absent if there is no minimum. */
  readonly restMs?: number;
  /** The author's options; absent for a random restart. */
  readonly options?: FaultOptions;
  /**
   * Set for every fault of a sequence except the first. The fault starts `pauseMs` after the previous one is over, but
   * not before `at`.
   */
  readonly follows?: { readonly fault: string; readonly pauseMs: number };
}

/** Prefixes the ids of faults and the names of their random streams. */
const WORKLOAD = "chaos";

/** Faults that follow each other faster than this all overlap, and the plan compares each of them with all others. */
const LEAST_INTERVAL_MS = 100;

type Drawn = Omit<PlannedFault, "fault" | "follows"> & {
  readonly sequence?: { readonly id: string; readonly pauseMs: number };
};

/**
 * Returns a run's faults in chronological order. The result depends only on the plan. Each configured fault has its own
 * random stream, so adding one doesn't change the others.
 */
export function faultSchedule(plan: Plan, options: ChaosOptions): readonly PlannedFault[] {
  // The plan's checks refuse a schedule that would take too long to draw.
  if (checkFaultCount(plan, options).length > 0) return [];
  const { seed, durationMs } = plan;
  const { nodes, restMs } = plan.topology;
  const joins = joinTimes(plan, options);
  const drawn: Drawn[] = [];
  if (options.restart) {
    const restarts = restartSchedule(seed, WORKLOAD, nodes, options.restart, durationMs, joins);
    drawn.push(...restarts.map(({ target, at }) => ({ kind: "restart" as const, targets: [target], at })));
  }
  const due = options.faults.flatMap((fault, i) => {
    const random = entryStream(seed, i);
    return times(fault, durationMs, random).map((at, round) => ({ fault, id: `${i} at ${at}`, at, round, random }));
  });
  // The targets of an upgrade depend on all earlier upgrades.
  const programs = firstPrograms(nodes);
  for (const { fault, id, at, round, random } of due.toSorted((a, b) => a.at - b.at)) {
    const network = { nodes, absent: absentAt(joins, at), programs };
    // A repeating upgrade ends once all its possible targets run the new program.
    if (round > 0 && upgraded(fault, network).isAll) continue;
    const turns = occurrence(fault, id, at, network, random);
    for (const turn of turns) install(turn, programs);
    drawn.push(...turns);
  }
  const rests = (fault: Drawn) => stopsNodes(fault) && !hitsServices(fault, nodes);
  return numbered(drawn.map((fault) => (restMs !== undefined && rests(fault) ? { ...fault, restMs } : fault)));
}

/** Checks the number and the pace of a run's faults, without drawing them. */
export function checkFaultCount(plan: Plan, { restart, faults }: ChaosOptions): ValidationError[] {
  const { durationMs, timeScale, topology } = plan;
  const code = "NR-PLAN-DELAYS";
  const repeats = faults.map(({ kind, atMs, everyMs, minDelayMs, maxDelayMs }, i) => {
    const intervalMs = everyMs ?? ((minDelayMs ?? Infinity) + (maxDelayMs ?? Infinity)) / 2;
    return { kind, path: `options.faults.${i}`, intervalMs, forMs: Math.max(0, durationMs - (atMs ?? 0)) };
  });
  if (restart) {
    const { minDelayMs, maxDelayMs, targetCooldownMs } = restart;
    const intervalMs = Math.max((minDelayMs + maxDelayMs) / 2, targetCooldownMs / topology.nodes.length);
    repeats.push({ kind: "restart", path: "options.restart", intervalMs, forMs: durationMs });
  }
  const leastMs = LEAST_INTERVAL_MS * timeScale;
  const fast = repeats.find(({ intervalMs }) => intervalMs < leastMs);
  if (fast) {
    const message = `${fast.kind} repeats every ${formatDuration(fast.intervalMs)}, but it needs at least ${formatDuration(leastMs)}`;
    return [{ code, path: fast.path, message, hint: 'Write a longer time with its unit, such as "30s".' }];
  }
  const count = sumBy(repeats, ({ forMs, intervalMs }) => Math.max(1, Math.round(forMs / intervalMs)));
  if (count <= MAX_FAULTS) return [];
  const message = `the run would have about ${count} faults, but at most ${MAX_FAULTS} are allowed`;
  return [{ code, path: "", message, hint: "Use longer intervals, or a shorter run." }];
}

/** Returns the program that each node starts with. */
export function firstPrograms(nodes: readonly PlannedNode[]): Map<string, string> {
  return new Map(nodes.flatMap(({ name, program }) => (program === undefined ? [] : [[name, program]])));
}

/** Records the change of programs that a fault makes. */
export function install({ program, targets }: Drawn, programs: Map<string, string>): void {
  if (program !== undefined) for (const name of targets) programs.set(name, program);
}

/** The nodes among which a fault's targets are chosen. */
interface Network {
  readonly nodes: readonly PlannedNode[];
  readonly absent: ReadonlySet<string>;
  readonly programs?: NodePrograms;
}

/** Returns the possible targets that already run the fault's new program, and whether all of them run it. */
function upgraded(options: FaultOptions, { nodes, absent, programs }: Network) {
  const program = kindOf(options).installs?.(options);
  if (program === undefined) return { names: [], isAll: false };
  const possible = candidates(options.targets, nodes).filter(({ name }) => !absent.has(name));
  const names = possible.map(({ name }) => name).filter((name) => programs?.get(name) === program);
  return { names, isAll: names.length === possible.length };
}

/** Returns true if a fault ends the processes of running nodes. */
export function stopsNodes(fault: { readonly kind: FaultName }): boolean {
  const { takesDown, joins } = kindOf(fault);
  return takesDown === "stopped" && !joins;
}

/** Returns when each late node joins, in ms from the start of the workloads. */
export function joinTimes({ seed, durationMs }: Plan, options: ChaosOptions): ReadonlyMap<string, number> {
  const joins = options.faults.flatMap((fault, i) => {
    if (!kindOf(fault).joins || !Array.isArray(fault.targets)) return [];
    const [first] = times(fault, durationMs, entryStream(seed, i));
    return first === undefined ? [] : fault.targets.map((name) => [name, first] as const);
  });
  return new Map(joins);
}

/** Returns the nodes that haven't joined when a fault starts. A node that joins at the same time counts as missing. */
export function absentAt(joins: ReadonlyMap<string, number>, at: number): ReadonlySet<string> {
  return new Set([...joins].filter(([, joinsAt]) => joinsAt >= at).map(([name]) => name));
}

function entryStream(seed: string, entry: number): Random {
  return randomStream(seed, WORKLOAD, "faults", entry);
}

/** Chooses the targets of one occurrence. A fault that hits its targets in turn becomes one fault per target. */
export function occurrence(options: FaultOptions, id: string, at: number, network: Network, random: Random): Drawn[] {
  const { nodes, absent, programs = firstPrograms(nodes) } = network;
  const done = upgraded(options, network);
  // Don't pick nodes that already run the new program. If all possible targets do, pick among them anyway, so that the
  // validation error can name a node.
  const spared = new Set(done.isAll ? [] : done.names);
  const total = stakeOf(nodes);
  const present = stakeOf(nodes.filter(({ name }) => !absent.has(name)));
  const { takesDown, turns } = kindOf(options);
  const dispensable = ({ stake }: { stake: number }) => !takesDown || keepsQuorum(present - stake, total);
  const targets = namedIn(options, nodes) ?? chooseTargets(options.targets, nodes, random, absent, dispensable, spared);
  // A sequence without targets stays in the schedule, so that the plan's checks can report it.
  if (!turns || targets.length === 0) return [{ kind: options.kind, targets, at, options }];
  const pauseMs = "pauseMs" in options ? options.pauseMs : 0;
  const sequence = { id, pauseMs };
  return turns(options, targets, programs).map((turn) => ({ kind: options.kind, ...turn, at, options, sequence }));
}

/**
 * Returns the names in a fault's `groups` or `links`, which replace `targets`. If some of the names are services,
 * returns only those.
 */
function namedIn(options: FaultOptions, nodes: readonly PlannedNode[]): readonly string[] | null {
  const named = ("groups" in options ? options.groups : null) ?? ("links" in options ? options.links : null);
  if (!named) return null;
  const names = [...new Set(named.flat())];
  const services = names.filter((name) => hitsServices({ targets: [name] }, nodes));
  return services.length > 0 ? services : names;
}

/** Returns the start times of a fault within the run's duration. */
function times(options: FaultOptions, driveMs: number, random: Random): number[] {
  const { atMs, everyMs, minDelayMs, maxDelayMs } = options;
  // A node that has joined can't join again.
  const most = kindOf(options).joins ? 1 : Number.POSITIVE_INFINITY;
  const isRandom = minDelayMs !== null && maxDelayMs !== null;
  const gap = () => (isRandom ? minDelayMs + (maxDelayMs - minDelayMs) * random.float() : (everyMs ?? 0));
  if (!isRandom && everyMs === null) return atMs === null ? (options.when ? [FIRST_WAIT_MS] : []) : [Math.round(atMs)];
  const found: number[] = [];
  for (let at = atMs ?? gap(); at < driveMs && found.length < most; at += gap()) found.push(Math.round(at));
  return found;
}

function numbered(drawn: readonly Drawn[]): PlannedFault[] {
  const inOrder = drawn.toSorted((a, b) => a.at - b.at);
  const lastIn = new Map<string, string>();
  return inOrder.map(({ sequence, ...fault }, i) => {
    const name = `${WORKLOAD} ${i + 1}`;
    const before = sequence && lastIn.get(sequence.id);
    if (sequence) lastIn.set(sequence.id, name);
    return {
      fault: name,
      ...fault,
      ...(sequence && before && { follows: { fault: before, pauseMs: sequence.pauseMs } }),
    };
  });
}

/**
 * Returns restarts at random times, in order of time. The time between two restarts is uniform between the delays. The
 * target is uniform among the nodes whose cooldown is over; if there is none, the restart waits for the first one.
 * @param joins when the late nodes join. Until then, neither they nor the nodes needed for a quorum can be targets
 */
export function restartSchedule(
  seed: string,
  workload: string,
  nodes: readonly PlannedNode[],
  options: RandomRestarts,
  driveMs: number,
  joins: ReadonlyMap<string, number> = new Map(),
): readonly { readonly target: string; readonly at: number }[] {
  const { minDelayMs, maxDelayMs, targetCooldownMs } = options;
  const random = randomStream(seed, workload, "restarts");
  const total = stakeOf(nodes);
  const early = stakeOf(nodes.filter(({ name }) => !joins.has(name)));
  const complete = Math.max(0, ...joins.values());
  const firstReady = ({ name, stake }: Pick<PlannedNode, "name" | "stake">) =>
    joins.get(name) ?? (keepsQuorum(early - stake, total) ? 0 : complete);
  const readyAt = new Map(chaosTargets(options, nodes).map((node) => [node.name, firstReady(node)]));
  const restarts: { target: string; at: number }[] = [];
  if (readyAt.size === 0) return restarts;
  for (let at = 0; ; ) {
    at += minDelayMs + (maxDelayMs - minDelayMs) * random.float();
    at = Math.max(at, Math.min(...readyAt.values()));
    if (at >= driveMs) return restarts;
    const ready = [...readyAt].filter(([, time]) => time <= at).map(([name]) => name);
    const target = random.pick(ready);
    readyAt.set(target, at + targetCooldownMs);
    restarts.push({ target, at: Math.round(at) });
  }
}

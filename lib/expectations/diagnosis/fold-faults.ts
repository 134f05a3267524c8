import type { EventOf, RunEvent } from "../../model/events/events.ts";
import { type ControlFault, foldControlFaults } from "../../model/evidence/folds/control-faults.ts";
import { foldFaults, isFaultEvent } from "../../model/evidence/folds/faults.ts";
import { connectedGroups } from "../../model/evidence/folds/peering.ts";
import type { Plan, PlannedNode } from "../../model/plan.ts";
import { stakeOf } from "../../model/stake.ts";
import { mostHops } from "../../plan/checks/late-blocks.ts";
import { kindNamed } from "../../workloads/faults/kinds.ts";
import type { FaultHistory, Harm } from "./history.ts";

const FAULT_STEPS = {
  "fault.planned": "was planned",
  "fault.skipped": "was skipped",
  "fault.started": "started",
  "fault.effective": "took effect",
  "fault.ineffective": "had no effect",
  "fault.ended": "was undone",
  "fault.healed": "healed",
  "fault.unhealed": "didn't heal",
  "fault.unjudged": "couldn't heal because of other outages",
} as const;

/** Builds the history of each fault. @param end the time until which a fault lasts if it never healed */
export function foldFaultHistories(events: readonly RunEvent[], plan: Plan, end: number): readonly FaultHistory[] {
  const called = foldControlFaults(events).map((fault) => calledHistory(fault, plan, end));
  return [...plannedHistories(events, plan, end), ...called];
}

function calledHistory(fault: ControlFault, plan: Plan, end: number): FaultHistory {
  const { kind, targets, links, call, undone, recoveredAt } = fault;
  const steps = [
    { t: call.t, text: `started with control.${call.call}, called by ${call.by}` },
    ...(undone ? [{ t: undone.t, text: FAULT_STEPS["fault.ended"] }] : []),
    ...(recoveredAt === null ? [] : [{ t: recoveredAt, text: FAULT_STEPS["fault.healed"] }]),
  ];
  const over = recoveredAt ?? Math.max(call.t, end);
  return {
    name: fault.fault,
    by: call.by,
    kind,
    target: targets.join(", "),
    targets,
    intended: call.t,
    state: recoveredAt === null ? "started" : "healed",
    seen: `${call.by} called control.${call.call}`,
    inForce: { from: call.t, to: over },
    harm: { ...harmOf(kind, targets, [[], links], plan), until: undone?.t ?? over },
    steps,
  };
}

function plannedHistories(events: readonly RunEvent[], plan: Plan, end: number): readonly FaultHistory[] {
  const byFault = Map.groupBy(events.filter(isFaultEvent), ({ fault }) => fault);
  const changes = events.filter((event) => event.type === "links.set");
  return foldFaults(events).map(({ fault: name, kind, target, intended, state, seen, startedAt, healedAt }) => {
    const own = byFault.get(name) ?? [];
    const started = own.find((event) => event.type === "fault.started");
    const ended = own.find((event) => event.type === "fault.ended");
    const over = healedAt ?? (state === "ineffective" || state === "unjudged" ? own.at(-1)?.t : undefined) ?? end;
    const targets = started?.targets ?? [];
    const from = started ? changes.findIndex(({ seq }) => seq > started.seq) : -1;
    const active = from < 0 ? [] : changes.slice(from).filter(({ seq }) => !ended || seq < ended.seq);
    const links = [changes[from - 1], ...active].map((change) => change?.conditions ?? []);
    return {
      name,
      kind,
      // Some faults don't choose their target until they start.
      target: started?.target ?? target,
      targets,
      intended,
      state,
      seen,
      inForce: startedAt === null ? null : { from: startedAt, to: over },
      harm: { ...harmOf(kind, targets, links, plan), until: ended?.t ?? over },
      steps: own.map((event) => {
        const detail = "seen" in event ? `: ${event.seen}` : "why" in event ? `: ${event.why}` : "";
        return { t: event.t, text: FAULT_STEPS[event.type] + detail };
      }),
    };
  });
}

type Link = EventOf<"links.set">["conditions"][number];

/**
 * For each effect, measures how much worse a link has become. This isolates one fault's part, because the events list
 * only the combined conditions of all active faults.
 */
const GAINS: Readonly<Partial<Record<Harm["effect"], (link: Link, before: Link | undefined) => number>>> = {
  cut: ({ loss }) => Math.floor(loss),
  loss: ({ loss }, before) => (before?.loss === 1 ? 0 : 1 - (1 - loss) / (1 - (before?.loss ?? 0))),
  delay: ({ delayMs, jitterMs }, before) => delayMs + jitterMs - (before ? before.delayMs + before.jitterMs : 0),
  bandwidth: ({ bandwidthKbit = 0 }, before) => (bandwidthKbit === before?.bandwidthKbit ? 0 : bandwidthKbit),
};

/**
 * Finds the first link change that made an effect worse on the targets' links. Returns the increase for each link,
 * keyed by `from>to`.
 */
function gained(
  states: readonly (readonly Link[])[],
  targets: readonly string[],
  gainOf: (link: Link, before: Link | undefined) => number,
): ReadonlyMap<string, number> {
  const nameOf = ({ from, to }: Link) => `${from}>${to}`;
  for (const [i, state] of states.slice(1).entries()) {
    const before = new Map(states[i]?.map((link) => [nameOf(link), link]));
    const gains = state
      .filter(({ from, to }) => targets.includes(from) || targets.includes(to))
      .map((link) => [nameOf(link), gainOf(link, before.get(nameOf(link)))] as const)
      .filter(([, gain]) => gain > 0);
    if (gains.length > 0) return new Map(gains);
  }
  return new Map();
}

/** Links with at least this bandwidth, in kbit/s, carry a full block within a fraction of a second. */
const AMPLE_KBIT = 10_000;

/** @param links the conditions of all links before the fault, and after each change while it was active */
function harmOf(
  kind: string,
  targets: readonly string[],
  links: readonly (readonly Link[])[],
  plan: Plan,
): Omit<Harm, "until"> {
  const { nodes } = plan.topology;
  const effect = kindNamed(kind)?.effect ?? "down";
  if (effect === "role") return { effect, nodes: [], severity: 0, delayMs: null };
  const gainOf = GAINS[effect];
  if (!gainOf) {
    const up = nodes.filter(({ name }) => !targets.includes(name));
    return { effect, nodes: [...targets, ...apart(up, new Set())], severity: 1, delayMs: null };
  }
  const own = gained(links, targets, gainOf);
  const cutOff = apart(nodes, new Set(own.keys()));
  const [amount = 0] = own.values();
  const harm = { effect, nodes: cutOff, delayMs: null };
  if (cutOff.length === 0) return { ...harm, severity: 0 };
  if (effect === "delay") {
    const delayMs = amount * mostHops(plan.topology);
    return { ...harm, severity: Math.min(1, delayMs / plan.consensus.slotMs) / 2, delayMs };
  }
  if (effect === "bandwidth") return { ...harm, severity: amount < AMPLE_KBIT ? 1 / 2 : 0 };
  // A message is lost only if all links of its node lose it, so the loss rate is raised to the number of links.
  const routes = nodes.filter(({ name }) => cutOff.includes(name)).map(({ neighbours }) => neighbours.length);
  return { ...harm, severity: amount ** Math.min(...routes) };
}

/**
 * Returns the nodes outside the group that has more than half of the stake. Returns all nodes if there is no such
 * group.
 */
function apart(up: readonly PlannedNode[], cut: ReadonlySet<string>): readonly string[] {
  const half = stakeOf(up) / 2;
  return connectedGroups(up, cut)
    .filter((group) => stakeOf(group) <= half)
    .flatMap((group) => group.map(({ name }) => name));
}

import * as v from "valibot";
import { type Duration, formatDuration } from "../../../core/duration.ts";
import { sumBy } from "../../../core/statistics/sum.ts";
import type { Look } from "../../../core/wait.ts";
import type { LinkCondition } from "../../../model/conditions.ts";
import { counted } from "../../../model/evidence/text.ts";
import type { Plan } from "../../../model/plan.ts";
import type { RunContext } from "../../../model/run-context.ts";
import { notNegative } from "../../../plan/bounds.ts";
import { HOP_MS, mostHops } from "../../../plan/checks/late-blocks.ts";
import type { LinkEffect } from "../act.ts";
import { duration, LINK_FIELDS, type LinkFault } from "../fields.ts";
import type { FaultKind, Fields, OptionsOf } from "../kind.ts";
import { byPair, linkPairs, type Pairs } from "../links.ts";
import { namesService } from "../members.ts";
import { type LinkFaults, type LinkObserver, linksAct, linksInUse } from "../run/links.ts";
import { bothWays, probeAll, type Trip } from "../run/probes.ts";
import { doneIf, TIMER_MS } from "../run/processes.ts";

export interface Delay extends LinkFault {
  /** Additional latency of every message. */
  readonly delay: Duration;
  /** Extra random latency, uniform from 0 to this; 0 by default. Messages keep their order. */
  readonly jitter?: Duration;
}

const fields = {
  ...LINK_FIELDS,
  delay: duration("delayMs", notNegative),
  jitter: duration("jitterMs", v.optional(notNegative, 0)),
} satisfies Fields<Delay>;
type Options = OptionsOf<typeof fields>;

const links: LinkEffect<Options> = { effect: ({ delayMs, jitterMs }) => ({ delayMs, jitterMs }), pairs: linkPairs };

/** Delays messages on links. */
export const delay: FaultKind<Options> = {
  fields,
  effect: "delay",
  traits: ["sparesRequests"],
  words: (whom) => `delay the links of ${whom}`,
  doing: (whom) => `delaying the links of ${whom}`,
  needs: ["link.delay"],
  takesDown: false,
  links,

  check(options, plan) {
    const { delayMs, jitterMs } = options;
    const { slotMs } = plan.consensus;
    const longest = delayMs + jitterMs;
    if (longest === 0) {
      const hint = 'Add an option such as delay: "200ms".';
      return [{ code: "NR-PLAN-VALUE", path: "", message: "delay needs delay or jitter", hint }];
    }
    if (longest < slotMs || plan.customNodeKind || namesService(options, plan)) return [];
    const message = `messages would take up to ${formatDuration(longest)}, but a slot lasts ${formatDuration(slotMs)}, so every block would arrive too late for the next leader`;
    const hint = `Keep delay and jitter together below ${formatDuration(safeDelayMs(plan))}.`;
    return [{ code: "NR-PLAN-IMPOSSIBLE", path: "delayMs", message, hint }];
  },

  size: ({ delayMs, jitterMs }) =>
    jitterMs === 0 ? formatDuration(delayMs) : `${formatDuration(delayMs)} to ${formatDuration(delayMs + jitterMs)}`,
  draw: ({ random, plan, targets, forMs }) => {
    const longestMs = Math.ceil(safeDelayMs(plan) * random.pick([0.2, 0.5, 0.95]));
    const jitterMs = random.pick([0, Math.floor(longestMs / 2)]);
    return { targets, forMs, delayMs: longestMs - jitterMs, jitterMs };
  },
  act: (options, targets, linkFaults) => linksAct(links, options, targets, linkFaults, createDelayObserver(linkFaults)),
};

/** Returns a per-link delay, in ms, that still lets a block cross the whole network within its slot. */
export function safeDelayMs({ consensus: { slotMs }, topology }: Plan): number {
  return Math.max(1, Math.min(slotMs / 2, Math.floor(slotMs / mostHops(topology)) - HOP_MS));
}

/** The number of probe rounds before and during a delay. One round is enough if every round trip is clearly slower. */
const ROUNDS = 5;

/**
 * Verifies a delay by measuring round trips. None may be faster than the sum of the delays in both directions. After
 * subtracting the delays of other faults, the median must have grown by at least half of the expected delay. This
 * detects even a delay that is smaller than the links' natural jitter.
 */
function createDelayObserver(linkFaults: LinkFaults): LinkObserver {
  const before: number[] = [];
  const during: number[] = [];
  let rounds = 0;
  let shortest: Trip | null = null;
  return {
    /** Measures baseline round trips before the fault starts, for about one slot at most. */
    async before(ctx, conditions) {
      if (ctx.cluster.isRelayed) return;
      const began = ctx.clock.now();
      for (let i = 0; i === 0 || (i < ROUNDS && ctx.clock.now() - began < ctx.plan.consensus.slotMs); i++) {
        const round = await probeAll(ctx, conditions, linkFaults);
        if ("failed" in round) continue;
        const others = byPair(round.inForce);
        for (const trip of round.trips) if (trip.ms !== null) before.push(trip.ms - expected(trip, others));
      }
    },

    async look(ctx, conditions) {
      if (ctx.cluster.isRelayed) return lookAtRelays(ctx, conditions);
      const round = await probeAll(ctx, conditions, linkFaults);
      if ("failed" in round) return { done: false, seen: round.failed };
      const all = byPair(round.inForce);
      const known = round.trips.filter(({ ms }) => ms !== null);
      if (known.length === 0) return { done: false, seen: "none of the probes was answered" };
      for (const trip of known) {
        const ms = trip.ms ?? 0;
        if (ms < least(trip, all) - TIMER_MS) return { done: false, seen: shown(trip) };
        if (shortest === null || ms < (shortest.ms ?? 0)) shortest = trip;
        during.push(ms - expected(trip, all));
      }
      rounds++;
      const own = byPair(conditions);
      const added = Math.min(...known.map((trip) => expected(trip, own)));
      const missing = before.length === 0 ? 0 : median(before) - median(during);
      const clear = before.length > 0 && Math.min(...during) + added / 2 > Math.max(...before);
      const seen = `${during.length} round trips, the shortest ${shortest ? shown(shortest) : ""}`;
      if (missing > added / 2)
        return { done: false, seen: `${seen}, with a median ${Math.round(missing)} ms less than expected` };
      return rounds < ROUNDS && !clear
        ? { done: false, seen }
        : { done: true, value: `${seen}, ${Math.round(added)} ms more than before` };
    },
  };
}

/** Verifies a delay by the times that relays measured. An idle link proves nothing, so packets must have crossed one. */
async function lookAtRelays({ cluster }: RunContext, conditions: readonly LinkCondition[]): Promise<Look<string>> {
  const links = linksInUse(cluster, conditions);
  const senders = [...new Set(links.map(({ from }) => from))];
  const counts = new Map(await Promise.all(senders.map(async (one) => [one, await cluster.filtered?.(one)] as const)));
  const crossed = links.flatMap(({ from, to, delayMs }) =>
    (counts.get(from) ?? []).flatMap(({ peer, held }) => (peer === to && held ? [{ ...held, delayMs }] : [])),
  );
  if (crossed.length === 0) return { done: false, seen: "no packet has crossed a delayed link" };
  const packets = sumBy(crossed, (link) => link.packets);
  const shortestMs = Math.round(Math.min(...crossed.map((link) => link.shortestMs)));
  const seen = `relays held ${counted(packets, "packet")} on ${counted(crossed.length, "link")} for at least ${shortestMs} ms`;
  const isLongEnough = crossed.every((link) => link.shortestMs >= link.delayMs - TIMER_MS);
  return doneIf(isLongEnough, seen);
}

/** Returns the minimum delay of a round trip under these conditions, ms. */
function least(trip: Trip, pairs: Pairs): number {
  return sumBy(bothWays(trip, pairs), ({ delayMs }) => delayMs);
}

/** Returns the average delay of a round trip under these conditions, ms. */
function expected(trip: Trip, pairs: Pairs): number {
  return bothWays(trip, pairs).reduce((sum, { delayMs, jitterMs }) => sum + delayMs + jitterMs / 2, 0);
}

function shown({ from, to, ms }: Trip): string {
  return `${from} to ${to} and back in ${Math.round(ms ?? 0)} ms`;
}

/** Returns the median; the upper one if there are two middle values. */
function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? 0;
}

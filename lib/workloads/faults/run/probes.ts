import { errorText } from "../../../core/errors.ts";
import type { RunningNode } from "../../../model/backend/cluster.ts";
import type { LinkCondition } from "../../../model/conditions.ts";
import type { RunContext } from "../../../model/run-context.ts";
import type { Pairs } from "../links.ts";
import type { LinkFaults } from "./links.ts";

/** A probe counts as lost if it takes this much longer than the longest delay in force. */
const PROBE_SLACK_MS = 1_000;

/** The round trip of one probe over one link. */
export interface Trip {
  readonly from: string;
  readonly to: string;
  /** Null if the probe was lost. */
  readonly ms: number | null;
}

/** A round of probes with the link conditions in force at the time, or the reason why the round failed. */
export type Round =
  | { readonly trips: readonly Trip[]; readonly inForce: readonly LinkCondition[] }
  | { readonly failed: string };

/**
 * Sends probes over every connected link that these conditions affect, from the affected sender. Leaves out links to
 * nodes that were frozen, stopped or restarted during the round, because their silence says nothing about the link.
 * @param perLink how many probes travel over each link at once
 */
export async function probeAll(
  ctx: RunContext,
  conditions: readonly LinkCondition[],
  linkFaults: LinkFaults,
  perLink = 1,
): Promise<Round> {
  const peers = peersOf(conditions);
  const inForce = linkFaults.inForce();
  const longest = inForce.reduce((most, { delayMs, jitterMs }) => Math.max(most, delayMs + jitterMs), 0);
  const senders = ctx.cluster.running().filter(({ planned }) => peers.has(planned.name));
  const nodes = senders.flatMap((node) => Array.from({ length: perLink }, () => node));
  const before = await awake(ctx, conditions);
  const answers = await Promise.all(nodes.map((node) => roundTrips(ctx, node, 2 * longest + PROBE_SLACK_MS)));
  const after = await awake(ctx, conditions);
  if (linkFaults.inForce() !== inForce) return { failed: "the links changed during the probes" };
  const failed = answers.find((answer) => "failed" in answer);
  if (failed && answers.every((answer) => "failed" in answer)) return failed;
  const stayed = (name: string) => before.has(name) && before.get(name) === after.get(name);
  const trips = answers.flatMap((answer, i) => {
    const from = nodes[i]?.planned.name ?? "";
    if ("failed" in answer || !stayed(from)) return [];
    return Object.entries(answer.trips).flatMap(([to, ms]) =>
      peers.get(from)?.has(to) && stayed(to) ? [{ from, to, ms }] : [],
    );
  });
  return { trips, inForce };
}

/** Returns the peers to which each node sends under these conditions. */
export function peersOf(conditions: readonly LinkCondition[]): ReadonlyMap<string, ReadonlySet<string>> {
  const peers = new Map<string, Set<string>>();
  for (const { from, to } of conditions) peers.set(from, (peers.get(from) ?? new Set()).add(to));
  return peers;
}

/** Returns the conditions that affect a round trip, in both directions. */
export function bothWays({ from, to }: Trip, pairs: Pairs): readonly LinkCondition[] {
  return [pairs.get(`${from}>${to}`), pairs.get(`${to}>${from}`)].filter((one) => one !== undefined);
}

/** Maps each link end that is running and not paused to its process identity, which changes on restart. */
async function awake(
  { cluster }: RunContext,
  conditions: readonly LinkCondition[],
): Promise<ReadonlyMap<string, string>> {
  const names = [...new Set(conditions.flatMap(({ from, to }) => [from, to]))];
  const looks = await Promise.all(names.map(async (name) => ({ name, ...(await cluster.observe(name)) })));
  return new Map(
    looks.flatMap(({ name, paused, identity }) => (identity !== null && !paused ? [[name, identity]] : [])),
  );
}

async function roundTrips(
  { signal }: RunContext,
  { client, planned }: RunningNode,
  timeoutMs: number,
): Promise<{ readonly trips: Readonly<Record<string, number | null>> } | { readonly failed: string }> {
  if (!client.roundTrips) return { failed: `${planned.name} can't measure round trips` };
  try {
    return { trips: await client.roundTrips(timeoutMs, { signal }) };
  } catch (thrown) {
    signal.throwIfAborted();
    return { failed: errorText(thrown) };
  }
}

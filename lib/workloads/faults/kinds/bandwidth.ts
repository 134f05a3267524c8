import * as v from "valibot";
import { parseQuantity } from "../../../core/duration.ts";
import type { Look } from "../../../core/wait.ts";
import type { LinkCondition } from "../../../model/conditions.ts";
import type { RunContext } from "../../../model/run-context.ts";
import { isNot, type Read } from "../../../plan/read.ts";
import { metric } from "../../../plan/shown.ts";
import type { LinkEffect } from "../act.ts";
import { LINK_FIELDS, type LinkFault } from "../fields.ts";
import type { FaultKind, Fields, OptionsOf } from "../kind.ts";
import { linkPairs } from "../links.ts";
import { linksAct, linksInUse } from "../run/links.ts";

/** A bandwidth in thousands, millions or billions of bits per second: `"512kbit"`, `"1.5mbit"`, `"1gbit"`. */
export type LineRate = `${number}${"kbit" | "mbit" | "gbit"}`;

export interface Bandwidth extends LinkFault {
  /** Bandwidth of each link in each direction. */
  readonly rate: LineRate;
}

/** The allowed range: at the minimum, a full-size packet takes 1.5 s; the maximum is effectively unlimited. */
const LEAST_KBIT = 8;
const MOST_KBIT = 10_000_000;
const UNIT_KBIT = { kbit: 1, mbit: 1_000, gbit: 1_000_000 } as const;

const fields = {
  ...LINK_FIELDS,
  rate: {
    key: "rateKbit",
    schema: v.pipe(v.number(), v.minValue(LEAST_KBIT), v.maxValue(MOST_KBIT)),
    read: readRate,
    write: (kbit) => `${Number(kbit)}kbit`,
  },
} as const satisfies Fields<Bandwidth>;
type Options = OptionsOf<typeof fields>;

const links: LinkEffect<Options> = { effect: ({ rateKbit }) => ({ bandwidthKbit: rateKbit }), pairs: linkPairs };

/** Limits the bandwidth of links. */
export const bandwidth: FaultKind<Options> = {
  fields,
  effect: "bandwidth",
  traits: ["sparesRequests"],
  words: (whom) => `slow down the links of ${whom}`,
  doing: (whom) => `limiting the bandwidth of ${whom}`,
  needs: ["link.bandwidth"],
  takesDown: false,
  links,
  size: ({ rateKbit }) => `${metric(rateKbit)} kbit/s`,
  draw: ({ random, targets, forMs }) => ({ targets, forMs, rateKbit: random.pick([64, 256, 1_000]) }),
  act: (options, targets, linkFaults) => linksAct(links, options, targets, linkFaults, { look: lookAtLines }),
};

function readRate(call: string, value: unknown): Read<number> {
  const kbit = Number(parseQuantity(value, UNIT_KBIT)?.toFixed(3));
  if (kbit >= LEAST_KBIT && kbit <= MOST_KBIT) return { value: kbit };
  const wanted = `a rate from ${LEAST_KBIT}kbit to ${MOST_KBIT / UNIT_KBIT.gbit}gbit`;
  return isNot(call, value, wanted, 'Write a rate such as "512kbit" or "1.5mbit".');
}

/**
 * Verifies bandwidth limits in the senders' kernels or relays. Every running sender must limit traffic to its peer to at most the
 * fault's rate. Packets must also have been queued on at least one link, because an idle link proves nothing.
 */
async function lookAtLines(ctx: RunContext, conditions: readonly LinkCondition[]): Promise<Look<string>> {
  const { cluster } = ctx;
  const limited = linksInUse(ctx.cluster, conditions);
  if (limited.length === 0) return { done: false, seen: "no affected link has a running node at both ends" };
  const names = [...new Set(limited.map(({ from }) => from))];
  const counts = new Map(await Promise.all(names.map(async (name) => [name, await cluster.filtered?.(name)] as const)));
  let [packets, bytes, waited] = [0, 0, 0];
  for (const { from, to, bandwidthKbit = 0 } of limited) {
    const out = counts.get(from)?.filter(({ peer, way }) => peer === to && way === "out") ?? [];
    // Skip a link that another fault cuts completely, because a bandwidth limit can't be observed there.
    if (cluster.links?.().some((link) => link.from === from && link.to === to && link.loss === 1)) continue;
    const found = out.find(({ line }) => line !== undefined && line.kbit <= bandwidthKbit);
    const filter = cluster.isRelayed ? "the relay" : "the kernel";
    if (!found) return { done: false, seen: `${filter} has no limit of ${bandwidthKbit} kbit/s from ${from} to ${to}` };
    packets += found.seen;
    bytes += found.line?.bytes ?? 0;
    waited += (found.line?.waited ?? 0) + found.dropped;
  }
  const seen = `${packets} packets crossed ${limited.length} rate-limited links, which carried ${(bytes / 1_000).toFixed(1)} kB`;
  return waited > 0
    ? { done: true, value: `${seen}; they were queued ${waited} times` }
    : { done: false, seen: `${seen}; none was queued, because the traffic stayed below the limit` };
}

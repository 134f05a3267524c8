import type { LinkCondition } from "../../../model/conditions.ts";

/** The faults in a container's traffic with its peers. Addresses are those in the peers' network. */
export interface Traffic {
  readonly incoming: readonly LossyPeer[];
  readonly outgoing: readonly ShapedPeer[];
}

export const NO_FAULTS: Traffic = { incoming: [], outgoing: [] };

/** A peer whose packets are lost at random. */
export interface LossyPeer {
  readonly from: string;
  /** Probability that a packet is lost, 0 to 1. */
  readonly loss: number;
}

/** A peer to which packets are delayed, limited or blocked. */
export interface ShapedPeer {
  readonly to: string;
  /** Drops every packet without an error for the sender. */
  readonly cut: boolean;
  /** Latency that is added to every packet. */
  readonly delayMs: number;
  /** Largest random extra delay, uniformly distributed; packets stay in order. */
  readonly jitterMs: number;
  /** Bandwidth limit in kbit/s; none if absent. */
  readonly bandwidthKbit?: number;
}

/**
 * Returns the link faults that one node's packet filter must apply: loss to incoming packets, delay and bandwidth to
 * outgoing ones. A loss of 1 is applied at both ends, so nothing gets through while one of them restarts and has no
 * rules yet.
 * @param addressOf returns a node's address in the peers' network
 */
export function trafficOf(
  node: string,
  conditions: readonly LinkCondition[],
  addressOf: (name: string) => string,
): Traffic {
  const incoming = conditions.filter(({ to, loss }) => to === node && loss > 0);
  const outgoing = conditions.filter(
    ({ from, loss, delayMs, jitterMs, bandwidthKbit }) =>
      from === node && (loss === 1 || delayMs > 0 || jitterMs > 0 || bandwidthKbit !== undefined),
  );
  return {
    incoming: incoming.map(({ from, loss }) => ({ from: addressOf(from), loss })),
    outgoing: outgoing.map(({ to, loss, delayMs, jitterMs, bandwidthKbit }) => ({
      to: addressOf(to),
      cut: loss === 1,
      delayMs,
      jitterMs,
      ...(bandwidthKbit !== undefined && { bandwidthKbit }),
    })),
  };
}

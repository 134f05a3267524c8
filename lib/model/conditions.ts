import { CodedError } from "../core/errors.ts";

/** Conditions that faults impose on one node, in the form that node kinds render and apply. */
export interface NodeConditions {
  /** The conditions for outgoing messages, by peer. Links to other peers are unaffected. */
  readonly links: Readonly<Record<string, SentUnder>>;
  /** Added to the node's clock, in ms. */
  readonly clockOffsetMs: number;
}

/** Conditions for everything that a node sends to one peer. */
export interface SentUnder extends Pick<LinkCondition, "delayMs" | "jitterMs" | "loss"> {
  /** True if the two nodes can't connect at all, whichever of them dials. */
  readonly blocked: boolean;
}

export const CLEAR_CONDITIONS: NodeConditions = { links: {}, clockOffsetMs: 0 };

/** Returns the conditions of one node. A link with a loss of 1 in both directions is blocked. */
export function conditionsOf(node: string, links: readonly LinkCondition[], clockOffsetMs: number): NodeConditions {
  const cut = new Set(links.filter(({ loss }) => loss === 1).map(({ from, to }) => `${from}>${to}`));
  const own = links.filter(({ from }) => from === node);
  return {
    links: Object.fromEntries(
      own.map(({ to, delayMs, jitterMs, loss }) => {
        const blocked = cut.has(`${node}>${to}`) && cut.has(`${to}>${node}`);
        return [to, { delayMs, jitterMs, loss, blocked }];
      }),
    ),
    clockOffsetMs,
  };
}

/**
 * Refuses bandwidth limits, for backends whose nodes apply link conditions themselves: nodes can't limit bandwidth.
 * @throws CodedError NR-NODE-STATE
 */
export function refuseNarrowLinks(links: readonly LinkCondition[]): void {
  const narrow = links.find(({ bandwidthKbit }) => bandwidthKbit !== undefined);
  if (!narrow) return;
  const { from, to, bandwidthKbit } = narrow;
  const message = `can't limit the bandwidth from ${from} to ${to} to ${bandwidthKbit} kbit/s: this backend doesn't support it`;
  const hint = 'Use --backend compose, and add "link.bandwidth" to the needs of your workload.';
  throw new CodedError("NR-NODE-STATE", message, { hint });
}

/**
 * Conditions that a fault imposes on everything that one node sends to another. A loss of 1 in both directions is a
 * partition: the two nodes have no connection at all. With a loss of 1 in one direction, messages in the other
 * direction still arrive.
 */
export interface LinkCondition {
  /** The name of the node that sends. */
  readonly from: string;
  /** The name of the node that receives. */
  readonly to: string;
  /** Minimum delay added to each message, in ms. */
  readonly delayMs: number;
  /** The maximum random delay on top of `delayMs`, in ms, uniformly distributed. Messages stay in order. */
  readonly jitterMs: number;
  /** Probability that a message is lost, 0 to 1. */
  readonly loss: number;
  /** Maximum bandwidth in kbit/s; unlimited when absent. */
  readonly bandwidthKbit?: number;
}

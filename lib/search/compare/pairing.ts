/** Collects the disagreements between the nodes of one run. */

import { getOrMake } from "../../core/get-or-make.ts";
import type { EventOf, RunEvent } from "../../model/events/events.ts";
import type { RouteSample } from "../../model/odd-requests.ts";
import { routeName, UNCHANGED } from "../../workloads/traffic/odd-requests/options.ts";
import type { Disagreement } from "../observed.ts";
import { OLD_NAME } from "./old-build.ts";
import type { Mismatch } from "./same-chain.ts";
import { statusMismatch } from "./same-chain.ts";

/** One node's answer or resource usage. */
export interface OfNode {
  readonly node: string;
  readonly isNew: boolean;
}

export class Pairing {
  /** The number of times that an old node and a new node got the same request. */
  compared = 0;
  readonly #found = new Map<string, Disagreement>();

  get disagreements(): Disagreement[] {
    return [...this.#found.values()];
  }

  /** Compares each old node with each other node. Returns the disagreements that this run hasn't recorded yet. */
  compare<Said extends OfNode>(
    all: readonly Said[],
    mismatches: (old: Said, other: Said) => readonly Mismatch[],
    request?: string,
  ): Disagreement[] {
    const oldFirst = all.toSorted((a, b) => Number(a.isNew) - Number(b.isNew));
    const pairs = oldFirst.flatMap((old, i) =>
      old.isNew ? [] : oldFirst.slice(i + 1).map((other) => ({ old, other })),
    );
    if (pairs.some(({ other }) => other.isNew)) this.compared++;
    return pairs
      .flatMap(({ old, other }) =>
        mismatches(old, other).map(
          (mismatch): Disagreement => ({ ...mismatch, isNoise: !other.isNew, nodes: [old.node, other.node], request }),
        ),
      )
      .filter((disagreement) => !this.#found.has(keyOf(disagreement)));
  }

  record(disagreements: readonly Disagreement[]): void {
    for (const disagreement of disagreements) getOrMake(this.#found, keyOf(disagreement), () => disagreement);
  }
}

export const keyOf = ({ topic, subject, fails, isNoise, isUnsteady }: Disagreement) =>
  JSON.stringify([topic, subject, fails, isNoise, isUnsteady]);

/** Returns a function that tells which build a node ran at a time. An upgrade changes that. */
export function buildsIn(events: readonly RunEvent[]): (node: string, atMs?: number) => OfNode {
  const starts = events.filter((event) => event.type === "node.started");
  return (node, atMs = Infinity) => {
    const start = starts.findLast((event) => event.node === node && event.t <= atMs);
    return { node, isNew: start?.program?.name !== OLD_NAME };
  };
}

/** Returns the nodes that never ran the old build. */
export function newNodesIn(events: readonly RunEvent[]): string[] {
  const starts = Map.groupBy(
    events.filter((event) => event.type === "node.started"),
    ({ node }) => node,
  );
  return [...starts].flatMap(([node, own]) => (own.some(({ program }) => program?.name === OLD_NAME) ? [] : node));
}

/**
 * Compares the nodes' responses to the unusual requests and invalid transactions that workloads sent to several nodes.
 */
export function compareRequests(pairing: Pairing, events: readonly RunEvent[], routes: readonly RouteSample[]): void {
  const buildOf = buildsIn(events);
  // Also skip routes that make a proof (`isCostly`): each node has reserved different notes for its earlier requests.
  const own = routes.filter(({ isOwnDecision, isCostly }) => isOwnDecision || isCostly).map(routeName);
  const answered = events
    .filter((event) => event.type === "request.answered")
    .filter(({ route }) => !own.includes(route));
  // Each request names its own node's tip, so equal requests are about the same chain.
  const sameRequest = Map.groupBy(answered, (event) => [oddRequestName(event), event.path, event.body].join(" "));
  for (const same of sameRequest.values()) {
    const replies = same.map((event) => ({ ...event, ...buildOf(event.node, event.t), text: event.said }));
    const compare = (old: (typeof replies)[number], other: typeof old) =>
      statusMismatch(oddRequestName(old), old, other);
    pairing.record(pairing.compare(replies, compare, same[0]?.request));
  }
  for (const offers of Map.groupBy(flawAnswers(events), ({ tx }) => tx).values()) {
    const replies = offers.map((offer) => ({ ...offer, ...buildOf(offer.node, offer.t) }));
    const disagreements = pairing.compare(replies, ({ subject, value, isTaken, isServerError }, other) => {
      const fails = isTaken !== other.isTaken || (other.isServerError && !isServerError);
      return value === other.value ? [] : [{ topic: "flaw", subject, fails, values: [value, other.value] }];
    });
    pairing.record(disagreements);
  }
}

export function oddRequestName({ route, field, oddity }: EventOf<"request.answered">): string {
  return oddity === UNCHANGED ? route : `${route} (${`${field} ${oddity}`.trim()})`;
}

/** Returns each node's first answer to each wrong transaction. */
export function flawAnswers(events: readonly RunEvent[]) {
  const made = new Map(events.filter((event) => event.type === "operation.made").map((event) => [event.tx, event]));
  return events
    .filter((event) => event.type === "operation.offered")
    .flatMap(({ tx, node, t, again, answer, status }) => {
      const { flaw, in: operation } = made.get(tx) ?? {};
      if (!flaw || again || answer === "busy" || answer === "none") return [];
      const value = `${answer}${status === undefined ? "" : ` with ${status}`}`;
      return {
        tx,
        node,
        t,
        subject: operation ? `${flaw} in ${operation}` : flaw,
        value,
        isTaken: answer === "accepted",
        isServerError: Number(status) >= 500,
      };
    });
}

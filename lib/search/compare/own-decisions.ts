/**
 * Compares the routes whose HTTP status depends on a node's own state. A single refusal is normal on such a route. But
 * the route counts as broken if one build refuses every request of a run that the other build accepts.
 */

import { getOrMake } from "../../core/get-or-make.ts";
import type { Disagreement } from "../observed.ts";
import { type Answer, isSuccess } from "./answers.ts";
import { type OfNode, Pairing } from "./pairing.ts";
import { isDecision, statusMismatch } from "./same-chain.ts";

/** A route counts as broken only after a node has refused this many requests that another node accepted. */
const MIN_REFUSALS = 2;

type Reply = Answer & OfNode & { readonly request: string };

export class OwnDecisions {
  /** For each route, all nodes' replies to the requests that at least one node accepted. */
  readonly #taken = new Map<string, Reply[][]>();

  /** Records the answers of several nodes to one request. */
  add(answers: readonly (Answer & OfNode)[], request: string): void {
    const replies = answers
      .filter(isDecision)
      .map((one) => ({ ...one, request, text: isSuccess(one) ? "" : one.text }));
    const route = replies.find(isSuccess)?.route;
    if (route !== undefined) getOrMake(this.#taken, route, (): Reply[][] => []).push(replies);
  }

  get disagreements(): Disagreement[] {
    return [...this.#taken].flatMap(([route, requests]) => {
      const all = requests.flat();
      // The route works in the new build if any new node accepts a request. Old nodes are judged one by one, so that
      // differences among them reveal noise.
      const isLost = (reply: Reply) => {
        const alike = all.filter(({ isNew, node }) => isNew === reply.isNew && (isNew || node === reply.node));
        return !alike.some(isSuccess) && alike.filter(({ node }) => node === reply.node).length >= MIN_REFUSALS;
      };
      const mismatches = (old: Reply, other: Reply) =>
        (isSuccess(old) && isLost(other)) || (isSuccess(other) && isLost(old))
          ? statusMismatch(route, old, other).map((one) => ({
              ...one,
              fails: one.fails && !(other.isNew && isSuccess(other)),
            }))
          : [];
      return requests.flatMap((replies) => new Pairing().compare(replies, mismatches, replies[0]?.request));
    });
  }
}

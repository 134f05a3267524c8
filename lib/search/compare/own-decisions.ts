/**
 * Compares the routes on which a node's own state decides the status. One refusal says nothing there, but a build that
 * refuses every request of a run, while the other takes them, has lost the route.
 */

import { getOrMake } from "../../core/get-or-make.ts";
import type { Disagreement } from "../observed.ts";
import { type Answer, isSuccess } from "./answers.ts";
import { type OfNode, Pairing } from "./pairing.ts";
import { isDecision, statusMismatch } from "./same-chain.ts";

/** A node must have refused this many requests that another node took. */
const MIN_REFUSALS = 2;

type Reply = Answer & OfNode & { readonly request: string };

export class OwnDecisions {
  /** By route, the replies to each request that a node has taken. */
  readonly #taken = new Map<string, Reply[][]>();

  /** Takes in the answers of several nodes to one request. */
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
      // One new node that takes a request shows that its build can. Old nodes count singly, so that they reveal noise.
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

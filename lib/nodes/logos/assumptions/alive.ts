/** A node that ends in the middle of the trials is one difference, and not one for each trial that it leaves unanswered. */

import { CodedError } from "../../../core/errors.ts";
import { type Assumption, assume, EVERY_RUN, type Site } from "./bench.ts";
import { answers, starts } from "./chain.ts";

/** A request can fail this long before the exit of its node is known. */
const EXIT_NEWS_MS = 1_000;
const UNANSWERED = ["NR-NODE-UNREACHABLE", "NR-NODE-TIMEOUT", "NR-CORE-DEADLINE"];

const ended = <Node extends Site["leader"]>({ leader, follower }: Site<Node>) =>
  [leader, follower].find((node) => node.exit());

export const keepsRunning: Assumption = {
  ...assume("no node ends by itself", EVERY_RUN, [starts], async (bench) => {
    const node = ended(bench);
    if (node) await answers(bench, node);
  }),
  // It must see the end of all trials before it.
  disturbs: true,
};

/** Returns true if a trial failed for an exit that {@link keepsRunning} names. */
export async function lostItsNode(site: Site, assumption: Assumption, thrown: unknown): Promise<boolean> {
  const isUnanswered = thrown instanceof CodedError && UNANSWERED.includes(thrown.code);
  if (!isUnanswered || assumption.disturbs || assumption === starts) return false;
  await site.clock.sleep(EXIT_NEWS_MS, site.signal);
  return ended(site) !== undefined;
}

/**
 * Handles nodes that exit while `doctor` checks a build. It reports such an exit once, and restarts the node so that
 * the other checks can run.
 */

import { CodedError } from "../../../core/errors.ts";
import { Turns } from "../../../core/turns.ts";
import { type Assumption, assume, type Bench, differs, EVERY_RUN, type Site, until } from "./bench.ts";
import { answers, endOf, starts } from "./chain.ts";

/** A request can fail this many ms before the runner learns that the node has exited. */
export const EXIT_NEWS_MS = 1_000;
/** After this many exits, nodes are no longer restarted. */
const MOST_EXITS = 6;

export const keepsRunning: Assumption = {
  ...assume("no node ends by itself", EVERY_RUN, [starts], async ({ exits: [first] }) => {
    if (first) throw differs(first);
  }),
  // This check must wait until all earlier checks have ended.
  disturbs: true,
};

/** Counts the nodes' exits, and starts them again. */
export class Restarts {
  readonly exits: string[] = [];
  /** False once the nodes have exited so often that they are no longer restarted. */
  areAllUp = true;
  readonly #site: Site;
  readonly #turns = new Turns();

  constructor(site: Site) {
    this.#site = site;
  }

  /** Returns a function that tells whether a node has exited since this call. */
  watch(): () => boolean {
    const { leader, follower } = this.#site;
    const before = this.exits.length;
    return () => this.exits.length > before || (leader.exit() ?? follower.exit()) !== null;
  }

  /**
   * Restarts exited nodes, and then does the work. Calls run one at a time, so that an exit has only one possible
   * cause.
   */
  inTurn<T>(bench: Bench, work: () => Promise<T>): Promise<T> {
    return this.#turns.take(() => this.startEnded(bench).then(work));
  }

  async startEnded(bench: Bench): Promise<void> {
    for (const node of [bench.leader, bench.follower]) {
      const end = this.areAllUp && (await endOf(node));
      if (!end) continue;
      this.areAllUp = this.exits.push(end) <= MOST_EXITS;
      if (!this.areAllUp) return;
      try {
        await node.start();
        await answers(bench, node);
        await until(bench, "it to be online", async () => (await node.client.info()).mode === "Online");
      } catch (thrown) {
        if (bench.signal.aborted || !(thrown instanceof CodedError)) throw thrown;
        this.areAllUp = false;
      }
    }
  }
}

import type { Clock } from "../../core/clock.ts";
import { errorText } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import { pause } from "../../core/wait.ts";
import type { Cluster } from "../../model/backend/cluster.ts";
import type { HeaderId } from "../../model/chain/types.ts";
import type { EventSink } from "../../model/events/events.ts";
import { timeOfLine } from "../../model/logs/log-text.ts";
import type { NodeChain } from "../../model/node/node-chain.ts";

export interface ProposalOptions {
  readonly cluster: Cluster;
  readonly clock: Clock;
  readonly events: EventSink;
  /** How to read block proposals from the nodes' logs. Absent if the logs say no more than the block headers. */
  readonly logged?: Logged | undefined;
}

interface Logged {
  readonly proposalIn: NonNullable<NodeChain["proposalIn"]>;
  readonly evictedIn?: NodeChain["evictedIn"];
  /** The time at which the run's clock was 0, in ms since 1970. */
  readonly wallAtStart: number;
}

/**
 * The minimum pause between two reads of the logs. The pause grows with the number of lines read, because some backends
 * read each log from its start.
 */
const LEAST_PAUSE_MS = 2_000;
const PAUSE_MS_PER_LINE = 0.5;

/**
 * Tracks which node proposed each block, from the block's header or else from the nodes' logs. It records the proposals
 * that it finds in logs as events.
 */
export class Proposals {
  readonly #options: ProposalOptions;
  readonly #signers = new Map<HeaderId, string>();
  readonly #proposers = new Map<HeaderId, Set<string>>();
  readonly #unreadable = new Set<string>();

  constructor(options: ProposalOptions) {
    this.#options = options;
  }

  /** Reads the logs until the signal aborts. */
  async follow(signal: AbortSignal): Promise<void> {
    const { clock, cluster, logged } = this.#options;
    if (!logged || !cluster.log) return;
    const followers = new Map(cluster.nodes().map(({ planned: { name } }) => [name, cluster.followLog?.(name)]));
    while (!signal.aborted) {
      const lines = this.read((name) => followers.get(name)?.());
      await pause(clock, Math.max(LEAST_PAUSE_MS, PAUSE_MS_PER_LINE * lines), signal);
    }
  }

  /** Notes the leader that a block's header names. */
  signed(block: HeaderId, node: string): void {
    this.#signers.set(block, node);
  }

  /** Returns the node that proposed a block, or the first of several; null if that is unknown so far. */
  leaderOf(block: HeaderId): string | null {
    const signer = this.#signers.get(block);
    if (signer !== undefined) return signer;
    if (!this.#proposers.has(block)) this.read();
    const [first = null] = this.#proposers.get(block) ?? [];
    return first;
  }

  /**
   * Records the proposals that are new in the logs. Returns the number of lines read.
   * @param newLinesOf returns the lines to read in place of a node's whole log
   */
  read(newLinesOf?: (node: string) => Iterable<string> | undefined): number {
    const { cluster, events, logged } = this.#options;
    if (!logged || !cluster.log) return 0;
    let lines = 0;
    for (const { name } of cluster.nodes().map(({ planned }) => planned)) {
      try {
        for (const line of newLinesOf?.(name) ?? cluster.log(name)) {
          lines++;
          this.#note(name, line, logged);
        }
      } catch (thrown) {
        if (this.#unreadable.has(name)) continue;
        this.#unreadable.add(name);
        events.emit("warning", { text: `the proposals in the log of ${name} can't be read: ${errorText(thrown)}` });
      }
    }
    return lines;
  }

  #note(node: string, line: string, { proposalIn, evictedIn, wallAtStart }: Logged): void {
    const block = proposalIn(line);
    if (block === null) return;
    const time = timeOfLine(line);
    const at = time === null ? undefined : Math.round(time - wallAtStart);
    // Skip proposals from before this run. They occur in the logs of nodes that were already running.
    if (at !== undefined && at < 0) return;
    const proposers = getOrMake(this.#proposers, block, () => new Set<string>());
    if (proposers.has(node)) return;
    proposers.add(node);
    const evicted = evictedIn?.(line);
    this.#options.events.emit("block.proposed", {
      node,
      block,
      ...(at !== undefined && { at }),
      ...(evicted !== undefined && { evicted }),
    });
  }
}

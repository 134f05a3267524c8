import { CodedError, errorText } from "../../../core/errors.ts";
import type { RunningNode } from "../../../model/backend/cluster.ts";
import { counted } from "../../../model/evidence/text.ts";
import { readWhole } from "../../../plan/read.ts";
import { shown } from "../../../plan/shown.ts";
import type { Check, WaitOptions } from "../check.ts";
import { argument, countsAsFailure, wrongUse } from "../failure.ts";
import type { Sight } from "../sight.ts";
import type { StepTools } from "../tools.ts";
import { nodesText, runningNode, whyNotOnline } from "./views.ts";

/** Waits for what nodes say about themselves. */
export interface StateWaits {
  /**
   * Waits until each node has left its initial download and follows the chain.
   * @example await expect(node).toBeOnline();
   */
  toBeOnline(options?: WaitOptions): Promise<void>;
  /**
   * Waits until each node has at least this many peers.
   * @example await expect(node).toHavePeers(2);
   */
  toHavePeers(count: number, options?: WaitOptions): Promise<void>;
  /**
   * Waits until each node has logged a line with this text or pattern, including before its restarts.
   * @example await expect(node).toLog(/Online/);
   */
  toLog(line: string | RegExp, options?: LogOptions): Promise<void>;
}

/** The options of `toLog`. */
export interface LogOptions extends WaitOptions {
  /** If true, the wait ignores the lines that were logged before it began. */
  readonly fromNow?: boolean;
}

/** A node may log a line only when a block arrives, so the default deadline of `toLog` allows for this many blocks. */
const LOG_BLOCKS = 2;
/** Each poll reads a log from its start, so polls are at least this many ms apart. */
const LOG_LOOK_MS = 150;

export function stateWaits(tools: StepTools, nodes: readonly string[], check: Check): StateWaits {
  const { signal } = tools.ctx;
  const subject = nodesText(nodes);
  return {
    toBeOnline(options) {
      const look = () =>
        askEach(tools, nodes, async (node) => {
          const instead = await whyNotOnline(node, { signal });
          const seen = `${node.planned.name} ${instead ?? "is online"}`;
          return instead === null ? { holds: true, seen, needs: "step" } : { holds: false, seen };
        });
      return check({ subject, verb: "be online", nodes, blocks: 1, options, look });
    },

    toHavePeers(count, options) {
      argument(readWhole("toHavePeers", count, 1));
      const look = () =>
        askEach(tools, nodes, async ({ planned, client }) => {
          const { peers } = await client.networkInfo({ signal });
          const { cluster, plan } = tools.ctx;
          // Count services as possible peers too when deciding whether enough peers are running.
          const areTooFew = peers < count && cluster.running().length + (plan.services?.length ?? 0) <= count;
          const seen = `${planned.name} has ${counted(peers, "peer")}`;
          return { holds: peers >= count, seen, needs: areTooFew ? "step" : undefined };
        });
      return check({ subject, verb: `have ${counted(count, "peer")}`, nodes, blocks: 0, options, look });
    },

    toLog(line, options) {
      const searches = nodes.map((node) => logSearch(tools, node, matcherOf(line), options?.fromNow === true));
      const verb = `log ${line instanceof RegExp ? line : shown(line)}`;
      const look = () => Promise.all(searches.map((search) => search()));
      return check({ subject, verb, nodes, blocks: LOG_BLOCKS, options, ownOptions: ["fromNow"], look });
    },
  };
}

/** Asks all nodes at once. A node that is down or doesn't answer gives an observation that says so. */
export function askEach(
  tools: StepTools,
  nodes: readonly string[],
  ask: (node: RunningNode) => Promise<Omit<Sight, "nodes">>,
): Promise<readonly Sight[]> {
  const askOne = async (name: string): Promise<Sight> => {
    try {
      return { ...(await ask(runningNode(tools, name))), nodes: [name] };
    } catch (thrown) {
      if (!(thrown instanceof CodedError) || !countsAsFailure(thrown)) throw thrown;
      return { holds: null, seen: errorText(thrown), nodes: [name] };
    }
  };
  return Promise.all(nodes.map(askOne));
}

function matcherOf(line: unknown): (text: string) => boolean {
  // Use `search` instead of `test`, because it ignores the `lastIndex` that a regular expression with the flag `g`
  // keeps between calls.
  if (line instanceof RegExp) return (text) => text.search(line) !== -1;
  if (typeof line === "string" && line !== "") return (text) => text.includes(line);
  throw wrongUse(`toLog needs a text or a pattern, not ${shown(line)}`, "Write toLog(/connected/).");
}

/** Returns a function that searches a node's log until a line matches. */
function logSearch({ ctx, outside }: StepTools, node: string, matches: (line: string) => boolean, fromNow: boolean) {
  const { clock, cluster, plan } = ctx;
  const { log } = cluster;
  if (!log) throw wrongUse(`the backend ${plan.deployer} has no logs of its nodes`, "Remove the call to toLog.");
  /** The number of lines that don't count. With `fromNow`, the first poll sets it. */
  let ignored = fromNow ? undefined : 0;
  let readAt = Number.NEGATIVE_INFINITY;
  let sight: Sight = { holds: false, seen: "", nodes: [node] };
  const read = async (): Promise<Sight> => {
    let count = 0;
    for (const line of log(node)) {
      if (++count <= (ignored ?? count) || !matches(line)) continue;
      return { ...sight, holds: true, seen: `line ${count} of the log of ${node} is: ${line}`, isFinal: true };
    }
    ignored ??= count;
    const needs = cluster.node(node).state === "stopped" ? "step" : undefined;
    return { ...sight, seen: `${node} has logged ${counted(count - ignored, "line")}, and none matches`, needs };
  };
  return async () => {
    if (sight.holds || clock.now() - readAt < LOG_LOOK_MS) return sight;
    readAt = clock.now();
    sight = await outside(read);
    return sight;
  };
}

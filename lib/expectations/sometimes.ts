import * as v from "valibot";
import type { HeaderId } from "../model/chain/types.ts";
import type { RunEvent } from "../model/events/events.ts";
import type { Window } from "../model/evidence/folds/window.ts";
import { atTime } from "../model/evidence/text.ts";
import { wholeFromOne } from "../plan/bounds.ts";
import { inWindow, listed } from "./judging/judgements.ts";
import { recordMempools } from "./judging/poll-nodes.ts";
import type { BuiltInExpectation } from "./kind.ts";

/** States that a run must reach. */
const schema = v.strictObject({
  states: v.array(
    v.strictObject({
      name: v.string(),
      state: v.picklist(["fork", "node-behind", "mempool"]),
      /** The minimum to reach: blocks at one height, blocks behind the highest node, or pending transactions. */
      least: wholeFromOne,
    }),
  ),
});
type Options = v.InferOutput<typeof schema>;

type Asked = Options["states"][number];

/**
 * Expects that the run reaches certain states at least once. If it doesn't, the run is inconclusive, because it shows
 * nothing about them.
 */
export const sometimes: BuiltInExpectation<typeof schema> = {
  kind: "sometimes",
  rule: "the run reached certain states",
  options: schema,
  comes: "on-request",
  needsChain: false,
  dependsOnPace: true,
  traits: ["namesStates", "hasSeveralStates"],

  planning: {
    describe: ({ states }) =>
      states.map((state) => `at least once ${stateText(state)}; otherwise the run is inconclusive`),
  },

  observing: {
    async observe(ctx, { states }) {
      if (states.some(({ state }) => state === "mempool")) await recordMempools(ctx);
    },
  },

  judge: inWindow((evidence, window, { states }) => {
    const found = states.map((asked) => {
      const { first, most } = foldState(evidence.events, asked, window);
      const text = `${asked.name}: ${first ?? `never ${stateText(asked)}, at most ${most}`}`;
      return { name: asked.name, isReached: first !== null, most, text };
    });
    const never = found.filter(({ isReached }) => !isReached);
    return {
      outcome: never.length > 0 ? "inconclusive" : "passed",
      summary: (never.length > 0 ? never : found).map(({ text }) => text).join("; "),
      figures: Object.fromEntries(found.map(({ name, most }) => [name, most])),
      limits: Object.fromEntries(states.map(({ name, least }) => [name, least])),
      findings: listed(never.length > 0 ? found.map(({ text }) => text) : []),
    };
  }),

  results: {
    figures: ({ states }) => states.map(({ name }) => name),
  },
};

function stateText({ state, least }: Asked): string {
  if (state === "fork") return `${least} blocks at one height`;
  return state === "mempool" ? `${least} or more transactions waiting in a mempool` : `a node ${least} blocks behind`;
}

/**
 * Searches the judged window for a state. Returns the highest value seen, and describes when the requested value was
 * first reached; `first` is null if it never was.
 */
function foldState(events: readonly RunEvent[], { state: kind, least }: Asked, window: Window) {
  const byHeight = new Map<number, Set<HeaderId>>();
  const heights = new Map<string, number>();
  let most = 0;
  let first = null as string | null;
  const saw = (count: number, t: number, what: string) => {
    most = Math.max(most, count);
    if (count >= least) first ??= `${what} ${atTime(t)}`;
  };
  for (const event of events) {
    if (event.seq > window.closedSeq) break;
    const judged = event.t >= window.openedAt;
    if (event.type === "block.seen") {
      const own = (byHeight.get(event.height) ?? new Set()).add(event.block);
      byHeight.set(event.height, own);
      if (!judged || kind !== "fork") continue;
      const ids = [...own].map((id) => id.slice(0, 8));
      saw(own.size, event.t, `${own.size} blocks at height ${event.height}: ${ids.join(", ")}`);
    }
    if (event.type === "node.ended") heights.delete(event.node);
    if (event.type === "chain.view") {
      heights.set(event.node, event.height);
      if (!judged || kind !== "node-behind") continue;
      const highest = Math.max(...heights.values());
      for (const [node, height] of heights) saw(highest - height, event.t, `${node} at height ${height} of ${highest}`);
    }
    if (event.type === "node.mempool" && judged && kind === "mempool") {
      saw(event.pending, event.t, `${event.pending} pending in the mempool of ${event.node}`);
    }
  }
  return { most, first };
}
